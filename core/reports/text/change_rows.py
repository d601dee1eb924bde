"""List the changes to providers in a few lines. `change_details.py` has the long form for `-v`."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.platform_changes import find_gained_platforms, list_old_hashes
from lockwarden.core.reports.model.platform_concerns import name_platforms
from lockwarden.core.reports.model.release_groups import Edit, ReleaseGroup, format_root, summarize_roots
from lockwarden.core.reports.model.report import Item, Mark
from lockwarden.core.reports.model.summary import Summary, summarize_release
from lockwarden.core.reports.model.upgrades import (
    MAJOR,
    LockedVersions,
    Upgrade,
    describe_constraint_changes,
    list_constraint_changes,
    summarize_upgrade,
)
from lockwarden.core.reports.text.approved_releases import describe_approvals
from lockwarden.core.reports.text.change_details import list_notes
from lockwarden.core.reports.text.signers import Entries, describe_same_signer, describe_signer_change, describe_signers
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.listing.bumps import SignerChange
from lockwarden.core.values import Platform
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_NAMED_ROOTS: Final = 3
_MAX_PROBLEM_ROOTS: Final = 2
_MAX_NAMED_PROVIDERS: Final = 3
_MAX_DETAILED_UPGRADES: Final = 10
"""With more, only the major ones get their link and facts."""
_SHOWN_BY_ROW: Final = frozenset({ChangeKind.NEW_PROVIDER, ChangeKind.CONSTRAINTS_CHANGED})


class ChangeRows:
    def __init__(self, names: ProviderNames, locked: LockedVersions, *, name_roots: bool) -> None:
        self._names = names
        self._locked = locked
        self._name_roots = name_roots

    def build(self, groups: Sequence[ReleaseGroup]) -> Iterator[Item]:
        """Yield a row for each new, removed or upgraded provider, and one for each kind of other edit."""
        upgrades = {
            group.key: summarize_upgrade(group, self._locked) for group in groups if group.key.edit is Edit.VERSION
        }
        shows_all_facts = len(upgrades) <= _MAX_DETAILED_UPGRADES
        edits: defaultdict[tuple[Attention, str], list[ReleaseGroup]] = defaultdict(list)
        for group in groups:
            upgrade = upgrades.get(group.key)
            notes = tuple(list_notes(group, skipped_kinds=_SHOWN_BY_ROW))
            is_harmless_edit = group.key.edit is Edit.HASHES and group.attention >= Attention.WARNING
            if upgrade is not None:
                yield self._build_upgrade(group, upgrade, notes, with_facts=shows_all_facts or upgrade.is_major)
            elif is_harmless_edit and not notes:
                edits[group.attention, _describe_edit(group)].append(group)
            elif group.key.edit is not Edit.NONE:
                yield self._build_other(group, notes)

        for (attention, text), members in edits.items():
            yield self._build_edit(members, attention, text)
        if any(group.key.edit is Edit.ADDED for group in groups):
            yield Item("Check that the configuration needs each new provider, and that its address is correct.")

    def _build_upgrade(self, group: ReleaseGroup, upgrade: Upgrade, notes: Sequence[str], *, with_facts: bool) -> Item:
        signer = describe_signer_change(_list_entries(group))
        if upgrade.signer_change is SignerChange.SAME:
            signer = ", ".join(filter(None, (describe_same_signer(_list_entries(group)), upgrade.age)))
        label = ""
        if upgrade.is_major:
            label = MAJOR
        columns = (group.versions, label, self._describe_roots(group), _describe_result(group, signer))
        is_routine = not notes and _is_routine(group)
        item = Item(self._names[group.key.address], columns, group.attention.mark, tuple(notes), is_routine=is_routine)
        if not with_facts:
            return item
        facts = "; ".join(upgrade.list_facts())
        details = tuple(filter(None, (facts, *notes)))
        return replace(item, details=details, link=upgrade.release_notes)

    def _build_other(self, group: ReleaseGroup, notes: tuple[str, ...]) -> Item:
        name, roots = self._names[group.key.address], self._describe_roots(group)
        if group.key.edit is Edit.REMOVED:
            return Item(name, (group.versions, "", roots), Mark.NOTE)
        result = _describe_result(group, describe_signers(_list_entries(group)))
        return Item(name, (group.versions, "", roots, result), group.attention.mark, notes)

    def _build_edit(self, groups: Sequence[ReleaseGroup], attention: Attention, text: str) -> Item:
        releases = [f"{self._names[group.key.address]} {group.key.version}" for group in groups]
        subject = summarize_names(releases, None)
        if len(releases) > _MAX_NAMED_PROVIDERS:
            subject = format_count(len(releases), "provider")
        if self._name_roots:
            paths = dict.fromkeys(entry.path for group in groups for entry in group.entries)
            subject += f" in {summarize_roots(paths, _MAX_NAMED_ROOTS)}"
        return Item(f"{subject}: {text}", mark=attention.mark, is_sentence=True)

    def _describe_roots(self, group: ReleaseGroup) -> str:
        if not self._name_roots:
            return ""
        if group.root_count == 1:
            return format_root(group.entries[0].path)
        return format_count(group.root_count, "root")


def _list_entries(group: ReleaseGroup) -> Entries:
    return [(entry.review, entry.provider) for entry in group.entries if entry.provider is not None]


def list_variant_entries(group: ReleaseGroup) -> Entries:
    """The entries of a variant have the same policy and result, so the first stands for all."""
    firsts = (variant.entries[0] for variant in group.variants)
    return [(entry.review, entry.provider) for entry in firsts if entry.provider is not None]


def _is_routine(group: ReleaseGroup) -> bool:
    """Return whether a change of version passes, and leaves a reviewer nothing to look at."""
    if group.attention is not Attention.PASSED or group.signer_change is not SignerChange.SAME or group.is_major:
        return False
    # If the policy ignores the warning about a downgrade or a mirror's approved build, only the row remains.
    is_downgrade = any(old > group.key.version for old in group.old_versions)
    return not is_downgrade and not describe_approvals(list_variant_entries(group))


def _describe_result(group: ReleaseGroup, signer: str) -> str:
    """Name the problems, then the signer and the limits of the pass."""
    summary = summarize_release(group)
    problems = describe_problems(summary, group.root_count)
    return "; ".join(filter(None, (problems, ", ".join((signer, *summary.caveats)), _describe_approvals(group))))


def _describe_approvals(group: ReleaseGroup) -> str:
    """A hash with a merged approval has no diagnostic, so its row must show that approval."""
    entries = list_variant_entries(group)
    passing = [(review, provider) for review, provider in entries if provider.exit_code is ExitCode.OK]
    return describe_approvals([(review, provider) for review, provider in passing if provider.approved_count])


def describe_problems(summary: Summary, root_count: int, *, name_roots: bool = False) -> str:
    """Name a release's problems. Unless all roots have one, name or count those that do."""
    # Roots with different bad hashes have different problems, which read the same in a list.
    paths_by_phrase: defaultdict[str, dict[str, None]] = defaultdict(dict)
    for problem in summary.problems:
        paths_by_phrase[problem.concern.phrase].update(dict.fromkeys(problem.paths))
    phrases = []
    for phrase, paths in paths_by_phrase.items():
        if len(paths) == root_count:
            phrases.append(phrase)
        elif len(paths) == 1 or name_roots:
            phrases.append(f"{phrase} (in {summarize_roots(paths, _MAX_PROBLEM_ROOTS)})")
        else:
            phrases.append(f"{phrase} (in {format_count(len(paths), 'root')})")
    return ", ".join(phrases)


def _describe_edit(group: ReleaseGroup) -> str:
    """Describe an edit that keeps the version. Providers with the same text share a row."""
    gained_h1: set[Platform] = set()
    gained_zh: set[Platform] = set()
    has_added = has_removed = False
    for review, provider in _list_entries(group):
        gained = find_gained_platforms(review, provider)
        gained_h1 |= gained.with_h1
        gained_zh |= gained.zh_only
        old_hashes = list_old_hashes(review, provider)
        has_added |= bool(provider.entry.hash_set - old_hashes)
        has_removed |= bool(old_hashes - provider.entry.hash_set)

    summary = summarize_release(group)
    parts = []
    if summary.problems:
        parts.append(describe_problems(summary, group.root_count))
    elif has_removed:
        parts.append("hashes removed")
    if gained_h1:
        parts.append(f"h1 added for {name_platforms(gained_h1)}")
    if gained_zh:
        parts.append(f"zh added for {name_platforms(gained_zh)}")
    if has_added and not gained_h1 and not gained_zh:
        parts.append("hashes added")
    if constraints := list_constraint_changes(group):
        parts.append(describe_constraint_changes(constraints))
    text = ", ".join((*parts, *summary.caveats)) or "edited"
    return "; ".join(filter(None, (text, _describe_approvals(group))))
