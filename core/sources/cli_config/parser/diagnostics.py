"""Collect the diagnostics and ignored settings of a configuration file."""

from collections.abc import Iterable
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem
from lockwarden.core.values import Client, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.origins import Origin

_CHECKPOINT_SETTINGS: Final = frozenset({"disable_checkpoint", "disable_checkpoint_signature"})
_CHECKPOINT_REASON: Final = "only affects Terraform's update checks"
UNKNOWN_SETTING_REASON: Final = "not recognized by Terraform or OpenTofu"


class IgnoredKind(StrEnum):
    SETTING = "setting"
    ARGUMENT = "argument"
    VARIABLE = "environment variable"


class IgnoredSetting(Struct, frozen=True, kw_only=True):
    """A setting that the clients silently ignore, such as one with a misspelled name."""

    kind: IgnoredKind
    name: str
    """The full path, such as `provider_installation.direct.url`."""
    origin: Origin
    reason: str = UNKNOWN_SETTING_REASON


class ConfigurationDiagnostics:
    """Accumulates problems while one file is parsed."""

    def __init__(self, path: str, clients: tuple[Client, ...] = (Client.OPENTOFU,)) -> None:
        """`clients` are those that read the file. They determine the default registry hosts."""
        self.path = path
        self.clients = clients
        self.diagnostics: list[Diagnostic] = []
        self.ignored: list[IgnoredSetting] = []

    def locate(self, line: int) -> Origin:
        return Origin.of_file(self.path, line)

    def error(self, line: int, summary: str, message: str, *, hint: str = "", unreadable: bool = False) -> None:
        """Record a problem that the clients also report."""
        self._add(Severity.ERROR, line, summary, message, hint, unreadable=unreadable)

    def warning(self, line: int, summary: str, message: str, *, hint: str = "") -> None:
        """Record a likely mistake that the clients silently accept."""
        self._add(Severity.WARNING, line, summary, message, hint)

    def note(self, line: int, summary: str, message: str, *, hint: str = "") -> None:
        """Record a difference between Terraform and OpenTofu."""
        self._add(Severity.NOTE, line, summary, message, hint)

    def ignore(self, items: Iterable[HclItem], inside: str = "") -> None:
        """Record settings that have no effect. `inside` is the path of the enclosing blocks."""
        for item in items:
            kind = IgnoredKind.SETTING if isinstance(item.value, HclBody) or not inside else IgnoredKind.ARGUMENT
            name = ".".join(filter(None, (inside, *item.keys)))
            reason = (
                _CHECKPOINT_REASON
                if not inside and item.keys[0].casefold() in _CHECKPOINT_SETTINGS
                else UNKNOWN_SETTING_REASON
            )
            self.ignored.append(IgnoredSetting(kind=kind, name=name, origin=self.locate(item.line), reason=reason))

    def _add(
        self, severity: Severity, line: int, summary: str, message: str, hint: str, *, unreadable: bool = False
    ) -> None:
        self.diagnostics.append(
            Diagnostic(
                severity=severity,
                summary=summary,
                message=message,
                origin=self.locate(line),
                hint=hint,
                unreadable=unreadable,
            )
        )
