"""Signs with `ssh-keygen`, so that agents, passphrases and security keys work as they do for Git commits.

Only absolute PATH entries are searched. The process inherits only the variables it needs to reach the agent and to
prompt for a passphrase.
"""

import contextlib
import os
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.authentication.ssh.ssh_signature import BEGIN, SshSignature, read_ssh_signature
from lockwarden.core.authentication.ssh.verification import is_good_ssh
from lockwarden.core.system.processes import find_program, get_search_path, get_temp_dir, start_program
from lockwarden.core.values.errors import InputError, ToolError
from lockwarden.core.values.text.printable import escape_controls

SSH_KEYGEN: Final = "ssh-keygen"
INSTALL_HINT: Final = "install OpenSSH 8.1 or newer and make sure `ssh-keygen` is on your PATH"
_TIMEOUT_SECONDS: Final = 300
"""Long enough for the user to find a security key."""
_INHERITED_VARIABLES: Final = (
    "HOME",
    "TERM",
    "SSH_AUTH_SOCK",
    "SSH_ASKPASS",
    "SSH_ASKPASS_REQUIRE",
    "SSH_SK_PROVIDER",
    "DISPLAY",
    "WAYLAND_DISPLAY",
    "XAUTHORITY",
    "XDG_RUNTIME_DIR",
)
_PUBLIC_KEY_PREFIXES: Final = ("ssh-", "ecdsa-", "sk-")
"""These identify a literal public key, whose private key is in the agent, as opposed to a path."""
_MAX_DISPLAY_LENGTH: Final = 300


def sign(
    document: bytes, *, key: str, namespace: str, environ: Mapping[str, str], on_terminal: bool
) -> tuple[str, SshSignature]:
    """Create and verify a detached signature, returning it both armoured and parsed.

    `key` is the path of a private or public key, or a literal public key. `on_terminal` lets ssh-keygen prompt the
    user. Raises ToolError if ssh-keygen is missing, and InputError if signing fails.
    """
    program = find_program(SSH_KEYGEN, environ)
    if program is None:
        raise ToolError("ssh-keygen is not installed", hint=INSTALL_HINT)
    with contextlib.ExitStack() as stack:
        key_path = _resolve_key_file(key, stack)
        text = _run([str(program), "-Y", "sign", "-n", namespace, "-f", str(key_path)], document, environ, on_terminal)
    signature = read_ssh_signature(text)
    if signature.namespace != namespace or not is_good_ssh(signature, document):
        raise ToolError(f"{program} produced an invalid signature", hint=INSTALL_HINT)
    return text, signature


def _resolve_key_file(key: str, stack: contextlib.ExitStack) -> Path:
    """Return the key path for ssh-keygen, writing a literal key to a temporary file."""
    literal = key.removeprefix("key::")
    if literal != key or literal.startswith(_PUBLIC_KEY_PREFIXES):
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=get_temp_dir())))
        path = directory / "key.pub"
        path.write_text(f"{literal}\n", encoding="utf-8")
        return path
    path = Path(os.path.abspath(key))  # noqa: PTH100 - do not resolve symlinks
    if not key.strip() or "\0" in key or not path.is_file():
        raise InputError(
            f"signing key not found: {escape_controls(key)[:_MAX_DISPLAY_LENGTH]}",
            hint="pass an SSH key file with `--key`, or set `user.signingkey` and `gpg.format = ssh` in your Git "
            "config",
        )
    return path


def _run(command: list[str], document: bytes, environ: Mapping[str, str], on_terminal: bool) -> str:
    inherited = {name: environ[name] for name in _INHERITED_VARIABLES if name in environ}
    env = {**inherited, "LC_ALL": "C", "PATH": os.pathsep.join(get_search_path(environ))}
    try:
        process = start_program(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=None if on_terminal else subprocess.PIPE,
            env=env,
            cwd="/",
            start_new_session=not on_terminal,  # prevents a passphrase prompt that the user cannot see
        )
    except OSError as error:
        raise ToolError(f"ssh-keygen cannot be started: {error.strerror or error}", hint=INSTALL_HINT) from error
    with process:
        try:
            stdout, stderr = process.communicate(document, timeout=_TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired as error:
            process.kill()
            raise ToolError(
                f"ssh-keygen timed out after {_TIMEOUT_SECONDS} seconds",
                hint="sign again, and enter the passphrase or touch your security key when prompted",
            ) from error
        except BaseException:  # including KeyboardInterrupt, so that the child is never orphaned
            process.kill()
            raise
    text = stdout.decode("ascii", "replace")
    if process.returncode != 0 or not text.startswith(BEGIN):
        raise InputError(
            f"ssh-keygen failed to sign{_format_stderr(stderr)}",
            hint="check that the private key exists or is in the agent (`ssh-add -l`), and that ssh-keygen can "
            "prompt for its passphrase",
        )
    return text


def _format_stderr(stderr: bytes | None) -> str:
    """Format the last line of stderr as a message suffix, if it was captured."""
    lines = [line for line in (stderr or b"").decode("utf-8", "replace").splitlines() if line.strip()]
    return f": {escape_controls(lines[-1].strip())[:_MAX_DISPLAY_LENGTH]}" if lines else ""
