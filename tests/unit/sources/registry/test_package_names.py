"""Classification of release file names."""

import pytest
from builders.tables import table

from lockwarden.core.sources.registry.package_names import (
    FileKind,
    NameStyle,
    classify_file_name,
    classify_listed_files,
)
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

LINUX = Platform("linux", "amd64")


@table(
    ("name", "kind", "platform"),
    [
        ("terraform-provider-widget_1.2.3_linux_amd64.zip", FileKind.PACKAGE, LINUX),
        ("terraform-provider-widget_1.2.3_weird_platform.zip", FileKind.PACKAGE, Platform("weird", "platform")),
        ("terraform-provider-widget_1.2.3_manifest.json", FileKind.COMPANION, None),
        ("terraform-provider-widget_1.2.3_SHA256SUMS.sig", FileKind.COMPANION, None),
        ("terraform-provider-widget_1.2.3.sbom.json", FileKind.COMPANION, None),
        ("terraform-provider-widget_1.2.3", FileKind.COMPANION, None),
        ("terraform-provider-widget_1.2.3_linux_amd64.zip.sbom.json", FileKind.COMPANION, None),
        ("terraform-provider-widget_1.2.3_linux.zip", FileKind.PACKAGE, None),
        ("terraform-provider-widget_1.2.3__.zip", FileKind.PACKAGE, None),
        ("terraform-provider-widget_1.2.3_linux_amd64_v1.zip", FileKind.PACKAGE, None),
        ("terraform-provider-widget_1.2.3.zip", FileKind.PACKAGE, None),
        ("terraform-provider-widget_v1.2.3_linux_amd64.zip", FileKind.PACKAGE, LINUX),
        ("Terraform-Provider-widget_1.2.3_linux_amd64.ZIP", FileKind.PACKAGE, LINUX),
        ("./terraform-provider-widget_1.2.3_linux_amd64.zip", FileKind.PACKAGE, LINUX),
        ("dist\\terraform-provider-widget_1.2.3_linux_amd64.zip", FileKind.PACKAGE, LINUX),
        ("https://dl.test/terraform-provider-widget_1.2.3_linux_amd64.zip?sig=a/b", FileKind.PACKAGE, LINUX),
        ("terraform-provider-widget-linux-amd64.zip", FileKind.OTHER, None),
        ("terraform-provider-widget_linux_amd64.zip", FileKind.OTHER, None),
        ("terraform-provider-widget_latest_linux_amd64.zip", FileKind.OTHER, None),
        ("terraform-provider-_1.2.3_linux_amd64.zip", FileKind.OTHER, None),
        ("widget_1.2.4_linux_amd64.zip", FileKind.OTHER, None),
        ("LICENSE", FileKind.OTHER, None),
        ("", FileKind.OTHER, None),
    ],
)
def test_classifies_kind_and_platform(name: str, kind: FileKind, platform: Platform | None) -> None:
    label = classify_file_name(name, type_name="widget", version=Version.parse("1.2.3"))
    assert (label.kind, label.platform, label.release) == (kind, platform, "")


@table(
    ("name", "release"),
    [
        ("terraform-provider-widget_1.2.30_linux_amd64.zip", "widget 1.2.30"),
        ("terraform-provider-widget_v1.2.30_linux_amd64.zip", "widget 1.2.30"),
        ("terraform-provider-widget_1.2.3.4_linux_amd64.zip", "widget 1.2.3.4"),
        ("terraform-provider-widget_1.2.3.sbom_linux_amd64.zip", "widget 1.2.3.sbom"),
        ("terraform-provider-widget_1.2.3-beta_linux_amd64.zip", "widget 1.2.3-beta"),
        ("terraform-provider-widget_1.2.3+build_linux_amd64.zip", "widget 1.2.3+build"),
        ("terraform-provider-widget_1.2.2_linux_amd64.zip", "widget 1.2.2"),
        ("terraform-provider-widget_1.2_linux_amd64.zip", "widget 1.2"),
        ("terraform-provider-widget_2.zip", "widget 2"),
        ("terraform-provider-widget-beta_1.2.3_linux_amd64.zip", "widget-beta 1.2.3"),
        ("terraform-provider-widget_beta_1.2.3_linux_amd64.zip", "widget_beta 1.2.3"),
        ("terraform-provider-w1dget_1.2.3_linux_amd64.zip", "w1dget 1.2.3"),
        ("terraform-provider-other_1.2.3_linux_amd64.zip", "other 1.2.3"),
        ("TERRAFORM-PROVIDER-OTHER_1.2.3_LINUX_AMD64.ZIP", "OTHER 1.2.3"),
        ("dist/terraform-provider-other_1.2.3_linux_amd64.zip", "other 1.2.3"),
        ("https://dl.test/terraform-provider-other_1.2.3_linux_amd64.zip?sig=a", "other 1.2.3"),
    ],
)
def test_foreign_package_names_its_release(name: str, release: str) -> None:
    label = classify_file_name(name, type_name="widget", version=Version.parse("1.2.3"))
    assert (label.kind, label.platform, label.release) == (FileKind.FOREIGN_PACKAGE, None, release)


@pytest.mark.parametrize(
    "name",
    ["terraform-provider-other_1.2.3_manifest.json", "terraform-provider-widget_1.2.4_linux_amd64.zip.sbom.json"],
)
def test_foreign_non_package_file(name: str) -> None:
    label = classify_file_name(name, type_name="widget", version=Version.parse("1.2.3"))
    assert label.kind is FileKind.FOREIGN
    assert label.release


@table(
    ("version", "name", "style"),
    [
        ("1.2.3", "terraform-provider-widget_1.2.3_linux_amd64.zip", NameStyle.USUAL),
        ("1.2.3", "terraform-provider-widget_v1.2.3_linux_amd64.zip", NameStyle.USUAL),
        ("1.2.3", "terraform-provider-Widget_1.2.3_linux_amd64.zip", NameStyle.OTHER),
        ("1.2.0", "terraform-provider-widget_1.2_linux_amd64.zip", NameStyle.OTHER),
        ("1.2.3+build.5", "terraform-provider-widget_1.2.3+build.5_linux_amd64.zip", NameStyle.USUAL),
        ("1.2.3+build.5", "terraform-provider-widget_1.2.3.build.5_linux_amd64.zip", NameStyle.OTHER),
        ("1.2.3+build.5", "terraform-provider-widget_v1.2.3%2Bbuild.5_linux_amd64.zip", NameStyle.OTHER),
        ("1.2.3-rc.1+5", "terraform-provider-widget_1.2.3-rc.1.5_linux_amd64.zip", NameStyle.AMBIGUOUS),
    ],
)
def test_name_variants_are_recognized(version: str, name: str, style: NameStyle) -> None:
    label = classify_file_name(name, type_name="widget", version=Version.parse(version))
    assert (label.kind, label.platform, label.style) == (FileKind.PACKAGE, LINUX, style)


def test_type_may_contain_dashes() -> None:
    label = classify_file_name(
        "terraform-provider-x-beta_0.1.0_darwin_arm64.zip", type_name="x-beta", version=Version(0, 1, 0)
    )
    assert label.platform == Platform("darwin", "arm64")


def test_prerelease_package_name() -> None:
    name = "terraform-provider-widget_1.2.3-rc.1_linux_amd64.zip"
    assert classify_file_name(name, type_name="widget", version=Version.parse("1.2.3-rc.1")).platform == LINUX


@table(
    ("ending", "kind", "platform"),
    [
        ("-v1.2.3-linux-amd64-bin.zip", FileKind.PACKAGE, LINUX),
        ("-1.2.3-linux-amd64.zip", FileKind.PACKAGE, LINUX),
        ("_1.2.3-linux-amd64.zip", FileKind.PACKAGE, LINUX),
        ("_v1.2.3_linux-amd64.zip", FileKind.PACKAGE, LINUX),
        # A replayed release.
        ("-v1.2.2-linux-amd64-bin.zip", FileKind.FOREIGN_PACKAGE, None),
        ("-v1.2.30-linux-amd64.zip", FileKind.FOREIGN_PACKAGE, None),
        ("_1.2.2-linux-amd64.zip", FileKind.FOREIGN_PACKAGE, None),
        # An edition, or a platform that Go spells differently.
        ("-ent-v1.2.3-linux-amd64.zip", FileKind.OTHER, None),
        ("-v1.2.3-fips-linux-amd64.zip", FileKind.OTHER, None),
        ("-v1.2.3-linux-amd64-fips.zip", FileKind.OTHER, None),
        ("-v1.2.3-linux-x64.zip", FileKind.OTHER, None),
        ("-v1.2.3-darwin-universal.zip", FileKind.OTHER, None),
        ("-v1.2.3-linux-amd64.zip.sig", FileKind.OTHER, None),
    ],
)
def test_hyphenated_name(ending: str, kind: FileKind, platform: Platform | None) -> None:
    label = classify_file_name(f"terraform-provider-widget{ending}", type_name="widget", version=Version.parse("1.2.3"))
    assert (label.kind, label.platform) == (kind, platform)


def test_hyphenated_name_of_the_requested_pre_release() -> None:
    name = "terraform-provider-my-widget-v1.2.3-rc.1-linux-amd64.zip"
    assert classify_file_name(name, type_name="my-widget", version=Version.parse("1.2.3-rc.1")).platform == LINUX


@pytest.mark.parametrize("version", ["1.2.3+acme.1", "1.2.3-acme1"])
def test_repackaged_version_may_keep_its_hyphenated_names(version: str) -> None:
    def classify(named: str) -> FileKind:
        name = f"terraform-provider-widget-v{named}-linux-amd64.zip"
        return classify_file_name(name, type_name="widget", version=Version.parse(version)).kind

    assert (classify("1.2.3"), classify("1.2.2")) == (FileKind.OTHER, FileKind.FOREIGN_PACKAGE)


@pytest.mark.parametrize(
    ("other", "kind"),
    [("1.2.3-fips", FileKind.FOREIGN), ("1.2.30", FileKind.FOREIGN_PACKAGE), ("11.2.3", FileKind.FOREIGN_PACKAGE)],
)
def test_older_package_is_a_replay_unless_the_version_is_listed(other: str, kind: FileKind) -> None:
    names = [f"terraform-provider-widget-v{named}-linux-amd64.zip" for named in ("1.2.2", other)]
    assert classify_listed_files(names, type_name="widget", version=Version.parse("1.2.3"))[names[0]].kind is kind


@pytest.mark.parametrize(
    ("older", "kind"),
    [
        ("-v1.2.2-linux-amd64.zip", FileKind.FOREIGN),
        ("_1.2.2-linux-amd64.zip", FileKind.FOREIGN_PACKAGE),
        ("_1.2.2_linux_amd64.zip", FileKind.FOREIGN_PACKAGE),
        ("-ent_1.2.3_linux_amd64.zip", FileKind.FOREIGN_PACKAGE),
    ],
)
def test_only_a_fully_hyphenated_package_of_another_release_is_tolerated(older: str, kind: FileKind) -> None:
    names = [f"terraform-provider-widget{ending}" for ending in (older, "_1.2.3_linux_amd64.zip")]
    assert classify_listed_files(names, type_name="widget", version=Version.parse("1.2.3"))[names[0]].kind is kind
