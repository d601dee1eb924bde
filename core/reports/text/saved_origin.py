"""Replace a hook's advice to add `--with-origin`, which a commit cannot pass, with the policy's setting."""

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.open_requests import find_temporary_failure
from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.reports.model.report import Report, ReportDiagnostic
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values import Action, ProblemCode
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.hints import suggests

_MERGE_POLICY: Final = (
    "this change sets `with_origin`, but only the committed policy applies. Commit and merge that file on its own first"
)


def suggest_saving_origin(report: Report) -> Report:
    """Print one `sources` block for all providers whose hashes only the origin registry can check."""
    # `install-fails` can absorb unchecked hashes. Its own hint, to fill the mirror, is the step that works.
    unchecked = (diagnostic for diagnostic in report.diagnostics if diagnostic.code is ProblemCode.UNCHECKED)
    concerned = [diagnostic for diagnostic in unchecked if any(map(_needs_origin, diagnostic.findings))]
    if not concerned:
        return report
    findings = [located for diagnostic in concerned for located in diagnostic.findings if _needs_origin(located)]
    hint = _MERGE_POLICY
    block: tuple[str, ...] = ()
    if unsaved := [located for located in findings if not _is_saved(located)]:
        block = _build_block(unsaved)
        hint = (
            "the mirror alone cannot confirm these hashes, so every check needs the origin registry. If CI cannot "
            f"reach it, CI needs an evidence bundle. Add this block to {_name_policies(unsaved)}, and merge it first"
        )

    def advise(diagnostic: ReportDiagnostic) -> ReportDiagnostic:
        if diagnostic is concerned[-1]:
            return replace(diagnostic, hints=(hint,), snippet=block)
        if diagnostic.code is ProblemCode.MIRROR_ONLY or any(diagnostic is other for other in concerned):
            return replace(diagnostic, hints=())
        return diagnostic

    return replace(report, diagnostics=tuple(map(advise, report.diagnostics)))


def _needs_origin(located: LocatedFinding) -> bool:
    provider, finding = located.provider, located.finding
    if provider is None or finding.code is not ProblemCode.UNCHECKED:
        return False
    # A made-up host has no registry, and a mirror's outage is no reason to change the policy.
    if is_placeholder_host(provider.address.hostname.ascii) or find_temporary_failure(provider.audit):
        return False
    return any(suggests(reason.text, Action.ADD_ORIGIN) for reason in finding.all_reasons)


def _is_saved(located: LocatedFinding) -> bool:
    """Return whether the working tree's policy already has the block."""
    review, provider = located.file.review, located.provider
    assert review is not None and provider is not None  # noqa: S101, PT018 - the finding is about a provider's hash
    return review.context.rules.editable_policy.adds_origin(provider.address)


def _name_policies(findings: Iterable[LocatedFinding]) -> str:
    reviews = (located.file.review for located in findings if located.file.review is not None)
    names = {review.context.rules.editable_policy.file_name or POLICY_FILE_NAME for review in reviews}
    return " and ".join(sorted(names))


def _build_block(findings: Iterable[LocatedFinding]) -> tuple[str, ...]:
    addresses = {str(located.provider.address) for located in findings if located.provider is not None}
    listed = (f'    "{address}",' for address in sorted(addresses))
    return ("sources {", "  providers = [", *listed, "  ]", "  with_origin = true", "}")
