"""Builders for reviews and run results, with defaults for irrelevant fields."""

from collections.abc import Iterable
from datetime import UTC, datetime

from builders.audits import ADDRESS, FINGERPRINT, LINUX, ORIGIN, SIGNED_AT, SUMS, VERSION
from lockwarden.core.authentication.evidence.source_answers import Audit, DocumentSignature
from lockwarden.core.authentication.keys.signing_keys import (
    Conclusion,
    ConclusionKind,
    KeyEvaluation,
    KeySeen,
    KeyState,
    SignatureState,
)
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider, LockFile
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

KEY = KeySeen(
    fingerprint=FINGERPRINT,
    key_id=FINGERPRINT[-16:],
    user_ids=("Example Releases <releases@example.test>",),
    algorithm="rsa4096",
    created=datetime(2024, 1, 2, tzinfo=UTC),
    expires=None,
    state=KeyState.VALID,
)
SIGNATURE = DocumentSignature(
    document=SUMS,
    judgements=(
        KeyEvaluation(
            position=0,
            state=SignatureState.GOOD,
            keys=(KEY,),
            fingerprint=FINGERPRINT,
            signing_fingerprint=FINGERPRINT,
            signed_at=SIGNED_AT,
            valid_when_signed=True,
        ),
    ),
    issuers=(FINGERPRINT,),
    conclusion=Conclusion(kind=ConclusionKind.ACCEPTED, key_id=FINGERPRINT[-16:]),
)
PATH = "infra/.terraform.lock.hcl"


def locked(
    *hashes: Hash, address: ProviderAddress = ADDRESS, line: int = 1, version: Version = VERSION
) -> LockedProvider:
    """Return a lock entry whose hashes start four lines below `line`."""
    return LockedProvider(
        address=address,
        version=version,
        constraints=">= 1.0.0",
        hashes=tuple(LockedHash(hash=hash_, line=line + 4 + index) for index, hash_ in enumerate(hashes)),
        line=line,
    )


def review_entries(
    entries: Iterable[LockedProvider],
    *audits: Audit,
    platforms: Iterable[Platform] = (LINUX,),
    path: str = PATH,
    standards: ReviewContext = EMPTY_CONTEXT,
) -> Review:
    """Review a lock file with these entries, with these audits applied."""
    lock_file = LockFile(path=path, data=b"", providers=tuple(entries), warnings=(), client=Client.OPENTOFU)
    review = Review.start(lock_file, settings=ClientSettings(), platforms=platforms, context=standards)
    for audit in audits:
        review = review.with_audit(audit)
    return review


def make_run_result(*reviews: Review) -> RunResult:
    files = tuple(FileResult(path=review.lock_file.path, review=review) for review in reviews)
    return RunResult(sources=(ORIGIN,), files=files)
