"""Detecting hashes of another version from the base, its history and other lock files in the run."""

from datetime import date

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, audit, h1, listed, origin_with, signed, zh, zh_list
from builders.policies import base
from builders.reading import parse
from builders.review_contexts import build_context
from builders.reviews import HEADER, entry, entry_text, lock_file, review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.changes.other_versions import (
    VersionHashes,
    collect_origin_hashes,
    find_other_version_hashes,
    index_locked_versions,
)
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

OLD_ZH, OLD_H1, OLD_DARWIN = zh("old"), h1("old"), zh("old darwin")
OWN = (zh("linux_amd64"), h1("linux_amd64"))
MALFORMED = Hash("zh:" + "A" * 64)
CODE = "hashes-of-another-version"


def review_bump(version: str, *hashes: Hash, before: str, result: Audit | None = None) -> Review:
    initial = Review.start(
        lock_file(entry_text(*hashes, version=version)),
        settings=ClientSettings(),
        platforms=[LINUX],
        context=build_context(sides=(base(lock_file(before), name="main"),)),
    )
    return initial if result is None else initial.with_audit(result)


def list_messages(result: Review) -> list[str]:
    return [problem.message for problem in result.providers[0].problems if problem.code == CODE]


OLD = entry_text(OLD_ZH, OLD_H1, OLD_DARWIN, version="1.2.2")
NEW = audit(origin_with(LINUX, DARWIN))


@table(
    ("version", "hashes", "audited", "count"),
    [
        ("1.2.3", (OLD_ZH, OLD_H1, OLD_DARWIN), None, "3 of 3 hashes"),
        ("1.2.3", (OLD_ZH, OLD_H1, OLD_DARWIN), NEW, "3 of 3 hashes"),
        ("1.2.3", (OLD_ZH, OLD_DARWIN, *OWN), NEW, "2 of 4 hashes"),
        ("1.2.3", (OLD_H1, *OWN), NEW, "an h1 hash"),
        # A single zh may belong to a file that both releases share.
        ("1.2.3", (OLD_ZH, *OWN), NEW, ""),
        ("1.2.3", (OLD_ZH, *OWN), None, ""),
        ("1.2.3", OWN, None, ""),
        # Neither the correct version nor a malformed hash is reported.
        ("1.2.2", (OLD_ZH, OLD_H1), None, ""),
        ("1.2.3", (MALFORMED, *OWN), None, ""),
    ],
)
def test_version_change_with_stale_hashes_is_reported(
    version: str, hashes: tuple[Hash, ...], audited: Audit | None, count: str
) -> None:
    messages = list_messages(review_bump(version, *hashes, before=OLD, result=audited))
    assert messages == ([] if not count else messages[:1])
    assert count == "" or f"{count} belong" in messages[0]
    assert count == "" or "to 1.2.2, as locked at main" in messages[0]


def test_hashes_confirmed_for_new_version_are_not_reported() -> None:
    before = entry_text(*OWN, zh("darwin_arm64"), version="1.2.2")
    result = review_bump("1.2.3", *OWN, zh("darwin_arm64"), before=before, result=NEW)
    assert list_messages(result) == []
    assert {row.verdict for row in result.providers[0].rows if row.locked} == {Verdict.CONFIRMED}


def test_stale_hashes_suggest_regenerating() -> None:
    result = review_bump("1.2.3", OLD_ZH, OLD_H1, before=OLD, result=NEW)
    rows = {row.hash: row for row in result.providers[0].rows}
    assert rows[OLD_ZH].verdict is Verdict.DISOWNED
    for hash_ in (OLD_ZH, OLD_H1):
        texts = [reason.text for reason in rows[hash_].reasons]
        assert rows[hash_].reasons[0].kind is ReasonKind.OTHER_VERSION
        assert "1.2.2, as locked at main" in texts[0]
        (hint,) = [reason.text for reason in rows[hash_].reasons if reason.kind is ReasonKind.HINT]
        assert "lockwarden fix" in hint


def test_single_shared_zh_is_only_a_note() -> None:
    result = review_bump("1.2.3", OLD_ZH, *OWN, before=OLD, result=NEW)
    (row,) = [hash_row for hash_row in result.providers[0].rows if hash_row.hash == OLD_ZH]
    assert [reason.kind for reason in row.reasons] == [
        ReasonKind.NOT_IN_SIGNED_LIST,
        ReasonKind.HINT,
        ReasonKind.OTHER_VERSION,
    ]
    assert "1.2.2" in row.reasons[-1].text


def make_lock(path: str, *hashes: Hash, version: str) -> LockFile:
    return parse((HEADER + entry_text(*hashes, version=version)).encode(), path=path)


class TestOtherFilesInRun:
    """No file in a run is authoritative, so the majority decides."""

    def test_only_providers_with_several_versions_are_indexed(self) -> None:
        assert (
            index_locked_versions([make_lock("a", OLD_ZH, version="1.2.2"), make_lock("b", OLD_H1, version="1.2.2")])
            == {}
        )
        index = index_locked_versions(
            [make_lock("a", OLD_ZH, version="1.2.2"), make_lock("b", OLD_ZH, version="1.2.3")]
        )
        assert [(release.provenance, release.files) for release in index[ADDRESS]] == [
            ("as locked in a", 1),
            ("as locked in b", 1),
        ]

    @pytest.mark.parametrize(("right", "wrong"), [(1, 1), (3, 1), (2, 2)])
    def test_minority_version_is_reported(self, right: int, wrong: int) -> None:
        files = [make_lock(f"r{n}", OLD_ZH, OLD_H1, version="1.2.2") for n in range(right)]
        files += [make_lock(f"w{n}", OLD_ZH, OLD_H1, version="1.2.3") for n in range(wrong)]
        context = ReviewContext().with_run(index_locked_versions(files))
        assert len(context.find_foreign_hashes(files[-1].providers[0])) == 2
        assert bool(context.find_foreign_hashes(files[0].providers[0])) is (right == wrong)

    @pytest.mark.parametrize(("right", "tie"), [(1, True), (2, False)])
    def test_tie_does_not_pick_a_version(self, right: int, tie: bool) -> None:
        files = [make_lock(f"r{n}", OLD_ZH, OLD_H1, version="1.2.2") for n in range(right)]
        files.append(make_lock("w", OLD_ZH, OLD_H1, version="1.2.3"))
        context = ReviewContext().with_run(index_locked_versions(files))
        result = Review.start(files[-1], settings=ClientSettings(), platforms=[LINUX], context=context)
        (message,) = list_messages(result)
        reasons = {row.reasons[0].text for row in result.providers[0].rows}
        if tie:
            assert "2 of 2 hashes" in message
            assert "1.2.2, as locked in r0" in message
            assert "two versions" in message
            hints = {row.reasons[-1].text for row in result.providers[0].rows}
            assert ["both lock files" in hint for hint in hints] == [True]
            assert ["two versions" in reason for reason in reasons] == [True]
        else:
            assert "2 of 2 hashes belong to 1.2.2, as locked in r0" in message
            assert reasons == {"this hash belongs to version 1.2.2, as locked in r0"}

    def test_origin_breaks_a_tie(self) -> None:
        files = [make_lock("r", OLD_ZH, OLD_H1, version="1.2.2"), make_lock("w", OLD_ZH, OLD_H1, version="1.2.3")]
        context = ReviewContext().with_run(index_locked_versions(files))
        initial = Review.start(files[-1], settings=ClientSettings(), platforms=[LINUX], context=context)
        result = initial.with_audit(NEW)
        assert list_messages(result)[0].endswith("2 of 2 hashes belong to 1.2.2, as locked in r")
        locked = [row for row in result.providers[0].rows if row.locked]
        assert {row.reasons[0].text for row in locked} == {"this hash belongs to version 1.2.2, as locked in r"}

    def test_shared_manifest_does_not_break_a_tie(self) -> None:
        manifest = zh("manifest")
        files = [make_lock("a", OLD_ZH, OLD_H1, manifest, version="1.2.2")]
        files += [make_lock(f"o{n}", zh(f"o{n}"), manifest, version=f"1.1.{n}") for n in range(3)]
        files.append(make_lock("w", OLD_ZH, OLD_H1, manifest, version="1.2.3"))
        context = ReviewContext().with_run(index_locked_versions(files))
        for file, other, path in ((files[0], "1.2.3", "w"), (files[-1], "1.2.2", "a")):
            result = Review.start(file, settings=ClientSettings(), platforms=[LINUX], context=context)
            (message,) = list_messages(result)
            assert "2 of 3 hashes" in message
            assert f"{other}, as locked in {path}" in message
            assert "two versions" in message
            reasons = {row.hash: row.reasons[0].text for row in result.providers[0].rows if row.hash != manifest}
            assert [other in reason and "two versions" in reason for reason in set(reasons.values())] == [True]
            (row,) = (hash_row for hash_row in result.providers[0].rows if hash_row.hash == manifest)
            assert "both releases" in row.reasons[-1].text

    def test_most_likely_version_is_named(self) -> None:
        manifest = zh("manifest")
        files = [make_lock("o", zh("other"), manifest, version="1.1.0")]
        files += [make_lock(f"r{n}", OLD_ZH, OLD_H1, manifest, version="1.2.2") for n in range(2)]
        files.append(make_lock("w", OLD_ZH, OLD_H1, manifest, version="1.2.3"))
        context = ReviewContext().with_run(index_locked_versions(files))
        result = Review.start(files[-1], settings=ClientSettings(), platforms=[LINUX], context=context)
        (message,) = list_messages(result)
        assert message.endswith("3 of 3 hashes belong to 1.2.2, as locked in r0")

    def test_base_takes_precedence_over_other_files(self) -> None:
        files = [make_lock("a", OLD_ZH, OLD_H1, version="1.2.2"), make_lock("b", OLD_ZH, OLD_H1, version="1.2.3")]
        sides = (base(files[0], name="main"),)
        context = build_context(sides=sides, proposed=build_context(sides=sides)).with_run(index_locked_versions(files))
        assert context.find_foreign_hashes(files[0].providers[0]) == {}
        assert context.proposed is not None
        assert context.proposed.in_run == context.in_run


class TestEarlierRuns:
    """Cached origin hashes can expose a hash of another version, but never confirm one."""

    OTHER = VersionHashes.from_origin(
        Version.parse("1.2.2"), frozenset({OLD_ZH, OLD_H1, OLD_DARWIN}), origin="example.test", on=date(2026, 11, 1)
    )
    SAME = replace(OTHER, version=Version.parse("1.2.3"))

    @table(
        ("locked", "cached", "audited", "count"),
        [
            ((OLD_ZH, OLD_H1), (OTHER,), None, "2 of 2 hashes"),
            ((OLD_ZH, OLD_H1), (OTHER,), NEW, "2 of 2 hashes"),
            ((OLD_H1, *OWN), (OTHER,), None, "an h1 hash"),
            ((OLD_ZH, *OWN), (OTHER,), None, ""),
            (OWN, (OTHER,), NEW, ""),
            # The same hashes are also cached for the locked version.
            ((OLD_ZH, OLD_H1), (OTHER, SAME), None, ""),
            ((OLD_ZH, OLD_H1), (), None, ""),
        ],
    )
    def test_hashes_cached_for_another_version_are_reported(
        self, locked: tuple[Hash, ...], cached: tuple[VersionHashes, ...], audited: Audit | None, count: str
    ) -> None:
        result = review(
            locked, *([audited] if audited else []), standards=ReviewContext(cached_releases={ADDRESS: cached})
        )
        messages = list_messages(result)
        assert bool(messages) is bool(count)
        assert all(f"{count} belong" in message for message in messages)
        assert all(detail in message for message in messages for detail in ("1.2.2", "example.test", "2026-11-01"))

    def test_only_package_hashes_confirmed_by_origin_are_cached(self) -> None:
        manifest, claimed = zh("manifest"), h1("claimed")
        plain = origin_with(LINUX)
        listing = zh_list(zh("linux_amd64"), manifest)
        observations = (*plain.observations, (manifest, signed()), (claimed, listed(LINUX)))
        result = replace(plain, observations=observations, lists=(listing,))
        assert Evidence(audit(result)).confirms(manifest)
        assert collect_origin_hashes(audit(result)) == set(OWN)
        assert collect_origin_hashes(audit(replace(result, outcome=Outcome.NO_ANSWER))) == frozenset()
        assert collect_origin_hashes(audit()) == frozenset()


class TestHistory:
    def test_hash_locked_for_another_version_is_detected(self) -> None:
        past = VersionHashes(
            version=Version.parse("1.0.0"), hashes=frozenset({OLD_H1}), provenance="as locked in the history of main"
        )
        assert find_other_version_hashes(entry(OLD_H1), [past]) == {OLD_H1: past}
        assert find_other_version_hashes(entry(OLD_H1), [past, replace(past, version=Version.parse("1.2.3"))]) == {}

    @pytest.mark.parametrize("was_locked", [True, False])
    def test_swap_to_previously_locked_hash_is_a_warning(self, was_locked: bool) -> None:
        past = VersionHashes.from_entry(entry(OLD_H1 if was_locked else h1("x")), "in the history of main")
        side = base(lock_file(entry_text(h1("there"))), name="main")
        result = review([OLD_H1], standards=build_context(sides=(side,), history={ADDRESS: (past,)}))
        (swap,) = [change for change in result.providers[0].changes if change.kind is ChangeKind.HASHES_SWAPPED]
        assert swap.severity is (Severity.WARNING if was_locked else Severity.ERROR)
        assert ("history of main" in swap.message) is was_locked
        assert ("--platform" in swap.hint) is was_locked

    @table(
        ("removed", "audited", "severity"),
        [
            ((OLD_ZH, OLD_DARWIN, OLD_H1), None, Severity.WARNING),
            ((OLD_ZH, OLD_DARWIN, OLD_H1), NEW, Severity.WARNING),
            ((OLD_ZH, OLD_H1), None, Severity.WARNING),
            # A removed hash never belonged to another version, or is a single zh that releases may share.
            ((OLD_ZH, OLD_DARWIN, zh("honest")), None, Severity.ERROR),
            ((OLD_ZH, OLD_DARWIN, zh("honest")), NEW, Severity.ERROR),
            ((OLD_ZH,), None, Severity.ERROR),
        ],
    )
    def test_swap_removing_stale_hashes_is_a_warning(
        self, removed: tuple[Hash, ...], audited: Audit | None, severity: Severity
    ) -> None:
        past = VersionHashes.from_entry(entry(OLD_ZH, OLD_H1, OLD_DARWIN, version="1.2.2"), "in the history of main")
        wrong = VersionHashes.from_entry(entry(*removed), "in the history of main")
        side = base(lock_file(entry_text(*removed)), name="main")
        context = build_context(sides=(side,), history={ADDRESS: (past, wrong)})
        result = review(OWN, *([audited] if audited else []), standards=context)
        swaps = [change for change in result.providers[0].changes if change.kind is ChangeKind.HASHES_SWAPPED]
        assert {swap.severity for swap in swaps} == {severity}
        expected = "belong to 1.2.2"
        assert all((expected in swap.message) is (severity is Severity.WARNING) for swap in swaps)
        assert all(("find out who" in swap.hint) is (severity is Severity.ERROR) for swap in swaps)
        assert not any("not confirmed" in swap.message for swap in swaps if severity is Severity.WARNING)
