"""`lockwarden lock` writes the same lock file as Terraform, and Terraform accepts it."""

from pathlib import Path

import pytest
from builders.three_providers import HOST, MIRROR, PLATFORMS, ThreeProviders
from end_to_end.support.mirrors.discovered_config import MakeLockFile
from servers.https import HttpsServer
from servers.installed import Lockwarden
from servers.terraform import Workspace, render_mirror_config

from lockwarden.demo.world import Response

PLATFORM_ARGS = tuple(argument for platform in PLATFORMS for argument in ("--platform", platform))


@pytest.fixture
def expected(
    workspace: Workspace, three_providers: ThreeProviders, tmp_path: Path, cached_lock_file: MakeLockFile
) -> bytes:
    """Return the lock file that Terraform writes for all three platforms from the same starting point."""

    def run_lock() -> bytes:
        other = Workspace.make(tmp_path / "other", workspace.environment, three_providers.required)
        other.lock_file.write_bytes(workspace.lock_file.read_bytes())
        other.run("providers", "lock", *(f"-platform={platform}" for platform in PLATFORMS))
        return other.lock_file.read_bytes()

    return cached_lock_file("all", run_lock)


def test_lock_file_is_byte_identical_to_terraform(
    workspace: Workspace, lockwarden: Lockwarden, expected: bytes
) -> None:
    assert workspace.lock_file.read_bytes() != expected
    result = lockwarden.run("lock", *PLATFORM_ARGS, folder=workspace.folder, expected=0)
    assert workspace.lock_file.read_bytes() == expected
    assert "registry.example.test/acme/one 1.4.0" in " ".join(result.out.split())
    assert "darwin_arm64" in result.out
    assert result.err == ""


@pytest.mark.parametrize("source", ["registry", "network mirror", "filesystem mirror"])
def test_terraform_accepts_the_file_unchanged_from_every_source(
    workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders, source: str, tmp_path: Path
) -> None:
    lockwarden.run("lock", *PLATFORM_ARGS, folder=workspace.folder, expected=0)
    written = workspace.lock_file.read_bytes()
    configuration = Path(workspace.environment["TF_CLI_CONFIG_FILE"])
    if source == "network mirror":
        configuration.write_text(render_mirror_config("network_mirror", MIRROR))
    if source == "filesystem mirror":
        three_providers.write_folder(tmp_path / "mirror")
        configuration.write_text(render_mirror_config("filesystem_mirror", str(tmp_path / "mirror")))
    workspace.run("init", "-lockfile=readonly")
    assert workspace.lock_file.read_bytes() == written


def test_lock_notes_hashes_beyond_terraform_install_method(
    workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    text = f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR}"\n  }}\n  direct {{}}\n}}\n'
    Path(workspace.environment["TF_CLI_CONFIG_FILE"]).write_text(text)
    other = Workspace.make(tmp_path / "other", workspace.environment, three_providers.required)
    other.run("init")
    lines = workspace.lock_file.read_text().splitlines(keepends=True)
    workspace.lock_file.write_text("".join(line for line in lines if '"zh:' not in line))
    result = lockwarden.run("lock", *PLATFORM_ARGS, folder=workspace.folder, expected=0)
    theirs, ours = other.lock_file.read_text(), workspace.lock_file.read_text()
    assert '"zh:' not in theirs, "terraform takes the mirror, which has no signed list"
    assert '"zh:' in ours
    assert "only from mirror.example.test" in result.out


def test_complete_lock_file_is_not_rewritten(workspace: Workspace, lockwarden: Lockwarden, served: HttpsServer) -> None:
    lockwarden.run("lock", *PLATFORM_ARGS, folder=workspace.folder, expected=0)
    before = workspace.lock_file.stat()
    result = lockwarden.run("lock", *PLATFORM_ARGS, folder=workspace.folder, expected=0)
    assert "No lock file was changed" in result.out
    assert workspace.lock_file.stat().st_mtime_ns == before.st_mtime_ns
    assert workspace.lock_file.stat().st_ino == before.st_ino


def test_lock_keeps_planted_hash_and_fails(workspace: Workspace, lockwarden: Lockwarden) -> None:
    planted = "zh:" + "ab" * 32
    text = workspace.lock_file.read_text()
    workspace.lock_file.write_text(text.replace('    "zh:', f'    "{planted}",\n    "zh:', 1))
    result = lockwarden.run("lock", *PLATFORM_ARGS, folder=workspace.folder, expected=1)
    assert planted in workspace.lock_file.read_text()
    assert planted in result.out.partition("error[disowned]")[2]


def test_invalid_file_does_not_prevent_locking_others(
    workspace: Workspace, lockwarden: Lockwarden, expected: bytes, tmp_path: Path
) -> None:
    broken = tmp_path / "broken.hcl"
    broken.write_text('provider "x" {')
    result = lockwarden.run("lock", *PLATFORM_ARGS, broken, workspace.folder, folder=tmp_path, expected=2)
    assert workspace.lock_file.read_bytes() == expected
    assert f"{broken}:" in result.err
    assert broken.read_text() == 'provider "x" {'


def test_symlinked_lock_file_is_updated_and_link_is_kept(
    workspace: Workspace, lockwarden: Lockwarden, expected: bytes, tmp_path: Path
) -> None:
    for name in ("a", "b"):
        (tmp_path / name).mkdir()
        (tmp_path / name / ".terraform.lock.hcl").symlink_to(workspace.lock_file)
    lockwarden.run("lock", *PLATFORM_ARGS, tmp_path / "a", tmp_path / "b", folder=tmp_path, expected=0)
    assert workspace.lock_file.read_bytes() == expected
    assert (tmp_path / "a" / ".terraform.lock.hcl").is_symlink()


def test_long_filename_leaves_no_partial_write(
    workspace: Workspace, lockwarden: Lockwarden, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    # A temporary file derived from this name exceeds the filename limit, even for root.
    directory = tmp_path / "x"
    directory.mkdir()
    lock_file = directory / ("n" * 250 + ".hcl")
    lock_file.write_bytes(workspace.lock_file.read_bytes())
    result = lockwarden.run("lock", *PLATFORM_ARGS, lock_file, folder=tmp_path, expected=2)
    assert "error[not-written]" in result.out
    assert lock_file.read_bytes() == workspace.lock_file.read_bytes()
    assert [path.name for path in directory.iterdir()] == [lock_file.name]


@pytest.mark.parametrize(
    ("platforms", "missing", "hint", "code"),
    [
        (["linux_amd46"], "linux_amd46", "did you mean linux_amd64?", 1),
        (["linux_amd64", "plan9_mips"], "plan9_mips", "no release of this provider for plan9_mips", 1),
    ],
)
def test_unavailable_platform_fails_with_hint(
    workspace: Workspace, lockwarden: Lockwarden, platforms: list[str], missing: str, hint: str, code: int
) -> None:
    options = [argument for platform in platforms for argument in ("--platform", platform)]
    result = lockwarden.run("lock", *options, "--source", "direct", folder=workspace.folder)
    assert result.code == code
    errors = [line for line in result.err.splitlines() if "is not locked for" in line]
    assert len(errors) == 3
    assert all(f"is not locked for {missing}" in line for line in errors)
    assert result.err.count(hint) == 3


@pytest.mark.parametrize(
    ("options", "path", "status", "message"),
    [
        (("--offline",), "", 0, "without `--offline`"),
        ((), "/versions", 403, "403 Forbidden\n  hint: add a `credentials` block"),
        ((), "/terraform.json", 404, "does not offer a provider registry\n  hint: check the hostname"),
    ],
)
def test_source_failure_is_reported_once_with_a_hint(
    workspace: Workspace,
    lockwarden: Lockwarden,
    https_server: HttpsServer,
    three_providers: ThreeProviders,
    options: tuple[str, ...],
    path: str,
    status: int,
    message: str,
) -> None:
    world = three_providers.world()
    https_server.serve(
        lambda host, url, headers: Response(status=status) if url.endswith(path) else world.respond(host, url)
    )
    result = lockwarden.run("lock", "--platform", "linux_amd64", *options, folder=workspace.folder, expected=3)
    providers = ", ".join(f"{HOST}/acme/{name}" for name in ("one", "three", "two"))
    assert f"{providers} could not be locked for linux_amd64: " in result.err
    assert message in result.err
    assert "is not locked" not in result.err
    assert "hint: omit" not in result.err


def test_source_failure_does_not_suggest_omitting_the_platform(
    workspace: Workspace, lockwarden: Lockwarden, served: HttpsServer, three_providers: ThreeProviders
) -> None:
    world = three_providers.world()
    served.serve(
        lambda host, path, headers: (
            Response.from_status(403) if path.endswith("SHA256SUMS.sig") else world.respond(host, path)
        )
    )
    arguments = ("--platform", "darwin_arm64", "--source", "direct")
    result = lockwarden.run("lock", *arguments, folder=workspace.folder, expected=3)
    assert "locked for darwin_arm64: " in result.err
    assert "SHA256SUMS.sig returned 403" in result.err
    assert "hint: omit" not in result.err


@pytest.mark.parametrize("source", ["direct", MIRROR])
def test_check_suggests_correction_for_platform_typo(workspace: Workspace, lockwarden: Lockwarden, source: str) -> None:
    arguments = ("--platform", "linux_amd46", "--platform", "plan9_mips", "--platform", "linux_386")
    result = lockwarden.run("check", *arguments, "--source", source, folder=workspace.folder)
    diagnostics = [block.partition("= help: ") for block in result.out.split("\n\n")]
    hints = {name: "".join(hint for message, _, hint in diagnostics if name in message) for name in arguments[1::2]}
    assert "did you mean linux_amd64?" in hints["linux_amd46"], result.out
    assert hints["plan9_mips"]
    assert "linux_386" in result.out  # It may share the advice for plan9_mips.
    assert "did you mean" not in hints["plan9_mips"] + hints["linux_386"]
