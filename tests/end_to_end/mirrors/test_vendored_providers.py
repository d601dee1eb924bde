"""Providers in a root's `terraform.d/plugins`, and the hints for users who cannot reach a registry."""

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, render_configuration
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, Project, list_codes

from lockwarden import api
from lockwarden.demo.world import Response

OWN = "terraform.local/acme/own"


def vendor(project: Project, root: str, address: str, version: str) -> str:
    """Vendor an unpacked package, and return its lock file entry."""
    directory = f"{root}/terraform.d/plugins/{address}/{version}/{LINUX}"
    project.write({f"{directory}/terraform-provider-{address.rpartition('/')[2]}_v{version}": f"build {version}"})
    next((project.directory / directory).iterdir()).chmod(0o755)
    h1 = api.hash_package(project.directory / directory).h1
    return f'\nprovider "{address}" {{\n  version = "{version}"\n  hashes = [\n    "{h1}",\n  ]\n}}\n'


@pytest.mark.parametrize("root", ["network", "."])
def test_vendored_provider_is_checked_and_upgraded_locally(root: str, project: Project) -> None:
    entry = vendor(project, root, OWN, "0.1.0")
    configuration = render_configuration({"acme/widget": "", OWN: ""})
    project.write({f"{root}/{LOCK_FILE}": project.render("old") + entry, f"{root}/main.tf": configuration})
    assert list_codes(project.check("-r").out) == ["mirror-only"]

    newer = vendor(project, root, OWN, "0.2.0")
    project.run("fix", "-r", "--upgrade", OWN)
    assert project.read_lock(root) == project.render("old") + newer
    assert "terraform.local" not in {request.host for request in project.server.journal.requests}


def test_vendored_copy_does_not_replace_a_real_registry(project: Project) -> None:
    project.write({f"network/{LOCK_FILE}": vendor(project, "network", ADDRESS, "1.0.0")})
    assert "other-bytes" in list_codes(project.check("--client=terraform", "network", expected=1).out)


def test_change_under_review_cannot_vendor_its_own_evidence(project: Project) -> None:
    project.commit()
    project.write({f"network/{LOCK_FILE}": vendor(project, "network", OWN, "0.1.0")})
    result = project.lockwarden.run("check", "--base=HEAD", "--format=json", "network", folder=project.directory)
    assert result.code != 0
    assert set(result.verdicts("own").values()) == {"unchecked"}


def test_unreachable_origin_points_to_a_bundle(project: Project) -> None:
    world = project.publish("old", mirrored=["old"])

    def respond(host, path, headers):

        return world.respond(host, path) if host == "mirror.example.test" else Response(status=403)

    project.server.serve(respond)
    assert "lockwarden bundle" in project.check("--source", MIRROR_URL, "--with-origin", expected=3).out
