"""Four providers behind one mirror, for a year. The product writes every approval, and the real `init` judges."""

import shutil
import subprocess
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from tempfile import mkdtemp

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.mirrors.company import (
    HOST,
    IN_HOUSE,
    NETWORK,
    NEW,
    NEWEST,
    OCI,
    OLD,
    PACKED,
    POLICY,
    PROVIDERS,
    ROOTS,
    Company,
    build_oci_site,
    find_codes,
    list_problems,
    render_declaration,
)
from end_to_end.support.repositories.fix_project import list_commands, render_rule
from end_to_end.support.tui.company_review import choose_latest, give_reason, open_review
from end_to_end.support.tui.hint_following import approve, confirm
from servers.terraform import Workspace, render_mirror_config, require_terraform

from lockwarden.demo.mirrors import MirroredRelease, write_packed
from lockwarden.demo.world import World


@dataclass
class Year:
    company: Company
    scratch: Path
    is_signed: bool

    def run(self):
        self.adopt()
        self.upgrade_dev(NEW)
        self.promote_despite_swap()
        self.upgrade_dev(NEWEST, until=datetime.now(UTC).date() + timedelta(days=10))
        self.repair_bump()
        self.renew()

    def init(self, root, *, expected=0):
        """Install from the company's mirror, and then from a copy that has the Mac packages in place of Linux's."""
        environment = self.company.project.lockwarden.environment
        self._init(root, environment, expected)
        if self.company.layout == OCI:
            self._init_mac_from_oci(root, expected)
            return
        mac = Path(mkdtemp(dir=self.scratch))
        copies = [
            MirroredRelease(address=f"{HOST}/{name}", version=version, packages={LINUX: packages[DARWIN]})
            for (name, version), packages in self.company.mirrored.items()
        ]
        write_packed(mac / "mirror", copies)
        (mac / "cli.tfrc").write_text(render_mirror_config("filesystem_mirror", str(mac / "mirror")))
        self._init(root, {**environment, "TF_CLI_CONFIG_FILE": str(mac / "cli.tfrc")}, expected)

    def _init_mac_from_oci(self, root, expected):
        company = self.company
        site = build_oci_site({release: {LINUX: packages[DARWIN]} for release, packages in company.mirrored.items()})
        company.serve_world(World.from_sites([site]))
        self._init(root, company.project.lockwarden.environment, expected)
        company.serve_world(company.world)

    def _init(self, root, environment, expected):
        copy = shutil.copytree(self.company.project.directory / root, Path(mkdtemp(dir=self.scratch), root))
        workspace = Workspace(folder=copy, program=require_terraform(self.company.client), environment=environment)
        output = workspace.run("init", "-lockfile=readonly", expected=expected)
        assert expected == 0 or "checksum" in output

    def sign(self):
        if self.is_signed:
            self.company.run_text("approve-sign", "--yes", "--key", str(self.scratch / "key"))

    def merge_rules(self):
        """Merge the policy and the approvals in a pull request of their own."""
        self.company.git("add", ".lockwarden*")
        self.company.git("commit", "-m", "Approve")
        patch = self.scratch / "lock-files.patch"
        patch.write_text(self.company.git("diff"))
        self.company.git("checkout", ".")
        self.company.run_ci()
        self.company.git("update-ref", "refs/remotes/origin/main", "HEAD")
        self.company.git("apply", str(patch))

    def merge(self):
        self.company.run_ci()
        for root in ROOTS:
            self.init(root)
        self.company.merge()

    def merge_with_approvals(self):
        if not self.is_signed:
            self.merge_rules()
        self.merge()

    def follow_hint(self, result):
        hints = " ".join(problem.get("hint") or "" for problem in list_problems(result))
        self.company.run(*next(command for command in list_commands(hints) if command[0] == "fix"))

    def adopt(self):
        company = self.company
        for root in ROOTS:
            company.lock(root, OLD, as_bot=True)
        company.merge()
        self.init("dev", expected=1)

        async def scenario(d):
            await d.press("C")
            await d.settle()
            if company.layout == PACKED:
                await d.press("p")
            await approve(d, "A")

        company.run_text(
            "init", "-r", "--write", "--with-origin", "--platform", LINUX, "--platform", DARWIN, expected=1
        )
        if self.is_signed:
            self._require_signatures()
        company.merge()
        open_review(company, scenario)
        self.sign()
        self.merge_rules()
        self.merge()

    def _require_signatures(self):
        key = self.scratch / "key"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        fingerprint = subprocess.check_output(["ssh-keygen", "-l", "-f", key], text=True).split()[1]
        with (self.company.project.directory / POLICY).open("a") as policy:
            policy.write(render_rule(f'signing_key "{fingerprint}"', 'scheme = "sshsig"'))
            policy.write("approvals {\n  signed = true\n}\n")

    def upgrade_dev(self, version, until=None):
        self.company.publish(version)
        for name in PROVIDERS:

            async def scenario(d, name=name):
                await choose_latest(d, name)
                await give_reason(d, "A", until=until)
                await confirm(d)

            open_review(self.company, scenario, "dev")
            self.sign()
        assert self.company.project.read_lock("dev").count(f'"{version}"') == len(PROVIDERS)
        if not self.is_signed:
            self.company.run_ci(expected=1)
        self.merge_with_approvals()

    def promote_despite_swap(self):
        company = self.company
        for platform in (LINUX, DARWIN):
            company.swap(IN_HOUSE, NEW, platform)
        self.init("dev", expected=1)
        company.run("check", "dev", "--base=origin/main", expected=1)

        company.run("upgrade", "--all", "prod", expected=1)
        assert company.project.read_lock("prod").count(f'"{OLD}"') == 1
        self.init("prod")

        async def accept_rebuild(d):
            await choose_latest(d, IN_HOUSE)
            await d.press("A")
            assert not d.screen.compared.selection
            await approve(d, "space", "down", "space")

        open_review(company, accept_rebuild, "prod")
        self.sign()
        self.follow_hint(company.run("check", "dev", expected=1))
        self.merge_with_approvals()

    def repair_bump(self):
        self.company.lock("prod", NEWEST, as_bot=True)
        self.company.project.commit()
        self.init("prod", expected=1)
        self.follow_hint(self.company.run_ci(expected=1))
        self.merge()

    def renew(self):
        company = self.company
        assert "approval-expiring" in find_codes(company.run("check", "--base=origin/main"), "warning")

        async def scenario(d):
            await d.press("C")
            await approve(d, "A")

        open_review(company, scenario)
        self.sign()
        assert not company.git("diff", *ROOTS)
        self.merge()
        assert "approval-expiring" not in find_codes(company.run("check", "--base=origin/main"), "warning")
        assert len(company.run_text("check").out.splitlines()) <= 24


# The year behind an OCI mirror has unsigned approvals too.
@pytest.mark.parametrize(
    ("layout", "is_signed"), [(PACKED, True), pytest.param(NETWORK, False, marks=pytest.mark.thorough)]
)
def test_approvals_keep_working_for_a_year(company, tmp_path, layout, is_signed):
    require_terraform()
    company.start(*PROVIDERS, layout=layout)
    Year(company, tmp_path, is_signed).run()


def test_year_behind_an_oci_mirror_needs_no_trust_and_admits_no_stranger(tofu_company, key_maker, tmp_path):
    require_terraform("tofu")
    company = tofu_company
    company.project.write({POLICY: render_declaration()})
    company.start(*PROVIDERS, layout=OCI)
    company.let_stranger_publish(key_maker, OLD, NEW, "9.0.0")

    Year(company, tmp_path, is_signed=False).run()

    assert not company.list_leaks()
    assert "trusted" not in (company.project.directory / POLICY).read_text()
    theirs = [package.zh for release in company.strangers for package in release.packages.values()]
    assert not any(zh in company.git("log", "--patch") for zh in theirs)
