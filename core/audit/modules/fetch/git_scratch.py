"""Run Git in a temporary repository, so that it never reads the configuration of a checkout."""

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.modules.fetch.git_anonymous import remove_logins
from lockwarden.core.audit.modules.fetch.git_failures import (
    describe_git_failure,
    find_login_prompt,
    log_git_failure,
    may_need_login,
)
from lockwarden.core.audit.modules.fetch.git_logins import (
    UnscopedLogin,
    find_unscoped_logins,
    iter_rewrites,
    rewrite_url,
    select_scoped_settings,
    suggest_machine_entry,
    suggest_scoping,
)
from lockwarden.core.audit.modules.fetch.git_netrc import hide_default_entry
from lockwarden.core.audit.modules.fetch.git_redirects import (
    MAX_GIT_REDIRECTS,
    MAX_TRACE_BYTES,
    TOO_MANY_REDIRECTS,
    TRACE_VARIABLES,
    find_moved_repository,
    is_redirect,
    redirect_settings,
)
from lockwarden.core.audit.modules.fetch.git_settings import GitSetting, UserGit, parse_settings, replace_settings
from lockwarden.core.audit.settings.login_hosts import get_login_host
from lockwarden.core.review.modules.model.resolution import Unresolved
from lockwarden.core.system.log import LOG
from lockwarden.core.system.processes import ProcessLimits
from lockwarden.core.workspace.git.executable import find_git
from lockwarden.core.workspace.git.process import GitOutput, run_git_process

_CONFIG_OVERRIDES: Final = ("core.hooksPath=/dev/null", "core.fsmonitor=false", "core.symlinks=true", "gc.auto=0")
_FORCED_VARIABLES: Final = {
    "LC_ALL": "C",  # Error classification needs untranslated messages.
    "GIT_TERMINAL_PROMPT": "0",
    "GIT_TRACE2": "0",  # The configuration can turn these traces on, too.
    "GIT_TRACE2_EVENT": "0",
    "GIT_TRACE2_PERF": "0",
}
_LIST_SETTINGS: Final = ("config", "--list", "-z", "--show-scope", "--show-origin")
_PROTOCOLS: Final = ("https", "ssh")
_SSH_COMMAND: Final = "ssh -o ConnectTimeout=10"


class ScratchRepository:
    """A repository in an empty private directory. Methods block, and raise GitError or ToolError if Git cannot run."""

    def __init__(self, user: UserGit, directory: Path, url: str, *, limits: ProcessLimits, operation: str) -> None:
        """`operation` completes the phrase "git could not ..."."""
        self.directory = directory
        self.url = url
        self._user = user
        self._limits = limits
        self._operation = operation
        self._ignored = {name for name in user.ignored_variables if name.startswith(("GIT_", "SSH_"))}
        self._scoping_hint = ""
        self._refused_redirect: Unresolved | None = None

    def create(self, object_format: str = "sha1") -> Unresolved | None:
        """Return why the repository could not be created, if that failed."""
        # Git's default format depends on its version, and a fetch fails unless the remote has the same one.
        result = self.run_isolated("init", "--quiet", "--template=", f"--object-format={object_format}")
        if result.exit_code == 0:
            return None
        # The remote has not been contacted yet, and Git's message does not mention a full disk.
        hint = "set `TMPDIR` to a writable directory with free space"
        operation = "create a repository in the temporary directory, whose disk may be full"
        return describe_git_failure(result, operation, hint, environ=self._user.environ, ignored=(), scoping_hint="")

    def run_isolated(self, *arguments: str) -> GitOutput:
        """Run Git without user configuration, prompts or network access."""
        environ = {
            "PATH": self._user.environ["PATH"],
            "HOME": os.devnull,
            "LC_ALL": "C",
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_CONFIG_GLOBAL": os.devnull,
            "GIT_ALLOW_PROTOCOL": "none",
            "GIT_TERMINAL_PROMPT": "0",
            "GIT_LFS_SKIP_SMUDGE": "1",
            "GIT_CEILING_DIRECTORIES": str(self.directory.parent),
        }
        return self._run(environ, arguments)

    def run_remote(self, *arguments: str) -> GitOutput:
        """Run a command that contacts the remote, with the user's login."""
        environ = self._user.environ | _FORCED_VARIABLES | {"GIT_DIR": self._name_git_dir()}
        listing = self._run_as_clone(environ, _LIST_SETTINGS)
        if listing.exit_code != 0:
            return listing
        settings = list(parse_settings(listing.stdout))
        if ignored := list(filter(self._user.is_ignored, settings)):
            self._ignored.update(setting.name for setting in ignored)
            settings = [setting for setting in settings if setting not in ignored]
            environ = replace_settings(environ, settings)

        if self._user.is_anonymous:
            return self._request(*remove_logins(environ, settings), arguments)
        if self._user.limits_hosts and UnscopedLogin.NETRC in find_unscoped_logins(environ, settings, self.url):
            return self._request_without_default_entry(environ, settings, arguments)
        return self._request_with_allowed_logins(environ, settings, arguments)

    def describe_failure(self, result: GitOutput, hint: str) -> Unresolved:
        refusal = self._refused_redirect
        if refusal is not None and is_redirect(result):
            return replace(refusal, reason=f"git could not {self._operation}: {refusal.reason}")
        return describe_git_failure(
            result,
            self._operation,
            hint,
            environ=self._user.environ,
            ignored=self._ignored,
            scoping_hint=self._scoping_hint,
        )

    def _request_without_default_entry(
        self, environ: Mapping[str, str], settings: Sequence[GitSetting], arguments: Sequence[str]
    ) -> GitOutput:
        with hide_default_entry(environ) as home:
            # Git would evaluate `includeIf "gitdir:~/…"` differently in another home directory.
            result = self._request_with_allowed_logins(replace_settings(environ, settings) | home, settings, arguments)
        if find_login_prompt(result) and not self._scoping_hint:
            self._scoping_hint = suggest_machine_entry(rewrite_url(settings, self.url))
        return result

    def _request_with_allowed_logins(
        self, environ: Mapping[str, str], settings: Sequence[GitSetting], arguments: Sequence[str]
    ) -> GitOutput:
        hosts = self._user.login_hosts
        if hosts is None or not (unscoped := find_unscoped_logins(environ, settings, self.url)):
            return self._request(environ, settings, arguments)

        # 1. Try without the logins that name no host. A public module needs none.
        result = self._request_with_scoped_logins(environ, settings, arguments)
        if result.exit_code == 0:
            return result

        # 2. The requested host must be allowed, and so must the target of a redirect that demands the login.
        requested = rewrite_url(settings, self.url)
        prompt = find_login_prompt(result)
        refused = ""
        if not hosts.allows(self.url) and not hosts.allows(requested):
            refused = requested
        elif prompt and get_login_host(prompt) != get_login_host(requested) and not hosts.allows(prompt):
            refused = prompt
        if refused:
            if may_need_login(result):
                hosts.has_refused = True
                self._scoping_hint = suggest_scoping(unscoped, refused)
                LOG.debug("%s", self._scoping_hint)
            return result

        # 3. Try again with every login. Without a prompt, it is unknown where a redirect would lead.
        if not prompt:
            arguments = ("-c", "http.followRedirects=false", *arguments)
        return self._request(environ, settings, arguments)

    def _request_with_scoped_logins(
        self, environ: Mapping[str, str], settings: Sequence[GitSetting], arguments: Sequence[str]
    ) -> GitOutput:
        scoped = select_scoped_settings(settings, self.url)
        # An empty value also keeps Git from falling back to `SSH_ASKPASS`.
        variables = replace_settings(environ, scoped) | {"GIT_ASKPASS": ""}
        if _has_own_ssh_command(variables, scoped):
            # Options cannot be added to an unknown command, so the passphrase is withheld too.
            variables.pop("SSH_ASKPASS", None)
        elif variables.get("SSH_ASKPASS"):
            variables["GIT_SSH_COMMAND"] = f"{_SSH_COMMAND} -o PreferredAuthentications=publickey"
        with hide_default_entry(variables) as home:
            return self._request(variables | home, scoped, arguments)

    def _request(
        self, environ: Mapping[str, str], settings: Sequence[GitSetting], arguments: Sequence[str]
    ) -> GitOutput:
        variables = dict(environ)
        variables |= _choose_certificates(environ, settings, self.url)
        variables |= _choose_ssh_command(environ, settings)
        variables |= _choose_protocols(environ, settings, self.url)
        if self._user.limits_hosts:
            result = self._run_within_host(variables, settings, arguments)
        else:
            result = self._run_as_clone(variables, arguments)
        if result.exit_code != 0:
            log_git_failure(result, self._operation, self._user.environ)
        return result

    def _run_within_host(
        self, environ: Mapping[str, str], settings: Sequence[GitSetting], arguments: Sequence[str]
    ) -> GitOutput:
        """Run a command, and repeat it for each redirect to the same scheme, host and port."""
        arguments = ("-c", "http.followRedirects=false", *arguments)
        # The user's setting for one URL would take precedence over that option.
        if overrides := [setting for setting in settings if setting.name == "http.followredirects"]:
            settings = [setting for setting in settings if setting not in overrides]
            environ = replace_settings(environ, settings)

        trace_limits = replace(self._limits, stderr_bytes=MAX_TRACE_BYTES)
        for _ in range(MAX_GIT_REDIRECTS + 1):
            result = self._run_as_clone(environ, arguments)
            if not is_redirect(result):
                return result
            # A separate run keeps the trace out of every error message.
            trace = self._run_as_clone({**environ, **TRACE_VARIABLES}, arguments, trace_limits).stderr
            target = find_moved_repository(rewrite_url(settings, self.url), trace)
            if isinstance(target, Unresolved):
                self._refused_redirect = target
                return result
            settings = redirect_settings(settings, self.url, target)
            environ = replace_settings(environ, settings)
        self._refused_redirect = TOO_MANY_REDIRECTS
        return result

    def _run_as_clone(
        self, environ: Mapping[str, str], arguments: Sequence[str], limits: ProcessLimits | None = None
    ) -> GitOutput:
        """A clone has a remote, which `includeIf "hasconfig:remote.*.url:…"` tests."""
        return self._run(environ, ("-c", f"remote.origin.url={self.url}", *arguments), limits)

    def _name_git_dir(self) -> str:
        """Return a path to this repository that leads through the user's directory, as in `/src/../tmp/x/.git`.

        `init` clones into that directory, so `includeIf "gitdir:/src/"` applies to its clones. Git also matches such
        a condition against the unresolved path.
        """
        start = os.path.realpath(self._user.directory)
        return str(Path(start, os.path.relpath(os.path.realpath(self.directory), start), ".git"))

    def _run(
        self, environ: Mapping[str, str], arguments: Sequence[str], limits: ProcessLimits | None = None
    ) -> GitOutput:
        overrides = [part for setting in _CONFIG_OVERRIDES for part in ("-c", setting)]
        return run_git_process(
            [str(find_git(environ)), *overrides, *arguments],
            environ=environ,
            directory=self.directory,
            stdin=b"",
            limits=limits or self._limits,
            operation=self._operation,
        )


def _choose_certificates(environ: Mapping[str, str], settings: Sequence[GitSetting], url: str) -> dict[str, str]:
    """Trust the same CAs as the HTTP client, unless the user has chosen others for Git."""
    # Some distributions of Git name their own bundle in the system's file. That is not the user's choice.
    bundles = (setting for setting in settings if setting.name == "http.sslcainfo" and setting.scope != "system")
    is_configured = any(url.startswith(bundle.subsection) for bundle in bundles)
    if is_configured or environ.get("GIT_SSL_CAINFO") or not environ.get("SSL_CERT_FILE"):
        return {}
    return {"GIT_SSL_CAINFO": environ["SSL_CERT_FILE"]}


def _choose_ssh_command(environ: Mapping[str, str], settings: Sequence[GitSetting]) -> dict[str, str]:
    """Make SSH fail quickly, unless that would override the user's own command."""
    if _has_own_ssh_command(environ, settings):
        return {}
    command = _SSH_COMMAND
    # Batch mode would disable the program that supplies the key's passphrase.
    if not environ.get("SSH_ASKPASS"):
        command += " -o BatchMode=yes"
    return {"GIT_SSH_COMMAND": command}


def _has_own_ssh_command(environ: Mapping[str, str], settings: Sequence[GitSetting]) -> bool:
    is_configured = any(setting.key == "core.sshcommand" for setting in settings)
    return is_configured or bool(environ.get("GIT_SSH_COMMAND") or environ.get("GIT_SSH"))


def _choose_protocols(environ: Mapping[str, str], settings: Sequence[GitSetting], url: str) -> dict[str, str]:
    """Allow only encrypted protocols, also after a redirect, unless the user has rewritten the URL to another one."""
    if any(not rewrite.subsection.startswith("https://") for rewrite in iter_rewrites(settings, url)):
        return {}
    # The user's list can forbid a protocol, but cannot add one such as `ext`, which runs commands.
    allowed = environ.get("GIT_ALLOW_PROTOCOL", ":".join(_PROTOCOLS)).split(":")
    return {"GIT_ALLOW_PROTOCOL": ":".join(name for name in _PROTOCOLS if name in allowed) or "none"}
