"""`lockwarden approve` writes the mirror review's records for local archives."""

from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.mirrors.company import (
    APPROVALS,
    HOST,
    IN_HOUSE,
    MAC_BUILD,
    NEW,
    OLD,
    PATCHED,
    POLICY,
    REZIPPED,
    ROOTS,
    build_package,
    render_declaration,
)
from end_to_end.support.repositories.fix_project import drop_zh, render_rule

from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

WITH_ORIGIN = render_rule("sources", "with_origin = true")


class Pipeline:
    def __init__(self, company, directory):
        self.company, self.directory = company, directory

    def start(self, name, policy=""):
        self.company.start(name)
        self.company.project.write({POLICY: policy})
        self.company.merge()

    def build(self, name, version=OLD):
        paths = []
        for platform, package in self.company.mirrored[name, version].items():
            paths.append(self.directory / f"terraform-provider-{name.partition('/')[2]}_{version}_{platform}.zip")
            paths[-1].write_bytes(package.archive)
        return paths

    def approve(self, name, *arguments, version=OLD, expected=0):
        """The mirror's packages stand in for the pipeline's archives, unless `arguments` has some."""
        if not any(str(argument).endswith(".zip") for argument in arguments):
            arguments = (*self.build(name, version), *arguments)
        before = self.read()
        result = self.company.run_text("approve", f"{name}={version}", "--reason=Ours", *arguments, expected=expected)
        assert expected == 0 or self.read() == before
        return result

    def read(self):
        path = self.company.project.directory / APPROVALS
        return path.read_bytes() if path.exists() else b""

    @property
    def records(self):
        return read_approvals(self.read(), path=APPROVALS).records


@pytest.fixture
def pipeline(company, tmp_path):
    (tmp_path / "dist").mkdir()
    return Pipeline(company, tmp_path / "dist")


def in_days(days):
    return datetime.now(UTC).date() + timedelta(days=days)


@pytest.mark.parametrize(
    ("name", "policy", "verdicts"),
    [
        (PATCHED, WITH_ORIGIN, {LINUX: "different", DARWIN: "different"}),
        (REZIPPED, WITH_ORIGIN, {LINUX: "repackaged", DARWIN: "repackaged"}),
        (MAC_BUILD, WITH_ORIGIN, {DARWIN: "mirror only"}),
        (IN_HOUSE, render_declaration(), {LINUX: "mirror only", DARWIN: "mirror only"}),
    ],
    ids=["patched", "rezipped", "mac build", "in-house"],
)
def test_approved_release_can_be_locked(pipeline, company, name, policy, verdicts):
    pipeline.start(name, policy)
    company.publish(NEW)
    pipeline.approve(name, version=NEW)
    assert company.git("status", "--porcelain").split() == ["??", ".lockwarden/"]
    assert {str(record.platform): record.verdict.text for record in pipeline.records} == verdicts
    for record in pipeline.records:
        assert set(map(str, record.hashes)) == set(company.mirrored[name, NEW][str(record.platform)].hashes)
        assert (record.by, record.reason, record.until) == ("Test <test@example.test>", "Ours", None)
    company.run("upgrade", name, "dev")
    assert not company.list_leaks()


def test_later_date_extends_a_valid_approval(pipeline):
    pipeline.start(PATCHED)
    for days in (100, 200, 200, 150):
        pipeline.approve(PATCHED, f"--until={in_days(days)}")
    pipeline.approve(PATCHED)
    assert [record.until for record in pipeline.records] == [in_days(100)] * 2 + [in_days(200)] * 2


def test_second_run_writes_only_a_renewal_or_another_build(pipeline, company):
    pipeline.start(PATCHED)
    for days in (5, 5, 4):
        pipeline.approve(PATCHED, f"--until={in_days(days)}")
        assert [record.until for record in pipeline.records] == [in_days(5)] * 2
    for _ in range(2):
        pipeline.approve(PATCHED)
        assert len(pipeline.records) == 4
    company.swap(PATCHED, OLD, LINUX)
    assert f"{APPROVALS} line" in pipeline.approve(PATCHED).out
    assert len(pipeline.records) == 5


def test_unusable_input_writes_nothing(pipeline, company):
    pipeline.start(PATCHED)
    linux, mac = pipeline.build(PATCHED)
    (pipeline.directory / "other").mkdir()
    misnamed = ["terraform-provider-widget_1.1.0_darwin_arm64.zip", "terraform-provider-gauge_1.0.0_darwin_arm64.zip"]
    for name in (*misnamed, "terraform-provider-widget_1.0.0.zip", f"other/{linux.name}"):
        (pipeline.directory / name).write_bytes(mac.read_bytes())
        assert name in pipeline.approve(PATCHED, linux, pipeline.directory / name, expected=2).err
    for option in ("--reason= ", f"--until={in_days(-2)}", "--until=soon"):
        pipeline.approve(PATCHED, option, expected=2)

    for content in (b"", linux.read_bytes()[:40], build_package(REZIPPED, OLD, DARWIN, "another provider").archive):
        mac.write_bytes(content)
        assert mac.name in pipeline.approve(PATCHED, linux, mac, expected=2).err
    mac.unlink()
    assert mac.name in pipeline.approve(PATCHED, linux, mac, expected=2).err
    company.project.write({f"prod/{LOCK_FILE}": "provider {"})
    pipeline.approve(PATCHED, linux, expected=2)


def test_denied_release_or_signer_is_refused(pipeline, company):
    pipeline.start(PATCHED)
    fingerprint = company.public[PATCHED, OLD].offered[0].fingerprint
    for setting in (f'versions = "{OLD}"', f'signing_key = "{fingerprint}"'):
        company.project.write({f"prod/{POLICY}": render_rule("deny", setting, 'reason = "Unsafe"')})
        assert "Unsafe" in pipeline.approve(PATCHED, expected=2).err


def test_outage_is_no_verdict(pipeline, company):
    pipeline.start(PATCHED)
    company.project.server.serve(lambda *_: Response(status=403))
    pipeline.approve(PATCHED, expected=3)


def test_undeclared_name_is_not_sent_from_behind_a_mirror(pipeline, company):
    pipeline.start(IN_HOUSE)
    pipeline.approve(IN_HOUSE, expected=2)
    assert not company.list_leaks()


def test_zh_of_opentofu_may_be_from_a_mirror(tofu_company, pipeline):
    pipeline.start(PATCHED)
    pipeline.approve(PATCHED, expected=2)


def test_earlier_comparison_shows_that_a_name_is_public(pipeline, company):
    pipeline.start(PATCHED)
    company.project.write({f"{root}/{LOCK_FILE}": drop_zh(company.project.read_lock(root)) for root in ROOTS})
    company.publish(NEW)
    pipeline.approve(PATCHED, version=NEW, expected=2)
    company.approve(OLD)
    pipeline.approve(PATCHED, version=NEW)


def test_provider_of_both_registries_needs_its_full_address(pipeline, company):
    pipeline.start(PATCHED)
    text = (
        company.project.read_lock("prod").replace(HOST, "registry.opentofu.org").replace("terraform init", "tofu init")
    )
    company.project.write({f"prod/{LOCK_FILE}": text})
    pipeline.approve(PATCHED, expected=2)
    pipeline.approve(f"{HOST}/{PATCHED}", *pipeline.build(PATCHED))
    assert {str(record.address) for record in pipeline.records} == {f"{HOST}/{PATCHED}"}
