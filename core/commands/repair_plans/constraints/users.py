"""Find the roots that read a constraint but are not being upgraded. An edit would break their `init`."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.constraints.files import ConstraintFiles, ConstraintSite
from lockwarden.core.commands.repair_plans.constraints.hidden_readers import HiddenReaders
from lockwarden.core.commands.repair_plans.constraints.linked_files import LinkedFiles
from lockwarden.core.commands.repair_plans.versions.selection import collect_terms
from lockwarden.core.review.model.constraint_conflicts import EditFacts
from lockwarden.core.terraform.configuration.inputs.downloads import RemoteCall
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, ProviderRequirement
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.values.constraint_edits import combine_texts, has_editable_term
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InputError, LockFileError, ModuleSourceError
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.unlocked_roots import UnlockedRoot, should_create_lock_file
from lockwarden.core.workspace.files.client_lock_files import read_for_client
from lockwarden.core.workspace.layout.configuration_index import ConfigurationIndex
from lockwarden.core.workspace.layout.template_readers import list_possible_templates

_MAX_ROOTS: Final = 3


class Reason(StrEnum):
    """Why a root does not move. It completes "a root that is …"."""

    NOT_SELECTED = "not selected"
    NOT_CHECKED_OUT = "not checked out"
    PARTLY_READ = "partly read"
    NO_LOCK_FILE = "without a lock file"
    INVALID_LOCK_FILE = "without a readable lock file"
    OTHER_CONSTRAINT = "limited by another constraint"
    GENERATED_ONCE = 'generated with `if_exists = "skip"`'


class PassiveReader(Struct, frozen=True, kw_only=True):
    """A configuration that selects no version itself: an example, or a called module that has its own lock file."""

    sites: Mapping[ProviderRequirement, ConstraintSite]
    """Its readable constraints on one provider."""
    entry: LockedProvider | None = None
    is_partly_read: bool = False

    def combine_constraints(self, edits: Mapping[ConstraintSite, str]) -> VersionConstraints:
        return combine_texts(frozenset(edits.get(site, site.literal.value) for site in self.sites.values()))


class OtherUsers(Struct):
    """The configurations that read one constraint, besides the upgraded roots."""

    roots: dict[Path, Reason] = {}
    """Any edit could break these."""
    examples: dict[Path, VersionConstraints] = {}
    """Configurations that need no lock file. They accept any version within their own constraints."""
    passive: dict[Path, PassiveReader] = {}
    """The examples again, and the called modules whose tracked lock file works now."""

    def summarize(self, format_path: Callable[[Path], str]) -> EditFacts:
        """A root that only needs to be selected is no obstacle for a suggested command."""
        if blocking := {root: reason for root, reason in self.roots.items() if reason is not Reason.NOT_SELECTED}:
            return EditFacts(obstacle=describe_roots(blocking, format_path))
        modules = (directory for directory, reader in self.passive.items() if reader.entry is not None)
        other_roots = tuple(sorted(map(format_path, {*self.roots, *modules})))
        return EditFacts(other_roots=other_roots, limits=tuple(self.examples.values()))


def describe_roots(roots: Mapping[Path, Reason], format_path: Callable[[Path], str]) -> str:
    by_reason: defaultdict[str, list[str]] = defaultdict(list)
    for root, reason in sorted(roots.items()):
        by_reason[reason].append(format_path(root))
    groups = (f"a root that is {reason}: {summarize_names(names, _MAX_ROOTS)}" for reason, names in by_reason.items())
    return f"shared with {', and with '.join(groups)}"


def find_other_users(
    upgraded: Mapping[ConstraintSite, Collection[Path]], files: ConstraintFiles, finder: ContextFinder
) -> dict[ConstraintSite, OtherUsers]:
    """Search the whole repository. `upgraded` has the roots that are known to move with each tracked constraint."""
    search, model = _Search(upgraded, files, finder), finder.get_model()
    repositories = {model.get_full_index(site.path.parent): site.path.parent for site in upgraded}
    for index, directory in repositories.items():
        search.visit_repository(index, HiddenReaders(directory, files, finder))
    return search.users


class _Search:
    def __init__(
        self, upgraded: Mapping[ConstraintSite, Collection[Path]], files: ConstraintFiles, finder: ContextFinder
    ) -> None:
        self._upgraded = upgraded
        self._files = files
        self._finder = finder
        self._model = finder.get_model()
        self.users: defaultdict[ConstraintSite, OtherUsers] = defaultdict(OtherUsers)

    def visit_repository(self, index: ConfigurationIndex, hidden: HiddenReaders) -> None:
        absent = hidden.list_absent_files()
        # A module that is not checked out may lead to a constraint.
        paths = {str(site.path) for site in self._upgraded}.union(map(str, absent))
        links = LinkedFiles(index.directories)
        for directory in self._find_possible_readers(index, paths):
            self._visit(directory, hidden, links)
        for directory in {path.parent for path in absent}:
            self._visit_absent(directory, hidden)

    def _find_possible_readers(self, index: ConfigurationIndex, paths: Collection[str]) -> set[Path]:
        readers = index.list_possible_readers(paths)
        for source, units in index.placed_units.items():
            copies = {unit.directory for unit in units if unit.directory is not None}
            locked = {path for path in copies if self._model.files.exists(path / LOCK_FILE_NAME)}
            # Terragrunt regenerates an untracked copy from the unit, together with its lock file.
            if self._find_lock_file(source) is not None:
                locked = {path for path in locked if self._files.is_tracked(path / LOCK_FILE_NAME)}
                readers -= copies
            # A stack may commit the lock files in its copies of a unit. Those are then the roots.
            is_template = all(unit.directory in locked for unit in units)
            if is_template and not self._model.files.exists(source / LOCK_FILE_NAME):
                readers.discard(source)
            readers |= locked
        return readers

    def _visit(self, directory: Path, hidden: HiddenReaders, links: LinkedFiles) -> None:
        required = self._model.inspect(directory)
        read = {self._files.locate(requirement) for requirement in required.requirements if requirement.constraints}
        candidates = read.union(_iter_possible_sites(required, self._upgraded))
        templates = list_possible_templates(required, (site.path for site in self._upgraded), self._model.files.resolve)
        if hidden_paths := hidden.list_hidden_paths(directory) | templates:
            candidates.update(site for site in self._upgraded if site.path in hidden_paths)
        shared = [site for site in candidates if site in self._upgraded and directory not in self._upgraded[site]]
        if not shared:
            return

        # A called module's callers are found too, so only its own lock file matters.
        if self._model.is_called(directory):
            self._visit_module(directory, shared)
            return

        # A directory that only stores the files that roots link to is not run, even if one has a `backend` block.
        if self._find_lock_file(directory) is None and links.has_only_targets(directory):
            return

        reason = self._classify(directory, required)
        generated_once = {self._files.locate(item) for item in required.requirements if item.is_generated_once}
        for site in shared:
            if site not in read:
                self.users[site].roots[directory] = Reason.PARTLY_READ
            elif site in generated_once:
                self.users[site].roots[directory] = Reason.GENERATED_ONCE
            elif reason is not None:
                self.users[site].roots[directory] = reason
            else:
                reader = self._describe_reader(required, site)
                own = (item for item, other in reader.sites.items() if other not in self._upgraded)
                self.users[site].examples[directory] = VersionConstraints.from_terms(collect_terms(own))
                self.users[site].passive[directory] = reader

    def _visit_module(self, directory: Path, sites: Collection[ConstraintSite]) -> None:
        path = directory / LOCK_FILE_NAME
        other_roots = (root for root in self._model.find_use(path).roots if root != directory)
        is_own_file = self._files.is_tracked(path) and not any(other_roots)
        if not is_own_file or (lock_file := self._read_lock_file(path)) is None:
            return
        client = self._model.get_client(lock_file)
        for site in sites:
            reader = self._describe_reader(self._model.read(directory, client), site)
            entries = (lock_file.entry(item.get_address(client)) for item in reader.sites)
            entry = next(entries, None)
            # If `init` rejects the file already, it was committed by accident, and no edit can break it.
            if entry is not None and reader.combine_constraints({}).allows(entry.version):
                self.users[site].passive[directory] = replace(reader, entry=entry)

    def _visit_absent(self, directory: Path, hidden: HiddenReaders) -> None:
        required = hidden.read_committed(directory)
        if not required.has_state and not self._files.is_tracked(directory / LOCK_FILE_NAME):
            return
        paths = hidden.list_committed_paths(directory)
        # A partial clone may lack the content of the files. The root may then call any module.
        is_unreadable = any(part.input_path and not part.is_missing for part in required.unread_parts)
        for site, roots in self._upgraded.items():
            may_read = site.path in paths or (is_unreadable and site.path.parent not in roots)
            if may_read and directory not in roots:
                self.users[site].roots[directory] = Reason.NOT_CHECKED_OUT

    def _classify(self, directory: Path, required: ConfigurationRequirements) -> Reason | None:
        """Return None for an example, an unused module or an exempt root, which has nothing to move."""
        lock_file = self._find_lock_file(directory)
        if lock_file is None and not required.has_state:
            return None
        if lock_file is None and not self._is_exempt(directory, required):
            return Reason.NO_LOCK_FILE
        if lock_file is None:
            return _classify_exempt(required)
        if self._read_lock_file(lock_file) is None:
            return Reason.INVALID_LOCK_FILE
        if stays_partly_read(required):
            return Reason.PARTLY_READ
        return Reason.NOT_SELECTED

    def _is_exempt(self, directory: Path, required: ConfigurationRequirements) -> bool:
        """Return whether the policy lets the root do without a lock file. An unusable policy does not."""
        root = UnlockedRoot(file=directory / LOCK_FILE_NAME, required=required, ignore_rule=None, may_be_child=False)
        try:
            return not should_create_lock_file(root, self._finder)
        except InputError:
            return False

    def _find_lock_file(self, directory: Path) -> Path | None:
        if self._model.files.exists(directory / LOCK_FILE_NAME):
            return directory / LOCK_FILE_NAME
        return self._model.find_inherited_lock_file(directory)

    def _read_lock_file(self, path: Path) -> LockFile | None:
        try:
            return read_for_client(path, self._finder.second_reader)
        except LockFileError:
            return None

    def _describe_reader(self, required: ConfigurationRequirements, shared: ConstraintSite) -> PassiveReader:
        """Collect the constraints on the provider that the shared constraint is for."""
        sites = {item: self._files.locate(item) for item in required.requirements if not item.has_unknown_constraint}
        addresses = {address for item, site in sites.items() if site == shared for address in item.addresses}
        on_provider = {item: site for item, site in sites.items() if item.addresses & addresses}
        return PassiveReader(sites=on_provider, is_partly_read=not required.is_complete)


def _classify_exempt(required: ConfigurationRequirements) -> Reason | None:
    """An exempt root may still be run, so its own constraints must be known to allow the new version."""
    if stays_partly_read(required) or any(item.has_unknown_constraint for item in required.requirements):
        return Reason.PARTLY_READ
    return None


def stays_partly_read(required: ConfigurationRequirements) -> bool:
    """Return whether a part of the root is unread for another reason than a download that was not tried."""
    has_unread_part = any(not part.is_computed_version for part in required.unread_parts)
    return has_unread_part or any(unread.failure or not _may_download(unread.call) for unread in required.unread_calls)


def _may_download(call: RemoteCall) -> bool:
    """Return False for a source that Lockwarden never downloads, such as an S3 bucket."""
    from lockwarden.core.review.modules.model.resolution import Unresolved, build_module_request
    from lockwarden.core.review.modules.model.sources import RemoteSource, parse_module_source

    with suppress(ModuleSourceError):
        source = parse_module_source(call.source, versioned=bool(call.version))
        if not isinstance(source, RemoteSource):
            return True
        return not isinstance(build_module_request(source, call.source), Unresolved)
    return False


def _iter_possible_sites(
    required: ConfigurationRequirements, sites: Collection[ConstraintSite]
) -> Iterator[ConstraintSite]:
    """Yield the constraints that a computed module source may lead to, if a part of that source is known."""
    for unknown in required.inputs.unknown:
        pattern = unknown.pattern
        if pattern.is_module and (pattern.start or pattern.end):
            yield from (site for site in sites if pattern.matches(str(site.path.parent)))


def has_upper_bound(requirement: ProviderRequirement) -> bool:
    constraints = requirement.read_constraints()
    return isinstance(constraints, VersionConstraints) and has_editable_term(constraints)
