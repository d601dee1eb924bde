"""Policy requirements: violations cite their rule, and an unchecked hash is never reported as missing."""

import pytest
from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    package,
    reported,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.policies import STRANGER, TODAY, approval, key, mirror, policy, requirement
from builders.review_contexts import build_context
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.review.checks.requirements import check_allowed_address
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.trust.approvals.model import NO_APPROVALS, Approvals
from lockwarden.core.trust.policy.model import PolicyRequirement, TrustedMirror
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.severity import Severity

OWN = (h1("linux_amd64"), zh("linux_amd64"))


def evaluate(
    source: Audit | SourceResult,
    *locked: Hash,
    rule: PolicyRequirement,
    mirrors: tuple[TrustedMirror, ...] = (),
    approvals: Approvals = NO_APPROVALS,
) -> Review:
    audited = source if isinstance(source, Audit) else audit(source)
    context = build_context(policy=policy(rule, *mirrors), approvals=approvals, today=TODAY)
    return review(locked, audited, platforms=[LINUX], standards=context)


def list_problems(result: Review) -> list[tuple[str, Severity]]:
    codes = {"not-signed", "scheme-required", "platform-required", "platform-unchecked"}
    return [(problem.code, problem.severity) for problem in result.providers[0].problems if problem.code in codes]


def get_problem(result: Review, code: str) -> Problem:
    (problem,) = (candidate for candidate in result.providers[0].problems if candidate.code == code)
    return problem


class TestAllowedAddresses:
    def problems(self, address: str, **rule: tuple[str, ...]) -> list[Problem]:
        return list(check_allowed_address(ProviderAddress.parse(address), [requirement(**rule)]))  # type: ignore[arg-type]

    def test_allowed_host_and_namespace_pass(self) -> None:
        assert (
            self.problems("registry.opentofu.org/acme/x", hosts=("registry.opentofu.org",), namespaces=("acme",)) == []
        )

    def test_any_address_passes_without_an_allowlist(self) -> None:
        assert self.problems("registry.example.test/other/x") == []

    def test_disallowed_host_error_cites_rule_and_allowlist(self) -> None:
        (problem,) = self.problems("registry.example.test/acme/x", hosts=("registry.opentofu.org", "a.example.test"))
        assert (problem.code, problem.severity) == ("host-not-allowed", Severity.ERROR)
        assert ".lockwarden.hcl line 11" in problem.message
        assert "registry.example.test" in problem.message
        assert "a.example.test, registry.opentofu.org" in problem.hint

    def test_disallowed_namespace_is_an_error(self) -> None:
        (problem,) = self.problems("acme/x", namespaces=("hashicorp",))
        assert problem.code == "namespace-not-allowed"
        assert "namespace acme" in problem.message

    def test_empty_allowlist_rejects_everything(self) -> None:
        (problem,) = self.problems("acme/x", namespaces=())
        assert "remove the provider" in problem.hint

    def test_port_is_part_of_the_host(self) -> None:
        assert self.problems("registry.example.test:8443/acme/x", hosts=("registry.example.test",))

    def test_idn_host_is_compared_and_shown_as_punycode(self) -> None:
        assert self.problems("bücher.example.test/acme/x", hosts=("xn--bcher-kva.example.test",)) == []
        (problem,) = self.problems("registry.opentоfu.org/acme/x", hosts=("registry.opentofu.org",))
        assert "(registry.xn--" in problem.message

    def test_unicode_namespace_is_normalised(self) -> None:
        assert self.problems("BÜCHER/x", namespaces=("bücher",)) == []

    def test_address_is_checked_before_audit(self) -> None:
        context = build_context(policy=policy(requirement(hosts=["registry.opentofu.org"])))
        initial = review(OWN, standards=context)
        assert initial.exit_code is ExitCode.FINDINGS

    def test_rules_for_other_providers_are_ignored(self) -> None:
        rule = requirement(hosts=[], signed=True, platforms=[WINDOWS], providers="registry.example.test/other/*")
        assert evaluate(origin_with(LINUX), *OWN, rule=rule).exit_code is ExitCode.OK


class TestSigned:
    RULE = requirement(signed=True)

    def test_signed_and_derived_hashes_pass(self) -> None:
        assert evaluate(origin_with(LINUX), *OWN, rule=self.RULE).exit_code is ExitCode.OK

    def test_unsigned_hashes_error_has_count_and_rule(self) -> None:
        result = evaluate(origin_with(LINUX, authenticated=False), *OWN, rule=self.RULE)
        problem = get_problem(result, "not-signed")
        assert "2 locked hashes" in problem.message
        assert ".lockwarden.hcl line 11" in problem.message
        assert "signing key" in problem.hint
        assert result.exit_code is ExitCode.FINDINGS

    def test_single_hash_uses_singular(self) -> None:
        result = evaluate(origin_with(LINUX, authenticated=False), zh("linux_amd64"), rule=self.RULE)
        assert "1 locked hash is" in get_problem(result, "not-signed").message

    def test_mirror_archive_in_signed_checksums_passes(self) -> None:
        served = make_source_result(MIRROR, (h1("x"), computed(LINUX, source=MIRROR, package_zh=zh("linux_amd64"))))
        result = evaluate(audit(origin_with(LINUX), served), h1("x"), rule=self.RULE)
        assert list_problems(result) == []

    def test_unpacked_directory_is_unsigned(self) -> None:
        source = make_source_result(MIRROR, (h1("x"), computed(LINUX, source=MIRROR)), platforms=[LINUX])
        result = evaluate(source, h1("x"), rule=self.RULE)
        assert list_problems(result) == [("not-signed", Severity.ERROR)]
        assert "--with-origin" in get_problem(result, "not-signed").hint

    def test_mirror_trusted_by_policy_needs_no_signature(self) -> None:
        source = make_source_result(
            MIRROR, (zh("x"), computed(LINUX, source=MIRROR, package_zh=zh("x"))), platforms=[LINUX]
        )
        assert list_problems(evaluate(source, zh("x"), rule=self.RULE, mirrors=(mirror(),))) == []
        assert list_problems(evaluate(source, zh("x"), rule=self.RULE)) == [("not-signed", Severity.ERROR)]

    def test_mirror_trusted_on_command_line_needs_a_signature(self) -> None:
        source = make_source_result(MIRROR, (zh("x"), trusted(LINUX)), platforms=[LINUX])
        assert list_problems(evaluate(source, zh("x"), rule=self.RULE)) == [("not-signed", Severity.ERROR)]

    def test_revoked_signature_is_not_accepted(self) -> None:
        revoked = signed(LINUX, state=SignatureState.REVOKED)
        source = make_source_result(
            ORIGIN,
            (zh("a"), revoked),
            (zh("a"), reported(LINUX)),
            (h1("a"), computed(LINUX, package_zh=zh("a"))),
            platforms=[LINUX],
            lists=[zh_list(zh("a"), authenticated=False)],
        )
        result = evaluate(source, zh("a"), h1("a"), rule=self.RULE)
        assert "2 locked hashes" in get_problem(result, "not-signed").message

    def test_unconfirmed_hash_is_not_reported_as_unsigned(self) -> None:
        assert list_problems(evaluate(origin_with(LINUX), zh("planted"), rule=self.RULE)) == []

    def test_unchecked_hash_is_not_reported_as_unsigned(self) -> None:
        down = make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="503", platforms=None)
        result = evaluate(down, *OWN, rule=self.RULE)
        assert (list_problems(result), result.exit_code) == ([], ExitCode.INCOMPLETE)

    def test_approval_exempts_only_its_own_hashes(self) -> None:
        unsigned = origin_with(LINUX, authenticated=False)
        partial = evaluate(unsigned, *OWN, rule=self.RULE, approvals=Approvals(records=(approval(OWN[0]),)))
        assert str(OWN[1]) in get_problem(partial, "not-signed").message
        both = evaluate(unsigned, *OWN, rule=self.RULE, approvals=Approvals(records=(approval(*OWN),)))
        assert (list_problems(both), both.exit_code) == ([], ExitCode.OK)


class TestSchemes:
    @pytest.mark.parametrize(("kept", "lost"), [(OWN[0], "zh"), (OWN[1], "h1")])
    def test_missing_required_scheme_is_an_error(self, kept: Hash, lost: str) -> None:
        result = evaluate(origin_with(LINUX), kept, rule=requirement(schemes=["h1", "zh"]))
        problem = get_problem(result, "scheme-required")
        assert problem.subject == lost
        assert ".lockwarden.hcl line 11" in problem.message
        assert result.exit_code is ExitCode.FINDINGS

    def test_one_hash_per_scheme_is_enough(self) -> None:
        assert list_problems(evaluate(origin_with(LINUX), *OWN, rule=requirement(schemes=["h1", "zh"]))) == []

    def test_malformed_hash_does_not_satisfy_a_scheme(self) -> None:
        result = evaluate(origin_with(LINUX), OWN[0], Hash("zh:" + "A" * 64), rule=requirement(schemes=["zh"]))
        assert list_problems(result) == [("scheme-required", Severity.ERROR)]


class TestPlatforms:
    def test_any_scheme_covers_a_platform_by_default(self) -> None:
        rule = requirement(platforms=[LINUX])
        for hash_ in OWN:
            assert list_problems(evaluate(origin_with(LINUX), hash_, rule=rule)) == []

    def test_every_scheme_is_required_for_every_platform(self) -> None:
        rule = requirement(platforms=[LINUX, DARWIN], schemes=["h1", "zh"])
        result = evaluate(origin_with(LINUX, DARWIN), *OWN, zh("darwin_arm64"), rule=rule)
        problem = get_problem(result, "platform-required")
        assert problem.subject == "h1:darwin_arm64"
        assert ".lockwarden.hcl line 11" in problem.message
        assert "lockwarden lock --platform darwin_arm64" in problem.hint
        assert result.exit_code is ExitCode.FINDINGS

    def test_listed_but_unlocked_platform_is_missing(self) -> None:
        result = evaluate(origin_with(LINUX, listed_too=[DARWIN]), *OWN, rule=requirement(platforms=[DARWIN]))
        assert get_problem(result, "platform-required").subject == ":darwin_arm64"

    def test_unpublished_platform_is_an_error(self) -> None:
        source = origin_with(LINUX)
        lacking = replace(source, packages=(*source.packages, package(WINDOWS, outcome=Outcome.NOT_THERE)))
        result = evaluate(lacking, *OWN, rule=requirement(platforms=[WINDOWS]))
        message = get_problem(result, "platform-required").message
        assert "no windows_amd64 package" in message

    def test_trusted_mirror_can_supply_an_unpublished_platform(self) -> None:
        source = origin_with(LINUX)
        lacking = replace(source, packages=(*source.packages, package(WINDOWS, outcome=Outcome.NOT_THERE)))
        served = make_source_result(
            MIRROR, (zh("w"), computed(WINDOWS, source=MIRROR, package_zh=zh("w"))), platforms=[WINDOWS]
        )
        rule = requirement(platforms=[WINDOWS])
        assert list_problems(evaluate(audit(lacking, served), *OWN, zh("w"), rule=rule, mirrors=(mirror(),))) == []

    def test_platform_is_not_missing_while_an_h1_is_unchecked(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        result = evaluate(origin_with(LINUX, listed_too=[DARWIN]), *OWN, h1("darwin_arm64"), rule=rule)
        assert (list_problems(result), result.exit_code) == ([], ExitCode.INCOMPLETE)

    def test_unchecked_platform_is_incomplete(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        result = evaluate(origin_with(LINUX, listed_too=[DARWIN]), *OWN, rule=rule)
        assert list_problems(result) == [("platform-unchecked", Severity.WARNING)]
        problem = get_problem(result, "platform-unchecked")
        assert problem.subject == "h1:darwin_arm64"
        assert ".lockwarden.hcl line 11" in problem.message
        assert "--platform darwin_arm64" in problem.hint
        assert result.exit_code is ExitCode.INCOMPLETE

    @pytest.mark.parametrize("unknown", [h1("planted"), Hash("h1:never")])
    def test_rejected_h1_leaves_platform_unchecked(self, unknown: Hash) -> None:
        absent = origin_with(LINUX)
        absent = replace(absent, platforms=frozenset({LINUX}))
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        assert list_problems(evaluate(absent, *OWN, unknown, rule=rule)) == [("platform-unchecked", Severity.WARNING)]

    def test_malformed_hash_leaves_platform_unchecked(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        result = evaluate(origin_with(LINUX, listed_too=[DARWIN]), *OWN, Hash("h1:never"), rule=rule)
        assert list_problems(result) == [("platform-unchecked", Severity.WARNING)]

    def test_disowned_zh_leaves_platform_unchecked(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["zh"])
        assert list_problems(evaluate(origin_with(LINUX), *OWN, zh("planted"), rule=rule)) == [
            ("platform-unchecked", Severity.WARNING)
        ]

    def test_platform_is_unchecked_without_the_origin(self) -> None:
        source = make_source_result(
            MIRROR, (zh("x"), computed(LINUX, source=MIRROR, package_zh=zh("x"))), platforms=[LINUX]
        )
        result = evaluate(source, zh("x"), rule=requirement(platforms=[DARWIN]))
        assert list_problems(result) == [("platform-unchecked", Severity.WARNING)]

    def test_mismatched_mirror_package_need_not_be_locked(self) -> None:
        other = make_source_result(MIRROR, (zh("other"), computed(LINUX, source=MIRROR, package_zh=zh("other"))))
        result = evaluate(audit(origin_with(LINUX), other), *OWN, rule=requirement(platforms=[LINUX]))
        assert list_problems(result) == []

    @pytest.mark.parametrize("locked", [OWN, (*OWN, h1("other"))])
    def test_mismatched_mirror_package_does_not_cover_a_platform(self, locked: tuple[Hash, ...]) -> None:
        other = make_source_result(MIRROR, (h1("other"), computed(DARWIN, source=MIRROR, package_zh=zh("other"))))
        result = evaluate(
            audit(origin_with(LINUX), other), *locked, rule=requirement(platforms=[DARWIN], schemes=["h1"])
        )
        assert list_problems(result) == [("platform-unchecked", Severity.WARNING)]

    def test_policy_platforms_are_the_union_of_requirements(self) -> None:
        rules = policy(requirement(platforms=[LINUX]), requirement(platforms=[DARWIN, LINUX], providers="a.test/b/*"))
        assert rules.platforms == {LINUX, DARWIN}

    def test_multiple_requirements_all_apply(self) -> None:
        rules = policy(requirement(schemes=["h1"], line=3), requirement(schemes=["zh"], line=9))
        result = review((Hash("h9:x"),), audit(origin_with(LINUX)), standards=build_context(policy=rules))
        first, second = (
            problem.message for problem in result.providers[0].problems if problem.code == "scheme-required"
        )
        assert "h1 hash" in first
        assert "line 3" in first
        assert "zh hash" in second
        assert "line 9" in second


@table(
    ("source", "hint"),
    [
        (origin_with(LINUX), "--platform darwin_arm64"),
        (
            replace(origin_with(LINUX), packages=(package(DARWIN, outcome=Outcome.NO_ANSWER, hint="renew the token"),)),
            "renew the token",
        ),
        (
            replace(origin_with(LINUX), packages=(package(DARWIN, outcome=Outcome.NO_ANSWER),)),
            "package can be downloaded",
        ),
        (make_source_result(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None, hint="leave it out"), "leave it out"),
        (make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, platforms=None), "registry is reachable"),
        (make_source_result(MIRROR, platforms=[LINUX]), "--platform darwin_arm64"),
    ],
)
def test_unchecked_platform_hint_matches_the_cause(source: SourceResult, hint: str) -> None:
    result = evaluate(source, rule=requirement(platforms=frozenset({DARWIN})))
    assert hint in get_problem(result, "platform-unchecked").hint


def test_downloaded_package_of_another_signer_points_to_the_key() -> None:
    rules = policy(requirement(platforms=[LINUX]), key(STRANGER))
    result = review((), audit(origin_with(LINUX)), standards=build_context(policy=rules))
    assert "signing key" in get_problem(result, "platform-unchecked").hint
