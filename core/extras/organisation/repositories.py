"""Find repositories from directories, glob patterns and list files.

A directory of clones is untrusted: symlinks are reported but not followed, and clones are not searched for nested
repositories.
"""

import glob
import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.system.walking import points_to_directory
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.encoding import decode_text
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.git.clones import is_clone
from lockwarden.core.workspace.layout.roots import resolve_path

MAX_BYTES: Final = 4 * 1024 * 1024
_CONTROL: Final = re.compile(r"[\x00-\x1f\x7f]")
_COMMENT: Final = re.compile(r"(?:^|\s)#.*")
_REVISION: Final = re.compile(r"@(?!\{)")
_SYNTAX_HINT: Final = (
    "list one repository per line, such as `payments` or `payments@refs/heads/main`. Comments start with #"
)


class ListedRepository(Struct, frozen=True, kw_only=True):
    name: str
    revision: str
    line: int


def split_revision(text: str) -> tuple[str, str]:
    """Split `NAME@REVISION` at the last separator. The revision may be empty.

    The `@` in `main@{yesterday}` is not a separator. For a name that contains `@`, append another: `team@work@`.
    """
    separators = [match.start() for match in _REVISION.finditer(text)]
    return (text, "") if not separators else (text[: separators[-1]], text[separators[-1] + 1 :])


def read_repository_list(path: Path, *, name: str) -> tuple[ListedRepository, ...]:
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
            f"cannot read the repository list {name}: {describe_os_error(error)}",
            hint="correct the path, or make the file readable",
        ) from error
    if len(data) > MAX_BYTES:
        raise InputError(f"the repository list {name} is larger than the limit of {MAX_BYTES} bytes", hint=_SYNTAX_HINT)
    try:
        text = decode_text(data)
    except UnicodeDecodeError as error:
        raise InputError(f"the repository list {name} is not UTF-8", hint="save the file as UTF-8") from error
    repositories = tuple(_parse_list(name, text))
    if not repositories:
        raise InputError(f"the repository list {name} is empty", hint=_SYNTAX_HINT)
    return repositories


def _parse_list(list_name: str, text: str) -> list[ListedRepository]:
    repositories = []
    for number, raw_line in enumerate(text.split("\n"), start=1):
        line = _COMMENT.sub("", raw_line).strip()
        if not line:
            continue
        name, revision = split_revision(line)
        if not name or _CONTROL.search(line):
            raise InputError(
                f"{list_name}:{number}: “{escape_controls(line)}” is not a valid repository name", hint=_SYNTAX_HINT
            )
        repositories.append(ListedRepository(name=name.rstrip(), revision=revision.lstrip(), line=number))
    return repositories


MAX_REPOSITORIES: Final = 20_000
_MAX_DIRECTORIES: Final = 200_000
_MAX_DEPTH: Final = 8
"""Allows nested layouts such as HOST/TEAM/NAME."""
_BARE: Final = ".git"


class RepositoryRef(Struct, frozen=True, kw_only=True):
    """A repository and revision to audit, or the reason it could not be found."""

    name: str
    raw_path: str
    """The path as typed or discovered. Distinguishes repositories with the same name."""
    directory: Path | None
    """The resolved absolute path, or None if there is nothing to read."""
    revision: str = ""
    """The requested revision. Empty for HEAD."""
    problem: Problem | None = None


def find_repositories(
    arguments: Iterable[str], *, directory: Path, clones: Path | None = None
) -> tuple[RepositoryRef, ...]:
    """Expand arguments into distinct repositories, in input order.

    An argument is a repository (optionally with `@REVISION`), a directory of clones, a glob or a list file. Names in a
    list are relative to `clones`, or else to the list's directory. A returned directory may still be an invalid
    repository.

    Raises InputError for an unreadable list, a glob without matches or an exceeded limit.
    """
    refs: dict[tuple[Path | str, str], RepositoryRef] = {}
    for argument in arguments:
        for ref in _expand_argument(argument, directory, clones):
            refs.setdefault((ref.directory or ref.raw_path, ref.revision), ref)
            if len(refs) > MAX_REPOSITORIES:
                raise InputError(
                    f"too many repositories (the limit is {MAX_REPOSITORIES})", hint="audit fewer repositories per run"
                )
    return _disambiguate(tuple(refs.values()))


def _expand_argument(argument: str, directory: Path, clones: Path | None) -> Iterator[RepositoryRef]:
    path = _make_absolute(argument, directory)
    if is_directory(path):
        yield from _expand_directory(path, argument)
    elif os.path.exists(path):  # noqa: PTH110 - the method raises
        start = path.parent if clones is None else clones
        for repository in read_repository_list(path, name=argument):
            yield _resolve_name(repository.name, start, repository.revision, origin=f"{argument}:{repository.line}")
    elif glob.has_magic(argument):
        hits = sorted(glob.glob(argument, root_dir=directory))  # noqa: PTH207
        if not hits:
            raise InputError(
                f"“{argument}” did not match any paths",
                hint="pass a directory that contains Git clones, or a file that lists repositories",
            )
        for hit in hits:
            yield from _expand_match(hit, argument, directory)
    else:
        name, revision = split_revision(argument)
        yield _resolve_name(name, directory, revision, origin="")


def _make_absolute(name: str, directory: Path) -> Path:
    if not name or "\0" in name:
        raise InputError(
            "empty or invalid repository path",
            hint="pass a directory that contains Git clones, or a file that lists repositories",
        )
    return directory / name


def _resolve_name(name: str, start: Path, revision: str, *, origin: str) -> RepositoryRef:
    """Resolve an explicitly named repository. Symlinks are followed, because the operator chose the path."""
    path = _make_absolute(name, start)
    if not is_directory(path) and path.name and is_directory(path.with_name(f"{path.name}{_BARE}")):
        path = path.with_name(f"{path.name}{_BARE}")
    normalized = os.path.normpath(name)
    ref = RepositoryRef(name=normalized, raw_path=str(path), directory=None, revision=revision)
    location = f" ({origin})" if origin else ""
    if not is_directory(path):
        hint = "clone the repository or correct its name"
        return _attach_problem(ref, ProblemCode.REPOSITORY_MISSING, f"directory {path} does not exist{location}", hint)
    if not is_clone(path):
        hint = "clone the repository to that path, or correct its name"
        return _attach_problem(ref, ProblemCode.REPOSITORY_MISSING, f"{path} is not a Git repository{location}", hint)
    return replace(ref, directory=resolve_path(path))


def _expand_directory(path: Path, argument: str) -> Iterator[RepositoryRef]:
    if is_clone(path):
        name = os.path.normpath(argument)
        yield RepositoryRef(
            name=path.resolve().name if name == os.curdir else name, raw_path=argument, directory=resolve_path(path)
        )
        return
    has_results = False
    for ref in _walk_clones(path, argument):
        has_results = True
        yield ref
    if not has_results:
        ref = RepositoryRef(name=os.path.normpath(argument), raw_path=argument, directory=None)
        hint = "pass a directory that contains Git clones, or a file that lists repositories"
        yield _attach_problem(
            ref, ProblemCode.REPOSITORY_MISSING, f"no Git repository found in {path} or its subdirectories", hint
        )


def _walk_clones(top: Path, argument: str) -> Iterator[RepositoryRef]:
    stack: list[tuple[Path, int]] = [(top, 0)]
    seen = 0
    while stack:
        directory, depth = stack.pop()
        seen += 1
        name = directory.relative_to(top).as_posix()
        ref = RepositoryRef(name=name, raw_path=os.path.join(argument, name), directory=None)  # noqa: PTH118
        if seen > _MAX_DIRECTORIES:
            raise InputError(
                f"{top} has more than {_MAX_DIRECTORIES} directories, too many to search for repositories",
                hint="pass only the directories that contain clones",
            )
        try:
            with os.scandir(directory) as entries:
                children = sorted(entries, key=lambda entry: entry.name)
        except OSError as error:
            message = f"cannot list {directory}: {error.strerror or error}"
            yield _attach_problem(
                ref, ProblemCode.REPOSITORY_UNREADABLE, message, "make the directory readable by the current user"
            )
            continue
        subdirectories = []
        for entry in children:
            path = directory / entry.name
            relative = path.relative_to(top).as_posix()
            child_ref = replace(ref, name=relative, raw_path=os.path.join(argument, relative))  # noqa: PTH118
            if entry.is_symlink():
                if points_to_directory(entry):
                    yield _skip_symlink(child_ref, path)
            elif entry.is_dir(follow_symlinks=False):
                if is_clone(path):
                    yield replace(child_ref, directory=resolve_path(path))
                elif depth < _MAX_DEPTH:
                    subdirectories.append((path, depth + 1))
        stack += reversed(subdirectories)


def _expand_match(hit: str, pattern: str, directory: Path) -> Iterator[RepositoryRef]:
    """Expand a glob match. Symlinks are followed only before the first wildcard, where the operator chose the path."""
    path = _make_absolute(hit, directory)
    if not is_directory(path):
        return
    first = next(index for index, part in enumerate(Path(pattern).parts) if glob.has_magic(part))
    parts = Path(hit).parts
    for end in range(first + 1, len(parts) + 1):
        prefix = str(Path(*parts[:end]))
        if os.path.islink(directory / prefix):  # noqa: PTH114 - the method raises
            ref = RepositoryRef(name=os.path.normpath(prefix), raw_path=prefix, directory=None)
            yield _skip_symlink(ref, directory / prefix)
            return
    yield from _expand_directory(path, hit)


def _skip_symlink(ref: RepositoryRef, path: Path) -> RepositoryRef:
    message = f"skipped symlink {path}"
    hint = "to audit the symlink's target, pass that path explicitly"
    return _attach_problem(ref, ProblemCode.REPOSITORY_IS_A_LINK, message, hint, severity=Severity.NOTE)


def _attach_problem(
    ref: RepositoryRef, code: ProblemCode, message: str, hint: str, severity: Severity = Severity.ERROR
) -> RepositoryRef:
    return replace(ref, problem=Problem(code=code, severity=severity, message=message, hint=hint))


def _disambiguate(refs: tuple[RepositoryRef, ...]) -> tuple[RepositoryRef, ...]:
    """Use paths as names for different repositories that share a name."""
    for get_name in (_get_raw_path, _get_real_path):
        directories: defaultdict[str, set[str]] = defaultdict(set)
        for ref in refs:
            directories[ref.name].add(_get_real_path(ref))
        refs = tuple(replace(ref, name=get_name(ref)) if len(directories[ref.name]) > 1 else ref for ref in refs)
    return refs


def _get_raw_path(ref: RepositoryRef) -> str:
    return ref.raw_path


def _get_real_path(ref: RepositoryRef) -> str:
    return str(ref.directory or ref.raw_path)
