"""Check a registry's key files for unusable, expired and unused keys."""

import os
from collections.abc import Collection, Iterator
from pathlib import Path

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import KeyState
from lockwarden.core.extras.backfill.metadata.findings import MetadataFinding
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import NoAnswerError, ToolError
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_KEY_BYTES = 1024 * 1024
_SYMLINK_REASON = "this path is a symlink and was not followed"


def check_registry_keys(
    root: Path, providers: Collection[str], verifier: SignatureVerifier | None
) -> Iterator[tuple[Path | None, MetadataFinding]]:
    """Yield findings about `keys/`, each with the affected file, if any.

    `providers` are lower-case `namespace/name` strings. Key contents are inspected only if a `verifier` is given.
    """
    directory = root / "keys"
    key_owners: set[str] = set()
    for path, skip_reason in _list_key_files(directory):
        parts = path.relative_to(directory).parts
        if skip_reason:
            yield path, _create_finding(Severity.ERROR, f"signing keys were not checked: {skip_reason}")
        if skip_reason or len(parts) not in {3, 4}:
            continue
        owner = "/".join(parts[1:-1]).lower()
        key_owners.add(owner)
        if not any(owner in {provider, provider.partition("/")[0]} for provider in map(_get_key_owner, providers)):
            message = "unused key: the key file's directory does not match any namespace or provider in the registry"
            yield path, _create_finding(Severity.WARNING, message)
        if verifier is not None:
            yield from ((path, finding) for finding in _check_key_file(path, verifier))
    without_keys = [
        provider
        for provider in map(_get_key_owner, providers)
        if not {provider, provider.partition("/")[0]} & key_owners
    ]
    if without_keys:
        examples = summarize_names(sorted(without_keys), 5)
        yield (
            None,
            _create_finding(
                Severity.NOTE,
                f"{format_count(len(without_keys), 'provider has', 'providers have')} no signing key, "
                f"so signatures cannot be verified: {examples}",
            ),
        )


def _list_key_files(directory: Path) -> Iterator[tuple[Path, str]]:
    """Yield sorted paths, each with the reason it must be skipped, or an empty string."""
    entries: list[tuple[Path, str]] = []

    def record_error(error: OSError) -> None:
        entries.append((Path(os.fsdecode(error.filename)), f"cannot read this directory ({describe_os_error(error)})"))

    if directory.is_symlink():
        entries.append((directory, _SYMLINK_REASON))
    for parent, subdirectories, names in (
        walk_directory(directory, on_error=record_error) if not entries and os.path.lexists(directory) else ()
    ):
        for name in (*subdirectories, *names):
            path = Path(parent, name)
            if os.path.islink(path):  # noqa: PTH114 - the method raises
                entries.append((path, _SYMLINK_REASON))
            elif os.path.isfile(path):  # noqa: PTH113
                entries.append((path, ""))
    yield from sorted(entries)


def _get_key_owner(provider: str) -> str:
    """Map a provider to its key owner. The registry signs `hashicorp` providers with its own keys."""
    namespace, _, name = provider.partition("/")
    return f"{'opentofu' if namespace == 'hashicorp' else namespace}/{name}"


def _check_key_file(path: Path, verifier: SignatureVerifier) -> Iterator[MetadataFinding]:
    try:
        with path.open("rb") as file:
            armor = file.read(_MAX_KEY_BYTES).decode("utf-8", "replace")
        defect, keys = verifier.inspect_keys(armor)
    except (OSError, ToolError, NoAnswerError) as error:
        yield _create_finding(Severity.WARNING, f"cannot check the signing key file: {error}")
        return
    if defect:
        yield _create_finding(Severity.ERROR, f"Terraform and OpenTofu cannot use this key file: {defect}")
    for key in keys:
        if key.state is not KeyState.VALID:
            yield _create_finding(Severity.WARNING, f"signing key {key.fingerprint} is {key.state.label}")


def _create_finding(severity: Severity, message: str) -> MetadataFinding:
    return MetadataFinding(code=ProblemCode.METADATA_KEY, severity=severity, message=message)
