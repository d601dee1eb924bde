"""File access for the CLI configuration. See `files_at_base` for reading from a base revision."""

from pathlib import Path, PurePath
from typing import Final, Protocol

from lockwarden.core.sources.cli_config.parser.reading import read_bytes


class ConfigFiles(Protocol):
    """Read access to configuration files. Paths may be relative to the initial working directory."""

    def exists(self, path: PurePath) -> bool:
        """Return whether the path exists."""

    def read(self, path: Path) -> bytes:
        """Return the file's contents. Raises OSError, ValueError or SyntaxProblem."""

    def list_names(self, directory: Path) -> list[str]:
        """List a directory. Raises OSError."""

    def get_revision(self, path: Path) -> str:
        """Return the full ID of the commit that the file is read from, or an empty string if it is read from disk."""


class FilesOnDisk:
    def exists(self, path: PurePath) -> bool:
        try:
            return Path(path).exists()
        except OSError, ValueError:
            return False

    def read(self, path: Path) -> bytes:
        """Return the file's contents. Raises the same errors as `ConfigFiles.read`."""
        return read_bytes(path)

    def list_names(self, directory: Path) -> list[str]:
        """List a directory. Raises OSError."""
        return [path.name for path in directory.iterdir()]

    def get_revision(self, path: Path) -> str:  # noqa: ARG002 - required by the protocol
        """Return an empty string, since files on disk have no revision."""
        return ""


ON_DISK: Final = FilesOnDisk()
