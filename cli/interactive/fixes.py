"""Run `fix` for the TUI."""

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.plan import apply_session_choice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.commands.loading import Selection
from lockwarden.core.fix.model import FixedFile, FixResult


class FixesOnDisk:
    def __init__(self, options: AuditOptions, runtime: Runtime) -> None:
        self._options, self._runtime = options, runtime

    async def preview(
        self, selection: Selection, sources: tuple[SourceSpec, ...], platforms: PlatformChoice
    ) -> FixResult:
        from lockwarden.core.commands.fix import fix_lock_files

        options = apply_session_choice(self._options, self._runtime, sources, platforms)
        options = replace(options, fetch_modules=True)
        return await fix_lock_files(
            selection.paths, options, self._runtime, recursive=selection.recursive, dry_run=True
        )

    def save(self, file: FixedFile) -> None:
        from lockwarden.core.commands.fix import save_fixed_file

        save_fixed_file(file)
