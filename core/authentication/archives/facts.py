"""Results and resource limits of archive inspection."""

from msgspec import Struct

from lockwarden.core.authentication.archives.oddities import Oddity
from lockwarden.core.values import Hash


class ArchiveFacts(Struct, frozen=True, kw_only=True):
    """Hashes and metadata that depend only on an archive's bytes. They do not prove who published it."""

    h1_archive: Hash | None
    """The `h1` of the names and contents as stored, or None after a fatal anomaly."""
    h1_directory: Hash | None
    """The `h1` of the extracted directory, which `init` records. Also None if extraction would fail."""
    members: int
    unpacked_size: int
    """The number of bytes actually decompressed."""
    oddities: tuple[Oddity, ...]
    executables: tuple[str, ...]
    """The files at the root whose names start with `terraform-provider-`, sorted."""
    without_execute_bit: tuple[str, ...] = ()
    """Those of `executables` that their owner cannot run after extraction."""
    folders: int = 0
    """The number of directory entries. If there are any, `h1_directory` differs from `h1_archive`."""
    repeated: int = 0
    """The number of members that repeat an earlier name."""

    @property
    def unpacked(self) -> tuple[int, int]:
        """The number of files and their total size. Extraction overwrites a repeated name, so both can be too high."""
        return self.members - self.folders, self.unpacked_size


class ArchiveLimits(Struct, frozen=True, kw_only=True):
    """Resource limits for one archive. The largest real providers use less than a tenth of each."""

    members: int = 50_000
    directory_size: int = 16 * 1024 * 1024
    """Maximum size in bytes of the central directory, which is read into memory."""
    unpacked_size: int = 8 * 1024 * 1024 * 1024
    ratio: int = 200
    """Maximum compression ratio. Deflate can reach 1032; real executables reach about 10."""
    ratio_floor: int = 64 * 1024 * 1024
    """The output size in bytes below which the ratio is not enforced."""
