"""What admits a hash of a provider that is declared as in-house."""

from pathlib import Path

import pytest
from builders.audits import (
    ADDRESS,
    COSIGN_KEY,
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    audit,
    computed,
    h1,
    make_source_result,
    non_gpg_signed,
    package,
    seen_signature,
    signed,
    zh,
    zh_list,
)
from builders.review_contexts import TODAY, approval, build_context, make_review_context
from builders.reviews import review
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.trust.policy.model import NO_POLICY, OtherKey, Rule, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import Hash

DECLARED = read_policy(
    f'sources {{\nproviders = ["{ADDRESS}"]\nin_house = true\n}}'.encode(), path="p.hcl", folder=Path()
)
H1, ZH = h1("linux"), zh("linux")
MANIFEST = Hash.parse("zh:f569b65999264a9416862bca5cd2a6177d94ccb0424f3a4ef424428912b9cb3c")
EXPIRED = TODAY.replace(year=TODAY.year - 1)


def serve(source, *observations, **facts):
    hashed = [(hash_, computed(LINUX, source=source, package_zh=ZH)) for hash_ in (H1, ZH)]
    return make_source_result(source, *observations, *hashed, packages=[package(LINUX, zh=ZH, h1=H1)], **facts)


def name_key(scheme, fingerprint=COSIGN_KEY):
    providers = DECLARED.sources[0].providers
    key = OtherKey(rule=Rule("p.hcl", 9), scheme=scheme, fingerprint=fingerprint, owner="", providers=providers)
    return replace(DECLARED, other_keys=(key,))


def check(*results, locked=(H1, ZH), policy=DECLARED, approvals=(), is_in_house=True):
    audited = replace(audit(*results), is_in_house=is_in_house)
    context = make_review_context(policy=policy, approvals=approvals)
    return review(locked, audited, standards=context).providers[0].exit_code


@pytest.mark.parametrize("approved", [(H1,), (ZH,), (H1, ZH)])
def test_approval_of_a_package_covers_both_of_its_hashes(approved):
    assert check(serve(MIRROR), approvals=[approval(*approved)], locked=(H1, ZH, MANIFEST)) is ExitCode.OK
    assert check(approvals=[approval(*approved)]) is ExitCode.INCOMPLETE
    assert check(approvals=[approval(*approved, until=EXPIRED)]) is ExitCode.FINDINGS


def test_approval_for_another_package_admits_nothing():
    assert check(serve(MIRROR), approvals=[approval(h1("other"))], locked=(ZH,)) is ExitCode.FINDINGS


@pytest.mark.parametrize(
    ("fingerprint", "expected"), [(COSIGN_KEY, ExitCode.OK), ("sha256:" + "0" * 64, ExitCode.FINDINGS)]
)
def test_only_a_named_signer_admits_a_package(fingerprint, expected):
    signature = seen_signature()
    mirror = replace(serve(MIRROR, (ZH, non_gpg_signed(LINUX, signature=signature))), other_signatures=(signature,))
    assert check(mirror, policy=name_key(SignatureScheme.COSIGN_KEY, fingerprint)) is expected


def test_without_a_mirror_only_a_signer_of_packages_leaves_the_result_open():
    assert check(policy=name_key(SignatureScheme.COSIGN_KEY)) is ExitCode.INCOMPLETE
    assert check(policy=name_key(SignatureScheme.SSHSIG)) is ExitCode.FINDINGS


def test_registry_admits_nothing_if_one_of_several_policies_declares_the_provider():
    origin = serve(ORIGIN, (ZH, signed(LINUX)), lists=[zh_list(ZH)])
    assert check(origin, policy=NO_POLICY, is_in_house=False) is ExitCode.OK
    assert check(origin, policy=combine_policies([NO_POLICY, DECLARED]), is_in_house=False) is ExitCode.FINDINGS


def test_unapproved_package_that_is_not_locked_is_no_error():
    listed = (zh("darwin"), computed(DARWIN, source=MIRROR, package_zh=zh("darwin")))
    assert check(serve(MIRROR, listed), approvals=[approval(H1, ZH)]) is ExitCode.OK


@pytest.mark.parametrize("is_declared", [True, False])
def test_hint_does_not_ask_for_a_declaration_that_is_proposed(is_declared):
    absent = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)
    context = build_context(today=TODAY, proposed=build_context(policy=DECLARED if is_declared else NO_POLICY))
    (provider,) = review((H1, ZH), audit(absent, serve(MIRROR)), standards=context).providers
    (problem,) = (problem for problem in provider.problems if problem.code == "not-at-origin")
    assert problem.hint
    assert ("in_house = true" in problem.hint) is not is_declared
