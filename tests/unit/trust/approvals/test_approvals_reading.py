"""Parsing, matching and validating approval records."""

from datetime import UTC, date, datetime

import pytest
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.terraform.hcl.diagnostics import MAX_DIAGNOSTICS
from lockwarden.core.trust.approvals.model import MAX_BYTES, NO_APPROVALS, Approvals, ApprovalSignature
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import ApprovalsError, InputError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

H1 = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
ZH = "zh:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
FINGERPRINT = "0123456789ABCDEF0123456789ABCDEF01234567"
ADDRESS = ProviderAddress.parse("registry.example.test/acme/widget")
VERSION = Version.parse("1.2.3")

SETTINGS = {
    "version": '"1.2.3"',
    "hashes": f'["{H1}"]',
    "verdict": '"unexplained"',
    "signed_by": f'["{FINGERPRINT}"]',
    "by": '"Ada <ada@example.test>"',
    "at": '"2026-11-28T05:00:00Z"',
    "reason": '"we built it ourselves"',
    "until": '"2027-01-31"',
}


def make_record(label: str = str(ADDRESS), **overrides: str | None) -> str:
    """Return an approval block with one argument per line. An override of None omits that argument."""
    settings = {name: value for name, value in (SETTINGS | overrides).items() if value is not None}
    return "\n".join([f'approval "{label}" {{', *(f"  {name} = {value}" for name, value in settings.items()), "}", ""])


def read(text: str) -> Approvals:
    return read_approvals(text.encode(), path=".lockwarden/approvals.hcl")


def test_record_fields_are_parsed() -> None:
    (approval,) = read("# ours\n" + make_record()).records
    assert (approval.address, approval.version) == (ADDRESS, VERSION)
    assert approval.hashes == {Hash(H1)}
    assert (approval.verdict.text, approval.signers) == ("unexplained", (FINGERPRINT,))
    assert (approval.by, approval.reason) == ("Ada <ada@example.test>", "we built it ourselves")
    assert approval.at == datetime(2026, 11, 28, 5, tzinfo=UTC)
    assert approval.until == date(2027, 1, 31)
    assert str(approval) == ".lockwarden/approvals.hcl line 2"


def test_signers_and_expiry_are_optional() -> None:
    (approval,) = read(make_record(signed_by=None, until=None)).records
    assert (approval.signers, approval.until) == ((), None)
    assert approval.expires_on == date(2027, 11, 28)


def test_timestamp_is_converted_to_utc() -> None:
    (approval,) = read(make_record(at='"2026-11-28T05:00:00+02:00"')).records
    assert (approval.at.isoformat(), approval.at.tzinfo) == ("2026-11-28T03:00:00+00:00", UTC)


def test_expiry_date_is_inclusive() -> None:
    approvals = read(make_record())
    last, next_ = date(2027, 1, 31), date(2027, 2, 1)
    approval = approvals.find_valid(ADDRESS, VERSION, Hash(H1), today=last)
    assert approval == approvals.records[0]
    assert approvals.find_expired(ADDRESS, VERSION, Hash(H1), today=last) is None
    assert approvals.find_valid(ADDRESS, VERSION, Hash(H1), today=next_) is None
    assert approvals.find_expired(ADDRESS, VERSION, Hash(H1), today=next_) == approvals.records[0]


def test_approval_requires_same_hash_version_and_provider() -> None:
    approvals, today = read(make_record()), date(2026, 12, 1)
    other = ProviderAddress.parse("registry.example.test/acme/other")
    assert approvals.find_valid(ADDRESS, VERSION, Hash(ZH), today=today) is None
    assert approvals.find_valid(ADDRESS, Version.parse("1.2.4"), Hash(H1), today=today) is None
    assert approvals.find_valid(other, VERSION, Hash(H1), today=today) is None
    assert approvals.find_expired(ADDRESS, VERSION, Hash(ZH), today=date(2099, 1, 1)) is None


def test_later_record_extends_expired_approval() -> None:
    approvals = read(make_record() + make_record(until='"2028-01-31"'))
    approval = approvals.find_valid(ADDRESS, VERSION, Hash(H1), today=date(2027, 6, 1))
    assert approval is not None
    assert approval.until == date(2028, 1, 31)
    assert approvals.find_expired(ADDRESS, VERSION, Hash(H1), today=date(2029, 1, 1)) == approvals.records[1]


def test_comment_only_file_has_no_records() -> None:
    assert read("# nothing yet\n").records == ()
    assert NO_APPROVALS.path == ""


INVALID_FILES: dict[str, tuple[str, int, str, str]] = {
    "no HCL": ("approval {", 1, "unclosed", "close"),
    "a misspelt block": (make_record().replace("approval", "aproval"), 1, "“aproval”", "`approval`?"),
    "a misspelt setting": (make_record(untill='"2027-01-31"'), 10, "“untill”", "`until`?"),
    "no label": ('approval {\n  by = "x"\n}\n', 1, "label", ""),
    "an address without its host": (make_record("acme/widget"), 1, "hostname", "registry.opentofu.org/acme/widget"),
    "no address": (make_record("a/b/c/d"), 1, "“a/b/c/d”", ""),
    "no version": (make_record(version='"one"'), 2, "“one” is not a valid version", "1.2.3"),
    "constraints as the version": (make_record(version='"~> 1.2"'), 2, "is not a valid version", ""),
    "no hash": (make_record(hashes='["47DEQ"]'), 3, "invalid hash", "h1:"),
    "a hash that is cut": (make_record(hashes='["h1:47DEQ"]'), 3, "can never match", "full hash"),
    "a hash of a scheme that no client knows": (make_record(hashes='["h9:x"]'), 3, "“h9”", "full hash"),
    "hashes as a text": (make_record(hashes=f'"{H1}"'), 3, "list of strings", ""),
    "an empty list of hashes": (make_record(hashes="[]"), 3, "empty list", "add"),
    "a key ID": (make_record(signed_by='["89ABCDEF01234567"]'), 5, "key ID", "full fingerprint"),
    "nobody": (make_record(by='" "'), 6, "“by”", ""),
    "a time without a zone": (make_record(at='"2026-11-28T05:00:00"'), 7, "valid timestamp", "RFC 3339"),
    "a day as the time": (make_record(at='"2026-11-28"'), 7, "valid timestamp", "RFC 3339"),
    "a time that never was": (make_record(at='"2026-02-30T05:00:00Z"'), 7, "valid timestamp", ""),
    "a time before all times": (make_record(at='"0001-01-01T00:00:00+12:00"'), 7, "valid timestamp", ""),
    "no reason": (make_record(reason='""'), 8, "“reason”", ""),
    "a time as the last day": (make_record(until='"2027-01-31T00:00:00Z"'), 9, "valid date", "2027-01-31"),
    "a week as the last day": (make_record(until='"2027-W05-1"'), 9, "valid date", ""),
    "a day that never comes": (make_record(until='"2027-02-29"'), 9, "valid date", ""),
    "an end before the beginning": (make_record(until='"2026-11-27"'), 9, "2026-11-27", "until"),
}


@table(("text", "line", "message", "hint"), INVALID_FILES.values(), ids=INVALID_FILES.keys())
def test_error_has_line_and_hint(text: str, line: int, message: str, hint: str) -> None:
    with pytest.raises(ApprovalsError) as caught:
        read(text)
    (diagnostic,) = caught.value.diagnostics
    assert (diagnostic.line, message in diagnostic.message) == (line, True), diagnostic
    assert hint in diagnostic.hint
    assert caught.value.message.startswith(f".lockwarden/approvals.hcl:{line}: ")


@table("name", ["version", "hashes", "verdict", "by", "at", "reason"])
def test_missing_required_argument_is_rejected(name: str) -> None:
    with pytest.raises(ApprovalsError, match=f"required argument “{name}”"):
        read(make_record(str(ADDRESS), **{name: None}))


def test_all_errors_are_reported_together() -> None:
    with pytest.raises(ApprovalsError) as caught:
        read(make_record("x", version='"y"', at='"z"') + make_record(hashes="[1]"))
    assert [diagnostic.line for diagnostic in caught.value.diagnostics] == [1, 2, 7, 13]
    assert isinstance(caught.value, InputError)


def test_diagnostics_are_capped() -> None:
    with pytest.raises(ApprovalsError) as caught:
        read("x {}\n" * 500)
    assert len(caught.value.diagnostics) == MAX_DIAGNOSTICS + 1


def test_oversized_file_is_rejected() -> None:
    with pytest.raises(ApprovalsError, match=f"larger than the limit of {MAX_BYTES} bytes"):
        read("#" * (MAX_BYTES + 1))


def test_document_serial_and_signer_are_parsed() -> None:
    approvals = read('document {\n  serial = 7\n  signer = "ada@example.test"\n}\n' + make_record())
    assert (approvals.serial, approvals.signer) == (7, "ada@example.test")
    assert (read(make_record()).serial, read(make_record()).signer) == (0, "")
    assert read("document {\n  serial = 1\n}\n").signer == ""


@table(
    ("block", "message"),
    [
        ("document {\n}\n", "required argument “serial”"),
        ("document {\n  serial = 0\n}\n", "from 1"),
        ("document {\n  serial = -1\n}\n", "from 1"),
        ("document {\n  serial = 1e3\n}\n", "whole number"),
        ("document {\n  serial = 1000000000000000\n}\n", "from 1"),
        (f"document {{\n  serial = {'9' * 400}\n}}\n", "from 1"),
        ('document {\n  serial = "7"\n}\n', "not a string"),
        ('document {\n  serial = 7\n  signer = "a\\u202eb"\n}\n', "printable"),
        (f'document {{\n  serial = 7\n  signer = "{"a" * 300}"\n}}\n', "256"),
        ("document {\n  serial = 7\n}\ndocument {\n  serial = 8\n}\n", "line 1"),
        ('document "a" {\n  serial = 7\n}\n', "takes no label"),
    ],
)
def test_invalid_document_block_is_rejected(block: str, message: str) -> None:
    with pytest.raises(ApprovalsError) as caught:
        read(block + make_record())
    messages = " ".join(diagnostic.message for diagnostic in caught.value.diagnostics)
    assert message in messages


def test_approval_can_be_limited_to_platform() -> None:
    approvals, today = read(make_record(platform='"linux_amd64"')), date(2026, 12, 1)
    linux, darwin = Platform.parse("linux_amd64"), Platform.parse("darwin_arm64")
    assert approvals.records[0].platform == linux

    def matches(*platforms: Platform, on: date = today) -> bool:
        candidates = frozenset(platforms)
        valid = approvals.find_valid(ADDRESS, VERSION, Hash(H1), today=on, platforms=candidates)
        expired = approvals.find_expired(ADDRESS, VERSION, Hash(H1), today=on, platforms=candidates)
        return (valid or expired) is not None

    assert matches(), "of what nobody knows the platform of, it can be about that one"
    assert matches(linux)
    assert matches(linux, darwin)
    assert not matches(darwin)
    assert not matches(darwin, on=date(2099, 1, 1))


@table("platform", ["linux", "Linux_amd64", "linux_amd64_x", "l" * 300 + "_-"])
def test_invalid_platform_is_rejected(platform: str) -> None:
    with pytest.raises(ApprovalsError, match="invalid platform"):
        read(make_record(platform=f'"{platform}"'))


def test_signed_record_takes_precedence() -> None:
    approvals = read(make_record() + make_record(by='"Eve <eve@example.test>"'))
    signature = ApprovalSignature(
        scheme=SignatureScheme.SSHSIG, signer="SHA256:x", owner="Ada", serial=7, rules=("p line 1",)
    )
    signed = replace(approvals, records=(approvals.records[0], replace(approvals.records[1], signature=signature)))
    approval = signed.find_valid(ADDRESS, VERSION, Hash(H1), today=date(2026, 12, 1))
    assert approval is not None
    assert approval.signature == signature
    assert signature.signer_label == "Ada (SHA256:x)"
    assert replace(signature, owner="").signer_label == "SHA256:x"
