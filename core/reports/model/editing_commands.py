"""With `--branch`, make each suggested command that edits files check the branch out first.

The user pastes such a command on another branch, where it would edit or discard the wrong files. This is a step of the
rendering, like the wrapping of commands in `text/styling.py`. A rule that suggests a command therefore cannot forget
it, and no result depends on it.
"""

import json
import re
from typing import Final

from lockwarden.core.values.text.late_patterns import LazyPattern

_LOCKWARDEN: Final = r"`lockwarden (?:bundle|fill-mirror|fix|get|init|lock|modules|pin|resolve|upgrade)(?=[ `])"
_GIT: Final = r"`git (?:add|checkout|commit|lfs|mv|restore|rm|submodule) "
"""Without arguments, a Git command is only mentioned."""
_CLIENT: Final = r"`(?:terraform|tofu|terragrunt) (?:get|init|providers)[^`]*`"
_CLIENTS: Final = rf"(?:[Rr]un|with)\s+{_CLIENT}(?:\s+\(?or\s+{_CLIENT})?"
"""Many messages also say what `init` does, which is no suggestion."""
_EDIT: Final = LazyPattern(f"{_LOCKWARDEN}|{_GIT}|{_CLIENTS}")
_COMMAND_START: Final = LazyPattern("`(lockwarden|git|terraform|tofu|terragrunt) ")
_JSON_ADVICE: Final = LazyPattern(r'(?m)^( *"(?:hint|remedy)": )(".*`.*")')


def extract_git_invocation(switch_command: str) -> str:
    """Return `git` with the switch's options. They turn the branch's hooks off, which `git restore` would run too."""
    return switch_command.partition(" switch ")[0]


def prefix_edits(text: str, switch_command: str) -> str:
    """Put `switch_command`, if any, before each editing command in backticks. A second call changes nothing."""
    if not switch_command or _EDIT.search(text) is None:
        return text

    def add_prefix(start: re.Match[str]) -> str:
        program = extract_git_invocation(switch_command) if start[1] == "git" else start[1]
        return f"`{switch_command} && {program} "

    return _EDIT.sub(lambda edit: _COMMAND_START.sub(add_prefix, edit[0]), text)


def prefix_edits_in_json(document: str, switch_command: str) -> str:
    """Like `prefix_edits`, for the hints of an indented JSON document."""

    def rewrite(field: re.Match[str]) -> str:
        return field[1] + json.dumps(prefix_edits(json.loads(field[2]), switch_command))

    return _JSON_ADVICE.sub(rewrite, document)
