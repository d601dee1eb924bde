"""The checksums of a release whose registry serves no key. A policy may still have the key that signed them."""

from collections.abc import Hashable, Iterator, Sequence
from functools import cached_property

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.authentication.keys.copies import select_current_copies
from lockwarden.core.authentication.keys.signing_keys import ConclusionKind, KeyEvaluation
from lockwarden.core.sources.registry.signature_problems import find_signature_problems
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import (
    build_zh_list,
    find_conflicting_files,
    iter_sums_observations,
)
from lockwarden.core.sources.registry.sums_problems import find_unsigned_sums_problems
from lockwarden.core.values.errors import ToolError
from lockwarden.core.values.problem import Problem


class KeylessSums(Struct, frozen=True, dict=True):
    """Implements `KeylessRelease` with the rules for a registry's own keys. It does no I/O."""

    documents: tuple[SignedSums, ...]

    @property
    def files(self) -> Sequence[tuple[bytes, bytes]]:
        return [checksums.unverified_files for checksums in self.documents if checksums.unverified_files]

    @cached_property
    def gpg_failures(self) -> dict[Hashable, ToolError]:
        return {}

    def add_signatures(self, result: SourceResult, evaluations: Sequence[tuple[KeyEvaluation, ...]]) -> SourceResult:
        documents = [
            replace(checksums, report=replace(checksums.report, judgements=judgements))
            for checksums, judgements in zip(self.documents, evaluations, strict=True)
        ]
        source = result.source.id
        observations = iter_sums_observations(documents, source=source, conflicts=find_conflicting_files(documents))
        signed = (
            (hash_, replace(observation, is_key_from_policy=True))
            for hash_, observation in observations
            if isinstance(observation, SignedBy)
        )
        outdated = list(_iter_problems(self.documents, source))
        problems = [problem for problem in result.problems if problem not in outdated]
        problems += _iter_problems(documents, source)
        lists = (build_zh_list(documents, complete=hash_list.complete) for hash_list in result.lists)
        return replace(
            result,
            observations=(*signed, *result.observations),
            signatures=tuple(checksums.signature for checksums in documents),
            keys=select_current_copies(key for group in evaluations for item in group for key in item.keys),
            lists=tuple(filter(None, lists)),
            problems=tuple(dict.fromkeys(problems)),
        )


def find_keyless_sums(documents: tuple[SignedSums, ...]) -> KeylessSums | None:
    """If `init` rejects a release because the registry has no key, no other key can make it pass."""
    if documents and all(checksums.conclusion.kind is ConclusionKind.SKIPPED for checksums in documents):
        return KeylessSums(documents)
    return None


def _iter_problems(documents: Sequence[SignedSums], source: str) -> Iterator[Problem]:
    for checksums in documents:
        yield from find_signature_problems(checksums, source=source)
    yield from find_unsigned_sums_problems(documents, source=source)
