"""Classify configuration files by name."""

from collections.abc import Iterable
from functools import lru_cache
from typing import Final

from lockwarden.core.values import Client

_EXTENSIONS: Final = (
    ".tf",
    ".tf.json",
    ".tofu",
    ".tofu.json",
    ".tftest.hcl",
    ".tftest.json",
    ".tofutest.hcl",
    ".tofutest.json",
)
UNIT_FILE: Final = "terragrunt.hcl"
STACK_FILE: Final = "terragrunt.stack.hcl"
GENERATED_STACK_DIRECTORY: Final = ".terragrunt-stack"
TERRAGRUNT_FILES: Final = frozenset({UNIT_FILE, f"{UNIT_FILE}.json", STACK_FILE})
TESTS: Final = "tests"
"""The test directory. Tests may also be in the root module itself."""
DEFAULT_DATA_DIRECTORY: Final = ".terraform"
STACK_SUFFIXES: Final = (".tfcomponent.hcl", ".tfstack.hcl")
"""The files of a Terraform Stack. `.tfstack.hcl` is the name from the beta."""


def select_configuration_files(names: Iterable[str], client: Client) -> list[str]:
    """Return the sorted filenames that a client reads.

    OpenTofu prefers `x.tofu` to `x.tf`, and Terraform ignores `.tofu` files. Both skip hidden files and editor backups.
    """
    candidates = {name for name in names if is_configuration(name)}
    if client is Client.TERRAFORM:
        return sorted(name for name in candidates if ".tofu" not in _get_extension(name))
    return sorted(name for name in candidates if _get_tofu_name(name) not in candidates)


def is_configuration(name: str) -> bool:
    """Return whether Terraform or OpenTofu reads a file with this name."""
    ignored = name.startswith(".") or name.endswith("~") or (name.startswith("#") and name.endswith("#"))
    return not ignored and _get_extension(name) != ""


@lru_cache(maxsize=4096)  # Roots mostly have the same file names.
def may_define_root(name: str) -> bool:
    """Return whether a file with this name can make its directory a root. Test files cannot."""
    if name in TERRAGRUNT_FILES or name.endswith(STACK_SUFFIXES):
        return True
    return name.endswith((".tf", ".tofu", ".tf.json", ".tofu.json")) and is_configuration(name)


def _get_tofu_name(name: str) -> str:
    """Return the `.tofu` filename that would take precedence over this one."""
    extension = _get_extension(name)
    return f"{name.removesuffix(extension)}{extension.replace('.tf', '.tofu', 1)}" if ".tofu" not in extension else ""


@lru_cache(maxsize=4096)
def _get_extension(name: str) -> str:
    return max(
        (extension for extension in _EXTENSIONS if name.endswith(extension) and name != extension), key=len, default=""
    )


def is_test(name: str) -> bool:
    return "test" in _get_extension(name)


def is_override(name: str) -> bool:
    stem = name.removesuffix(_get_extension(name))
    return stem == "override" or stem.endswith("_override")


def is_json(name: str) -> bool:
    return name.endswith(".json")
