"""`SignatureVerifier.prepare` imports the first key ahead of time and defers errors to verification."""

import asyncio
from contextvars import copy_context
from pathlib import Path

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.gpg_keyring import DOCUMENT, NOW, MakeGpg

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.system.budget import AuditLimits, start_budget
from lockwarden.core.values.errors import ToolError


@pytest.fixture
def runs(tmp_path: Path) -> Path:
    """Return the file that logs the arguments of each gpg call."""
    return tmp_path / "runs"


@pytest.fixture
def logging_verifier(make_gpg: MakeGpg, homes: Path, runs: Path) -> SignatureVerifier:
    gpg = make_gpg(f'echo "$*" >>"{runs}"; exec "$GPG" "$@"')
    return SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)


def count_imports(runs: Path) -> int:
    return sum("--import" in line for line in runs.read_text().splitlines())


def test_prepared_key_is_not_imported_again(
    logging_verifier: SignatureVerifier, runs: Path, signature: bytes, armor: str
) -> None:
    other = armor.replace("\n\n", "\nComment: another text\n\n", 1)

    async def scenario() -> None:
        # Concurrent providers with the same key block share one import.
        await asyncio.gather(*(logging_verifier.prepare(offered=[armor, other]) for _ in range(3)))
        assert count_imports(runs) == 1  # the second key is imported only after the first is checked
        reports = await asyncio.gather(
            *(logging_verifier.verify(document=DOCUMENT, signature=signature, offered=[armor]) for _ in range(3))
        )
        assert {report.judgements[0].state for report in reports} == {SignatureState.GOOD}
        assert count_imports(runs) == 1

    asyncio.run(scenario())


def test_prepare_without_keys_does_not_start_gpg(logging_verifier: SignatureVerifier, runs: Path) -> None:
    asyncio.run(logging_verifier.prepare(offered=[]))
    assert not runs.exists()


def test_missing_gpg_error_is_deferred_to_verify(homes: Path, signature: bytes, armor: str) -> None:
    verifier = SignatureVerifier(homes / "nothing", clock=lambda: NOW, folder=homes)
    asyncio.run(verifier.prepare(offered=[armor]))
    with pytest.raises(ToolError):
        verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])


def test_prepare_skips_import_when_budget_is_exhausted(
    logging_verifier: SignatureVerifier, runs: Path, signature: bytes, armor: str
) -> None:
    def run_without_budget() -> None:
        start_budget(AuditLimits(gpg_seconds=0.0))
        asyncio.run(logging_verifier.prepare(offered=[armor]))

    copy_context().run(run_without_budget)
    assert count_imports(runs) == 0
    (evaluation,) = verify_now(logging_verifier, document=DOCUMENT, signature=signature, offered=[armor]).judgements
    assert evaluation.state is SignatureState.GOOD
