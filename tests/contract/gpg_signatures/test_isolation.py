"""gpg cleanup, isolation from the user's configuration, and caching of key imports."""

import asyncio
from pathlib import Path

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.gpg_keyring import (
    DOCUMENT,
    NOW,
    GpgKeyring,
    Key,
    MakeGpg,
    SignatureEvaluator,
    find_leaked_processes,
    list_files,
)

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import SignatureReport, SignatureState


class TestCleanup:
    @pytest.mark.parametrize("offered", [["armor"], ["garbage"], ["armor", "armor", "garbage"], []])
    def test_no_directory_or_process_remains(
        self, verifier: SignatureVerifier, homes: Path, signature: bytes, armor: str, offered: list[str]
    ) -> None:
        blocks = [armor if name == "armor" else name for name in offered]
        verify_now(verifier, document=DOCUMENT, signature=signature, offered=blocks)
        assert list_files(homes) == []
        assert find_leaked_processes(str(homes)) == []

    def test_gpg_home_defaults_to_system_temp_directory(
        self, gpg_program: Path, signature: bytes, armor: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
        verifier = SignatureVerifier(gpg_program, clock=lambda: NOW)
        report = verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
        assert report.judgements[0].state is SignatureState.GOOD
        assert list_files(tmp_path) == []

    def test_gpg_home_is_private_and_environment_is_not_inherited(
        self,
        make_gpg: MakeGpg,
        homes: Path,
        tmp_path: Path,
        signature: bytes,
        armor: str,
        monkeypatch: pytest.MonkeyPatch,
    ) -> None:
        monkeypatch.setenv("LOCKWARDEN_SECRET", "token")
        log = tmp_path / "notes"
        gpg = make_gpg(f'env >> "{log}"; ls -ld "$GNUPGHOME" >> "{log}"; exec "$GPG" "$@"')
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)
        verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
        lines = log.read_text().splitlines()
        assert sum(line.startswith("drwx------ ") for line in lines) == 3
        homes_seen = {line.partition("=")[2] for line in lines if line.startswith(("HOME=", "GNUPGHOME="))}
        assert all(Path(home).parent == homes for home in homes_seen)
        assert not any("token" in line for line in lines)


class TestUserGpgHome:
    @pytest.fixture
    def home(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
        home = tmp_path / "operator"
        home.mkdir()
        monkeypatch.setenv("HOME", str(home))
        monkeypatch.delenv("GNUPGHOME", raising=False)
        return home

    def test_user_home_stays_empty(
        self, evaluate: SignatureEvaluator, home: Path, signature: bytes, armor: str
    ) -> None:
        assert evaluate(signature, armor).state is SignatureState.GOOD
        assert list_files(home) == []

    @pytest.mark.parametrize("set_gnupghome", [True, False])
    def test_user_gpg_config_is_ignored(
        self,
        evaluate: SignatureEvaluator,
        home: Path,
        signature: bytes,
        armor: str,
        set_gnupghome: bool,
        monkeypatch: pytest.MonkeyPatch,
    ) -> None:
        directory = home / ".gnupg"
        directory.mkdir(mode=0o700)
        (directory / "gpg.conf").write_text("no-such-option\nstatus-fd 1\nweak-digest SHA512\nassert-signer 00\n")
        (directory / "common.conf").write_text("use-keyboxd\nno-such-option\n")
        if set_gnupghome:
            monkeypatch.setenv("GNUPGHOME", str(directory))
        before = list_files(home)
        assert evaluate(signature, armor).state is SignatureState.GOOD
        assert evaluate(signature, armor, DOCUMENT + b"x").state is SignatureState.BAD
        assert list_files(home) == before

    def test_user_keyring_is_ignored(
        self,
        evaluate: SignatureEvaluator,
        keyring: GpgKeyring,
        stranger: Key,
        armor: str,
        monkeypatch: pytest.MonkeyPatch,
    ) -> None:
        monkeypatch.setenv("GNUPGHOME", str(keyring.home))
        assert evaluate(keyring.sign(stranger), armor).state is SignatureState.UNKNOWN_ISSUER


class TestKeyCache:
    @pytest.fixture
    def calls(self, tmp_path: Path) -> Path:
        return tmp_path / "calls"

    @pytest.fixture
    def logging_verifier(self, make_gpg: MakeGpg, homes: Path, calls: Path) -> SignatureVerifier:
        slow = 'case "$*" in *--import*) sleep 0.1;; esac'
        gpg = make_gpg(f'echo "$@" >> "{calls}"; {slow}; exec "$GPG" "$@"')
        return SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)

    def test_key_block_is_imported_once_for_all_documents(
        self, logging_verifier: SignatureVerifier, calls: Path, keyring: GpgKeyring, key: Key, armor: str
    ) -> None:
        for document in (b"one\n", b"two\n", b"three\n"):
            report = verify_now(
                logging_verifier, document=document, signature=keyring.sign(key, document), offered=[armor]
            )
            assert report.judgements[0].state is SignatureState.GOOD
        lines = calls.read_text().splitlines()
        assert sum("--import " in line for line in lines) == 1
        assert sum("--verify " in line for line in lines) == 3

    def test_concurrent_verifications_share_one_import(
        self, logging_verifier: SignatureVerifier, calls: Path, signature: bytes, armor: str
    ) -> None:
        async def verify_concurrently() -> list[SignatureReport]:
            return await asyncio.gather(
                *(logging_verifier.verify(document=DOCUMENT, signature=signature, offered=[armor]) for _ in range(4))
            )

        reports = asyncio.run(verify_concurrently())
        assert {report.judgements[0].state for report in reports} == {SignatureState.GOOD}
        assert sum("--import " in line for line in calls.read_text().splitlines()) == 1

    def test_gpg_verify_is_skipped_for_unrelated_key(
        self, logging_verifier: SignatureVerifier, calls: Path, keyring: GpgKeyring, stranger: Key, armor: str
    ) -> None:
        verify_now(logging_verifier, document=DOCUMENT, signature=keyring.sign(stranger), offered=[armor])
        assert not any("--verify " in line for line in calls.read_text().splitlines())
