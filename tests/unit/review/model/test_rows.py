"""Selection, ordering and labels of hash rows."""

from hashlib import sha256

from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    origin_with,
    reported,
    zh,
    zh_list,
)

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.rows import (
    MANIFEST,
    NOT_A_PACKAGE,
    UNKNOWN_PLATFORM,
    HashRow,
    build_hash_rows,
    build_pending_rows,
)
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.hashes import Hash


def build_rows(audit_result: Audit, *locked: Hash) -> tuple[HashRow, ...]:
    return build_hash_rows(
        {hash_: line for line, hash_ in enumerate(locked, start=7)},
        Evidence(audit_result, frozenset({LINUX})),
        {},
        (),
        {},
    )


def test_every_locked_or_observed_hash_has_one_row() -> None:
    result = build_rows(audit(origin_with(LINUX)), h1("linux_amd64"), zh("planted"))
    assert {row.hash for row in result} == {h1("linux_amd64"), zh("linux_amd64"), zh("planted")}
    assert {row.hash: row.line for row in result if row.locked} == {h1("linux_amd64"): 7, zh("planted"): 8}


def test_rows_are_sorted_by_finding_package_and_scheme() -> None:
    audit_result = audit(origin_with(DARWIN, LINUX))
    locked = (
        zh("linux_amd64"),
        h1("darwin_arm64"),
        zh("planted"),
        h1("linux_amd64"),
        h1("planted"),
        zh("darwin_arm64"),
    )
    assert [(row.verdict, row.hash) for row in build_rows(audit_result, *locked)] == [
        (Verdict.DISOWNED, zh("planted")),
        (Verdict.UNEXPLAINED, h1("planted")),
        (Verdict.CONFIRMED, h1("linux_amd64")),
        (Verdict.CONFIRMED, zh("linux_amd64")),
        (Verdict.CONFIRMED, h1("darwin_arm64")),
        (Verdict.CONFIRMED, zh("darwin_arm64")),
    ]


def test_rows_are_grouped_by_package_within_a_platform() -> None:
    observations = [
        (hash_, computed(LINUX, source=MIRROR, package_zh=zh(seed))) for seed in "ab" for hash_ in (zh(seed), h1(seed))
    ]
    both = make_source_result(MIRROR, *observations)
    assert [row.package for row in build_rows(audit(both))] == sorted([zh("a").text] * 2 + [zh("b").text] * 2)
    assert [row.hash.scheme for row in build_rows(audit(both))] == ["h1", "zh", "h1", "zh"]


def test_locked_package_comes_first_within_a_platform() -> None:
    last = max(zh("a").text, zh("b").text)
    observations = [(zh(seed), computed(LINUX, source=MIRROR, package_zh=zh(seed))) for seed in "ab"]
    assert build_rows(audit(make_source_result(MIRROR, *observations)), Hash(last))[0].hash.text == last


def test_hashes_of_one_package_share_its_id() -> None:
    packages = {
        row.hash: row.package for row in build_rows(audit(origin_with(LINUX)), h1("linux_amd64"), h1("planted"))
    }
    assert packages[h1("linux_amd64")] == packages[zh("linux_amd64")] == zh("linux_amd64").text
    assert packages[h1("planted")] == ""


def test_unmatched_hash_has_unknown_platform() -> None:
    (row,) = build_rows(audit(make_source_result(MIRROR, platforms=[LINUX])), h1("planted"))
    assert row.label == UNKNOWN_PLATFORM
    assert not row.computed


def test_only_the_manifest_is_displayed_as_such() -> None:
    observations = {
        zh("manifest"): reported(file_name="terraform-provider-widget_1.2.3_manifest.json"),
        zh("sbom"): reported(file_name="terraform-provider-widget_1.2.3.sbom.json"),
        zh("l"): reported(LINUX, file_name="manifest.json"),
    }
    rows = build_rows(audit(make_source_result(ORIGIN, *observations.items(), lists=[zh_list(*observations)])))
    assert {row.hash: (row.label, row.display_label) for row in rows} == {
        zh("manifest"): (NOT_A_PACKAGE, MANIFEST),
        zh("sbom"): (NOT_A_PACKAGE, NOT_A_PACKAGE),
        zh("l"): ("linux_amd64", "linux_amd64"),
    }


def test_standard_manifest_is_displayed_as_such_unless_the_origin_disowns_it() -> None:
    manifest = Hash.parse("zh:" + sha256(b'{"version":1,"metadata":{"protocol_versions":["5.0"]}}').hexdigest())
    (behind_mirror,) = build_rows(audit(make_source_result(MIRROR)), manifest)
    disowned, *_ = build_rows(audit(origin_with(LINUX)), manifest)
    assert (behind_mirror.verdict, behind_mirror.display_label) == (Verdict.CONFIRMED, MANIFEST)
    assert (disowned.verdict, disowned.display_label) == (Verdict.DISOWNED, UNKNOWN_PLATFORM)


def test_manifest_is_labelled_not_a_package_and_sorted_last() -> None:
    manifest = reported(file_name="terraform-provider-widget_1.2.3_manifest.json")
    audit_result = audit(
        make_source_result(
            ORIGIN,
            (zh("manifest"), manifest),
            (zh("l"), reported(LINUX)),
            (zh("strange"), reported()),
            lists=[zh_list(zh("manifest"), zh("l"), zh("strange"))],
        )
    )
    result = build_rows(audit_result)
    assert [(row.hash, row.label) for row in result] == [
        (zh("strange"), UNKNOWN_PLATFORM),
        (zh("l"), "linux_amd64"),
        (zh("manifest"), NOT_A_PACKAGE),
    ]


def test_shared_package_lists_platforms_by_popularity() -> None:
    audit_result = audit(
        make_source_result(
            MIRROR, (zh("u"), computed(WINDOWS, source=MIRROR)), (zh("u"), computed(LINUX, source=MIRROR))
        )
    )
    (row,) = build_rows(audit_result, zh("u"))
    assert row.label == "linux_amd64, windows_amd64"


def test_verified_platform_overrides_mirror_claim() -> None:
    source = origin_with(LINUX)
    claimed = make_source_result(MIRROR, (zh("linux_amd64"), listed(WINDOWS)))
    platforms = {row.hash: row.platforms for row in build_rows(audit(source, claimed))}
    assert platforms[zh("linux_amd64")] == {LINUX}


def test_pending_rows_are_unchecked() -> None:
    (row,) = build_pending_rows({zh("l"): 9})
    assert (row.verdict, row.line, row.locked, row.observations) == (Verdict.UNCHECKED, 9, True, ())
    assert row.reasons[0].kind is ReasonKind.AUDIT_PENDING
