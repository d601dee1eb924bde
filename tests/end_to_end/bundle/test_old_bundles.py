"""No provider passes on a bundle that is older than `--evidence-max-age`, even with a pinned key and a mirror."""

import json
from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import LOCK_FILE, PLATFORMS
from end_to_end.support.commands.bundles import record, replay
from end_to_end.support.registries.incidents import pin
from end_to_end.support.repositories.fix_project import PLANTED_ZH, list_codes, list_hints, render_rule, require_widget
from fakes.driver import drive

from lockwarden.cli.interactive.review_setup import ReviewRun
from lockwarden.cli.shared.evidence import apply_evidence
from lockwarden.core.audit import process_runtime
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.audit.settings.user_settings import UserSettings
from lockwarden.core.values import Platform
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.state.ports import Appearance

MIRROR, LIMIT = "--source=../providers", "--evidence-max-age=30"
RENEW = "on a machine with network access, create a new evidence bundle"


def later():
    return datetime.now(UTC) + timedelta(days=400)


@pytest.fixture(autouse=True)
def old_bundle(project, bundle, monkeypatch):
    """Record two roots with different releases, and move the clock."""
    project.write({".lockwarden.hcl": pin(project.releases["old"])})
    project.write({"other/main.tf": require_widget(), f"other/{LOCK_FILE}": project.render("new")})
    project.commit()
    for release in ("old", "new"):
        for platform in PLATFORMS:
            project.copy_package(release, project.directory.with_name("providers"), platform)
    record(project, bundle, "-r")
    monkeypatch.setattr(process_runtime, "get_utc_now", later)


@pytest.mark.parametrize("is_signed", [True, False])
def test_old_bundle_is_one_problem_that_leaves_the_check_incomplete(project, bundle, is_signed):
    if not is_signed:
        bundle.with_suffix(".tar.sig").unlink()
    replay(project, bundle, "-r", MIRROR, expected=0)
    replay(project, bundle, "-r", MIRROR, "--evidence-max-age=401", expected=0)
    output = replay(project, bundle, "-r", MIRROR, LIMIT, expected=3).out
    assert list_codes(output) == ["evidence-too-old", "evidence-unsigned"]
    assert "only if the policy pins" not in output
    assert "no provider can pass" in output


@pytest.mark.parametrize("is_pinned", [True, False])
def test_every_hint_asks_for_a_new_bundle(project, bundle, is_pinned):
    policy = render_rule("require", "min_age_days = 1")
    if is_pinned:
        policy += pin(project.releases["old"])
    project.write({".lockwarden.hcl": policy})
    assert set(list_hints(replay(project, bundle, LIMIT, expected=3).out)) == {RENEW}


def test_finding_still_fails(project, bundle):
    project.lock_file.write_text(project.render("old", PLANTED_ZH))
    assert "evidence-too-old" in list_codes(replay(project, bundle, MIRROR, LIMIT, expected=1).out)


def test_every_report_is_incomplete(project, bundle):
    def report(name):
        return replay(project, bundle, "-r", MIRROR, LIMIT, f"--format={name}", expected=3)

    assert {file["answer"] for file in report("json").report["lock_files"]} == {"Not everything was checked"}
    (run,) = json.loads(report("sarif").out)["runs"]
    assert [result["ruleId"] for result in run["results"]].count("evidence-too-old") == 1
    assert not run["invocations"][0]["executionSuccessful"]
    assert report("junit").out.count("<skipped") == 3  # The two entries, and their cause.
    assert "Incomplete" in report("markdown").out


def test_tui_is_incomplete(project, bundle):
    mirror = str(project.directory.with_name("providers"))
    raw_options = RawOptions(evidence=str(bundle), evidence_max_age=30, source=(mirror,))
    options = parse_audit_options(raw_options, directory=project.directory, current=Platform.parse("linux_amd64"))
    runtime = Runtime(environ=project.lockwarden.environment, now=later, cache_dir=None)
    _, options, runtime = apply_evidence(raw_options, options, runtime)
    run = ReviewRun(
        paths=(project.directory,),
        recursive=True,
        runtime_for=None,
        options=options,
        runtime=runtime,
        appearance=Appearance(),
        settings=UserSettings(),
    )

    async def read_result(d):
        assert "Incomplete" in d.text
        assert "create a new evidence bundle" in d.detail
        await d.press("q")

    assert drive(LockwardenApp(run.build_setup()), read_result, size=(80, 24)) == 3
