"""Read the user's identity and SSH signing key from the Git configuration."""

import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.values.errors import GitError, InputError, ToolError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.executable import Git, build_git_environment

_AUTHOR_VARIABLES: Final = ("GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL")
_IDENTITY: Final = re.compile(r"(.+ <[^<>]+>) \d+ [+-]\d+\n?")
_MAX_LENGTH: Final = 300
_IDENTITY_OPERATION: Final = "read the author's name and email"


_KEY_OPERATION: Final = "read the signing key configuration"
_HINT: Final = "specify an SSH key, for example `--key ~/.ssh/id_ed25519`"


def read_git_identity(directory: Path, environ: Mapping[str, str]) -> str:
    """Return the commit author as `Name <email>`, escaped for display. The identity is not authenticated.

    Returns an empty string if Git is missing, rejects the repository, or would have to guess the identity.
    """
    try:
        git = Git.create(directory, environ)
        author_git = replace(git, environ=build_git_environment(environ, extra=_AUTHOR_VARIABLES))
        result = author_git.run("var", "GIT_AUTHOR_IDENT", operation=_IDENTITY_OPERATION)
    except GitError, ToolError:
        return ""
    match = _IDENTITY.fullmatch(result.stdout.decode("utf-8", "replace"))
    return escape_controls(match[1])[:_MAX_LENGTH] if result.exit_code == 0 and match else ""


def read_ssh_signing_key(directory: Path, environ: Mapping[str, str]) -> str:
    """Return `user.signingkey` as a literal public key or a path resolved against `directory`.

    Raises InputError if no SSH key is configured, and ToolError if Git is missing.
    """
    git = Git.create(directory, environ)
    key_format = _read_setting(git, "gpg.format")
    key = _read_setting(git, "user.signingkey", "--type=path")
    if not key:
        raise InputError("no signing key: neither `--key` nor Git's `user.signingkey` is set", hint=_HINT)
    if key_format != "ssh":
        raise InputError("cannot use Git's `user.signingkey` because `gpg.format` is not `ssh`", hint=_HINT)
    if key.startswith(("key::", "ssh-", "ecdsa-", "sk-")):
        return key
    return os.path.join(directory, key)  # noqa: PTH118 - an absolute path is preserved


def _read_setting(git: Git, name: str, *flags: str) -> str:
    result = git.run("config", *flags, "--get", name, operation=_KEY_OPERATION)
    return os.fsdecode(result.stdout).removesuffix("\n") if result.exit_code == 0 else ""
