"""The `hash`, `keys` and `demo` commands, non-interactive review, help and shell completion."""

import re
import subprocess
import sys
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from servers.https import HttpsServer
from servers.installed import COMMAND_TIMEOUT, Lockwarden
from servers.terminal import run_in_terminal
from servers.terraform import Workspace

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.mirrors import MirroredRelease, write_unpacked

VERDICTS = ("confirmed", "disowned", "unexplained", "unchecked", "new", "offered")


class TestHash:
    def test_archive_prints_zh_and_h1(
        self, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
    ) -> None:
        package = three_providers.releases[0].packages["linux_amd64"]
        (tmp_path / "package.zip").write_bytes(package.archive)
        result = lockwarden.run("hash", "package.zip", folder=tmp_path, expected=0)
        assert result.out.splitlines() == ["package.zip", f"  {package.zh}", f"  {package.h1}"]
        assert result.err == ""

    def test_directory_prints_same_h1_as_archive(
        self, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
    ) -> None:
        release = three_providers.releases[0]
        write_unpacked(
            tmp_path, [MirroredRelease(address=release.address, version=release.version, packages=release.packages)]
        )
        directory = f"{release.address}/{release.version}/darwin_arm64"
        result = lockwarden.run("hash", directory, folder=tmp_path, expected=0)
        assert result.out.splitlines() == [directory, f"  {release.packages['darwin_arm64'].h1}"]

    def test_archive_with_directory_entries_prints_both_h1_hashes(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        with zipfile.ZipFile(tmp_path / "odd.zip", "w") as archive:
            archive.mkdir("folder")
            archive.writestr("folder/terraform-provider-x_v1", b"x")
        result = lockwarden.run("hash", "odd.zip", folder=tmp_path, expected=0)
        lines = result.out.splitlines()
        assert len(lines) == 4
        assert "unpacked directory" in lines[2]
        assert "archive entries" in lines[3]
        assert "odd.zip: warning: " in result.err

    def test_invalid_path_does_not_stop_other_packages(
        self, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
    ) -> None:
        (tmp_path / "text.zip").write_text("no archive")
        (tmp_path / "good.zip").write_bytes(three_providers.releases[0].packages["linux_amd64"].archive)
        result = lockwarden.run("hash", "text.zip", "none.zip", "/dev/null", "good.zip", folder=tmp_path, expected=2)
        assert "good.zip\n  zh:" in result.out
        errors = [line for line in result.err.splitlines() if "error:" in line]
        for path, error in zip(("text.zip", "none.zip", "/dev/null"), errors, strict=True):
            assert path in error

    def test_missing_argument_exits_2(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        result = lockwarden.run("hash", folder=tmp_path, expected=2)
        assert "Missing argument" in result.err


class TestKeys:
    def test_lists_key_and_signed_releases_without_downloads(
        self, workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders, served: HttpsServer
    ) -> None:
        result = lockwarden.run("keys", folder=workspace.folder, expected=0)
        fingerprint = three_providers.key.fingerprint
        groups = " ".join(fingerprint[start : start + 4] for start in range(0, 40, 4))
        assert f"Key {groups}\n" in result.out
        assert "(unverified): Three Providers <three@example.test>" in result.out
        for name in ("one", "two", "three"):
            assert f"signed registry.example.test/acme/{name} 1.4.0" in result.out
        assert not [request for request in served.journal.requests if request.path.endswith(".zip")]

    def test_json_has_full_fingerprint_and_hashes(
        self, workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders
    ) -> None:
        result = lockwarden.run("keys", "--format", "json", folder=workspace.folder, expected=0)
        (key,) = result.report["keys"]
        assert key["fingerprint"] == three_providers.key.fingerprint
        assert len(key["signings"]) == 3
        assert set(key["signed_hashes"]) == {
            package.zh for release in three_providers.releases for package in release.packages.values()
        }

    def test_armor_output_is_readable_by_gpg(
        self, workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
    ) -> None:
        fingerprint = three_providers.key.fingerprint
        result = lockwarden.run("keys", "--armor", fingerprint, folder=workspace.folder, expected=0)
        home = tmp_path / "gpg"
        home.mkdir(mode=0o700)
        listing = subprocess.run(
            ["gpg", "--homedir", home, "--batch", "--with-colons", "--show-keys"],
            input=result.out,
            capture_output=True,
            text=True,
            check=True,
        )
        assert f":{fingerprint}:" in listing.stdout

    def test_armor_of_unknown_key_exits_2(self, workspace: Workspace, lockwarden: Lockwarden) -> None:
        result = lockwarden.run("keys", "--armor", "AB" * 20, folder=workspace.folder, expected=2)
        assert "ABAB" in result.err

    def test_mirror_reports_no_keys(
        self, workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
    ) -> None:
        three_providers.write_folder(tmp_path / "mirror")
        result = lockwarden.run("keys", "--source", tmp_path / "mirror", folder=workspace.folder, expected=0)
        assert result.out.startswith("No GPG keys found")

    def test_offline_result_is_incomplete(self, workspace: Workspace, lockwarden: Lockwarden) -> None:
        result = lockwarden.run("keys", "--offline", folder=workspace.folder, expected=3)
        providers = ", ".join(f"registry.example.test/acme/{name} 1.4.0" for name in ("one", "three", "two"))
        assert f"No key known for {providers}: not queried" in result.out
        assert result.out.count("without `--offline`") == 1
        assert "No key for" not in result.out


class TestDemo:
    def test_piped_verbose_demo_prints_every_scenario_verdict(
        self, lockwarden: Lockwarden, demo_world: DemoWorld, tmp_path: Path, refusing_address: str
    ) -> None:
        result = lockwarden.run("demo", "-v", folder=tmp_path, expected=1, HTTPS_PROXY=f"http://{refusing_address}")
        for verdict in VERDICTS:
            assert verdict in result.out
        assert result.out.splitlines()[-1].startswith("Exit code 1: findings")
        assert list(lockwarden.temporary.iterdir()) == []
        assert not Path(lockwarden.environment["XDG_CACHE_HOME"]).exists()
        table = result.out[result.out.index("All hashes") : result.out.index("Lockwarden demo:")]
        actual: dict[tuple[str, str], str] = {}
        address = ""
        for fields in map(str.split, table.splitlines()):
            if fields and "/" in fields[0]:
                address = fields[0]
            for hash_text in (field for field in fields[1:] if field.startswith(("h1:", "zh:"))):
                actual[address, hash_text] = fields[0]
        expected = {
            (scenario.address, hash_text): verdict
            for scenario in demo_world.scenarios
            for hash_text, verdict in scenario.verdicts.items()
        }
        assert {key: actual.get(key) for key in expected} == expected

    def test_missing_gpg_prints_error_and_hint(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        result = lockwarden.run("demo", folder=tmp_path, expected=2, PATH=str(tmp_path))
        assert "gpg" in result.err.splitlines()[0]
        assert "hint: " in result.err
        assert list(lockwarden.temporary.iterdir()) == []


class TestReview:
    def test_prints_report_when_not_a_terminal(self, workspace: Workspace, lockwarden: Lockwarden) -> None:
        for arguments in ([], ["."], [".terraform.lock.hcl"], ["--platform", "linux_amd64", "."]):
            result = lockwarden.run(*arguments, folder=workspace.folder, expected=0)
            assert result.out.splitlines()[-1].startswith("Passed: 12 hashes")
            assert "terminal" in result.err

    def test_directory_can_have_a_command_name(self, workspace: Workspace, lockwarden: Lockwarden) -> None:
        directory = workspace.folder / "check"
        directory.mkdir()
        workspace.lock_file.rename(directory / ".terraform.lock.hcl")
        result = lockwarden.run("./check", folder=workspace.folder, expected=0)
        assert result.out.splitlines()[-1].startswith("Passed: 12 hashes")


class TestUsage:
    @pytest.mark.parametrize("command", [[], ["check"], ["lock"], ["keys"], ["init"], ["hash"], ["demo"]])
    def test_every_command_has_help(self, lockwarden: Lockwarden, tmp_path: Path, command: list[str]) -> None:
        result = lockwarden.run(*command, "--help", folder=tmp_path, expected=0)
        assert result.out.startswith(" ".join(["Usage: lockwarden", *command]))

    def test_mistyped_command_gets_suggestion(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        result = lockwarden.run("chekc", folder=tmp_path, expected=2)
        assert "`lockwarden check`?" in result.err
        result = lockwarden.run("--offline", "check", folder=tmp_path, expected=2)
        assert "lockwarden check --offline" in result.err

    def test_completion_offers_commands_and_files(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        result = lockwarden.run(
            folder=tmp_path,
            expected=0,
            _LOCKWARDEN_COMPLETE="bash_complete",
            COMP_WORDS="lockwarden ch",
            COMP_CWORD="1",
        )
        assert result.out.splitlines() == ["file,ch", "plain,check"]

    def test_top_level_help_has_review_options_and_examples(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        output = lockwarden.run("--help", folder=tmp_path, expected=0).out
        for option in (
            "-r, --recursive",
            "--base REV",
            "--policy FILE",
            "--source SOURCE",
            "--offline",
            "-V, --version",
        ):
            assert option in output
        assert "lockwarden --branch origin/renovate/aws" in output
        assert output.count("--base REV") == 1
        assert "Exit codes: 0" in " ".join(output.split())
        assert lockwarden.run("help", folder=tmp_path, expected=0).out == output

    def test_short_version_flag_and_help_command(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        long, short = (lockwarden.run(flag, folder=tmp_path, expected=0).out for flag in ("--version", "-V"))
        assert short == long
        assert long.startswith("lockwarden, version ")
        help_text = lockwarden.run("help", "lock", folder=tmp_path, expected=0).out
        assert help_text == lockwarden.run("lock", "--help", folder=tmp_path, expected=0).out
        assert "--dry-run" in help_text
        result = lockwarden.run("help", "chekc", folder=tmp_path, expected=2)
        assert "`lockwarden check`?" in result.err

    def test_python_m_runs_the_cli(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        result = subprocess.run(
            [sys.executable, "-I", "-m", "lockwarden", "-V"], cwd=tmp_path, capture_output=True, text=True
        )
        assert result.stdout == lockwarden.run("-V", folder=tmp_path, expected=0).out

    @pytest.mark.parametrize(("shell", "marker"), [("bash", "complete "), ("zsh", "#compdef"), ("fish", "complete ")])
    def test_completion_script_is_printed(
        self, lockwarden: Lockwarden, tmp_path: Path, shell: str, marker: str
    ) -> None:
        # Generating the script must not run a shell from PATH.
        (tmp_path / "bash").write_text("#!/bin/sh\nexit 9\n")
        (tmp_path / "bash").chmod(0o755)
        result = lockwarden.run("completion", shell, folder=tmp_path, expected=0, PATH=str(tmp_path))
        assert marker in result.out
        assert f"_LOCKWARDEN_COMPLETE={shell}_complete" in result.out
        if shell == "bash":
            assert subprocess.run(["bash", "-n"], input=result.out, text=True).returncode == 0
        if shell == "zsh":  # with -U, a completion would replace the preceding `--option=`
            assert ("compset -P '--*='" in result.out, " -U" in result.out) == (True, False)

    def test_bash_completes_commands_options_and_paths(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        script = """
            compopt() { paths=$2; }  # which only a completion may call
            eval "$(lockwarden completion bash)"
            for typed in "$@"; do
                read -ra COMP_WORDS <<<"$typed"
                COMP_CWORD=$((${#COMP_WORDS[@]} - 1)) COMPREPLY=() paths=
                _lockwarden_completion lockwarden
                echo "${COMPREPLY[*]}${paths:+ $paths}"
            done
        """
        typed = {
            "lockwarden che": "check default",
            "lockwarden check --bas": "--base",
            "lockwarden check --color = al": "always",
            "lockwarden nosuch": " default",
            "lockwarden check --platform linux_a": "linux_amd64 linux_arm64 linux_arm",
            "lockwarden check --source plug": "plugin-cache: nospace",
            "lockwarden check --source mirr": " dirnames",
        }
        result = subprocess.run(
            ["bash", "-c", script, "bash", *typed],
            cwd=tmp_path,
            env=dict(lockwarden.environment),
            capture_output=True,
            text=True,
        )
        assert (dict(zip(typed, result.stdout.splitlines(), strict=True)), result.stderr) == (typed, "")

    @pytest.mark.needs("fish")
    def test_fish_completes_option_values_with_full_descriptions(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        (tmp_path / "policy.hcl").touch()
        script = """
            lockwarden completion fish | source
            complete -C"lockwarden package-d"
            complete -C"lockwarden check --color=al"
            complete -C"lockwarden check --platform windows_am"
            complete -C"lockwarden check --source oc"
            complete -C"lockwarden check --policy=pol"
            complete -C"lockwarden pol"
        """
        home = {"HOME": str(tmp_path / "home")}
        result = subprocess.run(
            ["fish", "--no-config", "-c", script],
            cwd=tmp_path,
            env={**lockwarden.environment, **home},
            capture_output=True,
            text=True,
        )
        assert result.stdout.splitlines() == [
            "package-diff\tCompare two packages, file by file.",
            "--color=always",
            "windows_amd64",
            "oci://",
            "--policy=policy.hcl",
            "policy.hcl",
        ]

    @pytest.mark.needs("zsh")
    def test_zsh_completes_option_values(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        (tmp_path / "policy.hcl").touch()
        setup = """
            autoload -Uz compinit && compinit -u -D
            eval "$(lockwarden completion zsh)"
            shown() { print -r -- "<$BUFFER>" }
            zle -N shown && bindkey "^X" shown && print "RE""ADY"
        """
        (tmp_path / "beginning").write_text(setup)
        typed = (
            "package-d",
            "check --color=al",
            "check --platform linux_am",
            "check --source di",
            "check --source oc",
            "check --policy=pol",
            "pol",
        )
        with run_in_terminal(
            ["zsh", "-f", "-i"], folder=tmp_path, environment={**lockwarden.environment, "TERM": "dumb"}
        ) as zsh:
            zsh.press(b"source beginning\r")
            zsh.wait_for(b"READY", seconds=COMMAND_TIMEOUT)
            for number, prefix in enumerate(typed, 1):
                zsh.press(f"\x15lockwarden {prefix}\t\x18".encode())
                zsh.wait_until(_has_printed(number), seconds=COMMAND_TIMEOUT)
            lines = re.findall(r"<(lockwarden [^>]*)>", zsh.shown.decode())
        assert lines == [
            "lockwarden package-diff ",
            "lockwarden check --color=always ",
            "lockwarden check --platform linux_amd64 ",
            "lockwarden check --source direct ",
            "lockwarden check --source oci://",  # no trailing space, because the URL continues
            "lockwarden check --policy=policy.hcl ",
            "lockwarden policy.hcl ",
        ]

    def test_nested_lock_files_suggest_recursive(self, lockwarden: Lockwarden, tmp_path: Path) -> None:
        for directory in (".terraform/modules/x", "infra/prod"):
            (tmp_path / directory).mkdir(parents=True)
            (tmp_path / directory / ".terraform.lock.hcl").write_text("")
        result = lockwarden.run("check", folder=tmp_path, expected=2)
        assert "infra/prod/.terraform.lock.hcl" in result.err
        assert "--recursive" in result.err


class TestLockDryRun:
    def test_dry_run_diff_matches_written_file(
        self, workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
    ) -> None:
        before = workspace.lock_file.read_bytes()
        arguments = ("lock", "--platform", "linux_amd64", "--platform", "darwin_arm64")
        dry_run = lockwarden.run(*arguments, "--dry-run", "--diff", folder=workspace.folder, expected=0)
        assert workspace.lock_file.read_bytes() == before
        assert "Would change 1 lock file" in dry_run.out
        diff = dry_run.out[dry_run.out.index("@@ ") : dry_run.out.index("✓ ")]
        (tmp_path / "patch").write_text(diff)
        result = lockwarden.run(*arguments, folder=workspace.folder, expected=0)
        assert "Changed 1 lock file" in result.out
        after = workspace.lock_file.read_bytes()
        assert after != before
        (tmp_path / ".terraform.lock.hcl").write_bytes(before)
        subprocess.run(["patch", "-s", ".terraform.lock.hcl", "patch"], cwd=tmp_path, check=True)
        assert (tmp_path / ".terraform.lock.hcl").read_bytes() == after
        rerun = lockwarden.run(*arguments, "--diff", folder=workspace.folder, expected=0)
        assert rerun.out.splitlines()[0].startswith("3 releases unchanged")


def _has_printed(lines: int) -> Callable[[bytearray], bool]:
    return lambda output: output.count(b">\r") == lines


def test_explanation_of_an_unexplained_hash_names_the_race_in_a_plugin_cache(
    lockwarden: Lockwarden, tmp_path: Path
) -> None:
    text = " ".join(lockwarden.run("explain", "unexplained", folder=tmp_path, expected=0).out.split())
    assert "parallel runs of `terraform init` that share a plugin cache" in text
