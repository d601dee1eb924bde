"""The packages of a mirror's review, and which of them are selected."""

from collections.abc import Mapping, Sequence

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus, PackageIdentity, merge_uses
from lockwarden.core.review.package_diff import PackageDiff
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.mirrors.subject import MirrorSubject


class MirrorReview(Struct, frozen=True, kw_only=True):
    subject: MirrorSubject | None = None
    """The problem from which the review was opened."""
    subject_roots: frozenset[str] = frozenset()
    """The lock files that have that problem."""
    packages: tuple[MirrorPackage, ...] = ()
    is_complete: bool = False
    """False while only the subject's packages have been compared."""
    wants_all: bool = False
    """Whether the user has selected all before the list was complete."""
    choices: Mapping[PackageIdentity, bool] = {}
    """What the user has selected or deselected. A choice does not carry over to a package with other hashes."""
    diffs: Mapping[PackageIdentity, PackageDiff | LockwardenError] = {}

    def with_packages(self, packages: Sequence[MirrorPackage], *, is_complete: bool) -> "MirrorReview":
        limited = filter(None, map(self._limit_roots, packages))
        listed = replace(self, packages=tuple(limited), is_complete=is_complete)
        if not self.wants_all:
            return listed
        # A package that the user has deselected in the meantime stays so.
        selected = listed.select_all()
        return replace(selected, choices={**selected.choices, **self.choices})

    def _limit_roots(self, package: MirrorPackage) -> MirrorPackage | None:
        """Solving one root's problem must not add the hash to roots that do not need it."""
        uses = list(package.uses)
        if self.is_subject(package):
            uses = [(review, own) for review, own in uses if review.lock_file.path in self.subject_roots]
        elif self.subject is not None and package.status is MirrorStatus.MIRROR_ONLY:
            # An extra platform is a problem only where it is locked. A mismatch breaks every user of the mirror.
            uses = [(review, own) for review, own in uses if own.locked] or uses
        if not uses:
            return None
        return replace(merge_uses(uses), doubt=package.doubt)

    def is_subject(self, package: MirrorPackage) -> bool:
        """Return whether the problem names the package, and it still has the hashes that the user has seen."""
        subject, entry = self.subject, package.provider.entry
        if subject is None or package.on_mirror is None:
            return False
        is_same_release = (entry.address, entry.version) == (subject.address, subject.version)
        has_same_hashes = not subject.hashes.isdisjoint(package.on_mirror.hashes)
        return is_same_release and has_same_hashes and subject.platforms.issuperset(package.platforms)

    def is_selected(self, package: MirrorPackage) -> bool:
        if package.identity in self.choices:
            return self.choices[package.identity]
        if self.subject is None:
            return package.status is MirrorStatus.IDENTICAL
        # A possible replacement needs its own decision, even if it led here.
        return self.is_subject(package) and package.can_be_approved and not package.doubt

    @property
    def selection(self) -> tuple[MirrorPackage, ...]:
        return tuple(filter(self.is_selected, self.packages))

    @property
    def unselected(self) -> tuple[MirrorPackage, ...]:
        """The packages that need a decision and are not selected."""
        return tuple(package for package in self.packages if package.needs_decision and not self.is_selected(package))

    @property
    def left_for_all(self) -> tuple[MirrorPackage, ...]:
        """The packages that `select_all` would add."""
        return tuple(package for package in self.unselected if not package.doubt)

    def toggle(self, package: MirrorPackage) -> "MirrorReview":
        return replace(self, choices={**self.choices, package.identity: not self.is_selected(package)})

    def select_all(self) -> "MirrorReview":
        added = {package.identity: True for package in self.left_for_all}
        return replace(self, choices={**self.choices, **added}, wants_all=not self.is_complete)

    def with_diff(self, package: MirrorPackage, diff: PackageDiff | LockwardenError) -> "MirrorReview":
        return replace(self, diffs={**self.diffs, package.identity: diff})
