"""`organisation` judges each repository by its own rules and by `--policy`, and reports only what is true for it."""

import html
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

import pytest
from builders.versioned_releases import render_entry, render_header
from end_to_end.support.mirrors.own_builds import OWN
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    REMOTE_MODULE,
    Project,
    drop_zh,
    list_codes,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.organisations import LOCK, Clones
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, POLICY, render_ban
from end_to_end.support.repositories.trust_setups import (
    REVOKED,
    REVOKED_OTHER,
    UNRELATED_BAN,
    build_trust_setups,
    render_key_ban,
)
from servers.installed import CommandResult

OTHER_RULE = render_rule("require", "lock_file = true")


@dataclass
class Organisation:
    project: Project
    clones: Clones

    def add(self, *setups: str) -> None:
        """Add a repository for each of these names of `build_trust_setups`."""
        for name in setups:
            trust = build_trust_setups(self.project)[name]
            self.add_root(name, *trust.own_hashes, files=trust.files)

    def add_root(self, name: str, *hashes: str, files: dict[str, str] | None = None) -> Path:
        root = {"main.tf": BACKEND + require_widget(), LOCK: self.project.render("old", *hashes)}
        return self.clones.make(name, root | (files or {}))

    def audit(self, *options: str, policy: str | None = None, expected: int) -> CommandResult:
        top = self.clones.folder.parent
        if policy is not None:
            (top / "central.hcl").write_text(policy)
            options += ("--policy=central.hcl",)
        arguments = ("organisation", "clones", "--platform=auto", *options)
        return self.project.lockwarden.run(*arguments, folder=top, expected=expected)


@pytest.fixture
def organisation(project: Project, tmp_path: Path) -> Organisation:
    project.publish("old", "new", "old for tofu", mirrored=[OWN])
    return Organisation(project, Clones(folder=tmp_path / "clones", environment=project.lockwarden.environment))


def list_file_problems(report: dict) -> dict[str, list[str]]:
    return {
        row["name"]: [problem["code"] for file in row["lock_files"] for problem in file["problems"]]
        for row in report["repositories"]
    }


def list_repositories(report: dict, code: str) -> list[list[str]]:
    """Return the repositories of each finding with this code."""
    findings = (finding for finding in report["findings"] if finding["code"] == code)
    return sorted([place["repository"] for place in finding["where"]] for finding in findings)


# Signed approvals


def test_policy_without_the_approver_neither_hides_nor_adds_a_problem(organisation: Organisation) -> None:
    expected = {
        "signed": [],
        "signer-unknown": ["approvals-signer-unknown"],
        "signer-revoked": ["approvals-signer-not-valid"],
        "signer-expired": ["approvals-signer-not-valid"],
        "edited-after-signing": ["approvals-signature-bad"],
        "signature-garbled": ["approvals-signature-unusable"],
    }
    organisation.add(*expected)
    for policy in (None, UNRELATED_BAN, OTHER_RULE):
        report = organisation.audit("--format=json", policy=policy, expected=1).report
        assert list_file_problems(report) == expected
        failed = {row["name"] for row in report["repositories"] if row["exit_code"]}
        assert failed == {"signer-revoked", "edited-after-signing", "signature-garbled"}

    (revoked,) = (row for row in report["repositories"] if row["name"] == "signer-revoked")
    assert "revoked" in revoked["lock_files"][0]["approvals"][0]["signature"]["state"]


def test_central_policy_can_revoke_an_approver(organisation: Organisation) -> None:
    organisation.add("signed")
    report = organisation.audit("--format=json", policy=REVOKED, expected=1).report
    assert list_file_problems(report) == {"signed": ["approvals-signer-not-valid"]}


def test_central_revocation_needs_only_a_signature_that_the_repository_trusts(organisation: Organisation) -> None:
    organisation.add("signed", "approved")
    report = organisation.audit("--format=json", policy=REVOKED_OTHER, expected=1).report
    assert list_file_problems(report) == {"signed": [], "approved": ["approvals-not-signed"]}
    assert [row["name"] for row in report["repositories"] if row["exit_code"]] == ["approved"]


# `--policy`


def test_ban_of_a_version_reaches_every_root_once(organisation: Organisation) -> None:
    organisation.add("denied-version", "no-rules", "signed-as-required", "trusted-mirror")
    nested = {"app/main.tf": BACKEND + require_widget("1.0.0"), f"app/{POLICY}": "", POLICY: UNRELATED_BAN}
    organisation.add_root("nested", files=nested)
    result = organisation.audit("--format=json", policy=render_ban("1.0.0"), expected=1)
    everyone = ["denied-version", "nested", "no-rules", "signed-as-required", "trusted-mirror"]
    assert list_repositories(result.report, "version-denied") == [everyone, ["nested"]]
    codes = {finding["code"] for finding in result.report["findings"] if finding["severity"] != "note"}
    assert codes == {"version-denied", "lock-file-missing", "other-bytes"}


def test_ban_of_a_version_sends_no_in_house_name_to_the_registry(organisation: Organisation) -> None:
    project = organisation.project
    trust = build_trust_setups(project)["in-house-and-trusted"]
    lock_file = render_header() + render_entry(project.releases[OWN], trust.own_hashes)
    organisation.add_root("tools", files=trust.files | {LOCK: lock_file})
    project.server.journal.clear()
    organisation.audit(policy=UNRELATED_BAN, expected=0)
    assert {request.headers["host"] for request in project.server.journal.requests} == {"mirror.example.test"}

    # The declaration must not hide the signer from a ban of the key.
    result = organisation.audit(policy=UNRELATED_BAN + render_key_ban(project), expected=1)
    assert "key-denied" in list_codes(result.out)


def test_any_other_rule_makes_the_file_a_second_policy(organisation: Organisation) -> None:
    organisation.add("trusted-mirror")
    assert "unexplained" in list_codes(organisation.audit(policy=UNRELATED_BAN + OTHER_RULE, expected=1).out)


def test_unread_root_names_a_ban_of_each_file(organisation: Organisation) -> None:
    files = {"new/main.tf": BACKEND + require_widget() + REMOTE_MODULE, POLICY: UNRELATED_BAN.replace("thing", "tool")}
    organisation.add_root("network", files=files)
    findings = organisation.audit("--format=json", policy=UNRELATED_BAN, expected=0).report["findings"]
    messages = [finding["message"] for finding in findings if finding["code"] == "denial-unchecked"]
    assert sorted(re.search(r"\S+\.hcl", message)[0] for message in messages) == [POLICY, "central.hcl"]


# Findings that repositories share


def read_text_findings(text: str) -> list[tuple[str, set[str]]]:
    """Return the text of each finding, and its repositories."""
    blocks = (block for block in text.split("\n\n") if re.match(r"(?:error|warning|note)\[", block))
    return [(block, set(re.search(r"found in \d+ \w+: (.*)", block)[1].split(", "))) for block in blocks]


def read_html_findings(page: str) -> list[tuple[str, set[str]]]:
    table = page.partition('id="findings"')[2].partition("</table>")[0]
    rows = table.partition("<tbody")[2].split("<tr")[1:]
    return [(row, {re.sub("<.*?>", "", link) for link in re.findall(r'<a href="#.*?>(.*?)</a>', row)}) for row in rows]


@pytest.mark.parametrize("order", [1, -1])
def test_approval_is_shown_only_for_its_own_repository(organisation: Organisation, order: int) -> None:
    names = ["approved", "approved-by-grace", "signed", "approval-expired", "untrusted-mirror"][::order]
    organisation.add(*names)
    reports = ("--report=html:report.html", "--report=text:report.txt", "--format=json")
    arguments = ("organisation", *names, "--platform=auto", *reports)
    report = organisation.project.lockwarden.run(*arguments, folder=organisation.clones.folder, expected=1).report

    in_text = read_text_findings((organisation.clones.folder / "report.txt").read_text())
    in_html = read_html_findings(html.unescape((organisation.clones.folder / "report.html").read_text()))
    in_json = [(str(item), {place["repository"] for place in item["where"]}) for item in report["findings"]]
    for findings in (in_text, in_html, in_json):
        for words, expected in (
            ("approved by Ada", {"approved", "signed"}),
            ("approved by Grace", {"approved-by-grace"}),
            ("is signed by SHA256", {"signed"}),
            ("approval by Ada expired", {"approval-expired"}),
        ):
            assert {name for text, named in findings if words in text for name in named} == expected, words
    errors = [named for text, named in in_text if text.startswith("error[unexplained]")]
    assert sorted(map(sorted, errors)) == [["approval-expired"], ["untrusted-mirror"]]


def test_each_repository_is_told_its_own_pin_and_its_own_syntax_error(organisation: Organisation) -> None:
    organisation.add("pin-of-another-key", "pin-of-a-third-key")
    organisation.add_root("one", files={"first.tf": "terraform {\n required_providers {"})
    organisation.add_root("two", files={"second.tf": "terraform {\n required_providers {"})
    findings = read_text_findings(organisation.audit(expected=1).out)
    for words, name in (("C" * 40, "pin-of-a-third-key"), ("in first.tf", "one"), ("in second.tf", "two")):
        assert [named for text, named in findings if words in text] == [{name}]


def test_key_rotation_is_one_finding_wherever_the_pins_are(organisation: Organisation) -> None:
    pin = build_trust_setups(organisation.project)["pin-of-another-key"].files[POLICY]
    for name, policy in (("one", pin), ("two", "\n" + pin)):
        organisation.add_root(name, files={POLICY: policy})
    ((text, named),) = read_text_findings(organisation.audit(expected=1).out)
    assert named == {"one", "two"}
    assert f"the policy ({POLICY}) pins" in text
    assert text.count(LOCK) == text.count(f"{LOCK}:")

    # The central policy pins the right key, so it must not appear as the one that rejects it.
    central = build_trust_setups(organisation.project)["pin"].files[POLICY]
    findings = read_text_findings(organisation.audit(policy=central, expected=1).out)
    assert findings
    assert not any("(central.hcl" in text for text, _ in findings)


def test_constraint_of_a_shared_module_is_one_finding_with_every_lock_file(organisation: Organisation) -> None:
    files = {"module/main.tf": require_widget("1.1.0")}
    for root in ("dev", "prod"):
        files[f"{root}/main.tf"] = BACKEND + 'module "app" {\n  source = "../module"\n}\n'
        files[f"{root}/{LOCK}"] = organisation.project.render("old")
    directory = organisation.clones.make("network", files)
    ((text, _),) = read_text_findings(organisation.audit(expected=1).out)
    message, _, notes = text.partition("\n")
    assert LOCK not in message
    assert all(path in notes for path in ("module/main.tf", f"dev/{LOCK}", f"prod/{LOCK}"))

    # The message can name a single lock file itself.
    organisation.clones.git("rm", "-r", "prod", folder=directory)
    organisation.clones.git("commit", "--message=Remove a root", folder=directory)
    ((text, _),) = read_text_findings(organisation.audit(expected=1).out)
    message, _, notes = text.partition("\n")
    assert f"dev/{LOCK}" in message
    assert LOCK not in notes


@pytest.mark.parametrize("shares_constraint", [False, True])
def test_ban_is_one_finding_for_the_roots_without_a_lock_file(
    organisation: Organisation, shares_constraint: bool
) -> None:
    files = {LOCK: organisation.project.render("old"), "main.tf": BACKEND + require_widget()}
    configuration = require_widget("1.1.0")
    if shares_constraint:
        files["module/main.tf"] = configuration
        configuration = 'module "app" {\n  source = "../module"\n}\n'
    for root in ("dev", "prod"):
        files[f"{root}/main.tf"] = BACKEND + configuration
    organisation.clones.make("network", files)

    findings = read_text_findings(organisation.audit(policy=render_ban("1.1.0"), expected=1).out)
    (text,) = (text for text, _ in findings if "[version-denied]" in text)
    notes, _, hint = text.partition("help:")
    assert "dev/main.tf" in notes
    assert "prod/main.tf" in notes
    # The hint must not send one root to another root's constraint.
    assert "dev/main.tf" not in hint
    assert ("module/main.tf" in hint) is shares_constraint
    page = organisation.audit("--format=html", policy=render_ban("1.1.0"), expected=1).out
    assert ("change this constraint" in page) is shares_constraint


def test_json_splits_an_approval_only_by_the_values_that_it_shows(organisation: Organisation) -> None:
    trust = build_trust_setups(organisation.project)["approved"]
    record = trust.files[APPROVALS]
    with_more_hashes = record.replace('"h1:', f'"{PLANTED_ZH}", "h1:', 1)
    assert with_more_hashes != record
    for name, text in (("one", record), ("two", with_more_hashes), ("lower", "\n" + record)):
        organisation.add_root(name, *trust.own_hashes, files=trust.files | {APPROVALS: text})
    report = organisation.audit("--format=json", expected=0).report
    assert {tuple(names) for names in list_repositories(report, "unexplained")} == {("lower",), ("one", "two")}


def test_replaced_release_gets_the_hint_of_check(organisation: Organisation) -> None:
    directory = organisation.add_root("network")
    organisation.audit(expected=0)
    organisation.project.publish("all replaced", "new")
    audited = list_hints(organisation.audit("--fresh", expected=1).out)
    checked = organisation.project.lockwarden.run("check", "--platform=auto", folder=directory, expected=1)
    # Only `check` completes a command with the options of its run.
    (advice,) = {hint.partition("`")[0] for hint in audited}
    assert any(hint.startswith(advice) for hint in list_hints(checked.out))


# Sources and limits


def test_opentofu_root_with_terraforms_header_uses_tofurc(organisation: Organisation) -> None:
    project = organisation.project
    project.publish(mirrored=["old for tofu"])
    directory = organisation.add_root("network", files={LOCK: drop_zh(project.render("old for tofu"))})
    configuration = f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR_URL}"\n  }}\n}}\n'
    (Path(project.lockwarden.environment["HOME"]) / ".tofurc").write_text(configuration)
    arguments = ("organisation", ".", "--platform=auto", "--format=json")
    report = project.lockwarden.run(*arguments, folder=directory, expected=0, TF_CLI_CONFIG_FILE="").report
    assert [source["location"] for source in report["sources"]] == [MIRROR_URL]


def test_skipped_submodule_is_a_limit_in_every_format(organisation: Organisation) -> None:
    organisation.add("no-rules")
    assert "limits" not in organisation.audit("--format=json", expected=0).report

    directory = organisation.add_root("outer")
    organisation.clones.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},live", folder=directory)
    organisation.clones.git("commit", "--message=Add a submodule", folder=directory)
    (limit,) = organisation.audit("--format=json", expected=0).report["limits"]
    assert limit == "The submodules of 1 repository were not checked (outer)"
    for output_format in ("text", "markdown", "html"):
        assert "submodules of 1 repository" in organisation.audit(f"--format={output_format}", expected=0).out


def test_more_repositories_make_no_more_requests(organisation: Organisation) -> None:
    setups = ("no-rules", "pin", "signed-as-required", "trusted-mirror")
    organisation.add(*setups)
    organisation.add_root("planted", PLANTED_ZH)
    journal, folder = organisation.project.server.journal, organisation.clones.folder

    def list_requests() -> list[str]:
        journal.clear()
        organisation.audit("--no-cache", policy=UNRELATED_BAN, expected=1)
        return sorted(request.path for request in journal.requests)

    few = list_requests()
    for name in (*setups, "planted"):
        for number in range(5):
            shutil.copytree(folder / name, folder / f"{name}-{number}")
    assert few
    assert list_requests() == few
