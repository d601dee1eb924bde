"""How Go builds appear in an SBOM."""

import pytest
from builders.go_executables import build, module
from builders.sboms import Sbom
from fakes.releases import h1
from packageurl import PackageURL

from lockwarden.core.reports.cyclonedx import render_cyclonedx
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.listing.inventory import CheckResult, InventoryRelease, PackageContents
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.go_builds import MissingBuild

REF = "registry.opentofu.org/acme/widget@1.0.0"
STDLIB = "pkg:golang/stdlib@1.24.3"


def render(*builds, **fields) -> Sbom:
    release = InventoryRelease(
        address=ProviderAddress.parse("acme/widget"),
        version=Version.parse("1.0.0"),
        lock_files=(".terraform.lock.hcl",),
        result=CheckResult.PASSED,
        hashes=(),
        signers=(),
        packages=tuple(PackageContents(platform=Platform("linux", "amd64"), h1=h1("a"), build=item) for item in builds),
    )
    return Sbom(render_cyclonedx(RunResult(**{"sources": (), "files": (), **fields}), [release], version="1"))


@pytest.mark.parametrize(
    ("go_version", "expected"),
    [
        ("1.24.3", [STDLIB]),
        ("1.24.3 X:boringcrypto", [STDLIB]),
        ("1.20", ["pkg:golang/stdlib@1.20.0"]),
        ("1.21rc2", ["pkg:golang/stdlib@1.21.0-rc.2"]),
        ("devel go1.25-abc", []),
    ],
)
def test_standard_library_has_the_version_that_advisories_use(go_version: str, expected: list[str]) -> None:
    assert render(build(go_version=go_version)).list_package_urls(REF) == expected


@pytest.mark.parametrize("path", ["github.com/Azure/go-autorest", "a b/\x1b[2J?#@x"])
def test_package_url_keeps_the_path_and_version(path: str) -> None:
    text, _ = render(build(module(path, "v14.2.0+incompatible"))).list_package_urls(REF)
    url = PackageURL.from_string(text)
    assert (f"{url.namespace}/{url.name}", url.version) == (path, "v14.2.0+incompatible")


def test_replaced_module_is_listed_as_the_code_that_was_compiled() -> None:
    fork = module("fork", "v2.0.0")
    sbom = render(build(module("a", replacement=fork), module("b", replacement=module("../b", "(devel)"))), build(fork))
    assert sbom.list_package_urls(REF) == ["pkg:golang/fork@v2.0.0", "pkg:golang/fork@v2.0.0", STDLIB]
    replacements = [library for library in sbom.list_libraries(REF) if "properties" in library]
    assert [(item["name"], sbom.list_properties(item["bom-ref"], "replaces")) for item in replacements] == [
        ("b", ["b@v1.0.0"]),
        ("fork", ["a@v1.0.0"]),
    ]


def test_release_has_the_source_that_its_executable_declares() -> None:
    sbom = render(build(main_module="example.test/main", commit="abc"))
    assert sbom.list_properties(REF, "main-module:linux_amd64") == ["example.test/main"]
    assert sbom.list_properties(REF, "commit:linux_amd64") == ["abc"]


def test_overlong_version_does_not_break_the_schema() -> None:
    assert len(render(build(module("a", "v" * 2000))).list_libraries(REF)) == 2


def test_gaps_are_marked() -> None:
    unknown = [{"aggregate": "unknown", "dependencies": [REF]}]
    for builds, contents, compositions in [
        ([build()], "declared", []),
        ([build(), MissingBuild.INVALID], "partial", unknown),
        ([MissingBuild.INVALID], "unknown", unknown),
    ]:
        sbom = render(*builds)
        assert (sbom.list_properties(REF, "contents"), sbom.document["compositions"]) == ([contents], compositions)
    assert REF not in [item["ref"] for item in render(MissingBuild.INVALID).document["dependencies"]]


def test_second_executable_makes_the_release_incomplete() -> None:
    sbom = render(build(other_executables=("bin/helper",)))
    assert sbom.document["compositions"] == [{"aggregate": "incomplete", "dependencies": [REF]}]
    assert sbom.list_properties(REF, "contents") == ["partial"]
    assert "bin/helper" in sbom.list_properties(REF, "not-read:linux_amd64")[0]
    assert sbom.list_package_urls(REF) == [STDLIB]


def test_graph_starts_at_the_metadata_component() -> None:
    sbom = render(MissingBuild.INVALID)
    assert sbom.list_libraries(sbom.document["metadata"]["component"]["bom-ref"]) == [sbom.components[REF]]
    assert Sbom(render_cyclonedx(RunResult(sources=(), files=()), [], version="1")).document["dependencies"] == []


def test_serial_number_depends_only_on_the_content() -> None:
    sboms = [render(build()), render(build()), render(build(module("a"))), render(build(), skipped_roots=1)]
    first, same, *others = (sbom.document["serialNumber"] for sbom in sboms)
    assert first == same
    assert len({first, *others}) == 3


@pytest.mark.parametrize("field", ["files", "unlocked_roots"])
def test_root_without_a_readable_lock_file_makes_the_sbom_incomplete(field: str) -> None:
    document = render(build(), **{field: (FileResult(path="broken"),)}).document
    assert document["compositions"] == [{"aggregate": "incomplete"}]
    assert "broken" in [item["value"] for item in document["metadata"]["properties"]]
