"""Builders for multi-repository audit results."""

from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from builders.audits import (
    ADDRESS,
    DARWIN,
    LINUX,
    ORIGIN,
    audit,
    make_source_result,
    origin_with,
    reported,
    zh,
    zh_list,
)
from builders.run_results import KEY, SIGNATURE, locked, review_entries
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.extras.organisation.reports.result import OrganisationResult, RepositoryFile, RepositoryResult
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

LINUX_ZH, DARWIN_ZH = zh(str(LINUX)), zh(str(DARWIN))
LONE = ProviderAddress.parse("registry.example.test/acme/lone")
BARE = ProviderAddress.parse("registry.example.test/acme/bare")
SILENT = ProviderAddress.parse("registry.example.test/acme/silent")
OLD = Version.parse("1.0.0")


def signed_origin(key: KeySeen = KEY) -> SourceResult:
    """An origin with two signed packages, and the key that it offers."""
    return replace(origin_with(LINUX, DARWIN), keys=(key,), signatures=(SIGNATURE,))


def unsigned_origin() -> SourceResult:
    """An origin that lists one unsigned package."""
    return make_source_result(
        ORIGIN, (LINUX_ZH, reported(LINUX)), platforms=[LINUX], lists=[zh_list(LINUX_ZH, authenticated=False)]
    )


def unresponsive_origin() -> SourceResult:
    return SourceResult(
        source=ORIGIN, outcome=Outcome.NO_ANSWER, detail="it hangs", ended_at=Stage.DISCOVERY, platforms=None
    )


AUDITS: Mapping[tuple[ProviderAddress, Version], Audit] = {
    (release.address, release.version): release
    for release in (
        audit(signed_origin()),
        audit(signed_origin(), version=OLD),
        audit(signed_origin(), address=LONE),
        audit(unsigned_origin(), address=BARE),
        audit(unresponsive_origin(), address=SILENT),
    )
}


def review(
    path: str,
    *entries: tuple[ProviderAddress, Version, Sequence[Hash]],
    standards: ReviewContext = EMPTY_CONTEXT,
) -> Review:
    """Review a lock file with these entries, which must all be in AUDITS."""
    providers = [locked(*hashes, address=address, version=version) for address, version, hashes in entries]
    audits = [AUDITS[address, version] for address, version, _ in entries]
    return review_entries(providers, *audits, path=path, standards=standards)


def repository(
    name: str,
    reviews: Mapping[str, Review],
    *,
    revision: str = "",
    problems: Iterable[Problem] = (),
    commit: str = "c" * 40,
) -> RepositoryResult:
    """A repository with these lock files."""
    label = f"{name}@{revision}" if revision else name
    files = (
        RepositoryFile(
            path=path, result=FileResult(path=f"{label}:{path}", review=_with_path(file_review, f"{label}:{path}"))
        )
        for path, file_review in reviews.items()
    )
    return RepositoryResult(
        name=name, label=label, revision=revision, commit=commit, files=tuple(files), problems=tuple(problems)
    )


def missing(name: str, message: str = "there is no folder") -> RepositoryResult:
    """A repository that does not exist."""
    problem = Problem(code=ProblemCode.REPOSITORY_MISSING, severity=Severity.ERROR, message=message, hint="clone it")
    return repository(name, {}, problems=(problem,), commit="")


def organisation(*repositories: RepositoryResult) -> OrganisationResult:
    files = tuple(file.result for result in repositories for file in result.files)
    return OrganisationResult(
        repositories=repositories, run=RunResult(sources=(ORIGIN,), files=files), standards_at="HEAD"
    )


def _with_path(original: Review, path: str) -> Review:
    return replace(original, lock_file=replace(original.lock_file, path=path))


def passing_review(path: str = ".terraform.lock.hcl") -> Review:
    return review(path, (ADDRESS, Version.parse("1.2.3"), [LINUX_ZH, DARWIN_ZH]))


def mixed_organisation() -> OrganisationResult:
    """Seven repositories: two that pass, and one each that is tampered, unsigned, unreachable, empty and missing."""
    current = Version.parse("1.2.3")
    return organisation(
        repository("apps/web", {"infra/.terraform.lock.hcl": passing_review()}),
        repository("apps/shop", {".terraform.lock.hcl": passing_review()}),
        repository(
            "apps/planted",
            {
                "a/.terraform.lock.hcl": review("a", (ADDRESS, current, [LINUX_ZH, DARWIN_ZH, zh("planted")])),
                "b/.terraform.lock.hcl": review("b", (ADDRESS, OLD, [LINUX_ZH]), (LONE, current, [LINUX_ZH])),
            },
        ),
        repository("apps/bare", {".terraform.lock.hcl": review("c", (BARE, current, [LINUX_ZH]))}, revision="main"),
        repository("apps/silent", {".terraform.lock.hcl": review("d", (SILENT, current, [LINUX_ZH, DARWIN_ZH]))}),
        repository("apps/empty", {}),
        missing("apps/gone"),
    )
