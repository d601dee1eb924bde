"""Roots share the review of an entry. Each must still get the result that it would get alone, in any order."""

from datetime import UTC, date, datetime, timedelta
from pathlib import Path

import pytest
from builders.audits import ADDRESS, DARWIN, DEFAULT_HOST_ADDRESS, LINUX, VERSION, audit, h1, origin_with, zh
from builders.review_contexts import TODAY, approval, build_context, policy_with_keys, side
from builders.reviews import entry
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.review.changes.base_locks import BaseLocks
from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.changes.model import BaseSide, SideRole
from lockwarden.core.review.changes.other_versions import VersionHashes
from lockwarden.core.review.changes.precedents import Precedents
from lockwarden.core.review.evaluation import entry as rules
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.applied_rules import ContextFile, Rules
from lockwarden.core.review.model.constraint_conflicts import RootConstraints
from lockwarden.core.review.model.context import (
    FixRun,
    HintFacts,
    ReleaseState,
    RequiredPlatforms,
    ReviewContext,
    RootFacts,
)
from lockwarden.core.review.model.side_rules import SideRules
from lockwarden.core.review.verdicts.package_approvals import list_downloaded_packages
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import Client, ClientSettings, ProblemCode, Severity
from lockwarden.core.values.problem import Problem

SETTINGS, PLATFORMS = ClientSettings(), frozenset({LINUX})
NOW = datetime(2026, 6, 1, tzinfo=UTC)
PUBLIC = DEFAULT_HOST_ADDRESS
ORIGIN = origin_with(LINUX, DARWIN)
AUDITS = {address: audit(ORIGIN, address=address) for address in (ADDRESS, PUBLIC)}
HASHES = (h1("linux_amd64"), zh("linux_amd64"), zh("darwin_arm64"), h1("own"), zh("planted"))
OLD = entry(h1("own"), zh("planted"), address=str(PUBLIC), version="1.0.0")
OLD_AUDIT = audit(ORIGIN, address=PUBLIC, version=OLD.version)
OTHER_VERSION = {PUBLIC: (VersionHashes.from_entry(OLD, "in another root"),)}
OWN_BUILD = replace(approval(h1("own"), address=PUBLIC), verdict=ApprovalVerdict.parse("mirror only"), platform=LINUX)
APPROVALS = Approvals(path="approvals.hcl", data=b"approved", records=(OWN_BUILD,))
RULE_FILES = (ContextFile(path="rules.hcl", digest="0" * 64),)


def read_block(name, *settings):
    text = "\n".join((name + " {", 'providers = ["*/*/*"]', *settings, "}"))
    return read_policy(text.encode(), path=".lockwarden.hcl", folder=Path("/"))


BAN = read_block("deny", 'reason = "leak"')
POLICIES = (
    Rules().policy,
    BAN,
    policy_with_keys("F" * 40),
    read_block("require", "signed = true", f'platforms = ["{DARWIN}"]', 'schemes = ["h1"]'),
    read_block("ignore", 'codes = ["change-protection-removed"]', 'paths = ["prod/**"]', 'reason = "known"'),
)

# Each table has another value for every field of its class.
ENTRY_FIELDS = {
    "address": ADDRESS,
    "version": replace(VERSION, patch=9),
    "constraints": "~> 9.0",
    "hashes": entry(h1("darwin_arm64")).hashes,
    "line": 40,
    "read_as": ADDRESS,
    "moved_from": ADDRESS,
    "beside_old": True,
}
SIDE_FIELDS = {
    "name": "origin/release",
    "commit": "1" * 40,
    "ref": "refs/heads/release",
    "lock_file": side(entry(h1("darwin_arm64"), address=str(PUBLIC))).lock_file,
    "unreadable": "it is damaged",
    "client": Client.TERRAFORM,
    "in_removed_repository": True,
    "moved": {PUBLIC: entry(*HASHES)},
    "renamed_from": "old/.terraform.lock.hcl",
    "is_relinked": True,
    "has_other_registry": True,
    "has_same_root": True,
    "role": SideRole.REPLACED,
    "audits": (OLD_AUDIT,),
}
CONTEXT_FIELDS = {
    "policy": policy_with_keys(),
    "approvals": replace(APPROVALS, data=b"other", records=(replace(OWN_BUILD, by="Bo"),)),
    "policy_files": RULE_FILES,
    "approval_files": RULE_FILES,
    "policy_on_disk": BAN,
    "approvals_on_disk": APPROVALS,
    "parent_approvals": APPROVALS,
    "proposed_rules": Rules(approvals=APPROVALS),
    "side_rules": SideRules(before=Rules(), sides=(Rules(),), after=Rules(policy=BAN), change=Comparison()),
    "other_side_policies": (BAN,),
    "sides": (side(OLD), side(present=False, name="MERGE_HEAD")),
    "history": OTHER_VERSION,
    "precedents": {(PUBLIC, VERSION): Precedents(others=(OLD,), audits=(OLD_AUDIT,))},
    "base_locks": BaseLocks(({PUBLIC: {VERSION: {frozenset(HASHES): ["other"]}}},)),
    "is_for_write": True,
    "view_only": True,
    "edits_only_rules": True,
    "real_path": Path("/prod/.terraform.lock.hcl"),
    "installed_providers": ("prod/.terraform/providers",),
    "backend_host": "backend.example.test",
    "partly_read": frozenset({"/prod"}),
    "base_has_newer_policy": True,
    "root_removed_on": "main",
    "is_new_root": True,
    "vendored_providers": frozenset({PUBLIC}),
    "locked_entries": (OLD,),
    "constraints": RootConstraints(has_lock_file=False),
    "target_policies": (("main", policy_with_keys()),),
    "target_approvals": (("main", APPROVALS),),
    "refused_builds": tuple(list_downloaded_packages(AUDITS[PUBLIC])),
    "committed_entries": (OLD,),
    "fix_run": FixRun(frozenset({PUBLIC}), frozenset()),
    "problems": (Problem(code=ProblemCode.FIX_REFUSED, severity=Severity.ERROR, message="no", subject=str(PUBLIC)),),
    "today": date(2027, 6, 1),
    "now": NOW + timedelta(seconds=1),
    "required_platforms": RequiredPlatforms(frozenset({DARWIN})),
    "in_run": OTHER_VERSION,
    "cached_releases": OTHER_VERSION,
    "earlier_states": {PUBLIC: (ReleaseState(VERSION, frozenset(HASHES), frozenset()),)},
    "committed": ReviewContext(),
}


def list_roots(locked, context):
    """Return one root, and a root for each field that differs from it only in that field."""
    roots = [("nothing", locked, context)]
    roots += ((name, replace(locked, **{name: value}), context) for name, value in ENTRY_FIELDS.items())
    roots += ((name, locked, build_context(context, **{name: value})) for name, value in CONTEXT_FIELDS.items())
    for base in context.sides:
        roots += (
            (name, locked, context.with_sides([replace(base, **{name: value})])) for name, value in SIDE_FIELDS.items()
        )
    return roots


def find_differences(roots):
    """Return the fields whose root gets another result beside the others than alone with its full context."""
    evaluator = BatchEvaluator(SETTINGS)
    differences = []
    for name, locked, context in roots:
        audited = AUDITS[locked.address]
        alone = rules.evaluate_entry(locked, audited, settings=SETTINGS, platforms=PLATFORMS, context=context)
        if evaluator.review(locked, audited, platforms=PLATFORMS, context=context) != rules.adapt_to_root(
            alone, context
        ):
            differences.append(name)
    return differences


def test_every_field_is_varied():
    parts = (ReviewContext, Rules, Comparison, RootFacts, HintFacts)
    fields = {name for part in parts for name in part.__struct_fields__}
    assert CONTEXT_FIELDS.keys() == fields - {"rules", "change", "root", "hints"}
    assert tuple(ENTRY_FIELDS) == LockedProvider.__struct_fields__
    assert tuple(SIDE_FIELDS) == BaseSide.__struct_fields__


@pytest.mark.parametrize("base", ["none", "same entry", "other hashes", "older version"])
@given(
    hashes=st.sets(st.sampled_from(HASHES)),
    policy=st.sampled_from(POLICIES),
    approvals=st.sampled_from([Approvals(), APPROVALS]),
    random=st.randoms(use_true_random=True),
)
def test_shared_result_equals_unshared_result(base, hashes, policy, approvals, random):
    locked = entry(*hashes, address=str(PUBLIC))
    earlier = {
        "same entry": [locked],
        "other hashes": [entry(*HASHES[:3], address=str(PUBLIC))],
        "older version": [OLD],
    }
    sides = tuple(map(side, earlier.get(base, ())))
    roots = list_roots(locked, build_context(policy=policy, approvals=approvals, sides=sides, today=TODAY, now=NOW))
    random.shuffle(roots)
    assert find_differences(roots) == []


def test_shared_rule_that_reads_a_roots_facts_is_found_in_any_order(monkeypatch):
    def check_backend(_address, context):
        if context.root.backend_host:
            yield from CONTEXT_FIELDS["problems"]

    monkeypatch.setattr(rules, "check_approval_verdicts", check_backend)
    roots = list_roots(entry(*HASHES, address=str(PUBLIC)), ReviewContext())
    assert find_differences(roots) == find_differences(reversed(roots)) == ["backend_host"]
