"""Propose a policy that the audited lock files pass."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from datetime import UTC

from msgspec.structs import replace

from lockwarden.core.audit.batch import collect_audits
from lockwarden.core.audit.release_scope.requested_platforms import resolve_platforms
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.init.omissions import (
    suggest_declarations,
    warn_about_missing_platforms,
    warn_about_unofficial_keys,
)
from lockwarden.core.commands.init.roots import has_all_lock_files
from lockwarden.core.commands.steps import Warn
from lockwarden.core.review.outages.failed_requests import has_no_registry_host
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.origin_proposal import propose_origin_patterns
from lockwarden.core.review.signers.platform_proposal import propose_platforms
from lockwarden.core.review.signers.policy_evidence import EntrySigners, omit_implied_origin, summarize_entries
from lockwarden.core.review.signers.policy_proposal import propose_policy
from lockwarden.core.review.signers.signers_proposal import propose_approval_signers
from lockwarden.core.review.verdicts.package_approvals import DownloadedPackage, find_approved_packages
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.trust.policy.edit import parse_generated_policy, with_sources
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.project_store import ProjectStore


def build_starter_policy(
    reviews: Sequence[Review], options: AuditOptions, runtime: Runtime, finder: ContextFinder, warn: Warn
) -> tuple[bytes, list[EntrySigners]]:
    """Return the policy and the entries that it is based on. Warn about what it leaves out."""
    lock_files = [review.lock_file for review in reviews]
    audits = list(map(omit_missing_host, list_chosen_audits(reviews)))
    approved = set(iter_approved_packages(reviews))
    platforms = select_platforms(options, audits)
    today = runtime.now().astimezone(UTC).date()

    undecided = find_undecided_signers(reviews)
    proposed = propose_policy(
        audits,
        lock_files,
        today=today,
        platforms=platforms,
        approved=approved,
        undecided=undecided,
        has_all_lock_files=has_all_lock_files(lock_files, finder),
    )
    content = b"\n".join(filter(None, (proposed, _propose_signers(lock_files, finder))))
    if options.with_origin or _installs_from_mirrors(runtime):
        proxied = runtime.list_proxied_hosts(file.client for file in lock_files)
        content = _save_origin_check(content, audits, proxied, warn)

    entries = summarize_entries(audits, lock_files, approved)
    warn_about_unofficial_keys(audits, warn)
    suggest_declarations(list_chosen_audits(reviews), warn)
    warn_about_missing_platforms(propose_platforms(entries, platforms), lock_files, options, warn)
    return content, entries


def list_chosen_audits(reviews: Iterable[Review]) -> list[Audit]:
    """Return the evidence for a policy. An implied origin decides the exit code, but no rule may depend on it."""
    return list(map(omit_implied_origin, collect_audits(*reviews).values()))


def require_passing(policy: Policy, reviews: Iterable[Review]) -> None:
    """Raise InputError if the policy would fail an entry that passes without it."""
    for review in reviews:
        governed = review.with_context(review.context.with_policy(policy))
        for before, after in zip(review.providers, governed.providers, strict=True):
            if after.has_failed and not before.has_failed:
                raise InputError(
                    f"the proposed policy was not written, because it would fail {before.address} in "
                    f"{review.lock_file.path}",
                    hint="omit `--write` to print the proposed policy, then copy the parts you need",
                )


def find_undecided_signers(reviews: Iterable[Review]) -> set[ProviderAddress]:
    """Return the providers that have or may have a new signer, which only `pin` accepts."""
    return {
        provider.address
        for review in reviews
        for provider in review.providers
        for problem in provider.problems
        if problem.code is ProblemCode.CHANGE_SIGNER_UNCHECKED
        or (problem.code is ProblemCode.CHANGE_NEW_SIGNER and problem.severity is Severity.ERROR)
    }


def iter_approved_packages(reviews: Iterable[Review]) -> Iterator[DownloadedPackage]:
    for review in reviews:
        for audit in collect_audits(review).values():
            yield from find_approved_packages(audit, review.context.approvals, review.context.today)


def omit_missing_host(audit: Audit) -> Audit:
    """Later checks do not query a host without a registry, so the mirror's packages decide what can be required."""
    if not has_no_registry_host(audit):
        return audit
    return replace(audit, source_answers=tuple(result for result in audit.source_answers if result is not audit.origin))


def select_platforms(options: AuditOptions, audits: Iterable[Audit]) -> frozenset[Platform]:
    """Return the platforms that the user asked for, or none if the lock files decide."""
    if not options.named_platforms and not options.platforms.all_platforms:
        return frozenset()
    return frozenset(platform for audit in audits for platform in resolve_platforms(options.platforms, audit))


def _installs_from_mirrors(runtime: Runtime) -> bool:
    return runtime.configured is not None and runtime.configured.installs_only_from_mirrors


def _save_origin_check(content: bytes, audits: Collection[Audit], proxied_hosts: frozenset[str], warn: Warn) -> bytes:
    """The pins need the origin registry's signatures, so later checks must query it as this run did."""
    for host in sorted(proxied_hosts.intersection(audit.address.hostname.ascii for audit in audits)):
        warn(
            f"the policy does not save `with_origin` for {host}, because checks would then skip the proxy in your "
            "`host` block",
            "if the proxy signs with its own key, generate the policy without `--with-origin`",
        )
    patterns = propose_origin_patterns(audits, proxied_hosts)
    if not patterns:
        return content
    return with_sources(parse_generated_policy(content), [], patterns, with_origin=True)


def _propose_signers(lock_files: Iterable[LockFile], finder: ContextFinder) -> bytes:
    """Generate policy blocks for the keys that signed these lock files' approvals, if any."""
    proposals: dict[bytes, bytes] = {}
    for file in lock_files:
        approvals, verdict = ProjectStore(finder).load_signed_approvals(file)
        proposals.setdefault(approvals.data, propose_approval_signers(approvals, (verdict,)))
    return b"\n".join(filter(None, proposals.values()))
