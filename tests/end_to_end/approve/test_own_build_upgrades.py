"""One preview approves the mirror's build of the next version, and locks it."""

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    WINDOWS,
    make_key,
    make_release,
    render_configuration,
)
from end_to_end.support.mirrors.company import (
    APPROVALS,
    HOST,
    IN_HOUSE,
    MAC_BUILD,
    NEW,
    OLD,
    PATCHED,
    POLICY,
    PROVIDERS,
    REZIPPED,
    ROOTS,
    find_codes,
)
from end_to_end.support.registries.incidents import run_after_pin
from end_to_end.support.repositories.fix_project import MIRROR_URL, render_rule
from end_to_end.support.tui.company_review import choose_latest, give_reason, open_review, read_records
from end_to_end.support.tui.hint_following import approve, confirm
from end_to_end.support.tui.live_review import BACKEND

from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.review.fix_preview import FixScreen
from lockwarden.tui.review.key_change import KeyChangeScreen
from lockwarden.tui.screens.confirm import ConfirmScreen

pytestmark = pytest.mark.for_coverage

BOTH_PLATFORMS = render_rule("require", f'platforms = ["{LINUX}", "{DARWIN}"]')
SIGNED = render_rule("require", "signed = true")


def upgrade(company, name, *roots, **flags):
    async def scenario(d):
        await choose_latest(d, name)
        await approve(d, "A")
        assert len(d.app.files.history) == 1

    open_review(company, scenario, *roots, **flags)


def locks_mirror(company, name, root):
    return all(package.h1 in company.project.read_lock(root) for package in company.mirrored[name, NEW].values())


def find_refusal_hint(result):
    refusal = result.out.partition("error[fix-refused]")[2].partition("\n\n")[0]
    return " ".join(refusal.partition("help:")[2].split())


@pytest.mark.parametrize(
    ("name", "knows_mirror"),
    [*((name, True) for name in PROVIDERS), *((name, False) for name in PROVIDERS)],
)
def test_one_write_has_the_approvals_the_lock_files_and_the_pin(company, name, knows_mirror):
    company.adopt(name)
    company.project.write({f"{root}/main.tf": render_configuration({name: OLD}) + BACKEND for root in ROOTS})
    company.run("fix")
    company.merge()
    company.publish(NEW)
    if not knows_mirror:
        company.cli_configuration.write_text("")
    count = len(read_records(company))

    # Only the sources that `init` installs from list versions.
    needs_source = name == IN_HOUSE and not knows_mirror
    upgrade(company, name, source=(MIRROR_URL,) if needs_source else ())
    assert all(locks_mirror(company, name, root) for root in ROOTS)
    of_roots = {f"{root}/{file}" for root in ROOTS for file in ("main.tf", LOCK_FILE)}
    assert set(company.git("diff", "--name-only").split()) == {APPROVALS, *of_roots}
    assert len(read_records(company)) == 2 * count
    company.run("check")


@pytest.mark.parametrize(
    ("name", "rules", "options", "command"),
    [
        (PATCHED, "", (), "`lockwarden dev`"),
        (REZIPPED, "", ("--source", MIRROR_URL), f"`lockwarden --source {MIRROR_URL} dev`"),
        (MAC_BUILD, "", ("--source=direct",), "`lockwarden dev`"),
        (MAC_BUILD, BOTH_PLATFORMS, ("--source=direct",), "`lockwarden dev`"),
        (IN_HOUSE, SIGNED, (), "`lockwarden dev`"),
    ],
)
def test_refusal_names_the_route(company, name, rules, options, command):
    company.adopt(name, rules=rules)
    company.publish(NEW)
    hint = find_refusal_hint(company.run_text("upgrade", name, "dev", *options, expected=1))
    assert command in hint
    assert "`u`" in hint
    assert "trust" not in hint


@pytest.mark.parametrize("rules", ["", BOTH_PLATFORMS], ids=["locked", "required"])
def test_build_must_be_on_the_mirror_before_its_review(company, rules):
    company.adopt(MAC_BUILD, rules=rules)
    company.publish(NEW)
    del company.mirrored[MAC_BUILD, NEW][DARWIN]
    company.serve()
    assert "on the mirror" in find_refusal_hint(company.run_text("upgrade", MAC_BUILD, "dev", expected=1))


def test_new_root_with_approved_packages_needs_no_review(company):
    company.adopt(PATCHED, rules=render_rule("require", "lock_file = true"))
    company.project.write({"test/main.tf": render_configuration({PATCHED: ""}) + BACKEND})

    async def scenario(d):
        await d.press("f")
        await confirm(d)

    open_review(company, scenario, "test")
    assert company.mirrored[PATCHED, OLD][LINUX].h1 in company.project.read_lock("test")


@pytest.mark.parametrize("name", [MAC_BUILD, PATCHED])
def test_route_for_a_locked_version_is_the_mirror_review(company, name):
    company.adopt(name)
    company.publish(NEW)
    company.lock("dev", NEW, as_bot=True)
    assert "`C`" in find_refusal_hint(company.run_text("fix", "dev", expected=1))


def test_new_root_gets_its_lock_file_through_the_review(company):
    company.adopt(PATCHED, rules=render_rule("require", "lock_file = true"))
    company.publish(NEW)
    company.swap(PATCHED, NEW, WINDOWS)
    company.project.write({"test/main.tf": render_configuration({PATCHED: ""}) + BACKEND})
    assert "`f`" in find_refusal_hint(company.run_text("fix", "test", expected=1))

    async def scenario(d):
        await d.press("f")
        await d.reach(MirrorScreen)
        await d.settle()
        await give_reason(d, "A")
        await d.until_shown("Does not lock the mirror's build")
        await confirm(d)

    open_review(company, scenario, "test")
    company.run("check", "test")


@pytest.mark.parametrize("name", [IN_HOUSE, MAC_BUILD, PATCHED])
def test_rebuilt_package_is_promoted_only_with_its_own_selection(company, name):
    company.adopt(name)
    company.publish(NEW)
    company.approve(NEW)
    company.run("upgrade", name, "dev")
    company.merge()
    company.swap(name, NEW, DARWIN)
    count = len(read_records(company))

    async def scenario(d):
        await choose_latest(d, name)
        assert "REPLACEMENT" in d.text
        await d.press("A", "a")
        await d.until_shown("left out")
        assert not company.git("status", "--short")
        await approve(d, "g", "space")

    open_review(company, scenario, "prod")
    assert locks_mirror(company, name, "prod")
    assert not locks_mirror(company, name, "dev")
    assert len(read_records(company)) == count + 1


def test_in_house_package_that_is_left_out_is_not_locked_with_the_others(company):
    company.adopt(IN_HOUSE)
    company.publish(NEW)

    async def scenario(d):
        await choose_latest(d, IN_HOUSE)
        await give_reason(d, "space")
        await d.until_shown("left out")
        await d.press("escape")
        await d.reach(FixScreen)
        assert "has no approval" in d.prose

    open_review(company, scenario)
    assert not company.git("status", "--short")


def republish(company, name, key_maker, signer, **options):
    release = make_release(
        key_maker, make_key(key_maker, signer), f"{HOST}/{name}", NEW, platforms=(LINUX, DARWIN), **options
    )
    company.public = {**company.public, (name, NEW): release}


@pytest.mark.parametrize("fault", ["new signer", "replaced release", "lost platform", "ban"])
def test_approval_lifts_no_other_refusal(company, key_maker, fault):
    company.adopt(PATCHED)
    company.publish(NEW)
    if fault == "new signer":
        republish(company, PATCHED, key_maker, "stranger")
    if fault == "replaced release":
        company.lock("prod", NEW, as_bot=True)
        company.merge()
        republish(company, PATCHED, key_maker, "publisher", rebuilt=[DARWIN])
    if fault == "lost platform":
        company.swap(PATCHED, OLD, WINDOWS)
        company.approve(OLD)
        company.lock("dev", OLD)
        company.merge()
    company.serve()

    async def scenario(d):
        await choose_latest(d, PATCHED)
        if fault == "ban":
            with (company.project.directory / POLICY).open("a") as policy:
                policy.write(render_rule("deny", f'versions = "{NEW}"', 'reason = "broken"'))
        await give_reason(d, "space", "down", "space")
        await d.reach(KeyChangeScreen if fault == "new signer" else ConfirmScreen)
        expected = {"new signer": "key", "replaced release": "republished", "lost platform": WINDOWS, "ban": "broken"}
        assert expected[fault] in d.prose

    open_review(company, scenario, "dev")
    assert set(company.git("diff", "--name-only").split()) <= {POLICY}


def test_approval_of_an_in_house_build_does_not_lock_a_strangers_release(company, key_maker):
    company.adopt(IN_HOUSE)
    republish(company, IN_HOUSE, key_maker, "stranger")
    company.publish(NEW)

    async def scenario(d):
        await choose_latest(d, IN_HOUSE)
        await give_reason(d, "A")
        await d.reach(ConfirmScreen)
        assert "stranger" in d.prose

    open_review(company, scenario)
    assert not company.git("status", "--short")

    # The team publishes the provider itself. The registry lacks the old version, so nothing vouches for the key.
    company.mirrored[IN_HOUSE, NEW] = company.public[IN_HOUSE, NEW].packages
    company.serve()
    run_after_pin(company.project, "upgrade", IN_HOUSE)
    assert all(locks_mirror(company, IN_HOUSE, root) for root in ROOTS)
    company.run_ci()


def test_required_signature_follows_the_write(company):
    key = render_rule(f'signing_key "SHA256:{"A" * 43}"', 'scheme = "sshsig"')
    company.adopt(IN_HOUSE, rules=key + render_rule("require", 'signatures = ["sshsig"]'))
    company.publish(NEW)
    upgrade(company, IN_HOUSE)
    assert locks_mirror(company, IN_HOUSE, "dev")
    assert find_codes(company.run("check", expected=1)) == {"signature-required"}


def test_unmerged_approval_is_not_recorded_twice_and_does_not_pass_ci(company):
    company.adopt(PATCHED)
    company.publish(NEW)
    upgrade(company, PATCHED, "dev", base="origin/main")

    async def scenario(d):
        await choose_latest(d, PATCHED)
        await d.press("a")
        await confirm(d)

    open_review(company, scenario, "prod", base="origin/main")
    assert locks_mirror(company, PATCHED, "prod")
    assert len(read_records(company)) == 4
    company.run_ci(expected=1)


def test_deleted_lock_file_gets_its_approved_build_back(company):
    company.adopt(PATCHED)
    (company.project.directory / "dev" / LOCK_FILE).unlink()
    company.run("fix", "dev")
    assert not company.git("status", "--short")


def test_platform_that_the_publisher_drops_is_not_taken_for_an_own_build(project):
    project.lock_file.write_text(project.render("old", platforms=PLATFORMS))
    project.publish("old", "linux only")
    project.write({POLICY: BOTH_PLATFORMS})
    hint = find_refusal_hint(project.lockwarden.run("upgrade", PATCHED, folder=project.directory, expected=1))
    assert hint
    assert "your build" not in hint
