"""Lockwarden and the real Terraform select the same package from each filesystem mirror layout."""

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from builders.directory_sources import LINUX, PLAIN, query_directory
from servers.golden import WORLD
from servers.terraform import Workspace

from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.versions import Version

UNPACKED = WORLD / "fs-unpacked/example.test/acme/plain/1.2.3"
PACKED = WORLD / "fs-packed/example.test/acme/plain"
PROVIDER_DIR = "example.test/acme/plain"
NAME = "terraform-provider-plain_1.2.3"


def copy_package(target: Path, platform: str = "linux_amd64") -> Path:
    """Copy a recorded package, as an archive if `target` ends in `.zip` and as a directory otherwise."""
    target.parent.mkdir(parents=True, exist_ok=True)
    if target.name.lower().endswith(".zip"):
        shutil.copy(PACKED / f"{NAME}_{platform}.zip", target)
    else:
        shutil.copytree(UNPACKED / platform, target)
    return target


def link(path: Path, target: Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)


def create_packed_and_unpacked(base: Path) -> None:
    copy_package(base / PROVIDER_DIR / f"{NAME}_linux_amd64.zip", "darwin_arm64")
    copy_package(base / PROVIDER_DIR / "1.2.3" / "linux_amd64")


def create_case_variants(base: Path) -> None:
    copy_package(base / "example.test/ACME/plain" / f"{NAME}_linux_amd64.zip", "darwin_arm64")
    copy_package(base / PROVIDER_DIR / "1.2.3" / "linux_amd64")


def symlink_platform(base: Path) -> None:
    link(base / PROVIDER_DIR / "1.2.3" / "linux_amd64", copy_package(base / "real"))


def symlink_archive(base: Path) -> None:
    link(base / PROVIDER_DIR / f"{NAME}_linux_amd64.zip", copy_package(base / "real.zip"))


def symlink_version(base: Path) -> None:
    link(base / PROVIDER_DIR / "1.2.3", copy_package(base / "real" / "linux_amd64").parent)


def symlink_type(base: Path) -> None:
    link(base / PROVIDER_DIR, copy_package(base / "real" / "1.2.3" / "linux_amd64").parent.parent)


def create_without_executable(base: Path) -> None:
    directory = copy_package(base / PROVIDER_DIR / "1.2.3" / "linux_amd64")
    (directory / "terraform-provider-plain_v1.2.3").rename(directory / "terraform-provider-plainer")


def create_with_broken_symlink(base: Path) -> None:
    (copy_package(base / PROVIDER_DIR / "1.2.3" / "linux_amd64") / "link").symlink_to("nowhere")


def create_with_hidden_file(base: Path) -> None:
    (copy_package(base / PROVIDER_DIR / "1.2.3" / "linux_amd64") / ".hidden").write_text("x")


def make_layout(*names: str) -> Callable[[Path], None]:
    def make(base: Path) -> None:
        for name in names:
            copy_package(base / name)

    return make


LAYOUTS: dict[str, tuple[Callable[[Path], None], str, bool]] = {
    "upper-case folders": (make_layout("Example.Test/ACME/Plain/1.2.3/linux_amd64"), "1.2.3", True),
    "the usual port": (make_layout("example.test:443/acme/plain/1.2.3/linux_amd64"), "1.2.3", True),
    "a short version": (make_layout(f"{PROVIDER_DIR}/1.2/linux_amd64"), "1.2.0", True),
    "a version with v": (make_layout(f"{PROVIDER_DIR}/v1.2.3/linux_amd64"), "1.2.3", False),
    "an upper-case archive": (
        make_layout(f"{PROVIDER_DIR}/Terraform-Provider-PLAIN_1.2.3_Linux_AMD64.ZIP"),
        "1.2.3",
        True,
    ),
    "RC1 asked for as RC1": (make_layout(f"{PROVIDER_DIR}/{NAME}-RC1_linux_amd64.zip"), "1.2.3-RC1", False),
    "RC1 asked for as rc1": (make_layout(f"{PROVIDER_DIR}/{NAME}-RC1_linux_amd64.zip"), "1.2.3-rc1", True),
    "further parts": (make_layout(f"{PROVIDER_DIR}/{NAME}_linux_amd64_signed_2.zip"), "1.2.3", True),
    "a missing part": (make_layout(f"{PROVIDER_DIR}/{NAME}_linux.zip"), "1.2.3", False),
    "unpacked beside packed": (create_packed_and_unpacked, "1.2.3", True),
    "twin folders": (create_case_variants, "1.2.3", True),
    "a linked platform": (symlink_platform, "1.2.3", True),
    "a linked archive": (symlink_archive, "1.2.3", True),
    "a linked version": (symlink_version, "1.2.3", False),
    "a linked type": (symlink_type, "1.2.3", False),
    "no program": (create_without_executable, "1.2.3", False),
    "a broken link inside": (create_with_broken_symlink, "1.2.3", False),
    "a hidden file": (create_with_hidden_file, "1.2.3", True),
}
"""Each value holds the setup function, the requested version and whether Terraform locks it."""


@pytest.mark.parametrize("layout", LAYOUTS)
def test_predicted_hashes_match_terraform(
    layout: str, tmp_path: Path, program_environment: Callable[..., dict[str, str]]
) -> None:
    make, version, locked = LAYOUTS[layout]
    base = tmp_path / "mirror"
    make(base)
    workspace = Workspace.make(tmp_path / "w", program_environment(), {str(PLAIN): version})
    arguments = ("providers", "lock", f"-fs-mirror={base}", "-platform=linux_amd64")
    workspace.run(*arguments, expected=0 if locked else 1)
    terraform_hashes = set(workspace.locked_hashes) if locked else set()

    result = query_directory(base, PLAIN, version=Version.parse(version))
    audit = Audit(address=PLAIN, version=Version.parse(version), source_answers=(result,))
    settings = ClientSettings(client=Client.TERRAFORM)
    assert {
        str(hash_) for hash_ in predict_recorded_hashes(audit, settings=settings, platforms=frozenset({LINUX}))
    } == terraform_hashes
