"""Prepare the edits that deny a version or a key, or that unpin a key, and say what they will do."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.policy.edit import parse_generated_policy
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.policy.unpin import without_signing_key
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.review.editing.policy_effects import AffectedEntry, find_new_failures, list_unpinned, remove_pins
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.tui.file_edits import Proposal, edit_policies
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.reasons import format_provider_name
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

    edits = edit_policies(store, reviews, edit)
    notes = [f"Denies {subject}", *_describe_failures(failures, reviews)]
    if _has_chosen_base(reviews):
        notes.append(_MERGE_FIRST)
    elif failures:
        notes.append(expand_keys("Afterwards, press ⟨fix⟩ to move them to a version that is not denied"))
    return Proposal(edits, tuple(notes))


def propose_unpinning(store: ContextStore, reviews: Sequence[Review], fingerprint: str) -> Proposal:
    """Remove the key's pins from the policy of each review. Blocks. Raises LockwardenError."""
    failures: list[AffectedEntry] = []
    unpinned: list[str] = []

    def edit(policy: Policy, _: Path, governed: Sequence[Review]) -> bytes:
        failures.extend(find_new_failures(governed, remove_pins(policy, fingerprint)))
        unpinned.extend(list_unpinned(governed, policy, fingerprint))
        return without_signing_key(policy, fingerprint)

    edits = edit_policies(store, reviews, edit)
    notes = [f"Unpins key {fingerprint}"]
    if unpinned:
        names = summarize_names(dict.fromkeys(unpinned), _MAX_NAMES)
        advice = expand_keys("To ban the key instead, go back and press ⟨deny key⟩")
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
        yield "? Some releases have not been fully checked, so other roots may fail too"
    elif not failures:
        yield "No open lock file will fail because of this"


def _has_chosen_base(reviews: Sequence[Review]) -> bool:
    return any(review.context.has_base and not review.context.change.view_only for review in reviews)
