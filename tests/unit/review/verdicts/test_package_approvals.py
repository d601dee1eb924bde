"""Which downloads an approval covers."""

from datetime import UTC, date, datetime

import pytest
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceKind, SourceRef
from lockwarden.core.review.verdicts.package_approvals import DownloadedPackage, find_package_approval
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import Approval, Approvals
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version

LINUX, MAC = Platform.parse("linux_amd64"), Platform.parse("darwin_arm64")
H1, OTHER_H1 = (Hash(text=f"h1:{letter * 43}=") for letter in "AE")
ZH, OTHER_ZH = (Hash(text=f"zh:{digit * 64}") for digit in "01")
APPROVAL = Approval(
    path="approvals.hcl",
    line=1,
    address=ProviderAddress.parse("registry.terraform.io/acme/widget"),
    version=Version.parse("1.0.0"),
    hashes=frozenset({H1, ZH}),
    verdict=ApprovalVerdict.parse("different"),
    signers=(),
    by="Ada",
    at=datetime(2026, 1, 1, tzinfo=UTC),
    reason="our build",
    until=None,
    platform=LINUX,
)


def download(kind=SourceKind.NETWORK_MIRROR, *, is_executable=True, **fields):
    facts = PackageFacts(platform=LINUX, outcome=Outcome.ANSWERED, zh=OTHER_ZH, h1_archive=H1, h1_directory=H1)
    return DownloadedPackage(
        address=APPROVAL.address,
        version=APPROVAL.version,
        source=SourceRef(id="mirror", kind=kind, location="mirror"),
        facts=replace(facts, **fields),
        is_executable=is_executable,
    )


COVERED = {
    "the archive": download(zh=ZH),
    "the archive on an OCI mirror": download(SourceKind.OCI_MIRROR, zh=ZH),
    "another zip": download(),
    "unpacked": download(SourceKind.FILESYSTEM_MIRROR, zh=None, h1_archive=None),
}
NOT_COVERED = {
    "another zip on an OCI mirror": download(SourceKind.OCI_MIRROR),
    "a zip that the client rejects": download(client_refusal="invalid name"),
    "a zip without execute bits": download(is_executable=False),
    "a zip with a second h1": download(h1_archive=OTHER_H1),
    "a zip that unpacks to other files": download(h1_directory=OTHER_H1),
    "a zip that was not unpacked": download(h1_archive=None, h1_directory=None),
    "only listed": download(h1_archive=OTHER_H1, h1_directory=OTHER_H1, promised=frozenset({H1, ZH})),
    "another platform": download(zh=ZH, platform=MAC),
    "the next version": replace(download(zh=ZH), version=Version.parse("1.0.1")),
}


@pytest.mark.parametrize("name", COVERED)
def test_package_is_covered_until_the_approval_expires(name):
    approvals = Approvals(records=(APPROVAL,))
    assert find_package_approval(COVERED[name], approvals, date(2027, 1, 1)) == APPROVAL
    assert find_package_approval(COVERED[name], approvals, date(2027, 1, 2)) is None


@pytest.mark.parametrize("name", NOT_COVERED)
def test_package_is_not_covered(name):
    assert find_package_approval(NOT_COVERED[name], Approvals(records=(APPROVAL,)), date(2026, 6, 1)) is None
