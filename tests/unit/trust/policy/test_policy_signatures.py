"""When the TUI offers to take a key's file. The verification itself is tested end to end, with gpg."""

import pytest

from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    DocumentSignature,
    Outcome,
    SourceKind,
    SourceRef,
    SourceResult,
)
from lockwarden.core.authentication.keys.signing_keys import Conclusion, ConclusionKind, KeyEvaluation, SignatureState
from lockwarden.core.sources.registry.keyless_sums import KeylessSums
from lockwarden.core.trust.policy.policy_signatures import can_supply_key
from lockwarden.core.values import ProviderAddress, Version

ISSUER = ("AB" * 20,)


@pytest.mark.parametrize(
    ("keyless", "issuers", "judgements", "expected"),
    [
        pytest.param(KeylessSums(()), ISSUER, (), True, id="unverified"),
        pytest.param(None, ISSUER, (), False, id="rejected by init"),
        pytest.param(KeylessSums(()), (), (), False, id="no signature"),
        pytest.param(
            KeylessSums(()), ISSUER, (KeyEvaluation(position=0, state=SignatureState.GOOD),), False, id="verified"
        ),
    ],
)
def test_a_key_file_is_offered_only_if_it_can_help(keyless, issuers, judgements, expected):
    signature = DocumentSignature(
        document=Document(name="SHA256SUMS", url="", sha256=""),
        judgements=judgements,
        issuers=issuers,
        conclusion=Conclusion(kind=ConclusionKind.REFUSED if keyless is None else ConclusionKind.SKIPPED),
    )
    source = SourceRef(id="direct", kind=SourceKind.DIRECT, location="")
    origin = SourceResult(source=source, outcome=Outcome.ANSWERED, signatures=(signature,), keyless=keyless)
    address = ProviderAddress.parse("registry.opentofu.org/acme/widget")
    assert can_supply_key(Audit(address=address, version=Version.parse("1.0.0"), source_answers=(origin,))) is expected
