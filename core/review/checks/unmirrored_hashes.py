"""Keep a trusted mirror from failing the hashes of platforms that it has not copied.

Such a hash is `unchecked` with a mirror that is not trusted. It never passes with either.
"""

from msgspec.structs import replace

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.pending_checks import suggest_origin
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone, make_open_reason
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.hashes import ZH


def excuse_unmirrored_hashes(
    rows: tuple[HashRow, ...], entry: LockedProvider, evidence: Evidence, context: ReviewContext
) -> tuple[HashRow, ...]:
    """Change `unexplained` to `unchecked` for each hash that only the origin registry could explain."""
    has_registry = not evidence.audit.is_in_house and not is_placeholder_host(entry.address.hostname.ascii)
    if evidence.origin is not None or not evidence.mirror_has_release or not has_registry:
        return rows
    # If one of the mirror's packages is not locked, a leftover hash may show that the package was swapped.
    packages = [package for result in evidence.trusted_results for package in result.packages if package.hashes]
    if not packages or any(package.hashes.isdisjoint(entry.hash_set) for package in packages):
        return rows

    context = context.without_view()
    at_base = [old for side in context.sides if (old := side.get_entry(entry.address)) and old.version == entry.version]
    known = context.change.find_previously_locked(entry).union(*(old.hash_set for old in at_base))
    reason = make_open_reason(
        ReasonKind.SOURCE_NOT_CONFIGURED,
        f"the trusted mirror has no package with this hash, and {evidence.origin_name} was not queried",
    )
    excused = []
    for row in rows:
        is_leftover = row.is_blocking and row.hash.usable and not row.observations
        # `init` locks the `zh` of every platform with the version. A hash that is added later needs an explanation.
        is_expected = row.hash in known or (row.hash.scheme == ZH and not known)
        if is_leftover and is_expected:
            hint = Reason(kind=ReasonKind.HINT, tone=Tone.ADVICE, text=suggest_origin(row.hash, evidence.audit))
            excused.append(replace(row, verdict=Verdict.UNCHECKED, reasons=(reason, hint)))
        else:
            excused.append(row)
    return tuple(excused)
