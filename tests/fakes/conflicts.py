"""An in-memory lock file with merge conflicts, and prepared audits for both sides."""

from dataclasses import dataclass
from pathlib import Path

from builders.reading import SECOND_READER
from msgspec.structs import replace

from fakes.audit_runner import LINUX, Disk, PreparedAudit, app_of
from fakes.lock_files import HEADER, HOST, World, block, signed
from fakes.other_roots import without_other_roots
from fakes.releases import DIRECT, audit, h1, origin, release, silent
from fakes.store import MemoryStore
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.extras.conflicts.merge import MergeChoices
from lockwarden.core.extras.conflicts.resolution import ResolvedFile, resolve_conflict
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.conflict_markers import BrokenMarkersError
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile, build_markers_error, parse_conflict
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.values.clients import ClientSettings
from lockwarden.tui.app import LockwardenApp

AMD, ARM = "linux_amd64", "darwin_arm64"
KILN = release(f"{HOST}/acme/kiln", "2.2.0", platforms=(AMD, ARM))
KILN_UP = release(f"{HOST}/acme/kiln", "2.3.0", platforms=(AMD, ARM))
GAUGE = release(f"{HOST}/acme/gauge", "0.3.7", platforms=(AMD, ARM))
NULL = release(f"{HOST}/acme/null", "3.2.1", platforms=(AMD,))
UNPUBLISHED_H1 = h1("a package that nobody released")
AUDITS = tuple(
    audit(provider, origin(provider, downloaded=[str(platform) for platform in provider.platforms]))
    for provider in (KILN, KILN_UP, GAUGE, NULL)
)


def _format_conflict(ours: str, theirs: str) -> str:
    return f"<<<<<<< HEAD\n{ours}=======\n{theirs}>>>>>>> bump-kiln\n"


_SAME = block(str(NULL.address), "3.2.1", [*signed(NULL), NULL.h1(AMD)])
CONFLICT = (
    HEADER
    + _format_conflict(
        block(str(GAUGE.address), "0.3.7", [*signed(GAUGE), GAUGE.h1(AMD), UNPUBLISHED_H1])
        + block(str(KILN.address), "2.2.0", [*signed(KILN), KILN.h1(AMD)]),
        block(str(GAUGE.address), "0.3.7", [*signed(GAUGE), GAUGE.h1(ARM)])
        + block(str(KILN.address), "2.3.0", [*signed(KILN_UP), KILN_UP.h1(AMD)], constraints="~> 2.3"),
    )
    + _SAME
).encode()
PLAIN = (
    HEADER
    + block(str(GAUGE.address), "0.3.7", [*signed(GAUGE), GAUGE.h1(AMD), GAUGE.h1(ARM)]).replace("     =", " =")
    + block(str(KILN.address), "2.3.0", [*signed(KILN_UP), KILN_UP.h1(AMD)], constraints="~> 2.3")
    + _SAME
).encode()


@dataclass
class ConflictsInMemory:
    """Conflict handling for an in-memory file. With `silent`, the registry is unreachable."""

    disk: Disk
    silent: bool = False

    def find(self, path: Path) -> ConflictedLockFile | None:
        try:
            return parse_conflict(self.disk.data, path=self.disk.path, second_reader=SECOND_READER)
        except BrokenMarkersError as error:
            raise build_markers_error(error, self.disk.path) from error

    async def audit(
        self, conflict: ConflictedLockFile, sources: tuple[SourceSpec, ...], platforms: PlatformChoice
    ) -> tuple[Review, ...]:
        return tuple(self._review(side.lock_file) for side in conflict.sides)

    def _review(self, lock_file: LockFile) -> Review:
        audits = {(prepared.address, prepared.version): self._apply_outage(prepared) for prepared in AUDITS}
        review = Review.start(lock_file, settings=ClientSettings(), platforms=[LINUX])
        for entry in lock_file.providers:
            review = review.with_audit(audits[entry.address, entry.version])
        return review

    def _apply_outage(self, prepared: Audit) -> Audit:
        return replace(prepared, source_answers=(silent(DIRECT, "connection refused"),)) if self.silent else prepared

    def resolve(self, conflict: ConflictedLockFile, reviews: tuple[Review, ...], choices: MergeChoices) -> ResolvedFile:
        resolution = resolve_conflict(conflict, list(map(without_other_roots, reviews)), choices)
        if resolution.unresolved:
            return ResolvedFile(resolution=resolution, after=None, review=None)
        after = resolution.render_lock_file(SECOND_READER)
        review = self._review(parse_lock_file(after, path=conflict.path, second_reader=SECOND_READER))
        return ResolvedFile(resolution=resolution, after=after, review=review)

    def forget_configurations(self):
        pass

    def settle(self, files):
        return list(files)

    def save(self, resolved_file: ResolvedFile) -> None:
        assert resolved_file.after is not None
        self.disk.save(Path(self.disk.path), resolved_file.after, expected=resolved_file.resolution.conflict.data)


def conflict_app(*, files: ConflictsInMemory | None = None) -> tuple[LockwardenApp, Disk]:
    """Return an app opened on the conflicted file, and its in-memory disk."""
    conflicts = files or ConflictsInMemory(Disk(CONFLICT))
    world = World(PLAIN, AUDITS)
    app = app_of(world, audit=PreparedAudit(AUDITS), disk=conflicts.disk, keeper=MemoryStore())
    app.setup = replace(app.setup, conflicts=conflicts)
    assert parse_lock_file(PLAIN, path="", second_reader=SECOND_READER).providers
    return app, conflicts.disk
