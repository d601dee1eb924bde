"""Parse and validate the user's TOML settings file.

Settings control appearance, the cache size, and the default sources and platforms. They are never read from the
repository under review (see `cli/shared/user_settings.py`). Reports cite the file when it determined the sources.
"""

import hashlib
import re
import unicodedata
from collections.abc import Callable, Collection, Mapping, Sequence
from enum import StrEnum
from pathlib import Path
from types import MappingProxyType
from typing import Any, Final

import msgspec
from msgspec import Struct

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.settings.options import parse_platform_choice
from lockwarden.core.audit.source_selection.source_specs import SourceSpec, parse_source_spec
from lockwarden.core.sources.cache.size_limit import parse_cache_size
from lockwarden.core.values import Platform
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import InputError, SettingsError
from lockwarden.core.values.text.encoding import decode_text
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.terminals import ColourMode, GlyphSet

MAX_BYTES: Final = 64 * 1024
NAMES: Final = ("theme", "signs", "color", "editor", "sources", "platforms", "cache_size", "columns", "keys")
AUTO: Final = "auto"
COLUMNS: Final = ("platform", "signed-by", "registry", "local")
"""Optional columns of the hash table. The others are needed to make a decision."""
_AT_LINE: Final = LazyPattern(r" \(at (?:line (\d+), column \d+|end of document)\)$")
_TYPOGRAPHIC: Final = LazyPattern(r"[\u00a0\u200b\u2018\u2019\u201c\u201d]")
_KEY: Final = r"""(?:[A-Za-z0-9_-]+|"[^"\n]*"|'[^'\n]*')"""
_ENTRY: Final = LazyPattern(rf"^\s*({_KEY}(?:\s*\.\s*{_KEY})*)\s*=")
_TABLE: Final = LazyPattern(rf"^\s*\[\s*({_KEY}(?:\s*\.\s*{_KEY})*)\s*\]")


class UserSettings(Struct, frozen=True, kw_only=True):
    """Parsed user settings. Callers supply the defaults for unset values."""

    path: str = ""
    """Empty if there is no settings file."""
    digest: str = ""
    """The file's digest, as `sha256:HEX`."""
    theme: str = ""
    """Empty to match the terminal."""
    signs: GlyphSet | None = None
    color: ColourMode | None = None
    editor: str = ""
    sources: tuple[SourceSpec, ...] = ()
    """Empty to use the CLI configuration."""
    platforms: PlatformChoice | None = None
    cache_size: int | None = None
    """The package cache's limit in bytes, or None for the default."""
    columns: tuple[str, ...] = COLUMNS
    keys: Mapping[str, str] = msgspec.field(default_factory=lambda: MappingProxyType({}))
    """Key bindings by action name."""
    lines: Mapping[str, int] = msgspec.field(default_factory=lambda: MappingProxyType({}))
    """Line numbers by setting name, such as `theme` or `keys.review.decide`."""

    def build_error(self, entry: str, message: str, *, hint: str = "") -> SettingsError:
        """Build the error for a setting that the caller validates."""
        return SettingsError(path=self.path, diagnostics=(_build_diagnostic(self.lines, entry, message, hint),))


def read_user_settings(
    data: bytes, *, path: Path, current: Platform, insecure_hosts: frozenset[str] = frozenset()
) -> UserSettings:
    """Parse settings, resolving paths against the file's directory. Raises SettingsError with every problem."""
    reader = _SettingsParser(data, path, current, insecure_hosts)
    settings = reader.parse()
    if reader.errors:
        raise SettingsError(
            path=str(path), diagnostics=tuple(sorted(reader.errors, key=lambda diagnostic: diagnostic.line))
        )
    return settings


def suggest_choice(value: str, choices: Collection[str]) -> str:
    """Return a hint with the closest valid choice, or with all choices if none is close."""
    from difflib import get_close_matches

    matches = get_close_matches(value, choices, n=1, cutoff=0.5)
    return f"did you mean {matches[0]}?" if matches else f"expected one of: {', '.join(choices)}"


def _build_diagnostic(lines: Mapping[str, int], entry: str, message: str, hint: str) -> Diagnostic:
    return Diagnostic(line=lines.get(entry, 0), message=f"{escape_controls(entry)}: {message}", hint=hint)


class _SettingsParser:
    """Parses one settings file and collects its errors."""

    def __init__(self, data: bytes, path: Path, current: Platform, insecure_hosts: frozenset[str]) -> None:
        self._path, self._current, self._insecure_hosts = path, current, insecure_hosts
        self._data = data
        self._lines: Mapping[str, int] = {}
        self.errors: list[Diagnostic] = []

    def parse(self) -> UserSettings:
        """Return the valid settings and add any problems to `errors`."""
        document = self._parse_toml()
        for name in document.keys() - set(NAMES):
            self._add_error(name, "unknown setting", suggest_choice(name, NAMES))
        keys = self._read_table(document, "keys")
        return UserSettings(
            path=str(self._path),
            digest=f"sha256:{hashlib.sha256(self._data).hexdigest()}",
            theme=theme if (theme := self._read_string(document, "theme")) != AUTO else "",
            signs=self._read_enum(document, "signs", GlyphSet),
            color=self._read_enum(document, "color", ColourMode),
            editor=self._read_string(document, "editor"),
            sources=tuple(dict.fromkeys(self._parse_sources(self._read_strings(document, "sources")))),
            platforms=self._parse_platforms(self._read_strings(document, "platforms")),
            cache_size=self._read_cache_size(document),
            columns=self._read_columns(document),
            keys=MappingProxyType(keys),
            lines=MappingProxyType(dict(self._lines)),
        )

    def _parse_toml(self) -> dict[str, Any]:
        if len(self._data) > MAX_BYTES:
            self.errors.append(
                Diagnostic(
                    message=f"the settings file is larger than the limit of {MAX_BYTES} bytes",
                    hint="shorten the settings file. Run `lockwarden settings` for an example",
                )
            )
            return {}
        import tomllib

        try:
            text = decode_text(self._data)
            document = tomllib.loads(text)
        except UnicodeDecodeError as error:
            line = self._data.count(b"\n", 0, error.start) + 1
            self.errors.append(
                Diagnostic(
                    line=line, message="the settings file is not valid UTF-8", hint="save the settings file as UTF-8"
                )
            )
            return {}
        except (tomllib.TOMLDecodeError, RecursionError) as error:
            match = _AT_LINE.search(str(error))
            line = 0 if match is None else int(match[1] or self._data.rstrip().count(b"\n") + 1)
            reason = escape_controls(_AT_LINE.sub("", str(error)))
            hint = "run `lockwarden settings` for an example"
            if pasted := _TYPOGRAPHIC.search("".join(text.split("\n")[line - 1 : line])):
                reason += f" (the line contains a {unicodedata.name(pasted[0]).lower()})"
            self.errors.append(Diagnostic(line=line, message=f"invalid TOML: {reason}", hint=hint))
            return {}
        except ValueError:
            self.errors.append(Diagnostic(message="invalid TOML: a number has too many digits"))
            return {}
        self._lines = find_entry_lines(text)
        return document

    def _add_error(self, entry: str, message: str, hint: str) -> None:
        self.errors.append(_build_diagnostic(self._lines, entry, message, hint))

    def _read_string(self, document: Mapping[str, Any], name: str) -> str:
        value = document.get(name, "")
        if isinstance(value, str):
            return value.strip()
        self._add_error(name, f"expected a string, got {_describe_type(value)}", f'use `{name} = "…"`')
        return ""

    def _read_strings(self, document: Mapping[str, Any], name: str) -> tuple[str, ...]:
        value = document.get(name, [])
        if isinstance(value, list) and all(isinstance(element, str) for element in value):
            return tuple(value)
        actual = _describe_type(value)
        if isinstance(value, list):
            invalid = [element for element in value if not isinstance(element, str)]
            actual += f" containing {_describe_type(invalid[0])}"
        self._add_error(name, f"expected a list of strings, got {actual}", f'use `{name} = ["…"]`')
        return ()

    def _read_table(self, document: Mapping[str, Any], name: str) -> dict[str, str]:
        """Read and flatten a table, so that a dotted key such as `review.decide` works with or without quotes."""
        value = document.get(name, {})
        if not isinstance(value, dict):
            self._add_error(
                name,
                f"expected a table, got {_describe_type(value)}",
                f"write `[{name}]` on its own line, with one setting per line below it",
            )
            return {}
        entries = _flatten(value)
        for entry, text in entries.items():
            if not isinstance(text, str):
                self._add_error(
                    f"{name}.{entry}",
                    f"expected a string, got {_describe_type(text)}",
                    'use a quoted key name, such as "ctrl+d"',
                )
        return {entry: text for entry, text in entries.items() if isinstance(text, str)}

    def _read_enum[T: StrEnum](self, document: Mapping[str, Any], name: str, kind: type[T]) -> T | None:
        value = self._read_string(document, name)
        if value in {"", AUTO}:
            return None
        choices = (AUTO, *(member.value for member in kind if member.value != AUTO))
        if value not in choices:
            self._add_error(name, f"invalid value “{escape_controls(value)}”", suggest_choice(value, choices))
            return None
        return kind(value)

    def _parse_sources(self, texts: Sequence[str]) -> Sequence[SourceSpec]:
        def parse_source(text: str) -> SourceSpec:
            return parse_source_spec(text, directory=self._path.parent, insecure_hosts=self._insecure_hosts)

        return self._parse_values("sources", texts, parse_source)

    def _parse_platforms(self, texts: Sequence[str]) -> PlatformChoice | None:
        def parse_platform(text: str) -> PlatformChoice:
            return parse_platform_choice((text,), current=self._current)

        all_valid = len(self._parse_values("platforms", texts, parse_platform)) == len(texts)
        return parse_platform_choice(tuple(texts), current=self._current) if texts and all_valid else None

    def _parse_values(self, name: str, texts: Sequence[str], read: Callable[[str], Any]) -> list[Any]:
        values = []
        for text in texts:
            try:
                values.append(read(text))
            except InputError as error:
                self._add_error(name, error.message, error.hint)
        return values

    def _read_cache_size(self, document: Mapping[str, Any]) -> int | None:
        text = self._read_string(document, "cache_size")
        sizes = self._parse_values("cache_size", [text] if text else [], parse_cache_size)
        return next(iter(sizes), None)

    def _read_columns(self, document: Mapping[str, Any]) -> tuple[str, ...]:
        if "columns" not in document:
            return COLUMNS
        texts = self._read_strings(document, "columns")
        for text in texts:
            if text not in COLUMNS:
                self._add_error("columns", f"unknown column “{escape_controls(text)}”", suggest_choice(text, COLUMNS))
        return tuple(column for column in COLUMNS if column in texts)


def _flatten(table: Mapping[str, Any], prefix: str = "") -> dict[str, Any]:
    flat: dict[str, Any] = {}
    for name, value in table.items():
        flat |= _flatten(value, f"{prefix}{name}.") if isinstance(value, dict) else {f"{prefix}{name}": value}
    return flat


def _describe_type(value: object) -> str:
    kinds = {bool: "a boolean", int: "a number", float: "a number", str: "a string", list: "a list", dict: "a table"}
    return kinds.get(type(value), "a date or time")


def find_entry_lines(text: str) -> dict[str, int]:
    """Map the keys of a valid TOML document to 1-based line numbers. Keys inside inline values are omitted."""
    lines: dict[str, int] = {}
    table = ""
    for number, line in enumerate(text.splitlines(), 1):
        if match := _TABLE.match(line):
            table = f"{_normalize_key(match[1])}."
            lines.setdefault(table[:-1], number)
        elif match := _ENTRY.match(line):
            name = f"{table}{_normalize_key(match[1])}"
            lines.setdefault(name, number)
            lines.setdefault(name.partition(".")[0], number)
    return lines


def _normalize_key(key: str) -> str:
    return ".".join(part.strip().strip("\"'") for part in re.findall(_KEY, key))
