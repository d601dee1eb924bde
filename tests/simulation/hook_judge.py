"""Promise 5 in a merge or a push: the hook agrees with CI, except as "Hooks" in docs/changes.md says.

The facts come from the files and from what was really published. Lockwarden is never asked to excuse its own result.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from lockwarden.demo.lockfile import LockEntry
from simulation.adoption import VAULT
from simulation.files import APPROVALS, Tree, join
from simulation.reports import DIAGNOSTIC, Alert, Run
from simulation.setups import TEAM_PLATFORMS
from simulation.sides import Sides
from simulation.team import BrokenPromiseError, Team

_RULES_DISAGREE = "merged-rules-used"
_NOT_VERIFIED = "merged-entry-skipped"
_MAX_LINES_ABOUT_RULES = 3


def require_only_warnings(hook: Run) -> None:
    """Judge the text of any hook, including that of an ordinary commit."""
    if hook.code != 0:
        return
    for line in hook.text.splitlines():
        is_detail = not line or line[0] in " 0123456789"
        if not is_detail and not line.startswith("warning["):
            raise BrokenPromiseError(5, "a passing hook prints more than warnings", line)
    if rest := DIAGNOSTIC.sub("", hook.text).strip():
        raise BrokenPromiseError(5, "a passing hook prints more than warnings", rest)
    about_rules = [match[0] for match in DIAGNOSTIC.finditer(hook.text) if match[1] == _RULES_DISAGREE]
    if len(about_rules) > 1 or any(len(text.splitlines()) > _MAX_LINES_ABOUT_RULES for text in about_rules):
        raise BrokenPromiseError(5, "a passing hook says too much about merged rules", about_rules)


@dataclass(frozen=True)
class _Locked:
    """An entry of the tree that is committed or pushed."""

    team: Team
    sides: Sides
    root: str
    entry: LockEntry
    has_token: bool

    def __str__(self) -> str:
        return f"{self.entry.address} {self.entry.version} in {self.root}"

    @property
    def is_new(self) -> bool:
        return self.entry not in self.sides.before.read_entries(self.root).values()

    @property
    def is_inherited(self) -> bool:
        lock_files = (self.sides.after.read_earlier_entries(self.root, side) for side in self.sides.others)
        return self.is_new and any(self.entry in entries.values() for entries in lock_files)

    @property
    def lacks_token(self) -> bool:
        return self.entry.address == VAULT and self.team.setup.queries_origin and not self.has_token

    @property
    def is_reachable(self) -> bool:
        return not self.lacks_token and not self.team.outside.hosts_down

    @property
    def has_gone_bad(self) -> bool:
        """Whether a source no longer serves what is locked."""
        outside, release = self.team.outside, (self.entry.address, self.entry.version)
        published = outside.published[release]
        if self.team.setup.queries_origin and (not published.verifies or release in outside.republished):
            return True
        if not outside.foreign_hashes.isdisjoint(self.entry.hashes):
            return True
        if not self.team.setup.has_mirror:
            return False
        mirrored = (outside.read_mirrored(*release, platform) for platform in TEAM_PLATFORMS)
        return any(package is None or not self._is_expected_on_mirror(package.h1) for package in mirrored)

    def _is_expected_on_mirror(self, h1: str) -> bool:
        return h1 in self._list_published_hashes() or h1 in self.entry.hashes

    def _list_published_hashes(self) -> set[str]:
        release = self.team.outside.published[self.entry.address, self.entry.version].release
        return {hash_ for package in release.packages.values() for hash_ in package.hashes}

    def is_rejected_by(self, rules: Tree) -> bool:
        """Return whether it breaks a ban or a pin, or lacks an approval. A moved root keeps its old policy too."""
        address, version, after = self.entry.address, self.entry.version, self.sides.after
        published = self.team.outside.published[address, version]
        signer = ""
        if self.team.setup.queries_origin and self.is_reachable and published.verifies:
            signer = published.signer.fingerprint

        roots = {self.root}
        if self.root in after.roots:
            roots.add(after.find_earlier_root(self.root, rules) or self.root)
        for root in roots:
            if any(ban.denies(version, signer) for ban in rules.read_rules(root, "deny", address)):
                return True
            pins = rules.list_pins(root, address)
            if signer and pins and signer not in pins:
                return True
        own_builds = set(self.entry.hashes) - self._list_published_hashes()
        return bool(signer) and any(hash_ not in rules.files.get(APPROVALS, "") for hash_ in own_builds)

    @property
    def must_block(self) -> bool:
        if not self.is_new:
            return False
        if all(map(self.is_rejected_by, self.sides.with_rules)):
            return True
        if self.is_inherited and not self.is_rejected_by(self.sides.before):
            return False
        return self.is_rejected_by(self.sides.after)

    @property
    def is_disputed(self) -> bool:
        """Whether some rules accept it and others do not. For an old entry, only a new rejection counts."""
        if not self.is_new:
            return self.is_rejected_by(self.sides.after) and not self.is_rejected_by(self.sides.before)
        return len(set(map(self.is_rejected_by, (*self.sides.with_rules, self.sides.after)))) > 1


class HookJudge:
    def __init__(self, team: Team, sides: Sides, hook: Run, *, has_token: bool) -> None:
        self._team = team
        self._sides = sides
        self._hook = hook
        self._entries = list(_iter_entries(team, sides, has_token=has_token))

    def require_documented_result(self) -> None:
        """CI's result does not matter here, because CI skips what comes from main."""
        if self._hook.code != 0:
            return
        codes = self._hook.codes
        for locked in self._entries:
            if locked.must_block:
                raise self._error("passes", "with an entry that the rules reject", locked)
            if locked.is_disputed and codes.isdisjoint({_RULES_DISAGREE, "roots-will-fail"}):
                raise self._error("passes", "without a warning that some rules reject an entry", locked)
            if locked.is_new and locked.lacks_token and not (locked.is_inherited and _NOT_VERIFIED in codes):
                raise self._error("passes", "with an entry that it could not verify", locked)
        if _RULES_DISAGREE in codes and not self._may_rules_disagree():
            raise self._error("passes", "with a false alarm about the rules", self._hook.text)

    def _may_rules_disagree(self) -> bool:
        if any(locked.is_disputed for locked in self._entries):
            return True
        # Without an entry or a healthy source, the judge knows only whether the rules differ.
        after = self._sides.after
        is_known = all(locked.is_reachable and not locked.has_gone_bad for locked in self._entries)
        if is_known and all(map(after.has_lock_file, after.roots)):
            return False
        return any(side.rules != after.rules for side in self._sides.with_rules)

    def require_reason_to_block(self) -> None:
        """The hook has blocked what CI passes."""
        if not any(locked.must_block or (locked.is_inherited and locked.has_gone_bad) for locked in self._entries):
            raise self._error("blocks", "that CI passes", self._hook.codes)

    def require_reason_to_pass(self, ci: Run) -> None:
        """The hook has passed what CI fails. Each of CI's objections needs a reason of its own."""
        objections = [alert for alert in ci.alerts if alert.is_error] or ci.alerts
        unexplained = [alert for alert in objections if not self._is_explained(alert)]
        if unexplained or not objections:
            raise self._error("passes", "that CI fails", unexplained or ci.codes)

    def _is_explained(self, alert: Alert) -> bool:
        sides = self._sides
        # Without another side, the first push of a branch has the same base as CI.
        base = self._team.repository.read_commit(self._team.repository.find_merge_base())
        if sides.before == base and not sides.others:
            return False
        for locked in self._entries:
            if (locked.root, locked.entry.address) == (alert.root, alert.entry):
                return self._may_pass(locked, base)

        # The objection is about a root, such as one whose lock file is stale or deleted.
        inputs = sides.after.read_inputs(alert.root)
        if inputs == sides.before.read_inputs(alert.root):
            return True
        is_inherited = any(inputs == side.read_inputs(alert.root) for side in sides.others)
        return is_inherited and alert.code in self._hook.codes

    def _may_pass(self, locked: _Locked, base: Tree) -> bool:
        if not locked.is_new:
            return True
        if locked.is_disputed:
            return _RULES_DISAGREE in self._hook.codes
        if locked.is_inherited and not locked.is_reachable:
            return _NOT_VERIFIED in self._hook.codes
        # A limit: the entry relies on a rule of an earlier push, which main does not have.
        return locked.is_rejected_by(base) and not locked.is_rejected_by(self._sides.before)

    def _error(self, verb: str, circumstance: str, detail: object) -> BrokenPromiseError:
        return BrokenPromiseError(5, f"the hook {verb} {self._sides.action} {circumstance}", detail)


def _iter_entries(team: Team, sides: Sides, *, has_token: bool) -> Iterator[_Locked]:
    """A lock file may have outlived its root."""
    for path in sides.after.lock_files:
        root = join(path, "..")
        for entry in sides.after.read_entries(root).values():
            yield _Locked(team, sides, root, entry, has_token)
