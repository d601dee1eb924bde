"""TUI workflows in a real Git repository with policy and approvals files."""

import os
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.reading import SECOND_READER, read
from fakes.audit_runner import AUTO, LINUX, SOURCES, PreparedAudit, parse_source, reject_catalog_request
from fakes.driver import Driver, drive
from fakes.git_commands import git
from fakes.loading import load_from_disk
from fakes.lock_files import MADE_UP
from fakes.other_roots import EmptyRepository
from fakes.pull_request import ANVIL, BUILDS, GAUGE, KILN, POLICY, base, changed, earlier
from msgspec.structs import replace

from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file
from lockwarden.core.workspace.project_store import ProjectStore
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.ports import ReviewSetup

NOW = datetime(2026, 6, 1, 12, tzinfo=UTC)


def create_repository(root: Path) -> Path:
    """Commit the base and changed lock files in turn, and return the lock file's path."""
    lock_file = root / "infra" / ".terraform.lock.hcl"
    lock_file.parent.mkdir()
    (root / ".lockwarden.hcl").write_bytes(POLICY)
    git(root, "init", "--quiet", "--initial-branch=main")
    git(root, "config", "user.name", "Ada Example")
    git(root, "config", "user.email", "ada@example.test")
    for data, message in ((base().data, "Pin the providers"), (changed().data, "Bump providers")):
        lock_file.write_bytes(data)
        git(root, "add", "--all")
        git(root, "commit", "--quiet", "--message", message)
    return lock_file


def make_finder(lock_file: Path) -> ContextFinder:
    environ = {"PATH": os.environ["PATH"], "HOME": str(lock_file.parent.parent)}
    return ContextFinder(environ=environ, directory=lock_file.parent, now=lambda: NOW, second_reader=SECOND_READER)


def make_app(lock_file: Path) -> LockwardenApp:
    """Return an app that uses real files and canned source results."""
    setup = ReviewSetup(
        repository=EmptyRepository(),
        paths=(lock_file,),
        load=load_from_disk(lock_file, now=NOW, HOME=str(lock_file.parent.parent)),
        save=save_lock_file,
        audit=PreparedAudit(changed().audits, earlier=earlier()),
        sources=SOURCES,
        platforms=AUTO,
        settings_for=lambda lock: ClientSettings(client=lock.client),
        parse_source=parse_source,
        list_repositories=reject_catalog_request,
        store=ProjectStore(make_finder(lock_file)),
        current_platform=LINUX,
        now=lambda: NOW,
        reaction_seconds=0,
        second_reader=SECOND_READER,
    )
    app = LockwardenApp(setup)
    app.animation_level = "none"
    return app


def test_approval_applies_once_committed_to_base(tmp_path: Path) -> None:
    lock_file = create_repository(tmp_path)
    record = tmp_path / ".lockwarden" / "approvals.hcl"

    async def scenario(d: Driver) -> None:
        assert not d.review.context.has_base
        await d.press("b")
        await d.settle()
        assert "Bump providers" in d.text
        await d.press("tab")
        await d.fill("HEAD~1")
        await d.press("enter")
        await d.settle()
        assert "since HEAD~1" in d.lines[0]
        assert any(row.moved == "removed" for row in d.review.get_provider(GAUGE.address).rows)
        await d.select_hash(ANVIL.address)
        assert d.row.hash == MADE_UP
        await d.press("R")
        await d.settle()
        await d.fill("ours")
        await d.press("enter")
        await d.reach(FileDiffScreen)
        assert not record.exists()
        await d.press("right", "enter")
        await d.settle()
        text = record.read_text()
        assert f'hashes  = ["{MADE_UP.text}"]' in text
        assert 'by      = "Ada Example <ada@example.test>"' in text
        assert d.review.get_provider(ANVIL.address).approved_count == 0
        await d.select(ANVIL.address)
        await d.press("i")
        await d.until_shown("this change adds the approvals file .lockwarden/approvals.hcl")

    drive(make_app(lock_file), scenario, size=(120, 50))
    git(tmp_path, "add", "--all")
    git(tmp_path, "commit", "--quiet", "--message", "Approve")

    context = make_finder(lock_file).with_base("HEAD").load_context(read(lock_file))
    anvil = changed().lock_file().provider(ANVIL.address)
    assert anvil is not None
    assert not context.problems, "the record is as it was at HEAD"
    assert context.find_approval(anvil, MADE_UP, frozenset()) is not None


def test_trust_key_writes_policy_and_detects_concurrent_edit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lock_file = create_repository(tmp_path)
    policy = tmp_path / ".lockwarden.hcl"
    # From elsewhere, the title has the absolute path, which may not fit.
    monkeypatch.chdir(tmp_path)

    async def scenario(d: Driver) -> None:
        await d.select(ANVIL.address)
        await d.press("K", "t", "tab", "right", "enter")
        await d.reach(FileDiffScreen)
        assert policy.name in d.prose.split()
        await d.press("right", "enter")
        await d.settle()
        written = policy.read_bytes()
        assert written.startswith(POLICY)
        assert f'signing_key "{BUILDS}"'.encode() in written
        assert d.review.context.policy.keys_for(ANVIL.address)
        # Another process edits the policy while the next diff is open.
        await d.select(KILN.address)
        await d.press("t", "tab", "right", "enter")
        await d.reach(FileDiffScreen)
        policy.write_bytes(POLICY)
        await d.press("right", "enter")
        await d.settle()
        assert "has changed since Lockwarden read it" in d.prose
        assert policy.read_bytes() == POLICY

    drive(make_app(lock_file), scenario, size=(100, 36))


def test_base_revision_determines_client(tmp_path: Path) -> None:
    lock_file = create_repository(tmp_path)
    lock_file.write_bytes(lock_file.read_bytes().replace(b'"tofu init"', b'"terraform init"'))

    async def scenario(d: Driver) -> None:
        assert d.review.lock_file.client is Client.TERRAFORM
        await d.press("b")
        await d.settle()
        await d.press("tab")
        await d.fill("HEAD")
        await d.press("enter")
        await d.settle()
        assert d.review.lock_file.client is Client.OPENTOFU
        assert d.review.settings.client is Client.OPENTOFU
        await d.press("i")
        await d.until_shown("header now names Terraform. At ")

    drive(make_app(lock_file), scenario)


def test_base_picker_reports_missing_repository(tmp_path: Path) -> None:
    lock_file = tmp_path / ".terraform.lock.hcl"
    lock_file.write_bytes(changed().data)

    async def scenario(d: Driver) -> None:
        await d.press("b")
        await d.settle()
        assert "not in a Git repository" in d.prose

    drive(make_app(lock_file), scenario, size=(80, 24))


def test_hashes_of_another_version_are_reported_with_and_without_base(tmp_path: Path) -> None:
    lock_file = create_repository(tmp_path)
    sibling = tmp_path / "beside" / lock_file.name
    sibling.parent.mkdir()
    version = f'"{GAUGE.version}"'.encode()
    sibling.write_bytes(changed().data.replace(version, b'"99.0.0"'))
    app = make_app(lock_file)
    app.setup = replace(app.setup, paths=(sibling, lock_file), load=load_from_disk(sibling, lock_file, now=NOW))
    app = LockwardenApp(replace(app.setup, audit=PreparedAudit(())))
    app.animation_level = "none"

    async def scenario(d: Driver) -> None:
        await d.settle()
        await d.select(GAUGE.address, sibling)
        ambiguous = f"this hash also appears under version {GAUGE.version}, as locked in {lock_file} "
        ambiguous += "(a package hash cannot belong to two versions)"
        for revision, expected in (
            ("", ambiguous),
            ("HEAD", f"this hash belongs to version {GAUGE.version}, as locked in the Git history of HEAD"),
        ):
            assert d.review.context.without_view().has_base is bool(revision)
            provider = d.review.get_provider(GAUGE.address)
            assert "hashes-of-another-version" in {problem.code for problem in provider.problems}
            assert expected in {str(row.reasons[0]) for row in provider.rows}
            await d.press("b", "tab")
            await d.fill("HEAD")
            await d.press("enter")
            await d.settle()

    drive(app, scenario)
