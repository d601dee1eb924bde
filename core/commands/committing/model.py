"""The plan for a commit, and its outcome. File names are relative to the top of the working tree."""

from dataclasses import dataclass, field
from enum import Enum, StrEnum, auto
from pathlib import Path
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.workspace.changes.uncommitted import PendingCommit, UnstagedWork


class CommitRequest(Struct, frozen=True, kw_only=True):
    commit: PendingCommit
    work: UnstagedWork
    needs_rules_first: bool
    named_base: str = ""


class TargetPin(NamedTuple):
    """The user's input from the pin dialog of a branch's review."""

    key: KeySeen
    patterns: tuple[ProviderPattern, ...]
    reason: str


class FileEdit(NamedTuple):
    """The content of a file before and after a commit. None means that there is no such file."""

    name: str
    before: bytes | None
    after: bytes | None


class Status(StrEnum):
    ADDED = "added"
    CHANGED = "changed"
    DELETED = "deleted"


class Staging(Enum):
    DONE = auto()
    """The user has staged the file, and the commit takes that version."""
    TRACKED = auto()
    UNTRACKED = auto()


class CommitFile(Struct, frozen=True, kw_only=True):
    name: str
    status: Status
    staging: Staging
    version: str
    """The mode and the ID in the index if `staging` is done. Otherwise, it identifies the file on disk."""
    is_unreviewed: bool = False
    """Whether the user has staged it, and it is no kind of file that the check reads."""


class Message(NamedTuple):
    subject: str
    body: str = ""

    @property
    def text(self) -> str:
        return f"{self.subject}\n\n{self.body}".strip()


class PlannedCommit(Struct, frozen=True, kw_only=True):
    message: Message
    files: tuple[CommitFile, ...]
    restaged: tuple[str, ...] = ()
    """The files whose staged edit the working tree has taken back. Staging them keeps them out of the commit."""
    has_only_rules: bool = False
    """Whether the rules are committed ahead of the rest, which may be staged already."""


class Target(NamedTuple):
    """The branch that a pull request would be merged into."""

    name: str
    commit: str


class RulesBranch(Struct, frozen=True, kw_only=True):
    """One commit on the target's tip, which has only the user's edit to the rules."""

    name: str
    target: Target
    message: Message
    edits: tuple[FileEdit, ...]
    exists: bool = False
    """Whether an earlier attempt has made exactly this commit."""
    moves: tuple[FileEdit, ...] = ()
    """The edits to the working tree that put the user's new blocks where this branch has them."""


class Remote(NamedTuple):
    name: str = ""
    """Where a new branch is pushed. Empty if the repository has no remote."""
    push_current: tuple[str, ...] = ()
    """The arguments of `git push` for the current branch."""


class CommitPlan(Struct, frozen=True, kw_only=True):
    """Two plans are equal only if the index, HEAD and the listed files are."""

    top: Path
    head: str = ""
    """Empty before the first commit."""
    branch: str = ""
    """Empty if HEAD is detached."""
    new_branch: str = ""
    """If set, the commits go on this new branch, which starts at HEAD."""
    commits: tuple[PlannedCommit, ...] = ()
    rules_branch: RulesBranch | None = None
    left_out: tuple[str, ...] = ()
    """The other edits in the changed roots."""
    unread_files: tuple[str, ...] = ()
    """With a named base, the files that the branch changes and the check does not read. They could be its hooks."""
    notes: tuple[str, ...] = ()
    """Notes for the user about an edit that no earlier preview has shown."""
    remote: Remote = Remote()
    taken_names: frozenset[str] = frozenset()
    """The names of the local and the remote branches."""

    @property
    def commit_branch(self) -> str:
        return self.new_branch or self.branch

    @property
    def messages(self) -> tuple[Message, ...]:
        """The rules have the same message on both branches."""
        first = () if self.rules_branch is None else (self.rules_branch.message,)
        return tuple(dict.fromkeys((*first, *(commit.message for commit in self.commits))))

    @property
    def reserved_names(self) -> frozenset[str]:
        return self.taken_names if self.rules_branch is None else self.taken_names | {self.rules_branch.name}


@dataclass
class CommitChoices:
    """The user's edits to a plan. They still apply if it is planned again, as after a hook has failed."""

    messages: dict[Message, Message] = field(default_factory=dict)
    branch_names: dict[str, str] = field(default_factory=dict)
    """Both have the user's replacement for each suggestion."""
    stays_on_branch: bool = False

    def apply(self, plan: CommitPlan) -> CommitPlan:
        rules, new_branch = plan.rules_branch, self.branch_names.get(plan.new_branch, plan.new_branch)
        if rules is not None:
            rules = replace(rules, message=self._edit(rules.message))
        # A commit on a long-lived branch gets no pull request, so its rules need none either.
        if self.stays_on_branch and plan.new_branch and plan.branch:
            rules, new_branch = None, ""
        commits = tuple(replace(commit, message=self._edit(commit.message)) for commit in plan.commits)
        return replace(plan, commits=commits, rules_branch=rules, new_branch=new_branch)

    def _edit(self, message: Message) -> Message:
        return self.messages.get(message, message)


@dataclass
class Progress:
    """The steps of a plan, in words for the user. It is still right after a step has raised an error."""

    done: list[str] = field(default_factory=list)
    remaining: list[str] = field(default_factory=list)
    has_staged: bool = False
    """Whether files were staged for a commit that was not made."""
