"""Build a release from a Git commit: release.py DIRECTORY [COMMIT [REPOSITORY_URL]]

Writes the source archive, a wheel built from it, a copy of build/sbom.json if present, and SHA256SUMS. The archive and
wheel are reproducible: timestamps come from the commit, owners are cleared, and uncommitted files are ignored.

With REPOSITORY_URL, relative links in the packaged README and SARIF's help links point to that commit.
"""

import gzip
import hashlib
import io
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).parents[1]
_UMASK: Final = 0o022
_PACKAGE: Final = "src/lockwarden"


def main(folder: Path, commit: str = "HEAD", repository_url: str = "") -> None:
    """Delete and recreate `folder`, then write the release files to it."""
    os.umask(_UMASK)
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    timestamp = int(_run_git("show", "--no-patch", "--format=%ct", f"{commit}^{{commit}}").strip())
    with tempfile.TemporaryDirectory() as temporary:
        work_dir = Path(temporary)
        tree = _extract(_run_git("archive", "--format=tar", f"{commit}^{{commit}}"), work_dir / "tree")
        if repository_url:
            name = _run_git("rev-parse", f"{commit}^{{commit}}").decode("ascii").strip()
            _set_manual_url(tree / "core/__init__.py", f"{repository_url.rstrip('/')}/blob/{name}/docs")
            (tree / "README.md").write_text(
                make_links_absolute((tree / "README.md").read_text("utf-8"), repository_url, name), "utf-8"
            )
        (sdist,) = _build("--sdist", tree, work_dir / "made", timestamp)
        (unpacked,) = _extract(sdist.read_bytes(), work_dir / "unpacked").iterdir()
        _restore_symlinks(tree, unpacked)
        archive = pack_reproducibly(unpacked, folder / sdist.name, timestamp)
        (sources,) = _extract(archive.read_bytes(), work_dir / "sources").iterdir()
        (wheel,) = _build("--wheel", sources, work_dir / "wheel", timestamp)
        shutil.copyfile(wheel, folder / wheel.name)
    if (ROOT / "build" / "sbom.json").exists():
        shutil.copyfile(ROOT / "build" / "sbom.json", folder / "sbom.json")
    (folder / "SHA256SUMS").write_text(digests(folder), encoding="ascii")


def _set_manual_url(module: Path, url: str) -> None:
    module.write_text(module.read_text("utf-8").replace('MANUAL_URL = ""', f"MANUAL_URL = {url!r}"), "utf-8")


def make_links_absolute(text: str, repository_url: str, commit: str) -> str:
    """Rewrite relative links and images as URLs of the files at `commit`."""
    base = repository_url.rstrip("/")
    with_image_urls = re.sub(r"(!\[[^\]]*\]\()(?![a-z]+:|#)([^)]*)\)", rf"\g<1>{base}/raw/{commit}/\g<2>)", text)
    return re.sub(r"(\]\()(?![a-z]+:|#)([^)]*)\)", rf"\g<1>{base}/blob/{commit}/\g<2>)", with_image_urls)


def digests(folder: Path) -> str:
    """List the directory's checksums in sha256sum format."""
    files = sorted(path for path in folder.iterdir() if path.name not in {"SHA256SUMS", "SHA256SUMS.sig"})
    return "".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in files)


def _run_git(*args: str) -> bytes:
    return subprocess.run(["git", "-C", str(ROOT), *args], check=True, capture_output=True).stdout  # noqa: S607


def _extract(archive: bytes, folder: Path) -> Path:
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        tar.extractall(folder, filter="data")
    return folder


def _build(kind: str, sources: Path, folder: Path, timestamp: int) -> list[Path]:
    args = (kind, "--no-isolation", "--skip-dependency-check", "--outdir", str(folder), str(sources))
    subprocess.run(
        [sys.executable, "-I", "-m", "build", *args],
        check=True,
        stdout=subprocess.DEVNULL,
        cwd=folder.parent,
        env={**os.environ, "SOURCE_DATE_EPOCH": str(timestamp)},
    )
    return list(folder.iterdir())


def _restore_symlinks(tree: Path, unpacked: Path) -> None:
    """Give the source archive the repository's layout. setuptools cannot pack a symlink."""
    for link in (tree / _PACKAGE).iterdir():
        if link.is_symlink():
            (unpacked / _PACKAGE / link.name).symlink_to(link.readlink())


def pack_reproducibly(directory: Path, target: Path, timestamp: int) -> Path:
    """Pack a directory with sorted members and no machine-specific metadata."""

    def normalize(info: tarfile.TarInfo) -> tarfile.TarInfo:
        member = tarfile.TarInfo(info.name)
        member.type, member.linkname = info.type, info.linkname
        member.size, member.mtime = info.size, timestamp
        member.mode = 0o755 if info.mode & 0o100 else 0o644
        return member

    with (
        target.open("wb") as raw,
        gzip.GzipFile(filename="", fileobj=raw, mode="wb", mtime=timestamp) as compressed,
        tarfile.open(fileobj=compressed, mode="w", format=tarfile.PAX_FORMAT) as archive,
    ):
        archive.add(directory, arcname=directory.name, filter=normalize)  # `add` sorts each directory.
    return target


if __name__ == "__main__":
    main(Path(sys.argv[1]), *sys.argv[2:])
