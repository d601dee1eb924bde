"""`check --modules` compares current sources and installed modules with the module lock."""

import json
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from end_to_end.support.modules.module_checks import (
    GIT,
    LOCK,
    OCI,
    Repository,
    Sources,
    check_modules,
    codes,
    create_repository,
    install_modules,
)
from end_to_end.support.modules.module_packages import HOST, add_module, build_zip, call
from end_to_end.support.repositories.pull_requests import PullRequest
from servers.https import HttpsServer
from servers.installed import Lockwarden
from servers.oci_registry import OCI_MANIFEST, Registry

FIRST, SECOND = {"main.tf": b"# one\n"}, {"main.tf": b"# two\n", "new.tf": b"# new\n"}


@pytest.fixture
def sources(https_server: HttpsServer, tmp_path: Path) -> Sources:
    git = Repository(tmp_path / "vpc.git")
    servers = Sources(server=https_server, git=git)
    servers.push(FIRST)
    git.commit_files({"main.tf": "# one\n"})
    return servers


@pytest.fixture
def tree(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> PullRequest:
    """Create a repository with locked OCI and Git modules, each referenced by tag and by revision."""
    digest, commit = sources.shelf.tags["1.0.0"], sources.git._git("rev-parse", "main")
    text = call("oci", f"{OCI}?tag=1.0.0") + call("git", f"{GIT}?ref=v1.0.0")
    pinned = call("digest", f"{OCI}?digest={digest}") + call("commit", f"{GIT}?ref={commit}")
    repo = create_repository(tmp_path / "tree", lockwarden, {"main.tf": text, "pinned.tf": pinned})
    lockwarden.run("modules", "--lock", folder=repo.folder, expected=0)
    repo.commit("locked")
    return repo


def test_moved_tag_reports_both_revisions_in_every_format(sources: Sources, tree: PullRequest, tmp_path: Path) -> None:
    assert codes(check_modules(tree, expected=0)) == {}
    assert codes(check_modules(tree, "--base=HEAD", expected=0)) == {}
    digest, commit = sources.shelf.tags["1.0.0"], sources.git._git("rev-parse", "main")
    moved = sources.push(SECOND), sources.git.commit_files({"main.tf": "# two\n"})

    formats = ("text", "markdown", "sarif", "junit")
    reports = [f"--report={name}:{tmp_path / name}" for name in formats]
    result = check_modules(tree, "--base=HEAD", *reports, expected=1)
    assert codes(result) == {"oci": ["module-moved"], "git": ["module-moved"]}
    assert result.report["answer"] == "Do not commit yet"
    assert result.report["loudest"]["code"] == "module-moved"
    assert result.report["modules"]["locks"][0]["path"] == LOCK
    outputs = {name: (tmp_path / name).read_text() for name in formats} | {"json": result.out}
    for revision in (digest, commit, *moved):
        assert [name for name, text in outputs.items() if revision not in text] == []
    assert f'  --> main.tf:2\n   |\n 2 |   source = "{OCI}?tag=1.0.0"\n' in outputs["text"]
    assert outputs["text"].count("error[module-moved]") == 2
    assert outputs["markdown"].count("error[module-moved]") == 2
    suite = next(element for element in ET.fromstring(outputs["junit"]) if element.get("name") == "modules of .")
    assert (suite.get("tests"), suite.get("failures")) == ("4", "2")
    (run,) = json.loads(outputs["sarif"])["runs"]
    locations = [finding["locations"][0]["physicalLocation"] for finding in run["results"]]
    assert [(location["artifactLocation"]["uri"], location["region"]["startLine"]) for location in locations] == [
        ("main.tf", 2),
        ("main.tf", 5),
    ]
    assert [finding["ruleId"] for finding in run["results"]] == ["module-moved", "module-moved"]

    (tree.folder / "main.tf").unlink()
    assert codes(check_modules(tree, expected=0)) == {}  # digests and commits are immutable


def test_modules_are_unresolved_when_unreachable_or_offline(sources: Sources, tree: PullRequest) -> None:
    sources.down = True
    tagged = {"oci": ["module-unresolved"], "git": ["module-unresolved"]}
    pinned = {"digest": ["module-unresolved"], "commit": ["module-unresolved"]}  # nested calls are unknown
    assert codes(check_modules(tree, expected=3)) == tagged | pinned
    sources.server.journal.clear()
    result = check_modules(tree, "--offline", "--base=HEAD", expected=3)
    assert codes(result) == tagged
    assert "--offline" in result.out
    assert sources.server.journal.requests == ()


def test_moved_tag_is_detected_in_real_registry(
    registry: Registry, https_server: HttpsServer, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    from contract.oci.kinds import MemoryRepository

    def push(files: dict[str, bytes]) -> str:
        shelf = MemoryRepository()
        digest = add_module(shelf, build_zip(files))
        for content in shelf.blobs.values():
            registry.push_blob("mods/check", content)
        registry.push_manifest("mods/check", shelf.manifests[digest][1], OCI_MANIFEST, "1.0.0")
        return digest

    https_server.serve(registry.respond)
    first = push({"main.tf": b"# one\n"})
    source = f"oci://{HOST}/mods/check"
    tree = create_repository(tmp_path / "tree", lockwarden, {"main.tf": call("vpc", f"{source}?tag=1.0.0")})
    lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    tree.commit("locked")
    assert codes(check_modules(tree, "--base=HEAD", expected=0)) == {}
    second = push({"main.tf": b"# two\n"})
    result = check_modules(tree, "--base=HEAD", expected=1)
    assert codes(result) == {"vpc": ["module-moved"]}
    assert first in result.out
    assert second in result.out
    (tree.folder / "main.tf").write_text(call("vpc", f"{source}?digest={first}"))
    lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    assert codes(check_modules(tree, expected=0)) == {}


def test_modified_or_missing_installed_module_is_reported(
    sources: Sources, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    source = f"{OCI}?tag=1.0.0"
    tree = create_repository(tmp_path / "tree", lockwarden, {"main.tf": call("vpc", source)})
    install_modules(tree.folder, {"vpc": source}, {"vpc": {"main.tf": "# one\n"}})
    lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    assert codes(check_modules(tree, expected=0)) == {}
    copy = tree.folder / ".terraform" / "modules" / "vpc" / "main.tf"
    copy.write_text("# One\n")
    result = check_modules(tree, expected=1)
    assert codes(result) == {"vpc": ["module-changed"]}
    assert "main.tf was modified" in result.out
    copy.unlink()
    copy.parent.rmdir()
    result = check_modules(tree, expected=1)
    assert codes(result) == {"vpc": ["module-missing"]}
    assert "directory .terraform/modules/vpc" in result.out


def test_explain_shows_one_module(sources: Sources, tree: PullRequest) -> None:
    def run_check(*arguments: str, expected: int) -> tuple[str, str]:
        result = tree.lockwarden.run("check", *arguments, folder=tree.folder, expected=expected)
        return result.out, result.err

    out, _ = run_check("--modules", "--explain=module.oci", expected=0)
    assert out.startswith(f".: tofu\n  ▲ main.tf:2  oci  loosely pinned, oci\n      {OCI}?tag=1.0.0\n")
    assert f"      locked as {sources.shelf.tags['1.0.0']}" in out
    assert "“x”" in run_check("--modules", "--explain=module.x", expected=2)[1]
    assert "`--modules`" in run_check("--no-modules", "--explain=module.oci", expected=2)[1]
    assert "--format text" in run_check("--modules", "--format=json", "--explain=module.oci", expected=2)[1]


def test_unlocked_module_fails_without_module_lock(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> None:
    tree = create_repository(tmp_path / "tree", lockwarden, {"main.tf": call("vpc", f"{OCI}?tag=1.0.0")})
    assert codes(check_modules(tree, expected=1)) == {"vpc": ["module-not-locked"]}
    assert codes(check_modules(tree, "--base=HEAD", expected=1)) == {"vpc": ["module-not-locked"]}
    providers_only = tree.lockwarden.run("check", "--format=json", folder=tree.folder, expected=0)
    assert "modules" not in providers_only.report


SECRETS = (
    f"git::https://ada:s3cret@{HOST}/vpc.git?ref=v1.0.0",
    f"git::ssh://git:s3cret@{HOST}/vpc.git",
    f"git::https://{HOST}/vpc.git?ref=v1.0.0&sshkey=s3cret",
    f"https://{HOST}/vpc.zip?token=s3cret",
    f"https://ada:s3cret@{HOST}/vpc.zip",
    f"oci://ada:s3cret@{HOST}/mods/vpc",
    f"s3::https://s3.{HOST}/b/k.zip?aws_access_key_id=x&aws_access_key_secret=s3cret",
    f"https://{HOST}/vpc?access_token=s3cret#s3cret",
    "github.com/acme/vpc?sshkey=s3cret",
    f"hg::https://ada:s3cret@{HOST}/vpc",
)


def test_source_credentials_are_never_printed(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> None:
    text = "".join(call(f"m{index}", source) for index, source in enumerate(SECRETS))
    entries = "".join(
        f'module "{secret}" {{\n  revision = "{"a" * 40}"\n  by = "x"\n  at = "2026-11-28T05:00:00Z"\n}}\n'
        for secret in SECRETS[:4]
    )
    added = entries.replace("/vpc", "/other")
    tree = create_repository(tmp_path / "tree", lockwarden, {"main.tf": text, LOCK: entries})
    (tree.folder / LOCK).write_text(entries.replace("a" * 40, "b" * 40, 2) + added)
    install_modules(
        tree.folder, {f"m{index}": source for index, source in enumerate(SECRETS)}, {"m0": {"main.tf": "# one\n"}}
    )
    outputs = []
    for output_format in ("text", "json", "markdown", "sarif", "junit"):
        result = lockwarden.run(
            "check", "--modules", "--base=HEAD", f"--format={output_format}", folder=tree.folder, expected=1
        )
        outputs += [result.out, result.err]
    for arguments in ((), ("--resolve",), ("--lock",), ("--compare", "--diff"), ("--compare", "--diff", "--base=HEAD")):
        for output_format in ("text", "json"):
            result = lockwarden.run("modules", *arguments, f"--format={output_format}", folder=tree.folder, expected=1)
            outputs += [result.out, result.err]
    assert "m0" in outputs[0]
    assert [output for output in outputs if "s3cret" in output] == []


def test_tofu_only_directories_are_checked(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> None:
    sources.push({"main.tofu": call("inner", "./inner").encode(), "inner/main.tofu": call("git", GIT).encode()})
    files = {"main.tofu": call("local", "./local"), "local/main.tofu": call("vpc", f"{OCI}?tag=1.0.0")}
    tree = create_repository(tmp_path / "tree", lockwarden, files)
    assert codes(check_modules(tree, expected=1))["local.vpc"] == ["module-not-locked"]

    lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    tree.commit("locked")
    assert codes(check_modules(tree, expected=0)) == {}
    sources.git.commit_files({"main.tf": "# two\n"})
    assert list(codes(check_modules(tree, expected=1))) == ["local.vpc.inner.git"]
