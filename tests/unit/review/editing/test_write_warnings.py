"""Warnings about the new problems that writing the decisions would cause."""

from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    h1,
    make_source_result,
    origin_with,
    package,
    signed,
    zh,
)
from builders.policies import TODAY, policy, requirement
from builders.review_contexts import build_context
from builders.reviews import review
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.editing.write_warnings import (
    Consequence,
    apply_decisions,
    build_provider_matrix,
    collect_revert_warnings,
    collect_write_warnings,
    list_unprotected_providers,
)
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

OWN = tuple(make(str(platform)) for platform in (LINUX, DARWIN) for make in (zh, h1))
PLANTED = zh("planted")
BOTH = audit(origin_with(LINUX, DARWIN))


def decide(
    locked: tuple[Hash, ...],
    *,
    drop: tuple[Hash, ...] = (),
    add: tuple[Hash, ...] = (),
    audited: Audit | None = BOTH,
    context: ReviewContext = EMPTY_CONTEXT,
    platforms: tuple[Platform, ...] = (LINUX,),
) -> Review:
    audits = () if audited is None else (audited,)
    initial = review(locked, *audits, platforms=platforms, standards=context)
    address = initial.providers[0].address
    choices = [(HashKey.from_hash(address, hash_), Decision.DROP) for hash_ in drop]
    choices += [(HashKey.from_hash(address, hash_), Decision.ADD) for hash_ in add]
    return initial.with_decisions(initial.decisions.decide(choices))


def list_warnings(decided: Review) -> list[tuple[Consequence, str]]:
    return [(warning.consequence, warning.text) for warning in collect_write_warnings(decided)]


def test_no_warnings_without_decisions() -> None:
    assert list_warnings(decide((*OWN, PLANTED))) == []
    assert list_warnings(decide((PLANTED,))) == []


def test_dropping_unconfirmed_hash_does_not_warn() -> None:
    assert list_warnings(decide((*OWN, PLANTED), drop=(PLANTED,))) == []


def test_removing_all_hashes_needs_confirmation() -> None:
    decided = decide(OWN, drop=OWN)

    assert [warning.consequence for warning in collect_write_warnings(decided)] == [Consequence.NO_PROTECTION]
    assert list_unprotected_providers(collect_write_warnings(decided)) == (decided.providers[0].address,)


def test_keeping_only_a_planted_hash_needs_confirmation() -> None:
    decided = decide((*OWN, PLANTED), drop=OWN)

    *warnings, (last_h1, _) = list_warnings(decided)
    assert last_h1 is Consequence.RULE_BROKEN
    assert warnings == [
        (Consequence.ONLY_UNVERIFIED, "only 1 unverified hash would remain"),
        (Consequence.INIT_FAILS, "`init` would start to fail on linux_amd64, darwin_arm64 from the origin registry"),
    ]
    assert list_unprotected_providers(collect_write_warnings(decided))


def test_signed_manifest_is_not_a_verified_package() -> None:
    manifest = zh("manifest")
    signed_manifest = (manifest, signed(file_name="terraform-provider-time_1.0.0_manifest.json"))
    origin = origin_with(LINUX, DARWIN)
    audit_result = audit(replace(origin, observations=(*origin.observations, signed_manifest)))
    locked = (*OWN, manifest, PLANTED)

    assert list_warnings(decide(locked, drop=OWN, audited=audit_result))[0] == (
        Consequence.ONLY_UNVERIFIED,
        "only 1 unverified hash would remain",
    )
    assert (
        list_unprotected_providers(collect_write_warnings(decide(locked, drop=(*OWN, PLANTED), audited=audit_result)))
        == ()
    )


def test_already_unverified_entry_loses_no_protection() -> None:
    other = zh("planted, too")

    assert list_unprotected_providers(collect_write_warnings(decide((PLANTED, other), drop=(other,)))) == ()


def test_newly_failing_platform_is_reported() -> None:
    decided = decide(OWN, drop=(zh(str(DARWIN)), h1(str(DARWIN))))

    assert list_warnings(decided) == [
        (Consequence.INIT_FAILS, "`init` would start to fail on darwin_arm64 from the origin registry")
    ]
    assert list_unprotected_providers(collect_write_warnings(decided)) == ()


def test_already_failing_platform_is_not_reported() -> None:
    locked = (zh(str(LINUX)), h1(str(LINUX)))

    warnings = collect_write_warnings(decide(locked, drop=(h1(str(LINUX)),)))
    assert [warning.consequence for warning in warnings] == [Consequence.RULE_BROKEN]  # For the last h1 only.


def test_chain_is_reported_as_a_whole() -> None:
    other = make_source_result(MIRROR, packages=[package(LINUX, zh=zh("again"), h1=h1("again"))], platforms=[LINUX])
    together = audit(origin_with(LINUX, DARWIN), other)
    first = replace(together, chain=(ORIGIN.id, MIRROR.id))
    locked = (*OWN, zh("again"))
    dropped = (zh(str(DARWIN)), h1(str(DARWIN)), zh("again"))

    assert list_warnings(decide(locked, drop=dropped, audited=first)) == [
        (Consequence.INIT_FAILS, "`init` would start to fail on darwin_arm64")
    ]
    assert (
        Consequence.INIT_FAILS,
        "`init` would start to fail on linux_amd64 from mirror; darwin_arm64 from the origin registry",
    ) in list_warnings(decide(locked, drop=dropped, audited=together))


def test_removing_listed_hash_may_break_init() -> None:
    windows = zh(str(WINDOWS))
    locked = (zh(str(LINUX)), h1(str(LINUX)), windows)

    audit_result = audit(origin_with(LINUX, listed_too=[WINDOWS]))

    assert list_warnings(decide(locked, drop=(windows,), audited=audit_result)) == [
        (
            Consequence.INIT_FAILS,
            (
                "`init` may fail on windows_amd64 from the origin registry: "
                "the lock file would have none of the hashes published for the package"
            ),
        )
    ]


def test_only_newly_broken_requirements_are_reported() -> None:
    rule = requirement(platforms=frozenset({LINUX, WINDOWS}), schemes=frozenset({"h1"}))
    context = build_context(policy=policy(rule), today=TODAY)
    decided = decide(OWN, drop=(h1(str(LINUX)), h1(str(DARWIN))), context=context)

    broken = [text for consequence, text in list_warnings(decided) if consequence is Consequence.RULE_BROKEN]
    assert any("no h1 hash of a package" in text for text in broken)
    assert any("h1 hash for linux_amd64" in text for text in broken)
    assert not any("windows" in text for text in broken)


def test_effect_is_unknown_during_audit() -> None:
    assert [consequence for consequence, _ in list_warnings(decide(OWN, drop=OWN[:1], audited=None))] == [
        Consequence.NOT_AUDITED
    ]
    assert [consequence for consequence, _ in list_warnings(decide(OWN, drop=OWN, audited=None))] == [
        Consequence.NO_PROTECTION,
        Consequence.NOT_AUDITED,
    ]


def test_apply_decisions_adds_and_drops_hashes() -> None:
    decided = decide(OWN[:2], drop=OWN[:1], add=OWN[2:3])
    (provider,) = decided.providers

    assert apply_decisions(decided, provider).hash_set == {OWN[1], OWN[2]}
    untouched = decide(OWN)
    assert apply_decisions(untouched, untouched.providers[0]) is untouched.providers[0].entry


def test_no_coverage_matrix_before_audit() -> None:
    pending = decide(OWN, audited=None)
    (provider,) = pending.providers

    assert build_provider_matrix(pending, provider, provider.entry) is None


def test_reverting_to_unprotected_entry_warns() -> None:
    bare, protected = review((), BOTH), review(OWN, BOTH)
    warnings = collect_revert_warnings(protected, bare.lock_file.entries)

    assert [warning.consequence for warning in warnings] == [Consequence.NO_PROTECTION]
    assert list_unprotected_providers(warnings) == (protected.providers[0].address,)
    assert collect_revert_warnings(bare, protected.lock_file.entries) == ()
    assert collect_revert_warnings(protected, protected.lock_file.entries) == ()
    assert collect_revert_warnings(protected, ()) == (), "an entry that was not there, or of another version"
