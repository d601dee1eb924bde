"""Releases are complete, reproducible and consistently versioned."""

import hashlib
import os
import re
import subprocess
import sys
import sysconfig
import tarfile
import zipfile
from fnmatch import fnmatch
from pathlib import Path
from typing import Final

import pytest
import release
import sbom
import site_pages

from lockwarden.core import __version__

ROOT: Final = Path(__file__).parents[2]
GENERATED_FILES: Final = re.compile(r"PKG-INFO|setup\.cfg|lockwarden\.egg-info/.*")


@pytest.fixture(scope="module")
def release_dir(tmp_path_factory: pytest.TempPathFactory) -> Path:
    if not (ROOT / ".git").exists():
        pytest.skip("a release is made from a repository, and this is none")
    directory = tmp_path_factory.mktemp("release") / "made"
    release.main(directory)
    return directory


def list_committed_files(*directories: str) -> list[str]:
    command = ["git", "ls-tree", "-r", "--name-only", "HEAD", *directories]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines()


def test_manifest_names_every_top_level_path() -> None:
    """A quick guard for the source archive, which plain `make test` does not build."""
    listing = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=False)
    if listing.returncode:
        pytest.skip("not a Git checkout")
    patterns = [*(ROOT / "MANIFEST.in").read_text(encoding="utf-8").split(), "MANIFEST.in", "pyproject.toml"]
    patterns = [pattern.partition("/")[0] for pattern in patterns if not pattern.startswith("**")]
    tracked = {path.partition("/")[0] for path in listing.stdout.splitlines()}
    assert {name for name in tracked if not any(fnmatch(name, pattern) for pattern in patterns)} == set()


def test_source_archive_matches_the_commit(release_dir: Path) -> None:
    (archive,) = release_dir.glob("*.tar.gz")
    with tarfile.open(archive) as packed:
        members = packed.getmembers()
    names = [member.name.partition("/")[2] for member in members if not member.isdir()]
    assert sorted(name for name in names if not GENERATED_FILES.fullmatch(name)) == sorted(list_committed_files())
    links = {member.name.partition("/")[2]: member.linkname for member in members if member.issym()}
    assert links == {f"src/lockwarden/{name}": f"../../{name}" for name in ("cli", "core", "demo", "tui")}
    assert len({member.mtime for member in members}) == 1
    assert {(member.uid, member.gid, member.uname, member.gname) for member in members} == {(0, 0, "", "")}


def test_wheel_has_the_command_man_page_and_fixed_timestamps(release_dir: Path) -> None:
    (wheel,) = release_dir.glob("*.whl")
    with zipfile.ZipFile(wheel) as packed:
        names = packed.namelist()
        assert len({info.date_time for info in packed.infolist()}) == 1
    assert "lockwarden/cli/start.py" in names
    assert "lockwarden/py.typed" in names  # Strict Pyright looks for it in the top-level package.
    assert any(name.endswith("share/man/man1/lockwarden.1") for name in names)
    assert not any(name.startswith("tests/") for name in names)


def test_installed_wheel_is_complete_and_runs_outside_the_checkout(release_dir: Path, tmp_path: Path) -> None:
    (wheel,) = release_dir.glob("*.whl")
    environment = tmp_path / "environment"
    subprocess.run([sys.executable, "-I", "-m", "venv", "--without-pip", environment], check=True)
    pip = [sys.executable, "-I", "-m", "pip", "--python", environment / "bin/python"]
    subprocess.run([*pip, "install", "--quiet", "--no-compile", "--no-deps", "--no-index", wheel], check=True)
    (site,) = environment.glob("lib/*/site-packages")
    # This shares the dependencies, but not the editable install, which is a .pth file among them.
    (site / "dependencies.pth").write_text(sysconfig.get_path("purelib"), encoding="utf-8")

    package = site / "lockwarden"
    installed = {path.relative_to(package).as_posix() for path in package.rglob("*") if path.is_file()}
    subpackages = {"cli", "core", "demo", "tui"}
    tracked = {path.removeprefix("src/lockwarden/") for path in list_committed_files("src", *subpackages)}
    assert installed == tracked - subpackages

    variables = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
    demo = subprocess.run(
        [environment / "bin/lockwarden", "demo"], cwd=tmp_path, env=variables, capture_output=True, text=True
    )
    assert demo.returncode == 1, demo.stderr
    assert "error[disowned]" in demo.stdout


def test_checkout_without_symlinks_builds_the_same_wheel(release_dir: Path, tmp_path: Path) -> None:
    """These are the defaults of Git for Windows. A zip archive also has text files in place of the symlinks."""
    clone = tmp_path / "clone"
    settings = ["--config=core.symlinks=false", "--config=core.autocrlf=true"]
    subprocess.run(["git", "clone", "--quiet", *settings, ROOT, clone], check=True)
    assert (clone / "src/lockwarden/core").is_file()
    assert b"\r" not in (clone / "scripts/venv.sh").read_bytes()

    build = [sys.executable, "-I", "-m", "build", "--wheel", "--no-isolation", "--outdir", tmp_path, clone]
    subprocess.run(build, check=True, capture_output=True)

    def read_files(directory: Path) -> dict[str, int]:
        (wheel,) = directory.glob("*.whl")
        with zipfile.ZipFile(wheel) as packed:
            return {info.filename: info.CRC for info in packed.infolist() if info.filename.startswith("lockwarden/")}

    assert read_files(tmp_path) == read_files(release_dir)


def test_checksums_match_the_files(release_dir: Path) -> None:
    lines = (release_dir / "SHA256SUMS").read_text(encoding="ascii").splitlines()
    checksums = {name: digest for digest, name in (line.split("  ") for line in lines)}
    assert checksums == {
        path.name: hashlib.sha256(path.read_bytes()).hexdigest()
        for path in release_dir.iterdir()
        if path.name != "SHA256SUMS"
    }


def test_archive_is_independent_of_time_permissions_and_order(tmp_path: Path) -> None:
    packed = []
    for time, mode, names in ((1, 0o600, ("two", "one")), (2_000_000_000, 0o664, ("one", "two"))):
        directory = tmp_path / str(time) / "sources"
        directory.mkdir(parents=True)
        for name in names:
            (directory / name).write_text(name)
            (directory / name).chmod(mode)
            os.utime(directory / name, (time, time))
        packed.append(release.pack_reproducibly(directory, tmp_path / "packed", 1_700_000_000).read_bytes())
    assert packed[0] == packed[1]

    with tarfile.open(tmp_path / "packed") as archive:
        members = [(member.name, member.uid, member.uname) for member in archive]
    assert members == [("sources", 0, ""), ("sources/one", 0, ""), ("sources/two", 0, "")]


def test_version_matches_the_changelog() -> None:
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    sections = re.findall(r"^## (\S+)", changelog, re.MULTILINE)
    if __version__.endswith(".dev0"):
        assert sections[0] == "Unreleased"
        assert __version__.removesuffix(".dev0") not in sections
    else:
        assert next(section for section in sections if section != "Unreleased") == __version__


def test_packaged_readme_has_absolute_links() -> None:
    text = "![A](screenshots/a.svg) [b](docs/b.md#c) [d](#keys) [e](https://example.test/) [f](LICENSE)"
    assert release.make_links_absolute(text, "https://example.test/lockwarden/", "0f") == (
        "![A](https://example.test/lockwarden/raw/0f/screenshots/a.svg) "
        "[b](https://example.test/lockwarden/blob/0f/docs/b.md#c) [d](#keys) [e](https://example.test/) "
        "[f](https://example.test/lockwarden/blob/0f/LICENSE)"
    )


def test_links_are_rewritten_for_the_site() -> None:
    at_root = (
        "[a](docs/ci.md#modules) [b](CONTRIBUTING.md) ![c](screenshots/c.svg) [d](https://example.test/x.md) [e](#f)"
    )
    below = (
        "[a](ci.md) [b](../README.md#keys) ![c](../screenshots/c.svg) [d](../fuzz/README.md) [e](report.schema.json)"
    )
    assert site_pages.rewrite_links(at_root, at_root=True) == (
        "[a](ci.md#modules) [b](contributing.md) ![c](screenshots/c.svg) [d](https://example.test/x.md) [e](#f)"
    )
    assert site_pages.rewrite_links(below, at_root=False) == (
        "[a](ci.md) [b](index.md#keys) ![c](screenshots/c.svg) d [e](report.schema.json)"
    )


def test_sbom_rejects_mismatched_package_lists() -> None:
    pins = {"components": [{"name": "A_b", "version": "1", "externalReferences": ["digest"]}]}
    assert sbom.merge_sboms(pins, {"components": [{"name": "a-b", "version": "1"}]})["components"] == [
        {"name": "a-b", "version": "1", "externalReferences": ["digest"]}
    ]
    with pytest.raises(ValueError, match="a-b==2"):
        sbom.merge_sboms(pins, {"components": [{"name": "a-b", "version": "2"}]})


def test_sbom_ignores_a_version_pinned_for_another_platform() -> None:
    older, newer = ({"name": "a", "version": version, "externalReferences": [version]} for version in "12")
    pins = {"components": [older, newer]}
    assert sbom.merge_sboms(pins, {"components": [{"name": "a", "version": "2"}]}) == {"components": [newer]}
    with pytest.raises(ValueError, match="a==1"):
        sbom.merge_sboms(pins, {"components": []})
