"""Property tests for writing and parsing policy and approvals files."""

import re
from collections.abc import Callable
from datetime import UTC, date, datetime
from pathlib import Path
from typing import Final

from builders.reviews import entry_text, lock_file
from builders.strategies import audits
from builders.thorough import with_fewer_examples
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.fingerprints import read_fingerprint
from lockwarden.core.review.signers.policy_proposal import propose_policy
from lockwarden.core.terraform.hcl.parser import read_hcl
from lockwarden.core.terraform.hcl.syntax import HclList, Literal
from lockwarden.core.terraform.hcl.writing import format_hcl_block, quote_hcl_string
from lockwarden.core.trust.approvals.append import append_approval
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, NO_APPROVALS, Approval
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.policy.edit import with_mirror, with_signing_key
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME, Policy
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import ApprovalsError, OwnFileError, PolicyError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.versions import Version

DAY: Final = date(2026, 11, 28)
texts = st.text(st.characters(exclude_categories=["Cs"]), max_size=40)
names = texts.filter(lambda text: text.strip())
fingerprints = st.text("0123456789ABCDEF", min_size=40, max_size=40) | st.text(
    "0123456789ABCDEF", min_size=64, max_size=64
)
labels = st.from_regex(r"[a-z]([a-z0-9]{0,8}[a-z0-9])?", fullmatch=True)
hosts = st.builds(lambda first, second: f"{first}.{second}.test", labels, labels)
patterns = st.one_of(
    st.just("*/*/*"),
    st.builds(lambda host: f"{host}/*/*", hosts),
    st.builds(lambda host, name: f"{host}/{name}/*", hosts, labels),
    st.builds(lambda host, name, type_: f"{host}/{name}/{type_}", hosts, labels, labels),
    st.builds(lambda name: f"{name}/*", labels),
).map(ProviderPattern.parse)
pattern_lists = st.lists(patterns, min_size=1, max_size=6, unique=True).map(tuple)
locations = st.one_of(
    st.builds(lambda host, path: f"https://{host}/{path}/", hosts, labels),
    st.builds(lambda host, path: f"oci://{host}/{path}/{{namespace}}/{{type}}", hosts, labels),
    st.builds(lambda path: f"/srv/{path}", labels),
)
hashes = st.binary(min_size=32, max_size=32).map(lambda digest: Hash(f"zh:{digest.hex()}"))
comments = st.lists(st.sampled_from(["# a", "/* b\n*/", "", "// ü", "   "]), max_size=5)
line_ends = st.sampled_from(["\n", "\r\n"])

# Tokens from both formats, so that generated input is often almost valid.
_KEYWORDS = [
    "signing_key",
    "mirror",
    "require",
    "approval",
    "providers",
    "trusted",
    "signed",
    "by",
    "at",
    "until",
    "hashes",
]
_PUNCTUATION = [
    "{",
    "}",
    "[",
    "]",
    "=",
    ",",
    "\n",
    " ",
    '"',
    "#",
    "/*",
    "*/",
    "<<X\n",
    "X\n",
    "${",
    "\\",
    "true",
    "0x1",
    "é",
]
_TEXTS = ['"*/*/*"', '"' + "AB" * 20 + '"', '"/srv/m"', '"../x"', '"2026-11-28T05:00:00Z"', '"h1:x"', '"a/b"', "\0"]
pieces = st.lists(st.sampled_from(_KEYWORDS + _PUNCTUATION + _TEXTS), max_size=60).map(
    lambda tokens: " ".join(tokens).encode()
)
anything = st.binary(max_size=300) | pieces | st.text(max_size=200).map(lambda text: text.encode("utf-8", "replace"))


def read(data: bytes) -> Policy:
    return read_policy(data, path=POLICY_FILE_NAME, folder=Path("/srv/repository"))


def result_or_error[E: OwnFileError, T](parse: Callable[[], T], error: type[E]) -> T | E:
    try:
        return parse()
    except error as exc:
        return exc


@given(names)
def test_quoted_string_round_trips(text: str) -> None:
    (item,) = read_hcl(f"a = {quote_hcl_string(text)}\n")
    assert isinstance(item.value, Literal)
    assert item.value.value == text
    assert "\n" not in quote_hcl_string(text)


@given(names)
def test_quoted_string_has_no_hcl2_template_syntax(text: str) -> None:
    assert not re.search(r"[$%]\{", quote_hcl_string(text))


@given(names, st.lists(names, min_size=1, max_size=5))
def test_formatted_block_round_trips(label: str, elements: list[str]) -> None:
    (item,) = read_hcl(format_hcl_block("a", label, [("first", label), ("list", elements), ("last", True)]))
    assert item.keys == ("a", label)
    first, values, _ = (attribute.value for attribute in item.value.items)  # type: ignore[union-attr]
    assert isinstance(first, Literal)
    assert first.value == label
    assert isinstance(values, HclList)
    assert [element.value for element in values.elements if isinstance(element, Literal)] == elements


@given(fingerprints)
def test_fingerprint_parsing_ignores_spacing_and_case(digits: str) -> None:
    groups = " ".join(re.findall("....", digits))
    assert read_fingerprint(groups) == read_fingerprint(digits.lower()) == digits


@with_fewer_examples
@given(comments, line_ends, st.booleans(), fingerprints, names | st.just(""), pattern_lists, locations, st.booleans())
def test_appending_rules_preserves_existing_content(
    before: list[str],
    line_end: str,
    final_newline: bool,
    fingerprint: str,
    owner: str,
    providers: tuple[ProviderPattern, ...],
    location: str,
    trusted: bool,
) -> None:
    old = (line_end.join(before) + (line_end if final_newline else "")).encode()
    first = with_signing_key(read(old), fingerprint, owner, providers)
    second = with_mirror(read(first), location, trusted, providers)
    assert first.startswith(old)
    assert second.startswith(first)
    policy = read(second)
    (key,), (mirror,) = policy.keys, policy.mirrors
    assert (key.fingerprint, key.owner, key.providers) == (fingerprint, owner, providers)
    assert (mirror.location, mirror.trusted, mirror.providers) == (location, trusted, providers)


@with_fewer_examples
@given(
    hosts,
    labels,
    st.integers(0, 99),
    st.frozensets(hashes, min_size=1, max_size=5),
    st.lists(fingerprints, max_size=3).map(tuple),
    st.tuples(names, names, names),
    st.datetimes(datetime(1, 1, 2), datetime(9999, 12, 30), timezones=st.just(UTC)),  # noqa: DTZ001 - the bounds are naive
    st.booleans(),
)
def test_approval_round_trips(
    host: str,
    name: str,
    patch: int,
    accepted: frozenset[Hash],
    signers: tuple[str, ...],
    fields: tuple[str, str, str],
    at: datetime,
    expires: bool,
) -> None:
    approval = Approval(
        path=APPROVALS_FILE,
        line=1,
        address=ProviderAddress.parse(f"{host}/{name}/x"),
        version=Version(1, 2, patch),
        hashes=accepted,
        verdict=ApprovalVerdict.parse(fields[0]),
        signers=signers,
        by=fields[1],
        at=at.replace(microsecond=0),
        reason=fields[2],
        until=at.date() if expires else None,
    )
    data = append_approval(NO_APPROVALS, approval)
    once = read_approvals(data, path=APPROVALS_FILE)
    assert [replace(record, line=1) for record in once.records] == [approval]
    twice = append_approval(once, approval)
    assert twice.startswith(data)
    assert len(read_approvals(twice, path=APPROVALS_FILE).records) == 2


@with_fewer_examples
@given(anything)
def test_random_policy_parses_or_raises_policy_error(data: bytes) -> None:
    result = result_or_error(lambda: read(data), PolicyError)
    if isinstance(result, Policy):
        assert result.data == data
        assert all(key.providers for key in result.keys)
        assert all(mirror.providers for mirror in result.mirrors)
        assert all(requirement.providers for requirement in result.requirements)
    else:
        lines = data.count(b"\n") + 1
        assert result.diagnostics
        assert all(0 <= diagnostic.line <= lines and diagnostic.message for diagnostic in result.diagnostics)


@with_fewer_examples
@given(anything)
def test_random_approvals_parse_or_raise_approvals_error(data: bytes) -> None:
    result = result_or_error(lambda: read_approvals(data, path=APPROVALS_FILE), ApprovalsError)
    if isinstance(result, ApprovalsError):
        assert result.diagnostics
    else:
        assert all(record.hashes for record in result.records)


@with_fewer_examples
@given(audits(), st.lists(hashes, max_size=3))
def test_proposed_policy_pins_only_accepted_signers(audit: Audit, locked: list[Hash]) -> None:
    file = lock_file(entry_text(*sorted({*locked, *list(audit.observations)[:2]}), address=str(audit.address)))
    policy = read(propose_policy([audit], [file], today=DAY))
    signers = {
        observation.fingerprint
        for observations in audit.observations.values()
        for observation in observations
        if isinstance(observation, SignedBy) and observation.vouches
    }
    assert {key.fingerprint for key in policy.keys} <= signers
    assert not policy.mirrors
    assert read(with_signing_key(policy, "F" * 40, "", (ProviderPattern.parse("*/*/*"),))).keys[:-1] == policy.keys
