"""Detecting and reporting a cached package that its source no longer serves."""

from datetime import UTC, datetime

from builders.audits import ADDRESS, DARWIN, FINGERPRINT, LINUX, VERSION, audit, h1, origin_with, package, zh
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, Subject
from lockwarden.core.extras.backfill.metadata.journal_lines import State as JournalState
from lockwarden.core.extras.compare.journal_records import (
    MAX_DOWNLOAD_RECORDS,
    find_download_records,
    find_journaled_packages,
)
from lockwarden.core.reports.json.rereleases import RereleaseJson
from lockwarden.core.reports.text.rereleases import format_rereleases
from lockwarden.core.review.changes.other_versions import collect_origin_signers
from lockwarden.core.review.contents.package_diff import PackageDiff, PackageFile, PackageTree
from lockwarden.core.review.rereleases.download_records import DownloadOutcome
from lockwarden.core.review.rereleases.model import (
    MAX_CANDIDATES,
    OriginState,
    PackageRelation,
    Rerelease,
    SameKey,
    find_most_similar,
    find_rerelease_candidate,
    get_current_packages,
    select_nearest_by_size,
)
from lockwarden.core.values.hashes import Hash

OLD, NEW = zh("old"), zh("linux_amd64")
MAY, JUNE = datetime(2026, 5, 1, tzinfo=UTC), datetime(2026, 6, 1, tzinfo=UTC)
KEY, OTHER = frozenset({"A" * 40}), frozenset({"B" * 40})
RERELEASE = Rerelease(
    address=ADDRESS, version=VERSION, locked=(OLD,), old=OLD, new=None, no_diff_reason="its bytes are gone"
)


def make_state(on: datetime, signers: frozenset[str] = KEY, *, had: bool) -> OriginState:
    return OriginState(on=on, had_old_package=had, signers=signers)


@table(
    ("after", "h1s", "relation"),
    [
        (OLD, (None, None), PackageRelation.SAME_BYTES),
        (NEW, (h1("x"), h1("x")), PackageRelation.SAME_CONTENT),
        (NEW, (h1("x"), h1("y")), PackageRelation.OTHER_CONTENT),
        (NEW, (None, None), PackageRelation.OTHER_CONTENT),
    ],
)
def test_packages_are_compared_by_archive_then_content(
    after: Hash, h1s: tuple[Hash | None, Hash | None], relation: PackageRelation
) -> None:
    assert PackageRelation.from_hashes(OLD, after, *h1s) is relation


@table(
    ("states", "now", "key"),
    [
        ((), KEY, SameKey.UNKNOWN),
        ((make_state(MAY, had=True),), frozenset(), SameKey.UNKNOWN),
        ((make_state(MAY, frozenset(), had=True),), KEY, SameKey.UNKNOWN),
        ((make_state(MAY, OTHER, had=False),), KEY, SameKey.UNKNOWN),
        ((make_state(MAY, had=True),), KEY | OTHER, SameKey.SAME),
        ((make_state(MAY, had=True), make_state(JUNE, OTHER, had=False)), OTHER, SameKey.OTHER),
    ],
)
def test_key_is_compared_only_if_both_signers_are_known(
    states: tuple[OriginState, ...], now: frozenset[str], key: SameKey
) -> None:
    assert replace(RERELEASE, states=states, signers_now=now).same_key is key


def test_listing_dates_come_from_earlier_runs() -> None:
    assert (RERELEASE.last_listed_at, RERELEASE.missing_since) == (None, None)
    listed = replace(RERELEASE, states=(make_state(MAY, had=True),))
    assert (listed.last_listed_at, listed.missing_since) == (MAY, None)
    delisted = replace(
        RERELEASE, states=(make_state(MAY, had=False), make_state(MAY, had=True), make_state(JUNE, had=False))
    )
    assert (delisted.last_listed_at, delisted.missing_since) == (MAY, JUNE)


def test_only_findings_are_rerelease_candidates() -> None:
    audit_result = audit(origin_with(LINUX))
    (provider,) = review([NEW, OLD, h1("nobody"), Hash("h1:bad")], audit_result).providers
    candidate = find_rerelease_candidate(provider)
    assert candidate is not None
    assert set(candidate.hashes) == {OLD, h1("nobody")}
    assert {zh_: current.platform for zh_, current in get_current_packages(provider).items()} == {NEW: LINUX}
    assert collect_origin_signers(audit_result) == {FINGERPRINT}
    (confirmed,) = review([NEW], audit_result).providers
    assert find_rerelease_candidate(confirmed) is None
    (no_sources,) = review([NEW], audit()).providers
    assert (get_current_packages(no_sources), collect_origin_signers(audit())) == ({}, frozenset())
    (pending,) = review([OLD]).providers
    assert (find_rerelease_candidate(pending), get_current_packages(pending)) == (None, {})


def test_candidates_are_limited_to_nearest_sizes() -> None:
    packages = {zh(str(size)): replace(package(LINUX, zh=zh(str(size))), size=size) for size in range(0, 200, 10)}
    packages[zh("unknown")] = package(LINUX, zh=zh("unknown"))
    nearest = select_nearest_by_size(101, packages)
    assert len(nearest) == MAX_CANDIDATES
    assert nearest[:3] == (zh("100"), zh("110"), zh("90"))
    assert zh("unknown") not in nearest


def make_tree(*, program: str = "", **files: str) -> PackageTree:
    entries = {name: PackageFile.from_content(text.encode()) for name, text in files.items()}
    entries["run"] = replace(PackageFile.from_content(b"program"), program=program)
    return PackageTree(name="package", files=entries)


def test_similarity_ranks_executable_type_before_shared_files() -> None:
    before = make_tree(program="ELF x86-64", a="1", b="2")
    same_machine = (zh("c"), make_tree(program="ELF x86-64", x="9"))
    same_files = (zh("b"), make_tree(program="PE x86-64", a="1", b="2"))
    fewer_files = (zh("a"), make_tree(program="PE x86-64", a="1", b="other"))
    assert find_most_similar(before, [fewer_files, same_files, same_machine]) == zh("c")
    assert find_most_similar(before, [fewer_files, same_files]) == zh("b")
    assert find_most_similar(before, [fewer_files]) == zh("a")
    assert find_most_similar(before, []) is None


def test_text_reports_only_observed_facts() -> None:
    assert list(format_rereleases([])) == []
    text = "\n".join(format_rereleases([RERELEASE]))
    assert "? no earlier run saw this package listed for this version" in text
    assert "now signed by no accepted key (previous signer unknown)" in text
    assert "? cannot compare with the current package: its bytes are gone" in text
    rerelease = replace(
        RERELEASE,
        states=(make_state(MAY, had=True), make_state(JUNE, OTHER, had=False)),
        signers_now=OTHER,
        served_by=(("registry x", MAY), ("", JUNE)),
        new=NEW,
        platform=DARWIN,
        relation=PackageRelation.SAME_CONTENT,
        diff=PackageDiff(before="old", after="new", files=(), unchanged=3),
    )
    text = "\n".join(format_rereleases([rerelease]))
    assert "listed this older package on 2026-05-01, but no longer on 2026-06-01" in text
    assert f"signing key changed from {'A' * 40} to {'B' * 40}" in text
    assert "seen at an unknown source, last on 2026-06-01" in text
    assert "▲ compared with the most similar package in the current release (darwin_arm64): same files" in text


URL = "https://user:secret@dl.example.test/w.zip?token=1"


def make_line(state: JournalState, finished: str = "2026-05-01T00:00:00Z", **overrides: object) -> JournalLine:
    fields: dict[str, object] = {"key": "", "url": URL, "zh_expected": OLD.value, "state": state, "finished": finished}
    if state in {JournalState.DONE, JournalState.CONFLICT}:
        fields |= {"zh": OLD.value, "h1_archive": h1("a").text, "h1_dir": h1("d").text}
    return JournalLine(**{**fields, **overrides})  # type: ignore[arg-type]


def test_journal_dates_a_package_change() -> None:
    subject = Subject(f"{ADDRESS.namespace}/{ADDRESS.type}", str(VERSION), "linux_amd64")
    lines = [
        make_line(JournalState.MISSING, "2026-07-01T00:00:00Z"),
        make_line(JournalState.CHANGED, "2026-06-01T02:00:00+02:00", zh=NEW.value, subjects=(subject,)),
        make_line(JournalState.DONE, subjects=(Subject("other/name", str(VERSION), "linux_amd64"),)),
        make_line(JournalState.DONE, subjects=(Subject("other/name", str(VERSION), "linux_amd64"),)),
        make_line(JournalState.CONFLICT, "2026-05-02T00:00:00Z"),
        make_line(JournalState.CHANGED, "2026-06-02T00:00:00Z", zh="not a digest"),
        # Ignored: a failed download, invalid timestamps and another package.
        make_line(JournalState.FAILED),
        make_line(JournalState.DONE, "some day"),
        make_line(JournalState.DONE, "2026-05-01T00:00:00"),
        make_line(JournalState.DONE, "0001-01-01T00:00:00+05:00"),
        make_line(JournalState.DONE, zh_expected=NEW.value),
    ]
    records = find_download_records(lines, OLD, ADDRESS, VERSION)
    assert [(f"{record.on:%m-%d}", record.outcome, record.actual_zh, record.same_version) for record in records] == [
        ("05-01", DownloadOutcome.MATCH, None, False),
        ("05-02", DownloadOutcome.MATCH, None, False),
        ("06-01", DownloadOutcome.MISMATCH, NEW, True),
        ("06-02", DownloadOutcome.MISMATCH, None, False),
        ("07-01", DownloadOutcome.MISSING, None, False),
    ]
    assert {record.url for record in records} == {"https://dl.example.test/w.zip"}
    text = "\n".join(format_rereleases([replace(RERELEASE, downloads=records)]))
    assert f"{OLD}, found in the journal of `lockwarden registry backfill`, matches these locked hashes" in text
    assert "▲ the registry previously listed this package for this version" in text
    assert f"downloaded a different package from https://dl.example.test/w.zip on 2026-06-01: {NEW}" in text
    assert "downloaded this package from https://dl.example.test/w.zip on 2026-05-01" in text
    assert "backfill` found nothing at https://dl.example.test/w.zip on 2026-07-01" in text
    assert "? no earlier run saw" in "\n".join(format_rereleases([replace(RERELEASE, downloads=records[:1])]))
    # Both the archive h1 and the directory h1 identify the package. Only completed downloads have an h1.
    assert find_journaled_packages(lines, frozenset({h1("a"), h1("x")})) == {h1("a"): (OLD,)}
    assert find_journaled_packages(lines, frozenset({h1("d")})) == {h1("d"): (OLD,)}


def test_journal_lines_for_other_packages_are_ignored() -> None:
    lines = [make_line(JournalState.DONE), make_line(JournalState.DONE, zh_expected=NEW.value, zh=NEW.value)]
    assert [record.on for record in find_download_records(lines, OLD, ADDRESS, VERSION)] == [MAY]
    assert [record.on for record in find_download_records(lines[1:], NEW, ADDRESS, VERSION)] == [MAY]
    assert find_download_records(lines[1:], OLD, ADDRESS, VERSION) == ()


def test_download_records_keep_oldest_and_newest() -> None:
    lines = [make_line(JournalState.DONE, f"2026-05-{day:02}T00:00:00Z") for day in range(1, 29)]
    days = [record.on.day for record in find_download_records(lines, OLD, ADDRESS, VERSION)]
    assert len(days) == MAX_DOWNLOAD_RECORDS
    assert days == [1, 2, 3, 4, 5, 24, 25, 26, 27, 28]


def test_json_includes_rerelease_details() -> None:
    unknown = RereleaseJson.from_model(RERELEASE)
    assert (unknown.old, unknown.new, unknown.unknown, unknown.files) == (OLD.text, None, "its bytes are gone", [])
    assert (unknown.had_until, unknown.gone_since, unknown.platform) == (None, None, None)
    rerelease = replace(
        RERELEASE,
        states=(make_state(MAY, had=True), make_state(JUNE, OTHER, had=False)),
        served_by=(("registry x", MAY),),
        new=NEW,
        platform=DARWIN,
        diff=PackageDiff(before="old", after="new", files=(), unchanged=3, omitted=2),
        downloads=find_download_records([make_line(JournalState.CHANGED, zh=NEW.value)], OLD, ADDRESS, VERSION),
    )
    report = RereleaseJson.from_model(rerelease)
    assert (report.new, report.platform, report.unknown, report.alike, report.left_out) == (
        NEW.text,
        str(DARWIN),
        None,
        3,
        2,
    )
    assert (report.had_until, report.gone_since) == ("2026-05-01", "2026-06-01")
    (served,), (download,) = report.given_out, report.sightings
    assert (served.place, served.last_on) == ("registry x", "2026-05-01")
    assert (download.on, download.came, download.instead) == ("2026-05-01", DownloadOutcome.MISMATCH, NEW.text)
