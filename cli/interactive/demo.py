"""`lockwarden demo`: review generated sample providers offline."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from lockwarden.cli.interactive.launch import ReviewOnScreen, run_app
from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import on_terminal, show
from lockwarden.cli.shared.user_settings import settings_here
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.audit.user_settings import UserSettings
from lockwarden.core.evidence.source_answers import DIRECT, SourceKind
from lockwarden.core.reports.model.findings import loudest_first, provider_findings
from lockwarden.core.reports.text.report import shown, text_report
from lockwarden.core.review.review import Review
from lockwarden.core.system.environment import clock, environment
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.lock_files import load
from lockwarden.demo.builder import DemoWorld, build
from lockwarden.demo.transport import WorldTransport

_TITLE = "demo: infra/.terraform.lock.hcl"
_HANDED_ON = ("PATH", "HOME", "XDG_CONFIG_HOME", "GIT_CONFIG_GLOBAL")
"""Needed to find gpg, git and the Git identity that is recorded in approvals."""
_LATENCY = 0.03
"""Response delay in seconds, which makes progress visible and interruptible."""


def demo(*, in_browser: bool = False, verbose: bool = False) -> int:
    """Build the demo in a temporary directory and review its lock file.

    `in_browser` is set by `lockwarden serve --demo`. Raises ToolError, or InputError for invalid settings.
    """
    settings = settings_here()
    with tempfile.TemporaryDirectory(prefix="lockwarden-demo-") as name:
        world = build(Path(name), now=clock())
        if in_browser or (on_terminal() and not verbose):
            return _on_screen(world, settings)
        return _printed(world, verbose=verbose)


def options_for(world: DemoWorld) -> AuditOptions:
    return AuditOptions(
        sources=(
            SourceSpec(kind=SourceKind.DIRECT, location=DIRECT),
            SourceSpec(kind=SourceKind.NETWORK_MIRROR, location=world.mirror_url),
        ),
        platforms=PlatformChoice(wanted=frozenset({current_platform()}), explain=True),
        keep_cache=False,
    )


def demo_runtime(world: DemoWorld, *, latency: float) -> Runtime:
    """Build a runtime with an in-memory network and a minimal environment."""
    environ = environment()
    return Runtime(
        environ={"PATH": os.defpath, **{name: environ[name] for name in _HANDED_ON if name in environ}},
        now=clock,
        cache_folder=world.folder / "cache",
        transport=WorldTransport(world.world, latency=latency),
    )


def _on_screen(world: DemoWorld, settings: UserSettings) -> int:
    runtime = demo_runtime(world, latency=_LATENCY)
    return run_app(
        ReviewOnScreen(
            paths=(world.lock_file,), options=options_for(world), runtime=runtime, title=_TITLE, settings=settings
        )
    )


def _printed(world: DemoWorld, *, verbose: bool) -> int:
    runtime = demo_runtime(world, latency=0.0)
    loaded = replace(load(str(world.lock_file), runtime.second_reader), path=_TITLE)
    result = run_audits([loaded], options_for(world), runtime)
    if verbose:
        show(text_report(result, every_hash=True))
        show("\n")
    show(shown(_summarize(world, result.reviews[0])))
    show(
        f"\nExit code {int(result.exit_code)}: findings are expected, because the demo contains deliberate problems.\n"
    )
    return int(result.exit_code)


def _summarize(world: DemoWorld, review: Review) -> Iterator[str]:
    """Describe each scenario next to the audit's actual results, worst first."""
    scenarios = {scenario.address: scenario for scenario in world.stories}
    yield f"Lockwarden demo: {len(scenarios)} sample providers, checked against simulated registries and a mirror."
    for provider in loudest_first(review):
        scenario = scenarios[str(provider.address)]
        findings = [finding for finding in provider_findings(provider) if finding.severity is not Severity.NOTE]
        glyph = "✓" if not findings else "✗" if findings[0].severity is Severity.ERROR else "▲"
        counts = ", ".join(f"{count} {verdict}" for verdict, count in provider.counts.items() if count)
        yield ""
        yield f"{glyph} {provider.address.namespace}/{provider.address.type} {provider.entry.version}: {scenario.title}"
        yield f"    {scenario.tells}"
        yield from dict.fromkeys(f"    {finding.severity}[{finding.code}]: {finding.name}" for finding in findings)
        yield f"    hashes: {counts}"
    yield from (
        "",
        "Next steps",
        "  lockwarden demo              Explore these results in the TUI (needs a terminal)",
        "  lockwarden demo -v           Print the full report",
        "  lockwarden explain disowned  Look up a problem code",
        "  lockwarden check             Check your own lock file",
    )
