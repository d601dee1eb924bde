"""Classification and severity of lock file changes."""

import pytest
from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    signed,
    zh,
)
from builders.policies import base, requirement
from builders.review_contexts import approval, build_context, make_review_context
from builders.review_errors import find_top_error
from builders.reviews import entry, entry_text, lock_file, review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.reports.model.findings import collect_provider_findings
from lockwarden.core.review.changes.kinds import Change, ChangeContext, ChangeKind
from lockwarden.core.review.changes.model import EntryChange
from lockwarden.core.review.changes.rules import classify_change
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity

LINUX_ZH, LINUX_H1 = zh("linux_amd64"), h1("linux_amd64")
DARWIN_ZH, DARWIN_H1 = zh("darwin_arm64"), h1("darwin_arm64")
PLANTED_ZH, PLANTED_H1 = zh("planted"), h1("planted")
MALFORMED = Hash("zh:" + "A" * 64)
BOTH = audit(origin_with(LINUX, DARWIN))
ONLY_LINUX = audit(origin_with(LINUX, listed_too=[DARWIN]))
DOWN = audit(make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="503", platforms=None))
K = ChangeKind


def classify(before: LockedProvider | None, after: LockedProvider | None, result: Audit | None = BOTH) -> list[Change]:
    change = EntryChange.between(before, after)
    assert change is not None
    evidence = None if result is None else Evidence(result, frozenset({LINUX}))
    return list(classify_change(change, ChangeContext(side=base(lock_file()), evidence=evidence)))


def list_kinds(
    before: LockedProvider, after: LockedProvider, result: Audit | None = BOTH
) -> list[tuple[ChangeKind, str]]:
    return [(change.kind, change.severity.value) for change in classify(before, after, result)]


def review_change(before: str, after: str, result: Audit = BOTH) -> Review:
    initial = Review.start(
        lock_file(after),
        settings=ClientSettings(),
        platforms=[LINUX],
        context=build_context(sides=(base(lock_file(before)),)),
    )
    return initial.with_audit(result)


class TestChangeKinds:
    def test_kinds_are_ranked_by_severity(self) -> None:
        order = [K.HASHES_SWAPPED, K.PROTECTION_REMOVED, K.VERSION_DOWN, K.NEW_SIGNER, K.NEW_PROVIDER, K.NEAR_NAME]
        order += [K.UPGRADE, K.PLATFORMS_ADDED]
        assert sorted(order, key=lambda kind: kind.rank) == order
        assert K.HASHES_SWAPPED.rank == 0

    def test_kind_has_a_problem_code(self) -> None:
        assert K.HASHES_SWAPPED.code == "change-hashes-swapped"

    def test_change_converts_to_a_problem(self) -> None:
        change = classify(entry(LINUX_H1), entry(PLANTED_H1))[0]
        problem = change.problem
        assert (problem.code, problem.severity, problem.message, problem.hint, problem.source) == (
            "change-hashes-swapped",
            change.severity,
            change.message,
            change.hint,
            "",
        )


class TestSwapped:
    """A hash is replaced while the version stays the same."""

    @table(("right", "planted"), [(LINUX_H1, PLANTED_H1), (LINUX_ZH, PLANTED_ZH)])
    @table("audited", [BOTH, DOWN, None], ids=["audited", "origin down", "not yet audited"])
    def test_swapped_hash_is_the_first_error(self, right: Hash, planted: Hash, audited: Audit | None) -> None:
        (first, *_) = classify(entry(right, DARWIN_H1, DARWIN_ZH), entry(planted, DARWIN_H1, DARWIN_ZH), audited)
        assert (first.kind, first.severity) == (K.HASHES_SWAPPED, Severity.ERROR)
        assert "1.2.3" in first.message
        assert f"{right.scheme} hashes" in first.message
        assert "1 removed" in first.message
        assert str(right) in first.message
        assert str(planted) in first.message

    def test_swap_points_at_a_hash_of_its_scheme(self) -> None:
        (provider,) = review_change(entry_text(LINUX_H1, LINUX_ZH), entry_text(PLANTED_H1, PLANTED_ZH)).providers
        lines = {row.hash: row.line for row in provider.rows}
        swaps = [finding for finding in collect_provider_findings(provider) if finding.code == "change-hashes-swapped"]
        assert [finding.line for finding in swaps] == [lines[PLANTED_H1], lines[PLANTED_ZH]]

    def test_lock_hint_names_known_platforms(self) -> None:
        (first, *_) = classify(entry(LINUX_H1, LINUX_ZH), entry(LINUX_ZH), BOTH)
        assert "--platform linux_amd64" in first.hint

    def test_swap_is_the_top_error(self) -> None:
        result = review_change(entry_text(LINUX_H1, LINUX_ZH), entry_text(PLANTED_H1, LINUX_ZH))
        assert result.exit_code is ExitCode.FINDINGS
        top_error = find_top_error(result)
        assert top_error is not None
        assert top_error[1].code == "change-hashes-swapped"
        assert result.providers[0].sort_key == (1, 0)

    def test_each_scheme_is_reported_separately(self) -> None:
        result = classify(entry(LINUX_H1, LINUX_ZH), entry(PLANTED_H1, PLANTED_ZH))
        assert [change.kind for change in result][:2] == [K.HASHES_SWAPPED, K.HASHES_SWAPPED]
        assert ["h1" in change.message.split(" hashes")[0] for change in result][:2] == [True, False]

    def test_malformed_replacement_is_a_swap(self) -> None:
        assert list_kinds(entry(LINUX_ZH, DARWIN_ZH), entry(MALFORMED, DARWIN_ZH))[0] == (K.HASHES_SWAPPED, "error")

    def test_replacing_one_confirmed_platform_with_another_is_not_a_swap(self) -> None:
        assert (K.HASHES_SWAPPED, "error") not in list_kinds(entry(LINUX_H1, LINUX_ZH), entry(DARWIN_H1, DARWIN_ZH))

    def test_unchecked_replacement_is_a_swap(self) -> None:
        assert list_kinds(entry(LINUX_H1), entry(DARWIN_H1), ONLY_LINUX)[0] == (K.HASHES_SWAPPED, "error")

    def test_h1_only_lock_file_is_checked_against_the_mirror(self) -> None:
        observations = [(h1(str(platform)), computed(platform, source=MIRROR)) for platform in (LINUX, DARWIN)]
        result = audit(make_source_result(MIRROR, *observations, platforms=[LINUX, DARWIN]))
        assert list_kinds(entry(LINUX_H1), entry(DARWIN_H1), result) == [
            (K.PROTECTION_REMOVED, "warning"),
            (K.PLATFORMS_ADDED, "note"),
            (K.HASHES_REMOVED, "note"),
        ]
        assert list_kinds(entry(LINUX_H1), entry(PLANTED_H1), result)[0] == (K.HASHES_SWAPPED, "error")

    def test_swap_notes_unconfirmed_removed_hashes(self) -> None:
        """This could be a repaired lock file or a republished release, so it needs manual review."""
        change = classify(entry(PLANTED_H1, LINUX_ZH), entry(LINUX_H1, LINUX_ZH))[0]
        assert (change.kind, change.severity) == (K.HASHES_SWAPPED, Severity.ERROR)
        assert "not confirmed" in change.message
        attack = classify(entry(LINUX_H1, LINUX_ZH), entry(PLANTED_H1, LINUX_ZH))[0]
        assert "not confirmed" not in attack.message

    def test_removing_planted_hash_is_not_a_swap(self) -> None:
        assert list_kinds(entry(PLANTED_ZH, LINUX_ZH), entry(LINUX_ZH)) == [(K.HASHES_REMOVED, "note")]

    def test_replacing_malformed_hash_is_only_a_note(self) -> None:
        assert list_kinds(entry(MALFORMED), entry(LINUX_ZH)) == [
            (K.PLATFORMS_ADDED, "note"),
            (K.HASHES_REMOVED, "note"),
        ]

    def test_version_change_is_not_a_swap(self) -> None:
        assert list_kinds(entry(PLANTED_ZH, version="1.2.2"), entry(LINUX_ZH)) == [(K.UPGRADE, "note")]


class TestProtection:
    def test_remaining_malformed_zh_omits_the_oci_warning(self) -> None:
        swapped, removed, *_ = classify(entry(LINUX_ZH, DARWIN_H1), entry(MALFORMED, DARWIN_H1))
        assert swapped.kind is K.HASHES_SWAPPED
        assert removed.kind is K.PROTECTION_REMOVED
        assert "all valid zh" in removed.message
        assert "OCI" not in removed.message

    @pytest.mark.parametrize("left", [(), (Hash("h9:x"),)])
    def test_removing_all_usable_hashes_is_one_error(self, left: tuple[Hash, ...]) -> None:
        removals = [
            change
            for change in classify(entry(LINUX_H1, LINUX_ZH), entry(*left))
            if change.kind is K.PROTECTION_REMOVED
        ]
        assert [change.severity for change in removals] == [Severity.ERROR]
        assert "any package" in removals[0].message

    @pytest.mark.parametrize(
        ("kept", "expected"),
        [
            (
                LINUX_ZH,
                "unpacked mirror",
            ),
            (LINUX_H1, "OCI mirror"),
        ],
    )
    def test_removing_last_hash_of_a_scheme_is_an_error(self, kept: Hash, expected: str) -> None:
        (first, *_) = classify(entry(LINUX_H1, LINUX_ZH), entry(kept))
        assert (first.kind, first.severity) == (K.PROTECTION_REMOVED, Severity.ERROR)
        assert expected in first.message
        assert list_kinds(entry(LINUX_H1, LINUX_ZH), entry(kept))[1:] == [(K.HASHES_REMOVED, "note")]

    @pytest.mark.parametrize(("kept", "audited"), [(LINUX_ZH, BOTH), (LINUX_H1, BOTH), (LINUX_H1, None)])
    def test_upgrade_with_fewer_schemes_is_a_warning(self, kept: Hash, audited: Audit | None) -> None:
        assert list_kinds(entry(LINUX_H1, LINUX_ZH, version="1.2.2"), entry(kept), audited)[0] == (
            K.PROTECTION_REMOVED,
            "warning",
        )

    @pytest.mark.parametrize(
        ("verdict", "severity"), [("different", Severity.WARNING), ("repackaged", Severity.ERROR), ("", Severity.ERROR)]
    )
    def test_only_an_approved_patch_may_replace_the_last_zh(self, verdict: str, severity: Severity) -> None:
        records = [replace(approval(PLANTED_H1), verdict=ApprovalVerdict.parse(verdict))] if verdict else []
        context = make_review_context(base(lock_file(entry_text(LINUX_H1, LINUX_ZH))), approvals=records)
        after = lock_file(entry_text(PLANTED_H1))
        result = Review.start(after, settings=ClientSettings(), platforms=[], context=context).with_audit(BOTH)
        severities = {item.severity for item in result.providers[0].changes if item.kind is K.PROTECTION_REMOVED}
        assert severities == {severity, Severity.WARNING}

    @staticmethod
    def enforce_linux_patch(*kept: Hash, verdict: str = "different", result: Audit = BOTH) -> list[Change]:
        record = replace(approval(PLANTED_H1), verdict=ApprovalVerdict.parse(verdict), platform=LINUX)
        before = lock_file(entry_text(LINUX_H1, LINUX_ZH, DARWIN_H1, DARWIN_ZH))
        context = make_review_context(base(before), approvals=[record])
        after = lock_file(entry_text(PLANTED_H1, *kept))
        reviewed = Review.start(after, settings=ClientSettings(), platforms=[], context=context).with_audit(result)
        return [item for item in reviewed.providers[0].changes if item.kind is K.PROTECTION_REMOVED]

    @pytest.mark.parametrize("result", [BOTH, DOWN])
    def test_patch_does_not_excuse_the_zh_of_other_platforms(self, result: Audit) -> None:
        assert self.enforce_linux_patch(DARWIN_H1, result=result)[0].severity is Severity.ERROR

    def test_platform_with_an_enforced_patch_is_not_lost(self) -> None:
        assert self.enforce_linux_patch(DARWIN_H1, DARWIN_ZH) == []
        assert len(self.enforce_linux_patch(DARWIN_H1, DARWIN_ZH, verdict="repackaged")) == 1
        (loss,) = self.enforce_linux_patch(DARWIN_ZH)
        assert "--platform darwin_arm64" in loss.hint
        assert "linux_amd64" not in loss.hint

    def test_upgrade_with_only_malformed_zh_is_an_error(self) -> None:
        assert list_kinds(entry(LINUX_H1, LINUX_ZH, version="1.2.2"), entry(LINUX_H1, MALFORMED))[0] == (
            K.PROTECTION_REMOVED,
            "error",
        )

    def test_upgrade_without_zh_fails_only_if_policy_requires_zh(self) -> None:
        before, after = entry_text(zh("a"), h1("a"), version="1.2.2"), entry_text(LINUX_H1)
        assert review_change(before, after).exit_code is ExitCode.OK
        required = Policy(requirements=(requirement(schemes=["zh"]),))
        initial = Review.start(
            lock_file(after),
            settings=ClientSettings(),
            platforms=[LINUX],
            context=build_context(sides=(base(lock_file(before)),), policy=required),
        )
        assert initial.with_audit(BOTH).exit_code is ExitCode.FINDINGS

    def test_scheme_absent_from_base_is_not_reported_as_removed(self) -> None:
        assert list_kinds(entry(LINUX_ZH, version="1.2.2"), entry(LINUX_ZH, DARWIN_ZH)) == [(K.UPGRADE, "note")]
        assert list_kinds(entry(MALFORMED, DARWIN_H1), entry(DARWIN_H1)) == [(K.HASHES_REMOVED, "note")]
        assert list_kinds(entry(Hash("h9:x")), entry(Hash("h9:x"), Hash("h9:y"))) == [(K.HASHES_ADDED, "note")]

    def test_entry_that_now_accepts_any_package_is_an_error(self) -> None:
        assert list_kinds(entry(MALFORMED, Hash("h9:x")), entry(Hash("h9:x")))[0] == (K.PROTECTION_REMOVED, "error")

    def test_removing_all_platform_hashes_warns(self) -> None:
        result = classify(entry(LINUX_H1, LINUX_ZH, DARWIN_H1, DARWIN_ZH), entry(LINUX_H1, LINUX_ZH))
        assert [(change.kind, change.severity) for change in result] == [
            (K.PROTECTION_REMOVED, Severity.WARNING),
            (K.HASHES_REMOVED, Severity.NOTE),
        ]
        assert "darwin_arm64, whose confirmed hashes" in result[0].message
        assert "lockwarden lock --platform" in result[0].hint

    def test_removing_platform_h1_warns(self) -> None:
        result = classify(entry(LINUX_H1, LINUX_ZH, DARWIN_H1, DARWIN_ZH), entry(LINUX_H1, LINUX_ZH, DARWIN_ZH))
        assert "darwin_arm64, whose confirmed h1 hashes" in result[0].message

    def test_removed_platform_is_detected_without_download(self) -> None:
        result = classify(entry(LINUX_ZH, DARWIN_ZH), entry(LINUX_ZH), ONLY_LINUX)
        assert "darwin_arm64, whose confirmed hashes" in result[0].message

    def test_removed_platforms_are_sorted_by_popularity(self) -> None:
        listed_only = audit(origin_with(listed_too=[WINDOWS, DARWIN, LINUX]))
        result = classify(entry(zh("windows_amd64"), DARWIN_ZH, LINUX_ZH), entry(LINUX_ZH), listed_only)
        assert "darwin_arm64, windows_amd64" in result[0].message

    def test_removing_unconfirmed_hash_loses_no_platform(self) -> None:
        mirror = make_source_result(MIRROR, (PLANTED_ZH, computed(WINDOWS, source=MIRROR, package_zh=PLANTED_ZH)))
        with_mirror = audit(origin_with(LINUX), mirror)
        assert list_kinds(entry(PLANTED_ZH, LINUX_ZH), entry(LINUX_ZH), with_mirror) == [(K.HASHES_REMOVED, "note")]

    def test_mismatched_package_does_not_cover_platform(self) -> None:
        mirror = make_source_result(MIRROR, (PLANTED_H1, computed(DARWIN, source=MIRROR, package_zh=PLANTED_ZH)))
        with_mirror = audit(origin_with(LINUX, DARWIN), mirror)
        result = classify(entry(LINUX_ZH, DARWIN_ZH), entry(LINUX_ZH, PLANTED_H1), with_mirror)
        assert "darwin_arm64, whose confirmed hashes" in result[0].message

    def test_no_platform_is_reported_lost_before_audit(self) -> None:
        assert list_kinds(entry(LINUX_ZH, DARWIN_ZH), entry(LINUX_ZH), None) == [(K.HASHES_REMOVED, "note")]

    def test_upgrade_with_fewer_h1_hashes_is_a_warning(self) -> None:
        before = entry(h1("x"), h1("y"), h1("z"), version="1.2.2")
        assert "3 to 1" in classify(before, entry(LINUX_H1))[0].message
        assert list_kinds(before, entry(LINUX_H1, DARWIN_H1))[0] == (K.PROTECTION_REMOVED, "warning")
        assert "3 to 2" in classify(before, entry(LINUX_H1, DARWIN_H1))[0].message
        assert list_kinds(before, entry(LINUX_H1, DARWIN_H1, h1("w"))) == [(K.UPGRADE, "note")]

    @table(
        ("new", "expected"),
        [
            # The new release has fewer packages, and every platform with a zh still has an h1.
            ((LINUX_ZH, DARWIN_ZH, LINUX_H1, DARWIN_H1), False),
            ((LINUX_ZH, LINUX_H1), False),
            # There are more zh than h1 hashes, or no zh hashes from which to count the packages.
            ((LINUX_ZH, DARWIN_ZH, zh("third"), LINUX_H1, DARWIN_H1), True),
            ((LINUX_ZH, DARWIN_ZH, LINUX_H1), True),
            ((LINUX_H1, DARWIN_H1), True),
        ],
    )
    def test_h1_count_warning_accounts_for_smaller_releases(self, new: tuple[Hash, ...], expected: bool) -> None:
        before = entry(*(make_hash(name) for make_hash in (h1, zh) for name in "xyz"), version="1.2.2")
        assert (
            any(
                change.kind is K.PROTECTION_REMOVED and "h1 hashes dropped" in change.message
                for change in classify(before, entry(*new))
            )
            is expected
        )


class TestVersions:
    def test_downgrade_is_a_warning(self) -> None:
        (change,) = classify(entry(LINUX_ZH, version="1.4.0"), entry(LINUX_ZH, DARWIN_ZH))
        assert (change.kind, change.severity) == (K.VERSION_DOWN, Severity.WARNING)
        assert "1.4.0 at origin/main to 1.2.3" in change.message

    def test_upgrade_is_a_note(self) -> None:
        (change,) = classify(entry(LINUX_ZH, version="1.2.3-rc.1"), entry(LINUX_ZH))
        assert (change.kind, change.severity) == (K.UPGRADE, Severity.NOTE)
        assert "1.2.3-rc.1 at origin/main to 1.2.3" in change.message

    def test_build_metadata_change_has_no_direction(self) -> None:
        (change,) = classify(entry(LINUX_ZH, version="1.2.3+b"), entry(LINUX_ZH, version="1.2.3+a"))
        assert change.kind is K.UPGRADE
        assert change.message.startswith("changed from 1.2.3+b")


class TestSmallChanges:
    def test_confirmed_hashes_add_platforms(self) -> None:
        (change,) = classify(entry(LINUX_ZH), entry(LINUX_ZH, DARWIN_H1, DARWIN_ZH))
        assert (change.kind, change.severity) == (K.PLATFORMS_ADDED, Severity.NOTE)
        assert "2 hashes" in change.message
        assert "darwin_arm64" in change.message

    @pytest.mark.parametrize("audited", [BOTH, None])
    def test_unconfirmed_hash_adds_no_platform(self, audited: Audit | None) -> None:
        (change,) = classify(entry(LINUX_ZH), entry(LINUX_ZH, PLANTED_H1), audited)
        assert change.kind is K.HASHES_ADDED
        assert "1 hash " in change.message

    def test_partly_confirmed_addition_adds_no_platform(self) -> None:
        assert list_kinds(entry(LINUX_ZH), entry(LINUX_ZH, DARWIN_ZH, PLANTED_ZH)) == [(K.HASHES_ADDED, "note")]

    def test_manifest_hash_adds_no_platform(self) -> None:
        origin = origin_with(LINUX)
        manifest = (zh("manifest"), signed(file_name="manifest.json"))
        result = audit(replace(origin, observations=(*origin.observations, manifest)))
        assert list_kinds(entry(LINUX_ZH), entry(LINUX_ZH, zh("manifest")), result) == [(K.HASHES_ADDED, "note")]

    def test_constraints_change_is_a_note_with_both_values(self) -> None:
        (change,) = classify(entry(LINUX_ZH, constraints="~> 1.2"), entry(LINUX_ZH, constraints=">= 1.0.0"))
        assert (change.kind, change.severity) == (K.CONSTRAINTS_CHANGED, Severity.NOTE)
        assert "~> 1.2 to >= 1.0.0" in change.message
        assert "none to 1.2.3" in classify(entry(LINUX_ZH), entry(LINUX_ZH, constraints="1.2.3"))[0].message
        assert "1.2.3 to none" in classify(entry(LINUX_ZH, constraints="1.2.3"), entry(LINUX_ZH))[0].message

    def test_notes_do_not_fail_the_review(self) -> None:
        text = entry_text(LINUX_H1, LINUX_ZH, constraints="~> 1.2")
        assert review_change(entry_text(LINUX_H1, LINUX_ZH), text).exit_code is ExitCode.OK

    def test_removed_entry_is_not_classified(self) -> None:
        assert classify(entry(LINUX_ZH), None) == []


class TestNewProviders:
    def test_new_provider_is_a_note(self) -> None:
        (change,) = classify(None, entry(LINUX_ZH))
        assert (change.kind, change.severity) == (K.NEW_PROVIDER, Severity.NOTE)
        assert "registry.example.test/acme/widget" in change.message
        assert "origin/main" in change.message

    def test_new_lock_file_is_reported(self) -> None:
        context = build_context(sides=(base(None, name="HEAD~1"),))
        result = review((LINUX_ZH,), BOTH, standards=context)
        (change,) = result.providers[0].changes
        assert "no lock file at HEAD~1" in change.message
