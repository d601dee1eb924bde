"""Resolve branches and tags with `git ls-remote`.

Uses only HTTPS and SSH, fetches no objects and never prompts. The user's credential helpers, proxies, certificates and
SSH keys apply. Git runs in an empty directory, so it reads no repository configuration.
"""

import asyncio
import os
import re
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.git.errors import extract_git_message
from lockwarden.core.git.executable import find_git
from lockwarden.core.git.process import GitOutput, build_process_limits, run_git_process
from lockwarden.core.modules.model.resolution import (
    GitRepository,
    Unresolved,
    find_ref_commit,
    is_short_commit,
    list_candidate_refs,
)
from lockwarden.core.system.processes import ProcessLimits, get_search_path, get_temp_dir
from lockwarden.core.values.errors import GitError, ToolError

_INHERITED_VARIABLES: Final = (
    "HOME",
    "XDG_CONFIG_HOME",
    "GIT_CONFIG_GLOBAL",
    "GIT_CONFIG_SYSTEM",
    "GIT_CONFIG_NOSYSTEM",
    "GIT_SSL_CAINFO",
    "GIT_SSL_CAPATH",
    "GIT_SSH_COMMAND",
    "SSH_AUTH_SOCK",
    *("HTTPS_PROXY", "https_proxy", "ALL_PROXY", "all_proxy", "NO_PROXY", "no_proxy"),
)
_SSH: Final = "ssh -o BatchMode=yes -o StrictHostKeyChecking=yes -o ConnectTimeout=10"
_SETTINGS: Final = ("core.askPass=", "core.pager=cat", "http.followRedirects=initial")
_LIMITS: Final = build_process_limits(seconds=30.0, output_bytes=1024 * 1024)
_PROTOCOLS: Final = ("https", "ssh")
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
_HTTP_STATUS: Final = re.compile(r"returned error: (\d{3})")
_LOGIN_FAILURES: Final = ("could not read username", "authentication failed")
"""Git reports HTTP 401 with these messages instead of the status."""
_LOGIN_HINT: Final = (
    "give Git a login for this host, with a credential helper or `url.<base>.insteadOf`. Git does not use `TF_TOKEN_*`"
)
_HINT: Final = "run `git ls-remote` with the module's repository URL to test your access and credentials"


class GitRemotes:
    """Resolves refs in remote repositories."""

    def __init__(self, environ: Mapping[str, str], *, limits: ProcessLimits = _LIMITS) -> None:
        self._environ = environ
        self._limits = limits

    async def resolve_ref(self, repository: GitRepository) -> tuple[str, str] | Unresolved:
        """Return the ref's current commit and a description of the matched ref. The ref can move at any time."""
        return await asyncio.to_thread(self._resolve_ref, repository)

    def _resolve_ref(self, repository: GitRepository) -> tuple[str, str] | Unresolved:
        operation = f"list the refs of {repository.url}"
        patterns = [name for name, _ in list_candidate_refs(repository.ref)]
        if patterns and is_short_commit(repository.ref):
            patterns = ["refs/heads/*", "refs/tags/*"]
        if not patterns:
            return find_ref_commit(b"", repository.ref)
        patterns += [f"{name}^{{}}" for name in patterns if not name.endswith("*")]
        try:
            with tempfile.TemporaryDirectory(prefix="lockwarden-", dir=get_temp_dir()) as directory:
                result = run_git_process(
                    [
                        str(find_git(self._environ)),
                        *build_remote_options(),
                        "ls-remote",
                        "--",
                        repository.url,
                        *patterns,
                    ],
                    environ=build_remote_environment(self._environ, directory),
                    directory=Path(directory),
                    stdin=b"",
                    limits=self._limits,
                    operation=operation,
                )
        except (GitError, ToolError) as error:
            timed_out = isinstance(error, GitError) and error.code == "timeout"
            return Unresolved(reason=error.message, hint=_HINT if timed_out else error.hint, unreachable=timed_out)
        if result.exit_code != 0:
            return describe_git_failure(result, operation, _HINT)
        return find_ref_commit(result.stdout, repository.ref)


def describe_git_failure(result: GitOutput, operation: str, hint: str) -> Unresolved:
    stderr = result.stderr.lower()
    status = None
    if any(marker in stderr for marker in _LOGIN_FAILURES):
        status, hint = 401, _LOGIN_HINT
    elif match := _HTTP_STATUS.search(stderr):
        status = int(match[1])
    return Unresolved(
        reason=f"git could not {operation}: {extract_git_message(result)}",
        hint=hint,
        unreachable=any(marker in stderr for marker in _HOST_FAILURES),
        status=status,
    )


def build_remote_options() -> list[str]:
    return [part for setting in _SETTINGS for part in ("-c", setting)]


def build_remote_environment(environ: Mapping[str, str], directory: str) -> dict[str, str]:
    """Return Git's complete environment for network operations run in the empty `directory`."""
    inherited = {name: environ[name] for name in _INHERITED_VARIABLES if environ.get(name)}
    if "GIT_SSL_CAINFO" not in inherited and environ.get("SSL_CERT_FILE"):
        inherited["GIT_SSL_CAINFO"] = environ["SSL_CERT_FILE"]  # use the same CAs as the HTTP client
    # The user's list can forbid a protocol, but cannot add one such as `ext`, which runs commands.
    allowed = environ.get("GIT_ALLOW_PROTOCOL", ":".join(_PROTOCOLS)).split(":")
    return {
        "GIT_SSH_COMMAND": _SSH,
        **inherited,
        "LC_ALL": "C",
        "GIT_ALLOW_PROTOCOL": ":".join(name for name in _PROTOCOLS if name in allowed) or "none",
        "GIT_TERMINAL_PROMPT": "0",
        "GIT_CEILING_DIRECTORIES": os.path.dirname(directory),  # noqa: PTH120 - needs a str
        "PATH": os.pathsep.join(get_search_path(environ)),
    }
