"""Warn about a base revision that already contains the change."""

from collections.abc import Iterator, Mapping
from contextlib import suppress

from lockwarden.core.values import Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.branches import find_upstream_behind
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths


def check_base_branch(base: str, untrusted: UntrustedPaths, environ: Mapping[str, str]) -> Iterator[Diagnostic]:
    """Atlantis merges a pull request into the local target branch, which then makes a useless base."""
    # In a submodule, a branch name means the parent's branch.
    outermost = (root for root in untrusted.roots if set(root.parents).isdisjoint(untrusted.roots))
    for root in outermost:
        with suppress(GitError, ToolError):  # The command reports these when it reads the base.
            if upstream := find_upstream_behind(Git.create(root, environ), base):
                yield Diagnostic(
                    severity=Severity.WARNING,
                    message=f"the base {base} is the checked-out branch, and is ahead of its upstream. "
                    "Its new commits are treated as already reviewed, including any change to the policy",
                    hint=f"to check those commits, pass `--base {quote_word(upstream)}`",
                )
