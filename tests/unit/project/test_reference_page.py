"""The reference lists every command, option and environment variable."""

import ast
import re
from pathlib import Path
from typing import Final

import click
import reference_page

from lockwarden.cli.main import lockwarden

ROOT: Final = Path(__file__).parents[3]
PAGE: Final = ROOT / "docs" / "reference.md"
VARIABLE: Final = re.compile(
    r"(?:LOCKWARDEN|OPENTOFU|TOFU|TF|TERRAFORM|SSL_CERT|XDG|GIT|SSH|PYTHON)_?[A-Z_]+|(?:NO_|FORCE_|CLI)COLOR(?:_FORCE)?"
    r"|HOME|PATH|TMPDIR|VISUAL|EDITOR|BROWSER|TERM|LANG|LC_[A-Z]+|COLORFGBG|[A-Z_]*DISPLAY|XAUTHORITY|SUDO_UID"
)
IN_QUOTES: Final = re.compile(rf"[\"'}}](?:{VARIABLE.pattern})[\"'{{]")
SET_FOR_GIT: Final = frozenset(
    {
        *("GIT_ALLOW_PROTOCOL", "GIT_CEILING_DIRECTORIES", "GIT_GRAFT_FILE", "GIT_LFS_SKIP_SMUDGE"),
        *("GIT_NO_LAZY_FETCH", "GIT_NO_REPLACE_OBJECTS", "GIT_OPTIONAL_LOCKS", "GIT_TERMINAL_PROMPT"),
        *("GIT_ATTR_NOSYSTEM", "GIT_TRACE2", "GIT_TRACE2_EVENT", "GIT_TRACE2_PERF"),
        *("GIT_TRACE_BARE", "GIT_TRACE_CURL", "GIT_TRACE_CURL_NO_DATA"),
    }
)
"""Variables that Lockwarden sets for Git."""
REMOVED_FOR_GIT: Final = frozenset(
    {
        *("GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_COMMON_DIR", "GIT_CONFIG", "GIT_INDEX_FILE", "GIT_NAMESPACE"),
        *("GIT_OBJECT_DIRECTORY", "GIT_PREFIX", "GIT_QUARANTINE_PATH", "GIT_SHALLOW_FILE", "GIT_WORK_TREE", "GIT_DIR"),
        *("GIT_LITERAL_PATHSPECS", "GIT_GLOB_PATHSPECS", "GIT_NOGLOB_PATHSPECS", "GIT_ICASE_PATHSPECS"),
    }
)
"""Variables that select a repository. Lockwarden never passes them on."""
IGNORED_NAMES: Final = (
    SET_FOR_GIT | REMOVED_FOR_GIT | {"TF_TOKEN_", "TF_VAR_", "GIT_AUTHOR_IDENT", "GIT_", "GITHEAD_", "SSH_"}
)
"""Variable prefixes and Git's own value names."""
WINDOWS_ONLY: Final = frozenset({"APPDATA", "PATHEXT", "USERPROFILE"})
"""Variables used only on unsupported systems."""


def test_page_is_up_to_date() -> None:
    assert PAGE.read_text(encoding="utf-8") == reference_page.page(), "run: make reference"


def test_page_lists_every_command_and_option() -> None:
    page = reference_page.page()
    for name, command in lockwarden.commands.items():
        assert f"## lockwarden {name}\n" in page
        visible = [param for param in command.params if isinstance(param, click.Option) and not param.hidden]
        assert [flag for option in visible for flag in option.opts if f"`{flag}" not in page] == []


def test_page_lists_every_environment_variable() -> None:
    literals, accessed = set(), set()
    for package in ("cli", "core", "demo", "tui"):
        for path in (ROOT / package).rglob("*.py"):
            source = path.read_text(encoding="utf-8")
            if not (IN_QUOTES.search(source) or "environ" in source):
                continue
            for node in ast.walk(ast.parse(source)):
                literals |= _extract_string(node)
                accessed |= _find_environ_key(node)
    variables = {text for text in literals if VARIABLE.fullmatch(text)} | accessed
    page = reference_page.page().partition("## Variables")[2]
    assert len(variables) > 40
    assert len(accessed) > 10
    assert sorted(name for name in variables - IGNORED_NAMES - WINDOWS_ONLY if f"`{name}`" not in page) == []


def _extract_string(node: ast.AST) -> set[str]:
    return {node.value} if isinstance(node, ast.Constant) and isinstance(node.value, str) else set()


def _find_environ_key(node: ast.AST) -> set[str]:
    """Find the variable name in an expression such as `environ.get(NAME)`."""
    match node:
        case ast.Call(func=ast.Attribute(attr="get", value=holder), args=[name, *_]) | ast.Subscript(holder, name):
            return _extract_string(name) if "environ" in ast.unparse(holder) else set()
    return set()
