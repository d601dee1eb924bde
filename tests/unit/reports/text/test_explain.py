"""`--explain` shows the evidence behind a provider's status and exit code."""

from __future__ import annotations

import pytest
from builders.audits import (
    ADDRESS,
    DARWIN,
    FINGERPRINT,
    LINUX,
    MIRROR,
    SUMS,
    answer,
    audit,
    computed,
    h1,
    origin_with,
    zh,
)
from builders.reported import GADGET, RIGHT, STRANGE, attacked, half_answered, origin, silent, swapped, well
from builders.run_results import SIGNATURE, locked, review_of
from builders.standards import EVERYWHERE, approval, side, standards, trusting
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Outcome, Problem
from lockwarden.core.policy.model import Policy, PolicyRequirement, Rule, TrustedMirror
from lockwarden.core.reports.text.explain import explain_provider
from lockwarden.core.reports.text.hash_table import format_source_result
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.review import Review
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.signature_schemes import SignatureScheme
from lockwarden.core.values.signing_keys import KeyEvaluation, SignatureState


def told(review: Review) -> list[str]:
    return list(explain_provider(review, ADDRESS))


def section(review: Review, title: str) -> list[str]:
    lines = told(review)
    start = lines.index(title) + 1
    end = next((index for index in range(start, len(lines)) if not lines[index]), len(lines))
    return [line.removeprefix("  ") for line in lines[start:end]]


def test_it_begins_with_the_provider_and_what_its_exit_code_means() -> None:
    assert told(well())[0] == "registry.example.test/acme/widget 1.2.3: passed"
    assert told(swapped())[0].startswith("registry.example.test/acme/widget 1.2.3: failed")
    assert ": incomplete: " in told(silent())[0]


def test_where_nobody_answered_no_client_has_anything_to_say() -> None:
    assert section(well(), "Sources")[-1] == "overall: signed"
    assert section(silent(), "Sources") == ["registry.example.test (origin registry) unavailable: connection refused"]


def test_another_provider_is_not_mixed_in() -> None:
    assert str(GADGET) not in "\n".join(told(swapped()))


def test_a_provider_that_is_not_locked_is_an_error() -> None:
    with pytest.raises(KeyError):
        list(explain_provider(well(), GADGET))


def test_the_entry_is_told_with_its_line_and_its_hashes() -> None:
    assert section(well(), "Entry") == ["line 1, version 1.2.3, constraints >= 1.0.0", "2 hashes: 1 h1, 1 zh"]
    entry = replace(locked(Hash("x9:odd"), line=8), constraints="")
    assert section(review_of([entry], audit(origin())), "Entry") == [
        "line 8, version 1.2.3, constraints none",
        "1 hash: 1 x9",
        "no h1 or zh hash is locked, so `init` accepts any package",
    ]
    assert section(review_of([locked()], audit(origin())), "Entry")[1] == "0 hashes"


def test_the_change_is_told_against_every_side() -> None:
    title = "Changes from origin/main (c0ffee012345)"
    lines = section(swapped(), title)
    assert lines[0] == "version 1.2.3, 2 hashes at origin/main"
    assert lines[1].startswith("error: hashes swapped: ")
    assert section(well(standards(side(locked(*RIGHT)))), title)[1:] == ["nothing changed"]
    assert section(well(standards(side())), title)[0] == "not locked at origin/main"
    assert not any(line.startswith("Changes from") for line in told(well()))


def test_the_rules_of_the_policy_that_speak_of_it_are_named() -> None:
    rule = Rule(".lockwarden.hcl", 9)
    mirrors = tuple(
        TrustedMirror(rule=rule, location=f"https://{name}.example.test/", trusted=name == "good", providers=EVERYWHERE)
        for name in ("good", "bad")
    )
    requirements = (
        PolicyRequirement(rule=rule, providers=EVERYWHERE),
        PolicyRequirement(
            rule=rule,
            providers=EVERYWHERE,
            signed=True,
            platforms=frozenset({LINUX, DARWIN}),
            schemes=frozenset({"h1"}),
            hosts=frozenset({"registry.example.test"}),
            namespaces=frozenset({"acme"}),
        ),
    )
    policy = replace(trusting(), mirrors=mirrors, requirements=requirements)
    required = "signatures; platforms darwin_arm64, linux_amd64; hash types h1"
    allowed = "one of the registry hosts registry.example.test; one of the namespaces acme"
    assert section(well(standards(policy=policy)), "Policy") == [
        f".lockwarden.hcl line 3: pins signing key {FINGERPRINT} (Example Releases)",
        ".lockwarden.hcl line 9: https://good.example.test/ is trusted",
        ".lockwarden.hcl line 9: https://bad.example.test/ is not trusted",
        ".lockwarden.hcl line 9: requires nothing",
        f".lockwarden.hcl line 9: requires {required}; {allowed}",
    ]
    nameless = replace(policy.keys[0], owner="")
    assert section(well(standards(policy=Policy(keys=(nameless,)))), "Policy")[0].endswith(FINGERPRINT)
    assert "Policy" not in told(well())


def test_each_source_says_what_it_answered() -> None:
    mirror = answer(MIRROR, (h1("other"), computed(LINUX, source=MIRROR, package_zh=zh("other"))))
    lines = section(review_of([locked(*RIGHT)], audit(origin(), mirror)), "Sources")
    assert lines[0] == "registry.example.test (origin registry) available; linux_amd64 available"
    assert lines[1] == "  list of 1 zh hash, complete, signed by 89ABCDEF01234567"
    assert lines[2] == "mirror (network mirror) available"
    assert lines[-1] == "overall: signed"
    unsigned = section(review_of([locked(*RIGHT)], audit(origin_with(LINUX, authenticated=False))), "Sources")
    assert unsigned[1] == "  list of 1 zh hash, complete, no accepted signature"
    (signed_list,) = origin().lists
    incomplete = replace(origin(), lists=(replace(signed_list, complete=False),))
    assert ", not complete, " in section(review_of([locked(*RIGHT)], audit(incomplete)), "Sources")[1]
    assert section(review_of([locked(*RIGHT)]), "Sources") == ["the audit has not finished"]


@pytest.mark.parametrize(
    ("policy", "expected"),
    [
        (Policy(), "no keys are pinned for this provider"),
        (trusting(), "trusted by .lockwarden.hcl line 3"),
        (trusting("F" * 40), "not pinned by the policy for this provider"),
    ],
)
def test_each_key_says_who_trusts_it_and_what_it_signed(policy: Policy, expected: str) -> None:
    lines = section(well(standards(policy=policy)), "Keys")
    assert lines[0].startswith("0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567  Example Releases")
    assert lines[1:] == [f"  {expected}", "  SHA256SUMS from registry.example.test: good, covers 1 hash"]


def test_a_signature_that_is_no_keys_is_told_with_its_issuer() -> None:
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
    lines = section(review_of([locked(*RIGHT)], audit(result)), "Keys")
    assert "  SHA256SUMS from registry.example.test: bad signature (no), not signed by this key" in lines
    assert lines[-1] == f"other from registry.example.test claims to be signed by unknown key {'F' * 40}"


def test_every_hash_has_its_verdict_its_reasons_and_its_evidence() -> None:
    lines = section(swapped(), "Hashes")
    assert f"✗ unexplained {STRANGE} (line 6, platform unknown), undecided" in lines
    assert f"✓ confirmed {RIGHT[0]} (line 5, platform linux_amd64), keep" in lines
    assert any(line.startswith("+ new ") for line in lines)
    assert "      key 0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567" in lines
    assert f"      SHA256SUMS sha256 {'5' * 64}, https://registry.example.test/SHA256SUMS" in lines
    assert "  · added in this change: the hash is not locked at origin/main" in lines
    assert "  · removed in this change: the hash was locked at origin/main" in lines


def test_problems_stand_with_their_hint_and_changes_only_once() -> None:
    problem = Problem(
        code=ProblemCode.REGISTRY_WARNING, severity=Severity.WARNING, message="it is odd", hint="look", source="direct"
    )
    bare = replace(problem, message="it is bare", hint="", source="")
    review = review_of([locked(*RIGHT)], audit(replace(origin(), problems=(problem, bare))))
    assert section(review, "Problems") == [
        "warning: it is odd (registry.example.test)",
        "  → look",
        "warning: it is bare",
    ]
    assert "Problems" not in told(swapped())


def test_where_a_client_would_not_install_it_says_so() -> None:
    review = review_of([locked(RIGHT[0])], audit(origin()))
    assert any("on linux_amd64" in line for line in section(review, "Installation"))
    assert "Installation" not in told(well())


def test_the_exit_code_is_explained() -> None:
    lines = section(swapped(), "Exit code")
    assert lines[0] == "1 for this provider: failed: the lock file has findings"
    assert lines[1].startswith("  ✗ hashes swapped: ")
    assert lines[2].startswith("  ✗ hash not confirmed by any source: ")
    assert lines[-1] == "1 for the lock file: failed: the lock file has findings"
    assert section(well(), "Exit code") == [
        "0 for this provider: passed",
        "0 for the lock file: passed",
    ]
    (unchecked,) = [line for line in section(half_answered(), "Exit code") if line.startswith("  ? ")]
    assert unchecked.endswith(": registry.example.test, darwin_arm64 package: unavailable: status 503")


def test_the_exit_code_of_the_file_may_be_worse_than_that_of_the_provider() -> None:
    review = review_of(
        [locked(*RIGHT), locked(STRANGE, address=GADGET, line=20)], audit(origin()), audit(origin(), address=GADGET)
    )
    lines = section(review, "Exit code")
    assert lines[0].startswith("0 for this provider")
    assert lines[-1].startswith("1 for the lock file")


@pytest.mark.parametrize(
    ("hashes", "expected"), [((STRANGE,), "1 unexplained hash is"), ((STRANGE, h1("b")), "2 unexplained hashes are")]
)
def test_approved_hashes_are_a_reason_too(hashes: tuple[Hash, ...], expected: str) -> None:
    context = standards(approvals=[approval(*hashes)])
    review = review_of([locked(*RIGHT, *hashes)], audit(origin()), standards=context)
    assert f"  ✓ {expected} approved" in section(review, "Exit code")


def test_hostile_text_does_nothing_once_it_is_shown() -> None:
    for file in attacked().files:
        for provider in file.review.providers if file.review is not None else ():
            text = join_escaped(explain_provider(file.review, provider.address)) if file.review is not None else ""
            assert text
            assert all(line.isprintable() for line in text.splitlines())


def test_policy_section_lists_signature_origin_and_lock_file_requirements() -> None:
    requirement = PolicyRequirement(
        rule=trusting().keys[0].rule,
        providers=EVERYWHERE,
        unexpired_keys=True,
        origin=True,
        lock_file=True,
        signatures=frozenset({SignatureScheme.GPG}),
    )
    (line,) = section(well(standards(policy=Policy(requirements=(requirement,)))), "Policy")
    for term in ("unexpired", "origin registry", "lock file", SignatureScheme.GPG.value):
        assert term in line


@pytest.mark.parametrize("outcome", [Outcome.NOT_THERE, Outcome.NO_ANSWER])
@pytest.mark.parametrize("detail", ["", "HTTP error", "registry.example.test returned an error"])
def test_source_result_names_the_host_once(outcome: Outcome, detail: str) -> None:
    provider_audit = silent().providers[0].audit
    assert provider_audit is not None
    (line,) = format_source_result(replace(provider_audit.source_answers[0], outcome=outcome, detail=detail), ADDRESS)
    assert line.count("registry.example.test") == 1
    assert line.endswith(detail or outcome.label)
