"""Detect a switch between Terraform and OpenTofu in the lock file header, and limit what it can relax."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.move_rules import keeps_packages
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.read import client_named_in
from lockwarden.core.values import Action, Client, Hint, ProblemCode, Severity
from lockwarden.core.values.clients import CLIENT_NAMES
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.shell_words import quote_word


def check_client_change(
    sides: Sequence[BaseSide], lock_file: LockFile, *, override: Client | None
) -> Iterator[Problem]:
    """Report a header that names a different client than on every base side that has the file.

    `override` is the `--client` value, which takes precedence over the header.
    """
    existing = [side for side in sides if side.lock_file is not None or side.client is not None]
    current = client_named_in(lock_file.data)
    if not existing or any(_has_same_client(side, lock_file, current) for side in existing):
        return
    side = next((base_side for base_side in existing if base_side.client is not None), existing[0])
    rules = f"{CLIENT_NAMES[lock_file.client]}'s rules"
    if override:
        rules += " (`--client`)"
    elif side.client is lock_file.client:
        rules += f", as the lock file header at {side.name} specifies"
    other = lock_file.client.other
    hint = ""
    is_confirmed = override is not None and override is current  # The user has named the new client too.
    if not is_confirmed:
        hint = Hint(
            f"if you now use {CLIENT_NAMES[other]}, also check with `--client {other}`. Terraform and "
            "OpenTofu treat signatures and hashicorp/* providers differently",
            Action.CHECK_OTHER_CLIENT,
            client_name=CLIENT_NAMES[other],
            client=other,
        )
        if current is not None and side.client is not None:
            hint = hint + ". " + _suggest_restoring(lock_file, side, current)
    yield Problem(
        code=ProblemCode.LOCK_FILE_CLIENT_CHANGED,
        severity=Severity.NOTE if override else Severity.WARNING,
        message=f"the lock file header now names {_format_client(current)}. At {side.name}, it named "
        f"{_format_client(side.client)}. The file is checked with {rules}",
        hint=hint,
    )


def _suggest_restoring(lock_file: LockFile, side: BaseSide, client: Client) -> str:
    """The other client's `init` rewrites the addresses and the hashes, so no command of ours can undo it."""
    step = f"run `git restore --source={side.commit[:12]} -- {quote_word(lock_file.path)}`"
    # Git would find no such path at that commit, or would restore only a symlink.
    if side.is_relocated:
        step = f"copy the file back from {side.name}"
    return f"If `{client.command} init` was run here by accident, {step}. The file's other changes are then lost"


def _has_same_client(side: BaseSide, lock_file: LockFile, named: Client | None) -> bool:
    """Tools and merges can drop the header. The addresses then still show the client."""
    if side.client is named:
        return True
    before = side.client
    if before is None and side.lock_file is not None:
        before = _infer_client(side.lock_file)
    after = named or _infer_client(lock_file)
    has_one_header = side.client is None or named is None
    # A new header can select other rules. Without a header, the base's rules still apply.
    return has_one_header and (before is after or after is None)


def _infer_client(lock_file: LockFile) -> Client | None:
    hosts = {entry.address.hostname.ascii for entry in lock_file.providers}
    clients = [client for client in Client if client.default_registry in hosts]
    if len(clients) != 1:
        return None
    return clients[0]


def reject_unsigned_additions(
    problems: Iterable[Problem], entry: LockedProvider, sides: Sequence[BaseSide], evidence: Evidence
) -> Iterator[Problem]:
    """Yield the problems of an entry in a change that moves the lock file from Terraform to OpenTofu.

    OpenTofu accepts a release without a key, but a change must not get new packages accepted by choosing its client.
    A missing key therefore stays an error, unless the base has locked the same packages for Terraform's registry.
    """
    for problem in problems:
        if problem.code is not ProblemCode.SIGNING_SKIPPED or _was_locked_for_terraform(entry, sides, evidence):
            yield problem
            continue
        yield replace(
            problem,
            code=ProblemCode.SIGNING_KEY_MISSING,
            severity=Severity.ERROR,
            message=f"{entry.address.hostname} has no signing key for this provider, and the base revision did not "
            "lock the same packages. Terraform's rules still apply, so they are rejected",
            hint="merge the move to OpenTofu first, and add or change this provider separately",
        )


def _was_locked_for_terraform(entry: LockedProvider, sides: Sequence[BaseSide], evidence: Evidence) -> bool:
    for side in sides:
        before = side.find_counterpart(entry.address)
        if before is not None and keeps_packages(before, entry, side.find_audit(before), evidence):
            return True
    return False


def _format_client(client: Client | None) -> str:
    return "neither Terraform nor OpenTofu" if client is None else CLIENT_NAMES[client]
