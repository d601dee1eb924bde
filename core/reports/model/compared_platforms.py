"""Say on which platforms a mirror's packages were compared with the origin registry's.

If the CLI configuration has both a mirror and `direct`, only the origin is searched for the other locked platforms.
Every hash can then be confirmed, although the mirror serves a swapped package for one of those platforms.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.values import Platform
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.text.amounts import summarize_names

_MAX_NAMED_MIRRORS: Final = 2


class ComparedMirror(Struct, frozen=True, kw_only=True):
    """One mirror's part in the audit of one entry."""

    name: str
    served: frozenset[Platform]
    compared: frozenset[Platform]
    skipped: frozenset[Platform]
    """The mirror's platforms with a locked `h1` for which its package was not requested."""
    is_configured_beside_origin: bool


def iter_compared_mirrors(provider: ProviderReview) -> Iterator[ComparedMirror]:
    """Yield each mirror that has the release, if the origin registry has it too."""
    audit = provider.audit
    if audit is None or audit.origin is None or audit.origin.outcome is not Outcome.ANSWERED:
        return
    origin = audit.origin
    for result in audit.source_answers:
        if not result.source.kind.traits.is_mirror or result.outcome is not Outcome.ANSWERED:
            continue
        locked = frozenset(package.platform for package in origin.packages if package.h1s & provider.entry.hash_set)
        locked |= find_locked_approved_platforms(provider)
        served = result.platforms or frozenset()
        queried = {package.platform for package in result.packages}
        hashed = frozenset(package.platform for package in result.packages if package.hashes)
        yield ComparedMirror(
            name=result.describe_source(provider.address),
            served=served,
            compared=hashed.intersection(package.platform for package in origin.packages if package.hashes),
            skipped=(locked & served) - queried,
            is_configured_beside_origin=result.source.id in audit.chain and origin.source.id in audit.chain,
        )


def find_locked_approved_platforms(provider: ProviderReview) -> frozenset[Platform]:
    """If no package was hashed for a locked `h1`, only its approval names the platform."""
    approvals = (row.approval for row in provider.rows if row.approval is not None and row.hash.scheme == H1)
    return frozenset(approval.platform for approval in approvals if approval.platform is not None)


def has_partly_compared_mirror(provider: ProviderReview) -> bool:
    return any(mirror.skipped for mirror in iter_compared_mirrors(provider))


def describe_compared_mirrors(providers: Iterable[ProviderReview], *, is_replayed: bool) -> Iterator[str]:
    """Describe the mirrors that are configured beside `direct`, or were skipped on a locked platform."""
    by_name: defaultdict[str, list[ComparedMirror]] = defaultdict(list)
    for provider in providers:
        for mirror in iter_compared_mirrors(provider):
            by_name[mirror.name].append(mirror)

    advice = "add `--with-origin` to compare every locked platform"
    if is_replayed:
        advice = "record the bundle with `--with-origin` and no failed download to compare every locked platform"

    # Each root can have a vendored mirror of its own, so mirrors with the same result share a sentence.
    names_by_scope: defaultdict[str, list[str]] = defaultdict(list)
    for name, entries in by_name.items():
        if any(entry.skipped for entry in entries):
            names_by_scope[f"{_describe_platforms(entries)} ({advice})"].append(name)
        elif any(entry.is_configured_beside_origin for entry in entries):
            names_by_scope[_describe_platforms(entries)].append(name)
    for scope, names in names_by_scope.items():
        yield f"The packages of {summarize_names(names, _MAX_NAMED_MIRRORS)} were {scope}"


def _describe_platforms(entries: Sequence[ComparedMirror]) -> str:
    """An approved build or a missing package makes the platforms differ from release to release."""
    for_all = frozenset.intersection(*(entry.compared for entry in entries))
    for_some = frozenset.union(*(entry.compared for entry in entries)) - for_all
    parts = []
    if for_all:
        parts.append(f"on {_join(for_all)}")
    if for_some:
        parts.append(f"on {_join(for_some)} for some releases")
    if not parts:
        return "not compared on any platform"
    if any(entry.served - entry.compared for entry in entries):
        return f"compared only {', and '.join(parts)}"
    return f"compared {', and '.join(parts)}"


def _join(platforms: Iterable[Platform]) -> str:
    return ", ".join(map(str, sorted(platforms)))
