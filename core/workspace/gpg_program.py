"""Find the gpg that a run may use."""

from collections.abc import Iterable, Mapping
from pathlib import Path

from lockwarden.core.authentication.gpg.verify import find_gpg
from lockwarden.core.system.environment import get_environ
from lockwarden.core.values.errors import ToolError
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths, reject_untrusted_program


def find_allowed_gpg(environ: Mapping[str, str], paths: Iterable[str]) -> Path:
    """Find gpg on the run's PATH. Raises ToolError, which says if the only gpg is in a working tree of `paths`."""
    try:
        return find_gpg(environ)
    except ToolError:
        reject_untrusted_program(("gpg", "gpg2"), get_environ(), UntrustedPaths.from_paths(paths, recursive=True))
        raise
