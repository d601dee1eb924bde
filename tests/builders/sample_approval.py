"""A sample approval, and the block that records it."""

from datetime import UTC, date, datetime

from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

H1 = Hash("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=")
FINGERPRINT = "0123456789ABCDEF0123456789ABCDEF01234567"
APPROVAL = Approval(
    path="",
    line=0,
    address=ProviderAddress.parse("registry.example.test/acme/widget"),
    version=Version.parse("1.2.3"),
    hashes=frozenset({H1}),
    verdict=ApprovalVerdict.parse("unexplained"),
    signers=(FINGERPRINT,),
    by="Ada <ada@example.test>",
    at=datetime(2026, 11, 28, 5, tzinfo=UTC),
    reason="we built it ourselves",
    until=date(2027, 1, 31),
)
BLOCK = """\
approval "registry.example.test/acme/widget" {
  version   = "1.2.3"
  hashes    = ["h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="]
  verdict   = "unexplained"
  signed_by = ["0123456789ABCDEF0123456789ABCDEF01234567"]
  by        = "Ada <ada@example.test>"
  at        = "2026-11-28T05:00:00Z"
  reason    = "we built it ourselves"
  until     = "2027-01-31"
}
"""
