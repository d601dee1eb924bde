"""Compare `lockwarden get` against a real OCI registry with 34 recorded runs of `tofu get`."""

import json
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from contract.oci.kinds import CONFIG, OTHER, MemoryRepository, image, index
from end_to_end.support.modules.module_packages import MODULE_FILES, ZIP, add_module, build_zip, read_tree
from servers.installed import Lockwarden
from servers.oci_registry import MODULE, OCI_INDEX, OCI_MANIFEST, TARGET, Registry, running_registry

RECORDED = json.loads((Path(__file__).parents[2] / "conformance" / "recorded_modules.json").read_text(encoding="utf-8"))
CASES: Mapping[str, Mapping[str, Any]] = RECORDED["cases"]
LAYER = "application/vnd.oci.image.layer.v1.tar+gzip"
MESSAGE_OVERRIDES = {
    "tag and digest": "cannot set both",
    "bad digest": "invalid digest: ",
    "upper-case digest": "invalid digest: ",
    "not a zip": "decompressing package: ",
    "climbing name": "decompressing package: entry contains ",
    "archive argument": "the “archive” argument is not allowed for OCI sources",
    "repository ends in .zip": "the “archive” argument is not allowed for OCI sources",
}
"""Expected messages for cases where Lockwarden's wording differs from OpenTofu's."""
REPOSITORIES = (
    *("right", "only-tagged", "tar-only", "zip-and-foreign", "two-zips", "no-type", "other-type", "provider-type"),
    *("container", "no-layers", "index", "climbing", "link", "absolute", "empty-zip", "not-a-zip"),
)


def build_repositories() -> tuple[dict[str, MemoryRepository], str]:
    """Return the repositories for the recorded cases and the digest of the valid package."""
    repos = {name: MemoryRepository() for name in REPOSITORIES}
    digest = add_module(repos["right"], ZIP)
    add_module(repos["right"], build_zip({"main.tf": b"# other\n"}), tag="other")
    add_module(repos["only-tagged"], ZIP, tag="1.0.0")
    tar = repos["tar-only"]
    add_module(tar, layers=[tar.blob(b"tar", LAYER)])
    both = repos["zip-and-foreign"]
    add_module(both, layers=[both.blob(b"tar", LAYER), both.blob(ZIP, "archive/zip")])
    add_module(repos["two-zips"], ZIP, build_zip({"a.tf": b""}))
    for name, type_ in (("no-type", ""), ("other-type", OTHER), ("provider-type", TARGET)):
        shelf = repos[name]
        shelf.manifest(image(shelf.empty(), [shelf.blob(ZIP, "archive/zip")], type_), OCI_MANIFEST, "latest")
    container = repos["container"]
    container.manifest(image(container.blob(b"{}", CONFIG), [container.blob(b"tar", LAYER)]), OCI_MANIFEST, "latest")
    add_module(repos["no-layers"])
    indexed = repos["index"]
    manifest = indexed.manifest(image(indexed.empty(), [indexed.blob(ZIP, "archive/zip")], MODULE), OCI_MANIFEST)
    indexed.manifest(index([manifest], MODULE), OCI_INDEX, "latest")
    add_module(repos["climbing"], build_zip({"main.tf": b"x", "../evil.tf": b"x"}))
    add_module(repos["link"], build_zip({"main.tf": b"x", "l": b"/etc/passwd"}, {"l": 0o120777}))
    add_module(repos["absolute"], build_zip({"main.tf": b"x", "/abs.tf": b"x"}))
    add_module(repos["empty-zip"], build_zip({}))
    add_module(repos["not-a-zip"], b"no archive")
    return repos, digest


@pytest.fixture(scope="module")
def recorded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Registry, str]]:
    """A real registry that serves the recorded cases, and the digest of the valid package."""
    repos, digest = build_repositories()
    with running_registry(tmp_path_factory.mktemp("modules"), host="127.0.0.1") as running:
        for name, shelf in repos.items():
            shelf.push(running, f"mods/{name}")
        yield running, digest


def get_expected_content(name: str, source: str) -> bytes:
    overrides = {"abs.tf": b"x", "l": b"/etc/passwd"}
    if "tag=other" in source:
        return b"# other\n"
    return overrides.get(name) or (b"x" if source.startswith(("link", "absolute")) else MODULE_FILES[name])


@pytest.mark.parametrize("case", CASES)
def test_get_matches_recorded_tofu_result(
    recorded: tuple[Registry, str], lockwarden: Lockwarden, tmp_path: Path, case: str
) -> None:
    registry, digest = recorded
    client = CASES[case]
    source = client["source"].replace(RECORDED["digest"], digest)
    source = source.replace(
        RECORDED["digest"].upper().replace("SHA256", "sha256"), digest.upper().replace("SHA256", "sha256")
    )
    address = f"oci://{registry.address}/mods/{source}"
    result = lockwarden.run("get", address, "m", "--insecure-http", registry.address, folder=tmp_path)
    if client["exit"] == 0:
        assert result.code == 0, result.err
        assert read_tree(tmp_path / "m") == {
            name: (mode, get_expected_content(name, source)) for name, mode in client["files"].items()
        }
        directory_line = f"  module directory: m/{client['folder']}\n"
        assert (directory_line in result.out) is bool(client["folder"])
    else:
        assert result.code in {1, 2}
        assert result.out == ""
        expected = MESSAGE_OVERRIDES.get(case, client["error"].replace("localhost:PORT", registry.address))
        stderr = result.err.replace("“", '"').replace("”", '"')
        assert expected.replace("“", '"').replace("”", '"') in stderr
        assert "internal error" not in result.err
        assert not (tmp_path / "m").exists()
    assert sorted(path.name for path in tmp_path.iterdir() if path.name.startswith(".lockwarden")) == []
    assert lockwarden.leftovers() == []
