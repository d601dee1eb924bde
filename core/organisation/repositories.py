"""Find repositories from directories, glob patterns and list files.

A directory of clones is untrusted: symlinks are reported but not followed, and clones are not searched for nested
repositories.
"""

from __future__ import annotations

import glob
import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.git.clones import is_clone
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.organisation.reports.result import RepositoryProblem
from lockwarden.core.system.atomic_writing import reason_of
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.printable import reveal
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.text_encoding import decode_text

MAX_BYTES: Final = 4 * 1024 * 1024
_CONTROL: Final = re.compile(r"[\x00-\x1f\x7f]")
_COMMENT: Final = re.compile(r"(?:^|\s)#.*")
_REVISION: Final = re.compile(r"@(?!\{)")
_FORM: Final = "list one repository per line, such as `payments` or `payments@refs/heads/main`. Comments start with #"


class ListedRepository(Struct, frozen=True, kw_only=True):
    """One line of a list."""

    name: str
    revision: str
    line: int


def split_revision(text: str) -> tuple[str, str]:
    """Split `NAME@REVISION` at the last separator. The revision may be empty.

    The `@` in `main@{yesterday}` is not a separator. For a name that contains `@`, append another: `team@work@`.
    """
    separators = [match.start() for match in _REVISION.finditer(text)]
    return (text, "") if not separators else (text[: separators[-1]], text[separators[-1] + 1 :])


def read_list(path: Path, *, name: str) -> tuple[ListedRepository, ...]:
    """Read a list file, using `name` in errors. Raises InputError if it is unreadable or empty."""
    if path.name == LOCK_FILE_NAME:
        raise InputError(
            f"{name} is a lock file, not a list of repositories", hint="use `lockwarden check` for lock files"
        )
    try:
        with path.open("rb") as file:
            data = file.read(MAX_BYTES + 1)
    except OSError as error:
        raise InputError(
            f"cannot read the repository list {name}: {reason_of(error)}", hint="check its path and permissions"
        ) from error
    if len(data) > MAX_BYTES:
        raise InputError(f"the list {name} is larger than the limit of {MAX_BYTES} bytes", hint=_FORM)
    try:
        text = decode_text(data)
    except UnicodeDecodeError as error:
        raise InputError(f"the list {name} is not UTF-8", hint="save the file as UTF-8") from error
    repositories = tuple(_lines(name, text))
    if not repositories:
        raise InputError(f"the repository list {name} is empty", hint=_FORM)
    return repositories


def _lines(list_name: str, text: str) -> list[ListedRepository]:
    repositories = []
    for number, raw_line in enumerate(text.split("\n"), start=1):
        line = _COMMENT.sub("", raw_line).strip()
        if not line:
            continue
        name, revision = split_revision(line)
        if not name or _CONTROL.search(line):
            raise InputError(f"{list_name}:{number}: “{reveal(line)}” is not a valid repository name", hint=_FORM)
        repositories.append(ListedRepository(name=name.rstrip(), revision=revision.lstrip(), line=number))
    return repositories


MOST_REPOSITORIES: Final = 20_000
_MOST_FOLDERS: Final = 200_000
_DEPTH: Final = 8
"""Allows nested layouts such as HOST/TEAM/NAME."""
_BARE: Final = ".git"


class RepositoryRef(Struct, frozen=True, kw_only=True):
    """A repository and revision to audit, or the reason it could not be found."""

    name: str
    written: str
    """The path as typed or discovered. Distinguishes repositories with the same name."""
    folder: Path | None
    """The resolved absolute path, or None if there is nothing to read."""
    revision: str = ""
    """The requested revision. Empty for HEAD."""
    problem: RepositoryProblem | None = None


def places_of(words: Iterable[str], *, directory: Path, clones: Path | None = None) -> tuple[RepositoryRef, ...]:
    """Expand arguments into distinct repositories, in input order.

    An argument is a repository (optionally with `@REVISION`), a directory of clones, a glob or a list file. Names in a
    list are relative to `clones`, or else to the list's directory. A returned directory may still be an invalid
    repository.

    Raises InputError for an unreadable list, a glob without matches or an exceeded limit.
    """
    refs: dict[tuple[Path | str, str], RepositoryRef] = {}
    for argument in words:
        for ref in _of_word(argument, directory, clones):
            refs.setdefault((ref.folder or ref.written, ref.revision), ref)
            if len(refs) > MOST_REPOSITORIES:
                raise InputError(
                    f"too many repositories (the limit is {MOST_REPOSITORIES})",
                    hint="audit fewer repositories per run",
                )
    return _told_apart(tuple(refs.values()))


def _of_word(word: str, directory: Path, clones: Path | None) -> Iterator[RepositoryRef]:
    path = _absolute(word, directory)
    if _is_folder(path):
        yield from _of_folder(path, word)
    elif os.path.exists(path):  # noqa: PTH110 - the method raises
        start = path.parent if clones is None else clones
        for repository in read_list(path, name=word):
            yield _named(repository.name, start, repository.revision, origin=f"{word}:{repository.line}")
    elif glob.has_magic(word):
        hits = sorted(glob.glob(word, root_dir=directory))  # noqa: PTH207
        if not hits:
            raise InputError(
                f"“{word}” did not match any paths", hint="pass a directory of clones or a list of repositories"
            )
        for hit in hits:
            yield from _hit(hit, word, directory)
    else:
        name, revision = split_revision(word)
        yield _named(name, directory, revision, origin="")


def _absolute(word: str, directory: Path) -> Path:
    if not word or "\0" in word:
        raise InputError(
            "empty or invalid repository path", hint="pass a directory of clones or a list of repositories"
        )
    return directory / word


def _named(name: str, start: Path, revision: str, *, origin: str) -> RepositoryRef:
    """Resolve an explicitly named repository. Symlinks are followed, because the operator chose the path."""
    path = _absolute(name, start)
    if not _is_folder(path) and path.name and _is_folder(path.with_name(f"{path.name}{_BARE}")):
        path = path.with_name(f"{path.name}{_BARE}")
    normalized = os.path.normpath(name)
    ref = RepositoryRef(name=normalized, written=str(path), folder=None, revision=revision)
    location = f" ({origin})" if origin else ""
    if not _is_folder(path):
        hint = "clone the repository or correct its name"
        return _refused(ref, ProblemCode.REPOSITORY_MISSING, f"directory {path} does not exist{location}", hint)
    if not is_clone(path):
        hint = "clone the repository there or correct its name"
        return _refused(ref, ProblemCode.REPOSITORY_MISSING, f"{path} is not a Git repository{location}", hint)
    return replace(ref, folder=_real(path))


def _of_folder(path: Path, word: str) -> Iterator[RepositoryRef]:
    if is_clone(path):
        name = os.path.normpath(word)
        yield RepositoryRef(name=path.resolve().name if name == os.curdir else name, written=word, folder=_real(path))
        return
    has_results = False
    for ref in _below(path, word):
        has_results = True
        yield ref
    if not has_results:
        ref = RepositoryRef(name=os.path.normpath(word), written=word, folder=None)
        hint = "pass a directory of clones or a list of repositories"
        yield _refused(
            ref, ProblemCode.REPOSITORY_MISSING, f"no Git repository found in {path} or its subdirectories", hint
        )


def _below(top: Path, word: str) -> Iterator[RepositoryRef]:
    stack: list[tuple[Path, int]] = [(top, 0)]
    seen = 0
    while stack:
        directory, depth = stack.pop()
        seen += 1
        name = directory.relative_to(top).as_posix()
        ref = RepositoryRef(name=name, written=os.path.join(word, name), folder=None)  # noqa: PTH118
        if seen > _MOST_FOLDERS:
            raise InputError(
                f"{top} has more than {_MOST_FOLDERS} directories", hint="pass only the directories that contain clones"
            )
        try:
            with os.scandir(directory) as entries:
                children = sorted(entries, key=lambda entry: entry.name)
        except OSError as error:
            message = f"cannot list {directory}: {error.strerror or error}"
            yield _refused(ref, ProblemCode.REPOSITORY_UNREADABLE, message, "check the directory's permissions")
            continue
        subdirectories = []
        for entry in children:
            path = directory / entry.name
            relative = path.relative_to(top).as_posix()
            child_ref = replace(ref, name=relative, written=os.path.join(word, relative))  # noqa: PTH118
            if entry.is_symlink():
                if _leads_to_folder(entry):
                    yield _link(child_ref, path)
            elif entry.is_dir(follow_symlinks=False):
                if is_clone(path):
                    yield replace(child_ref, folder=_real(path))
                elif depth < _DEPTH:
                    subdirectories.append((path, depth + 1))
        stack += reversed(subdirectories)


def _hit(hit: str, pattern: str, directory: Path) -> Iterator[RepositoryRef]:
    """Expand a glob match. Symlinks are followed only before the first wildcard, where the operator chose the path."""
    path = _absolute(hit, directory)
    if not _is_folder(path):
        return
    first = next(index for index, part in enumerate(Path(pattern).parts) if glob.has_magic(part))
    parts = Path(hit).parts
    for end in range(first + 1, len(parts) + 1):
        prefix = str(Path(*parts[:end]))
        if os.path.islink(directory / prefix):  # noqa: PTH114 - the method raises
            ref = RepositoryRef(name=os.path.normpath(prefix), written=prefix, folder=None)
            yield _link(ref, directory / prefix)
            return
    yield from _of_folder(path, hit)


def _link(place: RepositoryRef, path: Path) -> RepositoryRef:
    message = f"skipped symlink {path}"
    hint = "to audit its target, pass that path explicitly"
    return _refused(place, ProblemCode.REPOSITORY_IS_A_LINK, message, hint, severity=Severity.NOTE)


def _leads_to_folder(link: os.DirEntry[str]) -> bool:
    try:
        return link.is_dir()
    except OSError:
        return False  # A symlink loop or an inaccessible target.


def _refused(
    place: RepositoryRef, code: ProblemCode, message: str, hint: str, severity: Severity = Severity.ERROR
) -> RepositoryRef:
    return replace(place, problem=RepositoryProblem(code=code, severity=severity, message=message, hint=hint))


def _is_folder(path: Path) -> bool:
    return os.path.isdir(path)  # noqa: PTH112 - the method raises


def _real(path: Path) -> Path:
    return Path(os.path.realpath(path))


def _told_apart(places: tuple[RepositoryRef, ...]) -> tuple[RepositoryRef, ...]:
    """Use paths as names for different repositories that share a name."""
    for get_name in (_as_written, _by_folder):
        directories: defaultdict[str, set[str]] = defaultdict(set)
        for ref in places:
            directories[ref.name].add(_by_folder(ref))
        places = tuple(replace(ref, name=get_name(ref)) if len(directories[ref.name]) > 1 else ref for ref in places)
    return places


def _as_written(place: RepositoryRef) -> str:
    return place.written


def _by_folder(place: RepositoryRef) -> str:
    return str(place.folder or place.written)
