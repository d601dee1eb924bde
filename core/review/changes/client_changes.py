"""Detect a switch between Terraform and OpenTofu in the lock file header."""

from collections.abc import Iterator, Sequence

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.lockfile.read import client_named_in
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.values import Action, Client, Hint, ProblemCode, Severity
from lockwarden.core.values.clients import CLIENT_NAMES


def check_client_change(
    sides: Sequence[BaseSide], lock_file: LockFile, *, override: Client | None
) -> Iterator[Problem]:
    """Report a header that names a different client than on every base side that has the file.

    `override` is the `--client` value, which takes precedence over the header.
    """
    existing = [side for side in sides if side.lock_file is not None or side.client is not None]
    current = client_named_in(lock_file.data)
    if not existing or any(side.client is current for side in existing):
        return
    side = next((base_side for base_side in existing if base_side.client is not None), existing[0])
    rules = f"{CLIENT_NAMES[lock_file.client]}'s rules"
    if override:
        rules += " (`--client`)"
    elif side.client is not None:
        rules += f", as the lock file header at {side.name} specifies"
    other = lock_file.client.other
    yield Problem(
        code=ProblemCode.LOCK_FILE_CLIENT_CHANGED,
        severity=Severity.NOTE if override else Severity.WARNING,
        message=f"the lock file header now names {_format_client(current)}. At {side.name}, it named "
        f"{_format_client(side.client)}. The file is checked with {rules}",
        hint=Hint(
            f"if you now use {CLIENT_NAMES[other]}, also check with `--client {other}`. Terraform and "
            "OpenTofu treat signatures and hashicorp/* providers differently",
            Action.CHECK_OTHER_CLIENT,
            client_name=CLIENT_NAMES[other],
            client=other,
        ),
    )


def _format_client(client: Client | None) -> str:
    return "neither Terraform nor OpenTofu" if client is None else CLIENT_NAMES[client]
