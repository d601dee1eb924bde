"""The notes that explain large downloads before they start."""

import pytest
from end_to_end.support.mirrors.compared_mirror import PLATFORMS
from end_to_end.support.repositories.fix_project import render_rule
from end_to_end.support.repositories.wide_bump import DEFER, IN_COMMIT, OWN, REQUIRED, WideBump, without

from lockwarden.core.audit import progress as pulse
from lockwarden.core.values.text.amounts import format_size
from lockwarden.demo.releases import HashesShape

pytestmark = pytest.mark.for_coverage

TRUST = "--trust-registry-hashes"
TRUST_RULE = render_rule("sources", "trust_registry_hashes = true")
PRE_COMMIT = {"PRE_COMMIT": "1"}


@pytest.fixture
def bump(compared_mirror, monkeypatch, tmp_path) -> WideBump:
    """Without a terminal, the notes go to stderr."""
    monkeypatch.setattr("lockwarden.cli.shared.progress._TERMINAL", str(tmp_path / "no terminal"))
    return WideBump.create(compared_mirror)


class TestSize:
    @pytest.fixture(autouse=True)
    def every_download_is_large(self, monkeypatch):
        monkeypatch.setattr(pulse, "_LARGE_DOWNLOAD_BYTES", 1)

    def format_total(self, bump: WideBump, platforms=PLATFORMS) -> str:
        return format_size(sum(len(bump.new.packages[platform].archive) for platform in platforms))

    @pytest.mark.parametrize(
        ("options", "environment", "names_option"),
        [
            ((), IN_COMMIT, True),
            ((), IN_COMMIT | PRE_COMMIT, True),
            ((), PRE_COMMIT, False),
            ((), IN_COMMIT | PRE_COMMIT | {"CI": "true"}, False),
            (("--format=json",), IN_COMMIT | PRE_COMMIT, False),
        ],
    )
    def test_first_note_has_the_whole_size(self, bump, options, environment, names_option):
        notes = bump.run_hook(*options, environment=environment).err
        assert notes.count("note:") == 1
        assert self.format_total(bump) in notes
        assert (DEFER in notes) is names_option

    def test_deferring_hook_announces_only_its_own_package(self, bump):
        notes = bump.run_hook(DEFER, environment=IN_COMMIT | PRE_COMMIT).err
        assert self.format_total(bump, [OWN]) in notes
        assert DEFER not in notes

    def test_trust_announces_only_the_requested_packages(self, bump):
        bump.commit_policy(TRUST_RULE + render_rule("require", f'platforms = ["{REQUIRED}"]'))
        assert self.format_total(bump, [OWN, REQUIRED]) in bump.run_hook().err

    def test_without_a_pin_the_note_names_what_trust_would_save(self, bump):
        bump.commit_policy("")
        notes = bump.run_hook(environment={}).err
        assert notes.count("note:") == 1
        assert self.format_total(bump, without(OWN)) in notes

    def test_packages_of_a_mirror_are_not_announced_as_the_origins(self, bump):
        bump.mirror.configure(bump.mirror.method)
        assert not bump.run_hook("--with-origin").err

    def test_fix_hook_does_not_name_the_option(self, bump):
        bump.serve()
        bump.team.git("add", "--all")
        project = bump.team.project
        arguments = ("fix", "--names-follow", "--", "dev/.terraform.lock.hcl")
        notes = project.lockwarden.run(*arguments, folder=project.directory, **IN_COMMIT, **PRE_COMMIT).err
        assert self.format_total(bump) in notes
        assert DEFER not in notes

    def test_cached_packages_get_no_note(self, bump):
        bump.run_hook()
        assert not bump.run_hook(is_cold=False).err


def test_small_downloads_get_no_note(bump):
    assert not bump.run_hook(environment=IN_COMMIT | PRE_COMMIT).err


class TestOverriddenTrust:
    @pytest.mark.parametrize("environment", [{}, IN_COMMIT | PRE_COMMIT])
    @pytest.mark.parametrize(("options", "rule", "mentions"), [((TRUST,), "", 1), ((), TRUST_RULE, 1), ((), "", 0)])
    def test_only_those_who_asked_are_notified(self, bump, environment, options, rule, mentions):
        bump.commit_policy(bump.render_policy() + rule + "\n")
        assert bump.run_hook(*options, environment=environment).err.count(TRUST) == mentions

    @pytest.mark.parametrize("command", ["check", "lock", "fix"])
    def test_required_signature_overrides_it_until_the_packages_are_cached(self, bump, command):
        bump.commit_policy(render_rule("require", "signed = true"))
        bump.serve()
        for mentions in (1, 0):
            assert bump.mirror.run(command, "dev", TRUST, expected=0).err.count(TRUST) == mentions

    @pytest.mark.parametrize(("shape", "mentions"), [(HashesShape.MAP, 1), (HashesShape.NONE, 0)])
    def test_note_needs_reported_hashes_but_no_sizes(self, bump, shape, mentions):
        bump.edit_release(extra_hashes=shape)
        assert bump.run_hook(TRUST).err.count(TRUST) == mentions

    def test_no_note_if_trust_would_save_nothing(self, bump):
        assert not bump.run_hook(TRUST, "--platform=all").err
        bump.lock(platforms=[OWN, REQUIRED])
        assert not bump.run_hook(TRUST).err
