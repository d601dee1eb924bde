"""Drive the TUI in the company's repository."""

from contextlib import chdir
from datetime import UTC, datetime
from pathlib import Path

from builders.versioned_releases import LINUX
from end_to_end.support.mirrors.company import APPROVALS, HOST
from fakes.driver import drive
from msgspec.structs import replace

from lockwarden.cli.interactive.review_setup import ReviewRun
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.client_configuration import ClientConfiguration
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.audit.settings.user_settings import UserSettings
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.demo.transport import WorldTransport
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.screens.approval import ApprovalScreen
from lockwarden.tui.screens.version_picker import VersionPickerScreen
from lockwarden.tui.state.ports import Appearance


def open_review(company, scenario, *roots, **flags):
    """The TUI reads the same CLI configuration and queries the same sources as the company's commands."""
    environment, directory = company.project.lockwarden.environment, company.project.directory
    with chdir(directory):
        runtime = Runtime(
            environ=environment,
            now=lambda: datetime.now(UTC),
            cache_dir=None,
            transport=WorldTransport(company.world),
            configured=ClientConfiguration.load(ClientEnvironment.from_process(environment)),
        )
        setup = ReviewRun(
            paths=tuple(map(Path, roots or ["."])),
            recursive=False,
            runtime_for=lambda _: runtime,
            options=parse_audit_options(RawOptions(**flags), directory=directory, current=Platform.parse(LINUX)),
            runtime=runtime,
            appearance=Appearance(),
            settings=UserSettings(),
        ).build_setup()
        return drive(LockwardenApp(replace(setup, reaction_seconds=0)), scenario, size=(80, 24))


def read_records(company):
    return read_approvals((company.project.directory / APPROVALS).read_bytes(), path=APPROVALS).records


async def select(d, name):
    await d.select(ProviderAddress.parse(f"{HOST}/{name}"))


async def choose_latest(d, name):
    await select(d, name)
    await d.press("u")
    await d.reach(VersionPickerScreen)
    await d.press("home", "enter")
    await d.reach(MirrorScreen)
    await d.settle()


async def give_reason(d, *keys, until=None):
    """Press the keys in the mirror review, and fill in the dialog for the selection."""
    await d.press(*keys, "a")
    await d.reach(ApprovalScreen)
    await d.fill("our own build")
    if until is not None:
        await d.press("tab")
        await d.fill(str(until))
    await d.press("enter")
