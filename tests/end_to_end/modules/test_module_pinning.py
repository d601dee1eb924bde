"""Tests for the diff that `lockwarden modules --pin` previews and the lines that it rewrites."""

from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.module_calls import build_finder
from contract.oci.kinds import MemoryRepository
from end_to_end.support.modules.module_packages import HOST, ZIP, BareRepository, add_module, call, serve
from msgspec.structs import replace
from servers.https import HttpsServer
from servers.installed import Lockwarden

from lockwarden.core.audit.modules.listing import list_modules
from lockwarden.core.audit.modules.pin import pin_calls, save_pins
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.values.errors import FileChangedError
from lockwarden.demo.world import Response

OCI = f"oci://{HOST}/mods/vpc"
GIT = f"git::https://{HOST}/vpc.git"
NATIVE = f'''# module "x" {{ source = "{GIT}?ref=v1.0.0" }}
locals {{
  text = <<-EOT
    source = "{GIT}?ref=v1.0.0"
  EOT
}}
module "a" {{
  source   =   "{GIT}//child?ref=v1.0.0&depth=1"    # the tag
}}
module "b" {{
  source = "{OCI}"
}}
module "c" {{
  source = "{OCI}"
}}
module "local" {{
  source = "./local"
}}
'''


@pytest.fixture
def root(tmp_path: Path) -> Path:
    directory = tmp_path / "root"
    (directory / "local").mkdir(parents=True)
    (directory / ".git").mkdir()
    return directory


@pytest.fixture
def served(https_server: HttpsServer, tmp_path: Path) -> tuple[str, str]:
    """Serve an OCI module and a Git module, and return their digest and commit ID."""
    shelf, bare = MemoryRepository(), BareRepository(tmp_path / "vpc.git")
    digest = add_module(shelf, ZIP)
    registry = serve(https_server, shelf)

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return registry(host, path, headers) if path.startswith("/v2/") else bare.respond(path)

    https_server.serve(respond)
    return digest, bare.first


def test_pin_previews_diff_and_writes_only_selected_calls(
    lockwarden: Lockwarden, root: Path, served: tuple[str, str]
) -> None:
    digest, commit = served
    native = NATIVE.replace("\n", "\r\n").encode()
    (root / "main.tf").write_bytes(native)
    (root / "main.tf").chmod(0o640)
    in_json = f'{{"module": {{"d": {{"source": "{GIT}"}}, "e": {{"source": "{GIT}#x"}}}}}}'
    (root / "local" / "d.tf.json").write_text(in_json)
    (root / "b_override.tf").write_text(f'module "b" {{\n  source = "{OCI}?tag=latest"\n}}\n')

    redacted = in_json.replace("#x", "#…")  # a URL fragment may contain a secret
    result = lockwarden.run("modules", "--pin", folder=root, expected=3)
    assert result.out.splitlines() == [
        "main.tf: 2 sources to pin",
        "  @@ -8 +8 @@",
        f'  -  source   =   "{GIT}//child?ref=v1.0.0&depth=1"    # the tag␍␊',
        f'  +  source   =   "{GIT}//child?ref={commit}"    # the tag␍␊',
        "  @@ -14 +14 @@",
        f'  -  source = "{OCI}"␍␊',
        f'  +  source = "{OCI}?digest={digest}"␍␊',
        "b_override.tf: 1 source to pin",
        "  @@ -2 +2 @@",
        f'  -  source = "{OCI}?tag=latest"',
        f'  +  source = "{OCI}?digest={digest}"',
        "local/d.tf.json: 1 source to pin",
        "  @@ -1 +1 @@",
        f"  -{redacted} (no newline at end of file)",
        f"  +{redacted.replace(f'{GIT}', f'{GIT}?ref={commit}', 1)} (no newline at end of file)",
    ]
    assert "local/d.tf.json:1: warning: module not pinned" in result.err
    assert (root / "main.tf").read_bytes() == native

    result = lockwarden.run("modules", "--pin", "--write", "module.a", "module.local.module.d", folder=root, expected=0)
    assert "main.tf: written, 1 source pinned" in result.out
    pinned = native.replace(b"//child?ref=v1.0.0&depth=1", f"//child?ref={commit}".encode())
    assert (root / "main.tf").read_bytes() == pinned
    assert (root / "main.tf").stat().st_mode & 0o777 == 0o640
    assert (root / "local" / "d.tf.json").read_text() == in_json.replace(f"{GIT}", f"{GIT}?ref={commit}", 1)
    lockwarden.run("modules", "--pin", "--write", "module.b", "module.c", folder=root, expected=0)
    assert (root / "main.tf").read_bytes() == pinned[::-1].replace(
        f'"{OCI}"'.encode()[::-1], f'"{OCI}?digest={digest}"'.encode()[::-1], 1
    )[::-1]
    assert (root / "b_override.tf").read_text() == f'module "b" {{\n  source = "{OCI}?digest={digest}"\n}}\n'
    assert "Nothing to pin" in lockwarden.run("modules", "--pin", "module.a", folder=root, expected=3).out


def test_pin_skips_symlinks_and_installed_modules_and_redacts_secrets(
    lockwarden: Lockwarden, root: Path, served: tuple[str, str]
) -> None:
    _, commit = served
    shared = root / "shared.txt"
    shared.write_text(call("linked", GIT))
    (root / "main.tf").symlink_to("shared.txt")
    installed = root / ".terraform" / "modules" / "m"
    installed.mkdir(parents=True)
    (installed / "main.tf").write_text(call("inner", GIT))
    (root / ".terraform" / "modules" / "modules.json").write_text(
        f'{{"Modules": [{{"Key": "m", "Source": "{GIT}", "Dir": ".terraform/modules/m"}}]}}'
    )
    (root / "m.tf.json").write_text(
        f'{{"module": {{"m": {{"source": "{GIT}"}}, "s": {{"source": "https://ada:s3cret@{HOST}/v.zip"}}}}}}'
    )
    result = lockwarden.run("modules", "--pin", "--write", folder=root, expected=1)
    assert "main.tf:2: warning: module not pinned: main.tf: refusing to read the file" in result.err
    assert shared.read_text() == call("linked", GIT)
    assert (installed / "main.tf").read_text() == call("inner", GIT)
    assert f"{GIT}?ref={commit}" in (root / "m.tf.json").read_text()
    (root / "m.tf.json").write_text((root / "m.tf.json").read_text().replace(f"?ref={commit}", ""))
    result = lockwarden.run("modules", "--pin", "module.m", "module.m.module.inner", folder=root, expected=1)
    assert "downloaded module" in result.err
    assert "(secret)@" in result.out
    assert "s3cret" not in result.out + result.err


def test_module_that_moved_since_locking_is_not_pinned(
    lockwarden: Lockwarden, root: Path, served: tuple[str, str]
) -> None:
    (root / "main.tf").write_text(text := call("a", GIT))
    (root / ".lockwarden").mkdir()
    (root / ".lockwarden" / "modules.hcl").write_text(
        f'module "{GIT}" {{\n  revision = "{"a" * 40}"\n  by = "x"\n  at = "2026-11-28T05:00:00Z"\n}}\n'
    )
    result = lockwarden.run("modules", "--pin", "--write", folder=root, expected=1)
    assert "main.tf:2: warning: module not pinned: the module changed upstream" in result.err
    assert (root / "main.tf").read_text() == text


def test_usage_error_sends_no_requests(lockwarden: Lockwarden, root: Path, https_server: HttpsServer) -> None:
    https_server.journal.clear()
    (root / "main.tf").write_text(call("a", GIT))
    for arguments in (["--write"], ["--pin", "--lock"], ["--pin", "--format", "json"], ["--pin", "module.b"]):
        assert lockwarden.run("modules", *arguments, folder=root, expected=2).out == ""
    assert https_server.journal.requests == ()


def test_concurrently_modified_file_is_not_overwritten(root: Path) -> None:
    (root / "main.tf").write_text(call("a", f"{GIT}?ref=v1"))
    (listing,) = list_modules([str(root)], build_finder())
    resolved = replace(
        listing.calls[0], resolution=Resolved(revision="b" * 40, description="x", pinned=f"{GIT}?ref={'b' * 40}")
    )
    (edit,) = pin_calls([resolved], {}).files
    (root / "main.tf").write_text(changed := call("a", f"{GIT}?ref=v1") + "# more\n")
    with pytest.raises(FileChangedError):
        save_pins(edit)
    assert (root / "main.tf").read_text() == changed
    (root / "main.tf").unlink()
    ((_, reason),) = pin_calls([resolved], {}).skipped
    assert "no longer exists" in reason
    (root / "main.tf").write_text(call("b", "x"))
    ((_, reason),) = pin_calls([resolved], {}).skipped
    assert "changed after" in reason
