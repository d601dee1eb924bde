"""Builders for review contexts: base revisions, a policy and approvals."""

from collections.abc import Iterable
from datetime import UTC, date, datetime

from msgspec.structs import replace

from builders.audits import ADDRESS, FINGERPRINT, VERSION
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import NO_APPROVALS, Approval, Approvals
from lockwarden.core.trust.policy.model import NO_POLICY, Policy, Rule, TrustedKey
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.provider_patterns import ProviderPattern

ALL_PROVIDERS = (ProviderPattern.parse("*/*/*"),)
TODAY = date(2026, 6, 1)
COMMIT = "c0ffee0123456789c0ffee0123456789c0ffee01"


def side(
    *entries: LockedProvider,
    name: str = "origin/main",
    present: bool = True,
    renamed_from: str = "",
    audits: Iterable[Audit] = (),
) -> BaseSide:
    """Return a base revision with these entries."""
    lock_file = LockFile(path=".terraform.lock.hcl", data=b"", providers=entries, warnings=(), client=Client.OPENTOFU)
    return BaseSide(
        name=name,
        commit=COMMIT,
        lock_file=lock_file if present else None,
        renamed_from=renamed_from,
        audits=tuple(audits),
    )


def policy_with_keys(*fingerprints: str, line: int = 3) -> Policy:
    """Return a policy that trusts these keys for every provider, with one rule per key."""
    keys = (
        TrustedKey(
            rule=Rule(".lockwarden.hcl", line + index),
            fingerprint=key,
            owner="Example Releases",
            providers=ALL_PROVIDERS,
        )
        for index, key in enumerate(fingerprints or (FINGERPRINT,))
    )
    return Policy(path=".lockwarden.hcl", keys=tuple(keys))


def approval(
    *hashes: Hash,
    address: ProviderAddress = ADDRESS,
    by: str = "Ada Example <ada@example.test>",
    reason: str = "built by us from the released sources",
    until: date | None = date(2026, 12, 31),
) -> Approval:
    """Return an approval for these hashes."""
    return Approval(
        path=".lockwarden/approvals.hcl",
        line=2,
        address=address,
        version=VERSION,
        hashes=frozenset(hashes),
        verdict=ApprovalVerdict.parse("unexplained"),
        signers=(),
        by=by,
        at=datetime(2026, 5, 20, 10, 0, tzinfo=UTC),
        reason=reason,
        until=until,
    )


def make_review_context(
    *sides: BaseSide,
    policy: Policy = NO_POLICY,
    approvals: Iterable[Approval] = (),
    problems: Iterable[Problem] = (),
) -> ReviewContext:
    """Return a review context with a fixed date."""
    records = tuple(approvals)
    return build_context(
        policy=policy,
        approvals=Approvals(path=".lockwarden/approvals.hcl", records=records) if records else NO_APPROVALS,
        today=TODAY,
        sides=sides,
        problems=tuple(problems),
    )


def build_context(context: ReviewContext = EMPTY_CONTEXT, /, **values: object) -> ReviewContext:
    """Set each value in the part of the context that has a field of its name. `proposed` takes a context."""
    if "proposed" in values:
        values["proposed_rules"] = getattr(values.pop("proposed"), "rules", None)
    for name in ("rules", "change", "root", "hints"):
        part = getattr(context, name)
        if own := {key: values.pop(key) for key in part.__struct_fields__ if key in values}:
            values[name] = replace(part, **own)
    return replace(context, **values)
