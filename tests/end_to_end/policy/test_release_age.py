"""`min_age_days` in `check` and `fix`, with the dates that the two public registries serve."""

import dataclasses
import subprocess
from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import make_key, make_release
from end_to_end.support.registries.release_dates import V2_PATH, format_date, publish, serve_dates, write_policy
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    LOCK_FILE,
    MIRROR_URL,
    PLANTED_ZH,
    UPGRADE,
    Project,
    list_codes,
    render_rule,
    require_widget,
)

from lockwarden.demo.releases import sign_release
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

NOW = datetime.now(UTC)


def exempt(version: str) -> str:
    return f'min_age_exemptions = ["{ADDRESS}={version}"]'


def check(project: Project, *arguments: str, expected: int) -> tuple[list[str], str | None]:
    """Return the problem codes and the source of the date."""
    (provider,) = project.check("--format=json", *arguments, expected=expected).report["lock_files"][0]["providers"]
    codes = [problem["code"] for problem in provider["problems"] if problem["code"].startswith("release-")]
    return codes, provider.get("release_date", {}).get("source")


def count_date_queries(project: Project) -> int:
    return sum(request.path.startswith(V2_PATH) for request in project.server.journal.requests)


@pytest.fixture(scope="module")
def backdated(key_maker):
    key = make_key(key_maker, "backdater")
    release = make_release(key_maker, key, ADDRESS, "1.0.0")
    return sign_release(release, maker=key_maker, key=key, at=NOW - timedelta(days=25))


class TestCheck:
    def test_dates_are_queried_only_for_the_rule(self, project: Project) -> None:
        publish(project, old=0)
        assert check(project, expected=0) == ([], None)
        assert count_date_queries(project) == 0

    @pytest.mark.parametrize(("age", "codes"), [(7.01, []), (6.99, ["release-too-new"]), (-1, ["release-too-new"])])
    def test_boundary(self, project: Project, age: float, codes: list[str]) -> None:
        write_policy(project)
        publish(project, old=age)
        assert check(project, expected=1 if codes else 0) == (codes, "registry")

    def test_backdated_signature_does_not_help(self, project: Project, backdated) -> None:
        project.releases["old"] = backdated
        project.lock_file.write_text(project.render("old"))
        write_policy(project)
        publish(project, old=f"{NOW - timedelta(days=1):%Y-%m-%dT%H:%M:%SZ}")
        output = project.check(expected=1).out
        assert list_codes(output) == ["release-too-new"]
        assert f"{NOW + timedelta(days=6):%Y-%m-%d}" in output

    @pytest.mark.parametrize(
        "response", [Response.from_status(404), Response.from_status(403), Response.from_bytes(b"<html>")]
    )
    def test_failing_query_is_incomplete_although_the_signature_is_old(self, project: Project, response) -> None:
        write_policy(project, days=1)
        serve_dates(project, response)
        assert check(project, expected=3) == (["release-age-unknown"], None)

    @pytest.mark.parametrize(
        "ages", [{"new": 30}, {"old": None}, {"old": "0001-01-01T00:00:00Z"}, {"old": "2020-01-01"}, {"old": "soon"}]
    )
    def test_missing_or_invalid_date_is_incomplete(self, project: Project, ages) -> None:
        write_policy(project, days=1)
        publish(project, **ages)
        assert check(project, expected=3) == (["release-age-unknown"], None)

    def test_mirror_has_no_dates_until_the_origin_is_added(self, project: Project) -> None:
        write_policy(project)
        publish(project, old=30)
        assert check(project, f"--source={MIRROR_URL}", expected=3) == (["release-age-unknown"], None)
        assert check(project, f"--source={MIRROR_URL}", "--with-origin", expected=0) == ([], "registry")

    def test_unavailable_origin_is_incomplete(self, project: Project) -> None:
        write_policy(project)
        assert check(project, "--offline", expected=3) == (["release-age-unknown"], None)

    @pytest.mark.parametrize(
        ("discovered", "days", "is_signed", "expected", "source"),
        [
            (30, 7, True, 0, "registry"),
            (0, 1, True, 1, "registry"),
            (None, 1, True, 0, "signature"),
            (None, 7, True, 1, "signature"),
            (None, 1, False, 3, None),
        ],
    )
    def test_opentofu_registry(self, project: Project, discovered, days, is_signed, expected, source) -> None:
        release = project.releases["old for tofu"]  # Signed two days ago.
        project.releases["old for tofu"] = release if is_signed else dataclasses.replace(release, offered=())
        entry = release.build_version_entry() | ({} if discovered is None else {"discovered": format_date(discovered)})
        site = {release.versions_path: Response.from_json({"versions": [entry]})}
        project.publish("old for tofu", sites=[(release.host, site)])
        project.lock_file.write_text(project.render("old for tofu").replace("terraform init", "tofu init"))
        write_policy(project, days=days)
        assert check(project, expected=expected)[1] == source

    @pytest.mark.parametrize(("dated", "locked", "expected"), [("old", "new", 3), ("new", "old", 0)])
    def test_signature_does_not_date_a_release_after_a_dated_one(self, project: Project, dated, locked, expected):
        other, release = project.releases[f"{dated} for tofu"], project.releases[f"{locked} for tofu"]
        entries = [other.build_version_entry() | {"discovered": format_date(30)}, release.build_version_entry()]
        site = {release.versions_path: Response.from_json({"versions": entries})}
        project.publish("old for tofu", "new for tofu", sites=[(release.host, site)])
        project.lock_file.write_text(project.render(f"{locked} for tofu").replace("terraform init", "tofu init"))
        write_policy(project, days=1)
        assert check(project, expected=expected)[1] == (None if expected else "signature")

    @pytest.mark.parametrize(("version", "expected"), [("1.0.0", 0), ("1.1.0", 1)])
    def test_exemption_covers_one_version(self, project: Project, version: str, expected: int) -> None:
        write_policy(project, exempt(version))
        publish(project, old=1)
        check(project, expected=expected)

    def test_pull_request_cannot_exempt_its_own_release(self, project: Project) -> None:
        write_policy(project)
        project.commit()
        publish(project, old=30, new=1)
        project.lock_file.write_text(project.render("new"))
        write_policy(project, exempt("1.1.0"))
        assert check(project, "--base=HEAD", "--changed-only", expected=1)[0] == ["release-too-new"]
        project.commit()
        check(project, "--base=HEAD", expected=0)

    def test_bump_shows_the_signature_age_without_a_query(self, project: Project) -> None:
        project.commit()
        project.lock_file.write_text(project.render("new"))
        assert "signed 2 days ago" in project.check("--base=HEAD").out
        assert count_date_queries(project) == 0

    def test_bundle_is_incomplete_while_the_dates_are_unavailable(self, project: Project, tmp_path) -> None:
        serve_dates(project, Response(status=503))
        write_policy(project)
        assert "release date" in project.run("bundle", f"--output={tmp_path / 'evidence.tar'}", expected=3).err

    @pytest.mark.parametrize(("age", "has_rule", "expected"), [(30, True, 0), (1, True, 1), (30, False, 3)])
    def test_signed_bundle_carries_the_dates(self, project: Project, tmp_path, age, has_rule, expected) -> None:
        key, signers, bundle = tmp_path / "key", tmp_path / "signers", tmp_path / "evidence.tar"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        signers.write_text(f'a@example.test namespaces="evidence@lockwarden" {key.with_suffix(".pub").read_text()}')
        publish(project, old=age)
        if has_rule:
            write_policy(project)
        project.run("bundle", "--platform=auto", f"--output={bundle}", f"--sign-key={key}")
        project.publish()
        write_policy(project)
        check(project, f"--evidence={bundle}", f"--evidence-signers={signers}", expected=expected)
        assert check(project, f"--evidence={bundle}", expected=3) == (["release-age-unknown"], None)

    @pytest.mark.parametrize(
        "settings",
        [
            ("min_age_days = 0",),
            ("min_age_days = 100000",),
            ('min_age_days = "7"',),
            ("signed = true", exempt("1.0.0")),
            ("min_age_days = 7", exempt(">= 1.0")),
            ("min_age_days = 7", f'min_age_exemptions = ["{ADDRESS}"]'),
            ("min_age_days = 7", 'min_age_exemptions = ["acme/widget=1.0.0"]'),
            ("min_age_days = 7", 'min_age_exemptions = ["registry.terraform.io/acme/*=1.0.0"]'),
        ],
    )
    def test_invalid_rule(self, project: Project, settings) -> None:
        project.write({".lockwarden.hcl": render_rule("require", *settings)})
        assert ".lockwarden.hcl" in project.check(expected=2).err


class TestFix:
    @pytest.fixture(autouse=True)
    def _require_a_week(self, project: Project) -> None:
        write_policy(project)

    def test_upgrade_selects_the_newest_version_that_is_old_enough(self, project: Project) -> None:
        publish(project, old=90, new=8, newest=1)
        assert "skipped 2.0.0" in project.run("fix", *UPGRADE).out
        assert project.lock_file.read_text() == project.render("new")
        assert count_date_queries(project) == 1
        assert not any("2.0.0" in path for path in project.list_downloads())

    def test_bumped_constraint_does_not_defeat_the_waiting_period(self, project: Project) -> None:
        publish(project, old=90, new=8, newest=1)
        project.require(">= 1.1.0")
        project.assert_fixed(project.render("new", constraints=">= 1.1.0"))

    def test_upgrade_waits_if_nothing_newer_is_old_enough(self, project: Project) -> None:
        publish(project, old=90, new=2, newest=1)
        output = project.assert_unchanged(*UPGRADE, expected=0)
        assert "skipped 2.0.0, 1.1.0" in output
        assert "constraint" not in output

    def test_summary_counts_the_roots_that_wait(self, project: Project) -> None:
        publish(project, old=90, new=2, newest=1)
        project.write({"a/main.tf": require_widget(), f"a/{LOCK_FILE}": project.render("old")})
        assert "2 held by the minimum age" in project.run("fix", "-r", *UPGRADE).out

    def test_exempt_version_is_selected(self, project: Project) -> None:
        publish(project, old=90, new=2, newest=1)
        write_policy(project, exempt("1.1.0"))
        project.assert_fixed(project.render("new"), *UPGRADE)

    @pytest.mark.parametrize("arguments", [(), UPGRADE])
    def test_locked_version_that_is_too_new_is_repaired_but_not_downgraded(self, project: Project, arguments) -> None:
        publish(project, old=90, new=2, newest=1)
        project.lock_file.write_text(project.render("new", PLANTED_ZH))
        assert list_codes(project.run("fix", *arguments, expected=1).out) == ["release-too-new"]
        assert project.lock_file.read_text() == project.render("new")

    def test_age_never_causes_a_downgrade_but_a_constraint_can(self, project: Project) -> None:
        publish(project, old=90, new=30, newest=1)
        project.lock_file.write_text(project.render("new"))
        project.require("!= 1.1.0")
        assert "fix-refused" in list_codes(project.assert_unchanged())
        project.require("< 1.1.0")
        project.assert_fixed(project.render("old", constraints="< 1.1.0"))

    def test_requested_version_that_is_too_new_is_refused(self, project: Project) -> None:
        publish(project, old=90, new=2, newest=1)
        assert list_codes(project.assert_unchanged("--upgrade=widget=2.0.0")) == ["fix-refused"]

    def test_search_is_limited(self, project: Project, monkeypatch) -> None:
        monkeypatch.setattr("lockwarden.core.commands.repair_plans.versions.candidates.MAX_SKIPPED", 1)
        publish(project, old=90, new=2, newest=1)
        assert list_codes(project.assert_unchanged(*UPGRADE)) == ["fix-refused"]

    def test_unknown_age_selects_nothing(self, project: Project) -> None:
        publish(project, old=90, new=30)
        assert list_codes(project.assert_unchanged(*UPGRADE, expected=3)) == ["fix-incomplete"]

    def test_new_lock_file(self, project: Project) -> None:
        publish(project, old=90, new=8, newest=1)
        project.lock_file.unlink()
        project.run("fix", "--client=terraform")
        assert 'version = "1.1.0"' in project.lock_file.read_text()


def test_fix_steps_back_from_a_denied_version_whose_successor_is_too_new(project: Project) -> None:
    publish(project, old=90, new=60, newest=1)
    project.lock_file.write_text(project.render("new"))
    ban = 'deny {\n  providers = ["acme/widget"]\n  versions = "1.1.0"\n  reason = "Advisory"\n}\n'
    project.write({".lockwarden.hcl": render_rule("require", "min_age_days = 7") + ban})
    project.assert_fixed(project.render("old"))
