"""The promises, judged without Lockwarden's rules. docs/threat-model.md lists them with the same exceptions.

1. It installs. After a change passes CI, `init -lockfile=readonly` works in each root that it touches, on every
   required platform. No root has lost its lock file.
   Except: CI does not verify an entry that the change leaves alone. If the policy requires no platform, or the root
   never had a lock file, a warning is enough. So it is for an unused entry, which the state needs until `apply`.
2. It is the publisher's. With a pin, nobody else's package reaches main without an approval or an edit to the rules.
   Without one, a signer that differs or cannot be compared gets at least a warning, from `fix` and from CI.
   Except: only today's signatures are compared, so a registry that signs every release again goes unnoticed.
3. A ban holds. No change makes `init` install a denied release, or takes a root out of a rule's reach, without an
   error or a warning.
4. There is a way out. An honest change passes after at most four hints, followed exactly as printed. No hint asks for
   something that is already done. An outage may leave it incomplete, but not failed. See `pull_requests.py`.
5. One answer. The hook and the TUI agree with CI about the same change and base. See `pull_requests.py`.
6. Writes stay home. A command writes only in the repository where it runs. A second `fix` changes nothing.
   See `Team.run` and `engineer.run_command`.
"""

import re
from collections.abc import Iterator

from simulation.files import Block, Tree
from simulation.setups import THIS_PLATFORM
from simulation.team import BrokenPromiseError, Run, Team

_SIGNER_WARNINGS = {"change-new-signer", "change-signer-unknown", "mirror-only"}
_BAN_WARNINGS = {"denial-not-applied", "denial-unchecked", "roots-will-fail", "new-rules-unchecked"}


def judge_passed_change(team: Team, ci: Run) -> None:
    """Judge the working tree, which has passed CI and is about to replace main."""
    tree, base = team.read(), team.main
    for root in tree.list_touched_roots(base):
        _require_installation(team, tree, root, ci)
        _require_publishers_packages(team, tree, root, ci)
    for root in tree.roots:
        _require_bans(team, tree, root, ci)
        _require_same_reach(tree, base, root, ci)


def judge_fix(team: Team, before: Tree, fix: Run) -> None:
    tree = team.read()
    has_warned = re.search(r"warning\b.*\bsign(er|ing key|ature)", fix.text)
    for root in tree.roots:
        for address in _iter_unconfirmed_signers(team, tree, before, root):
            if not has_warned:
                raise BrokenPromiseError(2, "`fix` did not warn about the signer", f"{address} in {root}")


def _require_installation(team: Team, tree: Tree, root: str, ci: Run) -> None:
    if not tree.has_lock_file(root):
        earlier = tree.find_earlier_root(root, team.main)
        if earlier is not None and team.main.has_lock_file(earlier):
            raise BrokenPromiseError(1, "a root lost its lock file", root)
        if "lock-file-missing" not in ci.alerts:
            raise BrokenPromiseError(1, "a root without a lock file got no warning", root)
        return

    # The real client runs only on this machine's platform. It vouches for the model, which answers for all of them.
    if not team.outside.hosts_down and team.client.installs(tree, root) != team.model.installs(tree, root):
        raise BrokenPromiseError(0, "the model disagrees with the real client", root)
    mismatches = team.model.find_mismatches(tree, root)
    if "provider-not-required" in ci.alerts:
        mismatches &= tree.read_constraints(root).keys()
    if mismatches:
        raise BrokenPromiseError(1, "the lock file does not match the configuration", f"{mismatches} in {root}")
    for address, entry in tree.read_entries(root).items():
        if entry == team.main.read_entries(root).get(address):
            continue
        platforms = {name for block in tree.read_rules(root, "require", address) for name in block.read("platforms")}
        if "install-fails" not in ci.alerts:
            platforms.add(THIS_PLATFORM)
        for platform in platforms:
            if address in team.model.find_rejected(tree, root, platform):
                raise BrokenPromiseError(1, "`init` cannot install a package", f"{address} on {platform} in {root}")


def _require_publishers_packages(team: Team, tree: Tree, root: str, ci: Run) -> None:
    base = team.main
    old_entries = base.read_entries(tree.find_earlier_root(root, base) or root)
    old_hashes = {hash_ for entry in old_entries.values() for hash_ in entry.hashes}
    for address, entry in tree.read_entries(root).items():
        is_foreign = bool(team.outside.foreign_hashes & set(entry.hashes) - old_hashes)
        if is_foreign and base.list_pins(root, address):
            raise BrokenPromiseError(2, "a foreign package passed despite a pin", f"{address} in {root}")
        if is_foreign and address in old_entries and _SIGNER_WARNINGS.isdisjoint(ci.alerts):
            raise BrokenPromiseError(2, "a foreign package passed without a warning", f"{address} in {root}")

        replaced = [old for old in old_entries if old != address and old.split("/")[2] == address.split("/")[2]]
        loses_pin = any(base.list_pins(root, old) for old in replaced) and not tree.list_pins(root, address)
        # The warning is due when the provider is added, even if the old entry is removed later.
        if loses_pin and address not in old_entries and "change-protection-removed" not in ci.alerts:
            raise BrokenPromiseError(2, "a new namespace left its pin without a warning", f"{address} in {root}")

    for address in _iter_unconfirmed_signers(team, tree, base, root):
        if _SIGNER_WARNINGS.isdisjoint(ci.alerts):
            raise BrokenPromiseError(2, "CI did not warn about the signer", f"{address} in {root}")


def _iter_unconfirmed_signers(team: Team, tree: Tree, base: Tree, root: str) -> Iterator[str]:
    """Yield the unpinned providers whose new version is not known to have the old one's signer."""
    old_entries = base.read_entries(tree.find_earlier_root(root, base) or root)
    for address, entry in tree.read_entries(root).items():
        if old_entries.get(address, entry).version == entry.version or base.list_pins(root, address):
            continue
        old, new = (team.outside.published[address, item.version] for item in (old_entries[address], entry))
        if not (old.verifies and new.verifies and old.signer == new.signer):
            yield address


def _list_broken_bans(team: Team, tree: Tree, root: str) -> set[tuple[str, str, Block]]:
    """Return each release that `init` would install although a policy above the root denies it."""
    broken = set()
    entries = tree.read_entries(root)
    for address, constraint in tree.read_constraints(root).items():
        version = entries[address].version if address in entries else team.model.select_version(address, constraint)
        if team.model.download(address, version, THIS_PLATFORM) is None:
            continue
        bans = _find_bans(team, tree, tree.list_enclosing_policies(root), address, version)
        broken.update((address, version, ban) for ban in bans)
    return broken


def _find_bans(team: Team, tree: Tree, policies: list[str], address: str, version: str) -> list[Block]:
    signer = team.outside.published[address, version].signer.fingerprint
    blocks = (block for policy in policies for block in tree.read_blocks(policy, "deny", address))
    return [block for block in blocks if block.denies(version, signer)]


def _require_bans(team: Team, tree: Tree, root: str, ci: Run) -> None:
    broken = _list_broken_bans(team, tree, root)
    was_broken = root in team.main.roots and _list_broken_bans(team, team.main, root)
    releases = {ban[:2] for ban in broken} - {ban[:2] for ban in was_broken or ()}
    if not releases or not _BAN_WARNINGS.isdisjoint(ci.alerts):
        return
    if not tree.has_lock_file(root):
        raise BrokenPromiseError(3, "a root without a lock file escapes a ban", f"{releases} in {root}")
    raise BrokenPromiseError(3, "a locked release escapes a ban", f"{releases} in {root}")


def _require_same_reach(tree: Tree, base: Tree, root: str, ci: Run) -> None:
    earlier = tree.find_earlier_root(root, base)
    if earlier is None or "policy-weakened" in ci.alerts:
        return
    for address in tree.read_constraints(root):
        loses_ban = not set(base.read_rules(earlier, "deny", address)) <= set(tree.read_rules(root, "deny", address))
        loses_pins = base.list_pins(earlier, address) and not tree.list_pins(root, address)
        if loses_ban or loses_pins:
            raise BrokenPromiseError(3, "a root left a rule's reach", f"{address} in {root}")


def list_usable_versions(team: Team, address: str) -> list[str]:
    """Return the healthy releases that no policy denies, oldest first."""
    healthy = (published.release for published in team.outside.list_releases(address) if published.verifies)
    tree = team.main
    return [
        release.version for release in healthy if not _find_bans(team, tree, tree.policies, address, release.version)
    ]
