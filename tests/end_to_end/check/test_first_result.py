"""Signatures are read before packages, and errors that need no download are shown while packages still arrive."""

import signal
import threading
from collections.abc import Callable

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS
from end_to_end.support.repositories.fix_project import (
    LOCK_FILE,
    MIRROR_URL,
    PLANTED_H1,
    PLANTED_ZH,
    Project,
    list_codes,
    render_rule,
    require_widget,
)
from servers.https import ConnectionFault, FaultMode
from servers.installed import COMMAND_TIMEOUT

from lockwarden.core.authentication.evidence.events import ProviderPartlyAudited
from lockwarden.core.commands.check.partial_check import PartialCheck
from lockwarden.core.values import Severity
from lockwarden.demo.world import Response, World


def stall_packages(project: Project, world: World, is_stalled: Callable[[str], bool]) -> threading.Event:
    """Return an event that is set when a matching download has started. It never ends."""
    started = threading.Event()

    def respond(host, path, headers):
        response = world.respond(host, path)
        if not path.endswith(".zip") or not is_stalled(path):
            return response
        started.set()
        with_length = Response(headers=(("Content-Length", str(len(response.body))),), body=response.body)
        raise ConnectionFault(FaultMode.STALL, response=with_length, after=10)

    project.server.serve(respond)
    return started


def write_root(project: Project, root: str, lock_text: str, constraint: str = "") -> None:
    project.write({f"{root}/main.tf": require_widget(constraint), f"{root}/{LOCK_FILE}": lock_text})


def find_line(project: Project, root: str, text: str) -> int:
    return next(number for number, line in enumerate(project.read_lock(root).splitlines(), 1) if text in line)


def test_no_signature_waits_for_a_package_and_the_changed_release_goes_first(project: Project) -> None:
    """The roots use two clients, and the upgrade's old version needs packages too, to name the lost platform."""
    project.publish("old", "new", "newest", "old for tofu")
    write_root(project, "tofu", project.render("old for tofu").replace("terraform init", "tofu init"))
    write_root(project, "upgraded", project.render("new"))
    project.commit()
    write_root(project, "upgraded", project.render("newest", platforms=[LINUX]))

    project.check("-r", "--base=HEAD", "--jobs=1")

    paths = [request.path for request in project.server.journal.requests]
    signatures = [index for index, path in enumerate(paths) if path.endswith(".sig")]
    downloads = project.list_downloads()
    assert len(signatures) == 4  # Three releases for Terraform, and one for OpenTofu.
    assert max(signatures) < paths.index(downloads[0])
    assert [path.split("_")[1] for path in downloads] == ["1.1.0"] * 2 + ["2.0.0"] + ["1.0.0"] * 4


def test_errors_are_printed_while_every_download_stalls(project: Project) -> None:
    stall_packages(project, project.publish("old", "new"), lambda _: True)
    write_root(project, "planted", project.render("new", PLANTED_ZH))
    write_root(project, "twin", project.render("new", PLANTED_ZH))
    write_root(project, "outdated", project.render("old"), "> 1.0.0")

    with project.lockwarden.in_terminal("check", "-r", folder=project.directory) as terminal:
        terminal.wait_for(b"[disowned]", seconds=COMMAND_TIMEOUT)
        terminal.wait_for(b"[version-not-allowed]", seconds=COMMAND_TIMEOUT)
        terminal.wait_for(b"0 of about 4 packages", seconds=COMMAND_TIMEOUT)
        shown = terminal.shown.decode(errors="replace")
        terminal.process.send_signal(signal.SIGINT)
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 130

    [line] = [line for line in shown.splitlines() if "[disowned]" in line]
    assert f"planted/{LOCK_FILE}:{find_line(project, 'planted', PLANTED_ZH)}: " in line
    assert "also in 1 other file" in line
    assert "✓" not in shown


def test_interruption_prints_the_findings_so_far_and_keeps_finished_downloads(project: Project) -> None:
    world = project.publish("old", "new", "newest")
    started = stall_packages(project, world, lambda path: "_1.1.0_" in path)
    project.write({LOCK_FILE: project.render("old", PLANTED_H1, PLANTED_ZH)})
    write_root(project, "running", project.render("new", PLANTED_ZH))
    write_root(project, "waiting", project.render("newest", PLANTED_ZH))

    arguments = ("check", "-r", "--jobs=1", "--report=json:report.json")
    process = project.lockwarden.start(*arguments, folder=project.directory)
    try:
        assert started.wait(COMMAND_TIMEOUT)
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=COMMAND_TIMEOUT)
    finally:
        process.kill()

    assert (process.returncode, out) == (130, "")
    assert not (project.directory / "report.json").exists()
    *findings, conclusion, hint = err.partition("findings so far:\n")[2].splitlines()
    errors = sorted((line.split(":")[0], line.split()[-1]) for line in findings if ": error: " in line)
    assert errors == [
        (LOCK_FILE, "[disowned]"),
        (LOCK_FILE, "[unexplained]"),
        (f"running/{LOCK_FILE}", "[disowned]"),
        (f"waiting/{LOCK_FILE}", "[disowned]"),
    ]
    assert not [line for line in findings if ": warning: " in line and not line.startswith(LOCK_FILE)]
    assert "incomplete" in conclusion
    assert "kept" in hint

    project.publish("old", "new", "newest")
    project.check("-r", expected=1)
    assert not [path for path in project.list_downloads() if "_1.0.0_" in path]


def test_short_run_prints_nothing_on_stderr(project: Project) -> None:
    project.publish("old")
    project.write({LOCK_FILE: project.render("old", PLANTED_ZH)})
    assert project.check(expected=1).err == ""


def plant_zh(project: Project) -> None:
    project.write({LOCK_FILE: project.render("old", PLANTED_ZH)})


def plant_h1(project: Project) -> None:
    project.write({LOCK_FILE: project.render("old", PLANTED_H1)})


def require_locked_platform(project: Project) -> None:
    """Until its package is hashed, the platform seems to have only a `zh` that is not locked."""
    lines = project.render("old").splitlines(keepends=True)
    policy = render_rule("require", f'platforms = ["{DARWIN}"]')
    project.write({LOCK_FILE: "".join(line for line in lines if '"zh:' not in line), ".lockwarden.hcl": policy})


def swap_genuine_h1(project: Project) -> None:
    """Until both packages are hashed, this looks like a replaced release."""
    project.commit()
    project.write({LOCK_FILE: project.render("old", platforms=[LINUX, WINDOWS])})


def republish(project: Project) -> None:
    project.commit()
    project.publish("all replaced")
    project.write({LOCK_FILE: project.render("all replaced")})


def change_key(project: Project) -> None:
    """Until its package is hashed, each `h1` seems to be a bad hash of its own."""
    project.write({".lockwarden.hcl": render_rule(f'signing_key "{"A" * 40}"')})


def trust_rebuilding_mirror(project: Project) -> None:
    """The hashes are not in the signed checksums, but the trusted mirror's packages confirm them."""
    project.publish("old", mirrored=["all replaced"])
    policy = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")
    project.write({LOCK_FILE: project.render("all replaced"), ".lockwarden.hcl": policy})


def swap_mirror_package(project: Project) -> None:
    project.publish("old", mirrored=["linux replaced"])


def deny_version(project: Project) -> None:
    project.write({".lockwarden.hcl": render_rule("deny", 'versions = "1.0.0"', 'reason = "broken"')})


WITH_MIRROR = ("--source=direct", f"--source={MIRROR_URL}")


@pytest.mark.parametrize(
    ("prepare", "arguments", "early", "late"),
    [
        (plant_zh, (), {"disowned"}, set()),
        (plant_h1, (), set(), {"unexplained"}),
        (require_locked_platform, (), set(), set()),
        (swap_genuine_h1, ("--base=HEAD",), set(), set()),
        (republish, ("--base=HEAD",), {"change-hashes-swapped"}, set()),
        (change_key, (), {"key-changed"}, set()),
        (trust_rebuilding_mirror, WITH_MIRROR, set(), set()),
        (swap_mirror_package, WITH_MIRROR, {"other-bytes"}, set()),
        (deny_version, (), {"version-denied"}, set()),
    ],
)
def test_early_errors_are_errors_of_the_report(project: Project, monkeypatch, prepare, arguments, early, late) -> None:
    project.publish("old")
    prepare(project)
    seen = set()
    record = PartialCheck.record

    def record_and_list(check: PartialCheck, event) -> None:
        record(check, event)
        if isinstance(event, ProviderPartlyAudited):
            findings = (group[0].finding for group in check.list_problems())
            seen.update(finding.code for finding in findings if finding.severity is Severity.ERROR)

    monkeypatch.setattr(PartialCheck, "record", record_and_list)
    monkeypatch.setattr("lockwarden.core.audit.scheduling.release_queue.SLOW_RUN_SECONDS", 0)
    output = project.check("--no-cache", *arguments, expected=int(bool(early | late))).out

    assert seen == early
    errors = "\n".join(line for line in output.splitlines() if line.startswith("error"))
    assert set(list_codes(errors)) == early | late
