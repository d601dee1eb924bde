"""Find the roots that read a constraint but are not being upgraded. An edit would break their `init`."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.fix.constraint_files import ConstraintFiles, ConstraintSite
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements, ProviderRequirement
from lockwarden.core.values.constraint_edits import has_editable_term
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.workspace.roots import RepositoryModel


class OtherUser(NamedTuple):
    root: Path
    reason: str
    """Why the root cannot move. It completes "a root that is …"."""


def find_other_users(
    upgraded: Mapping[ConstraintSite, Collection[Path]], files: ConstraintFiles, model: RepositoryModel
) -> dict[ConstraintSite, list[OtherUser]]:
    """Search the whole repository. `upgraded` has the roots that are known to move with each constraint."""
    users: defaultdict[ConstraintSite, list[OtherUser]] = defaultdict(list)
    for directory in _find_possible_readers(upgraded, model):
        required = model.inspect(directory)
        read = {files.locate(requirement) for requirement in required.requirements if requirement.constraints}
        candidates = read.union(_iter_possible_sites(required, upgraded))
        shared = [site for site in candidates if site in upgraded and directory not in upgraded[site]]
        # A called module has no `init` of its own. Its callers are found too.
        if not shared or model.find_caller(directory) is not None:
            continue

        has_lock_file = model.files.exists(directory / LOCK_FILE_NAME) or model.find_inherited_lock_file(directory)
        for site in shared:
            if site not in read:
                users[site].append(OtherUser(directory, "partly read"))
            elif has_lock_file:
                users[site].append(OtherUser(directory, "not selected"))
            # An example or an unused module has nothing to move. It breaks only if it repeats the pin.
            elif required.has_state or _has_own_bound(required, site, upgraded, files):
                users[site].append(OtherUser(directory, "without a lock file"))
    return users


def _find_possible_readers(upgraded: Mapping[ConstraintSite, Collection[Path]], model: RepositoryModel) -> set[Path]:
    paths = {str(site.path) for site in upgraded}
    readers: set[Path] = set()
    for index in {model.get_index(root) for roots in upgraded.values() for root in roots}:
        # A Terragrunt stack may commit the lock files in its copies of a unit. Those are then the roots.
        copies = {path for path in index.generated_units if model.files.exists(path / LOCK_FILE_NAME)}
        templates = {
            source
            for source, units in index.placed_units.items()
            if all(unit.directory in copies for unit in units) and not model.files.exists(source / LOCK_FILE_NAME)
        }
        readers |= copies | (index.list_possible_readers(paths) - templates)
    return readers


def _iter_possible_sites(
    required: ConfigurationRequirements, sites: Collection[ConstraintSite]
) -> Iterator[ConstraintSite]:
    """Yield the constraints that a computed module source may lead to, if a part of that source is known."""
    for unknown in required.inputs.unknown:
        pattern = unknown.pattern
        if pattern.is_module and (pattern.start or pattern.end):
            yield from (site for site in sites if pattern.matches(str(site.path.parent)))


def _has_own_bound(
    required: ConfigurationRequirements,
    shared: ConstraintSite,
    upgraded: Collection[ConstraintSite],
    files: ConstraintFiles,
) -> bool:
    """Return whether the configuration limits the same provider in a place that no upgraded root reads."""
    addresses = {
        address for item in required.requirements if files.locate(item) == shared for address in item.addresses
    }
    for requirement in required.requirements:
        is_own = files.locate(requirement) not in upgraded
        if is_own and requirement.addresses & addresses and has_upper_bound(requirement):
            return True
    return False


def has_upper_bound(requirement: ProviderRequirement) -> bool:
    constraints = requirement.read_constraints()
    return isinstance(constraints, VersionConstraints) and has_editable_term(constraints)
