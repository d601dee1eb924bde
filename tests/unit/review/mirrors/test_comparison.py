"""Classifying and approving a mirror's packages."""

from datetime import timedelta
from pathlib import Path

import pytest
from builders.review_contexts import build_context
from fakes.lock_files import signed
from fakes.mirror_comparisons import (
    ADDRESS,
    CHECKSUMS,
    DOWNLOADED,
    FAITHFUL,
    LINUX,
    MAC,
    NOW,
    REBUILT,
    WIDGET,
    build_review,
    change_package,
    load_context,
    record_rebuilt_package,
)
from fakes.releases import DIRECT, MIRROR, absent, audit, mirror, origin, silent
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceKind, SourceResult
from lockwarden.core.review.mirrors.approval import lock_packages, record_mismatches
from lockwarden.core.review.mirrors.comparison import (
    MirrorStatus,
    compare_mirror,
    compare_mirror_for_roots,
    find_mismatching_providers,
    find_unsettled_platforms,
)
from lockwarden.core.review.mirrors.saving import (
    OriginCheck,
    is_fully_saved,
    is_saved_by_default,
    save_mirror,
    select_saved_providers,
    will_be_confirmed,
)
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.replacements.model import LockRecord, ReleaseEvidence
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProblemCode, ProviderAddress
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version


@pytest.mark.parametrize(
    ("at_origin", "on_mirror", "expected"),
    [
        (CHECKSUMS, FAITHFUL, MirrorStatus.IDENTICAL),
        (DOWNLOADED, change_package(FAITHFUL, zh=None), MirrorStatus.IDENTICAL),
        (DOWNLOADED, change_package(REBUILT, h1_directory=WIDGET.h1(LINUX)), MirrorStatus.REPACKAGED),
        (DOWNLOADED, REBUILT, MirrorStatus.DIFFERENT),
        (DOWNLOADED, change_package(mirror(WIDGET, MAC), platform=Platform.parse(LINUX)), MirrorStatus.DIFFERENT),
        (absent(DIRECT), FAITHFUL, MirrorStatus.MIRROR_ONLY),
        (silent(DIRECT, "timed out"), FAITHFUL, MirrorStatus.UNCHECKED),
        (origin(WIDGET, failed=[LINUX]), REBUILT, MirrorStatus.UNCHECKED),
        (CHECKSUMS, silent(MIRROR, "timed out"), MirrorStatus.UNCHECKED),
        (CHECKSUMS, change_package(FAITHFUL, h1_directory=None), MirrorStatus.UNCHECKED),
        (CHECKSUMS, change_package(FAITHFUL, client_refusal="wrong checksum"), MirrorStatus.REJECTED),
        (CHECKSUMS, change_package(FAITHFUL, outcome=Outcome.NOT_THERE), MirrorStatus.MISSING),
        (CHECKSUMS, absent(MIRROR), MirrorStatus.MISSING),
    ],
)
def test_status(at_origin: SourceResult, on_mirror: SourceResult, expected: MirrorStatus) -> None:
    assert compare_mirror(build_review(at_origin, on_mirror))[0].status is expected


@pytest.mark.parametrize(
    "policy",
    [
        f'signing_key "{"AB" * 20}" {{\n providers = ["acme/*"]\n}}\n',
        'require {\n providers = ["acme/*"]\n signatures = ["sshsig"]\n}\n',
    ],
)
def test_policy_rejects_an_identical_package(policy: str) -> None:
    context = build_context(policy=read_policy(policy.encode(), path="policy", folder=Path("/")))
    assert compare_mirror(build_review(CHECKSUMS, FAITHFUL, context=context))[0].status is MirrorStatus.REJECTED


def test_only_mismatches_are_downloaded_from_the_origin() -> None:
    assert not find_unsettled_platforms(audit(WIDGET, CHECKSUMS, FAITHFUL))
    assert find_unsettled_platforms(audit(WIDGET, CHECKSUMS, REBUILT)) == {Platform.parse(LINUX)}


def test_only_the_h1_is_locked() -> None:
    review = build_review(DOWNLOADED, REBUILT)
    different, missing = compare_mirror(review)
    assert (different.locked, missing.platforms) == (False, (Platform.parse(MAC),))
    assert lock_packages(review, [different]).changes[WIDGET.address].add == {WIDGET.h1(LINUX, build="rebuilt")}


@pytest.mark.parametrize(
    ("build", "days", "severity"),
    [("rebuilt", 0, Severity.WARNING), ("rebuilt", 400, Severity.ERROR), ("again", 0, Severity.ERROR), ("", 0, None)],
)
def test_approval_covers_one_archive_until_it_expires(build: str, days: int, severity: Severity | None) -> None:
    review = build_review(DOWNLOADED, REBUILT)
    data = record_mismatches(review, compare_mirror(review)[:1], reason="patched", by="Ann", at=NOW, until=None)
    context = build_context(approvals=read_approvals(data, path="approvals"), today=NOW.date() + timedelta(days))
    later = build_review(DOWNLOADED, mirror(WIDGET, LINUX, build=build), context=context)
    assert find_mismatching_providers([later], MIRROR.location).get(WIDGET.address) is severity
    assert compare_mirror(later)[0].approved is (severity is Severity.WARNING)


def test_hash_listed_for_another_platform_is_unverified_with_a_hint() -> None:
    _, listing = mirror(WIDGET, MAC).observations[0]
    listed = replace(FAITHFUL, observations=(*FAITHFUL.observations, (WIDGET.h1(MAC), listing)))
    [row] = [row for row in build_review(CHECKSUMS, listed).providers[0].rows if row.hash == WIDGET.h1(MAC)]
    assert [reason.tone for reason in row.reasons] == [Tone.OPEN, Tone.NOTE, Tone.ADVICE]


@pytest.mark.parametrize(
    ("setting", "expected"),
    [
        ('signatures = ["gpg"]', MirrorStatus.REJECTED),
        ('signatures = ["cosign-key"]', MirrorStatus.REJECTED),
        ('namespaces = ["other"]', MirrorStatus.REJECTED),
        ('signatures = ["sshsig"]', MirrorStatus.DIFFERENT),
        ("signed = true", MirrorStatus.DIFFERENT),
    ],
)
def test_mismatch_is_rejected_unless_an_approval_can_meet_the_policy(setting: str, expected: MirrorStatus) -> None:
    context = load_context(f'require {{\n providers = ["acme/*"]\n {setting}\n}}\n')
    assert compare_mirror(build_review(DOWNLOADED, REBUILT, context=context))[0].status is expected


def test_oci_package_needs_its_zh() -> None:
    """`tofu init` rejects an OCI package if only its h1 is locked."""
    rebuilt = replace(REBUILT, source=replace(MIRROR, kind=SourceKind.OCI_MIRROR))
    assert compare_mirror(build_review(DOWNLOADED, rebuilt))[0].status is MirrorStatus.DIFFERENT
    review = build_review(absent(DIRECT), rebuilt)
    added = lock_packages(review, compare_mirror(review)).changes[WIDGET.address].add
    assert added == {WIDGET.h1(LINUX, build="rebuilt"), WIDGET.zh(LINUX, build="rebuilt")}


def test_manifest_hash_alone_does_not_pass_behind_a_mirror() -> None:
    manifest = Hash("zh:9b12af85486a96aedd8d7984b0ff811a4b42e3d88dad1a3fb4c0b580d04fa425")
    assert build_review(FAITHFUL, hashes=(manifest,)).exit_code == 1
    assert build_review(FAITHFUL, hashes=(manifest, WIDGET.h1(LINUX))).exit_code == 0


@pytest.mark.parametrize(("kind", "is_approved"), [(SourceKind.NETWORK_MIRROR, True), (SourceKind.OCI_MIRROR, False)])
def test_approved_files_in_another_zip_need_a_new_approval_only_for_oci(kind: SourceKind, is_approved: bool) -> None:
    repacked = change_package(REBUILT, zh=WIDGET.zh(LINUX, build="repacked"))
    repacked = replace(repacked, source=replace(MIRROR, kind=kind))
    package = compare_mirror(build_review(absent(DIRECT), repacked, context=approve_rebuilt_package()))[0]
    assert (package.status, package.approved) == (MirrorStatus.MIRROR_ONLY, is_approved)


def test_approved_archive_needs_a_record_for_the_h1_that_gets_locked() -> None:
    context = approve_rebuilt_package(hashes=frozenset({REBUILT.packages[0].zh}))
    assert compare_mirror(build_review(DOWNLOADED, REBUILT, context=context))[0].needs_record


def test_mismatch_record_names_no_signer() -> None:
    (signer,) = {signer for listing in DOWNLOADED.lists for signer in listing.signers}
    assert signer.encode() not in record_rebuilt_package()


def test_roots_share_a_row_only_if_their_results_are_the_same() -> None:
    unlocked = build_review(CHECKSUMS, FAITHFUL)
    locked = build_review(CHECKSUMS, FAITHFUL, hashes=(*signed(WIDGET), WIDGET.h1(LINUX)))
    rebuilt = build_review(DOWNLOADED, REBUILT)
    rows = {row.status: row for row in compare_mirror_for_roots([locked, unlocked, rebuilt])}
    assert [review for review, _ in rows[MirrorStatus.IDENTICAL].uses] == [locked, unlocked]
    assert [review for review, _ in rows[MirrorStatus.DIFFERENT].uses] == [rebuilt]
    assert not rows[MirrorStatus.IDENTICAL].locked
    assert compare_mirror_for_roots([locked, locked])[0].locked


@pytest.mark.parametrize(
    ("hashes", "expected"),
    [
        ((WIDGET.zh(MAC),), MirrorStatus.IDENTICAL),
        ((WIDGET.zh(MAC), REBUILT.packages[0].zh), MirrorStatus.REJECTED),
        ((REBUILT.packages[0].h1_directory,), MirrorStatus.UNCHECKED),
    ],
)
def test_copy_of_a_possible_replacement_is_not_approved_in_bulk(hashes, expected: MirrorStatus) -> None:
    assert compare_mirror(build_review(CHECKSUMS, FAITHFUL, hashes=hashes))[0].status is expected


def review_own_builds(*locked: Hash, build: str = "rebuilt", context: ReviewContext = EMPTY_CONTEXT) -> Review:
    linux, mac = (mirror(WIDGET, platform, build=build) for platform in (LINUX, MAC))
    both = replace(linux, packages=linux.packages + mac.packages, observations=linux.observations + mac.observations)
    results = origin(WIDGET, downloaded=[LINUX, MAC]), both
    return build_review(*results, hashes=(*signed(WIDGET), WIDGET.h1(MAC), *locked), context=context)


def list_doubted(*reviews: Review) -> set[str]:
    packages = compare_mirror_for_roots(reviews)
    assert [package.needs_decision and package.can_be_approved for package in packages] == [True, True]
    return {str(package.platforms[0]) for package in packages if package.doubt}


def test_own_build_is_in_doubt_only_if_a_locked_package_is_gone() -> None:
    served, gone = WIDGET.h1(LINUX, build="rebuilt"), WIDGET.h1(LINUX, build="gone")
    assert not list_doubted(review_own_builds())
    assert not list_doubted(review_own_builds(served))
    assert list_doubted(review_own_builds(served, gone)) == {MAC}
    assert list_doubted(review_own_builds(), review_own_builds(gone)) == {LINUX, MAC}


def test_build_that_replaces_an_approved_one_is_in_doubt() -> None:
    context = build_context(approvals=read_approvals(record_rebuilt_package(), path="approvals"), today=NOW.date())
    approved = WIDGET.h1(LINUX, build="rebuilt")
    assert list_doubted(review_own_builds(approved, build="again", context=context)) == {LINUX}
    undecided, settled = compare_mirror_for_roots([review_own_builds(approved, context=context)])
    assert (undecided.needs_decision, undecided.doubt, settled.needs_decision) == (True, "", False)


def test_approval_of_a_second_build_ends_the_doubt() -> None:
    first = WIDGET.h1(LINUX, build="rebuilt")
    context = build_context(approvals=read_approvals(record_rebuilt_package(), path="approvals"), today=NOW.date())
    review = review_own_builds(first, build="again", context=context)
    data = record_mismatches(review, compare_mirror(review)[:1], reason="again", by="Ann", at=NOW, until=None)
    later = build_context(approvals=read_approvals(data, path="approvals"), today=NOW.date())
    assert not list_doubted(review_own_builds(first, build="again", context=later))


def test_identical_package_can_be_approved_but_needs_no_decision() -> None:
    identical, missing = compare_mirror(build_review(CHECKSUMS, FAITHFUL))
    assert (identical.can_be_approved, identical.needs_decision, missing.can_be_approved) == (True, False, False)


def approve_rebuilt_package(days_ago: int = 0, **fields: object) -> ReviewContext:
    approvals = read_approvals(record_rebuilt_package(), path="approvals")
    approvals = replace(approvals, records=(replace(approvals.records[0], **fields),))
    return build_context(approvals=approvals, today=NOW.date() + timedelta(days_ago))


@pytest.mark.parametrize("days_ago", [0, 400])
@pytest.mark.parametrize(("build", "doubted"), [("again", {LINUX}), ("rebuilt", set())])
def test_approved_build_of_a_root_that_is_not_open_is_evidence(build: str, doubted: set[str], days_ago: int) -> None:
    hashes = frozenset({*signed(WIDGET), WIDGET.h1(LINUX, build="rebuilt")})
    record = LockRecord(hashes=hashes, paths=("dev",), rules=approve_rebuilt_package(days_ago))
    evidence = {WIDGET.address: ReleaseEvidence(records=(record,), cached=())}
    assert list_doubted(replace(review_own_builds(build=build), evidence=evidence)) == doubted


@pytest.mark.parametrize(
    ("fields", "doubted"),
    [
        ({}, {LINUX}),
        ({"version": Version(0, 9, 0)}, set()),
        ({"platform": None}, set()),
        ({"hashes": frozenset({WIDGET.h1(LINUX), WIDGET.zh(LINUX, build="zipped")})}, set()),
        ({"hashes": frozenset({WIDGET.h1(LINUX, build="rebuilt"), WIDGET.h1(LINUX, build="again")})}, set()),
    ],
    ids=["swapped", "other version", "unknown platform", "the origin's files", "approved files in a new zip"],
)
def test_approval_is_evidence_before_a_root_locks_it(fields: dict, doubted: set[str]) -> None:
    assert list_doubted(review_own_builds(build="again", context=approve_rebuilt_package(**fields))) == doubted


def test_denied_release_needs_its_own_decision() -> None:
    banned = load_context('deny {\n providers = ["acme/*"]\n reason = "abandoned"\n}\n')
    for context in (banned, replace(EMPTY_CONTEXT, proposed_rules=banned.rules)):
        reviews = [build_review(DOWNLOADED, REBUILT), build_review(DOWNLOADED, REBUILT, context=context)]
        assert compare_mirror_for_roots(reviews)[0].needs_own_decision


def test_unknown_signer_is_not_marked_as_denied() -> None:
    context = load_context(f'deny {{\n signing_key = "{"AB" * 20}"\n reason = "leaked"\n}}\n')
    assert not compare_mirror(build_review(absent(DIRECT), REBUILT, context=context))[0].denial


@pytest.mark.parametrize(
    ("at_origin", "on_mirror", "with_origin"),
    [
        (CHECKSUMS, FAITHFUL, [True]),
        (DOWNLOADED, REBUILT, [True]),
        (CHECKSUMS, change_package(FAITHFUL, h1_directory=None), [True]),
        (absent(DIRECT), REBUILT, [True]),
        (replace(absent(DIRECT), ended_at=Stage.DISCOVERY), REBUILT, [False]),
        (silent(DIRECT, "no such host"), REBUILT, [False]),
        (CHECKSUMS, silent(MIRROR, "403"), []),
        (CHECKSUMS, absent(MIRROR), []),
        (
            CHECKSUMS,
            change_package(FAITHFUL, outcome=Outcome.NO_ANSWER, zh=None, h1_archive=None, h1_directory=None),
            [],
        ),
    ],
)
def test_mirror_is_saved_for_what_it_serves(at_origin, on_mirror, with_origin: list[bool]) -> None:
    packages = compare_mirror(build_review(at_origin, on_mirror))
    providers = select_saved_providers(packages, packages, ())
    saved = load_context(save_mirror(EMPTY_CONTEXT.policy, Path("/"), MIRROR.location, providers).decode())
    assert [rule.with_origin for rule in saved.policy.sources] == with_origin
    assert save_mirror(saved.policy, Path("/"), MIRROR.location, providers) == saved.policy.data
    for context, expected in ((EMPTY_CONTEXT, False), (saved, bool(with_origin))):
        packages = compare_mirror_for_roots([build_review(at_origin, on_mirror, context=context)])
        assert is_fully_saved(MIRROR.location, packages, ()) is expected


@pytest.mark.parametrize(("at_origin", "blocks"), [(DOWNLOADED, [((), True)]), (silent(DIRECT, "no such host"), [])])
def test_only_the_origin_setting_is_saved_for_a_url_with_a_token(at_origin, blocks) -> None:
    url = "https://mirror.example.test/k9Xq2LmZ8vRt4WpY7nB3cD6f/"
    packages = compare_mirror(build_review(at_origin, REBUILT))
    providers = select_saved_providers(packages, packages, ())
    saved = load_context(save_mirror(EMPTY_CONTEXT.policy, Path("/"), None, providers).decode())
    assert [(rule.mirrors, rule.with_origin) for rule in saved.policy.sources] == blocks
    assert is_fully_saved(url, compare_mirror_for_roots([build_review(at_origin, REBUILT, context=saved)]), ())


@pytest.mark.parametrize(
    ("location", "by_default", "once_in_policy"),
    [
        ("https://mirror.example.test/", True, True),
        ("https://mirror.example.test/qzkvwmxhrtpd/", False, True),
        ("https://mirror.example.test/a/", False, True),
        ("http://127.0.0.1:8080/providers/", False, True),
        ("https://mirror.example.test/k9Xq2LmZ8vRt4WpY7nB3cD6f/", False, False),
        ("oci://registry.example.test/providers/{namespace}/{type}", True, True),
        ("/srv/providers", True, True),
    ],
)
def test_url_with_a_path_is_saved_only_with_consent(location: str, by_default: bool, once_in_policy: bool) -> None:
    policy = load_context(f'sources {{\n providers = ["acme/*"]\n mirrors = ["{location}"]\n}}\n').policy
    assert is_saved_by_default(location, [policy, EMPTY_CONTEXT.policy]) is by_default
    assert is_saved_by_default(location, [policy]) is once_in_policy


@pytest.mark.parametrize(
    ("at_origin", "is_saved"),
    [(DOWNLOADED, True), (replace(absent(DIRECT), versions=()), True), (absent(DIRECT), False)],
    ids=["other files", "unknown version", "unknown provider"],
)
def test_refused_provider_is_saved_unless_the_mirror_would_then_confirm_it(at_origin, is_saved: bool) -> None:
    packages = compare_mirror(build_review(at_origin, REBUILT))
    assert bool(select_saved_providers(packages, (), ())) is is_saved
    approved = [replace(package, approved=True) for package in packages]
    assert select_saved_providers(approved, (), ())


def test_provider_that_the_cli_configuration_excludes_is_no_failed_download() -> None:
    excluded = SourceResult(source=MIRROR, outcome=Outcome.NOT_ASKED)
    (package,) = compare_mirror(build_review(CHECKSUMS, excluded))
    assert (package.status, package.platforms) == (MirrorStatus.MISSING, ())
    timed_out = replace(excluded, cause=Cause(code=ProblemCode.AUDIT_OUT_OF_TIME))
    (package,) = compare_mirror(build_review(CHECKSUMS, timed_out))
    assert package.status is MirrorStatus.UNCHECKED


def compare_on_host(host: str, at_origin: SourceResult, on_mirror: SourceResult):
    package, *_ = compare_mirror(build_review(at_origin, on_mirror))
    entry = replace(package.provider.entry, address=ProviderAddress.parse(f"{host}/acme/widget"))
    return replace(package, provider=replace(package.provider, entry=entry))


@pytest.mark.parametrize("is_implied", [False, True])
def test_origin_is_saved_only_if_the_user_has_asked_for_it(is_implied: bool) -> None:
    package, *_ = compare_mirror(build_review(DOWNLOADED, REBUILT))
    audit = replace(package.provider.audit, has_implied_origin=is_implied)
    package = replace(package, provider=replace(package.provider, audit=audit))
    [check] = select_saved_providers([package], [package], ()).values()
    assert check.is_on is not is_implied


@pytest.mark.parametrize(("host", "with_origin"), [("registry.terraform.io", False), ("private.example.test", True)])
def test_origin_is_not_saved_if_it_would_skip_a_proxy(host: str, with_origin: bool) -> None:
    package = compare_on_host(host, replace(CHECKSUMS, proxy="nexus.example.test"), FAITHFUL)
    [check] = select_saved_providers([package], (), {"registry.terraform.io"}).values()
    assert check.is_on is with_origin


@pytest.mark.parametrize(
    ("host", "builds", "is_selected", "expected"),
    [
        ("private.example.test", [FAITHFUL], False, OriginCheck.OFF_FOR_TOKEN),
        ("private.example.test", [FAITHFUL], True, OriginCheck.ON_WITH_TOKEN),
        ("private.example.test", [FAITHFUL, REBUILT], False, OriginCheck.ON_WITH_TOKEN),
        ("registry.terraform.io", [FAITHFUL], False, OriginCheck.ON),
    ],
)
def test_only_a_decision_makes_ci_need_a_token(host: str, builds, is_selected: bool, expected: OriginCheck) -> None:
    packages = [compare_on_host(host, replace(DOWNLOADED, token_hosts=(host,)), build) for build in builds]
    [check] = select_saved_providers(packages, packages if is_selected else (), ()).values()
    assert check is expected
    assert check.is_on is (expected is not OriginCheck.OFF_FOR_TOKEN)


@pytest.mark.parametrize(
    ("provider", "location", "with_origin"),
    [(ADDRESS, "./mirror", "false"), (ADDRESS, "./other", "true"), ("acme/other", "./mirror", "true")],
)
def test_similar_block_does_not_prevent_saving(provider: str, location: str, with_origin: str) -> None:
    text = f'sources {{\n providers = ["{provider}"]\n mirrors = ["{location}"]\n with_origin = {with_origin}\n}}\n'
    packages = compare_mirror(build_review(DOWNLOADED, REBUILT))
    providers = select_saved_providers(packages, (), ())
    added = save_mirror(load_context(text).policy, Path("/"), "/mirror", providers).decode().removeprefix(text)
    assert '"./mirror"' in added


def test_lost_build_of_an_unknown_platform_puts_every_package_in_doubt() -> None:
    context = approve_rebuilt_package(platform=None)
    review = review_own_builds(WIDGET.h1(LINUX, build="rebuilt"), build="again", context=context)
    assert list_doubted(review) == {LINUX, MAC}


def test_one_failed_release_does_not_turn_off_the_origin_check() -> None:
    host = "private.example.test"
    origins = (silent(DIRECT, "timed out"), replace(CHECKSUMS, token_hosts=(host,)))
    packages = [compare_on_host(host, at_origin, FAITHFUL) for at_origin in origins]
    assert list(select_saved_providers(packages, (), ()).values()) == [OriginCheck.ON_WITH_TOKEN]


@pytest.mark.parametrize(
    ("at_origin", "is_confirmed"), [(DOWNLOADED, False), (absent(DIRECT), True), (silent(DIRECT, "no such host"), True)]
)
def test_saved_mirror_confirms_a_package_that_no_registry_can_contradict(at_origin, is_confirmed: bool) -> None:
    package, *_ = compare_mirror(build_review(at_origin, REBUILT))
    checks = select_saved_providers([package], [package], ())
    assert will_be_confirmed(package, checks) is is_confirmed
    assert not will_be_confirmed(package, {})
    assert not will_be_confirmed(replace(package, on_mirror=None), checks)
