"""Find the target of a change, a name for a new branch, and the commands that push. These only read, and block."""

import os
import re
from collections.abc import Collection
from typing import Final

from lockwarden.core.commands.committing.model import CommitPlan, Remote, Target
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.automatic_base import choose_base
from lockwarden.core.workspace.git.branch_names import has_long_lived_name
from lockwarden.core.workspace.git.branches import list_shared_branches
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import BaseKind
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.topic_branches import list_branch_tips

HEADS: Final = "refs/heads/"
_OPERATION: Final = "read the branches"
_MAX_NAME_WORDS: Final = 6
_FILLER_WORDS: Final = re.compile(r", and .*| from \S+| in \S+( roots)?$| (to|the|of|for|key)(?= )")
_INVALID_NAME: Final = re.compile(r"[\x00-\x20\x7f~^:?*\[\\]|\.\.|@\{|//|(^|/)\.|\.lock(/|$)|^[-+/]|[/.]$|^(@|HEAD)$")
"""See git-check-ref-format(1). A name that starts with `+` would force its push."""


def name_target(ref: str, commit: str) -> Target:
    return Target(ref.removeprefix(HEADS).removeprefix("refs/remotes/"), commit)


def is_long_lived(git: Git, name: str) -> bool:
    shared = list_shared_branches(git)
    return has_long_lived_name(name) or any(branch.is_long_lived and branch.short_name == name for branch in shared)


def find_target(repository: Repository, current: str, named_base: str) -> Target | None:
    """Return the branch whose rules a pull request from HEAD would have to pass, or None if there is none."""
    git = repository.git
    if named_base:
        ref = repository.resolve_commit(named_base).ref
        # The branch's own copy on a remote has its author's rules.
        for tip in list_branch_tips(git):
            if tip.ref == ref and tip.short_name != current:
                return name_target(ref, tip.id)

    long_lived = [branch for branch in list_shared_branches(git) if branch.is_long_lived]
    long_lived.sort(key=lambda branch: (not branch.is_default, not branch.is_mainline))
    candidates = [branch for branch in long_lived if branch.short_name == current]
    if not candidates and (base := choose_base(repository, {})).kind is BaseKind.BRANCH:
        candidates = [branch for branch in long_lived if branch.ref == base.revision]
    # A topic branch without commits of its own is a part of its target.
    if not candidates:
        candidates = [branch for branch in long_lived if _contains_head(git, branch.id)]
    return name_target(candidates[0].ref, candidates[0].id) if candidates else None


def _contains_head(git: Git, commit: str) -> bool:
    return git.run("merge-base", "--is-ancestor", "HEAD", commit, operation=_OPERATION).exit_code == 0


def list_taken_names(git: Git) -> frozenset[str]:
    """A new branch with the name of a remote's could be pushed on top of someone else's work."""
    return frozenset(tip.short_name for tip in list_branch_tips(git))


def suggest_name(subject: str, taken: Collection[str]) -> str:
    """Return an unused name such as `upgrade-acme-widget-3.2.1`."""
    words = re.findall(r"\d+(?:\.\d+)+|[a-z0-9]+", _FILLER_WORDS.sub("", subject).lower())
    name = stem = "-".join(words[:_MAX_NAME_WORDS])
    number = 1
    while name in taken:
        number += 1
        name = f"{stem}-{number}"
    return name


def explain_unusable_name(name: str, taken: Collection[str]) -> str:
    """Return why a new branch cannot have this name, or an empty string."""
    if not name or _INVALID_NAME.search(name):
        return "enter a valid branch name, without spaces"
    return f"the branch {name} already exists" if name in taken else ""


def find_remote(git: Git, current: str) -> Remote:
    remotes = os.fsdecode(git.check_output("remote", operation=_OPERATION)).split()
    if not remotes:
        return Remote()
    choices = (_read_setting(git, "remote.pushDefault"), "origin")
    default = next((name for name in choices if name in remotes), remotes[0])
    own_remote = _read_setting(git, f"branch.{current}.remote")
    push_remote = _read_setting(git, f"branch.{current}.pushRemote") or _read_setting(git, "remote.pushDefault")
    upstream = _read_setting(git, f"branch.{current}.merge").removeprefix(HEADS)

    if not upstream:
        arguments: tuple[str, ...] = ("-u", push_remote if push_remote in remotes else default, current)
    elif upstream != current and is_long_lived(git, upstream):
        # `git switch -c NAME origin/main` tracks main, and `push.default=upstream` would send the commits there.
        arguments = ("-u", default, f"{current}:{current}")
    elif upstream == current and (push_remote or own_remote) in remotes:
        arguments = (push_remote or own_remote, current)
    else:  # As for a fork's pull request. The remote may be a URL with a token, and Git knows where to push.
        arguments = ()
    return Remote(default, arguments)


def _read_setting(git: Git, name: str) -> str:
    return os.fsdecode(git.run("config", "--get", name, operation=_OPERATION).stdout).strip()


def list_pushes(plan: CommitPlan) -> dict[str, str]:
    """Return the command for each branch of the plan, in the order of merging. It is empty without a remote."""
    commands = {}
    if (rules := plan.rules_branch) is not None:
        commands[rules.name] = _format_push(plan.remote, ("-u", plan.remote.name, rules.name))
    if plan.commits and plan.new_branch:
        commands[plan.new_branch] = _format_push(plan.remote, ("-u", plan.remote.name, plan.new_branch))
    elif plan.commits:
        commands[plan.branch] = _format_push(plan.remote, plan.remote.push_current)
    return commands


def _format_push(remote: Remote, arguments: tuple[str, ...]) -> str:
    if not remote.name:
        return ""
    # A stranger chose the name of a fetched branch. Git would read these as a forced push and as an option.
    words = (HEADS + word if word.startswith(("+", "-")) and word != "-u" else word for word in arguments)
    return escape_controls(" ".join(("git push", *map(quote_word, words))))
