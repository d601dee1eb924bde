"""Parsing and validating the user settings file."""

import hashlib
from pathlib import Path

import pytest
from builders.tables import table

from lockwarden.cli.config.settings import DEFAULT
from lockwarden.core.audit.settings.user_settings import (
    COLUMNS,
    UserSettings,
    find_entry_lines,
    read_user_settings,
    suggest_choice,
)
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.sources.cache.size_limit import DEFAULT_CACHE_SIZE
from lockwarden.core.values.errors import SettingsError
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.text.terminals import ColourMode, GlyphSet

LINUX = Platform("linux", "amd64")
DARWIN = Platform("darwin", "arm64")


def read(text: str | bytes, directory: Path = Path("/home/me")) -> UserSettings:
    data = text.encode() if isinstance(text, str) else text
    return read_user_settings(data, path=directory / "settings.toml", current=LINUX)


def read_errors(text: str | bytes) -> list[tuple[int, str, str]]:
    with pytest.raises(SettingsError) as caught:
        read(text)
    assert caught.value.path == "/home/me/settings.toml"
    return [(diagnostic.line, diagnostic.message, diagnostic.hint) for diagnostic in caught.value.diagnostics]


def test_all_settings_are_parsed(tmp_path: Path) -> None:
    (tmp_path / "mirror").mkdir()
    text = """
    theme = "light"
    signs = "ascii"
    color = "never"
    editor = "vim -R"
    sources = ["direct", "mirror", "direct"]
    platforms = [
      "darwin_arm64",
      "auto",
    ]
    columns = ["local", "platform"]

    [keys]
    "review.write" = "ctrl+s"
    review.decide = "d,space"
    """
    settings = read(text, tmp_path)

    assert settings.digest == f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"
    assert (settings.theme, settings.signs, settings.color) == ("light", GlyphSet.ASCII, ColourMode.NEVER)
    assert settings.editor == "vim -R"
    assert [source.kind for source in settings.sources] == [SourceKind.DIRECT, SourceKind.FILESYSTEM_MIRROR]
    assert settings.sources[1].location == str(tmp_path / "mirror")
    assert settings.platforms is not None
    assert (settings.platforms.requested, settings.platforms.explain) == (frozenset({LINUX, DARWIN}), True)
    assert settings.columns == ("platform", "local")
    assert settings.keys == {"review.write": "ctrl+s", "review.decide": "d,space"}
    error = settings.build_error("keys.review.decide", "it is so", hint="do that")
    assert (error.message, error.hint) == (f"{tmp_path}/settings.toml:15: keys.review.decide: it is so", "do that")


def test_template_matches_built_in_defaults() -> None:
    assert read(DEFAULT).keys == {}
    lines = [line.removeprefix("# ") for line in DEFAULT.splitlines() if not line.startswith("# [") and "=" in line]
    uncommented = "\n".join(line for line in lines if " = " in line and not line.startswith(('"', "sources")))
    settings = read(uncommented)
    assert (settings.theme, settings.signs, settings.color, settings.editor) == ("", None, None, "")
    assert settings.columns == COLUMNS
    assert set(settings.lines) == {"theme", "signs", "color", "editor", "platforms", "cache_size", "columns"}
    assert settings.cache_size == DEFAULT_CACHE_SIZE


@table(
    ("text", "line", "message", "hint"),
    [
        ('\nthem = "x"', 2, "them: unknown", "did you mean theme?"),
        ("xyz = 1", 1, "xyz: unknown", "theme, signs, color,"),
        ("[theme]", 1, "theme: expected a string", 'theme = "…"'),
        ("sources = 'direct'", 1, "sources: expected a list", 'sources = ["…"]'),
        ("platforms = [1]", 1, "platforms: expected a list of strings, got a list containing a number", ""),
        ("keys = true", 1, "keys: expected a table", "[keys]"),
        ("[keys]\n'review.write' = 3", 2, "keys.review.write: expected a string", ""),
        ("theme = 2026-01-01", 1, "theme: expected a string", ""),
        ('signs = "unicod"', 1, "signs: invalid value “unicod”", "did you mean unicode?"),
        ('color = "allways"', 1, "color: invalid value “allways”", "did you mean always?"),
        ('columns = [\n"locl"]', 1, "columns: unknown column “locl”", "did you mean local?"),
        ('platforms = ["linux"]', 1, "platforms: invalid platform “linux”", "linux_amd64"),
        ('sources = ["nowhere/at/all"]', 1, "sources: invalid source “nowhere/at/all”", ""),
        ('sources = ["http://mirror.example.test/"]', 1, "sources: ", ""),
        ('theme = "x', 1, "invalid TOML", "lockwarden settings"),
        ("\n\n= 1", 3, "invalid TOML", "lockwarden settings"),
        (b"theme = 1\n\xff", 2, "the settings file is not valid UTF-8", "as UTF-8"),
        ("#" * 70_000, 0, "the settings file is larger than the limit of 65536", ""),
        ("[" * 5_000, 1, "invalid TOML", ""),
        ('"\\u001b[2J" = 1', 0, "<U+001B>[2J: unknown", ""),
    ],
)
def test_invalid_setting_reports_line_and_hint(text: str | bytes, line: int, message: str, hint: str) -> None:
    (error,) = read_errors(text)
    assert error[0] == line
    assert error[1].startswith(message)
    assert hint in error[2]


def test_all_errors_are_reported_in_line_order() -> None:
    assert [line for line, _, _ in read_errors('signs = "a"\ntheme = 1\nodd = 1\n[keys]\na = 1')] == [1, 2, 3, 5]


def test_find_entry_lines() -> None:
    text = '[keys]\n\n"review.decide" = "x"\nreview . write = "y"\n[ other."a b" ]\nc = [\n  "d = e",\n]\n'
    assert find_entry_lines(text) == {
        "keys": 1,
        "keys.review.decide": 3,
        "keys.review.write": 4,
        "other.a b": 5,
        "other.a b.c": 6,
        "other": 6,
    }


def test_hint_suggests_closest_choice_or_lists_all() -> None:
    assert suggest_choice("drk", ("dark", "light")) == "did you mean dark?"
    assert suggest_choice("xyz", ("dark", "light")).endswith("dark, light")
