"""Replace a hook's advice to add `--with-origin`, which a commit cannot pass, with the policy's setting."""

from collections.abc import Iterable

from msgspec.structs import replace

from lockwarden.core.evidence.open_requests import find_temporary_failure
from lockwarden.core.policy.model import POLICY_FILE_NAME
from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.reports.model.report import Report, ReportDiagnostic
from lockwarden.core.values import Action, ProblemCode
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.hints import suggests


def suggest_saving_origin(report: Report) -> Report:
    """Print one `sources` block for all providers whose hashes only the origin registry can check."""
    concerned = [diagnostic for diagnostic in report.diagnostics if any(map(_needs_origin, diagnostic.findings))]
    if not concerned:
        return report
    findings = [located for diagnostic in concerned for located in diagnostic.findings if _needs_origin(located)]
    hint = (
        "the mirror alone cannot confirm these hashes. To check the origin registry in every run, add this block to "
        f"{_name_policies(findings)}, and merge that change first"
    )

    def advise(diagnostic: ReportDiagnostic) -> ReportDiagnostic:
        if diagnostic is concerned[-1]:
            return replace(diagnostic, hints=(hint,), snippet=_build_block(findings))
        if any(diagnostic is other for other in concerned):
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


def _name_policies(findings: Iterable[LocatedFinding]) -> str:
    reviews = (located.file.review for located in findings if located.file.review is not None)
    names = {review.context.rules.editable_policy.file_name or POLICY_FILE_NAME for review in reviews}
    return " and ".join(sorted(names))


def _build_block(findings: Iterable[LocatedFinding]) -> tuple[str, ...]:
    addresses = {str(located.provider.address) for located in findings if located.provider is not None}
    listed = (f'    "{address}",' for address in sorted(addresses))
    return ("sources {", "  providers = [", *listed, "  ]", "  with_origin = true", "}")
