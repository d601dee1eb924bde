"""Property tests for predicting whether `init` accepts a package."""

from typing import Final

from builders.audits import FOLDER, LINUX, MIRROR, ORIGIN, audit, h1, listed, make_source_result, package, reported, zh
from builders.coverage import CACHE, INSTALLED, MALFORMED_H1, MALFORMED_ZH, OCI, UNKNOWN_SCHEME
from builders.run_results import locked
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceRef, SourceResult
from lockwarden.core.review.coverage.cells import compute_coverage
from lockwarden.core.review.coverage.outcomes import Coverage, CoverageOutcome, Installability
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash

SEEDS: Final = ("one", "two")
HASHES: Final = [
    *(make(seed) for make in (zh, h1) for seed in SEEDS),
    h1("one archive"),
    UNKNOWN_SCHEME,
    MALFORMED_ZH,
    MALFORMED_H1,
]
CLIENTS = st.sampled_from(Client)
LOCKED = st.frozensets(st.sampled_from(HASHES))
ZIP_SOURCES: Final = (ORIGIN, MIRROR, OCI)
SOURCES: Final = (*ZIP_SOURCES, FOLDER, CACHE, INSTALLED)
ACCEPTING: Final = frozenset({CoverageOutcome.ACCEPTED, CoverageOutcome.ACCEPTS_ANYTHING})
UNDETERMINED: Final = frozenset({CoverageOutcome.UNKNOWN, CoverageOutcome.NO_ANSWER, CoverageOutcome.NOT_ASKED})


@st.composite
def package_facts(draw: st.DrawFn, source: SourceRef) -> PackageFacts:
    """Generate a fully hashed, partly hashed or unavailable package for the kind of source."""
    outcome = draw(st.sampled_from([Outcome.ANSWERED] * 3 + [Outcome.NOT_THERE, Outcome.NO_ANSWER, Outcome.NOT_ASKED]))
    refusal = draw(st.sampled_from(["", "", "", "refused"]))
    if outcome is not Outcome.ANSWERED:
        return package(LINUX, outcome=outcome, client_refusal=refusal if outcome is Outcome.NO_ANSWER else "")
    seed, fully_hashed = draw(st.sampled_from(SEEDS)), draw(st.booleans())
    unpacked = source in (CACHE, INSTALLED) or (source is FOLDER and draw(st.booleans()))
    facts = replace(package(LINUX, client_refusal=refusal), basis=Basis.DIRECTORY if unpacked else Basis.ARCHIVE)
    if fully_hashed:
        facts = replace(facts, h1_directory=h1(seed))
    if unpacked:
        return facts
    archive_h1 = draw(st.sampled_from([h1(seed), h1(f"{seed} archive")])) if fully_hashed else None
    return replace(facts, zh=zh(seed), h1_archive=archive_h1)


@st.composite
def source_results(draw: st.DrawFn, sources: tuple[SourceRef, ...] = SOURCES) -> SourceResult:
    """Generate a source's result for one platform."""
    source = draw(st.sampled_from(sources))
    outcome = draw(st.sampled_from([Outcome.ANSWERED] * 5 + [Outcome.NOT_THERE, Outcome.NO_ANSWER, Outcome.NOT_ASKED]))
    if outcome is not Outcome.ANSWERED:
        return make_source_result(source, outcome=outcome, platforms=None)
    claim = reported if source is ORIGIN else listed
    observations = [(hash_, claim(LINUX)) for hash_ in draw(st.lists(st.sampled_from(HASHES), max_size=2))]
    packages = draw(st.lists(package_facts(source), max_size=1))
    return make_source_result(source, *observations, packages=packages, platforms=[LINUX])


def compute_cell(
    result: SourceResult, hashes: frozenset[Hash], client: Client = Client.OPENTOFU, *others: SourceResult
) -> Coverage:
    client_settings = ClientSettings(client=client)
    return compute_coverage(
        locked(*sorted(hashes)), audit(result, *others), settings=client_settings, platforms=[LINUX]
    )[0]


def get_computed_hashes(result: SourceResult) -> frozenset[Hash]:
    facts = result.package(LINUX)
    return frozenset() if facts is None or result.outcome is not Outcome.ANSWERED else facts.hashes


@given(source_results(), LOCKED, CLIENTS)
def test_accepted_package_was_hashed_and_matches_lock(
    result: SourceResult, hashes: frozenset[Hash], client: Client
) -> None:
    coverage, actual = compute_cell(result, hashes, client), get_computed_hashes(result)
    if coverage.outcome is CoverageOutcome.ACCEPTED:
        assert actual & hashes
    if coverage.runtime is CoverageOutcome.ACCEPTED:
        assert {hash_ for hash_ in actual if hash_.scheme == "h1"} & hashes
    if coverage.outcome in ACCEPTING:
        assert any(hash_.scheme == "h1" for hash_ in actual)
        assert coverage.runtime is not None
    if coverage.outcome is CoverageOutcome.ACCEPTS_ANYTHING:
        assert not {hash_.scheme for hash_ in hashes} & {"h1"}
    if coverage.completing_h1 is not None:
        assert coverage.completing_h1 in actual - hashes


@given(source_results(ZIP_SOURCES), LOCKED, st.sampled_from(HASHES), CLIENTS)
def test_extra_hash_never_rejects_accepted_archive(
    result: SourceResult, hashes: frozenset[Hash], extra: Hash, client: Client
) -> None:
    before, after = compute_cell(result, hashes, client), compute_cell(result, hashes | {extra}, client)
    if before.outcome is CoverageOutcome.ACCEPTED:
        assert after.outcome is CoverageOutcome.ACCEPTED
    if before.runtime is CoverageOutcome.ACCEPTED:
        assert after.runtime is CoverageOutcome.ACCEPTED


@given(source_results((FOLDER, CACHE, INSTALLED)), LOCKED, st.sampled_from(HASHES))
def test_extra_hash_never_rejects_accepted_local_package(
    result: SourceResult, hashes: frozenset[Hash], extra: Hash
) -> None:
    if compute_cell(result, hashes).outcome is CoverageOutcome.ACCEPTED:
        assert compute_cell(result, hashes | {extra}).outcome is CoverageOutcome.ACCEPTED


@given(source_results(), LOCKED, st.sampled_from(HASHES))
@example(
    make_source_result(
        OCI,
        packages=[replace(package(LINUX), zh=zh("one"), h1_archive=h1("one"), h1_directory=h1("one"))],
        platforms=[LINUX],
    ),
    frozenset(),
    h1("one"),
)
def test_only_new_hash_scheme_ends_accepts_anything(result: SourceResult, hashes: frozenset[Hash], extra: Hash) -> None:
    before, after = compute_cell(result, hashes), compute_cell(result, hashes | {extra})
    if before.outcome is CoverageOutcome.ACCEPTS_ANYTHING and after.outcome is not before.outcome:
        assert extra.scheme in {"h1", "zh"} - {hash_.scheme for hash_ in hashes}
        # OpenTofu compares OCI packages only by zh hash.
        matches = extra in get_computed_hashes(result) and (result.source != OCI or extra.scheme == "zh")
        assert after.outcome is (CoverageOutcome.ACCEPTED if matches else CoverageOutcome.REFUSED)


@given(source_results(), LOCKED, CLIENTS, st.sampled_from([Outcome.NO_ANSWER, Outcome.NOT_ASKED]))
def test_unreachable_source_never_improves_coverage(
    result: SourceResult, hashes: frozenset[Hash], client: Client, outcome: Outcome
) -> None:
    unreachable = make_source_result(result.source, outcome=outcome, platforms=None)
    coverage = compute_cell(unreachable, hashes, client)
    assert coverage.outcome not in ACCEPTING
    if coverage.outcome is CoverageOutcome.REFUSED and result.outcome is not Outcome.NOT_THERE:
        # A rejection that is certain without a response must also hold with one, unless the package is missing.
        assert compute_cell(result, hashes, client).installability is Installability.FAILS


@given(source_results(), LOCKED, CLIENTS, st.sampled_from([Outcome.NO_ANSWER, Outcome.NOT_ASKED, None]))
def test_unhashed_package_is_never_accepted(
    result: SourceResult, hashes: frozenset[Hash], client: Client, outcome: Outcome | None
) -> None:
    packages = [] if outcome is None else [package(LINUX, outcome=outcome)]
    coverage = compute_cell(
        make_source_result(result.source, *result.observations, packages=packages, platforms=[LINUX]), hashes, client
    )
    assert coverage.outcome not in ACCEPTING
    assert (coverage.expected is None) or coverage.outcome in UNDETERMINED


@given(source_results(), source_results(), LOCKED, CLIENTS)
def test_other_sources_affect_only_reason_and_hint(
    result: SourceResult, other: SourceResult, hashes: frozenset[Hash], client: Client
) -> None:
    second = replace(other, source=replace(other.source, id="another"))
    alone, together = compute_cell(result, hashes, client), compute_cell(result, hashes, client, second)
    assert replace(together, reason="", hint="") == replace(alone, reason="", hint="")


@given(source_results(), LOCKED, CLIENTS)
def test_every_cell_has_reason_and_every_failure_has_hint(
    result: SourceResult, hashes: frozenset[Hash], client: Client
) -> None:
    coverage = compute_cell(result, hashes, client)
    assert coverage.reason
    assert not coverage.reason.endswith(".")
    if coverage.installability not in {Installability.WORKS, Installability.UNUSED}:
        assert coverage.hint
