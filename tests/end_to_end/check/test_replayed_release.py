"""The README's claim: both clients accept an old signed release under a new number, and Lockwarden reports it."""

import shutil
import subprocess
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from hashlib import sha256

import pytest
from builders.versioned_releases import PLATFORMS, render_entry, render_header
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, list_codes, require_widget
from servers.https import make_world_handler

from lockwarden.demo.world import Response

NEW_NUMBER = "1.1.0"


def replay(project: Project, name: str, client: str) -> None:
    """Serve a release's own metadata and signed files under a new number, and lock it. That needs no signing key."""
    old = project.releases[name]
    replayed = replace(old, version=NEW_NUMBER)
    project.releases = project.releases | {"replayed": replayed}
    world = project.publish(name, "replayed", mirrored=["replayed"])
    metadata = {replayed.metadata_path(platform): Response.from_json(old.metadata(platform)) for platform in PLATFORMS}
    project.server.serve(make_world_handler(world.with_responses(old.host, metadata)))
    project.write({"main.tf": require_widget(NEW_NUMBER)})
    hashes = [hash_ for package in old.packages.values() for hash_ in package.hashes]
    project.lock_file.write_text(render_header(client) + render_entry(replayed, hashes))


@pytest.mark.parametrize(
    ("client", "name"),
    [
        pytest.param("terraform", "old", marks=pytest.mark.needs("terraform")),
        pytest.param("tofu", "old for tofu", marks=pytest.mark.needs("tofu")),
    ],
)
def test_real_client_installs_the_replayed_release_that_check_reports(project: Project, client, name) -> None:
    replay(project, name, client)

    command = [shutil.which(client), "init", "-lockfile=readonly", "-no-color"]
    environment = project.lockwarden.environment
    init = subprocess.run(command, cwd=project.directory, env=environment, capture_output=True, text=True, check=False)

    assert init.returncode == 0, init.stderr
    assert project.releases[name].offered[0].key_id in init.stdout
    installed = project.directory / ".terraform/providers" / project.releases[name].address / NEW_NUMBER
    assert list(installed.glob("*/terraform-provider-widget_v1.0.0*"))
    assert "answer-for-other-release" in list_codes(project.check(expected=1).out)


def test_replay_behind_a_mirror_is_found_only_with_the_origin(project: Project) -> None:
    replay(project, "old", "terraform")
    mirror = f"--source={MIRROR_URL}"
    assert "mirror-only" in list_codes(project.check(mirror, expected=0).out)
    assert "answer-for-other-release" in list_codes(project.check(mirror, "--with-origin", expected=1).out)


def serve_under_names(project: Project, key_maker, served: str, *also_listed: str) -> None:
    """Lock every listed hash, as `init` does. `{}` in a pattern stands for the hyphenated platform."""
    old = project.releases["old"]
    names, digests = {}, {}
    for platform in PLATFORMS:
        hyphenated = platform.replace("_", "-")
        names[platform] = "terraform-provider-" + served.format(hyphenated)
        digests[names[platform]] = old.packages[platform].digest
        for name in ("terraform-provider-" + pattern.format(hyphenated) for pattern in also_listed):
            digests[name] = sha256(name.encode()).hexdigest()
    sums = "".join(f"{digest}  {name}\n" for name, digest in digests.items()).encode()
    signature = key_maker.sign(old.offered[0], sums, at=datetime.now(UTC) - timedelta(days=1))
    responses = {old.sums_path: Response.from_bytes(sums), old.signature_path: Response.from_bytes(signature)}
    for platform, name in names.items():
        responses[old.metadata_path(platform)] = Response.from_json(old.metadata(platform) | {"filename": name})
    project.server.serve(make_world_handler(project.publish("old").with_responses(old.host, responses)))
    hashes = {str(hash_) for package in old.packages.values() for hash_ in package.hashes}
    hashes |= {f"zh:{digest}" for digest in digests.values()}
    project.lock_file.write_text(render_header() + render_entry(old, sorted(hashes)))


@pytest.mark.parametrize("pattern", ["widget-v{}-{{}}-bin.zip", "widget_{}-{{}}.zip"])
@pytest.mark.parametrize(("named_version", "codes"), [("1.0.0", []), ("0.9.0", ["answer-for-other-release"])])
def test_hyphenated_names_bind_the_release(project: Project, key_maker, pattern, named_version, codes) -> None:
    serve_under_names(project, key_maker, pattern.format(named_version))
    assert set(list_codes(project.check(expected=len(codes)).out)) - {"unchecked"} == set(codes)


@pytest.mark.parametrize(
    ("served", "also_listed", "codes"),
    [
        ("widget-ent-v1.0.0-{}.zip", "widget-v1.0.0-{}.zip", []),
        ("widget-v1.0.0-fips-{}.zip", "widget-v1.0.0-{}.zip", []),
        ("widget-v1.0.0-{}.zip", "widget-v0.9.0-{}.zip", ["sums-foreign-files"]),
        ("widget-v1.0.0-fips-{}.zip", "widget-v0.9.0-{}.zip", ["sums-foreign-files", "sums-of-no-release"]),
    ],
)
def test_other_editions_and_versions_in_the_checksums_do_not_fail(project, key_maker, served, also_listed, codes):
    serve_under_names(project, key_maker, served, also_listed)
    assert sorted(list_codes(project.check().out)) == codes


@pytest.mark.parametrize(
    ("served", "also_listed", "code"),
    [
        ("widget-v0.9.0-{}.zip", ["widget-v1.0.0-{}.zip"], "answer-for-other-release"),
        ("widget-ent-v1.0.0-{}.zip", ["widget_1.0.0-{}.zip"], "shasum-contradicts-sums"),
        ("widget-ent-v1.0.0-{}.zip", ["widget-v1.0.0-{}.zip", "widget_1.0.0-{}.zip"], "shasum-contradicts-sums"),
        ("widget_1.0.0_{}-debug.zip", ["widget-v1.0.0-{}.zip"], "shasum-contradicts-sums"),
    ],
)
def test_another_listed_file_cannot_stand_for_the_package(project, key_maker, served, also_listed, code):
    serve_under_names(project, key_maker, served, *also_listed)
    assert code in list_codes(project.check(expected=1).out)
