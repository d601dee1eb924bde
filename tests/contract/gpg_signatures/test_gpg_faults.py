"""Signature verification when gpg hangs, misbehaves, is too old or is missing."""

import asyncio
import os
import signal
import subprocess
from contextvars import copy_context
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

from lockwarden.core.authentication.gpg.gpg import Cancellation, kill_group
from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.verify import SignatureVerifier, find_gpg
from lockwarden.core.authentication.keys.signing_keys import SignatureReport, SignatureState
from lockwarden.core.system.budget import AuditLimits, Budget, start_budget
from lockwarden.core.values.errors import NoAnswerError, ToolError

HANG = f"sleep 7654.{os.getpid()}"
"""Includes the PID so that concurrent test runs do not see each other's processes."""
HANG_AT = f'case "$*" in *{{}}*) {HANG} & echo started > "{{}}"; wait;; esac; exec "$GPG" "$@"'


def test_kill_group_tolerates_already_reaped_process() -> None:
    process = subprocess.Popen(["true"], start_new_session=True)
    os.waitpid(process.pid, 0)
    with process._waitpid_lock:  # type: ignore[attr-defined]  # simulate a thread inside `wait`
        assert process.poll() is None
        kill_group(process)
    process.wait()


class TestLimitsAndCancellation:
    @pytest.mark.parametrize("step", ["--import", "--verify"])
    def test_timeout_kills_gpg_and_its_children(
        self, make_gpg: MakeGpg, homes: Path, tmp_path: Path, signature: bytes, armor: str, step: str
    ) -> None:
        gpg = make_gpg(HANG_AT.format(step, tmp_path / "started"))
        limits = SignatureLimits(seconds=0.4)
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes, limits=limits)
        (evaluation,) = verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor]).judgements
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert "0.4 seconds" in evaluation.detail
        assert find_leaked_processes(HANG) == []
        assert list_files(homes) == []

    def test_exhausted_time_budget_raises_and_is_not_cached(
        self, gpg_program: Path, homes: Path, signature: bytes, armor: str
    ) -> None:
        verifier = SignatureVerifier(gpg_program, clock=lambda: NOW, folder=homes)

        def run_without_budget() -> None:
            start_budget(AuditLimits(gpg_seconds=0.0))
            with pytest.raises(NoAnswerError, match="limit of 0 seconds") as caught:
                verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
            assert caught.value.code == "gpg-time-spent"

        copy_context().run(run_without_budget)
        (evaluation,) = verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor]).judgements
        assert evaluation.state is SignatureState.GOOD

    @pytest.mark.parametrize("step", ["--import", "--verify"])
    def test_gpg_times_out_at_remaining_budget(
        self, make_gpg: MakeGpg, homes: Path, tmp_path: Path, signature: bytes, armor: str, step: str
    ) -> None:
        gpg = make_gpg(HANG_AT.format(step, tmp_path / "started"))
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)

        def run_with_short_budget() -> None:
            start_budget(AuditLimits(gpg_seconds=0.5))
            with pytest.raises(NoAnswerError, match=r"limit of 0\.5 seconds"):
                verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])

        copy_context().run(run_with_short_budget)
        assert find_leaked_processes(HANG) == []
        assert list_files(homes) == []

    def test_good_result_survives_budget_exhaustion_on_next_key(
        self, gpg_program: Path, homes: Path, signature: bytes, armor: str
    ) -> None:
        class TwoRunBudget(Budget):
            runs = 0

            @property
            def gpg_seconds_left(self) -> float:
                return 20.0 if self.runs < 2 else 0.0

            def charge_gpg(self, seconds: float) -> None:
                self.runs += 1

        verifier = SignatureVerifier(gpg_program, clock=lambda: NOW, folder=homes)
        offered = (armor, armor.replace("\n\n", "\nComment: another text\n\n", 1))
        report = verifier._verify(DOCUMENT, signature, offered, Cancellation(), TwoRunBudget(AuditLimits()))
        assert [evaluation.state for evaluation in report.judgements] == [
            SignatureState.GOOD,
            SignatureState.UNDECODABLE_KEY,
        ]
        assert "60 seconds" in report.judgements[1].detail

    def test_key_block_cache_is_limited_by_size(
        self, make_gpg: MakeGpg, homes: Path, tmp_path: Path, signature: bytes, armor: str
    ) -> None:
        imports = tmp_path / "imports"
        gpg = make_gpg(f'case "$*" in *--import*) echo >> "{imports}";; esac; exec "$GPG" "$@"')
        limits = SignatureLimits(cached_bytes=len(armor))
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes, limits=limits)
        other = armor.replace("\n\n", "\nComment: another text\n\n", 1)
        for offered in ([armor], [armor], [other], [armor]):
            verify_now(verifier, document=DOCUMENT, signature=signature, offered=offered)
        assert imports.read_text() == "\n" * 3

    @pytest.mark.parametrize("step", ["--import", "--verify"])
    def test_cancellation_kills_gpg_and_removes_its_home(
        self, make_gpg: MakeGpg, homes: Path, tmp_path: Path, signature: bytes, armor: str, step: str
    ) -> None:
        started = tmp_path / "started"
        os.mkfifo(started)
        gpg = make_gpg(HANG_AT.format(step, started))
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)

        async def cancel_verification() -> None:
            verification = asyncio.create_task(verifier.verify(document=DOCUMENT, signature=signature, offered=[armor]))
            await asyncio.to_thread(started.read_text)
            verification.cancel()
            with pytest.raises(asyncio.CancelledError):
                await verification
            assert list_files(homes) == []
            assert find_leaked_processes(HANG) == []

        asyncio.run(cancel_verification())

    def test_cancelling_all_tasks_cleans_up(
        self, make_gpg: MakeGpg, homes: Path, tmp_path: Path, signature: bytes, armor: str
    ) -> None:
        started = tmp_path / "started"
        os.mkfifo(started)
        verifier = SignatureVerifier(make_gpg(HANG_AT.format("--import", started)), clock=lambda: NOW, folder=homes)

        async def cancel_all_tasks() -> None:
            verification = asyncio.create_task(verifier.verify(document=DOCUMENT, signature=signature, offered=[armor]))
            await asyncio.to_thread(started.read_text)
            for task in asyncio.all_tasks() - {asyncio.current_task()}:
                task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await verification

        asyncio.run(cancel_all_tasks())
        assert list_files(homes) == []
        assert find_leaked_processes(HANG) == []

    def test_process_attached_after_cancellation_is_killed(self) -> None:
        cancellation = Cancellation()
        cancellation.cancel()
        process = subprocess.Popen(["sleep", "7654.5"], start_new_session=True)
        cancellation.attach(process)
        assert process.wait() == -signal.SIGKILL

    def test_key_block_can_be_verified_after_cancellation(
        self, make_gpg: MakeGpg, homes: Path, tmp_path: Path, signature: bytes, armor: str
    ) -> None:
        started, once = tmp_path / "started", tmp_path / "once"
        os.mkfifo(started)
        hang = f'if mkdir "{once}" 2>/dev/null; then echo started > "{started}"; exec {HANG}; fi'
        gpg = make_gpg(f'case "$*" in *--import*) {hang};; esac; exec "$GPG" "$@"')
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)

        async def cancel_and_retry() -> SignatureReport:
            first = asyncio.create_task(verifier.verify(document=DOCUMENT, signature=signature, offered=[armor]))
            await asyncio.to_thread(started.read_text)
            waiting = asyncio.create_task(verifier.verify(document=DOCUMENT, signature=signature, offered=[armor]))
            await asyncio.to_thread(lambda: None)
            waiting.cancel()
            with pytest.raises(asyncio.CancelledError):
                await waiting
            first.cancel()
            with pytest.raises(asyncio.CancelledError):
                await first
            return await verifier.verify(document=DOCUMENT, signature=signature, offered=[armor])

        assert asyncio.run(cancel_and_retry()).judgements[0].state is SignatureState.GOOD
        assert list_files(homes) == []

    def test_output_limit_stops_gpg(self, make_gpg: MakeGpg, homes: Path, signature: bytes, armor: str) -> None:
        gpg = make_gpg('case "$*" in *--import*) exec yes;; esac; exec "$GPG" "$@"')
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)
        (evaluation,) = verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor]).judgements
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert evaluation.detail == "gpg was stopped because it printed more than 8388608 bytes"

    def test_large_document_with_good_and_truncated_signature(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str, signature: bytes
    ) -> None:
        large = os.urandom(1 << 20) * 8
        assert evaluate(keyring.sign(key, large), armor, large).state is SignatureState.GOOD
        assert evaluate(signature[:-5], armor, large).state is SignatureState.UNDECODABLE_SIGNATURE


class TestInterruptedGpg:
    @pytest.fixture
    def disturb(self, make_gpg: MakeGpg, homes: Path, tmp_path: Path):
        """Return a function that builds a verifier whose first runs of one step execute a shell command."""

        def build(step: str, command: str, *, times: int = 1) -> SignatureVerifier:
            runs = tmp_path / "runs"
            script = f'echo >> "{runs}"; if [ $(wc -l < "{runs}") -le {times} ]; then {command}; fi'
            gpg = make_gpg(f'case "$*" in *{step}*) {script};; esac; exec "$GPG" "$@"')
            return SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)

        return build

    @pytest.mark.parametrize(
        ("step", "command"),
        [
            ("--list-config", "kill -KILL $$"),
            ("--import", "kill -KILL $$"),
            ("--import", "echo half | tee pubring.kbx > trustdb.gpg; kill -KILL $$"),
            ("--verify", "kill -TERM $$"),
            ("--verify", "exit 137"),
        ],
    )
    def test_killed_gpg_runs_again(self, disturb, tmp_path, signature, armor, step, command) -> None:
        report = verify_now(disturb(step, command), document=DOCUMENT, signature=signature, offered=[armor])
        assert report.judgements[0].state is SignatureState.GOOD
        assert (tmp_path / "runs").read_text() == "\n" * 2

    def test_first_run_is_not_charged(self, disturb, signature, armor) -> None:
        budget = Budget(AuditLimits(gpg_seconds=2))
        report = disturb("--import", "kill -STOP $$")._verify(DOCUMENT, signature, (armor,), Cancellation(), budget)
        assert report.judgements[0].state is SignatureState.GOOD
        assert 0 < budget.gpg_seconds_left < 2

    def test_second_run_still_rejects_a_bad_signature(self, disturb, signature, armor) -> None:
        verifier = disturb("--verify", "kill -KILL $$")
        report = verify_now(verifier, document=DOCUMENT + b"x", signature=signature, offered=[armor])
        assert report.judgements[0].state is SignatureState.BAD

    @pytest.mark.parametrize(("command", "times"), [("kill -KILL $$", 2), ("exec yes", 1), ("exit 2", 1)])
    def test_other_failures_are_final(self, disturb, signature, armor, command, times) -> None:
        verifier = disturb("--import", command, times=times)
        report = verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
        assert report.judgements[0].state is SignatureState.UNDECODABLE_KEY

    @pytest.mark.parametrize("command", ["kill -KILL $$", "exec yes", "exit 2"])
    def test_failure_with_an_own_key_is_not_blamed_on_the_release(self, disturb, signature, armor, command) -> None:
        verifier = disturb("--verify", command, times=2 if "kill" in command else 1)
        with pytest.raises(ToolError):
            verifier.verify_blocking(document=DOCUMENT, signature=signature, offered=[armor])
        report = verifier.verify_blocking(document=DOCUMENT + b"x", signature=signature, offered=[armor])
        assert report.judgements[0].state is SignatureState.BAD


def test_unwritable_temporary_directory_is_named(gpg_program: Path, tmp_path: Path, armor: str) -> None:
    verifier = SignatureVerifier(gpg_program, clock=lambda: NOW, folder=tmp_path / "gone")
    with pytest.raises(ToolError) as caught:
        verifier.inspect_keys(armor)
    assert str(tmp_path / "gone") in caught.value.message


class TestMisbehavingGpg:
    def test_human_readable_output_is_ignored(
        self, make_gpg: MakeGpg, homes: Path, key: Key, signature: bytes, armor: str
    ) -> None:
        claim = f"gpg: Good signature\ngpg: [GNUPG:] GOODSIG {key.key_id} x\n [GNUPG:] VALIDSIG {key.fingerprint}"
        verifier = SignatureVerifier(
            make_gpg(f'printf "{claim}\n" >&2; exec "$GPG" "$@"'), clock=lambda: NOW, folder=homes
        )
        report = verify_now(verifier, document=DOCUMENT + b"x", signature=signature, offered=[armor])
        assert report.judgements[0].state is SignatureState.BAD

    def test_status_is_used_when_gpg_exits_before_reading_input(
        self, make_gpg: MakeGpg, homes: Path, keyring: GpgKeyring, key: Key, signature: bytes
    ) -> None:
        report_no_data = 'echo "[GNUPG:] NODATA 1" >&2; exit 2'
        gpg = make_gpg(f'case "$*" in *--import*) {report_no_data};; esac; exec "$GPG" "$@"')
        large = keyring.wrap(
            keyring.export(key) + b"\xca\x03PGP" * 10_000 + b"\xff\xff\x00\x08\x00\x00" + bytes(1 << 19)
        )
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)
        (evaluation,) = verify_now(verifier, document=DOCUMENT, signature=signature, offered=[large]).judgements
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert "no usable key" in evaluation.detail


class TestMissingGpg:
    def test_find_gpg_searches_path(self, tmp_path: Path, gpg_program: Path) -> None:
        executable = tmp_path / "gpg2"
        executable.symlink_to(gpg_program)
        assert find_gpg({"PATH": str(tmp_path)}) == executable

    @pytest.mark.parametrize("environ", [{}, {"PATH": ""}, {"PATH": "/nonexistent"}])
    def test_missing_gpg_has_install_hint(self, environ: dict[str, str]) -> None:
        with pytest.raises(ToolError, match="gpg is not installed") as caught:
            find_gpg(environ)
        assert "GnuPG" in caught.value.hint

    @pytest.mark.parametrize(
        ("script", "message"),
        [
            ("exit 3", "cannot run"),
            ("echo hello", "is not GnuPG 2.2 or newer"),
            ("echo cfg:version:1.4.23", "is not GnuPG 2.2 or newer"),
        ],
    )
    def test_broken_or_old_gpg_raises_tool_error(
        self, make_gpg: MakeGpg, homes: Path, signature: bytes, armor: str, script: str, message: str
    ) -> None:
        verifier = SignatureVerifier(make_gpg(script), clock=lambda: NOW, folder=homes)
        with pytest.raises(ToolError, match=message):
            verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
        assert list_files(homes) == []

    def test_missing_executable_raises_tool_error(
        self, tmp_path: Path, homes: Path, signature: bytes, armor: str
    ) -> None:
        verifier = SignatureVerifier(tmp_path / "gone", clock=lambda: NOW, folder=homes)

        async def verify() -> None:
            await verifier.verify(document=DOCUMENT, signature=signature, offered=[armor])

        with pytest.raises(ToolError, match="cannot run"):
            asyncio.run(verify())

    def test_executable_removed_after_first_use_raises_tool_error(
        self, make_gpg: MakeGpg, homes: Path, signature: bytes, armor: str
    ) -> None:
        gpg = make_gpg('exec "$GPG" "$@"')
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)
        verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
        gpg.unlink()
        with pytest.raises(ToolError, match="cannot be started"):
            verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])

    @pytest.mark.parametrize("step", ["--import", "--verify"])
    def test_gpg_without_status_output_fails_self_test(
        self, make_gpg: MakeGpg, homes: Path, signature: bytes, armor: str, step: str
    ) -> None:
        gpg = make_gpg(f'case "$*" in *{step}*) exit 2;; esac; exec "$GPG" "$@"')
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)
        with pytest.raises(ToolError, match="self-test"):
            verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
        assert list_files(homes) == []

    @pytest.mark.parametrize(
        ("step", "state"),
        [("--import", SignatureState.UNDECODABLE_KEY), ("--verify", SignatureState.UNDECODABLE_SIGNATURE)],
    )
    def test_no_status_output_is_undecodable_if_self_test_passes(
        self,
        make_gpg: MakeGpg,
        homes: Path,
        tmp_path: Path,
        signature: bytes,
        armor: str,
        step: str,
        state: SignatureState,
    ) -> None:
        silent_once = f'mkdir "{tmp_path / "once"}" 2>/dev/null && exit 2'
        gpg = make_gpg(f'case "$*" in *{step}*) {silent_once};; esac; exec "$GPG" "$@"')
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)
        (evaluation,) = verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor]).judgements
        assert evaluation.state is state
        assert list_files(homes) == []

    def test_missing_temporary_keyring_raises_tool_error(
        self, make_gpg: MakeGpg, homes: Path, signature: bytes, armor: str
    ) -> None:
        gpg = make_gpg('"$GPG" "$@"; code=$?; case "$*" in *--import*) rm "$GNUPGHOME"/pubring.*;; esac; exit $code')
        verifier = SignatureVerifier(gpg, clock=lambda: NOW, folder=homes)
        with pytest.raises(ToolError, match="temporary keyring") as caught:
            verify_now(verifier, document=DOCUMENT, signature=signature, offered=[armor])
        assert "keyboxd" in caught.value.hint
