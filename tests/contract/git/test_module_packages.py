"""Tests for fetching module packages from a real Git repository over the smart protocol."""

import asyncio
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from lockwarden.core.audit.modules.fetch.git_packages import GitPackages
from lockwarden.core.audit.modules.fetch.git_remotes import GitRemotes
from lockwarden.core.audit.modules.fetch.git_settings import UserGit
from lockwarden.core.audit.packages.directory_trees import read_package_tree
from lockwarden.core.review.modules.model.resolution import GitRepository, Unresolved
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.workspace.git.process import build_process_limits
from lockwarden.core.workspace.git.untrusted_paths import NO_UNTRUSTED_PATHS

_SSH = '#!/bin/sh\nfor last; do :; done\nexec sh -c "$last"\n'
"""A fake `ssh` that runs the remote command locally."""


def make_user(environ: dict[str, str]) -> UserGit:
    return UserGit(environ, directory=Path("/"), checkouts=NO_UNTRUSTED_PATHS, is_under_review=False)


class Remote:
    """A repository served through the fake `ssh`."""

    def __init__(self, directory: Path, object_format: str = "sha1") -> None:
        self.folder = directory
        self.work = directory / "work"
        self.work.mkdir()
        program = directory / "ssh"
        program.write_text(_SSH)
        program.chmod(0o755)
        self.environ = {"PATH": os.environ["PATH"], "HOME": str(directory), "GIT_SSH_COMMAND": str(program)}
        self.git("init", "--quiet", "--initial-branch=main", f"--object-format={object_format}")

    def git(self, *args: str) -> str:
        config = ("-c", "user.name=a", "-c", "user.email=a@example.test", "-c", "protocol.file.allow=always")
        result = subprocess.run(["git", *config, *args], cwd=self.work, check=True, capture_output=True, text=True)
        return result.stdout.strip()

    def commit(self) -> str:
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message=x")
        return self.git("rev-parse", "HEAD")

    def check_out(self, commit: str, *, seconds: float = 60.0) -> tuple[Unresolved | None, Path]:
        directory = self.folder / f"into-{commit[:8]}"
        directory.mkdir(exist_ok=True)
        packages = GitPackages(
            make_user(self.environ), limits=build_process_limits(seconds=seconds, output_bytes=1024 * 1024)
        )
        repository = GitRepository(f"ssh://git@example.test{self.work}", "")
        return asyncio.run(packages.check_out(repository, commit, directory)), directory


@pytest.fixture
def remote(tmp_path: Path) -> Remote:
    return Remote(tmp_path)


def test_url_is_never_parsed_as_option(tmp_path: Path) -> None:
    program, call_log = tmp_path / "git", tmp_path / "told"
    program.write_text(f'#!/bin/sh\necho "$*" >> {call_log}\n')
    program.chmod(0o755)
    (tmp_path / "into").mkdir()
    environ = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    repository = GitRepository("--upload-pack=touch", "main")
    asyncio.run(GitRemotes(make_user(environ)).resolve_ref(repository))
    asyncio.run(GitPackages(make_user(environ)).check_out(repository, "a" * 40, tmp_path / "into"))
    calls = [line for line in call_log.read_text().splitlines() if " config " not in line and repository.url in line]
    assert len(calls) == 2
    assert all(f" -- {repository.url} " in line for line in calls)


def test_shallow_checkout_matches_clone_content(remote: Remote) -> None:
    (remote.work / "main.tf").write_text("# one\n")
    (remote.work / ".gitattributes").write_text("*.tf eol=crlf\n")
    (remote.work / "linked.tf").symlink_to("main.tf")
    first = remote.commit()
    (remote.work / "main.tf").write_text("# two\n")
    remote.commit()
    failure, directory = remote.check_out(first)
    assert failure is None
    assert (directory / ".git" / "shallow").read_text() == f"{first}\n"
    tree = read_package_tree(directory, name="x")
    assert {path: file.content for path, file in tree.files.items()} == {
        ".gitattributes": b"*.tf eol=crlf\n",
        "linked.tf": b"# one\r\n",
        "main.tf": b"# one\r\n",
    }
    assert all(file.content is None for file in read_package_tree(directory, name="x", contents=False).files.values())


@pytest.mark.parametrize("object_format", ["sha1", "sha256"])
def test_object_format_is_that_of_the_remote(tmp_path: Path, object_format: str) -> None:
    remote = Remote(tmp_path, object_format)
    (remote.work / "main.tf").write_text("# one\n")
    first = remote.commit()
    (remote.work / "main.tf").write_text("# two\n")
    second = remote.commit()
    repository = GitRepository(f"ssh://git@example.test{remote.work}", "main")
    assert asyncio.run(GitRemotes(make_user(remote.environ)).resolve_ref(repository))[0] == second
    for commit, text in ((first[:10], "# one\n"), (second, "# two\n")):
        failure, directory = remote.check_out(commit)
        assert failure is None
        assert (directory / "main.tf").read_text() == text


def test_deeply_nested_tree_is_rejected(remote: Remote) -> None:
    deep = remote.work / ("d/" * 257)
    deep.mkdir(parents=True)
    (deep / "f").touch()
    failure, directory = remote.check_out(remote.commit())
    assert failure is not None
    assert "256 directory levels" in failure.reason
    assert not (directory / "d").exists()


def test_missing_commit_submodule_and_timeout_are_reported(remote: Remote) -> None:
    remote.commit()
    missing, _ = remote.check_out("a" * 40)
    assert missing is not None
    assert missing.absent
    assert "no longer" in missing.reason

    remote.git("submodule", "--quiet", "add", str(remote.work), "inner")
    submodule, directory = remote.check_out(remote.commit())
    assert submodule is not None
    assert "submodules" in submodule.reason
    assert not (directory / "inner").exists()

    (remote.folder / "ssh").write_text("#!/bin/sh\nexec sleep 600\n")
    hanging, _ = remote.check_out("b" * 40, seconds=1.0)
    assert hanging is not None
    assert not hanging.absent
    assert "timed out" in hanging.reason


def test_escaping_symlink_and_non_utf8_name_are_rejected(tmp_path: Path) -> None:
    (tmp_path / "outside").write_text("secret\n")
    directory = tmp_path / "package"
    directory.mkdir()
    (directory / "link").symlink_to("../outside")
    with pytest.raises(ArchiveError, match="outside"):
        read_package_tree(directory, name="x")
    (directory / "link").unlink()
    (directory / os.fsdecode(b"\xff")).touch()
    with pytest.raises(ArchiveError, match="UTF-8"):
        read_package_tree(directory, name="x")


def record_remote_environment(directory: Path, files: dict[str, str], **variables: str) -> dict[str, str]:
    """Return the variables that `git ls-remote` gets. The other commands run the real Git."""
    wrapper, log = directory / "git", directory / "environment"
    wrapper.write_text(
        f'#!/bin/sh\ncase "$*" in *ls-remote*) exec env >{log} ;; esac\nexec {shutil.which("git")} "$@"\n'
    )
    wrapper.chmod(0o755)
    environ = {"PATH": f"{directory}:{os.environ['PATH']}", **variables}
    for scope in ("system", "global"):
        (directory / scope).write_text(files.get(scope, ""))
        environ[f"GIT_CONFIG_{scope.upper()}"] = str(directory / scope)
    asyncio.run(GitRemotes(make_user(environ)).resolve_ref(GitRepository("https://example.test/net.git", "main")))
    return dict(line.partition("=")[::2] for line in log.read_text().splitlines())


@pytest.mark.parametrize(
    ("files", "name", "expected"),
    [
        ({}, "GIT_SSH_COMMAND", "ssh -o ConnectTimeout=10 -o BatchMode=yes"),
        ({"global": "[core]\nsshCommand = own"}, "GIT_SSH_COMMAND", None),
        ({"system": "[http]\nsslCAInfo = /bundled"}, "GIT_SSL_CAINFO", "/shared"),
        ({"global": '[http "https://other.test/"]\nsslCAInfo = /own'}, "GIT_SSL_CAINFO", "/shared"),
        ({"global": '[http "https://example.test/"]\nsslCAInfo = /own'}, "GIT_SSL_CAINFO", None),
        ({"global": "[credential]\nhelper ="}, "GIT_ALLOW_PROTOCOL", "https:ssh"),
        (
            {"global": '[url "https://token@example.test"]\ninsteadOf = https://example.test'},
            "GIT_ALLOW_PROTOCOL",
            "https:ssh",
        ),
        ({"global": '[url "http://copy.test"]\ninsteadOf = https://other.test'}, "GIT_ALLOW_PROTOCOL", "https:ssh"),
        ({"global": '[url "http://copy.test"]\ninsteadOf = https://example.test'}, "GIT_ALLOW_PROTOCOL", None),
    ],
)
def test_defaults_yield_to_the_settings_of_the_user(tmp_path: Path, files, name: str, expected: str | None) -> None:
    assert record_remote_environment(tmp_path, files, SSL_CERT_FILE="/shared").get(name) == expected


def test_short_commit_on_an_unreachable_host(remote: Remote) -> None:
    (remote.folder / "ssh").write_text("#!/bin/sh\necho 'Permission denied (publickey).' >&2\nexit 255\n")
    failure, _ = remote.check_out("a" * 10)
    assert failure is not None
    assert (failure.unreachable, failure.status) == (True, None)
