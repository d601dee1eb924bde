"""No advice may let a replaced package in, or call an intact release replaced."""

import json

import pytest
from builders.conflicts import conflict_markers
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, make_release, render_entry, render_header
from end_to_end.support.commands.write_gate import read_accepted_hashes
from end_to_end.support.mirrors.company import NEW, OCI, OLD, PATCHED
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, configure
from end_to_end.support.mirrors.own_builds import OWN, render_approval
from end_to_end.support.registries.incidents import POLICY, deny_key, deny_versions, get_fingerprint, pin
from end_to_end.support.registries.outages import fail_requests
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    PLANTED_H1,
    PLANTED_ZH,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
)
from end_to_end.support.repositories.rule_changes import APPROVALS, Team
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.repositories import build_view

from lockwarden.core.review.hints.other_releases import has_known_publisher
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.values import Action, ProviderAddress
from lockwarden.core.values.hints import find_remedy, suggests
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.remedies import DenyVersion, RemoveHash
from lockwarden.demo.world import World
from lockwarden.tui.render.explanation import Situation
from lockwarden.tui.review.steps import choose_steps
from lockwarden.tui.state.files import iter_reviews

pytestmark = pytest.mark.for_coverage

ATTACKS = {
    # What the registry serves, and what a mirror serves.
    "replaced": ("all replaced", "old"),
    "partly replaced": ("linux replaced", "old"),
    "taken over": ("taken over", "old"),
    "swapped": ("old", "all replaced"),
}
PINS = {"no pin": None, "pin": "old", "another pinned key": "old, other key"}


@pytest.fixture(scope="module")
def taken_over(key_maker, widget_releases):
    stranger = widget_releases["old, other key"].offered[0]
    return make_release(key_maker, stranger, ADDRESS, "1.0.0", rebuilt=PLATFORMS)


@pytest.fixture(autouse=True)
def _add_takeover(project: Project, taken_over) -> None:
    project.releases["taken over"] = taken_over


def review(project: Project, world: World, *sources: str) -> ProviderReview:
    (file,) = iter_reviews(audit_in_tui_state(project.build_setup(world, source=sources)))
    return file.providers[0]


def list_advice(provider: ProviderReview) -> list[str]:
    reasons = [reason.text for row in provider.rows if row.locked for reason in row.reasons]
    return [*reasons, *(problem.hint for problem in provider.problems)]


def offers(provider: ProviderReview, remedy: type) -> bool:
    return any(find_remedy(advice, remedy) is not None for advice in list_advice(provider))


@pytest.mark.parametrize("has_mirror", [False, True], ids=["no mirror", "mirror"])
@pytest.mark.parametrize("has_zh", [False, True], ids=["only h1", "zh"])
@pytest.mark.parametrize("pinned", PINS)
@pytest.mark.parametrize("attack", ATTACKS)
def test_no_remedy_removes_an_original_hash(project: Project, attack, pinned, has_zh, has_mirror) -> None:
    published, mirrored = ATTACKS[attack]
    if not has_zh:
        project.write({LOCK_FILE: drop_zh(project.render("old"))})
    if PINS[pinned]:
        project.write({POLICY: pin(project.releases[PINS[pinned]])})
    project.commit()
    originals, sources = read_accepted_hashes(project), (MIRROR_URL, "direct") * has_mirror

    provider = review(project, project.publish(published, "new", mirrored=[mirrored]), *sources)
    assert not offers(provider, RemoveHash)
    # An h1 that a mirror serves may be its own build's, so only a zh shows that the registry has changed.
    is_known_replaced = attack != "swapped" and (has_zh or not has_mirror)
    assert offers(provider, DenyVersion) is is_known_replaced
    if is_known_replaced:
        assert not any(suggests(reason.text, Action.COMPARE_MIRROR) for row in provider.rows for reason in row.reasons)

    # A hint may name `fix`, which must then keep the hashes.
    project.lockwarden.run("fix", *(f"--source={source}" for source in sources), folder=project.directory)
    assert originals <= read_accepted_hashes(project)
    if attack != "swapped":
        assert project.releases[published].packages[LINUX].h1 not in read_accepted_hashes(project)


@pytest.mark.parametrize("pinned", PINS)
@pytest.mark.parametrize("planted", [PLANTED_H1, PLANTED_ZH])
def test_planted_hash_is_still_removed(project: Project, pinned: str, planted: str) -> None:
    project.write({LOCK_FILE: project.render("old", planted, platforms=PLATFORMS)})
    if PINS[pinned]:
        project.write({POLICY: pin(project.releases[PINS[pinned]])})
    provider = review(project, project.publish("old"))
    assert [row.hash.text for row in provider.rows if row.is_bad] == [planted]
    assert offers(provider, RemoveHash)
    assert not offers(provider, DenyVersion)


@pytest.mark.skipif(str(current_platform()) not in PLATFORMS, reason="the releases have no package for this machine")
@pytest.mark.parametrize("has_zh", [False, True])
@pytest.mark.parametrize(
    ("published", "sources"), [("all replaced", ()), ("taken over", ()), ("old", (MIRROR_URL,))], ids=str
)
def test_installed_original_is_not_called_removable(project: Project, published: str, sources, has_zh: bool) -> None:
    if not has_zh:
        project.write({LOCK_FILE: drop_zh(project.render("old"))})
    project.write({POLICY: pin(project.releases["old"]) * (not sources)})
    project.copy_package("old", project.directory / ".terraform/providers", str(current_platform()), is_unpacked=True)
    provider = review(project, project.publish(published, mirrored=["all replaced"]), *sources)
    assert "installed-provider-modified" in {problem.code for problem in provider.problems}
    assert not offers(provider, RemoveHash)
    assert not any(advice.startswith(("delete", "this is the hash of a modified")) for advice in list_advice(provider))


@pytest.mark.parametrize(("has_zh", "was_approved"), [(False, False), (True, False), (False, True)])
def test_tui_asks_before_approving_what_may_be_the_original(project: Project, has_zh: bool, was_approved: bool) -> None:
    """The publisher's zh shows that the mirror's package is not the original. A renewal needs no question."""
    if was_approved:
        project.write({APPROVALS: render_approval(Team(project), age_in_days=1000)})
    own_build = project.releases[OWN].packages[LINUX].h1
    text = project.render("old", own_build, platforms=[DARWIN])
    project.write({LOCK_FILE: text if has_zh else drop_zh(text)})
    setup = project.build_setup(project.publish("old", mirrored=[OWN]), source=(MIRROR_URL, "direct"))
    steps = choose_steps(build_view(audit_in_tui_state(setup)), Situation())
    approvals = [(concern, step) for concern, step in steps.items() if "approve package" in step.keys]
    assert any(suggests(concern.hint, Action.RENEW_PACKAGE) for concern, _ in approvals) is was_approved
    for concern, step in approvals:
        assert step.text.startswith("first ask") is not (has_zh or suggests(concern.hint, Action.RENEW_PACKAGE))
    assert approvals


@pytest.mark.parametrize("is_trusted", [False, True])
def test_own_build_on_an_oci_mirror_is_no_replaced_release(tofu_company, is_trusted: bool) -> None:
    company = tofu_company
    company.layout = OCI
    trust = render_rule(f'mirror "{company.mirror}"', "trusted = true")
    trust += render_rule(f'signing_key "{get_fingerprint(company.public[PATCHED, OLD])}"')
    company.adopt(PATCHED, layout=OCI, rules=trust * is_trusted)
    company.publish(NEW)
    if is_trusted:
        company.git("rm", APPROVALS)
    else:
        company.approve(NEW)
    # `init` locks only the mirror's hashes.
    own = {hash_ for package in company.mirrored[PATCHED, OLD].values() for hash_ in package.hashes}
    entry = render_entry(company.public[PATCHED, OLD], own)
    company.project.write({f"dev/{LOCK_FILE}": render_header("tofu") + entry})
    company.merge()
    for output in (company.run_text("upgrade", PATCHED).out, company.run_text("check", "-r", "--base=HEAD").out):
        assert "been replaced" not in output
        assert "change-signer-unknown" not in list_codes(output)


def test_leaving_an_intact_release_after_a_leak_needs_no_ban(project: Project) -> None:
    project.publish("old", "new, other key")
    project.write({POLICY: pin(project.releases["new, other key"]) + deny_key(project.releases["old"])})
    assert "deny {" not in project.run("fix").out
    assert project.lock_file.read_text() == project.render("new, other key")


@pytest.mark.parametrize("has_failed", [False, True])
def test_h1_of_an_unhashed_package_is_unchecked_beside_an_unpinned_key(project: Project, has_failed: bool) -> None:
    project.write({POLICY: pin(project.releases["old, other key"])})
    options = []
    if has_failed:
        fail_requests(project, project.publish("old"), "darwin_arm64.zip", 403)
        options = ["--platform=auto"]
    verdicts = project.run("check", *options, "--format=json", expected=1).verdicts("widget")
    packages = project.releases["old"].packages
    assert (verdicts[packages[LINUX].h1], verdicts[packages[DARWIN].h1]) == ("unexplained", "unchecked")
    report = project.run("check", *options, expected=1).out
    assert "5 hashes not accepted" in report
    assert "1 hash left unchecked" in report or "1 hash could not be checked" in report


@pytest.mark.parametrize(("source", "is_known"), [("hashicorp/aws", True), ("acme/widget", False)])
def test_official_key_vouches_for_a_publisher_like_a_pin(source: str, is_known: bool) -> None:
    assert has_known_publisher(ProviderAddress.parse(f"registry.terraform.io/{source}"), EMPTY_CONTEXT) is is_known


class TestLeavingAReplacedRelease:
    @pytest.mark.parametrize(("is_pinned", "asks"), [(False, True), (True, False)])
    def test_way_out_needs_a_confirmation_without_a_pin(self, project: Project, is_pinned: bool, asks: bool) -> None:
        project.publish("all replaced", "new")
        if is_pinned:
            project.write({POLICY: pin(project.releases["old"])})
        for command in ("check", "fix"):
            hints = [hint for hint in list_hints(project.run(command, expected=1).out) if "widget=1.1.0" in hint]
            assert {"publisher confirms" in hint for hint in hints} == {asks}

    @pytest.mark.parametrize(
        ("old", "new", "is_pinned", "signer"),
        [
            ("linux replaced", "new", True, "old unknown"),
            ("taken over", "new", True, "different"),
            ("old", "new", False, "same"),
        ],
    )
    def test_signer_is_compared_only_with_an_intact_release(self, project: Project, old, new, is_pinned, signer):
        project.write({LOCK_FILE: project.render("old", PLANTED_ZH), POLICY: pin(project.releases[new]) * is_pinned})
        project.commit()
        project.publish(old, new)
        preview = project.run("upgrade", "widget", "--dry-run", "--format=json", expected=None).out
        assert [release["signer"] for release in json.loads(preview)["edits"]["releases"]] == [signer]
        for output in (project.run("upgrade", "widget").out, project.check("--base=HEAD").out):
            assert "change-signer-unknown" not in list_codes(output)
            assert ("same signer" in output) is (signer == "same")
            assert "no verified signature" not in output

    @pytest.mark.parametrize(("old", "new"), [("taken over", "new, other key"), ("linux replaced", "new")])
    def test_replaced_release_vouches_for_no_signer(self, project: Project, old: str, new: str) -> None:
        project.commit()
        project.publish(old, new)
        assert list_commands(project.assert_unchanged("--upgrade=widget"), "pin")
        project.write({LOCK_FILE: project.render(new)})
        assert "change-new-signer" in list_codes(project.check("--base=HEAD", expected=1).out)

    @pytest.mark.parametrize("has_zh", [False, True])
    def test_way_out_still_needs_a_confirmation_after_the_ban(self, project: Project, has_zh: bool) -> None:
        if not has_zh:
            project.write({LOCK_FILE: drop_zh(project.render("old"))})
        project.write({POLICY: deny_versions("1.0.0")})
        project.publish("taken over", "new, other key")
        hints = [hint for hint in list_hints(project.check(expected=1).out) if list_commands(hint, "upgrade|fix")]
        assert {"confirm" in hint for hint in hints} == {True}

    def test_resolve_leaves_the_signer_to_the_user(self, project: Project) -> None:
        project.publish("taken over", "new, other key")
        sides = (project.render(name).removeprefix(render_header()) for name in ("old", "new, other key"))
        project.write({LOCK_FILE: render_header() + conflict_markers(*sides)})
        assert "fix-refused" in list_codes(project.run("resolve", "--platform=auto", expected=1).out)
        assert "change-new-signer" in list_codes(project.run("resolve", "--platform=auto", "--take=higher").out)

    def test_older_version_by_the_same_stranger_is_not_said_to_need_no_key(self, project: Project) -> None:
        project.publish("taken over", "new, other key", "newest")
        project.write({POLICY: deny_versions("1.0.0")})
        assert "needs no new key" not in project.run("fix", expected=1).out


def test_bypass_of_a_mirror_mentions_own_builds(project: Project) -> None:
    configure(project, NETWORK_MIRROR)
    fail_requests(project, project.publish("old", mirrored=["old"]), "mirror")
    hints = [hint for hint in list_hints(project.check("--with-origin", expected=3).out) if "exclude =" in hint]
    assert {"your own build" in hint for hint in hints} == {True}


@pytest.mark.parametrize("planted", [(), (PLANTED_H1,)])
def test_tui_names_the_merge_of_an_approval_in_the_branch(project: Project, planted: tuple[str, ...]) -> None:
    project.commit()
    own_build = project.releases[OWN].packages[LINUX].h1
    project.write({LOCK_FILE: project.render("old", own_build, *planted), APPROVALS: render_approval(Team(project))})
    view = build_view(audit_in_tui_state(project.build_setup(project.publish("old"), base="HEAD")))
    (step,) = (step for concern, step in choose_steps(view, Situation()).items() if concern.hashes)
    assert step.keys[0] == "decide"
    assert ("approve package" in step.keys) is bool(planted)
    assert ("merge the approval" in step.text) is not bool(planted)
