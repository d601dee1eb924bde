"""Report problems with the content of a SHA256SUMS file."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.sources.registry.package_names import FileKind, Spelling
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import decisive
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_SHOWN: Final = 5


def sums_problems(listed: SignedSums, *, conflicts: frozenset[str], source: str) -> Iterator[Problem]:
    """Report one file's problems. `conflicts` are the file names that have several hashes."""
    for code, severity, message, hint in _problems(listed, conflicts):
        yield Problem(code=code, severity=severity, message=message, hint=hint, source=source)


def unsigned_problems(lists: Sequence[SignedSums], *, source: str) -> Iterator[Problem]:
    """Report unsigned checksums files that add hashes to a signed release."""
    authoritative = decisive(lists)
    authoritative_hashes = frozenset().union(*(candidate.hashes for candidate in authoritative))
    for checksums in lists:
        extra_count = len(checksums.hashes - authoritative_hashes)
        if extra_count and not checksums.refused and not any(checksums is candidate for candidate in authoritative):
            yield Problem(
                code=ProblemCode.SUMS_UNSIGNED_BESIDE_SIGNED,
                severity=Severity.ERROR,
                message=f"the registry also serves an unsigned {checksums.document.name} with {extra_count} "
                f"{'hash' if extra_count == 1 else 'hashes'} missing from the signed one for {checksums.release}",
                hint="contact the registry's administrator. Lockwarden ignores these hashes, but `init` may "
                "accept them",
                source=source,
            )


_Told = tuple[ProblemCode, Severity, str, str]


def _problems(listed: SignedSums, conflicts: frozenset[str]) -> Iterator[_Told]:
    yield from _conflicts(listed, conflicts)
    yield from _release(listed)
    yield from _spellings(listed)
    yield from _unreadable(listed)
    yield from _markers(listed)


def _conflicts(listed: SignedSums, conflicts: frozenset[str]) -> Iterator[_Told]:
    names = sorted({line.file_name for line in listed.sums.lines if line.file_name in conflicts})
    for name in names[:_SHOWN]:
        lines = [line.number for line in listed.sums.lines if line.file_name == name]
        yield (
            ProblemCode.SUMS_CONFLICT,
            Severity.ERROR,
            (
                f"the registry lists conflicting checksums for {_short(name)} ({listed.document.name}, "
                f"{_lines(lines)}), so none is accepted"
            ),
            "ask the registry's administrator which is correct. `init` uses the first",
        )
    if len(names) > _SHOWN:
        yield (
            ProblemCode.SUMS_CONFLICT,
            Severity.ERROR,
            f"{len(names) - _SHOWN} more files in {listed.document.name} have conflicting checksums",
            "",
        )


def _release(listed: SignedSums) -> Iterator[_Told]:
    """Check that the file names belong to the requested release."""
    name = listed.document.name
    if listed.misplaced:
        foreign = _of_kind(listed, FileKind.FOREIGN_PACKAGE) or _of_kind(listed, FileKind.FOREIGN)
        yield (
            ProblemCode.SUMS_OF_ANOTHER_RELEASE,
            Severity.ERROR,
            (
                f"{name} has no packages for {listed.release} and appears to belong to "
                f"{listed.other_releases}. It lists {_names(foreign)}"
            ),
            "do not use this release. The registry is serving the checksums of another provider or version",
        )
        return
    if listed.says_nothing:
        yield (
            ProblemCode.SUMS_OF_NO_RELEASE,
            Severity.WARNING,
            (
                f"the file names in {name} do not identify the release as {listed.release}: "
                f"{_names(line.file_name for line in listed.sums.lines)}"
            ),
            (
                "ask the publisher to name packages `terraform-provider-TYPE_VERSION_OS_ARCH.zip`. These "
                "checksums could belong to another release"
            ),
        )
    if packages := _of_kind(listed, FileKind.FOREIGN_PACKAGE):
        yield (
            ProblemCode.SUMS_FOREIGN_FILES,
            Severity.WARNING,
            f"{name} for {listed.release} also lists packages of other providers or versions: {_names(packages)}",
            "ask the publisher why they are listed. `init` records these hashes, but Lockwarden does not accept them",
        )
    if others := _of_kind(listed, FileKind.FOREIGN):
        yield (
            ProblemCode.SUMS_FOREIGN_FILES,
            Severity.WARNING,
            f"{name} for {listed.release} also lists files of other providers or versions: {_names(others)}",
            "ask the publisher why they are listed. `init` also records these hashes",
        )


def _of_kind(listed: SignedSums, kind: FileKind) -> list[str]:
    return [line.file_name for line in listed.sums.lines if listed.label(line).kind is kind]


def _spellings(listed: SignedSums) -> Iterator[_Told]:
    """Report non-standard and ambiguous file names."""
    names_by_style: dict[Spelling, list[str]] = {Spelling.OTHER: [], Spelling.AMBIGUOUS: []}
    for line in listed.sums.lines:
        if (style := listed.label(line).spelling) in names_by_style:
            names_by_style[style].append(line.file_name)
    if names := names_by_style[Spelling.OTHER]:
        yield (
            ProblemCode.SUMS_RELEASE_SPELLED_OTHERWISE,
            Severity.NOTE,
            f"{listed.document.name} uses non-standard file names for {listed.release}: {_names(names)}",
            "",
        )
    if names := names_by_style[Spelling.AMBIGUOUS]:
        yield (
            ProblemCode.SUMS_RELEASE_AMBIGUOUS,
            Severity.WARNING,
            (
                f"{listed.document.name} for {listed.release} has file names that could belong to another "
                f"version: {_names(names)}"
            ),
            "compare with the publisher's release. Some hosting sites replace “+” with “.” in file names",
        )


def _unreadable(listed: SignedSums) -> Iterator[_Told]:
    sums, name = listed.sums, listed.document.name
    format_hint = (
        "ask the publisher to list only a checksum and a file name on each line. Terraform and OpenTofu discard "
        "the whole file otherwise"
    )
    if sums.web_page:
        yield (
            ProblemCode.SUMS_BAD_LINE,
            Severity.WARNING,
            f"{name} is a web page (HTML), not a checksums file",
            "check whether a proxy or login page is intercepting the request",
        )
        return
    if sums.bad_lines:
        details = "; ".join(f"line {bad.number} {bad.reason}" for bad in sums.bad_lines[:_SHOWN])
        more = f"; and {len(sums.bad_lines) - _SHOWN} more" if len(sums.bad_lines) > _SHOWN else ""
        yield (
            ProblemCode.SUMS_BAD_LINE,
            Severity.WARNING,
            f"{name} has malformed lines: {details}{more}",
            format_hint,
        )
    if sums.byte_order_mark:
        yield (ProblemCode.SUMS_BYTE_ORDER_MARK, Severity.WARNING, f"{name} starts with a byte order mark", format_hint)
    if sums.crash_line is not None:
        yield (
            ProblemCode.SUMS_EMPTY_LINE,
            Severity.WARNING,
            f"line {sums.crash_line} of {name} is blank, which crashes Terraform and OpenTofu",
            "ask the publisher to remove the blank lines",
        )


def _markers(listed: SignedSums) -> Iterator[_Told]:
    sums, name = listed.sums, listed.document.name
    starred = [line for line in sums.lines if line.starred]
    if starred:
        yield (
            ProblemCode.SUMS_BINARY_MARKER,
            Severity.WARNING,
            (
                f"{name} has an asterisk before some file names, so `init` cannot find their checksums and "
                f"rejects them: {_names(line.file_name for line in starred)}"
            ),
            "ask the publisher to run `sha256sum` without `-b`",
        )
    if sums.extra_words:
        yield (
            ProblemCode.SUMS_EXTRA_WORDS,
            Severity.NOTE,
            f"ignoring extra text after the file name on {_lines(sums.extra_words)} of {name}",
            "",
        )


def _lines(numbers: Iterable[int]) -> str:
    all_numbers = list(numbers)
    formatted = ", ".join(str(number) for number in all_numbers[:_SHOWN])
    return f"{'line' if len(all_numbers) == 1 else 'lines'} {formatted}{', …' if len(all_numbers) > _SHOWN else ''}"


def _names(names: Iterable[str]) -> str:
    unique = list(dict.fromkeys(names))
    formatted = ", ".join(_short(name) for name in unique[:_SHOWN])
    return f"{formatted}{f' and {len(unique) - _SHOWN} more' if len(unique) > _SHOWN else ''}"


def _short(name: str) -> str:
    return name if len(name) <= 120 else f"{name[:120]}…"
