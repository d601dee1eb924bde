"""Disable every write operation of a TUI session."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, Final, NoReturn, get_protocol_members

from msgspec.structs import replace

from lockwarden.core.values import Action, Hint
from lockwarden.core.values.errors import InputError
from lockwarden.tui.state.ports import ConflictReader, ContextReader, FixReader, ModuleReader

if TYPE_CHECKING:
    from lockwarden.core.audit.source_selection.source_specs import SourceSpec
    from lockwarden.tui.state.ports import ReviewSetup, SetupFactory

_RESTART: Final = Hint("restart without `--read-only`, or use `lockwarden serve --write`", Action.RESTART_WRITABLE)


class ReadOnlyError(InputError):
    """A write was attempted in a read-only session."""


def make_read_only(setup: ReviewSetup, *, hint: str = _RESTART) -> ReviewSetup:
    """Return a setup that cannot write files or start programs, even after the base changes."""
    reject = partial(_reject_write, hint)
    return replace(
        setup,
        is_read_only=True,
        save=reject,
        restore=reject,
        store=_ReadOnlyProxy(setup.store, ContextReader, reject),
        modules=None if setup.modules is None else _ReadOnlyProxy(setup.modules, ModuleReader, reject),
        fixes=None if setup.fixes is None else _ReadOnlyProxy(setup.fixes, FixReader, reject),
        conflicts=None if setup.conflicts is None else _ReadOnlyProxy(setup.conflicts, ConflictReader, reject),
        programs=None,
        rebuild_for_base=None if setup.rebuild_for_base is None else _wrap_base_switch(setup.rebuild_for_base),
    )


def _wrap_base_switch(switch_base: SetupFactory) -> SetupFactory:
    def switch(base: str | None, typed: Sequence[SourceSpec], /) -> ReviewSetup:
        return make_read_only(switch_base(base, typed))

    return switch


class _ReadOnlyProxy:
    """Exposes the members of a port that its reader protocol declares. Any other method raises ReadOnlyError."""

    def __init__(self, port: object, reader: type, reject: Callable[[], NoReturn]) -> None:
        vars(self).update(_port=port, _allowed=get_protocol_members(reader), _reject=reject)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._port, name) if name in self._allowed else self._reject

    def __setattr__(self, name: str, value: object) -> None:
        if name not in self._allowed:
            self._reject()
        setattr(self._port, name, value)


def _reject_write(hint: str, /, *_: object, **__: object) -> NoReturn:
    raise ReadOnlyError("cannot save in read-only mode", hint=hint)
