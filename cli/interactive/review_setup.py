"""Connect the TUI's ports to the file system, Git and the audit engine."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import groupby
from pathlib import Path

import msgspec.structs

from lockwarden.cli.shared.output import complain
from lockwarden.cli.shared.signals import another_program_has_the_keyboard
from lockwarden.cli.shared.theme_choice import keep_theme
from lockwarden.core.audit.batch import earlier_audits, releases_of
from lockwarden.core.audit.configured_sources import repository_names
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.process_runtime import check_source, finder_for
from lockwarden.core.audit.requested_platforms import policy_choice
from lockwarden.core.audit.runner import AuditRunner, audit_runner
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec, parse_source_spec
from lockwarden.core.audit.user_settings import UserSettings
from lockwarden.core.conflicts.files import ConflictFilesOnDisk
from lockwarden.core.evidence.events import AuditEvent, EarlierAudited, Report, ignore
from lockwarden.core.git.untrusted_paths import NO_REACH, Reach
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.module_audit.files import ModuleFilesOnDisk
from lockwarden.core.registry_metadata.journal_lines import JournalLine
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rereleases.model import Rerelease
from lockwarden.core.system.environment import environment
from lockwarden.core.system.launchers import browser_command, editor_command, run_beside, run_in_foreground
from lockwarden.core.values.errors import ToolError
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.workspace.files.lock_file_reading import SeenFiles
from lockwarden.core.workspace.files.lock_file_saving import save
from lockwarden.tui.state.ports import Appearance, AuditGroup, GroupReport, ReviewSetup

RuntimeFor = Callable[[AuditOptions], Runtime]
"""Builds a runtime for new options. May block or raise LockwardenError."""


@dataclass(frozen=True, kw_only=True)
class ReviewRun:
    """The lock files, options and runtime of a TUI session."""

    paths: tuple[Path, ...]
    options: AuditOptions
    runtime: Runtime
    load: Callable[[Path], LockFile]
    look: Appearance
    settings: UserSettings
    title: str = ""
    journal: Sequence[JournalLine] = ()
    """Backfill records, used to identify packages that are no longer published."""
    runtime_for: RuntimeFor | None = None
    """Builds the runtime for a new base. If None, the TUI cannot change the base."""

    def setup(self) -> ReviewSetup:
        options, runtime = self.options, self.runtime
        finder = finder_for(options, runtime)
        return ReviewSetup(
            paths=self.paths,
            load=self.load,
            save=save,
            audit=self._audit,
            sources=runtime.sources_for(options),
            platforms=options.platforms,
            settings_for=runtime.settings_of,
            parse_source=self._parse_source,
            list_repositories=self._list_repositories,
            store=finder,
            now=runtime.now,
            second_reader=runtime.second_reader,
            current_platform=current_platform(),
            base=options.base,
            title=self.title,
            configuration=runtime.used_configuration(options),
            notes=runtime.notes,
            held_to=None if self.runtime_for is None else partial(self._held_to, self.runtime_for),
            # Bundles contain no module evidence, and using one must not cause network requests.
            modules=ModuleFilesOnDisk(
                options if runtime.evidence is None else msgspec.structs.replace(options, offline=True), runtime
            ),
            conflicts=ConflictFilesOnDisk(options, runtime, finder),
            programs=ProgramsOfThisMachine(runtime.reach, editor=self.settings.editor),
            differs=SeenFiles().differs,
            kept=self._kept,
            look=self.look,
            keep_theme=partial(keep_theme, settings=self.settings),
        )

    async def _audit(
        self,
        groups: Sequence[AuditGroup],
        sources: tuple[SourceSpec, ...],
        platforms: PlatformChoice,
        report: GroupReport,
    ) -> None:
        if not groups:
            return

        def on_retry(event: AuditEvent) -> None:
            report(groups[0].settings, event)

        edited = sources != self.runtime.sources_for(self.options)
        for runtime, batch in groupby(groups, lambda group: self.runtime.select_client(group.settings.client)):
            specs = sources if edited else runtime.sources_for(self.options)
            async with audit_runner(self.options, runtime, on_retry) as runner:
                for group in batch:
                    await _audited(runner, group, specs, platforms, partial(report, group.settings))

    async def _kept(self, provider: ProviderReview) -> tuple[Rerelease, ...]:
        from lockwarden.core.compare.rerelease_search import rereleases_of

        return await rereleases_of((provider,), self.options, self.runtime, self.journal)

    def _parse_source(self, text: str) -> SourceSpec:
        spec = parse_source_spec(text, directory=Path.cwd(), insecure_hosts=self.options.insecure_hosts)
        check_source(spec, Path.cwd(), self.runtime.reach)
        return spec

    async def _list_repositories(self, source: SourceSpec) -> tuple[OciRepository, ...]:
        async with audit_runner(self.options, self.runtime, ignore) as runner:
            return await runner.repositories(repository_names(source.location, source.method))

    def _held_to(self, runtime_for: RuntimeFor, base: str, typed: Sequence[SourceSpec], /) -> ReviewSetup:
        """Rebuild the setup for another base, with the same trust restrictions as `--base`."""
        options = msgspec.structs.replace(self.options, base=base)
        runtime = msgspec.structs.replace(runtime_for(options), second_reader=self.runtime.second_reader)
        for spec in typed:
            check_source(spec, Path.cwd(), runtime.reach)
        if self.runtime.cache_folder is None:  # Already reported as unusable at startup.
            runtime = msgspec.structs.replace(runtime, cache_folder=None)
        return replace(self, options=options, runtime=runtime).setup()


async def _audited(
    runner: AuditRunner, group: AuditGroup, specs: Sequence[SourceSpec], platforms: PlatformChoice, report: Report
) -> None:
    """Audit one client's base releases, then its current releases, each once."""
    earlier = await earlier_audits(runner, group.files, specs=specs, settings=group.settings)
    if earlier:
        report(EarlierAudited(audits=earlier))
    choice = policy_choice(platforms, (context for _, context in group.files))
    await runner.audit(releases_of(group.files), specs=specs, platforms=choice, settings=group.settings, report=report)


class ProgramsOfThisMachine:
    """Launches the editor and browser, unless the change under review could have modified them."""

    def __init__(self, reach: Reach = NO_REACH, *, editor: str = "") -> None:
        """`editor` comes from the user settings and overrides the environment."""
        self._reach, self._editor = reach, editor

    def editor(self, path: Path, line: int) -> Sequence[str]:
        """Return the command that opens `path` at `line`. Raises ToolError."""
        return self._allowed(editor_command(environment(), path, line, setting=self._editor))

    def run(self, command: Sequence[str]) -> int:
        """Run a program in the foreground. Raises ToolError."""
        complain("waiting for your editor to close", prefix="lockwarden: ")
        with another_program_has_the_keyboard():
            return run_in_foreground(command, environment())

    def browse(self, address: str) -> None:
        """Open a URL in the browser. Raises ToolError."""
        run_beside(self._allowed(browser_command(environment(), address)), environment())

    def _allowed(self, command: Sequence[str]) -> Sequence[str]:
        entered = self._reach.entered(command[0], Path.cwd())
        if entered is not None:
            raise ToolError(
                f"refusing to run {command[0]}: it is inside the working tree under review",
                hint="use a program outside the repository",
            )
        return command
