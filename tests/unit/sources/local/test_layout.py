"""Package discovery in filesystem mirrors, following Terraform and OpenTofu."""

import os
from pathlib import Path

import pytest

from lockwarden.core.sources.local.layout import LocalProvider, find_provider
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import NoAnswerError, NotThereError, Stage
from lockwarden.core.values.versions import Version

WIDGET = ProviderAddress.parse("example.test/acme/widget")
FOLDER = "example.test/acme/widget"


def _make_dirs(base: Path, *names: str) -> None:
    for name in names:
        (base / name).mkdir(parents=True)


def _make_files(base: Path, *names: str) -> None:
    for name in names:
        (base / name).parent.mkdir(parents=True, exist_ok=True)
        (base / name).touch()


def _list_packages(provider: LocalProvider, base: Path) -> list[tuple[str, str, str]]:
    return [
        (str(package.version), str(package.platform), str(package.path.relative_to(base)))
        for package in provider.packages
    ]


def _names(base: Path, address: ProviderAddress = WIDGET) -> list[str]:
    return [name for _, _, name in _list_packages(find_provider(base, address), base)]


def test_finds_unpacked_package(tmp_path: Path) -> None:
    _make_dirs(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", f"{FOLDER}/1.2.3-rc.1+b/darwin_arm64")
    provider = find_provider(tmp_path, WIDGET)
    assert _list_packages(provider, tmp_path) == [
        ("1.2.3", "linux_amd64", f"{FOLDER}/1.2.3/linux_amd64"),
        ("1.2.3-rc.1+b", "darwin_arm64", f"{FOLDER}/1.2.3-rc.1+b/darwin_arm64"),
    ]
    assert not any(package.packed for package in provider.packages)
    assert [str(package.version) for package in provider.select_version(Version(1, 2, 3))] == ["1.2.3"]
    assert provider.ignored == ()


def test_finds_packed_package(tmp_path: Path) -> None:
    _make_files(tmp_path, f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip")
    provider = find_provider(tmp_path, WIDGET)
    assert _list_packages(provider, tmp_path) == [
        ("1.2.3", "linux_amd64", f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip")
    ]
    assert all(package.packed for package in provider.packages)


def test_archive_name_is_lowercased_including_version(tmp_path: Path) -> None:
    _make_files(tmp_path, f"{FOLDER}/Terraform-Provider-WIDGET_1.2.3-RC1_Linux_AMD64.ZIP")
    assert [row[:2] for row in _list_packages(find_provider(tmp_path, WIDGET), tmp_path)] == [
        ("1.2.3-rc1", "linux_amd64")
    ]


def test_extra_archive_name_parts_are_ignored(tmp_path: Path) -> None:
    _make_files(tmp_path, f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64_signed_2.zip")
    assert [row[:2] for row in _list_packages(find_provider(tmp_path, WIDGET), tmp_path)] == [("1.2.3", "linux_amd64")]


@pytest.mark.parametrize(
    "name",
    [
        "terraform-provider-widget_1.2.3.zip",
        "terraform-provider-widget_1.2.3_linux.zip",
        "terraform-provider-widget_v1.2.3_linux_amd64.zip",
        "terraform-provider-widget__linux_amd64.zip",
        "terraform-provider-widget_1.2.3_lin\tux_amd64.zip",
    ],
)
def test_invalid_archive_name_is_reported(name: str, tmp_path: Path) -> None:
    _make_files(tmp_path, f"{FOLDER}/{name}")
    provider = find_provider(tmp_path, WIDGET)
    assert provider.packages == ()
    assert provider.ignored == (f"{FOLDER}/{name}: invalid version or platform in the file or directory name",)


@pytest.mark.parametrize(
    "name",
    [
        "index.json",
        "1.2.3.json",
        "terraform-provider-widget_1.2.3_linux_amd64.tar",
        "terraform-provider-gadget_1.2.3_linux_amd64.zip",
        "widget_1.2.3_linux_amd64.zip",
        "terraform-provider-widget_1.2.3_linux_amd64.zip/file",
        "1.2.3",
        "1.2.3/linux_amd64",
        "1.2.3/linux_amd64.lock",
    ],
)
def test_unrelated_files_are_ignored(name: str, tmp_path: Path) -> None:
    _make_files(tmp_path, f"{FOLDER}/{name}")
    provider = find_provider(tmp_path, WIDGET)
    assert (provider.packages, provider.ignored) == ((), ())


@pytest.mark.parametrize("name", ["latest/linux_amd64", "v1.2.3/linux_amd64", "1.2.3/linux", "1.2.3/linux_amd64_v1"])
def test_invalid_directory_name_is_reported(name: str, tmp_path: Path) -> None:
    _make_dirs(tmp_path, f"{FOLDER}/{name}")
    provider = find_provider(tmp_path, WIDGET)
    assert provider.packages == ()
    assert provider.ignored == (f"{FOLDER}/{name}: invalid version or platform in the file or directory name",)


@pytest.mark.usefixtures("raw_file_names")
def test_non_utf8_name_is_reported(tmp_path: Path) -> None:
    directory = tmp_path / FOLDER / "1.2.3"
    directory.mkdir(parents=True)
    (Path(os.fsdecode(os.fsencode(directory) + b"/linux_\xff"))).mkdir()
    provider = find_provider(tmp_path, WIDGET)
    assert provider.packages == ()
    assert len(provider.ignored) == 1


def test_packages_at_another_depth_are_not_found(tmp_path: Path) -> None:
    _make_dirs(tmp_path, f"deeper/{FOLDER}/1.2.3/linux_amd64", "acme/widget/1.2.3/linux_amd64", f"{FOLDER}/linux_amd64")
    _make_files(tmp_path, "terraform-provider-widget_1.2.3_linux_amd64.zip")
    assert _names(tmp_path) == []


def test_directory_names_are_normalized(tmp_path: Path) -> None:
    _make_dirs(tmp_path, "Example.Test:443/ACME/Widget/1.2/linux_amd64")
    assert _list_packages(find_provider(tmp_path, WIDGET), tmp_path) == [
        ("1.2.0", "linux_amd64", "Example.Test:443/ACME/Widget/1.2/linux_amd64")
    ]


def test_idn_host_directory_is_unicode(tmp_path: Path) -> None:
    address = ProviderAddress.parse("bücher.example/acme/widget")
    _make_dirs(tmp_path, "xn--bcher-kva.example/acme/widget/1.2.3/linux_amd64")
    assert _names(tmp_path, address) == []
    _make_dirs(tmp_path, "bücher.example/acme/widget/1.2.3/linux_amd64")
    assert _names(tmp_path, address) == ["bücher.example/acme/widget/1.2.3/linux_amd64"]


def test_unrelated_directories_are_skipped(tmp_path: Path) -> None:
    _make_dirs(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", "-/x/y", "example.test/a.b/widget", "example.test/acme/a--b")
    _make_dirs(tmp_path, "example.test/acme/terraform-widget", "other.test/acme/widget/9.9.9/linux_amd64")
    assert _names(tmp_path) == [f"{FOLDER}/1.2.3/linux_amd64"]


@pytest.mark.parametrize("path", ["example.test", "example.test/acme", FOLDER])
def test_file_in_place_of_directory_is_ignored(path: str, tmp_path: Path) -> None:
    _make_files(tmp_path, path)
    provider = find_provider(tmp_path, WIDGET)
    assert (provider.packages, provider.folders, provider.ignored) == ((), (), ())


def test_packages_sort_unpacked_first_then_bytewise(tmp_path: Path) -> None:
    _make_files(tmp_path, f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip")
    _make_dirs(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", f"{FOLDER}/1.2/linux_amd64")
    if (tmp_path / "EXAMPLE.test").exists():
        pytest.skip("the temporary directory is case-insensitive")
    _make_dirs(tmp_path, "example.test/ACME/widget/1.2.3/linux_amd64", "EXAMPLE.test/acme/widget/1.2.3/linux_amd64")
    provider = find_provider(tmp_path, WIDGET)
    assert [name for _, _, name in _list_packages(provider, tmp_path)] == [
        "EXAMPLE.test/acme/widget/1.2.3/linux_amd64",
        "example.test/ACME/widget/1.2.3/linux_amd64",
        "example.test/acme/widget/1.2/linux_amd64",
        "example.test/acme/widget/1.2.3/linux_amd64",
        "example.test/acme/widget/terraform-provider-widget_1.2.3_linux_amd64.zip",
    ]
    assert [str(directory.relative_to(tmp_path)) for directory in provider.folders] == [
        "EXAMPLE.test/acme/widget",
        "example.test/ACME/widget",
        "example.test/acme/widget",
    ]


def test_base_and_package_may_be_symlinks(tmp_path: Path) -> None:
    real = tmp_path / "real"
    _make_dirs(real, f"{FOLDER}/1.2.3", "elsewhere")
    _make_files(real, "some.zip")
    (real / FOLDER / "1.2.3" / "linux_amd64").symlink_to(real / "elsewhere")
    (real / FOLDER / "terraform-provider-widget_1.2.3_darwin_arm64.zip").symlink_to(real / "some.zip")
    base = tmp_path / "base"
    base.symlink_to(real)
    assert _names(base) == [
        f"{FOLDER}/1.2.3/linux_amd64",
        f"{FOLDER}/terraform-provider-widget_1.2.3_darwin_arm64.zip",
    ]


@pytest.mark.parametrize("depth", [1, 2, 3, 4])
def test_intermediate_symlink_is_reported_and_skipped(depth: int, tmp_path: Path) -> None:
    real = tmp_path / "real"
    base = tmp_path / "base"
    _make_dirs(real, f"{FOLDER}/1.2.3/linux_amd64")
    link = Path(*Path(f"{FOLDER}/1.2.3").parts[:depth])
    (base / link).parent.mkdir(parents=True)
    (base / link).symlink_to(real / link)
    provider = find_provider(base, WIDGET)
    assert provider.packages == ()
    (ignored,) = provider.ignored
    assert ignored.startswith(f"{link}: `init` does not follow symlinks")


def test_dangling_or_looping_symlink_is_ignored(tmp_path: Path) -> None:
    _make_dirs(tmp_path, f"{FOLDER}/1.2.3")
    (tmp_path / FOLDER / "1.2.3" / "linux_amd64").symlink_to("nowhere")
    (tmp_path / FOLDER / "1.2.3" / "linux_arm64").symlink_to("linux_arm64")
    (tmp_path / FOLDER / "terraform-provider-widget_1.2.3_linux_amd64.zip").symlink_to("nowhere")
    assert find_provider(tmp_path, WIDGET).packages == ()


def test_fifo_is_listed_without_opening(tmp_path: Path) -> None:
    _make_dirs(tmp_path, FOLDER)
    os.mkfifo(tmp_path / FOLDER / "terraform-provider-widget_1.2.3_linux_amd64.zip")
    assert _names(tmp_path) == [f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip"]


def test_lowercasing_uses_simple_case_mapping(tmp_path: Path) -> None:
    _make_files(tmp_path, f"{FOLDER}/terraform-provider-w\u0130dget_1.2.3_linux_amd64.zip")
    assert _names(tmp_path) == [f"{FOLDER}/terraform-provider-w\u0130dget_1.2.3_linux_amd64.zip"]


@pytest.mark.parametrize("base", ["missing", "file/below"])
def test_missing_base_directory_fails(base: str, tmp_path: Path) -> None:
    _make_files(tmp_path, "file")
    with pytest.raises(NoAnswerError) as caught:
        find_provider(tmp_path / base, WIDGET)
    assert (caught.value.stage, caught.value.code) == (Stage.FOLDER, "folder-unreadable")
    assert str(tmp_path / base) in caught.value.message


@pytest.mark.parametrize(("base", "message"), [("file", "path is not"), ("link", "symlink"), ("round", "symlink")])
def test_file_or_broken_symlink_is_an_empty_mirror(base: str, message: str, tmp_path: Path) -> None:
    """Both clients fail on a missing path, but try the next installation method in these cases."""
    _make_files(tmp_path, "file")
    (tmp_path / "link").symlink_to("nowhere")
    (tmp_path / "round").symlink_to("round")
    with pytest.raises(NotThereError, match=f"{base}: the {message}") as caught:
        find_provider(tmp_path / base, WIDGET)
    assert (caught.value.stage, caught.value.code) == (Stage.FOLDER, "folder-unreadable")


def test_unreadable_directory_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    _make_dirs(tmp_path, f"{FOLDER}/1.2.3/linux_amd64")
    real_scandir = os.scandir

    def scan(path: Path) -> object:
        if Path(path).name == "1.2.3":
            raise PermissionError(13, "Permission denied")
        return real_scandir(path)

    # chmod has no effect when the tests run as root.
    monkeypatch.setattr(os, "scandir", scan)
    with pytest.raises(NoAnswerError, match=r"1\.2\.3: Permission denied"):
        find_provider(tmp_path, WIDGET)


def test_search_stops_at_entry_limit(tmp_path: Path) -> None:
    _make_dirs(tmp_path, f"{FOLDER}/1.2.3/linux_amd64")
    assert len(find_provider(tmp_path, WIDGET, limit=5).packages) == 1
    _make_files(tmp_path, f"{FOLDER}/1.2.3/another")
    with pytest.raises(NoAnswerError) as caught:
        find_provider(tmp_path, WIDGET, limit=5)
    assert caught.value.code == "folder-too-large"


def test_only_provider_directories_are_scanned(tmp_path: Path) -> None:
    _make_dirs(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", *(f"other.test/a/b{number}" for number in range(50)))
    assert len(find_provider(tmp_path, WIDGET, limit=10).packages) == 1


def test_invalid_path_fails() -> None:
    with pytest.raises(NoAnswerError, match="invalid path"):
        find_provider(Path("/nowhere\0"), WIDGET)
