"""Report problems with the content of a SHA256SUMS file."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from lockwarden.core.sources.registry.package_names import FileKind, NameStyle
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import select_authoritative_sums
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import UnblockHost
from lockwarden.core.values.urls.parsing import get_url_host, parse_http_url

_MAX_EXAMPLES: Final = 5


def find_sums_problems(checksums: SignedSums, *, conflicts: frozenset[str], source: str) -> Iterator[Problem]:
    """Report one file's problems. `conflicts` are the file names that have several hashes."""
    for code, severity, message, hint in _iter_problems(checksums, conflicts):
        yield Problem(code=code, severity=severity, message=message, hint=hint, source=source)


def find_unsigned_sums_problems(lists: Sequence[SignedSums], *, source: str) -> Iterator[Problem]:
    """Report unsigned checksums files that add hashes to a signed release."""
    authoritative = select_authoritative_sums(lists)
    authoritative_hashes = frozenset().union(*(candidate.hashes for candidate in authoritative))
    for checksums in lists:
        extra_count = len(checksums.hashes - authoritative_hashes)
        if extra_count and not checksums.rejection and not any(checksums is candidate for candidate in authoritative):
            yield Problem(
                code=ProblemCode.SUMS_UNSIGNED_BESIDE_SIGNED,
                severity=Severity.ERROR,
                message=f"the registry serves both a signed and an unsigned {checksums.document.name} for "
                f"{checksums.release}. The unsigned file has {extra_count} extra "
                f"{'hash' if extra_count == 1 else 'hashes'}",
                hint="ask the registry's administrator to serve only the signed SHA256SUMS. Lockwarden ignores "
                "the unsigned hashes, but `init` may accept them",
                source=source,
            )


_ProblemFields = tuple[ProblemCode, Severity, str, str]


def _iter_problems(checksums: SignedSums, conflicts: frozenset[str]) -> Iterator[_ProblemFields]:
    yield from _check_conflicts(checksums, conflicts)
    yield from _check_release(checksums)
    yield from _check_name_styles(checksums)
    yield from _check_syntax(checksums)
    yield from _check_markers(checksums)


def _check_conflicts(checksums: SignedSums, conflicts: frozenset[str]) -> Iterator[_ProblemFields]:
    names = sorted({line.file_name for line in checksums.sums.lines if line.file_name in conflicts})
    for name in names[:_MAX_EXAMPLES]:
        lines = [line.number for line in checksums.sums.lines if line.file_name == name]
        yield (
            ProblemCode.SUMS_CONFLICT,
            Severity.ERROR,
            (
                f"the registry lists conflicting checksums for {_truncate(name)} ({checksums.document.name}, "
                f"{_format_lines(lines)}), so none is accepted"
            ),
            "ask the registry's administrator which checksum is correct. `init` uses the first one listed",
        )
    if len(names) > _MAX_EXAMPLES:
        yield (
            ProblemCode.SUMS_CONFLICT,
            Severity.ERROR,
            (
                f"{checksums.document.name} has more files with conflicting checksums than are listed here "
                f"({len(names) - _MAX_EXAMPLES} not shown)"
            ),
            "",
        )


def _check_release(checksums: SignedSums) -> Iterator[_ProblemFields]:
    """Check that the file names belong to the requested release."""
    name = checksums.document.name
    if checksums.release_mismatch:
        foreign = _select_names(checksums, FileKind.FOREIGN_PACKAGE) or _select_names(checksums, FileKind.FOREIGN)
        yield (
            ProblemCode.SUMS_OF_ANOTHER_RELEASE,
            Severity.ERROR,
            (
                f"{name} has no packages for {checksums.release} and appears to belong to "
                f"{checksums.other_releases}. It lists {_format_names(foreign)}"
            ),
            "do not use this release. The registry is serving the checksums of another provider or version",
        )
        return
    if checksums.has_no_release_names:
        yield (
            ProblemCode.SUMS_OF_NO_RELEASE,
            Severity.WARNING,
            (
                f"{name} could belong to another release, because its file names do not identify "
                f"{checksums.release}: {_format_names(line.file_name for line in checksums.sums.lines)}"
            ),
            "ask the publisher to name packages `terraform-provider-TYPE_VERSION_OS_ARCH.zip`",
        )
    if packages := _select_names(checksums, FileKind.FOREIGN_PACKAGE):
        yield (
            ProblemCode.SUMS_FOREIGN_FILES,
            Severity.WARNING,
            (
                f"{name} for {checksums.release} also lists packages of other providers "
                f"or versions: {_format_names(packages)}"
            ),
            (
                "ask the publisher why SHA256SUMS lists packages of other releases. `init` adds their "
                "hashes to the lock file, but Lockwarden does not accept them"
            ),
        )
    if others := _select_names(checksums, FileKind.FOREIGN):
        yield (
            ProblemCode.SUMS_FOREIGN_FILES,
            Severity.WARNING,
            f"{name} for {checksums.release} also lists files of other providers or versions: {_format_names(others)}",
            (
                "ask the publisher why SHA256SUMS lists files of other releases. `init` adds their hashes to "
                "the lock file too"
            ),
        )


def _select_names(checksums: SignedSums, kind: FileKind) -> list[str]:
    return [line.file_name for line in checksums.sums.lines if checksums.get_label(line).kind is kind]


def _check_name_styles(checksums: SignedSums) -> Iterator[_ProblemFields]:
    """Report non-standard and ambiguous file names."""
    names_by_style: dict[NameStyle, list[str]] = {NameStyle.OTHER: [], NameStyle.AMBIGUOUS: []}
    for line in checksums.sums.lines:
        if (style := checksums.get_label(line).style) in names_by_style:
            names_by_style[style].append(line.file_name)
    if names := names_by_style[NameStyle.OTHER]:
        yield (
            ProblemCode.SUMS_RELEASE_SPELLED_OTHERWISE,
            Severity.NOTE,
            f"{checksums.document.name} uses non-standard file names for {checksums.release}: {_format_names(names)}",
            "",
        )
    if names := names_by_style[NameStyle.AMBIGUOUS]:
        yield (
            ProblemCode.SUMS_RELEASE_AMBIGUOUS,
            Severity.WARNING,
            (
                f"{checksums.document.name} for {checksums.release} has file names that could belong to another "
                f"version: {_format_names(names)}"
            ),
            (
                "check on the publisher's release page that the files belong to this version. Some hosting "
                "sites replace “+” with “.” in file names"
            ),
        )


def _check_syntax(checksums: SignedSums) -> Iterator[_ProblemFields]:
    sums, name = checksums.sums, checksums.document.name
    format_hint = (
        "ask the publisher to put only a checksum and a file name on each line of SHA256SUMS. Otherwise, "
        "Terraform and OpenTofu discard the whole file"
    )
    if sums.web_page:
        yield (
            ProblemCode.SUMS_BAD_LINE,
            Severity.WARNING,
            f"{name} is a web page (HTML), not a checksums file",
            UnblockHost(get_url_host(parse_http_url(checksums.document.url))).offer(),
        )
        return
    if sums.bad_lines:
        details = "; ".join(f"line {bad.number} {bad.reason}" for bad in sums.bad_lines[:_MAX_EXAMPLES])
        more = f"; and {len(sums.bad_lines) - _MAX_EXAMPLES} more" if len(sums.bad_lines) > _MAX_EXAMPLES else ""
        yield (ProblemCode.SUMS_BAD_LINE, Severity.WARNING, f"{name} has malformed lines: {details}{more}", format_hint)
    if sums.byte_order_mark:
        yield (
            ProblemCode.SUMS_BYTE_ORDER_MARK,
            Severity.WARNING,
            f"{name} starts with a byte order mark (BOM), so `init` cannot parse its first line",
            "ask the publisher to save SHA256SUMS without a byte order mark and sign it again",
        )
    if sums.crash_line is not None:
        yield (
            ProblemCode.SUMS_EMPTY_LINE,
            Severity.WARNING,
            f"line {sums.crash_line} of {name} is blank, which crashes Terraform and OpenTofu",
            "ask the publisher to remove the blank lines from SHA256SUMS and sign it again",
        )


def _check_markers(checksums: SignedSums) -> Iterator[_ProblemFields]:
    sums, name = checksums.sums, checksums.document.name
    starred = [line for line in sums.lines if line.starred]
    if starred:
        yield (
            ProblemCode.SUMS_BINARY_MARKER,
            Severity.WARNING,
            (
                f"{name} has an asterisk before some file names, so `init` cannot find their checksums and "
                f"rejects these packages: {_format_names(line.file_name for line in starred)}"
            ),
            "ask the publisher to regenerate SHA256SUMS without the `-b` (binary) option of `sha256sum`",
        )
    if sums.lines_with_extra_fields:
        yield (
            ProblemCode.SUMS_EXTRA_WORDS,
            Severity.NOTE,
            f"ignoring extra text after the file name on {_format_lines(sums.lines_with_extra_fields)} of {name}",
            "",
        )


def _format_lines(numbers: Iterable[int]) -> str:
    all_numbers = list(numbers)
    formatted = ", ".join(str(number) for number in all_numbers[:_MAX_EXAMPLES])
    return (
        f"{'line' if len(all_numbers) == 1 else 'lines'} {formatted}{', …' if len(all_numbers) > _MAX_EXAMPLES else ''}"
    )


def _format_names(names: Iterable[str]) -> str:
    unique = list(dict.fromkeys(names))
    formatted = ", ".join(_truncate(name) for name in unique[:_MAX_EXAMPLES])
    return f"{formatted}{f' and {len(unique) - _MAX_EXAMPLES} more' if len(unique) > _MAX_EXAMPLES else ''}"


def _truncate(name: str) -> str:
    return name if len(name) <= 120 else f"{name[:120]}…"
