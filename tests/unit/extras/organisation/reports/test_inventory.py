"""The inventory of providers, versions and signing keys across repositories."""

import pytest
from builders.audits import ADDRESS, FINGERPRINT, MIRROR, ORIGIN, VERSION, audit, make_source_result, origin_with
from builders.organisations import (
    BARE,
    DARWIN_ZH,
    LINUX_ZH,
    LONE,
    OLD,
    SILENT,
    review,
    signed_origin,
    unresponsive_origin,
    unsigned_origin,
)
from builders.policies import key as pinned
from builders.policies import policy
from builders.review_contexts import build_context
from builders.run_results import review_entries
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Observation, SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.extras.organisation.reports.inventory import Inventory, RepositoryReview, build_inventory
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.signing import Signing, get_signing_status


def in_repo(repository: str, file_review: Review, *, revision: str = "") -> RepositoryReview:
    return RepositoryReview(
        repository=repository, label=f"{repository}@{revision}" if revision else repository, review=file_review
    )


def make_inventory(*files: RepositoryReview) -> Inventory:
    return build_inventory(files)


@table(
    ("evidence", "expected"),
    [
        pytest.param(audit(signed_origin()), Signing.SIGNED, id="signed"),
        pytest.param(audit(unsigned_origin()), Signing.UNSIGNED, id="lists without a signature"),
        pytest.param(audit(unresponsive_origin()), Signing.UNKNOWN, id="no answer"),
        pytest.param(audit(make_source_result(MIRROR)), Signing.UNKNOWN, id="the origin was not asked"),
        pytest.param(audit(make_source_result(ORIGIN, outcome=Outcome.NOT_THERE)), Signing.UNKNOWN, id="not there"),
        pytest.param(audit(make_source_result(ORIGIN)), Signing.UNKNOWN, id="no document was read"),
    ],
)
def test_unknown_signing_status_is_not_unsigned(evidence: Audit, expected: Signing) -> None:
    assert get_signing_status(evidence) is expected


def test_providers_list_versions_and_repositories() -> None:
    inventory = make_inventory(
        in_repo("a", review("x", (ADDRESS, VERSION, [LINUX_ZH]), (LONE, VERSION, [LINUX_ZH]))),
        in_repo("a", review("y", (ADDRESS, VERSION, [LINUX_ZH]))),
        in_repo("a", review("x", (ADDRESS, OLD, [LINUX_ZH])), revision="old"),
        in_repo("b", review("x", (ADDRESS, OLD, [LINUX_ZH]), (BARE, VERSION, []))),
        in_repo("c", review("x", (SILENT, VERSION, [LINUX_ZH]))),
    )
    uses = {use.address: use for use in inventory.providers}
    assert list(uses) == sorted(uses, key=lambda address: address.sort_key)
    releases = [(str(release.version), release.labels, release.files) for release in uses[ADDRESS].releases]
    assert releases == [("1.2.3", ("a",), 2), ("1.0.0", ("a@old", "b"), 2)]
    assert (uses[ADDRESS].repositories, uses[ADDRESS].files) == (("a", "b"), 4)
    assert {use.address for use in inventory.single_user_providers} == {LONE, BARE, SILENT}
    signing = [uses[address].signing for address in (ADDRESS, BARE, SILENT)]
    assert signing == [Signing.SIGNED, Signing.UNSIGNED, Signing.UNKNOWN]


def test_key_counts_repositories_files_and_hashes() -> None:
    inventory = make_inventory(
        in_repo("a", review("x", (ADDRESS, VERSION, [LINUX_ZH]), (LONE, VERSION, [LINUX_ZH, DARWIN_ZH]))),
        in_repo("b", review("x", (ADDRESS, VERSION, [LINUX_ZH, DARWIN_ZH]), (BARE, VERSION, [LINUX_ZH]))),
    )
    (usage,) = inventory.keys
    assert usage.key.fingerprint == FINGERPRINT
    assert (usage.repositories, usage.files, usage.releases) == (("a", "b"), 2, 2)
    assert usage.providers == (LONE, ADDRESS)
    assert usage.hashes == 4, "two of each provider, however many files lock them"
    assert usage.trusted is None


def test_keys_are_sorted_by_repository_count() -> None:
    other = "F" * 40
    (original,) = signed_origin().keys
    key = replace(original, fingerprint=other, key_id=other[-16:])
    by_other = replace(
        origin_with(),
        keys=(key,),
        observations=tuple((hash_, _signed_by(obs, other)) for hash_, obs in signed_origin().observations),
    )
    lone = review_entries(review("x", (LONE, VERSION, [LINUX_ZH])).lock_file.providers, audit(by_other, address=LONE))
    inventory = make_inventory(
        in_repo("a", lone),
        in_repo("b", review("x", (ADDRESS, VERSION, [LINUX_ZH]))),
        in_repo("c", review("x", (ADDRESS, VERSION, [LINUX_ZH]))),
    )
    assert [usage.key.fingerprint for usage in inventory.keys] == [FINGERPRINT, other]


@pytest.mark.parametrize(("fingerprint", "trusted"), [(FINGERPRINT, True), ("A" * 40, False)], ids=["named", "another"])
def test_key_trust_comes_from_policy(fingerprint: str, trusted: bool) -> None:
    rule = pinned(fingerprint)
    context = build_context(policy=policy(rule))
    inventory = make_inventory(in_repo("a", review("x", (ADDRESS, VERSION, [LINUX_ZH]), standards=context)))
    (usage,) = inventory.keys
    assert usage.trusted == (str(rule.rule) if trusted else False)


def test_unaudited_entries_are_excluded() -> None:
    entries = review("x", (ADDRESS, VERSION, [LINUX_ZH])).lock_file.providers
    assert make_inventory(in_repo("a", review_entries(entries))) == Inventory(providers=(), keys=())


def _signed_by(observation: Observation, fingerprint: str) -> Observation:
    return replace(observation, fingerprint=fingerprint) if isinstance(observation, SignedBy) else observation
