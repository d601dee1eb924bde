"""Run the manual's recipe for CI that reaches only a mirror, as written, through a company's changes."""

import shutil
from dataclasses import dataclass
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.ci.recipe_machine import Machine
from end_to_end.support.ci.recipe_table import PASTED, SCRIPT
from end_to_end.support.documentation.shell_blocks import find_shell_block
from end_to_end.support.mirrors.company import IN_HOUSE, NEW, OLD, PATCHED, REZIPPED, Company, build_package
from end_to_end.support.repositories.fix_project import MIRROR_URL, list_codes, render_rule
from servers.https import make_world_handler

from lockwarden.demo.world import Response

REQUIRE_BOTH = render_rule("require", f'platforms = ["{LINUX}", "{DARWIN}"]')


@dataclass
class Pipeline:
    company: Company
    machine: Machine

    def read_command(self, words: str) -> str:
        return find_shell_block("ci.md", words).text.replace("https://mirror.example.com/providers/", MIRROR_URL)

    def commit_bundle(self) -> None:
        self.company.serve()
        self.machine.prepare(self.read_command("lockwarden bundle"))
        self.company.project.commit()

    def check(self, expected: int, shell: str = SCRIPT, omit: str = "") -> list[str]:
        """Run CI without a cache, and return the codes of its errors and warnings."""
        self.company.serve()
        respond = make_world_handler(self.company.world)

        def respond_from_mirror(host: str, path: str, headers) -> Response:
            if host in MIRROR_URL:
                return respond(host, path, headers)
            return Response(status=403)

        self.company.project.server.serve(respond_from_mirror)
        result = self.machine.run(shell, [self.read_command("--evidence ").replace(omit, "")])
        assert result.returncode == expected, result.stdout
        assert all(request.host in MIRROR_URL for request in self.company.project.server.journal.requests)
        self.company.serve()
        return list_codes(result.stdout)

    def publish_unpatched(self, version: str) -> None:
        self.company.mirrored[PATCHED, version] = dict(self.company.public[PATCHED, version].packages)
        self.company.serve()


def start(company: Company, bundle: Path, tmp_path: Path, *names: str) -> Pipeline:
    company.adopt(*names, rules=REQUIRE_BOTH)
    machine = Machine(company.project, tmp_path / "machine")
    machine.directory = company.project.directory
    home = Path(machine.environment["HOME"])
    (home / ".ssh").mkdir(exist_ok=True)
    shutil.copy(bundle.with_name("id"), home / ".ssh/id_ed25519")
    shutil.copy(bundle.with_name("signers"), home / "signers")
    pipeline = Pipeline(company, machine)
    pipeline.commit_bundle()
    company.git("update-ref", "refs/remotes/origin/main", "HEAD")
    return pipeline


@pytest.fixture
def upgraded(company: Company, bundle: Path, tmp_path: Path) -> Pipeline:
    """A branch that moves one root to the publisher's next release, with its bundle."""
    pipeline = start(company, bundle, tmp_path, PATCHED)
    pipeline.publish_unpatched(NEW)
    company.run_text("upgrade", f"{PATCHED}={NEW}", "dev")
    assert "not-in-evidence" in pipeline.check(3)
    pipeline.commit_bundle()
    return pipeline


@pytest.mark.parametrize("shell", PASTED)
def test_upgrade_passes_and_its_signers_are_compared(upgraded: Pipeline, shell: str) -> None:
    assert "change-signer-un" not in upgraded.check(0, shell)


@pytest.mark.parametrize("platform", [LINUX, DARWIN])
def test_package_that_was_swapped_after_the_bundle_fails(upgraded: Pipeline, platform: str) -> None:
    upgraded.company.swap(PATCHED, NEW, platform)
    assert "other-bytes" in upgraded.check(1)


def test_version_that_the_mirror_has_lost_fails(upgraded: Pipeline) -> None:
    upgraded.company.mirrored[PATCHED, NEW] = {}
    assert "install-fails" in upgraded.check(1)


def test_package_that_the_mirror_has_lost_fails(upgraded: Pipeline) -> None:
    del upgraded.company.mirrored[PATCHED, NEW][DARWIN]
    assert "install-fails" in upgraded.check(1)


def test_scheduled_check_notices_a_swap_in_an_unchanged_root(upgraded: Pipeline) -> None:
    upgraded.company.swap(PATCHED, OLD, DARWIN)
    upgraded.check(0)
    assert "other-bytes" in upgraded.check(1, omit="--affected-only --base refs/remotes/origin/main")


def test_bundle_that_a_stranger_signed_does_not_pass(upgraded: Pipeline) -> None:
    upgraded.machine.prepare(
        'ssh-keygen -q -t ed25519 -N "" -f ~/stranger\n'
        "rm evidence.tar.sig\n"
        "ssh-keygen -Y sign -n evidence@lockwarden -f ~/stranger evidence.tar"
    )
    upgraded.check(3)


@pytest.mark.parametrize("name", [PATCHED, REZIPPED, IN_HOUSE])
def test_own_build_passes_once_it_is_approved(company: Company, bundle: Path, tmp_path: Path, name: str) -> None:
    pipeline = start(company, bundle, tmp_path, name)
    company.publish(NEW)
    company.approve(NEW)
    company.merge()
    company.run_text("upgrade", "--all", "dev")
    assert company.mirrored[name, NEW][LINUX].h1 in company.project.read_lock("dev")
    pipeline.commit_bundle()
    assert "install-fails" not in pipeline.check(0)

    company.swap(name, NEW, LINUX)
    pipeline.check(1)


def test_patched_build_without_an_approval_fails(company: Company, bundle: Path, tmp_path: Path) -> None:
    pipeline = start(company, bundle, tmp_path, PATCHED)
    approved = company.mirrored[PATCHED, OLD][LINUX]
    build = company.mirrored[PATCHED, OLD][LINUX] = build_package(PATCHED, OLD, LINUX, "second patch")
    company.project.write({f"dev/{LOCK_FILE}": company.project.read_lock("dev").replace(approved.h1, build.h1)})
    pipeline.commit_bundle()
    assert "unexplained" in pipeline.check(1)
