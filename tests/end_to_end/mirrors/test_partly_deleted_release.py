"""One upgrade finds every platform of a release whose files only a mirror still has."""

import pytest
from builders.versioned_releases import DARWIN, LINUX, list_hashes, render_configuration, render_entry
from end_to_end.support.mirrors.mirror_settings import configure
from end_to_end.support.registries.incidents import run_after_pin
from end_to_end.support.repositories.fix_project import PLANTED_H1, Project

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage


def lock_with_gadget(project: Project, widget: str) -> None:
    gadget = project.releases["old gadget"]
    project.write({"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})})
    project.lock_file.write_text(widget + render_entry(gadget, list_hashes(gadget, [LINUX, DARWIN])))
    project.commit()


def locks_darwin(project: Project) -> bool:
    return str(project.releases["new"].packages[DARWIN].h1) in project.lock_file.read_text()


@pytest.mark.parametrize("platforms", [[LINUX, DARWIN], [LINUX]])
def test_second_upgrade_changes_nothing(project: Project, platforms: list[str]) -> None:
    world = project.publish("old", "new", "old gadget")

    def respond(host, path, headers):
        if path.startswith("/releases/acme/widget/1.0.0"):
            return Response.from_status(404)
        return world.respond(host, path)

    project.server.serve(respond)
    mirror = project.directory.with_name("mirror")
    project.copy_package("old", mirror, LINUX)
    configure(project, f'filesystem_mirror {{ path = "{mirror}" }}', "direct {}")
    lock_with_gadget(project, project.render("old", platforms=platforms))

    run_after_pin(project, "upgrade", "widget", f"--platform={LINUX}")
    assert locks_darwin(project) is (DARWIN in platforms)
    first = project.lock_file.read_text()
    project.run("upgrade", "widget")
    assert project.lock_file.read_text() == first


def test_stray_hash_of_a_healthy_release_adds_no_platform(project: Project) -> None:
    project.publish("old", "new", "old gadget")
    lock_with_gadget(project, project.render("old", PLANTED_H1, platforms=[LINUX]))
    project.run("upgrade", "widget")
    assert not locks_darwin(project)
