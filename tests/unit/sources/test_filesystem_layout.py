"""Package discovery in filesystem mirrors, following Terraform and OpenTofu."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from lockwarden.core.sources.local.layout import LocalProvider, find_provider
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import NoAnswerError, NotThereError, Stage
from lockwarden.core.values.versions import Version

WIDGET = ProviderAddress.parse("example.test/acme/widget")
FOLDER = "example.test/acme/widget"


def _folder(base: Path, *names: str) -> None:
    for name in names:
        (base / name).mkdir(parents=True)


def _archive(base: Path, *names: str) -> None:
    for name in names:
        (base / name).parent.mkdir(parents=True, exist_ok=True)
        (base / name).touch()


def _seen(found: LocalProvider, base: Path) -> list[tuple[str, str, str]]:
    return [
        (str(package.version), str(package.platform), str(package.path.relative_to(base))) for package in found.packages
    ]


def _names(base: Path, address: ProviderAddress = WIDGET) -> list[str]:
    return [name for _, _, name in _seen(find_provider(base, address), base)]


def test_an_unpacked_package_is_a_folder_below_its_version(tmp_path: Path) -> None:
    _folder(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", f"{FOLDER}/1.2.3-rc.1+b/darwin_arm64")
    provider = find_provider(tmp_path, WIDGET)
    assert _seen(provider, tmp_path) == [
        ("1.2.3", "linux_amd64", f"{FOLDER}/1.2.3/linux_amd64"),
        ("1.2.3-rc.1+b", "darwin_arm64", f"{FOLDER}/1.2.3-rc.1+b/darwin_arm64"),
    ]
    assert not any(package.packed for package in provider.packages)
    assert [str(package.version) for package in provider.select_version(Version(1, 2, 3))] == ["1.2.3"]
    assert provider.ignored == ()


def test_a_packed_package_is_a_file_whose_name_says_all(tmp_path: Path) -> None:
    _archive(tmp_path, f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip")
    provider = find_provider(tmp_path, WIDGET)
    assert _seen(provider, tmp_path) == [
        ("1.2.3", "linux_amd64", f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip")
    ]
    assert all(package.packed for package in provider.packages)


def test_the_names_of_archives_are_read_in_lower_case_which_changes_the_version(tmp_path: Path) -> None:
    _archive(tmp_path, f"{FOLDER}/Terraform-Provider-WIDGET_1.2.3-RC1_Linux_AMD64.ZIP")
    assert [row[:2] for row in _seen(find_provider(tmp_path, WIDGET), tmp_path)] == [("1.2.3-rc1", "linux_amd64")]


def test_further_parts_of_an_archives_name_are_ignored(tmp_path: Path) -> None:
    _archive(tmp_path, f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64_signed_2.zip")
    assert [row[:2] for row in _seen(find_provider(tmp_path, WIDGET), tmp_path)] == [("1.2.3", "linux_amd64")]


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
    _archive(tmp_path, f"{FOLDER}/{name}")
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
def test_other_files_are_nothing(name: str, tmp_path: Path) -> None:
    _archive(tmp_path, f"{FOLDER}/{name}")
    provider = find_provider(tmp_path, WIDGET)
    assert (provider.packages, provider.ignored) == ((), ())


@pytest.mark.parametrize("name", ["latest/linux_amd64", "v1.2.3/linux_amd64", "1.2.3/linux", "1.2.3/linux_amd64_v1"])
def test_invalid_directory_name_is_reported(name: str, tmp_path: Path) -> None:
    _folder(tmp_path, f"{FOLDER}/{name}")
    provider = find_provider(tmp_path, WIDGET)
    assert provider.packages == ()
    assert provider.ignored == (f"{FOLDER}/{name}: invalid version or platform in the file or directory name",)


def test_a_name_that_is_not_text_is_ignored_and_told(tmp_path: Path) -> None:
    directory = tmp_path / FOLDER / "1.2.3"
    directory.mkdir(parents=True)
    (Path(os.fsdecode(os.fsencode(directory) + b"/linux_\xff"))).mkdir()
    provider = find_provider(tmp_path, WIDGET)
    assert provider.packages == ()
    assert len(provider.ignored) == 1


def test_packages_at_another_depth_are_not_found(tmp_path: Path) -> None:
    _folder(tmp_path, f"deeper/{FOLDER}/1.2.3/linux_amd64", "acme/widget/1.2.3/linux_amd64", f"{FOLDER}/linux_amd64")
    _archive(tmp_path, "terraform-provider-widget_1.2.3_linux_amd64.zip")
    assert _names(tmp_path) == []


def test_folder_names_are_normalised_like_addresses(tmp_path: Path) -> None:
    _folder(tmp_path, "Example.Test:443/ACME/Widget/1.2/linux_amd64")
    assert _seen(find_provider(tmp_path, WIDGET), tmp_path) == [
        ("1.2.0", "linux_amd64", "Example.Test:443/ACME/Widget/1.2/linux_amd64")
    ]


def test_an_international_host_has_its_folder_in_unicode_not_in_punycode(tmp_path: Path) -> None:
    address = ProviderAddress.parse("bücher.example/acme/widget")
    _folder(tmp_path, "xn--bcher-kva.example/acme/widget/1.2.3/linux_amd64")
    assert _names(tmp_path, address) == []
    _folder(tmp_path, "bücher.example/acme/widget/1.2.3/linux_amd64")
    assert _names(tmp_path, address) == ["bücher.example/acme/widget/1.2.3/linux_amd64"]


def test_folders_that_are_no_part_of_an_address_are_passed_over(tmp_path: Path) -> None:
    _folder(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", "-/x/y", "example.test/a.b/widget", "example.test/acme/a--b")
    _folder(tmp_path, "example.test/acme/terraform-widget", "other.test/acme/widget/9.9.9/linux_amd64")
    assert _names(tmp_path) == [f"{FOLDER}/1.2.3/linux_amd64"]


@pytest.mark.parametrize("path", ["example.test", "example.test/acme", FOLDER])
def test_a_file_in_place_of_a_folder_is_nothing(path: str, tmp_path: Path) -> None:
    _archive(tmp_path, path)
    provider = find_provider(tmp_path, WIDGET)
    assert (provider.packages, provider.folders, provider.ignored) == ((), (), ())


def test_unpacked_comes_before_packed_and_twins_come_in_the_order_of_their_bytes(tmp_path: Path) -> None:
    _archive(tmp_path, f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip")
    _folder(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", f"{FOLDER}/1.2/linux_amd64")
    _folder(tmp_path, "example.test/ACME/widget/1.2.3/linux_amd64", "EXAMPLE.test/acme/widget/1.2.3/linux_amd64")
    provider = find_provider(tmp_path, WIDGET)
    assert [name for _, _, name in _seen(provider, tmp_path)] == [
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


def test_the_base_and_the_package_itself_may_be_links(tmp_path: Path) -> None:
    real = tmp_path / "real"
    _folder(real, f"{FOLDER}/1.2.3", "elsewhere")
    _archive(real, "some.zip")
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
    _folder(real, f"{FOLDER}/1.2.3/linux_amd64")
    link = Path(*Path(f"{FOLDER}/1.2.3").parts[:depth])
    (base / link).parent.mkdir(parents=True)
    (base / link).symlink_to(real / link)
    provider = find_provider(base, WIDGET)
    assert provider.packages == ()
    (ignored,) = provider.ignored
    assert ignored.startswith(f"{link}: `init` does not follow symlinks")


def test_a_link_that_leads_nowhere_or_in_a_circle_is_nothing(tmp_path: Path) -> None:
    _folder(tmp_path, f"{FOLDER}/1.2.3")
    (tmp_path / FOLDER / "1.2.3" / "linux_amd64").symlink_to("nowhere")
    (tmp_path / FOLDER / "1.2.3" / "linux_arm64").symlink_to("linux_arm64")
    (tmp_path / FOLDER / "terraform-provider-widget_1.2.3_linux_amd64.zip").symlink_to("nowhere")
    assert find_provider(tmp_path, WIDGET).packages == ()


def test_a_pipe_with_an_archives_name_is_seen_and_not_opened(tmp_path: Path) -> None:
    _folder(tmp_path, FOLDER)
    os.mkfifo(tmp_path / FOLDER / "terraform-provider-widget_1.2.3_linux_amd64.zip")
    assert _names(tmp_path) == [f"{FOLDER}/terraform-provider-widget_1.2.3_linux_amd64.zip"]


def test_letters_that_lower_case_makes_longer_stay_one_letter(tmp_path: Path) -> None:
    _archive(tmp_path, f"{FOLDER}/terraform-provider-w\u0130dget_1.2.3_linux_amd64.zip")
    assert _names(tmp_path) == [f"{FOLDER}/terraform-provider-w\u0130dget_1.2.3_linux_amd64.zip"]


@pytest.mark.parametrize("base", ["missing", "file/below"])
def test_a_base_that_is_not_there_gives_no_answer(base: str, tmp_path: Path) -> None:
    _archive(tmp_path, "file")
    with pytest.raises(NoAnswerError) as caught:
        find_provider(tmp_path / base, WIDGET)
    assert (caught.value.stage, caught.value.code) == (Stage.FOLDER, "folder-unreadable")
    assert str(tmp_path / base) in caught.value.message


@pytest.mark.parametrize(("base", "message"), [("file", "path is not"), ("link", "symlink"), ("round", "symlink")])
def test_file_or_broken_symlink_is_an_empty_mirror(base: str, message: str, tmp_path: Path) -> None:
    """Both clients fail on a missing path, but try the next installation method in these cases."""
    _archive(tmp_path, "file")
    (tmp_path / "link").symlink_to("nowhere")
    (tmp_path / "round").symlink_to("round")
    with pytest.raises(NotThereError, match=f"{base}: the {message}") as caught:
        find_provider(tmp_path / base, WIDGET)
    assert (caught.value.stage, caught.value.code) == (Stage.FOLDER, "folder-unreadable")


def test_unreadable_directory_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    _folder(tmp_path, f"{FOLDER}/1.2.3/linux_amd64")
    real_scandir = os.scandir

    def scan(path: Path) -> object:
        if Path(path).name == "1.2.3":
            raise PermissionError(13, "Permission denied")
        return real_scandir(path)

    # chmod has no effect when the tests run as root.
    monkeypatch.setattr(os, "scandir", scan)
    with pytest.raises(NoAnswerError, match=r"1\.2\.3: Permission denied"):
        find_provider(tmp_path, WIDGET)


def test_a_search_is_given_up_after_too_many_names(tmp_path: Path) -> None:
    _folder(tmp_path, f"{FOLDER}/1.2.3/linux_amd64")
    assert len(find_provider(tmp_path, WIDGET, limit=5).packages) == 1
    _archive(tmp_path, f"{FOLDER}/1.2.3/another")
    with pytest.raises(NoAnswerError) as caught:
        find_provider(tmp_path, WIDGET, limit=5)
    assert caught.value.code == "folder-too-large"


def test_only_the_providers_own_folders_are_entered(tmp_path: Path) -> None:
    _folder(tmp_path, f"{FOLDER}/1.2.3/linux_amd64", *(f"other.test/a/b{number}" for number in range(50)))
    assert len(find_provider(tmp_path, WIDGET, limit=10).packages) == 1


def test_invalid_path_fails() -> None:
    with pytest.raises(NoAnswerError, match="invalid path"):
        find_provider(Path("/nowhere\0"), WIDGET)
