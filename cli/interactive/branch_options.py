"""Apply a session's options to a branch from the list, at the top of the branch's private repository."""

from msgspec.structs import asdict, replace

from lockwarden.cli.shared.evidence import apply_evidence
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import merge_options
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions, RawOptions
from lockwarden.core.audit.settings.user_settings import UserSettings
from lockwarden.core.commands.branch_review.relocation import Relocation
from lockwarden.core.commands.check.defaults import add_check_defaults, add_known_modules


def configure_review(raw: RawOptions, settings: UserSettings, relocation: Relocation) -> tuple[AuditOptions, Runtime]:
    return _configure(add_known_modules(_move(raw, relocation)), settings)


def configure_check(raw: RawOptions, settings: UserSettings, relocation: Relocation) -> tuple[AuditOptions, Runtime]:
    return _configure(add_check_defaults(_move(raw, relocation), ()), settings)


def _move(raw: RawOptions, relocation: Relocation) -> RawOptions:
    return replace(raw, **relocation.move_options(asdict(raw)))


def _configure(raw: RawOptions, settings: UserSettings) -> tuple[AuditOptions, Runtime]:
    options = merge_options(settings, raw)
    _, options, runtime = apply_evidence(raw, options, build_command_runtime(options, recursive=True))
    return options, runtime
