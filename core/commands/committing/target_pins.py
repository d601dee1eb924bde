"""In a branch's review, pin a key on a new branch from the target, with no checkout.

The branch under review is untrusted. So the policy that is edited, and the roots whose keys must stay accepted, are
read from the target's tip.
"""

import asyncio
import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.plan import apply_session_choice
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.commands.branch_review.checkout import BranchCheckout
from lockwarden.core.commands.committing import branches
from lockwarden.core.commands.committing.messages import write_message
from lockwarden.core.commands.committing.model import CommitPlan, FileEdit, Target, TargetPin
from lockwarden.core.commands.committing.rules_branch import RulesBranchError, plan_rules_branch
from lockwarden.core.commands.pin import PinRequest, survey_pin
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.pin_plans import PinNeeds
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.trust.policy.edit import add_pin
from lockwarden.core.trust.policy.model import NO_POLICY, POLICY_FILE_NAME, Policy
from lockwarden.core.trust.policy.pin_comments import PinComment
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.commit_tree import CommitTree
from lockwarden.core.workspace.files.policy_files import load_policy
from lockwarden.core.workspace.files.rule_files import Origin, RuleFile
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.identity import read_git_identity
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.renames import find_files_by_name
from lockwarden.core.workspace.git.trees import read_regular_file

_NO_PLATFORMS: Final = PlatformChoice(requested=frozenset())


class _TargetPolicy(NamedTuple):
    name: str
    policy: Policy
    """`NO_POLICY` if the target has no such file."""
    review: Review
    """A root of the branch that the policy would judge."""
    locked: tuple[ProviderAddress, ...]
    """The providers of the target's roots that it governs."""


class TargetPins(Struct, frozen=True):
    """Use this in the private repository of the branch. The methods raise LockwardenError, and write nothing."""

    checkout: BranchCheckout
    options: AuditOptions
    runtime: Runtime

    @property
    def _target(self) -> Target:
        return Target(self.checkout.base.name, self.checkout.base.id)

    def _open_own_git(self) -> Git:
        return Git.create(self.checkout.own_top, self.runtime.environ)

    async def edit(
        self, pin: TargetPin, reviews: Sequence[Review], sources: tuple[SourceSpec, ...]
    ) -> tuple[tuple[FileEdit, ...], tuple[str, ...]]:
        """Return the edits to the policies that judge these roots of the branch, and notes about other keys."""
        options = apply_session_choice(self.options, self.runtime, sources, _NO_PLATFORMS)
        finder = create_context_loader(options, self.runtime)
        comment = await asyncio.to_thread(self._write_comment, pin)
        edits: list[FileEdit] = []
        notes: list[str] = []
        for target in await asyncio.to_thread(self._read_policies, reviews, finder):
            policy = target.policy
            pinned = [
                pattern for key in policy.keys if key.fingerprint == pin.key.fingerprint for pattern in key.providers
            ]
            if not (patterns := [pattern for pattern in pin.patterns if pattern not in pinned]):
                continue
            policy = add_pin(policy, pin.key, patterns, comment=comment)
            for needs in await self._survey(pin, target, finder, options):
                notes += needs.describe()
                for kept in needs.kept:
                    policy = add_pin(policy, kept.key, [ProviderPattern.parse(str(needs.address))])
            edits.append(FileEdit(target.name, target.policy.data if target.policy.path else None, policy.data))
        if not edits:
            raise RulesBranchError(f"{self._target.name} already pins this key for these providers")
        return tuple(edits), tuple(dict.fromkeys(notes))

    def plan(self, edits: tuple[FileEdit, ...], notes: tuple[str, ...]) -> CommitPlan:
        """Blocks."""
        git = self._open_own_git()
        message = write_message(edits, (), [edit.name for edit in edits], self.runtime.second_reader)
        branch = plan_rules_branch(git, edits, self._target, message, branches.list_taken_names(git))
        return CommitPlan(top=git.directory, rules_branch=branch, remote=branches.find_remote(git, ""), notes=notes)

    def _write_comment(self, pin: TargetPin) -> PinComment | None:
        if not pin.reason.strip():
            return None
        author, today = read_git_identity(self.checkout.own_top, self.runtime.environ), self.runtime.now().date()
        return PinComment(fingerprint=pin.key.fingerprint, reason=pin.reason, author=author, pinned_on=today)

    async def _survey(
        self, pin: TargetPin, target: _TargetPolicy, finder: ContextFinder, options: AuditOptions
    ) -> list[PinNeeds]:
        """A provider's first pin rejects every other key, and a pattern can cover further providers."""
        named = (ProviderAddress.parse(str(pattern)) for pattern in pin.patterns if pattern.type != WILDCARD)
        context = target.review.context
        context = context.with_rules(replace(context.rules, policy=target.policy))
        needs = []
        for address in dict.fromkeys((*target.locked, *named)):
            if any(pattern.matches(address) for pattern in pin.patterns):
                lock_files = [target.review.lock_file]
                request = PinRequest(
                    address=address, fingerprint=pin.key.fingerprint, lock_files=lock_files, context=context
                )
                needs.append(await survey_pin(request, finder, options, self.runtime))
        return needs

    def _read_policies(self, reviews: Sequence[Review], finder: ContextFinder) -> list[_TargetPolicy]:
        tree = CommitTree(git=self._open_own_git(), origin=Origin(commit=self._target.commit))
        explicit = finder.rules.explicit_policy
        chosen = "" if explicit is None else self._to_name(explicit.path)

        def locate(lock_file: str) -> str:
            return chosen or next((name for _, name in tree.list_policy_paths(lock_file)), POLICY_FILE_NAME)

        by_policy = {locate(self._to_name(Path(review.lock_file.path))): review for review in reviews}
        lock_files = find_files_by_name(tree.git, self._target.commit, LOCK_FILE_NAME.encode())
        policies = []
        for name, review in by_policy.items():
            data = read_regular_file(tree.git, self._target.commit, os.fsencode(name))  # This refuses a symlink.
            policy = NO_POLICY
            if data is not None:
                policy = load_policy(RuleFile(tree=tree, path=tree.git.directory / name, name=name, data=data))
            governed = sorted(path for path in lock_files if locate(os.fsdecode(path)) == name)
            locked = tuple(dict.fromkeys(self._iter_locked(tree.git, governed, review)))
            policies.append(_TargetPolicy(name, policy, review, locked))
        return policies

    def _iter_locked(self, git: Git, lock_files: Sequence[bytes], review: Review) -> Iterator[ProviderAddress]:
        for path in lock_files:
            with suppress(InputError):  # A root whose lock file is unreadable fails with or without the pin.
                data = read_regular_file(git, self._target.commit, path) or b""
                reader, client = self.runtime.second_reader, review.lock_file.client
                lock_file = parse_lock_file(data, path=os.fsdecode(path), second_reader=reader, client=client)
                yield from (entry.address for entry in lock_file.entries)

    def _to_name(self, path: Path) -> str:
        top = self.checkout.to_private(self.checkout.own_top)
        if not (absolute := resolve_parent(path)).is_relative_to(top):
            raise RulesBranchError(
                f"{path} is outside the repository, so the pin cannot get a branch of its own",
                hint="switch to the branch, and pin the key there",
            )
        return str(absolute.relative_to(top))
