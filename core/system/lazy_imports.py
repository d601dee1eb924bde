"""On Python 3.15, load each top-level import at its first use. Imports are most of a warm check's time.

A late import can fail, and it blocks its thread. So only `check`, the help and the TUI's first frame run in this mode.
Everything else calls `load_deferred_imports` first, and then imports as on Python 3.14.
"""

import sys
from typing import Final

_OWN_PACKAGE: Final = "lockwarden"
_ANNOTATION_MODULES: Final = frozenset({"dataclasses", "typing"})
"""Dataclasses and structs look up `ClassVar` and `KW_ONLY` in a module's dictionary, which resolves no lazy import."""

_deferring_modules: Final[set[str]] = set()
"""Those of our modules that may have an unresolved import."""


def defer_imports() -> None:
    """Call this only once `sys.path` no longer depends on the current directory."""
    if sys.version_info >= (3, 15):
        sys.set_lazy_imports_filter(_may_defer)
        sys.set_lazy_imports("all")


def _may_defer(importer: str | None, imported: str, _names: object) -> bool:
    package, imported_package = (importer or "").partition(".")[0], imported.partition(".")[0]
    # The filter also decides on `lazy import` statements, which the standard library may rely on.
    if package in sys.stdlib_module_names:
        return True
    # Other libraries do not expect lazy imports. httpcore, for one, fails with them.
    if importer is None or package != _OWN_PACKAGE:
        return False
    # A broken library must fail at its import statement. Its first use may be in a handler for any exception.
    is_library = imported_package != _OWN_PACKAGE and imported_package not in sys.stdlib_module_names
    if is_library or imported in _ANNOTATION_MODULES:
        return False
    _deferring_modules.add(importer)
    return True


def has_deferred_imports() -> bool:
    return bool(_deferring_modules)


def load_deferred_imports() -> None:
    """Stop deferring imports, and load those that our modules have deferred. Blocks, and raises ImportError."""
    if sys.version_info >= (3, 15):
        from types import LazyImportType

        if sys.get_lazy_imports_filter() is _may_defer:
            sys.set_lazy_imports("normal")
            sys.set_lazy_imports_filter(None)
        for module_name in sorted(_deferring_modules):
            if module := sys.modules.get(module_name):
                for name, value in vars(module).copy().items():
                    if type(value) is LazyImportType:
                        getattr(module, name)
            # Only now, so that a second thread cannot return before this module is complete.
            _deferring_modules.discard(module_name)
