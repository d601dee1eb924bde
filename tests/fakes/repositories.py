"""Audited repositories in memory, as the review screen sees them."""

from collections.abc import Iterable, Mapping
from pathlib import Path

from builders.reading import parse
from msgspec import Struct
from msgspec.structs import replace

from fakes.lock_files import HEADER, HOST, block, signed
from fakes.releases import Release, audit, key, origin, release
from fakes.sessions import SETTINGS, Loaded, create_files, load_files
from fakes.store import MemoryStore
from lockwarden.core.authentication.evidence.events import ProviderAudited
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import LockFileInvalidError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.listing import ListOptions
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.review_state import ReviewState, with_row
from lockwarden.tui.state.session import Session
from lockwarden.tui.state.view import View, ViewBuilder

AMD, ARM = "linux_amd64", "darwin_arm64"
BASE = "main"
NEW_KEY = key("B2" * 20, "New Releases <new@example.test>")
OLDEST, OLD, WIDGET = (release(f"{HOST}/acme/widget", f"1.{minor}.0", platforms=(AMD, ARM)) for minor in range(3))
ROTATED = release(f"{HOST}/acme/widget", "2.0.0", platforms=(AMD, ARM), signing=NEW_KEY)
OTHERS = tuple(release(f"{HOST}/acme/{name}", "3.0.0", platforms=(AMD, ARM)) for name in ("gauge", "relay"))
AUDITS = tuple(audit(item, origin(item, downloaded=[AMD, ARM])) for item in (OLDEST, OLD, WIDGET, ROTATED, *OTHERS))


def entry(item: Release, *extra: Hash, h1: Iterable[str] = (AMD, ARM)) -> str:
    """Return a block with the signed hashes, the `h1` hashes of some platforms, and any extra hashes."""
    return block(str(item.address), str(item.version), [*signed(item), *map(item.h1, h1), *extra])


def pin(fingerprint: str) -> bytes:
    """Return a policy that pins one key for acme/widget."""
    return f'signing_key "{fingerprint}" {{ providers = ["{WIDGET.address}"] }}\n'.encode()


def lock_path(root: str) -> Path:
    return Path(root, ".terraform.lock.hcl")


class Root(Struct, frozen=True):
    """A root's `provider` blocks, now and at the base revision, and its rules."""

    text: str
    before: str | None = None
    """None if there is no base revision."""
    policy: bytes = b""
    approvals: bytes = b""
    problems: tuple[Problem, ...] = ()

    def load(self, path: Path, audits: tuple[Audit, ...]) -> Loaded:
        try:
            lock_file = parse((HEADER + self.text).encode(), path=str(path))
        except LockFileInvalidError as error:
            return error
        bases = {} if self.before is None else {BASE: parse((HEADER + self.before).encode(), path=str(path))}
        store = MemoryStore(policy=self.policy, approvals=self.approvals, bases=bases)
        context = store.load_context(lock_file, base=BASE if bases else "").with_audits(audits)
        return lock_file, SETTINGS, replace(context, problems=self.problems)


def open_roots(roots: Mapping[str, Root], audits: tuple[Audit, ...] = AUDITS) -> Files:
    """Return the state in which every file has been read and the audit has just started."""
    loaded = {lock_path(name): root.load(lock_path(name), audits) for name, root in roots.items()}
    return transitions.restart_audit(load_files(create_files(tuple(loaded)), loaded))


def finish_audit(files: Files, audits: Iterable[Audit] = AUDITS, phase: Phase = Phase.FINISHED) -> Files:
    events = [ProviderAudited(audit=item) for item in audits]
    return transitions.end_audit(transitions.apply_events(files, SETTINGS, events), phase)


def audit_roots(roots: Mapping[str, Root], audits: tuple[Audit, ...] = AUDITS) -> Files:
    return finish_audit(open_roots(roots, audits), audits)


def wrap_session(session: Session) -> Files:
    """Return the state of a run with this one lock file."""
    return replace(create_files((lock_path("infra"),), session), progress=session.progress)


def build_view(files: Files, state: ReviewState | None = None, **options) -> View:
    return ViewBuilder().build(files, state or ReviewState(options=ListOptions(**options)))


def select_provider(view: View, address: ProviderAddress) -> View:
    """Move the cursor to the first row that starts with the provider."""
    row = next(row for row in view.listing.selectable if row.entries and row.entries[0].key.address == address)
    return build_view(view.files, with_row(view.state, row))
