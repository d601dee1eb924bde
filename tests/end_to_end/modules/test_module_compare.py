"""`modules --compare` checks installed copies against upstream. `--diff` shows changes since locking."""

import bz2
import gzip
import json
import lzma
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from builders.schema import violations
from end_to_end.support.modules.module_checks import (
    GIT,
    LOCK,
    OCI,
    Repository,
    Sources,
    check_modules,
    codes,
    create_repository,
    edit_locked_files,
    install_modules,
)
from end_to_end.support.modules.module_packages import HOST, build_zip, call
from end_to_end.support.repositories.pull_requests import PullRequest
from servers.https import HttpsServer
from servers.installed import Lockwarden
from unit.sources.oci.tars import file, tar

from lockwarden.demo.world import Response

SCHEMA = json.loads((Path(__file__).parents[3] / "docs" / "modules.schema.json").read_text(encoding="utf-8"))
FILES = {"main.tf": "# one\n", ".hidden": "hidden\n"}
SOURCES = {"oci": f"{OCI}?tag=1.0.0", "git": f"{GIT}?ref=v1.0.0", "zip": f"https://{HOST}/vpc.zip"}


@pytest.fixture
def sources(https_server: HttpsServer, tmp_path: Path) -> Sources:
    servers = Sources(server=https_server, git=Repository(tmp_path / "vpc.git"))
    servers.push({name: text.encode() for name, text in FILES.items()})
    servers.git.commit_files(FILES)
    archive = build_zip({name: text.encode() for name, text in FILES.items()})
    https_server.serve(
        lambda host, path, headers: (
            Response(status=200, body=archive) if path == "/vpc.zip" else servers.respond(host, path, headers)
        )
    )
    return servers


@pytest.fixture
def tree(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> PullRequest:
    """Create a repository with three installed modules. The zip module lacks dotfiles, like a second copy."""
    repo = create_repository(
        tmp_path / "tree", lockwarden, {"main.tf": "".join(call(*item) for item in SOURCES.items())}
    )
    install_modules(repo.folder, SOURCES, {"oci": FILES, "git": FILES, "zip": {"main.tf": "# one\n"}})
    return repo


def run(tree: PullRequest, *arguments: str, expected: int) -> dict[str, Any]:
    result = tree.lockwarden.run("modules", *arguments, "--format=json", folder=tree.folder, expected=expected)
    assert list(violations(result.report, SCHEMA)) == []
    assert tree.lockwarden.leftovers() == []
    report: dict[str, Any] = result.report
    return report


def states(report: dict[str, Any]) -> dict[str, str]:
    return {
        module_call["key"]: module_call["comparison"]["state"] for module_call in report["configurations"][0]["calls"]
    }


def write_git_head(tree: PullRequest, text: str) -> None:
    """Write `.git/HEAD` of the installed Git module."""
    directory = tree.folder / ".terraform" / "modules" / "git" / ".git"
    directory.mkdir(exist_ok=True)
    (directory / "HEAD").write_text(text)


def test_installed_modules_are_compared_with_upstream(sources: Sources, tree: PullRequest) -> None:
    text = tree.lockwarden.run("modules", "--compare", folder=tree.folder, expected=0).out
    assert text.count("upstream package: h1:") == 3

    modules = tree.folder / ".terraform" / "modules"
    for key in SOURCES:
        (modules / key / "main.tf").write_text("# One\n")
    first = sources.git._git("rev-parse", "main")
    write_git_head(tree, f"{first}\n")
    result = tree.lockwarden.run("modules", "--compare", "--format=json", folder=tree.folder, expected=1)
    assert states(result.report) == {"oci": "different", "git": "locally changed", "zip": "different"}
    assert result.out.count("main.tf was modified") == 6
    moved = sources.git.commit_files({"main.tf": "# two\n"})
    report = run(tree, "--compare", expected=1)
    assert states(report)["git"] == "other revision"
    reason = report["configurations"][0]["calls"][1]["comparison"]["reason"]
    assert reason.index(first) < reason.index(moved)
    (modules / "git" / "main.tf").write_text("# two\n")
    (modules / "git" / ".hidden").unlink()
    assert states(run(tree, "--compare", expected=1))["git"] == "equal"
    sources.down = True
    assert states(run(tree, "--compare", expected=1)) == {"oci": "unknown", "git": "unknown", "zip": "different"}


VPC = f"{HOST}/acme/vpc/aws"
TREE = {"main.tf": "# main\n", "child/main.tf": "# child\n", "child/.hidden": "hidden\n"}
TARS: dict[str, Callable[[bytes], bytes]] = {
    "/files/vpc.tar.gz": gzip.compress,
    "/files/vpc.tar.bz2": bz2.compress,
    "/files/vpc.txz": lzma.compress,
    "/direct": gzip.compress,
}


@pytest.fixture
def indirect_sources(https_server: HttpsServer, sources: Sources) -> Sources:
    """Serve a module registry and `terraform-get` redirects that point to archives, Git and OCI."""
    data = {name: text.encode() for name, text in TREE.items()}
    packed = tar([file(name, content) for name, content in data.items()])
    sources.push(data)
    commit = sources.git.commit_files(TREE)
    archives = {path: compress(packed) for path, compress in TARS.items()}
    locations = {
        "1.0.0": {"location": f"{GIT}//child?ref={commit}"},
        "1.1.0": {"location": f"{OCI}//child?tag=1.0.0"},
        "1.2.0": {"location": "/files/vpc.txz//child"},
        "1.3.0": {"location": f"https://{HOST}/direct", "use_registry_credentials": False},
    }

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        path = path.removesuffix("?terraform-get=1")
        if path == "/.well-known/terraform.json":
            return Response(status=200, body=b'{"modules.v1": "/modules"}')
        if path == "/modules/acme/vpc/aws/versions":
            listed = {"modules": [{"versions": [{"version": version} for version in locations]}]}
            return Response(status=200, body=json.dumps(listed).encode())
        if path.startswith("/modules/acme/vpc/aws/"):
            return Response(status=200, body=json.dumps(locations[path.split("/")[5]]).encode())
        if path in archives:
            return Response(status=200, body=archives[path])
        match path:
            case "/pages/git":
                return Response(status=204, headers=(("X-Terraform-Get", f"{GIT}//child?ref=v1.0.0"),))
            case "/pages/link":
                return Response(status=204, headers=(("X-Terraform-Get", f"{GIT}//out.link?ref=v1.0.0"),))
            case "/pages/archive":
                page = f'<meta name="terraform-get" content="https://{HOST}/files/vpc.tar.bz2">'
                return Response(status=200, headers=(("Content-Type", "text/html"),), body=page.encode())
        return sources.respond(host, path, headers)

    https_server.serve(respond)
    return sources


INDIRECT_MODULES = {
    "git": (VPC, "1.0.0", "child"),
    "oci": (VPC, "1.1.0", "child"),
    "relative": (VPC, "1.2.0", "child"),
    "direct": (VPC, "1.3.0", ""),
    "targz": (f"https://{HOST}/files/vpc.tar.gz", "", ""),
    "page": (f"https://{HOST}/pages/archive//child", "", "child"),
    "below": (f"https://{HOST}/pages/git", "", ""),
}
"""Source, version and subdirectory, by module name."""


def test_registry_and_redirected_modules_are_compared_with_target(
    indirect_sources: Sources, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    main, entries = "", []
    for key, (source, version, subdir) in INDIRECT_MODULES.items():
        extra = f'\n  version = "{version}"\n}}' if version else "\n}"
        main += call(key, source).replace("\n}", extra)
        directory = f".terraform/modules/{key}"
        entries.append({"Key": key, "Source": source, "Version": version, "Dir": f"{directory}/{subdir}".rstrip("/")})
    tree = create_repository(tmp_path / "tree", lockwarden, {"main.tf": main})
    modules = tree.folder / ".terraform" / "modules"
    for key in INDIRECT_MODULES:
        for name, text in ({"main.tf": "# child\n", ".hidden": "hidden\n"} if key == "below" else TREE).items():
            path = modules / key / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
    (modules / "modules.json").write_text(json.dumps({"Modules": entries}))

    assert states(run(tree, "--compare", expected=0)) == dict.fromkeys(INDIRECT_MODULES, "equal")
    for key, (_, _, subdir) in INDIRECT_MODULES.items():
        (modules / key / subdir / "main.tf").write_text("# Child\n")
    calls = run(tree, "--compare", expected=1)["configurations"][0]["calls"]
    for module_call in calls:
        filename = "child/main.tf" if INDIRECT_MODULES[module_call["key"]][2] else "main.tf"
        assert module_call["comparison"]["state"] == "different", module_call["key"]
        assert module_call["comparison"]["differences"] == [f"{filename} was modified"]

    tree.lockwarden.run("modules", "--lock", folder=tree.folder, expected=3)
    assert not (tree.folder / LOCK).exists()
    for key, (_, _, subdir) in INDIRECT_MODULES.items():
        text = "# child\n" if subdir or key == "below" else "# main\n"
        (modules / key / subdir / "main.tf").write_text(text)
    tree.lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    result = check_modules(tree, "--base=main", expected=0)
    assert codes(result) == {key: ["module-lock-added"] for key in INDIRECT_MODULES}
    edit_locked_files(tree.folder, lambda entry: dict(entry.files) | {"main.tf": "0" * 64})
    assert codes(check_modules(tree, "--base=main", expected=1)) == {
        key: ["module-lock-false"] for key in INDIRECT_MODULES
    }


def test_subdirectory_symlink_outside_package_is_not_read(
    indirect_sources: Sources, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    indirect_sources.git.commit_files({"main.tf": "# main\n", "out.link": "/etc"})
    source = f"https://{HOST}/pages/link"
    tree = create_repository(tmp_path / "tree", lockwarden, {"main.tf": call("link", source)})
    install_modules(tree.folder, {"link": source}, {"link": {"main.tf": "# main\n"}})
    (module_call,) = run(tree, "--compare", expected=3)["configurations"][0]["calls"]
    assert "symlink" in module_call["comparison"]["reason"]


def test_diff_lists_changes_per_file(sources: Sources, tree: PullRequest) -> None:
    output = tree.lockwarden.run("modules", "--lock", "--diff", folder=tree.folder, expected=0).out
    assert output.splitlines()[-1].startswith("No diff to show")

    before = sources.shelf.tags["1.0.0"]
    after = sources.push({"main.tf": b"# one\n# \x1b[2Jtwo\n", "new.bin": b"\0\1", ".hidden": b"hidden\n"})
    first = sources.git._git("rev-parse", "main")
    second = sources.git.commit_files({"main.tf": "# one\n", "new.tf": "# new\n"})
    oci, git = run(tree, "--diff", expected=1)["diffs"]
    assert (oci["before"], oci["after"], oci["alike"]) == (before, after, 1)
    assert [(change["path"], change["change"], change["lines"], change["not_shown"]) for change in oci["files"]] == [
        ("main.tf", "changed", ["@@ -1 +1,2 @@", " # one", "+# \x1b[2Jtwo"], None),
        ("new.bin", "added", [], "binary file"),
    ]
    assert (git["before"], git["after"]) == (first, second)
    assert {change["path"]: change["change"] for change in git["files"]} == {".hidden": "removed", "new.tf": "added"}
    output = tree.lockwarden.run("modules", "--diff", folder=tree.folder, expected=1).out
    assert f"  - {before}\n  + {after}\n  2 files differ, 1 unchanged\n  changed: main.tf, 6 → 16 bytes\n" in output
    assert "    +# <U+001B>[2Jtwo\n" in output

    # Once the locked package is gone upstream, the diff falls back to the installed copy, then to file digests.
    (tree.folder / "main.tf").write_text(call("oci", SOURCES["oci"]))
    del sources.shelf.manifests[before]
    (oci,) = run(tree, "--diff", expected=1)["diffs"]
    assert oci["before"] == f"{before}, as installed"
    assert oci["files"][0]["lines"]
    (tree.folder / ".terraform" / "modules" / "oci" / "main.tf").write_text("# changed\n")
    (oci,) = run(tree, "--diff", expected=1)["diffs"]
    assert oci["before"] == f"{before}, by its digests"
    assert oci["files"][0]["not_shown"] == "content no longer available"


def test_git_fetch_runs_no_filters_and_rejects_symlinks_and_lfs(sources: Sources, tree: PullRequest) -> None:
    (tree.folder / "main.tf").write_text(call("git", SOURCES["git"]))
    home = Path(tree.lockwarden.environment["HOME"])
    (home / ".gitconfig").write_text('[filter "run"]\n\tsmudge = touch ran\n\trequired = true\n')
    evil = {"main.tf": "# one\n", ".gitattributes": "*.tf filter=run\n"}
    sources.git.commit_files(evil)
    install_modules(tree.folder, {"git": SOURCES["git"]}, {"git": evil})
    assert states(run(tree, "--compare", expected=1)) == {"git": "different"}  # .hidden is left from before
    (tree.folder / ".terraform" / "modules" / "git" / ".hidden").unlink()
    assert states(run(tree, "--compare", expected=0)) == {"git": "equal"}
    for files, reason in (
        ({"out.link": "/etc/passwd"}, "symlink"),
        ({"big.bin": "version https://git-lfs.github.com/spec/v1\noid x\n"}, "LFS"),
    ):
        sources.git.commit_files({**evil, **files})
        (module_call,) = run(tree, "--compare", expected=3)["configurations"][0]["calls"]
        assert module_call["comparison"]["state"] == "unknown"
        assert reason in module_call["comparison"]["reason"]
    assert not list(tree.folder.glob("**/ran"))
    assert not (home / "ran").exists()


def test_invalid_locked_revision_falls_back_to_installed_copy(sources: Sources, tree: PullRequest) -> None:
    run(tree, "--lock", expected=0)
    lock = tree.folder / ".lockwarden" / "modules.hcl"
    digest, commit = sources.shelf.tags["1.0.0"], sources.git._git("rev-parse", "v1.0.0^{commit}")
    lock.write_text(lock.read_text().replace(digest, "a" * 40).replace(commit, f"sha256:{'a' * 64}"))
    diffs = run(tree, "--diff", expected=1)["diffs"]
    assert [diff["before"].partition(",")[2] for diff in diffs] == [" as installed"] * 2
