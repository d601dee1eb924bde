"""Helpers for OCI mirror tests: registry contents, matching lock files and `--source` options."""

from pathlib import Path
from typing import Any

from builders.three_providers import PLATFORMS, ThreeProviders
from contract.oci.kinds import MemoryRepository
from servers.installed import CommandResult, Lockwarden
from servers.oci_registry import PASSWORD, USER, Registry, basic

from lockwarden.demo.releases import Release

HOST = "registry.example.test"
PATTERN = "providers/{namespace}/{type}"
PLATFORM_ARGS = tuple(arg for platform in PLATFORMS for arg in ("--platform", platform))
ON_LINUX = ("--platform", "linux_amd64", "--format", "json")


def push_providers(registry: Registry, three_providers: ThreeProviders) -> Registry:
    """Push the three providers in OpenTofu's artifact layout."""
    for release in three_providers.releases:
        shelf = MemoryRepository()
        shelf.provider(release.version, {name: package.archive for name, package in release.packages.items()})
        shelf.push(registry, f"providers/acme/{release.name}")
    return registry


def create_locked_project(folder: Path, releases: tuple[Release, ...], *, with_hashes: bool) -> Path:
    lines = ['# This file is maintained automatically by "tofu init".', "# Manual edits may be lost in future updates."]
    for release in sorted(releases, key=lambda release: release.address):
        lines += ["", f'provider "{release.address}" {{', f'  version = "{release.version}"']
        hashes = [release.packages["linux_amd64"].h1, *sorted(package.zh for package in release.packages.values())]
        lines += ["  hashes = [", *(f'    "{hash_}",' for hash_ in hashes), "  ]"] if with_hashes else []
        lines += ["}"]
    folder.mkdir()
    (folder / ".terraform.lock.hcl").write_text("\n".join([*lines, ""]))
    return folder


def http_source_args(registry: Registry, pattern: str = PATTERN) -> tuple[str, ...]:
    return ("--source", f"oci://{registry.address}/{pattern}", "--insecure-http", registry.address)


def https_source_args(pattern: str = PATTERN) -> tuple[str, ...]:
    return ("--source", f"oci://{HOST}/{pattern}")


def get_only_finding(result: CommandResult, name: str = "one") -> Any:
    (finding,) = result.provider(name)["findings"]
    return finding


def write_oci_credentials(lockwarden: Lockwarden, domain: str, secret: str) -> Path:
    """Write a CLI configuration with credentials for a registry and return its path."""
    file = Path(lockwarden.environment["TF_CLI_CONFIG_FILE"])
    file.write_text(f'oci_credentials "{domain}" {{\n  username = "{USER}"\n  password = "{secret}"\n}}\n')
    return file


def assert_no_secret(result: CommandResult, *secrets: str) -> None:
    output = result.out + result.err
    assert not any(secret in output for secret in (PASSWORD, basic().removeprefix("Basic "), *secrets))
