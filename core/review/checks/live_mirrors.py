"""Report a package that `init` cannot install, although an evidence bundle confirms it."""

from collections.abc import Collection, Iterable, Iterator

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.coverage.reasons import suggest_filling
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.values import Action, Hint, Platform, ProblemCode, Severity
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import ADD_TO_MIRROR_HINT


def check_live_mirrors(
    audit: Audit, requested: Collection[Platform], context: ReviewContext, problems: Iterable[Problem]
) -> Iterator[Problem]:
    """A bundle holds no packages, so the job's mirrors must have them, however the bundle was recorded."""
    platform = current_platform()
    if audit.recorded is None or not _needs_report(platform, requested, context, problems):
        return
    live = [result for result in audit.source_answers if result.source.id in audit.recorded.live_sources]
    if not live or not all(result.lacks_package(platform) for result in live):
        return
    names = " or ".join(result.source.name for result in live)
    fill = suggest_filling(live[0].source, audit, platform) or ADD_TO_MIRROR_HINT
    yield Problem(
        code=ProblemCode.INSTALL_FAILS,
        severity=Severity.ERROR,
        message=f"unusable on {platform}: there is no such package of version {audit.version} on {names}",
        hint=fill
        + ". If `init` uses another mirror too, "
        + Hint("add a `--source` for it", Action.ADD_OTHER_MIRROR)
        + ". If `init` runs only on other platforms, "
        + Hint("name them with `--platform`", Action.CHOOSE_PLATFORMS),
        source=live[0].source.id,
        subject=str(platform),
    )


def _needs_report(
    platform: Platform, requested: Collection[Platform], context: ReviewContext, problems: Iterable[Problem]
) -> bool:
    """Return False if `--platform` names only other platforms, or if `init` is already reported to fail here."""
    required = context.required_platforms
    if required is None or (required.named and platform not in requested):
        return False
    errors = (problem for problem in problems if problem.severity is Severity.ERROR)
    return not any(error.code is ProblemCode.INSTALL_FAILS and error.subject == str(platform) for error in errors)
