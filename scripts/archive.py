"""Manage the test data archives, tests/conformance/world.txt and fuzz/corpus.txt.

archive.py list ARCHIVE              list files and their sizes
archive.py folders ARCHIVE           list top-level directories
archive.py check ARCHIVE             check that the archive is in the format that `pack` writes
archive.py unpack ARCHIVE DIRECTORY  extract the files
archive.py pack ARCHIVE DIRECTORY    create the archive from a directory
archive.py add ARCHIVE NAME FILE...  add files, such as fuzzer findings, under the directory NAME
"""

import sys
from collections.abc import Iterable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests"))

from servers.packed import contents, flaws, pack, packable, unpack


def main(command: str, archive: Path, *args: str) -> int:
    """Run a command. Return 1 if `check` finds a problem."""
    match command, args:
        case "list", ():
            _print_lines(f"{len(content):>8}  {name}" for name, content in contents(archive).items())
        case "folders", ():
            _print_lines(sorted({name.partition("/")[0] for name in contents(archive)}))
        case "check", ():
            problems = flaws(archive)
            _print_lines(problems)
            return 1 if problems else 0
        case "unpack", (folder,):
            Path(folder).mkdir(parents=True, exist_ok=True)
            unpack(archive, Path(folder))
        case "pack", (folder,):
            root = Path(folder)
            pack(
                archive,
                {path.relative_to(root).as_posix(): _read_file(path) for path in root.rglob("*") if path.is_file()},
            )
        case "add", (name, *files):
            pack(archive, packable(archive) | {f"{name}/{Path(file).name}": _read_file(Path(file)) for file in files})
        case _:
            sys.exit(__doc__)
    return 0


def _read_file(path: Path) -> tuple[int, bytes]:
    return path.stat().st_mode, path.read_bytes()


def _print_lines(lines: Iterable[str]) -> None:
    for line in lines:
        sys.stdout.write(f"{line}\n")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1], Path(sys.argv[2]), *sys.argv[3:]))
