"""Date a release, and check the policy's `min_age_days`.

- `registry.terraform.io` has `published-at` in its undocumented v2 API, which takes one more request per provider.
- A version list may have `discovered`. OpenTofu's registry has recorded it since 21 April 2026, and gives older
  versions that date (https://github.com/opentofu/registry/pull/4113). We have not confirmed that its API serves it.
- Other registries, including proxies in a `host` block, get the date of the newest accepted GPG signature, unless the
  registry dates an older version.

The `published` date of OpenTofu's documentation API is not used, because the publisher sets it through the Git tag.
"""

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.verdicts.pending_checks import WITH_ORIGIN_HINT
from lockwarden.core.review.verdicts.recorded_evidence import get_bundle_hint
from lockwarden.core.trust.policy.model import Policy, PolicyRequirement
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count

_DAY: Final = timedelta(days=1)


class DateSource(StrEnum):
    REGISTRY = "registry"
    SIGNATURE = "signature"


class ReleaseDate(Struct, frozen=True):
    at: datetime
    source: DateSource

    def describe(self, now: datetime) -> str:
        """Return text such as "signed 3 days ago". The verb says which date is meant."""
        verb = "signed" if self.source is DateSource.SIGNATURE else "added to the registry"
        if now < self.at:
            return f"{verb} on {self.at:%Y-%m-%d}"
        days = (now - self.at) // _DAY
        return f"{verb} {format_count(days, 'day') if days > 0 else 'less than a day'} ago"


def find_signature_date(audit: Audit) -> ReleaseDate | None:
    """Return the date of the origin's newest accepted signature. The signer chooses this date."""
    observations = () if audit.origin is None else audit.origin.observations
    dates = [
        item.signed_at for _, item in observations if isinstance(item, SignedBy) and item.vouches and item.signed_at
    ]
    return ReleaseDate(max(dates), DateSource.SIGNATURE) if dates else None


def find_release_date(audit: Audit) -> ReleaseDate | None:
    """Return the date that `min_age_days` applies to, or None if there is none."""
    registry = audit.registry_date
    # A signature can be backdated, so it counts only once the registry is known to have no date.
    if registry is None or registry.error:
        return None
    return find_signature_date(audit) if registry.at is None else ReleaseDate(registry.at, DateSource.REGISTRY)


def describe_age(audit: Audit, now: datetime) -> str:
    """Say how long ago the release was signed and, if that was queried, added to the registry. May be empty."""
    dates = dict.fromkeys((find_signature_date(audit), find_release_date(audit)))
    return ", ".join(date.describe(now) for date in dates if date is not None)


def check_release_age(audit: Audit, policy: Policy, now: datetime) -> Iterator[Problem]:
    """Check the strictest rule. A release without a date makes the audit incomplete."""
    rule = policy.find_age_rule(audit.address, audit.version)
    if rule is None:
        return
    requirement = f"{rule.rule} requires a minimum age of {format_count(rule.min_age_days, 'day')}"
    date = find_release_date(audit)
    if date is None:
        reason, hint = _explain_missing_date(audit, rule)
        message = f"{requirement}, but {reason}"
        yield Problem(code=ProblemCode.RELEASE_AGE_UNKNOWN, severity=Severity.WARNING, message=message, hint=hint)
        return
    wait = rule.min_age_days * _DAY
    if now - date.at < wait:
        passes_at = (date.at + wait).astimezone(UTC)
        yield Problem(
            code=ProblemCode.RELEASE_TOO_NEW,
            severity=Severity.ERROR,
            message=f"{requirement}, but {audit.version} was {date.describe(now)}. It will pass on "
            f"{passes_at:%Y-%m-%d} after {passes_at:%H:%M} UTC",
            hint=f"wait until then. For an urgent fix, {_suggest_exemption(audit, rule)}",
        )


def _explain_missing_date(audit: Audit, rule: PolicyRequirement) -> tuple[str, str]:
    """Return the reason and a hint."""
    if audit.is_in_house:
        return (
            "an in-house provider has no release dates",
            "leave it out of that block's `providers`, or " + _suggest_exemption(audit, rule),
        )
    if audit.origin is None:
        return "mirrors have no release dates", WITH_ORIGIN_HINT
    if audit.registry_date is None:
        return "the registry's release date was not queried", "run the check again"
    if audit.registry_date.error:
        retry = "run the check again when the registry serves the date"
        if audit.recorded is not None:
            retry = get_bundle_hint(audit.recorded, "use a signed evidence bundle that was created with this policy")
        return f"the registry's release date is unavailable: {audit.registry_date.error}", retry
    return "the release has neither a date in the registry nor an accepted signature", _suggest_exemption(audit, rule)


def _suggest_exemption(audit: Audit, rule: PolicyRequirement) -> str:
    exemption = f'"{audit.address}={audit.version}"'
    return f"add {exemption} to `min_age_exemptions` in {rule.rule}, in a pull request of its own"
