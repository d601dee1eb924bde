"""Say how to lock a package that a mirror has for a platform that the publisher does not build."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import SourceRef
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import Action, Hint, Platform
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.values.urls.command_tokens import hide_source_token


def advise_on_own_builds(rows: Iterable[HashRow], evidence: Evidence, policy: Policy) -> Iterator[HashRow]:
    """Add a hint to the hashes of such packages. The planner uses it where plain `lock` would add nothing."""
    for row in rows:
        build = _find_own_build(row, evidence)
        if build is None:
            yield row
            continue
        text = _choose_hint(row, *build, evidence, policy)
        yield replace(row, reasons=(*row.reasons, Reason(kind=ReasonKind.OWN_BUILD, tone=Tone.ADVICE, text=text)))


def _find_own_build(row: HashRow, evidence: Evidence) -> tuple[SourceRef, Platform] | None:
    if row.verdict is not Verdict.OFFERED:
        return None
    results = evidence.audit.source_answers
    mirrors = {result.source.id: result.source for result in results if result.source.kind.traits.is_mirror}
    for observation in row.observations:
        if not isinstance(observation, ComputedLocally) or observation.source not in mirrors:
            continue
        # Without the origin's list of platforms, only a directory for local builds suggests that this is one.
        may_be_local_build = row.needs_consent and observation.source in evidence.audit.hiding_mirrors
        if may_be_local_build or evidence.audit.is_unpublished(observation.platform):
            return mirrors[observation.source], observation.platform
    return None


def _choose_hint(row: HashRow, mirror: SourceRef, platform: Platform, evidence: Evidence, policy: Policy) -> str:
    if row.restriction is not None and row.violates_policy:
        return row.restriction.hint

    # No option turns off the policy's comparison with the origin registry, or its trust in another mirror.
    if policy.adds_origin(evidence.audit.address) or evidence.trusted_mirrors or evidence.unqueried_mirrors:
        return Hint(
            "if you built this package yourself, approve it in the TUI, or add a `mirror` block with `trusted = true` "
            f"for {hide_source_token(mirror.location)} to the policy",
            Action.COMPARE_MIRROR,
        )

    # The origin registry would overrule the mirror, so it must not be a source. `init` skips it for an implied mirror.
    options = ["--accept-unmatched-mirror"]
    if mirror.id not in evidence.audit.hiding_mirrors:
        options += ["--source", quote_word(hide_source_token(mirror.location))]
    hint = Hint(
        "if you built this package yourself, run " + quote_command("lock", *options, platforms=[platform]),
        Action.COMPARE_MIRROR,
    )
    if row.restriction is not None:
        return hint + ". Otherwise, " + row.restriction.hint
    return hint
