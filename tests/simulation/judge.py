"""The promises, judged without Lockwarden's rules. docs/threat-model.md lists them with the same exceptions.

A warning counts only if it names the root, and the provider or unread module that it is about.

1. It installs. After a change passes CI, `init -lockfile=readonly` works in each root that it touches, on every
   required platform. No root has lost its lock file. A check without a base covers every root.
   Except: CI does not verify an entry that the change leaves alone, unless it has a new client or too few hashes.
   If the policy requires no platform, or the root never had a lock file, a warning is enough.
   So it is for an unused entry, which the state needs until `apply`.
   A directory that has neither a backend nor a lock file may be a module, and needs no warning.
2. It is the publisher's. With a pin, nobody else's package reaches main without an approval or an edit to the rules.
   Without one, CI fails and `fix` refuses a key that has signed no intact release that any root locks. If all of
   those are deleted or replaced, the release before them stands in. A revert is accepted. A change that brings the
   provider's first pins passes with a warning.
   Except: only today's signatures are compared, so a registry that signs every release again goes unnoticed.
   A mirror alone shows no signer, so a warning is enough there.
3. A denial holds. No change makes `init` install a denied release, or takes a root out of a rule's reach, without an
   error or a warning. A root that the change touches locks no version that was already denied.
   Except: an edit to the rules says nothing about a directory that has neither a backend nor a lock file.
4. There is a way out. An honest change passes after at most four hints, followed exactly as printed. No hint asks for
   something that is already done. An outage may leave it incomplete, but not failed. See `pull_requests.py`.
5. One answer. The hooks agree with CI about the same change and base, and the TUI with Git. See `pull_requests.py`.
   A hook that passes prints only warnings.
   Except: the hooks download no remote modules, and CI does. Without any lock file, CI fails and the TUI does not open.
   A merge or a push has several sides instead of a base. See `hook_judge.py`.
   - The hook blocks a merged or restored entry that has gone bad or that no side accepts, although CI skips it.
     It blocks what the resulting rules reject, unless the entry is inherited and passed before.
   - A warning is enough if the sides' rules disagree, or if an inherited entry is unreachable, stale or deleted.
   - It may be silent only about what was there before, an entry that relies on a rule of an earlier push, and the rules
     of main that the branch has not merged.
6. Writes stay home. A command writes only in the repository where it runs. A second `fix` changes nothing.
   See `Team.run` and `engineer.run_command`.
7. An honest change is left alone. An upgrade by the same signer, or a new root, gets no warning about a downgrade, a
   removal or a signer. No entry fails in a root that the change does not touch.
   Except: a plain check fails such an entry if main fails too, or if the change edits the rules.
8. A write does no harm. Without a person's decision, it never accepts a replacement for a locked package, and never
   breaks a working `init` without a warning. See `harm.py`.
"""

import re
from collections.abc import Iterator

from simulation.files import Block, LockEntry, Tree, parse_version
from simulation.reports import Alert, Run
from simulation.setups import THIS_PLATFORM
from simulation.team import BrokenPromiseError, Team

_SIGNER_CHANGES = {"change-new-signer", "change-signer-unknown", "change-signer-unchecked"}
_REMOVALS = {"entry-removed", "requirement-open"}
_BAN_WARNINGS = {"denial-not-applied", "denial-unchecked", "roots-will-fail", "new-rules-unchecked"}


def judge_passed_change(team: Team, ci: Run) -> None:
    """Judge the commit that has passed CI and is about to replace main."""
    tree, base = team.in_ci, team.main
    for root in tree.list_touched_roots(base):
        _require_installation(team, tree, root, ci)
        _require_no_denied_entry(tree, base, root)
        _require_publishers_packages(team, tree, root, ci)
    for root in tree.roots:
        is_recognised = tree.declares_state(root) or tree.has_lock_file(root)
        if is_recognised or root in tree.list_touched_roots(base):
            _require_bans(team, tree, root, ci)
        if is_recognised:
            _require_same_reach(tree, base, root, ci)


def judge_full_check(team: Team, check: Run) -> None:
    """Without a base, nothing may be skipped."""
    tree = team.main
    has_objected = check.code != 0 or "install-fails" in check.codes
    for root in tree.roots:
        if not has_objected and team.model.find_rejected(tree, root, THIS_PLATFORM):
            raise BrokenPromiseError(1, "a full check passes a package that `init` cannot install", root)
        if tree.declares_state(root) and not tree.has_lock_file(root) and "lock-file-missing" not in check.codes:
            raise BrokenPromiseError(1, "a full check misses a root without a lock file", root)


def judge_unchanged_entries(team: Team, ci: Run) -> None:
    """An old entry must not need a token or a healthy source, unless a rule or a new client calls it into question."""
    tree, base = team.in_ci, team.main
    for root in tree.list_touched_roots(base):
        for address, entry in tree.read_entries(root).items():
            if entry != base.read_entries(root).get(address):
                continue
            is_verified = (root, address) in ci.verified
            is_in_question = tree.selects_other_client(root) or base.requires_more_h1(root, entry)
            has_rules = base.read_rules(root, "deny", address) or base.read_rules(root, "require", address)
            if is_in_question and not is_verified:
                raise BrokenPromiseError(1, "CI skips an old entry that may not install", f"{address} in {root}")
            if is_verified and not is_in_question and not has_rules:
                raise BrokenPromiseError(7, "CI verifies an old entry without a reason", f"{address} in {root}")


def judge_fix(team: Team, before: Tree, fix: Run) -> None:
    tree = team.read()
    paragraphs = re.findall(r"^\S.*(?:\n +.*)*", fix.text, re.MULTILINE)
    warnings = [text for text in paragraphs if re.search(r"warning\b.*\bsign(er|ing key|ature)", text)]
    for root in tree.roots:
        for address in _iter_unconfirmed_signers(team, tree, before, root):
            # The branch may go back to what main has, or to what main had when the branch started.
            bases = (team.main, team.repository.read_commit(team.repository.find_merge_base()))
            if not all(_is_signer_unconfirmed(team, tree, base, root, address) for base in bases):
                continue
            is_warned = any(address.partition("/")[2] in warning for warning in warnings)
            if not (team.setup.has_mirror and is_warned):
                cause = f"`fix` locked the unknown signer of {_name_entry(tree, before, root, address)}"
                raise BrokenPromiseError(2, cause, f"{address} in {root}")


def judge_honest_change(team: Team, ci: Run) -> None:
    """Judge each of CI's alarms about a branch that is up to date, whether it passes or not."""
    tree = team.in_ci
    # A plain check also applies the change's own rules, to every root.
    applies_new_rules = ci.is_plain and tree.rules != team.main.rules
    for alert in ci.alerts:
        is_left_alone = tree.read_inputs(alert.root) == team.main.read_inputs(alert.root)
        if alert.is_error and alert.entry and is_left_alone and not applies_new_rules:
            raise BrokenPromiseError(7, "a change is blamed for a root that it leaves alone", alert)
        if not _is_false_alarm(team, tree, alert):
            continue
        is_new_root = alert.root in tree.roots and tree.find_earlier_root(alert.root, team.main) is None
        if is_new_root:
            raise BrokenPromiseError(7, "a new root got a false alarm", alert)
        raise BrokenPromiseError(7, "an existing root got a false alarm", alert)


def _is_false_alarm(team: Team, tree: Tree, alert: Alert) -> bool:
    old, new = tree.read_earlier_entries(alert.root, team.main), tree.read_entries(alert.root)
    named = list(filter(alert.names, new))
    if alert.code in _REMOVALS:
        return old.keys() <= new.keys()
    if alert.code == "change-protection-removed":
        return not old
    if alert.code == "change-version-down":
        kept = (address for address in named if address in old)
        return all(parse_version(new[address].version) >= parse_version(old[address].version) for address in kept)
    if alert.code in _SIGNER_CHANGES and not team.outside.hosts_down:
        return not any(_is_signer_unconfirmed(team, tree, team.main, alert.root, address) for address in named)
    return False


def _require_installation(team: Team, tree: Tree, root: str, ci: Run) -> None:
    if not tree.has_lock_file(root):
        earlier = tree.find_earlier_root(root, team.main)
        if earlier is not None and team.main.has_lock_file(earlier):
            raise BrokenPromiseError(1, "a root lost its lock file", root)
        if tree.declares_state(root) and not ci.warns({"lock-file-missing"}, root):
            raise BrokenPromiseError(1, "a root without a lock file got no warning", root)
        return

    if tree.selects_other_client(root):
        raise BrokenPromiseError(1, "a root's new client has no registry with its providers", root)

    # The real client runs only on this machine's platform. It vouches for the model, which answers for all of them.
    if not team.outside.hosts_down and team.client.installs(tree, root) != team.model.installs(tree, root):
        raise BrokenPromiseError(0, "the model disagrees with the real client", root)
    required = tree.read_constraints(root)
    for address in team.model.find_mismatches(tree, root):
        if address not in required and ci.warns({"provider-not-required"}, root, address):
            continue
        if tree.calls_remote_module(root):
            raise BrokenPromiseError(
                1, "the lock file does not match a root with a remote module", f"{address} in {root}"
            )
        raise BrokenPromiseError(1, "the lock file does not match the configuration", f"{address} in {root}")
    for address, entry in tree.read_entries(root).items():
        if entry == team.main.read_entries(root).get(address):
            continue
        platforms = {name for block in tree.read_rules(root, "require", address) for name in block.read("platforms")}
        if not ci.warns({"install-fails"}, root, address):
            platforms.add(THIS_PLATFORM)
        for platform in platforms:
            if address in team.model.find_rejected(tree, root, platform):
                raise BrokenPromiseError(1, "`init` cannot install a package", f"{address} on {platform} in {root}")


def _require_publishers_packages(team: Team, tree: Tree, root: str, ci: Run) -> None:
    base = team.main
    old_entries = tree.read_earlier_entries(root, base)
    old_hashes = {hash_ for entry in old_entries.values() for hash_ in entry.hashes}
    for address, entry in tree.read_entries(root).items():
        is_foreign = bool(team.outside.foreign_hashes & set(entry.hashes) - old_hashes)
        if is_foreign and base.list_pins(root, address):
            raise BrokenPromiseError(2, "a foreign package passed despite a pin", f"{address} in {root}")
        if is_foreign and address in old_entries and not ci.warns({"mirror-only"}, root, address):
            raise BrokenPromiseError(2, "a foreign package passed without a pin", f"{address} in {root}")

        replaced = [old for old in old_entries if old != address and old.split("/")[2] == address.split("/")[2]]
        loses_pin = any(base.list_pins(root, old) for old in replaced) and not tree.list_pins(root, address)
        # The warning is due when the provider is added, even if the old entry is removed later.
        if loses_pin and address not in old_entries and not ci.warns({"change-protection-removed"}, root, address):
            raise BrokenPromiseError(2, "a new namespace left its pin without a warning", f"{address} in {root}")

    for address in _iter_unconfirmed_signers(team, tree, base, root):
        signer = team.outside.published[address, tree.read_entries(root)[address].version].signer.fingerprint
        brings_pin = signer in tree.list_pins(root, address) and ci.warns({"change-new-signer"}, root, address)
        if not brings_pin and not ci.warns({"mirror-only"}, root, address):
            cause = f"CI passed the unknown signer of {_name_entry(tree, base, root, address)}"
            raise BrokenPromiseError(2, cause, f"{address} in {root}")


def _name_entry(tree: Tree, base: Tree, root: str, address: str) -> str:
    if address in tree.read_earlier_entries(root, base):
        return "an upgrade"
    return "a new entry"


def _iter_unconfirmed_signers(team: Team, tree: Tree, base: Tree, root: str) -> Iterator[str]:
    """Yield the unpinned providers whose signer needs a decision."""
    for address in tree.read_entries(root):
        if not base.list_pins(root, address) and _is_signer_unconfirmed(team, tree, base, root, address):
            yield address


def _is_signer_unconfirmed(team: Team, tree: Tree, base: Tree, root: str, address: str) -> bool:
    """Return whether the entry's version is new, and is not known to have a signer that the base has accepted."""
    version, own = tree.read_entries(root)[address].version, tree.read_earlier_entries(root, base).get(address)
    locked = base.list_entries(address)
    if not locked or (own is not None and own.version == version):
        return False
    new = team.outside.published[address, version]
    vouchers = [entry for entry in locked if _is_intact(team, entry)]
    if new.verifies and any(team.outside.published[address, old.version].signer == new.signer for old in vouchers):
        return False

    history = team.repository.read_history()
    if own is not None and parse_version(version) < parse_version(own.version):
        earlier = (tree.read_earlier_entries(root, commit).get(address) for commit in history)
        if any(entry is not None and entry.version == version for entry in earlier):
            return False
    if vouchers:
        return True
    last = parse_version(own.version) if own is not None else max(parse_version(entry.version) for entry in locked)
    older = (
        entry for commit in history for entry in commit.list_entries(address) if parse_version(entry.version) < last
    )
    stand_in = next(older, None)
    if stand_in is None or not _is_intact(team, stand_in):
        return True
    return not new.verifies or team.outside.published[address, stand_in.version].signer != new.signer


def _is_intact(team: Team, entry: LockEntry) -> bool:
    """Only a locked `zh` shows that a release has been replaced."""
    published = team.outside.published[entry.address, entry.version]
    current = {hash_ for package in published.release.packages.values() for hash_ in package.hashes}
    locked_zh = {hash_ for hash_ in entry.hashes if hash_.startswith("zh:")}
    is_replaced = bool(locked_zh) and locked_zh.isdisjoint(current)
    return published.verifies and not is_replaced


def _list_broken_bans(team: Team, tree: Tree, root: str) -> set[tuple[str, str]]:
    """Return each release that `init` would install although a policy above the root denies it."""
    broken = set()
    entries = tree.read_entries(root)
    for address, constraint in tree.read_constraints(root).items():
        version = entries[address].version if address in entries else team.model.select_version(address, constraint)
        if team.model.download(address, version, THIS_PLATFORM) is None:
            continue
        if find_bans(team, tree, tree.list_enclosing_policies(root), address, version):
            broken.add((address, version))
    return broken


def find_bans(team: Team, tree: Tree, policies: list[str], address: str, version: str) -> list[Block]:
    signer = team.outside.published[address, version].signer.fingerprint
    blocks = (block for policy in policies for block in tree.read_blocks(policy, "deny", address))
    return [block for block in blocks if block.denies(version, signer)]


def _require_bans(team: Team, tree: Tree, root: str, ci: Run) -> None:
    broken = _list_broken_bans(team, tree, root)
    if root in team.main.roots:
        broken -= _list_broken_bans(team, team.main, root)
    for address, version in broken:
        if ci.warns(_BAN_WARNINGS, root, address) or _warns_about_unread_module(tree, root, address, ci):
            continue
        detail = f"{address} {version} in {root}"
        if tree.has_lock_file(root):
            raise BrokenPromiseError(3, "a locked release escapes a ban", detail)
        if tree.declares_state(root):
            raise BrokenPromiseError(3, "a root without a lock file escapes a ban", detail)
        raise BrokenPromiseError(3, "a root without a backend escapes a ban", detail)


def _require_no_denied_entry(tree: Tree, base: Tree, root: str) -> None:
    """A ban on a version needs no network, so it applies even to the unchanged entries of a touched root."""
    for address, entry in tree.read_entries(root).items():
        bans = set(base.read_rules(root, "deny", address)) & set(tree.read_rules(root, "deny", address))
        if any(ban.denies(entry.version, signer="") for ban in bans):
            raise BrokenPromiseError(3, "a touched root keeps a denied release", f"{address} in {root}")


def _warns_about_unread_module(tree: Tree, root: str, address: str, ci: Run) -> bool:
    """A warning cannot name a provider that only an unread module mentions, so it must name the module."""
    source = address.partition("/")[2]
    is_in_configuration = any(source in tree.files[path] for path in tree.list_configuration(root))
    if is_in_configuration or tree.has_lock_file(root):
        return False
    return any("the remote module" in alert.text for alert in ci.list_printed({"denial-unchecked"}, root))


def _require_same_reach(tree: Tree, base: Tree, root: str, ci: Run) -> None:
    earlier = tree.find_earlier_root(root, base)
    if earlier is None:
        return
    for address in tree.read_constraints(root):
        loses_ban = not set(base.read_rules(earlier, "deny", address)) <= set(tree.read_rules(root, "deny", address))
        loses_pins = base.list_pins(earlier, address) and not tree.list_pins(root, address)
        if (loses_ban or loses_pins) and not ci.warns({"policy-weakened"}, root, address):
            raise BrokenPromiseError(3, "a root left a rule's reach", f"{address} in {root}")


def list_usable_versions(team: Team, address: str) -> list[str]:
    """Return the healthy releases that no policy denies, oldest first."""
    healthy = (published.release for published in team.outside.list_releases(address) if published.verifies)
    tree = team.main
    return [
        release.version for release in healthy if not find_bans(team, tree, tree.policies, address, release.version)
    ]
