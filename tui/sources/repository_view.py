"""List an OCI mirror's repositories when the user selects the mirror."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import Final

from msgspec import Struct
from textual import work
from textual.content import Content
from textual.worker import Worker, WorkerState

from lockwarden.core.audit.source_selection.configured_sources import get_repository_template
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceKind
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import InputError, LockwardenError, NotThereError
from lockwarden.core.values.hints import join_hints
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.oci_templates import expand_repository
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.prose import QUIET, render_hint, render_message
from lockwarden.tui.render.styles import OUTCOMES, TONES, WAITING, Indicator
from lockwarden.tui.render.text import join_lines, render_plain, shorten_start
from lockwarden.tui.state.ports import ListRepositories
from lockwarden.tui.widgets.prose_view import ProseView

_LIST_NOT_NEEDED: Final = (
    "the audit does not need the registry's repository list, because it requests each repository by name"
)
_RETRY_HINT: Final = "press enter to retry"


class RepositoryList(Struct, frozen=True, kw_only=True):
    """The result of listing the repositories that match a template."""

    indicator: Indicator
    message: str
    hint: str = ""
    locked: tuple[str, ...] = ()
    """Repository paths of locked providers."""
    others: tuple[str, ...] = ()
    final: bool = True
    """False if a retry could change the result."""


def find_locked_repositories(source: SourceSpec, addresses: Iterable[ProviderAddress]) -> frozenset[OciRepository]:
    """Return the repositories of the providers that this OCI mirror serves."""
    repositories: set[OciRepository] = set()
    for address in addresses:
        if source.method is None or source.method.selects(address):
            try:
                repositories.add(expand_repository(get_repository_template(source.location, source.method), address))
            except InputError:
                continue  # The audit reports providers without a valid repository name.
    return frozenset(repositories)


def get_registry_host(location: str) -> str:
    return location.removeprefix("oci://").partition("/")[0]


def build_pending_listing(registry: str) -> RepositoryList:
    return RepositoryList(indicator=WAITING, message=f"listing repositories on {registry}")


def build_listing(
    registry: str, repositories: Sequence[OciRepository], locked: Collection[OciRepository]
) -> RepositoryList:
    """Summarize the matching repositories, separating those of locked providers."""
    if not repositories:
        return RepositoryList(
            indicator=OUTCOMES[Outcome.NOT_THERE],
            message=f"{registry} lists no repositories that match this mirror's repository template",
            hint=f"some registries hide repositories; {_LIST_NOT_NEEDED}",
        )
    summary = f"{registry} lists {format_count(len(repositories), 'matching repository', 'matching repositories')}"
    locked_paths = tuple(repository.path for repository in repositories if repository in locked)
    if locked:
        summary += f", covering {len(locked_paths)} of {format_count(len(locked), 'locked provider')}"
    return RepositoryList(
        indicator=OUTCOMES[Outcome.ANSWERED],
        message=summary,
        locked=locked_paths,
        others=tuple(repository.path for repository in repositories if repository not in locked),
    )


def build_failed_listing(error: LockwardenError) -> RepositoryList:
    """Describe a failed listing. A registry without a catalog gets a note; other errors can be retried."""
    if isinstance(error, NotThereError):
        return RepositoryList(indicator=TONES[Tone.NOTE], message=error.message, hint=error.hint or _LIST_NOT_NEEDED)
    hint = join_hints((error.hint, _RETRY_HINT))
    return RepositoryList(indicator=OUTCOMES[Outcome.NO_ANSWER], message=error.message, hint=hint, final=False)


def render_repositories(listing: RepositoryList, width: int, *, limit: int) -> Iterator[Content]:
    """Render up to `limit` repositories, those of locked providers first."""
    yield from render_message(listing.indicator, listing.message, width)
    yield from render_hint(listing.hint, width)
    names = [*((path, "") for path in listing.locked), *((path, QUIET) for path in listing.others)]
    # Avoid "and 1 more", which takes as much space as the entry it replaces.
    visible = names if len(names) <= limit else names[: limit - 1]
    for path, style in visible:
        yield Content("    ") + render_plain(shorten_start(path, max(1, width - 4)), style)
    if hidden_count := len(names) - len(visible):
        yield Content("    ") + render_plain(f"and {hidden_count:,} more", QUIET)


_GROUP: Final = "repositories"
_RESERVED_LINES: Final = 21
"""Screen lines reserved for the source and platform lists."""
_MIN_REPOSITORIES: Final = 3


class RepositoryView(ProseView):
    """Shows one source's repositories at a time and caches each listing."""

    def __init__(
        self,
        list_repositories: ListRepositories,
        addresses: Callable[[], tuple[ProviderAddress, ...]],
        on_error: Callable[[BaseException], None],
    ) -> None:
        """`addresses` returns the locked providers. `on_error` receives internal errors."""
        super().__init__(id="repositories")
        self._list_repositories, self._addresses, self._report_error = list_repositories, addresses, on_error
        self.display = False
        self._source: SourceSpec | None = None
        self._listings: dict[SourceSpec, RepositoryList] = {}

    def show_source(self, source: SourceSpec | None) -> None:
        """Show an OCI mirror's repositories, fetching them if necessary. Hide the view for other sources."""
        before = self._source
        self._source = source if source is not None and source.kind is SourceKind.OCI_MIRROR else None
        self._draw()
        if self._source != before:
            self.workers.cancel_group(self, _GROUP)
            if self._source is not None and self._source not in self._listings:
                self._fetch(self._source)

    def retry(self) -> None:
        """Fetch the listing again if it failed."""
        listing = None if self._source is None else self._listings.get(self._source)
        if self._source is not None and listing is not None and not listing.final:
            del self._listings[self._source]
            self._draw()
            self._fetch(self._source)

    @work(group=_GROUP, exclusive=True, exit_on_error=False)
    async def _fetch(self, source: SourceSpec) -> None:
        try:
            repositories = await self._list_repositories(source)
            locked = find_locked_repositories(source, self._addresses())
            self._listings[source] = build_listing(get_registry_host(source.location), repositories, locked)
        except LockwardenError as error:
            self._listings[source] = build_failed_listing(error)
        self._draw()

    def _draw(self) -> None:
        self.display = self._source is not None
        if self._source is not None:
            listing = self._listings.get(self._source) or build_pending_listing(
                get_registry_host(self._source.location)
            )
            limit = max(_MIN_REPOSITORIES, self.screen.size.height - _RESERVED_LINES)
            self.show(lambda width: join_lines(*render_repositories(listing, width, limit=limit)))

    def on_worker_state_changed(self, event: Worker.StateChanged) -> None:
        if event.state is WorkerState.ERROR and event.worker.error is not None:
            self._report_error(event.worker.error)
