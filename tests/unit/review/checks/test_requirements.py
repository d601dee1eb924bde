"""Policy requirements: violations cite their rule, and an unchecked hash is never reported as missing."""

from __future__ import annotations

import pytest
from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    answer,
    audit,
    computed,
    h1,
    origin_with,
    package,
    reported,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.policies import TODAY, approval, mirror, policy, requirement
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.approvals.model import NO_APPROVALS, Approvals
from lockwarden.core.evidence.source_answers import Audit, Outcome, Problem, SourceResult
from lockwarden.core.policy.model import PolicyRequirement, TrustedMirror
from lockwarden.core.review.checks.requirements import check_allowed_address
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.signing_keys import SignatureState

OWN = (h1("linux_amd64"), zh("linux_amd64"))


def held(
    known: Audit | SourceResult,
    *locked: Hash,
    rule: PolicyRequirement,
    also: tuple[TrustedMirror, ...] = (),
    approvals: Approvals = NO_APPROVALS,
) -> Review:
    audited = known if isinstance(known, Audit) else audit(known)
    context = ReviewContext(policy=policy(rule, *also), approvals=approvals, today=TODAY)
    return review(locked, audited, platforms=[LINUX], standards=context)


def told(done: Review) -> list[tuple[str, Severity]]:
    codes = {"not-signed", "scheme-required", "platform-required", "platform-unchecked"}
    return [(problem.code, problem.severity) for problem in done.providers[0].problems if problem.code in codes]


def the_problem(done: Review, code: str) -> Problem:
    (problem,) = (candidate for candidate in done.providers[0].problems if candidate.code == code)
    return problem


class TestPlace:
    def problems(self, address: str, **rule: tuple[str, ...]) -> list[Problem]:
        return list(check_allowed_address(ProviderAddress.parse(address), [requirement(**rule)]))  # type: ignore[arg-type]

    def test_a_host_and_a_namespace_that_are_allowed_are_no_problem(self) -> None:
        assert (
            self.problems("registry.opentofu.org/acme/x", hosts=("registry.opentofu.org",), namespaces=("acme",)) == []
        )

    def test_without_a_list_everything_is_allowed(self) -> None:
        assert self.problems("registry.example.test/other/x") == []

    def test_another_host_is_an_error_that_names_the_rule_and_what_it_allows(self) -> None:
        (problem,) = self.problems("registry.example.test/acme/x", hosts=("registry.opentofu.org", "a.example.test"))
        assert (problem.code, problem.severity) == ("host-not-allowed", Severity.ERROR)
        assert ".lockwarden.hcl line 11" in problem.message
        assert "registry.example.test" in problem.message
        assert "a.example.test, registry.opentofu.org" in problem.hint

    def test_another_namespace_is_an_error(self) -> None:
        (problem,) = self.problems("acme/x", namespaces=("hashicorp",))
        assert problem.code == "namespace-not-allowed"
        assert "namespace acme" in problem.message

    def test_an_empty_list_allows_nothing_and_says_so(self) -> None:
        (problem,) = self.problems("acme/x", namespaces=())
        assert "remove the provider" in problem.hint

    def test_a_port_is_another_host(self) -> None:
        assert self.problems("registry.example.test:8443/acme/x", hosts=("registry.example.test",))

    def test_an_international_host_is_compared_and_shown_by_its_ascii_form(self) -> None:
        assert self.problems("bücher.example.test/acme/x", hosts=("xn--bcher-kva.example.test",)) == []
        (problem,) = self.problems("registry.opentоfu.org/acme/x", hosts=("registry.opentofu.org",))
        assert "(registry.xn--" in problem.message

    def test_an_international_namespace_is_compared_in_its_normal_form(self) -> None:
        assert self.problems("BÜCHER/x", namespaces=("bücher",)) == []

    def test_it_needs_no_audit(self) -> None:
        context = ReviewContext(policy=policy(requirement(hosts=["registry.opentofu.org"])))
        initial = review(OWN, standards=context)
        assert initial.exit_code is ExitCode.FINDINGS

    def test_rules_for_other_providers_require_nothing(self) -> None:
        rule = requirement(hosts=[], signed=True, platforms=[WINDOWS], providers="registry.example.test/other/*")
        assert held(origin_with(LINUX), *OWN, rule=rule).exit_code is ExitCode.OK


class TestSigned:
    RULE = requirement(signed=True)

    def test_signed_hashes_and_what_was_computed_from_a_signed_archive_have_it(self) -> None:
        assert held(origin_with(LINUX), *OWN, rule=self.RULE).exit_code is ExitCode.OK

    def test_an_unsigned_list_is_an_error_that_counts_the_hashes_and_names_the_rule(self) -> None:
        result = held(origin_with(LINUX, authenticated=False), *OWN, rule=self.RULE)
        problem = the_problem(result, "not-signed")
        assert "2 locked hashes" in problem.message
        assert ".lockwarden.hcl line 11" in problem.message
        assert "signing key" in problem.hint
        assert result.exit_code is ExitCode.FINDINGS

    def test_single_hash_uses_singular(self) -> None:
        result = held(origin_with(LINUX, authenticated=False), zh("linux_amd64"), rule=self.RULE)
        assert "1 locked hash is" in the_problem(result, "not-signed").message

    def test_a_mirrors_package_is_signed_when_the_origins_signed_list_has_its_archive(self) -> None:
        served = answer(MIRROR, (h1("x"), computed(LINUX, source=MIRROR, package_zh=zh("linux_amd64"))))
        result = held(audit(origin_with(LINUX), served), h1("x"), rule=self.RULE)
        assert told(result) == []

    def test_a_directory_is_not_signed_by_anyone(self) -> None:
        source = answer(MIRROR, (h1("x"), computed(LINUX, source=MIRROR)), platforms=[LINUX])
        result = held(source, h1("x"), rule=self.RULE)
        assert told(result) == [("not-signed", Severity.ERROR)]
        assert "--with-origin" in the_problem(result, "not-signed").hint

    def test_a_mirror_that_the_policy_trusts_needs_no_signature(self) -> None:
        source = answer(MIRROR, (zh("x"), computed(LINUX, source=MIRROR, package_zh=zh("x"))), platforms=[LINUX])
        assert told(held(source, zh("x"), rule=self.RULE, also=(mirror(),))) == []
        assert told(held(source, zh("x"), rule=self.RULE)) == [("not-signed", Severity.ERROR)]

    def test_a_mirror_that_the_command_line_trusts_does(self) -> None:
        source = answer(MIRROR, (zh("x"), trusted(LINUX)), platforms=[LINUX])
        assert told(held(source, zh("x"), rule=self.RULE)) == [("not-signed", Severity.ERROR)]

    def test_revoked_signature_is_not_accepted(self) -> None:
        revoked = signed(LINUX, state=SignatureState.REVOKED)
        source = answer(
            ORIGIN,
            (zh("a"), revoked),
            (zh("a"), reported(LINUX)),
            (h1("a"), computed(LINUX, package_zh=zh("a"))),
            platforms=[LINUX],
            lists=[zh_list(zh("a"), authenticated=False)],
        )
        result = held(source, zh("a"), h1("a"), rule=self.RULE)
        assert "2 locked hashes" in the_problem(result, "not-signed").message

    def test_a_hash_that_nothing_confirms_is_left_to_its_verdict(self) -> None:
        assert told(held(origin_with(LINUX), zh("planted"), rule=self.RULE)) == []

    def test_what_could_not_be_asked_is_left_to_its_verdict(self) -> None:
        down = answer(ORIGIN, outcome=Outcome.NO_ANSWER, detail="503", platforms=None)
        result = held(down, *OWN, rule=self.RULE)
        assert (told(result), result.exit_code) == ([], ExitCode.INCOMPLETE)

    def test_a_record_accepts_the_hashes_that_it_names_and_no_others(self) -> None:
        unsigned = origin_with(LINUX, authenticated=False)
        partial = held(unsigned, *OWN, rule=self.RULE, approvals=Approvals(records=(approval(OWN[0]),)))
        assert str(OWN[1]) in the_problem(partial, "not-signed").message
        both = held(unsigned, *OWN, rule=self.RULE, approvals=Approvals(records=(approval(*OWN),)))
        assert (told(both), both.exit_code) == ([], ExitCode.OK)


class TestSchemes:
    @pytest.mark.parametrize(("kept", "lost"), [(OWN[0], "zh"), (OWN[1], "h1")])
    def test_an_entry_without_a_required_scheme_is_an_error(self, kept: Hash, lost: str) -> None:
        result = held(origin_with(LINUX), kept, rule=requirement(schemes=["h1", "zh"]))
        problem = the_problem(result, "scheme-required")
        assert problem.subject == lost
        assert ".lockwarden.hcl line 11" in problem.message
        assert result.exit_code is ExitCode.FINDINGS

    def test_one_of_each_is_enough(self) -> None:
        assert told(held(origin_with(LINUX), *OWN, rule=requirement(schemes=["h1", "zh"]))) == []

    def test_a_hash_that_can_never_match_does_not_count(self) -> None:
        result = held(origin_with(LINUX), OWN[0], Hash("zh:" + "A" * 64), rule=requirement(schemes=["zh"]))
        assert told(result) == [("scheme-required", Severity.ERROR)]


class TestPlatforms:
    def test_a_platform_with_some_hash_is_covered_when_no_scheme_is_named(self) -> None:
        rule = requirement(platforms=[LINUX])
        for hash_ in OWN:
            assert told(held(origin_with(LINUX), hash_, rule=rule)) == []

    def test_each_named_scheme_is_required_of_each_platform(self) -> None:
        rule = requirement(platforms=[LINUX, DARWIN], schemes=["h1", "zh"])
        result = held(origin_with(LINUX, DARWIN), *OWN, zh("darwin_arm64"), rule=rule)
        problem = the_problem(result, "platform-required")
        assert problem.subject == "h1:darwin_arm64"
        assert ".lockwarden.hcl line 11" in problem.message
        assert "lockwarden lock --platform darwin_arm64" in problem.hint
        assert result.exit_code is ExitCode.FINDINGS

    def test_listed_but_unlocked_platform_is_missing(self) -> None:
        result = held(origin_with(LINUX, listed_too=[DARWIN]), *OWN, rule=requirement(platforms=[DARWIN]))
        assert the_problem(result, "platform-required").subject == ":darwin_arm64"

    def test_a_platform_that_the_release_does_not_have_is_an_error_of_its_own(self) -> None:
        source = origin_with(LINUX)
        lacking = replace(source, packages=(*source.packages, package(WINDOWS, outcome=Outcome.NOT_THERE)))
        result = held(lacking, *OWN, rule=requirement(platforms=[WINDOWS]))
        message = the_problem(result, "platform-required").message
        assert "no windows_amd64 package" in message

    def test_a_trusted_mirror_may_have_a_platform_that_the_origin_lacks(self) -> None:
        source = origin_with(LINUX)
        lacking = replace(source, packages=(*source.packages, package(WINDOWS, outcome=Outcome.NOT_THERE)))
        served = answer(MIRROR, (zh("w"), computed(WINDOWS, source=MIRROR, package_zh=zh("w"))), platforms=[WINDOWS])
        rule = requirement(platforms=[WINDOWS])
        assert told(held(audit(lacking, served), *OWN, zh("w"), rule=rule, also=(mirror(),))) == []

    def test_an_h1_that_is_unchecked_may_be_the_platforms_so_nothing_is_called_missing(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        result = held(origin_with(LINUX, listed_too=[DARWIN]), *OWN, h1("darwin_arm64"), rule=rule)
        assert (told(result), result.exit_code) == ([], ExitCode.INCOMPLETE)

    def test_unchecked_platform_is_incomplete(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        result = held(origin_with(LINUX, listed_too=[DARWIN]), *OWN, rule=rule)
        assert told(result) == [("platform-unchecked", Severity.WARNING)]
        problem = the_problem(result, "platform-unchecked")
        assert problem.subject == "h1:darwin_arm64"
        assert ".lockwarden.hcl line 11" in problem.message
        assert "--platform darwin_arm64" in problem.hint
        assert result.exit_code is ExitCode.INCOMPLETE

    @pytest.mark.parametrize("unknown", [h1("planted"), Hash("h1:never")])
    def test_a_hash_whose_verdict_is_settled_leaves_it_open(self, unknown: Hash) -> None:
        absent = origin_with(LINUX)
        absent = replace(absent, platforms=frozenset({LINUX}))
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        assert told(held(absent, *OWN, unknown, rule=rule)) == [("platform-unchecked", Severity.WARNING)]

    def test_a_hash_that_can_never_match_is_no_platforms(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["h1"])
        result = held(origin_with(LINUX, listed_too=[DARWIN]), *OWN, Hash("h1:never"), rule=rule)
        assert told(result) == [("platform-unchecked", Severity.WARNING)]

    def test_a_disowned_zh_is_no_excuse_either(self) -> None:
        rule = requirement(platforms=[DARWIN], schemes=["zh"])
        assert told(held(origin_with(LINUX), *OWN, zh("planted"), rule=rule)) == [
            ("platform-unchecked", Severity.WARNING)
        ]

    def test_an_origin_that_was_not_asked_leaves_it_open(self) -> None:
        source = answer(MIRROR, (zh("x"), computed(LINUX, source=MIRROR, package_zh=zh("x"))), platforms=[LINUX])
        result = held(source, zh("x"), rule=requirement(platforms=[DARWIN]))
        assert told(result) == [("platform-unchecked", Severity.WARNING)]

    def test_a_strange_package_of_a_mirror_is_no_hash_that_has_to_be_locked(self) -> None:
        other = answer(MIRROR, (zh("other"), computed(LINUX, source=MIRROR, package_zh=zh("other"))))
        result = held(audit(origin_with(LINUX), other), *OWN, rule=requirement(platforms=[LINUX]))
        assert told(result) == []

    @pytest.mark.parametrize("locked", [OWN, (*OWN, h1("other"))])
    def test_nor_one_that_would_do_for_the_platform(self, locked: tuple[Hash, ...]) -> None:
        other = answer(MIRROR, (h1("other"), computed(DARWIN, source=MIRROR, package_zh=zh("other"))))
        result = held(audit(origin_with(LINUX), other), *locked, rule=requirement(platforms=[DARWIN], schemes=["h1"]))
        assert told(result) == [("platform-unchecked", Severity.WARNING)]

    def test_the_policy_names_every_platform_of_its_requirements(self) -> None:
        rules = policy(requirement(platforms=[LINUX]), requirement(platforms=[DARWIN, LINUX], providers="a.test/b/*"))
        assert rules.platforms == {LINUX, DARWIN}

    def test_requirements_of_several_rules_add_up(self) -> None:
        rules = policy(requirement(schemes=["h1"], line=3), requirement(schemes=["zh"], line=9))
        result = review((Hash("h9:x"),), audit(origin_with(LINUX)), standards=ReviewContext(policy=rules))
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
        (answer(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None, hint="leave it out"), "leave it out"),
        (answer(ORIGIN, outcome=Outcome.NO_ANSWER, platforms=None), "registry is reachable"),
        (answer(MIRROR, platforms=[LINUX]), "--platform darwin_arm64"),
    ],
)
def test_unchecked_platform_hint_matches_the_cause(source: SourceResult, hint: str) -> None:
    result = held(source, rule=requirement(platforms=frozenset({DARWIN})))
    assert hint in the_problem(result, "platform-unchecked").hint
