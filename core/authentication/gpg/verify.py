"""Verifies detached signatures with gpg against one key block at a time, as `init` does."""

import contextlib
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Final, assert_never

from msgspec import Struct

from lockwarden.core.authentication.gpg.blocks import KeyBlock, KeyBlockReader, create_gpg_home
from lockwarden.core.authentication.gpg.detached import DetachedSignatures, read_detached
from lockwarden.core.authentication.gpg.gpg import INSTALL_HINT, BoundedGpg, Cancellation
from lockwarden.core.authentication.gpg.judge import DecidingSignature, Undecided, evaluate_signature, select_signature
from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.seen import describe_key
from lockwarden.core.authentication.keys.copies import apply_key_copies, merge_key_copies
from lockwarden.core.authentication.keys.official import list_official_renewals
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, KeySeen, SignatureReport, SignatureState
from lockwarden.core.system.blocking import run_in_thread
from lockwarden.core.system.budget import Budget, get_current_budget
from lockwarden.core.system.processes import find_program
from lockwarden.core.values.errors import NoAnswerError, ToolError

_OUTDATED_COPY: Final = "the registry serves an outdated copy of this key, which the publisher has since renewed"
_RETRY_HINT: Final = "check that `gpg --version` works and that the machine is not overloaded, then try again"


def find_gpg(environ: Mapping[str, str]) -> Path:
    """Find gpg in the absolute entries of PATH. Raises ToolError if it is not installed."""
    # The order of PATH decides, so that a checkout's `gpg` does not win over the system's `gpg2`.
    if program := find_program("gpg", environ, extensions=("", "2")):
        return program
    raise ToolError("gpg is not installed", hint=INSTALL_HINT)


class _GpgContext(Struct, frozen=True, kw_only=True):
    """The clock, cancellation handle and time budget of a gpg operation."""

    now: datetime
    cancellation: Cancellation
    budget: Budget


class _Job(_GpgContext, frozen=True, kw_only=True):
    """The inputs that all key blocks of a verification share."""

    document: bytes
    signatures: DetachedSignatures
    has_own_keys: bool
    """Whether the keys are the user's. A registry's key may be built to stall gpg, so that counts against it."""


class SignatureVerifier:
    """Verifies signatures and caches imported keys. Safe to share between tasks and threads.

    A good signature proves that the key's holder signed these bytes. It does not prove who the holder is, when they
    signed, or that the document belongs to the requested provider and version.
    """

    def __init__(
        self,
        gpg: Path,
        *,
        clock: Callable[[], datetime],
        limits: SignatureLimits | None = None,
        folder: Path | None = None,
        lax_armor: bool = False,
    ) -> None:
        """Configure the verifier without running gpg.

        `clock` must return timezone-aware times. `folder` overrides where temporary gpg home directories are created.
        `lax_armor` accepts the indented armour that OpenTofu accepts and Terraform rejects.
        """
        self._program = gpg
        self._clock = clock
        self._limits = limits or SignatureLimits()
        self._directory = folder
        self._blocks = KeyBlockReader(limits=self._limits, folder=folder, lax_armor=lax_armor)
        self._base_gpg: BoundedGpg | None = None
        self._probe_lock = threading.Lock()

    async def prepare(self, *, offered: Sequence[str]) -> None:
        """Import the first key block in a thread ahead of `verify`, which reports any errors.

        Later blocks are not imported, so that they cannot exhaust the gpg time budget before the first one is checked.
        """
        if not offered:
            return
        context = _GpgContext(now=self._clock(), cancellation=Cancellation(), budget=get_current_budget())
        with contextlib.suppress(ToolError, NoAnswerError):
            await run_in_thread(self._read_block, offered[0], context, stop=context.cancellation.cancel)

    async def verify(self, *, document: bytes, signature: bytes, offered: Sequence[str]) -> SignatureReport:
        """Verify the signature against each armoured key block separately, in a thread.

        On cancellation, gpg is killed and its home directory removed before the cancellation propagates.

        Raises ToolError if gpg is missing, too old or broken, and NoAnswerError if the release's gpg time budget runs
        out before any key authenticates the document.
        """
        cancellation = Cancellation()
        return await run_in_thread(
            self._verify,
            document,
            signature,
            tuple(offered),
            cancellation,
            get_current_budget(),
            stop=cancellation.cancel,
        )

    def verify_blocking(self, *, document: bytes, signature: bytes, offered: Sequence[str]) -> SignatureReport:
        """Like `verify`, but in the calling thread, and with the user's own keys.

        Also raises ToolError if gpg gives no result, because that says nothing about the release.
        """
        budget = get_current_budget()
        return self._verify(document, signature, tuple(offered), Cancellation(), budget, has_own_keys=True)

    def inspect_keys(self, armor: str) -> tuple[str, tuple[KeySeen, ...]]:
        """Return a key block's error (empty if usable) and its keys in their current state. Raises like `verify`."""
        now = self._clock()
        block = self._read_block(armor, _GpgContext(now=now, cancellation=Cancellation(), budget=get_current_budget()))
        return block.defect, tuple(
            describe_key(certificate, block, now=now, limits=self._limits) for certificate in block.certificates
        )

    def _verify(
        self,
        document: bytes,
        signature: bytes,
        offered: tuple[str, ...],
        cancellation: Cancellation,
        budget: Budget,
        *,
        has_own_keys: bool = False,
    ) -> SignatureReport:
        job = _Job(
            document=document,
            signatures=self._read(document, signature),
            has_own_keys=has_own_keys,
            now=self._clock(),
            cancellation=cancellation,
            budget=budget,
        )
        renewals = list_official_renewals()
        evaluations = [
            apply_key_copies(evaluation, renewals, job.now, _OUTDATED_COPY)
            for evaluation in self._evaluate_blocks(job, offered)
        ]
        copies = [validity for evaluation in evaluations for key in evaluation.keys for validity in key.validity]
        return SignatureReport(
            judgements=tuple(merge_key_copies(evaluation, copies, job.now) for evaluation in evaluations),
            issuers=job.signatures.issuers,
            digest_algorithms=job.signatures.digest_algorithms,
        )

    def _read(self, document: bytes, signature: bytes) -> DetachedSignatures:
        if len(signature) > self._limits.signature_bytes:
            return DetachedSignatures(
                defect=f"the signature is larger than the limit of {self._limits.signature_bytes} bytes"
            )
        if len(document) > self._limits.document_bytes:
            return DetachedSignatures(
                defect=f"the signed file is larger than the limit of {self._limits.document_bytes} bytes"
            )
        return read_detached(signature)

    def _evaluate_blocks(self, job: _Job, offered: tuple[str, ...]) -> Iterator[KeyEvaluation]:
        """Evaluate each key block.

        If the time budget runs out after a key has authenticated the document, the remaining blocks are not checked. If
        it runs out earlier, the result is unknown and NoAnswerError propagates.
        """
        authenticated = False
        for position, armor in enumerate(offered):
            try:
                evaluation = self._evaluate_block(job, position, armor)
            except NoAnswerError as error:
                if not authenticated:
                    raise
                evaluation = _build_undecodable_result(position, error.message)
            authenticated = authenticated or evaluation.is_accepted
            yield evaluation

    def _evaluate_block(self, job: _Job, position: int, armor: str) -> KeyEvaluation:
        if position >= self._limits.blocks:
            return _build_undecodable_result(
                position, f"this key was skipped because the release lists more than {self._limits.blocks} signing keys"
            )
        block = self._read_block(armor, job)
        if block.defect:
            return _build_undecodable_result(position, block.defect)
        match select_signature(job.signatures, block):
            case DecidingSignature() as candidate:
                return self._check(job, block, candidate, position)
            case Undecided(state=state, detail=detail):
                keys = tuple(
                    describe_key(certificate, block, now=job.now, limits=self._limits)
                    for certificate in block.certificates
                )
                return KeyEvaluation(position=position, state=state, keys=keys, detail=detail)
            case never:
                assert_never(never)

    def _read_block(self, armor: str, context: _GpgContext) -> KeyBlock:
        return self._blocks.read(armor, lambda home: self._create_gpg(home, context), context.cancellation)

    def _check(self, job: _Job, block: KeyBlock, candidate: DecidingSignature, position: int) -> KeyEvaluation:
        with create_gpg_home(self._directory) as name:
            home = Path(name)
            (home / block.keyring_name).write_bytes(block.keyring)
            document = home / "document"
            document.write_bytes(job.document)
            packet = candidate.signature.encode_with_issuer(candidate.signature.key_id)
            log = self._create_gpg(home, job).check(signature=packet, document=document)
        has_no_result = bool(log.stopped) or log.was_interrupted or not log.lines
        if has_no_result and job.has_own_keys:
            raise ToolError(log.stopped or "gpg ended without a result", hint=_RETRY_HINT)
        if log.stopped:
            return _build_undecodable_result(position, log.stopped)
        if not log.lines:
            with create_gpg_home(self._directory) as name:
                from lockwarden.core.authentication.gpg.selftest import require_working_gpg

                require_working_gpg(self._create_gpg(Path(name), job), Path(name))
        return evaluate_signature(candidate, log, block, position=position, now=job.now, limits=self._limits)

    def _create_gpg(self, home: Path, context: _GpgContext) -> BoundedGpg:
        """Return gpg configured for `home`. The version check runs only once."""
        with self._probe_lock:
            if self._base_gpg is None:
                with create_gpg_home(self._directory) as name:
                    self._base_gpg = BoundedGpg(program=self._program, home=Path(name), limits=self._limits)
            return self._base_gpg.at(
                home, now=int(context.now.timestamp()), cancellation=context.cancellation, allowance=context.budget
            )


def _build_undecodable_result(position: int, detail: str) -> KeyEvaluation:
    return KeyEvaluation(position=position, state=SignatureState.UNDECODABLE_KEY, detail=detail)
