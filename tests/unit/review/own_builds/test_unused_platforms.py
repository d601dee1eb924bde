"""A mirror's package must be the publisher's for its platform. Only an unused one that `init` refuses may differ."""

from datetime import date

import pytest
from builders.audits import (
    DARWIN,
    FOLDER,
    LINUX,
    MIRROR,
    WINDOWS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    origin_with,
    package,
    signed,
    zh,
    zh_list,
)
from builders.review_contexts import approval, make_review_context
from builders.reviews import entry, entry_text, lock_file, review
from fakes.mirror_comparisons import NOW, load_context
from fakes.other_roots import without_other_roots
from msgspec.structs import replace

from lockwarden.core.audit.batch import build_review, index_by_release
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceKind
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.evaluation.final_errors import keep_final_errors
from lockwarden.core.review.mirrors.approval import build_record
from lockwarden.core.review.mirrors.compared_platforms import collect_audited_platforms
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.core.review.mirrors.groups import GroupKind, find_difference
from lockwarden.core.review.mirrors.unselected import verify_unselected_package
from lockwarden.core.review.model.context import EMPTY_CONTEXT, RequiredPlatforms
from lockwarden.core.review.own_builds import unused_platforms
from lockwarden.core.review.own_builds.builds_to_approve import iter_mismatched_builds, list_unapproved_successors
from lockwarden.core.review.review import find_unused_mismatches
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values import ClientSettings, Hash, ProblemCode, Severity

ORIGIN = origin_with(LINUX, DARWIN, WINDOWS)
ZHS = tuple(zh(str(platform)) for platform in (LINUX, DARWIN, WINDOWS))
LOCKED = (*ZHS, h1("linux_amd64"))
ERROR, WARNING = [Severity.ERROR], [Severity.WARNING]


@pytest.fixture(autouse=True)
def run_on_linux(monkeypatch):
    monkeypatch.setattr(unused_platforms, "current_platform", lambda: LINUX)


def serve(builds, source=MIRROR):
    """`builds` has the seed of each platform's hashes. The publisher's seed is the platform's name."""
    observations, packages = [], []
    for platform, seed in builds.items():
        observation = computed(platform, source=source, package_zh=zh(seed))
        observations += [(zh(seed), observation), (h1(seed), observation)]
        packages.append(package(platform, zh=zh(seed), h1=h1(seed)))
    return make_source_result(source, *observations, packages=packages, platforms=builds)


SWAPPED = serve({WINDOWS: "swapped"})
BESIDE_OWN_BUILD = serve({LINUX: "own", WINDOWS: "swapped"})


def evaluate(*mirrors, locked=LOCKED, platforms=(LINUX,), context=EMPTY_CONTEXT, origin=ORIGIN):
    audited = audit(origin, *mirrors)
    return review_provider(
        entry(*locked), audited, settings=ClientSettings(), platforms=frozenset(platforms), context=context
    )


def list_mismatches(provider):
    return [item for item in provider.problems if item.code is ProblemCode.OTHER_BYTES and not item.is_approved]


def rate(*mirrors, **options):
    return [problem.severity for problem in list_mismatches(evaluate(*mirrors, **options))]


def approve(seed, platform, **options):
    return replace(approval(h1(seed), zh(seed), **options), platform=platform)


class TestUnusedPlatform:
    def test_each_mirror_gets_one_warning(self):
        provider = evaluate(serve({WINDOWS: "one", DARWIN: "two"}), serve({WINDOWS: "three"}, FOLDER))
        assert provider.exit_code == 0
        warnings = [(problem.source, problem.unused_platforms) for problem in list_mismatches(provider)]
        assert warnings == [(MIRROR.id, (DARWIN, WINDOWS)), (FOLDER.id, (WINDOWS,))]

    def test_roots_with_the_same_warning_list_it_once(self):
        roots = [review(LOCKED, audit(ORIGIN, BESIDE_OWN_BUILD))] * 2
        assert [problem.unused_platforms for problem in find_unused_mismatches(roots)] == [(WINDOWS,)]

    def test_only_the_used_package_is_offered_for_approval(self):
        assert [build.platform for build in iter_mismatched_builds(evaluate(BESIDE_OWN_BUILD))] == [LINUX]

    @pytest.mark.parametrize(
        "options",
        [
            pytest.param({"platforms": (LINUX, WINDOWS)}, id="requested"),
            pytest.param({"locked": (*LOCKED, h1("windows_amd64"))}, id="the publisher's h1 is locked"),
            pytest.param({"locked": (*LOCKED, h1("swapped"))}, id="its h1 is locked"),
            pytest.param({"locked": (*LOCKED, zh("swapped"))}, id="its zh is locked"),
            pytest.param({"locked": ZHS}, id="no h1"),
            pytest.param({"locked": (*ZHS, Hash("h1:short"))}, id="no usable h1"),
        ],
    )
    def test_package_in_use_fails(self, options):
        assert rate(SWAPPED, **options) == ERROR

    def test_this_machines_platform_fails_although_it_is_not_requested(self, monkeypatch):
        monkeypatch.setattr(unused_platforms, "current_platform", lambda: WINDOWS)
        assert rate(SWAPPED) == ERROR

    @pytest.mark.parametrize(("providers", "expected"), [("*/*/*", ERROR), ("other/*", WARNING)])
    def test_required_platform_fails_although_it_is_not_requested(self, providers, expected):
        context = load_context(f'require {{\n providers = ["{providers}"]\n platforms = ["{WINDOWS}"]\n}}\n')
        assert rate(SWAPPED, context=context) == expected

    @pytest.mark.parametrize(("is_all", "expected"), [(True, ERROR), (False, WARNING)])
    def test_requiring_all_platforms(self, is_all, expected):
        context = replace(EMPTY_CONTEXT, required_platforms=RequiredPlatforms(all_published=is_all))
        assert rate(SWAPPED, context=context) == expected

    def test_choice_of_all_platforms_survives_a_new_context(self):
        choice = PlatformChoice(requested=frozenset({LINUX}), all_platforms=True)
        audits = index_by_release([audit(ORIGIN, SWAPPED)])
        failed = build_review(lock_file(entry_text(*LOCKED)), audits, ClientSettings(), choice)
        assert failed.exit_code == failed.with_context(EMPTY_CONTEXT).exit_code == 1

    @pytest.mark.parametrize(
        ("outcome", "listed_too", "expected"),
        [
            (Outcome.NO_ANSWER, [WINDOWS], ERROR),
            (Outcome.NOT_THERE, [WINDOWS], ERROR),
            (Outcome.NOT_THERE, [], WARNING),
            (Outcome.NOT_ASKED, [WINDOWS], WARNING),
        ],
    )
    def test_unchecked_h1_may_belong_to_a_failed_download(self, outcome, listed_too, expected):
        origin = origin_with(LINUX, listed_too=listed_too)
        origin = replace(origin, packages=(*origin.packages, package(WINDOWS, outcome=outcome)))
        assert rate(SWAPPED, origin=origin, locked=(*LOCKED, h1("windows_amd64"))) == expected
        assert rate(SWAPPED, origin=origin) == WARNING

    def test_h1_without_a_package_makes_no_platform_used(self):
        assert rate(SWAPPED, locked=(*LOCKED, h1("planted"))) == WARNING

    def test_review_lists_the_platform_early_only_if_it_is_in_use(self):
        def is_listed(*roots):
            (platforms,) = collect_audited_platforms(roots).values()
            return WINDOWS in platforms

        guessed = review(LOCKED, audit(ORIGIN, SWAPPED))
        assert not is_listed(guessed)
        assert is_listed(review((*LOCKED, h1("windows_amd64")), audit(ORIGIN, SWAPPED)), guessed)
        assert is_listed(review(LOCKED, audit(ORIGIN, SWAPPED, serve({WINDOWS: "darwin_arm64"}, FOLDER))))

    def test_plugin_cache_is_no_mirror(self):
        assert rate(serve({WINDOWS: "swapped"}, replace(FOLDER, kind=SourceKind.PLUGIN_CACHE))) == ERROR

    def test_each_mirrors_package_is_judged_by_itself(self):
        provider = evaluate(SWAPPED, serve({WINDOWS: "darwin_arm64"}, FOLDER))
        severities = {problem.source: problem.severity for problem in list_mismatches(provider)}
        assert severities == {MIRROR.id: Severity.WARNING, FOLDER.id: Severity.ERROR}


class TestBesideAnApprovedBuild:
    def rate(self, mirror, *approvals):
        return rate(mirror, locked=(*LOCKED, h1("own")), context=make_review_context(approvals=approvals))

    @pytest.mark.parametrize("platform", [LINUX, None])
    def test_other_platform_is_used_only_if_an_approval_names_it(self, platform):
        own, expired = approve("own", platform), approve("ours", WINDOWS, until=date(2026, 5, 21))
        assert self.rate(BESIDE_OWN_BUILD, own) == WARNING
        assert self.rate(BESIDE_OWN_BUILD, own, expired) == ERROR

    @pytest.mark.parametrize(("requested", "count"), [(LINUX, 0), (DARWIN, 1)])
    def test_approved_build_of_an_unpublished_platform_is_named_only_on_request(self, requested, count):
        origin = replace(origin_with(LINUX), packages=(package(DARWIN, outcome=Outcome.NOT_THERE),))
        context = make_review_context(approvals=[approve("own", DARWIN)])
        provider = evaluate(serve({DARWIN: "own"}), origin=origin, platforms=[requested], context=context)
        assert sum(problem.code is ProblemCode.OTHER_BYTES for problem in provider.problems) == count

    def test_approval_for_another_root_does_not_count(self):
        assert rate(SWAPPED, context=make_review_context(approvals=[approve("ours", WINDOWS)])) == WARNING

    def test_build_of_an_unknown_platform_may_be_the_swapped_one(self):
        claims_it = replace(SWAPPED, observations=(*SWAPPED.observations, (h1("own"), listed(LINUX))))
        assert self.rate(SWAPPED, approve("own", None)) == ERROR
        assert self.rate(claims_it, approve("own", None)) == ERROR
        assert self.rate(SWAPPED, approve("own", None), approve("own", LINUX)) == WARNING

    @pytest.mark.parametrize(
        ("platform", "mirror", "count"), [(None, SWAPPED, 0), (None, BESIDE_OWN_BUILD, 1), (LINUX, SWAPPED, 1)]
    )
    def test_error_is_shown_early_only_once_the_builds_platform_is_known(self, platform, mirror, count):
        context = make_review_context(approvals=[approve("own", platform)])
        partial = evaluate(mirror, locked=(*LOCKED, h1("own")), platforms=[WINDOWS], context=context)
        assert len(list_mismatches(keep_final_errors(partial, partial.audit))) == count

    @pytest.mark.parametrize(
        ("outcome", "refused", "ends_search"),
        [(Outcome.NOT_THERE, "", True), (Outcome.NO_ANSWER, "", False), (Outcome.NOT_THERE, "not as listed", False)],
    )
    def test_build_for_an_unpublished_platform_ends_the_search(self, outcome, refused, ends_search):
        origin = replace(origin_with(LINUX), packages=(package(DARWIN, outcome=outcome),))
        found = replace(computed(DARWIN, source=MIRROR, refused=refused), may_end_search=True)
        evidence = Evidence(audit(origin, make_source_result(MIRROR, (h1("own"), found))))
        assert evidence.is_own_build(h1("own")) is ends_search


class TestAnotherPlatformsArchive:
    AS_MAC = serve({DARWIN: "linux_amd64"})

    def test_fails_without_the_origins_download_and_names_the_platform(self):
        (problem,) = list_mismatches(evaluate(self.AS_MAC, origin=origin_with(LINUX, listed_too=[DARWIN, WINDOWS])))
        assert problem.severity is Severity.ERROR
        assert str(LINUX) in problem.message
        assert str(WINDOWS) not in problem.message

    def test_stands_in_for_an_unpublished_platform(self):
        assert rate(self.AS_MAC, origin=origin_with(LINUX, WINDOWS)) == []

    @pytest.mark.parametrize(("refused", "expected"), [("", []), ("contradicts the checksums", ERROR)])
    def test_passes_if_the_publisher_lists_it_for_both(self, refused, expected):
        listing = zh("linux_amd64"), signed(DARWIN, refused=refused)
        assert rate(self.AS_MAC, origin=replace(ORIGIN, observations=(*ORIGIN.observations, listing))) == expected

    def test_is_unknown_without_the_origins_checksums(self):
        assert not Evidence(audit(self.AS_MAC)).describe_misplaced_archive(zh("linux_amd64"), DARWIN)

    def test_listed_file_of_no_platform_fails(self):
        origin = replace(ORIGIN, lists=(zh_list(*ZHS, zh("sources")),))
        assert rate(serve({LINUX: "sources"}), origin=origin) == ERROR

    @pytest.mark.parametrize("origin", [ORIGIN, origin_with(DARWIN, listed_too=[LINUX, WINDOWS])])
    def test_approval_names_the_mirrors_platform(self, origin):
        reviewed = without_other_roots(review(LOCKED, audit(origin, self.AS_MAC)))
        stand_in = compare_mirror(reviewed)[0]
        assert stand_in.status is MirrorStatus.DIFFERENT
        assert str(LINUX) in stand_in.detail
        assert find_difference(stand_in, {}).kind is GroupKind.OTHER_PLATFORM
        record = build_record(reviewed, stand_in, reason="emulated", by="Ada", at=NOW, until=None)
        assert record.platform == DARWIN
        context = make_review_context(approvals=[record])
        assert rate(self.AS_MAC, context=context) == []
        assert rate(serve({WINDOWS: "linux_amd64"}), context=context) == ERROR

    @pytest.mark.parametrize(("approved_for", "passes"), [(DARWIN, True), (WINDOWS, False)])
    def test_in_the_output_of_fill_mirror(self, approved_for, passes):
        context = make_review_context(approvals=[replace(approval(zh("linux_amd64")), platform=approved_for)])
        problem = verify_unselected_package(evaluate(), self.AS_MAC.packages[0], frozenset(LOCKED), context)
        assert (problem is None) is passes


@pytest.mark.parametrize(
    ("approved_for", "version", "expected"),
    [(LINUX, "1.2.4", [LINUX]), (None, "1.2.4", [LINUX]), (DARWIN, "1.2.4", []), (LINUX, "1.2.3", [])],
)
def test_next_version_needs_an_approval_where_the_old_one_may_have_had_one(approved_for, version, expected):
    context = make_review_context(approvals=[approve("own", approved_for)])
    old, new = entry(h1("own")), entry(h1("next"), version=version)
    builds = list_unapproved_successors(old, new, audit(ORIGIN, serve({LINUX: "next"})), context)
    assert [build.platform for build in builds] == expected
