"""`--explain` shows the evidence behind a provider's status and exit code."""

import pytest
from builders.audits import (
    ADDRESS,
    DARWIN,
    FINGERPRINT,
    LINUX,
    MIRROR,
    SUMS,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    zh,
)
from builders.review_contexts import ALL_PROVIDERS, approval, make_review_context, policy_with_keys, side
from builders.run_results import SIGNATURE, locked, review_entries
from builders.sample_reviews import (
    GADGET,
    GOOD_HASHES,
    UNKNOWN_H1,
    attacked,
    clean_review,
    origin,
    partial_review,
    swapped,
    unreachable_review,
)
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, SignatureState
from lockwarden.core.reports.text.explain import explain_provider
from lockwarden.core.reports.text.hash_table import format_source_result
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.review import Review
from lockwarden.core.trust.policy.model import Policy, PolicyRequirement, Rule, TrustedMirror
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity


def explain(review: Review) -> list[str]:
    return list(explain_provider(review, ADDRESS))


def get_section(review: Review, title: str) -> list[str]:
    lines = explain(review)
    start = lines.index(title) + 1
    end = next((index for index in range(start, len(lines)) if not lines[index]), len(lines))
    return [line.removeprefix("  ") for line in lines[start:end]]


def test_first_line_has_provider_and_status() -> None:
    assert explain(clean_review())[0] == "registry.example.test/acme/widget 1.2.3: passed"
    assert explain(swapped())[0].startswith("registry.example.test/acme/widget 1.2.3: failed")
    assert ": incomplete: " in explain(unreachable_review())[0]


def test_unavailable_source_has_no_overall_summary() -> None:
    assert get_section(clean_review(), "Sources")[-1] == "overall: signed"
    assert get_section(unreachable_review(), "Sources") == [
        "registry.example.test (origin registry) unavailable: connection refused"
    ]


def test_other_providers_are_omitted() -> None:
    assert str(GADGET) not in "\n".join(explain(swapped()))


def test_unlocked_provider_raises_key_error() -> None:
    with pytest.raises(KeyError):
        list(explain_provider(clean_review(), GADGET))


def test_entry_section_has_line_and_hash_counts() -> None:
    assert get_section(clean_review(), "Entry") == [
        "line 1, version 1.2.3, constraints >= 1.0.0",
        "2 hashes: 1 h1, 1 zh",
    ]
    entry = replace(locked(Hash("x9:odd"), line=8), constraints="")
    assert get_section(review_entries([entry], audit(origin())), "Entry") == [
        "line 8, version 1.2.3, constraints none",
        "1 hash: 1 x9",
        "no h1 or zh hash is locked, so `init` accepts any package",
    ]
    assert get_section(review_entries([locked()], audit(origin())), "Entry")[1] == "0 hashes"


def test_changes_section_compares_with_the_base() -> None:
    title = "Changes from origin/main (c0ffee012345)"
    lines = get_section(swapped(), title)
    assert lines[0] == "version 1.2.3, 2 hashes at origin/main"
    assert lines[1].startswith("error: hashes swapped: ")
    assert get_section(clean_review(make_review_context(side(locked(*GOOD_HASHES)))), title)[1:] == ["nothing changed"]
    assert get_section(clean_review(make_review_context(side())), title)[0] == "not locked at origin/main"
    assert not any(line.startswith("Changes from") for line in explain(clean_review()))


def test_policy_section_lists_matching_rules() -> None:
    rule = Rule(".lockwarden.hcl", 9)
    mirrors = tuple(
        TrustedMirror(
            rule=rule, location=f"https://{name}.example.test/", trusted=name == "good", providers=ALL_PROVIDERS
        )
        for name in ("good", "bad")
    )
    requirements = (
        PolicyRequirement(rule=rule, providers=ALL_PROVIDERS),
        PolicyRequirement(
            rule=rule,
            providers=ALL_PROVIDERS,
            signed=True,
            platforms=frozenset({LINUX, DARWIN}),
            schemes=frozenset({"h1"}),
            hosts=frozenset({"registry.example.test"}),
            namespaces=frozenset({"acme"}),
        ),
    )
    policy = replace(policy_with_keys(), mirrors=mirrors, requirements=requirements)
    required = "signatures; platforms darwin_arm64, linux_amd64; hash types h1"
    allowed = "one of the registry hosts registry.example.test; one of the namespaces acme"
    assert get_section(clean_review(make_review_context(policy=policy)), "Policy") == [
        f".lockwarden.hcl line 3: pins signing key {FINGERPRINT} (Example Releases)",
        ".lockwarden.hcl line 9: https://good.example.test/ is trusted",
        ".lockwarden.hcl line 9: https://bad.example.test/ is not trusted",
        ".lockwarden.hcl line 9: requires nothing",
        f".lockwarden.hcl line 9: requires {required}; {allowed}",
    ]
    nameless = replace(policy.keys[0], owner="")
    assert get_section(clean_review(make_review_context(policy=Policy(keys=(nameless,)))), "Policy")[0].endswith(
        FINGERPRINT
    )
    assert "Policy" not in explain(clean_review())


def test_sources_section_lists_each_result() -> None:
    mirror = make_source_result(MIRROR, (h1("other"), computed(LINUX, source=MIRROR, package_zh=zh("other"))))
    lines = get_section(review_entries([locked(*GOOD_HASHES)], audit(origin(), mirror)), "Sources")
    assert lines[0] == "registry.example.test (origin registry) available; linux_amd64 available"
    assert lines[1] == "  list of 1 zh hash, complete, signed by 89ABCDEF01234567"
    assert lines[2] == "mirror (network mirror) available"
    assert lines[-1] == "overall: signed"
    unsigned = get_section(
        review_entries([locked(*GOOD_HASHES)], audit(origin_with(LINUX, authenticated=False))), "Sources"
    )
    assert unsigned[1] == "  list of 1 zh hash, complete, no accepted signature"
    (signed_list,) = origin().lists
    incomplete = replace(origin(), lists=(replace(signed_list, complete=False),))
    assert ", not complete, " in get_section(review_entries([locked(*GOOD_HASHES)], audit(incomplete)), "Sources")[1]
    assert get_section(review_entries([locked(*GOOD_HASHES)]), "Sources") == ["the audit has not finished"]


@pytest.mark.parametrize(
    ("policy", "expected"),
    [
        (Policy(), "only served by the registry"),
        (policy_with_keys(), "pinned by .lockwarden.hcl line 3"),
        (policy_with_keys("F" * 40), "not the key that the policy pins for this provider"),
    ],
)
def test_keys_section_shows_trust_and_signatures(policy: Policy, expected: str) -> None:
    lines = get_section(clean_review(make_review_context(policy=policy)), "Keys")
    assert lines[0].startswith("0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567  Example Releases")
    assert lines[1:] == [
        f"  {expected}",
        "  SHA256SUMS from registry.example.test: good, signs 1 published hash, 1 of them locked",
    ]


def test_keys_section_shows_bad_signature_and_unknown_issuer() -> None:
    (evaluation,) = SIGNATURE.judgements
    bad = KeyEvaluation(
        position=0, state=SignatureState.BAD, keys=evaluation.keys, fingerprint=FINGERPRINT, detail="no"
    )
    unknown = replace(
        SIGNATURE,
        document=replace(SUMS, name="other"),
        issuers=("F" * 40,),
        judgements=(KeyEvaluation(position=0, state=SignatureState.UNKNOWN_ISSUER, keys=evaluation.keys),),
    )
    result = replace(origin(), signatures=(replace(SIGNATURE, judgements=(bad,)), unknown))
    lines = get_section(review_entries([locked(*GOOD_HASHES)], audit(result)), "Keys")
    assert "  SHA256SUMS from registry.example.test: bad signature (no), not signed by this key" in lines
    assert lines[-1] == f"other from registry.example.test claims to be signed by unknown key {'F' * 40}"


def test_hashes_section_shows_verdict_reasons_and_evidence() -> None:
    lines = get_section(swapped(), "Hashes")
    assert f"✗ unexplained {UNKNOWN_H1} (line 6, platform unknown), undecided" in lines
    assert f"✓ confirmed {GOOD_HASHES[0]} (line 5, platform linux_amd64), keep" in lines
    assert any(line.startswith("+ new ") for line in lines)
    assert "      key 0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567" in lines
    assert f"      SHA256SUMS sha256 {'5' * 64}, https://registry.example.test/SHA256SUMS" in lines
    assert "  · added in this change: the hash is not locked at origin/main" in lines
    assert "  · removed in this change: the hash was locked at origin/main" in lines


def test_problems_section_has_hints_and_omits_changes() -> None:
    problem = Problem(
        code=ProblemCode.REGISTRY_WARNING, severity=Severity.WARNING, message="it is odd", hint="look", source="direct"
    )
    bare = replace(problem, message="it is bare", hint="", source="")
    review = review_entries([locked(*GOOD_HASHES)], audit(replace(origin(), problems=(problem, bare))))
    assert get_section(review, "Findings") == [
        "warning: it is odd (registry.example.test)",
        "  → look",
        "warning: it is bare",
    ]
    assert "Findings" not in explain(swapped())


def test_installation_section_appears_only_for_problems() -> None:
    review = review_entries([locked(GOOD_HASHES[0])], audit(origin()))
    assert any("on linux_amd64" in line for line in get_section(review, "Installation"))
    assert "Installation" not in explain(clean_review())


def test_exit_code_is_explained() -> None:
    lines = get_section(swapped(), "Exit code")
    assert lines[0] == "1 for this provider: failed: the lock file has findings"
    assert lines[1].startswith("  ✗ hashes swapped: ")
    assert lines[2].startswith("  ✗ hash not confirmed by any source: ")
    assert lines[-1] == "1 for the lock file: failed: the lock file has findings"
    assert get_section(clean_review(), "Exit code") == [
        "0 for this provider: passed",
        "0 for the lock file: passed",
    ]
    (unchecked,) = [line for line in get_section(partial_review(), "Exit code") if line.startswith("  ? ")]
    assert unchecked.endswith(": registry.example.test, darwin_arm64 package: unavailable: status 503")


def test_file_exit_code_can_be_worse_than_provider_exit_code() -> None:
    review = review_entries(
        [locked(*GOOD_HASHES), locked(UNKNOWN_H1, address=GADGET, line=20)],
        audit(origin()),
        audit(origin(), address=GADGET),
    )
    lines = get_section(review, "Exit code")
    assert lines[0].startswith("0 for this provider")
    assert lines[-1].startswith("1 for the lock file")


@pytest.mark.parametrize(
    ("hashes", "expected"),
    [((UNKNOWN_H1,), "1 hash is"), ((UNKNOWN_H1, h1("b")), "2 hashes are")],
)
def test_exit_code_section_counts_approved_hashes(hashes: tuple[Hash, ...], expected: str) -> None:
    context = make_review_context(approvals=[approval(*hashes)])
    review = review_entries([locked(*GOOD_HASHES, *hashes)], audit(origin()), standards=context)
    assert f"  ✓ {expected} approved" in get_section(review, "Exit code")


def test_hostile_text_is_escaped() -> None:
    for file in attacked().files:
        for provider in file.review.providers if file.review is not None else ():
            text = join_escaped(explain_provider(file.review, provider.address)) if file.review is not None else ""
            assert text
            assert all(line.isprintable() for line in text.splitlines())


def test_policy_section_lists_signature_origin_and_lock_file_requirements() -> None:
    requirement = PolicyRequirement(
        rule=policy_with_keys().keys[0].rule,
        providers=ALL_PROVIDERS,
        unexpired_keys=True,
        origin=True,
        lock_file=True,
        signatures=frozenset({SignatureScheme.GPG}),
    )
    (line,) = get_section(clean_review(make_review_context(policy=Policy(requirements=(requirement,)))), "Policy")
    for term in ("unexpired", "origin registry", "lock file", SignatureScheme.GPG.value):
        assert term in line


@pytest.mark.parametrize("outcome", [Outcome.NOT_THERE, Outcome.NO_ANSWER])
@pytest.mark.parametrize("detail", ["", "HTTP error", "registry.example.test returned an error"])
def test_source_result_names_the_host_once(outcome: Outcome, detail: str) -> None:
    provider_audit = unreachable_review().providers[0].audit
    assert provider_audit is not None
    (line,) = format_source_result(replace(provider_audit.source_answers[0], outcome=outcome, detail=detail), ADDRESS)
    assert line.count("registry.example.test") == 1
    assert line.endswith(detail or outcome.label)


def test_source_is_named_if_its_error_mentions_a_similar_host():
    result = unreachable_review().providers[0].audit.source_answers[0]
    (line,) = format_source_result(replace(result, detail="cannot reach cdn.registry.example.test"), ADDRESS)
    assert line.startswith("registry.example.test ")
