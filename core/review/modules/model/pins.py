"""Rewrite `source` attributes to pin their current revisions."""

from collections.abc import Iterable, Mapping

from msgspec import Struct

from lockwarden.core.review.modules.model.listing import ListedCall
from lockwarden.core.review.modules.model.pin_comments import find_version_tag, write_tag_comments
from lockwarden.core.terraform.configuration.editing import parse_body, replace_strings, splice_spans
from lockwarden.core.terraform.configuration.parsing.names import is_json
from lockwarden.core.terraform.configuration.parsing.syntax import Body, Span, Text, UnreadableProblem
from lockwarden.core.values.errors import FileChangedError
from lockwarden.core.values.urls.source_redaction import redact_committed_source


class PinnedFile(Struct, frozen=True, kw_only=True):
    path: str
    """The display path."""
    file: str
    """The absolute path."""
    calls: tuple[str, ...]
    """The keys of the pinned calls, one per edited attribute."""
    before: bytes
    after: bytes
    redacted_before: bytes
    """For display, with possible secrets removed from the sources."""
    redacted_after: bytes


def pin_file_sources(data: bytes, calls: Iterable[tuple[ListedCall, str]]) -> PinnedFile:
    """Replace the sources of `calls` in the file content `data`.

    Raises FileChangedError if the calls no longer match the file, and OwnFileEditError if the edit would not give the
    intended result.
    """
    edits: dict[Span, tuple[ListedCall, str]] = {}
    for listed, pinned in calls:
        edits.setdefault(listed.call.span or (0, 0), (listed, pinned))
    first = next(iter(edits.values()))[0].call
    in_json = is_json(first.file)
    try:
        text = data.decode()
        sources = _collect_sources(parse_body(text, in_json=in_json))
    except (UnicodeDecodeError, UnreadableProblem) as error:
        raise _build_changed_error(first.path) from error
    if any(sources.get(span) != listed.call.source for span, (listed, _) in edits.items()):
        raise _build_changed_error(first.path)
    pins = {span: pinned for span, (_, pinned) in edits.items()}
    after = replace_strings(text, pins, in_json=in_json)
    if not in_json:
        after = _name_releases(after, sources.values())
    data_after = after.encode()
    return PinnedFile(
        path=first.path,
        file=first.file,
        calls=tuple(listed.key for listed, _ in edits.values()),
        before=data,
        after=data_after,
        redacted_before=_redact_sources(text, in_json=in_json),
        redacted_after=_redact_sources(after, in_json=in_json),
    )


def _name_releases(text: str, old_sources: Iterable[str]) -> str:
    """Keep each replaced version tag as a comment. An earlier pin's comment must not stay beside another commit."""
    new_sources = _collect_sources(parse_body(text, in_json=False))
    tags = {}
    for old, ((_, end), new) in zip(old_sources, new_sources.items(), strict=True):
        if new != old:
            tags[end] = find_version_tag(old)
    return write_tag_comments(text, tags)


def _build_changed_error(path: str) -> FileChangedError:
    return FileChangedError(
        f"{path} changed after it was read, so it was not written",
        hint="reopen the module list to read the changed file, then pin the module again",
    )


def _collect_sources(body: Body) -> Mapping[Span, str]:
    """Return all literal module sources by position."""
    sources: dict[Span, str] = {}
    pending = [body]
    while pending:
        inner = pending.pop()
        for block in inner.get_blocks("module"):
            for attribute in block.body.attributes:
                if attribute.name == "source" and attribute.span is not None and isinstance(attribute.value, Text):
                    sources[attribute.span] = attribute.value.value
        pending += [block.body for block in inner.get_blocks("run")]
    return sources


def _redact_sources(text: str, *, in_json: bool) -> bytes:
    """Redact possible secrets in module sources, leaving all other bytes unchanged."""
    replacements = {
        span: f'"{safe_source}"'
        for span, source in _collect_sources(parse_body(text, in_json=in_json)).items()
        if (safe_source := redact_committed_source(source)) != source
    }
    return splice_spans(text, replacements).encode()
