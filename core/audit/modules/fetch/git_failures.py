"""Describe a failed request to a module's repository, without revealing the user's credentials."""

import re
from collections.abc import Collection, Mapping
from typing import Final

from msgspec.structs import replace

from lockwarden.core.review.modules.model.resolution import Unresolved
from lockwarden.core.system.log import LOG
from lockwarden.core.values.causes import is_module_outage, is_temporary
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.secret import hide_secrets
from lockwarden.core.values.urls.source_redaction import has_secret_name
from lockwarden.core.workspace.git.errors import extract_git_message
from lockwarden.core.workspace.git.process import GitOutput

_HOST_FAILURES: Final = (
    "could not resolve",
    "failed to connect",
    "connect to host",
    "connect tunnel failed",
    "from proxy after connect",
    "certificate",
    "host key verification failed",
    "permission denied (publickey",
)
"""Messages of Git and SSH that concern a host, not one repository. Git has no exit codes for these."""
_INTERRUPTIONS: Final = (
    "broken pipe",
    "closed by remote host",
    "connection closed",
    "connection reset",
    "curl_result = ",
    "early eof",
    "hung up",
    "not responding",
    "rpc failed; curl",
    "timed out",
    "unable to access 'http",
    "unable to get pack",
    "unexpected disconnect",
)
"""Messages about a connection that broke or stalled. Git puts its own words before curl's, which vary too much."""
_LASTING_FAILURES: Final = (
    "' not found",
    "not our ref",
    'protocol "',
    "redirects followed",
    "repository not found",
)
"""The host has responded, although Git may add a message about the connection."""
_SSH_FAILURE: Final = re.compile(
    r"ssh: |(?:kex|ssh)_exchange|Host key verification failed|(?:\S+: )?Permission denied \("
    r"|Unable to negotiate with |Bad owner or permissions on |Connection (?:closed|reset|timed out) (?:by|during) "
)
"""The start of OpenSSH's own errors. Other lines may come from the user's SSH command, and contain secrets."""
_SSH_USER: Final = re.compile(r"^(?!git@[^@\s]*: )\S*@(?=[^@\s]*: Permission denied)")
"""`insteadOf` can put a token into the user name. The name `git` is no secret."""
_HTTP_STATUS: Final = re.compile(r"returned error: (\d{3})")
_LOGIN_FAILURES: Final = ("could not read username", "could not read password", "authentication failed")
"""Git reports HTTP 401 with these messages instead of the status."""
_LOGIN_PROMPT: Final = re.compile(r"fatal: could not read (?:Username|Password) for '([^']+)'")
_DENIALS: Final = (
    *_LOGIN_FAILURES,
    "returned error: 401",
    "returned error: 403",
    "permission denied",
    "' not found",
    "unable to update url base",
)
"""Instead of HTTP 401, a server can hide a private repository or redirect to a login page."""
_LOGIN_HINT: Final = (
    "give Git a login for this host, with a credential helper or `url.<base>.insteadOf`. Git does not use `TF_TOKEN_*`"
)
_URL: Final = re.compile(r"://(?:[^']*@)?([^/?#'\s]*)[^'\s]*")
"""`insteadOf` can put a token into any part of a URL except the host."""
_MIN_SECRET_LENGTH: Final = 6
"""Shorter values, such as `true`, are switches."""


def describe_git_failure(
    result: GitOutput,
    operation: str,
    hint: str,
    *,
    environ: Mapping[str, str],
    ignored: Collection[str],
    scoping_hint: str,
) -> Unresolved:
    """`ignored` names the variables and settings that Git did not get, because they point into the checkout.

    `scoping_hint` is set if a login that names no host was withheld.
    """
    # A repository's name, such as `terraform-aws-certificate`, must not match a message.
    stderr = re.sub(r"://[^'\s]*", "://", result.stderr.lower())
    status = find_http_status(result)
    if any(marker in stderr for marker in _LOGIN_FAILURES):
        status, hint = 401, _LOGIN_HINT
    if scoping_hint:
        hint = scoping_hint
    if ignored:
        hint = f"Lockwarden ignored {', '.join(sorted(ignored))}. Use files and programs outside the working tree"
    is_unreachable = any(marker in stderr for marker in _HOST_FAILURES)
    is_outage = _is_outage(stderr, status)
    return Unresolved(
        reason=f"git could not {operation}: {_extract_message(result, environ)}",
        hint=hint,
        unreachable=is_unreachable,
        is_outage=is_outage,
        is_temporary=is_outage if status is None else is_temporary(None, status),
        status=status,
    )


def _is_outage(stderr: str, status: int | None) -> bool:
    if status is not None:
        return is_module_outage(None, status)
    if any(marker in stderr for marker in _LASTING_FAILURES):
        return False
    return any(marker in stderr for marker in (*_HOST_FAILURES, *_INTERRUPTIONS))


def describe_git_error(error: GitError | ToolError, timeout_hint: str) -> Unresolved:
    """Describe a Git process that could not start, or that exceeded a limit."""
    if isinstance(error, GitError) and error.code == "timeout":
        return Unresolved(reason=error.message, hint=timeout_hint, unreachable=True, is_outage=True)
    return Unresolved(reason=error.message, hint=error.hint)


def log_git_failure(result: GitOutput, operation: str, environ: Mapping[str, str]) -> None:
    LOG.debug("git could not %s: %s", operation, _extract_message(result, environ))


def find_http_status(result: GitOutput) -> int | None:
    match = _HTTP_STATUS.search(result.stderr)
    if match is None:
        return None
    return int(match[1])


def may_need_login(result: GitOutput) -> bool:
    stderr = result.stderr.lower()
    return any(marker in stderr for marker in _DENIALS)


def find_login_prompt(result: GitOutput) -> str:
    """Return the URL that demanded a login, after any redirect, or an empty string. It may contain secrets."""
    prompt = _LOGIN_PROMPT.match(_select_own_message(result.stderr))
    if prompt is None:
        return ""
    return prompt[1]


def _extract_message(result: GitOutput, environ: Mapping[str, str]) -> str:
    # If SSH fails, Git says only that it could not read from the remote repository.
    ssh_failure = next(filter(_SSH_FAILURE.match, _split_lines(result.stderr)), "")
    message = _SSH_USER.sub("", ssh_failure) or _select_own_message(result.stderr)
    return extract_git_message(replace(result, stderr=_redact(message, environ)))


def _split_lines(stderr: str) -> list[str]:
    """SSH ends its lines with CRLF. `str.splitlines` would also split a name that contains U+2028."""
    return stderr.replace("\r", "\n").split("\n")


def _select_own_message(stderr: str) -> str:
    """Git writes last. What comes before can be the output of a credential helper or an SSH command."""
    fatal_lines = [line for line in _split_lines(stderr) if line.startswith("fatal: ")]
    if fatal_lines:
        return fatal_lines[-1]
    return stderr


def _redact(text: str, environ: Mapping[str, str]) -> str:
    text = _URL.sub(r"://\1", text)
    secrets = (value for name, value in environ.items() if has_secret_name(name) and len(value) >= _MIN_SECRET_LENGTH)
    return hide_secrets(text, secrets)
