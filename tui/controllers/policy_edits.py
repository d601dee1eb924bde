"""Prepare the edits that deny a version or a key, or that pin or unpin a key, and say what they will do."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from types import MappingProxyType
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.review.editing.pin_effects import KeyInUse, list_keys_in_use
from lockwarden.core.review.editing.policy_effects import AffectedEntry, find_new_failures, list_unpinned, remove_pins
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.pin_plans import MergeAdvice, PinNeeds
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.trust.policy.amend_pin import amend_pins
from lockwarden.core.trust.policy.edit import add_pin, parse_generated_policy
from lockwarden.core.trust.policy.model import NO_POLICY, KeyExport, Policy, TrustedKey
from lockwarden.core.trust.policy.pin_comments import PinComment
from lockwarden.core.trust.policy.unpin import without_signing_key
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.screens.file_edits import FileEdit, Proposal, edit_policies
from lockwarden.tui.state.ports import ContextStore

_MAX_NAMES: Final = 8
_MERGE_FIRST: Final = "This review uses the policy of its base, so the edit applies once it is merged"


def propose_denial(
    store: ContextStore, reviews: Sequence[Review], subject: str, add_rule: Callable[[Policy], bytes]
) -> Proposal:
    """Add a `deny` block to the policy of each review. Blocks. Raises LockwardenError."""
    rules = parse_generated_policy(add_rule(NO_POLICY)).denials
    failures: list[AffectedEntry] = []

    def edit(policy: Policy, _: Path, governed: Sequence[Review]) -> bytes:
        failures.extend(find_new_failures(governed, replace(policy, denials=(*policy.denials, *rules))))
        return add_rule(policy)

    edits = edit_policies(store, reviews, edit, [f"the denial of {subject}"])
    notes = [f"Denies {subject}", *_describe_failures(failures, reviews)]
    if _has_chosen_base(reviews):
        notes.append(_MERGE_FIRST)
    elif failures:
        notes.append(expand_keys("Afterwards, press ⟨fix⟩ to move them to a version that is not denied"))
    return Proposal(edits, tuple(notes))


def propose_pin(
    store: ContextStore,
    reviews: Sequence[Review],
    key: KeySeen,
    patterns: Sequence[ProviderPattern],
    notes: Sequence[str],
    needs: Mapping[Path, Sequence[PinNeeds]],
    *,
    comment: PinComment | None = None,
    exports: Mapping[Path, KeyExport] = MappingProxyType({}),
) -> Proposal:
    """Pin the key in the policies of `reviews`, which are all the roots that those govern.

    `needs` has what `lockwarden pin` adds to each policy, and `exports` has each policy's key file.
    Blocks. Raises LockwardenError.
    """
    failures: list[AffectedEntry] = []
    remaining_failures: list[AffectedEntry] = []
    other_keys: dict[Path, list[KeyInUse]] = {}

    def pin_with_kept_keys(policy: Policy, path: Path) -> Policy:
        key_file = exports[path].key_file if exports else None
        existing = _find_covering_pins(policy, key.fingerprint, patterns)
        if existing and (comment or key_file):
            edited = amend_pins(policy, existing, comment=comment, key_file=key_file)
        else:
            edited = add_pin(policy, key, patterns, comment=comment, key_file=key_file)
        for need in needs.get(path, ()):
            for kept in need.kept:
                edited = add_pin(edited, kept.key, [ProviderPattern.parse(str(need.address))])
        return edited

    def pin_one(policy: Policy, path: Path, governed: Sequence[Review]) -> bytes:
        edited = pin_with_kept_keys(policy, path)
        broken = list(find_new_failures(governed, edited))
        failures.extend(broken)
        other_keys[path] = list_keys_in_use(broken, governed)
        return edited.data

    def pin_all(policy: Policy, path: Path, governed: Sequence[Review]) -> bytes:
        edited = pin_with_kept_keys(policy, path)
        for other in other_keys[path]:
            edited = add_pin(edited, other.key, [ProviderPattern.parse(str(address)) for address in other.providers])
        remaining_failures.extend(find_new_failures(governed, edited))
        return edited.data

    names = [_name_pin(key, pattern) for pattern in patterns]
    # A policy is invalid without its key file, so that is written first.
    key_edits = [_export_key(store, export) for export in exports.values() if export.after != export.before]
    edits = [*key_edits, *edit_policies(store, reviews, pin_one, names)]
    heading = f"Pins key {format_fingerprint(key.fingerprint)}"
    all_needs = [need for group in needs.values() for need in group]
    kept_notes = tuple(dict.fromkeys(line.removesuffix(".") for need in all_needs for line in need.describe()))
    effects = [*kept_notes, *_describe_failures(failures, reviews)]
    notes = [*notes, *_advise_merging(all_needs, patterns)]
    if exports:
        notes.insert(0, "Exports the key, because the registry has none. Commit its file with the policy")
    offered = [other for others in other_keys.values() for other in others]
    fingerprints = frozenset(other.key.fingerprint for other in offered)
    keys = list(map(_describe_key, offered))
    if not keys:
        return Proposal(edits, (heading, *effects, *notes))

    other_names = [_name_pin(other.key, address) for other in offered for address in other.providers]
    all_edits = [*key_edits, *edit_policies(store, reviews, pin_all, [*names, *other_names])]
    all_notes = (
        heading,
        *kept_notes,
        "Also pins the signer that other roots still use. Press o to leave it out:",
        *keys,
        *_describe_failures(remaining_failures, reviews),
        *notes,
    )
    extended = Proposal(all_edits, all_notes, pins=fingerprints)
    offer = "If you still trust the earlier signer, press o to pin it too:"
    return Proposal(edits, (heading, *effects, offer, *keys, *notes), with_other_keys=extended)


def _find_covering_pins(policy: Policy, fingerprint: str, patterns: Sequence[ProviderPattern]) -> list[TrustedKey]:
    """Return the key's pins for these providers, unless a provider still needs a pin."""
    own = [pin for pin in policy.keys if pin.fingerprint == fingerprint]
    covering = [[pin for pin in own if any(item.includes(pattern) for item in pin.providers)] for pattern in patterns]
    return list(dict.fromkeys(pin for pins in covering for pin in pins)) if all(covering) else []


def _export_key(store: ContextStore, export: KeyExport) -> FileEdit:
    return FileEdit(export.path, export.before, export.after, lambda _: store.save_key_export(export))


def _advise_merging(needs: Sequence[PinNeeds], patterns: Sequence[ProviderPattern]) -> Iterator[str]:
    """A change may bring a provider's first pin only if the pin names exactly that provider."""
    advice = {need.advice for need in needs} - {MergeAdvice.NONE}
    is_exact = all(ProviderPattern.for_address(need.address) in patterns for need in needs)
    if not needs or MergeAdvice.FIRST in advice or (advice and not is_exact):
        advice = {MergeAdvice.FIRST}
    return (item.value.removesuffix(".") for item in advice)


def _name_pin(key: KeySeen, providers: ProviderPattern | ProviderAddress) -> str:
    return f"the pin of key {key.fingerprint} for {providers}"


def _describe_key(other: KeyInUse) -> str:
    roots = summarize_roots(dict.fromkeys(other.paths), _MAX_NAMES)
    return f"  {format_fingerprint(other.key.fingerprint)}, used in {roots}"


def propose_unpinning(store: ContextStore, reviews: Sequence[Review], fingerprint: str) -> Proposal:
    """Remove the key's pins from the policy of each review. Blocks. Raises LockwardenError."""
    failures: list[AffectedEntry] = []
    unpinned: list[str] = []

    def edit(policy: Policy, _: Path, governed: Sequence[Review]) -> bytes:
        failures.extend(find_new_failures(governed, remove_pins(policy, fingerprint)))
        unpinned.extend(list_unpinned(governed, policy, fingerprint))
        return without_signing_key(policy, fingerprint)

    edits = edit_policies(store, reviews, edit, [f"the unpinning of key {fingerprint}"])
    notes = [f"Unpins key {fingerprint}"]
    if unpinned:
        names = summarize_names(dict.fromkeys(unpinned), _MAX_NAMES)
        advice = expand_keys("To deny the key instead, go back and press ⟨deny key⟩")
        notes.append(f"▲ This is the last pin of {names}, so any key will be accepted, including this one. {advice}")
    notes += _describe_failures(failures, reviews)
    if _has_chosen_base(reviews):
        notes.append(_MERGE_FIRST)
    return Proposal(edits, tuple(notes))


def _describe_failures(failures: Sequence[AffectedEntry], reviews: Sequence[Review]) -> Iterator[str]:
    by_release: defaultdict[str, list[str]] = defaultdict(list)
    for path, provider in failures:
        by_release[f"{format_provider_name(provider.address)} {provider.entry.version}"].append(path)
    for release, paths in by_release.items():
        yield f"▲ {release} will fail in {format_count(len(paths), 'root')}: {summarize_roots(paths, _MAX_NAMES)}"

    # The signer of a release is known only from a finished audit.
    if any(provider.incomplete for review in reviews for provider in review.providers):
        yield "? Some releases are not fully checked, so the effect of this edit on them is unknown"
    elif not failures:
        yield "No open lock file will fail because of this"


def _has_chosen_base(reviews: Sequence[Review]) -> bool:
    return any(review.context.has_base and not review.context.change.view_only for review in reviews)
