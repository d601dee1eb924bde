"""Bundles and mirrors survive an outage, and a bundle keeps working while the lock files change."""

import json
import re
from dataclasses import replace
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS
from end_to_end.support.commands.bundles import read_files, record, replay, run
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, Project, list_codes, render_rule

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage


def fail_requests(project: Project, fragment: str, status: int = 503) -> None:
    world = project.publish("old", "new", mirrored=["old", "new"])

    def respond(host, path, headers) -> Response:
        if fragment in path:
            return Response(status=status, body=b"<html>Maintenance</html>")
        return world.respond(host, path)

    project.server.serve(respond)


@pytest.mark.parametrize("fragment", ["/", f"{DARWIN}.zip"])
def test_outage_keeps_the_bundle_even_if_the_audit_has_findings(project: Project, bundle: Path, fragment: str) -> None:
    project.lock_file.write_text(project.render("old", f"zh:{'a' * 64}"))
    record(project, bundle)
    before = read_files(bundle.parent)
    fail_requests(project, fragment)
    record(project, bundle, expected=3)
    assert read_files(bundle.parent) == before


def test_outage_writes_the_first_bundle_and_a_lasting_failure_replaces_it(project: Project, bundle: Path) -> None:
    bundle.touch()
    fail_requests(project, "/")
    assert "saved incomplete" in record(project, bundle, expected=3).out
    assert list_codes(replay(project, bundle, expected=3).out) == ["http-status"]
    incomplete = bundle.read_bytes()
    fail_requests(project, f"{DARWIN}.zip", 403)
    assert DARWIN in record(project, bundle).err
    assert bundle.read_bytes() != incomplete


def test_outage_of_the_base_version_makes_the_bundle_incomplete(project: Project, bundle: Path) -> None:
    project.commit()
    project.lock_file.write_text(project.render("new"))
    fail_requests(project, "1.0.0")
    assert "1.0.0" in record(project, bundle, "--base=HEAD", expected=3).err


def test_edited_lock_file_is_checked_against_the_bundle(project: Project, bundle: Path) -> None:
    project.lock_file.write_text(project.render("old", platforms=[LINUX]))
    record(project, bundle)
    mirror = f"--source={MIRROR_URL}"
    project.publish(mirrored=["old"])

    # `init` on Windows adds an h1 whose package only the mirror has.
    project.lock_file.write_text(project.render("old", platforms=[LINUX, WINDOWS]))
    assert list_codes(replay(project, bundle, mirror, expected=0).out) == []
    for arguments in ((), (mirror, f"--platform=auto,{WINDOWS}"), (mirror, "--platform=all")):
        assert list_codes(replay(project, bundle, *arguments, expected=3).out) == ["not-in-evidence"]

    project.lock_file.write_text(project.render("old", PLANTED_H1))
    assert list_codes(replay(project, bundle, mirror, expected=3).out) == ["not-in-evidence"]
    project.lock_file.write_text(project.render("old", f"zh:{'a' * 64}"))
    assert "disowned" in list_codes(replay(project, bundle, mirror, expected=1).out)


@pytest.mark.parametrize(("swapped", "code"), [("windows replaced", 1), ("darwin replaced", 3)])
def test_swapped_package_that_the_bundle_lacks_does_not_pass(
    project: Project, bundle: Path, swapped: str, code: int
) -> None:
    project.lock_file.write_text(project.render("old", platforms=[LINUX]))
    record(project, bundle)
    project.publish(mirrored=[swapped])
    added = project.releases[swapped].packages[WINDOWS].h1
    project.lock_file.write_text(project.render("old", added, platforms=[LINUX]))
    assert "other-bytes" in list_codes(replay(project, bundle, f"--source={MIRROR_URL}", expected=code).out)


@pytest.mark.parametrize("recorded", ["direct", MIRROR_URL])
def test_mirror_cannot_confirm_a_release_that_the_bundle_lacks(project: Project, bundle: Path, recorded: str) -> None:
    project.publish("old", mirrored=["old"])
    record(project, bundle, f"--source={recorded}")
    project.publish(mirrored=["new, rebuilt"])
    project.lock_file.write_text(project.render("new, rebuilt"))
    assert "unavailable" not in replay(project, bundle, expected=3).out
    codes = list_codes(replay(project, bundle, f"--source={MIRROR_URL}", expected=3).out)
    assert "not-in-evidence" in codes
    assert "version-withdrawn" not in codes


@pytest.mark.parametrize("recorded", [(MIRROR_URL,), ("direct", MIRROR_URL)])
def test_mirror_cannot_confirm_an_in_house_package_that_the_bundle_lacks(
    project: Project, bundle: Path, recorded: tuple[str, ...]
) -> None:
    mirror = f"--source={MIRROR_URL}"
    packages = project.releases["old"].packages

    def lock(*hashes: str) -> None:
        text = project.render("old", *hashes, platforms=[LINUX])
        project.lock_file.write_text(re.sub(r' *"zh:.*\n', "", text))

    lock()
    project.publish("old gadget", mirrored=["old"])
    record(project, bundle, *(f"--source={source}" for source in recorded))
    replay(project, bundle, mirror, expected=0)

    # The recorded mirror listed this hash, so `init` on Windows may add it.
    lock(packages[WINDOWS].h1)
    assert read_verdict(project, bundle, packages[WINDOWS].h1) == "confirmed"

    project.publish(mirrored=["windows replaced"])
    planted = project.releases["windows replaced"].packages[WINDOWS].h1
    lock(planted)
    assert read_verdict(project, bundle, planted) == "unchecked"
    replay(project, bundle, mirror, expected=3)


def read_verdict(project: Project, bundle: Path, hash_: str) -> str:
    options = ("--evidence", bundle, "--evidence-signers", bundle.with_name("signers"), f"--source={MIRROR_URL}")
    report = project.lockwarden.run("check", *options, "--no-cache", "--format=json", folder=project.directory)
    (provider,) = json.loads(report.out)["lock_files"][0]["providers"]
    return next(row["verdict"] for row in provider["hashes"] if row["hash"] == hash_)


def test_hint_names_the_command_that_accepts_a_bundle(project: Project) -> None:
    fail_requests(project, ".well-known")
    output = run(project, "lock", f"--source={MIRROR_URL}", "--with-origin", expected=3).out
    assert set(re.findall(r"`([^`]*)--evidence", output)) == {"lockwarden check "}


def test_intact_mirror_stays_installable_in_an_outage(project: Project, tmp_path: Path) -> None:
    mirror = tmp_path / "mirror"
    run(project, "fill-mirror", "-o", mirror, expected=0)
    project.copy_package("darwin replaced", mirror, DARWIN)
    before = read_files(mirror)
    fail_requests(project, "/")
    report = json.loads(run(project, "fill-mirror", "-o", mirror, "--format=json", expected=3).out)
    assert report["installable_platforms"] == [LINUX]
    assert {package["status"] for package in report["packages"]} == {"skipped"}
    assert (
        ": 1 package kept unverified."
        in run(project, "fill-mirror", "-o", mirror, f"--platform={LINUX}", expected=3).out
    )
    assert read_files(mirror) == before

    # A denied release is known to be bad, whatever the registry would say.
    project.write({".lockwarden.hcl": render_rule("deny", 'versions = "1.0.0"', 'reason = "advisory"')})
    report = json.loads(run(project, "fill-mirror", "-o", mirror, "--format=json", expected=1).out)
    assert report["installable_platforms"] == []


def test_partial_outage_still_copies_the_other_packages(project: Project, tmp_path: Path) -> None:
    fail_requests(project, f"{DARWIN}.zip")
    report = json.loads(run(project, "fill-mirror", "-o", tmp_path / "mirror", "--format=json", expected=3).out)
    assert [package["platform"] for package in report["packages"] if package["status"] == "copied"] == [LINUX]
    assert report["installable_platforms"] == [LINUX]


def test_server_that_has_only_error_pages_is_down(project: Project, bundle: Path) -> None:
    record(project, bundle)
    before = read_files(bundle.parent)
    for fragment, status in (("/v1/", 404), ("/download/", 404), ("SUMS", 404), ("SUMS", 200), (".zip", 200)):
        fail_requests(project, fragment, status)
        record(project, bundle, expected=3)
        assert read_files(bundle.parent) == before


def test_bundle_or_pin_shows_that_a_host_is_a_registry(project: Project, bundle: Path) -> None:
    address = "registry.example.test/acme/widget"
    for name in ("old", "new"):
        project.releases[name] = replace(project.releases[name], address=address)
    project.publish("old", mirrored=["old"])
    project.lock_file.write_text(project.render("old"))
    sources = (f"--source={MIRROR_URL}", "--with-origin")
    record(project, bundle, *sources)

    project.lock_file.write_text(project.render("new"))
    fail_requests(project, ".well-known", 403)
    record(project, bundle, *sources, expected=3)
    bundle.write_text("not a bundle")
    record(project, bundle, *sources)

    fingerprint = project.releases["new"].offered[0].fingerprint
    for pattern, exit_code in (("*/*/*", 0), (address, 3)):
        project.write({".lockwarden.hcl": f'signing_key "{fingerprint}" {{\n  providers = ["{pattern}"]\n}}\n'})
        record(project, bundle, *sources, expected=exit_code)


def test_unrecorded_hash_concerns_only_its_own_root(project: Project, bundle: Path) -> None:
    project.lock_file.write_text(project.render("old", platforms=[LINUX]))
    record(project, bundle)
    project.write({"other/.terraform.lock.hcl": project.render("old", PLANTED_H1, platforms=[LINUX])})
    report = replay(project, bundle, ".", "other", "--no-config", "--format=json", expected=3).report
    assert ["not-in-evidence" in json.dumps(file) for file in report["lock_files"]] == [False, True]


@pytest.mark.parametrize("status", [200, 403])
def test_outage_of_one_providers_files_keeps_the_bundle(project: Project, bundle: Path, status: int) -> None:
    world = project.publish("old", "old gadget")
    project.write({"other/.terraform.lock.hcl": project.render("old gadget")})
    record(project, bundle, ".", "other")
    before = read_files(bundle.parent)

    def respond(host, path, headers) -> Response:
        if "terraform-provider-gadget_" in path:
            return Response(status=status, body=b"<html>Maintenance</html>")
        return world.respond(host, path)

    project.server.serve(respond)
    record(project, bundle, ".", "other", expected=3)
    assert read_files(bundle.parent) == before

    # If the failure lasts, following the hint lets the schedule work again.
    bundle.unlink()
    record(project, bundle, ".", "other", expected={200: 3, 403: 0}[status])
    record(project, bundle, ".", "other")
