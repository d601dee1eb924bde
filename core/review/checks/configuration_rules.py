"""Check a lock file's entries against the configuration. Only a certain failure of `init` is an error."""

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements, ProviderRequirement
from lockwarden.core.values import Client, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.clients import CLIENT_NAMES
from lockwarden.core.values.constraints import Operator, Term, VersionConstraints
from lockwarden.core.values.hints import suggest_fix

CONFIGURATION_CODES: Final = frozenset(
    {
        ProblemCode.VERSION_NOT_ALLOWED,
        ProblemCode.PROVIDER_NOT_LOCKED,
        ProblemCode.PROVIDER_NOT_REQUIRED,
        ProblemCode.CONSTRAINTS_STALE,
        ProblemCode.REQUIREMENTS_INCOMPLETE,
    }
)


def check_configuration(
    lock_file: LockFile, required: ConfigurationRequirements, client: Client, format_path: Callable[[str], str]
) -> Iterator[Problem]:
    """Compare the entries with the requirements. `format_path` converts an absolute path for display."""
    if not required.has_configuration:
        return
    groups = required.group_by_provider(client)
    is_complete = required.is_complete
    reported: set[ProviderAddress] = set()
    for address, requirements in groups.items():
        entry = lock_file.entry(address)
        if entry is None:
            cause, code = requirements[0], ProblemCode.PROVIDER_NOT_LOCKED
            message, hint = _describe_missing_entry(address, cause, lock_file, client, required)
            reported.update(iter_equivalent_addresses(address))
        elif violation := _find_violation(entry, requirements, is_complete=is_complete):
            (cause, reason), code = violation, ProblemCode.VERSION_NOT_ALLOWED
            message = f"{address} is locked at {entry.version}, but {reason}"
            hint = suggest_locking(required, "lock a matching version, or change the constraint", upgrade=True)
            reported.add(address)
        else:
            continue
        path = format_path(cause.path)
        if Path(path).parent != Path(lock_file.path).parent:
            message += f" ({lock_file.path})"
        yield Problem(
            code=code,
            severity=Severity.ERROR,
            message=message,
            hint=hint,
            subject=str(address),
            path=path,
            line=cause.line,
        )
    for entry in lock_file.providers:
        if entry.address not in reported:
            yield from _check_entry(
                entry, is_unused=not required.gaps and groups.keys().isdisjoint({entry.address, entry.read_as})
            )
    if not is_complete:
        yield _report_incomplete(required, format_path)


def suggest_locking(required: ConfigurationRequirements, purpose: str, *, upgrade: bool = False) -> str:
    """Recommend a command that can select a version. `fix` can only if it knows all requirements."""
    if required.is_complete:
        return suggest_fix(purpose)
    if required.is_unit:
        return f"run `terragrunt init{' -upgrade' if upgrade else ''}` in the Terragrunt unit to {purpose}"
    return "install any missing modules with `terraform get` or `tofu get`, then " + suggest_fix(purpose)


def _describe_missing_entry(
    address: ProviderAddress,
    cause: ProviderRequirement,
    lock_file: LockFile,
    client: Client,
    required: ConfigurationRequirements,
) -> tuple[str, str]:
    # An empty file does not show which client, and so which default registry, is in use.
    name = f"{address.namespace}/{address.type}" if cause.has_implicit_host and not lock_file.providers else address
    message = f"{name} is required but has no entry in the lock file"
    hint = suggest_locking(required, "add the provider to the lock file")
    if cause.has_implicit_host and any(map(lock_file.entry, iter_equivalent_addresses(address))):
        message += (
            f". The provider is locked only for {client.other.default_registry}, which is not "
            f"{CLIENT_NAMES[client]}'s default registry"
        )
    elif cause.is_implied and (
        namesake := next((entry for entry in lock_file.providers if entry.address.type == address.type), None)
    ):
        hint = f"if you meant {namesake.address}, add it to this module's `required_providers`"
    return message, hint


def _find_violation(
    entry: LockedProvider, requirements: Sequence[ProviderRequirement], *, is_complete: bool
) -> tuple[ProviderRequirement, str] | None:
    """Return the first requirement that excludes the locked version, and the reason."""
    terms: list[Term] = []
    for requirement in requirements:
        constraints = requirement.parse_constraints() or VersionConstraints(())
        if not all(term.allows(entry.version) for term in constraints.terms):
            return requirement, f"the configuration requires `{constraints}`"
        terms += constraints.terms
    # Any module can select a pre-release, including one that could not be read.
    if is_complete and entry.version.prerelease and not any(term.operator is Operator.EQUAL for term in terms):
        return requirements[0], "a pre-release needs an exact version constraint"
    return None


def _check_entry(entry: LockedProvider, *, is_unused: bool) -> Iterator[Problem]:
    if is_unused:
        code = ProblemCode.PROVIDER_NOT_REQUIRED
        message = f"{entry.address} is locked, but the configuration does not require it"
        hint = (
            "run `terraform init` or `tofu init`, which removes the provider from the lock file unless the "
            "state still needs it"
        )
    elif not all(term.allows(entry.version) for term in VersionConstraints.parse(entry.constraints).terms):
        code = ProblemCode.CONSTRAINTS_STALE
        message = (
            f"{entry.address} is locked at {entry.version}, which does not satisfy the lock file's own "
            f"constraints `{entry.constraints}`"
        )
        hint = suggest_fix("update `constraints`")
    else:
        return
    yield Problem(
        code=code, severity=Severity.WARNING, message=message, hint=hint, subject=str(entry.address), line=entry.line
    )


def _report_incomplete(required: ConfigurationRequirements, format_path: Callable[[str], str]) -> Problem:
    unreadable = sorted(
        f"cannot read the version constraint at {format_path(requirement.path)}:{requirement.line}"
        for requirement in required.requirements
        if requirement.parse_constraints() is None
    )
    first, *others = (*required.gaps, *unreadable)
    return Problem(
        code=ProblemCode.REQUIREMENTS_INCOMPLETE,
        severity=Severity.NOTE,
        message=f"some provider requirements were not checked: {first}{f' (and {len(others)} more)' if others else ''}",
    )
