"""Read and parse a single CLI configuration file."""

import codecs
import os
import stat
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.terraform.hcl.parser import read_hcl
from lockwarden.core.terraform.hcl.syntax import HclItem, SyntaxProblem, decode_config_text

MAX_BYTES: Final = 4 * 1024 * 1024
"""Size limit per file. Typical files are a few kilobytes."""


def parse_config_file(data: bytes, *, path: str) -> ConfigurationDocument:
    """Parse HCL 1 or JSON. As in the clients, the first character determines the format, not the filename.

    Raises SyntaxProblem at the first error.
    """
    if len(data) > MAX_BYTES:
        raise SyntaxProblem(1, f"the CLI configuration file is larger than the limit of {MAX_BYTES} bytes")
    if data.startswith(codecs.BOM_UTF8):
        raise SyntaxProblem(
            1,
            "the file starts with a byte order mark (BOM), which Terraform and OpenTofu reject",
            hint="save the file as UTF-8 without a BOM",
        )
    text = decode_config_text(data)
    is_json = text.lstrip().startswith("{")
    if is_json:
        from lockwarden.core.sources.cli_config.parser.json_grammar import parse_json_items

        return ConfigurationDocument(path, parse_json_items(text), is_json)
    return ConfigurationDocument(path, read_hcl(text), is_json)


def read_bytes(path: Path, *, limit: int = MAX_BYTES) -> bytes:
    """Read up to `limit + 1` bytes from a regular file or the null device, following symlinks.

    Raises OSError if the file is missing or unreadable. Raises SyntaxProblem for a directory, pipe or device instead of
    blocking on it.
    """
    descriptor = open_to_read(path, follow=True)
    try:
        mode = os.fstat(descriptor).st_mode
        if not (stat.S_ISREG(mode) or _is_null_device(descriptor)):
            file_type = "a directory" if stat.S_ISDIR(mode) else "not a regular file"
            raise SyntaxProblem(
                0,
                f"expected a configuration file, but the path is {file_type}",
                hint="specify a regular file. Save piped input to a file first",
            )
        with open(descriptor, "rb", closefd=False) as file:
            return file.read(limit + 1)
    finally:
        os.close(descriptor)


def _is_null_device(descriptor: int) -> bool:
    """Detect the null device, which is commonly used to disable the CLI configuration."""
    try:
        return os.path.samestat(os.fstat(descriptor), os.stat(os.devnull))  # noqa: PTH116
    except OSError:
        return False


class ConfigurationDocument(Struct, frozen=True):
    path: str
    items: tuple[HclItem, ...]
    json: bool
