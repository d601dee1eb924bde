"""Tests for `lockwarden modules --resolve` against registries and a real Git repository."""

import asyncio
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from builders.schema import violations
from contract.oci.kinds import MemoryRepository
from end_to_end.support.modules.module_packages import HOST, ZIP, BareRepository, add_module, build_zip, call, serve
from servers.https import ConnectionFault, FaultMode, HttpsServer
from servers.installed import Lockwarden
from servers.oci_registry import compute_oci_digest

from lockwarden.core.audit.modules.files import ModuleFilesOnDisk
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.resolution import Unresolved
from lockwarden.core.system.environment import get_utc_now
from lockwarden.demo.world import Response

SCHEMA = json.loads((Path(__file__).parents[3] / "docs" / "modules.schema.json").read_text(encoding="utf-8"))
OCI = f"oci://{HOST}/mods/vpc"
GIT = f"git::https://{HOST}/vpc.git"


@pytest.fixture
def root(tmp_path: Path) -> Path:
    directory = tmp_path / "root"
    directory.mkdir()
    return directory


def resolve_calls(lockwarden: Lockwarden, root: Path, *, expected: int) -> dict[str, Any]:
    result = lockwarden.run("modules", "--resolve", "--format", "json", folder=root, expected=expected)
    assert list(violations(result.report, SCHEMA)) == []
    return {entry["key"]: entry for entry in result.report["configurations"][0]["calls"]}


def test_tags_and_branches_move_but_digests_and_commits_do_not(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path, tmp_path: Path
) -> None:
    shelf, bare = MemoryRepository(), BareRepository(tmp_path / "vpc.git")
    first = add_module(shelf, ZIP, tag="1.0.0")
    registry = serve(https_server, shelf)

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return registry(host, path, headers) if path.startswith("/v2/") else bare.respond(path)

    https_server.serve(respond)
    (root / "main.tf").write_text(
        call("oci", f"{OCI}//child?tag=1.0.0")
        + call("pinned", f"{OCI}?digest={first}")
        + call("git", f"{GIT}//child?ref=v1.0.0")
        + call("branch", GIT)
        + call("commit", f"{GIT}?ref={bare.first}")
        + call("again", f"{GIT}?ref=v1.0.0")
        + call("local", "./local")
    )
    (root / "local").mkdir()
    (root / "local" / "main.tf").touch()
    before = resolve_calls(lockwarden, root, expected=0)
    assert before["oci"]["resolved"] == {
        "revision": first,
        "package": compute_oci_digest(ZIP),
        "how": "tag 1.0.0",
        "pinned": f"{OCI}//child?digest={first}",
    }
    assert before["git"]["resolved"] == {
        "revision": bare.first,
        "package": None,
        "how": "tag v1.0.0",
        "pinned": f"{GIT}//child?ref={bare.first}",
    }
    assert before["pinned"]["resolved"]["pinned"] is None
    assert before["commit"]["resolved"]["revision"] == bare.first
    assert before["local"]["resolved"] is None
    assert lockwarden.leftovers() == []

    second = add_module(shelf, build_zip({"main.tf": b"other"}), tag="1.0.0")
    bare.move_tag(moved := bare.commit("second"))
    after = resolve_calls(lockwarden, root, expected=0)
    assert {key: entry["resolved"] and entry["resolved"]["revision"] for key, entry in after.items()} == {
        "oci": second,
        "pinned": first,
        "git": moved,
        "branch": moved,
        "commit": bare.first,
        "again": moved,
        "local": None,
    }
    text = lockwarden.run("modules", "--resolve", folder=root, expected=0).out
    assert f"      resolves to {moved}: branch" not in text
    assert f"      resolves to {moved}: the default branch\n        pinned: {GIT}?ref={moved}\n" in text


def test_missing_module_fails_and_unreachable_module_is_incomplete(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path, tmp_path: Path
) -> None:
    bare = BareRepository(tmp_path / "vpc.git")
    https_server.serve(lambda host, path, headers: bare.respond(path))
    (root / "main.tf").write_text(call("git", f"{GIT}?ref=v2.0.0") + call("oci", OCI))
    calls = resolve_calls(lockwarden, root, expected=1)
    assert [[problem["code"] for problem in call["problems"]] for call in calls.values()] == [["module-absent"]] * 2

    (root / "main.tf").write_text(call("gone", f"git::https://{HOST}/gone.git") + call("hg", f"hg::https://{HOST}/v"))
    calls = resolve_calls(lockwarden, root, expected=3)
    assert [[problem["code"] for problem in call["problems"]] for call in calls.values()] == [["module-unresolved"]] * 2

    def down(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise ConnectionFault(FaultMode.CLOSE)

    https_server.serve(down)
    (root / "main.tf").write_text(call("git", GIT) + call("oci", OCI))
    calls = resolve_calls(lockwarden, root, expected=3)
    assert [[problem["code"] for problem in call["problems"]] for call in calls.values()] == [["module-unresolved"]] * 2


def test_archive_resolves_to_content_digest(https_server: HttpsServer, lockwarden: Lockwarden, root: Path) -> None:
    https_server.serve(lambda host, path, headers: Response(status=200 if "zip" in path else 403, body=path.encode()))
    url = f"https://{HOST}/vpc.zip"
    digest = compute_oci_digest(b"/vpc.zip?token=s3cret")
    (root / "main.tf").write_text(
        call("archive", f"{url}//child?token=s3cret&archive=zip")
        + call("pinned", f"{url}?token=s3cret&checksum={digest}")
        + call("refused", f"https://{HOST}/vpc.tgz")
    )
    result = lockwarden.run("modules", "--resolve", "--format", "json", folder=root, expected=1)
    first, second, third = result.report["configurations"][0]["calls"]
    redacted = f"{url}//child?token=(secret)&archive=zip"
    assert first["resolved"]["revision"] == second["resolved"]["revision"] == digest
    assert (first["resolved"]["pinned"], second["resolved"]["pinned"]) == (f"{redacted}&checksum={digest}", None)
    assert [problem["code"] for problem in third["problems"]] == ["module-unresolved"]
    assert "s3cret" not in result.out + result.err
    assert lockwarden.leftovers() == []


def test_lone_surrogate_in_source_does_not_crash(https_server: HttpsServer, lockwarden: Lockwarden, root: Path) -> None:
    https_server.serve(lambda host, path, headers: Response(status=404))
    surrogate = "\\ud800"
    sources = [
        f"git::https://{HOST}/v{surrogate}?ref={surrogate}",
        f"https://{HOST}/{surrogate}.zip",
        f"https://{surrogate}/v.zip",
        surrogate,
    ]
    sources += [f"./{surrogate}", "./a\\u0000b", f"oci://{HOST}/{surrogate}?tag={surrogate}"]
    (root / "main.tf").write_text("".join(call(f"m{index}", source) for index, source in enumerate(sources)))
    for arguments in ((), ("--resolve",), ("--lock",)):
        for fmt in ("text", "json"):
            result = lockwarden.run("modules", *arguments, "--format", fmt, folder=root)
            assert result.code == 2  # the local directory names are invalid
            assert "internal error" not in result.err


def test_offline_tui_sends_no_requests(https_server: HttpsServer, lockwarden: Lockwarden, root: Path) -> None:
    https_server.journal.clear()
    (root / "main.tf").write_text(call("git", GIT) + call("oci", OCI) + call("registry", f"{HOST}/acme/vpc/aws"))
    options = AuditOptions(sources=(), platforms=PlatformChoice(requested=frozenset()), offline=True)
    files = ModuleFilesOnDisk(options, Runtime(environ=lockwarden.environment, cache_dir=None, now=get_utc_now))
    counts: list[tuple[int, int]] = []
    listing = asyncio.run(
        files.resolve(files.read(root, base=""), lambda completed, total: counts.append((completed, total)))
    )
    resolutions = [listed_call.resolution for listed_call in listing.calls]
    assert [isinstance(resolution, Unresolved) and "--offline" in resolution.reason for resolution in resolutions] == [
        True
    ] * 3
    assert counts == [(0, 3), (1, 3), (2, 3), (3, 3)]
    assert https_server.journal.requests == ()


def test_no_requests_without_resolve_option(https_server: HttpsServer, lockwarden: Lockwarden, root: Path) -> None:
    https_server.journal.clear()
    (root / "main.tf").write_text(call("git", GIT) + call("oci", OCI))
    lockwarden.run("modules", folder=root, expected=0)
    assert https_server.journal.requests == ()


def test_git_config_of_checkout_is_ignored(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path, tmp_path: Path
) -> None:
    bare = BareRepository(tmp_path / "vpc.git")
    https_server.serve(lambda host, path, headers: bare.respond(path))
    (root / "main.tf").write_text(call("git", f"{GIT}?ref=main") + call("ext", "git::ext::sh -c 'touch ran'"))
    (root / ".git").mkdir()
    (root / ".git" / "HEAD").write_text("ref: refs/heads/main\n")
    (root / ".git" / "objects").mkdir()
    (root / ".git" / "refs").mkdir()
    (root / ".git" / "config").write_text(
        f'[url "https://elsewhere.example.test/"]\n\tinsteadOf = https://{HOST}/\n[core]\n\tsshCommand = touch ran\n'
        '[credential]\n\thelper = "!touch ran"\n[protocol]\n\tallow = always\n'
    )
    calls = resolve_calls(lockwarden, root, expected=1)
    assert calls["git"]["resolved"]["revision"] == bare.first
    assert "module-transport" in {problem["code"] for problem in calls["ext"]["problems"]}
    assert {request.host for request in https_server.journal.requests} == {HOST}
    assert not (root / "ran").exists()


def respond_as_registry(host: str, path: str, headers: Mapping[str, str], bare: BareRepository) -> Response:
    """Emulate a module registry whose versions point to Git, a `terraform-get` page and an archive URL."""
    request_headers = {name.lower(): value for name, value in headers.items()}
    path = path.partition("?")[0] if "terraform-get" not in path else path
    if path == "/.well-known/terraform.json":
        return Response(status=200, body=b'{"modules.v1": "/modules"}')
    if path.startswith("/modules/"):
        assert request_headers["authorization"] == "Bearer t0ken"
        assert request_headers["x-terraform-version"]
    match path.removeprefix("/modules/acme/"):
        case "vpc/aws/versions":
            versions = [{"version": version} for version in ("1.0.0", "v1.2.0", "2.0.0", "2.1.0-rc1")]
            return Response(status=200, body=json.dumps({"modules": [{"versions": versions}]}).encode())
        case "vpc/aws/1.2.0/download":
            return Response(status=204, headers=(("X-Terraform-Get", f"{GIT}//child?ref={bare.first}"),))
        case "vpc/aws/2.0.0/download":
            return Response(status=200, body=b'{"location": "../../../../../pages/vpc"}')
        case "vpc/aws/2.1.0-rc1/download":
            return Response(
                status=200, body=b'{"location": "https://files.example.test/x", "use_registry_credentials": false}'
            )
        case "loop/aws/versions":
            return Response(status=200, body=b'{"modules": [{"versions": [{"version": "1.0.0"}]}]}')
        case "loop/aws/1.0.0/download":
            return Response(status=200, body=b'{"location": "/pages/round"}')
        case "html/aws/versions":
            return Response(status=200, body=b"<html>log in</html>")
    if path.startswith("/modules/"):
        return Response(status=404)
    assert "authorization" not in request_headers
    match path:
        case "/pages/vpc?terraform-get=1":
            page = f'<html><head><meta name="terraform-get" content="https://{HOST}/files/v.zip?archive=zip"></head>'
            return Response(status=200, headers=(("Content-Type", "text/html"),), body=page.encode())
        case "/pages/round?terraform-get=1":
            return Response(status=200, headers=(("X-Terraform-Get", f"https://{HOST}/pages/round"),))
        case "/pages/nothing?terraform-get=1":
            return Response(status=200, body=b"<html></html>")
        case "/files/v.zip":
            return Response(status=200, body=b"the archive")
        case "/x":
            return Response(status=200, body=b"direct")
    return bare.respond(path)


def test_follows_registry_and_terraform_get_redirects(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path, tmp_path: Path
) -> None:
    bare = BareRepository(tmp_path / "vpc.git")
    https_server.serve(lambda host, path, headers: respond_as_registry(host, path, headers, bare))
    vpc = f"{HOST}/acme/vpc/aws"

    def versioned(name: str, source: str, version: str) -> str:
        return call(name, source).replace("\n}", f'\n  version = "{version}"\n}}')

    (root / "main.tf").write_text(
        versioned("git", f"{vpc}//deeper", "~> 1.0")
        + call("page", vpc)
        + versioned("direct", vpc, "2.1.0-rc1")
        + versioned("none", vpc, "> 3")
        + call("unknown", f"{HOST}/acme/gone/aws")
        + call("loop", f"{HOST}/acme/loop/aws")
        + call("html", f"{HOST}/acme/html/aws")
        + call("plain", f"https://{HOST}/pages/vpc")
        + call("nothing", f"https://{HOST}/pages/nothing")
        + call("gone", f"https://{HOST}/pages/gone")
        + call("bucket", "s3::https://s3.amazonaws.com/bucket/vpc.zip")
    )
    token = {f"TF_TOKEN_{HOST.replace('.', '_')}": "t0ken"}
    result = lockwarden.run("modules", "--resolve", "--format", "json", folder=root, expected=1, **token)
    calls = {entry["key"]: entry for entry in result.report["configurations"][0]["calls"]}
    archive = compute_oci_digest(b"the archive")
    resolved = {key: entry["resolved"] and entry["resolved"]["revision"] for key, entry in calls.items()}
    unresolved = dict.fromkeys(("none", "unknown", "loop", "html", "nothing", "gone", "bucket"))
    revisions = {"git": bare.first, "page": archive, "direct": compute_oci_digest(b"direct"), "plain": archive}
    assert resolved == revisions | unresolved
    assert calls["git"]["resolved"]["how"].startswith(f"version 1.2.0, which points to {GIT}//child?ref={bare.first}")
    assert calls["page"]["resolved"]["how"].startswith("version 2.0.0, which points to ")
    assert calls["page"]["resolved"]["pinned"] is None
    problems = {
        key: [(problem["code"], problem["message"]) for problem in call["problems"]] for key, call in calls.items()
    }
    for key, code, fragment in (
        ("none", "module-absent", "“> 3”"),
        ("unknown", "module-absent", "not found"),
        ("loop", "module-unresolved", "10"),
        ("html", "module-unresolved", "version list"),
        ("nothing", "module-unresolved", "location"),
        ("gone", "module-absent", "404"),
        ("bucket", "module-unresolved", "S3"),
    ):
        assert [actual for actual, message in problems[key] if fragment in message] == [code], problems[key]
    assert "t0ken" not in result.out + result.err
    assert lockwarden.leftovers() == []


def test_possibly_private_module_is_unresolved_with_server_message(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path
) -> None:
    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path == "/.well-known/terraform.json":
            return Response.from_json({"modules.v1": "/modules/"})
        forbidden = "/shut/" in path
        return Response.from_json(
            {"errors": ["not for you" if forbidden else "Not Found"]}, status=403 if forbidden else 404
        )

    https_server.serve(respond)
    public = "registry.opentofu.org"
    (root / "main.tf").write_text(
        call("hidden", f"{HOST}/acme/vpc/aws")
        + call("shut", f"{HOST}/acme/shut/aws")
        + call("public", f"{public}/acme/vpc/aws")
        + call("filtered", f"{public}/acme/shut/aws")
    )

    def get_problems(**extra: str) -> dict[str, tuple[str, str, str]]:
        result = lockwarden.run("modules", "--resolve", "--format", "json", folder=root, expected=1, **extra)
        calls = result.report["configurations"][0]["calls"]
        return {
            entry["key"]: (problem["code"], problem["message"], problem["hint"])
            for entry in calls
            for problem in entry["problems"]
        }

    problems = get_problems()
    assert {key: code for key, (code, _, _) in problems.items()} == {
        "hidden": "module-unresolved",
        "shut": "module-unresolved",
        "public": "module-absent",
        "filtered": "module-unresolved",
    }
    assert "private" in problems["hidden"][1]
    assert "TF_TOKEN_" in problems["hidden"][2]
    assert "“not for you”" in problems["shut"][1]
    assert problems["shut"][2].startswith("add a `credentials` block for")
    assert "registry needs no credentials" in problems["filtered"][2]
    problems = get_problems(**{f"TF_TOKEN_{HOST.replace('.', '_')}": "t0ken"})
    assert problems["hidden"][0] == "module-absent"
    assert problems["shut"][2].startswith(f"renew the token for {HOST}")


def test_abbreviated_commit_resolves_at_branch_tip(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path, tmp_path: Path
) -> None:
    bare = BareRepository(tmp_path / "vpc.git")
    https_server.serve(lambda host, path, headers: bare.respond(path))
    (root / "main.tf").write_text(call("short", f"{GIT}?ref={bare.first[:9]}") + call("other", f"{GIT}?ref=0123abc"))
    calls = resolve_calls(lockwarden, root, expected=3)
    assert calls["short"]["class"] == "named, mutable"
    assert calls["short"]["resolved"]["pinned"] == f"{GIT}?ref={bare.first}"
    assert "“0123abc” does not match" in calls["other"]["problems"][0]["message"]
