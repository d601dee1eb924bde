"""Facts about hashes that the review does not have yet. They are only shown, and no verdict or write reads them."""

from collections.abc import Mapping

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.progress import Progress


def find_early_audit(review: Review, provider: ProviderReview, progress: Progress) -> Audit | None:
    """Return None before the release's metadata has been read, and after its audit has finished."""
    if not provider.is_pending:
        return None
    return progress.get_provider(provider.address).find_partial_audit(review.lock_file.path)


class EarlyRows:
    """Evaluates the unfinished audit of the entry on screen, once for each new result."""

    def __init__(self) -> None:
        self._provider: ProviderReview | None = None
        self._audit: Audit | None = None
        self._rows: Mapping[Hash, HashRow] = {}

    def find(self, review: Review, provider: ProviderReview, progress: Progress) -> Mapping[Hash, HashRow]:
        audit = find_early_audit(review, provider, progress)
        if audit is None:
            return {}
        if provider is not self._provider or audit is not self._audit:
            evaluator = BatchEvaluator(review.settings)
            so_far = evaluator.review(provider.entry, audit, platforms=review.platforms, context=review.context)
            self._provider, self._audit, self._rows = provider, audit, {row.hash: row for row in so_far.rows}
        return self._rows


def add_mirror_download(row: HashRow, provider: ProviderReview, files: Files) -> HashRow:
    """The review of a mirror also hashes packages that the audit does not download."""
    if files.hashed_on_mirrors and (provider.address, provider.entry.version, row.hash) in files.hashed_on_mirrors:
        return replace(row, disposition=replace(row.disposition, verified_locally=True))
    return row
