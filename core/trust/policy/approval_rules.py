"""Parse the policy's `approvals` block."""

import posixpath
from typing import Final

from lockwarden.core.authentication.keys.public_keys import read_key_name
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.authentication.ssh.allowed_signers import NO_SIGNERS, AllowedSigners, read_allowed_signers
from lockwarden.core.authentication.ssh.minisign import read_minisign_key
from lockwarden.core.terraform.hcl.blocks import BlockReader, LocatedString
from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics, quote_name
from lockwarden.core.trust.policy.other_signers import NamedFile
from lockwarden.core.values.errors import InputError

SETTINGS: Final = ("from_change", "signed", "allowed_signers", "revoked")


class ApprovalRules:
    """Settings for where approvals may come from and who may sign them."""

    def __init__(self, *, files: NamedFile | None, diagnostics: BlockDiagnostics) -> None:
        self._files = files
        self._diagnostics = diagnostics
        self._line = 0
        self.from_change = False
        self.signed = False
        self.allowed_signers: AllowedSigners = NO_SIGNERS
        self.revoked: frozenset[str] = frozenset()

    def take(self, block: BlockReader) -> None:
        """Parse the block, reporting an error if it is a duplicate."""
        if self._line:
            self._diagnostics.add(
                block.line,
                f"duplicate `approvals` block (first defined on line {self._line})",
                hint="merge the two `approvals` blocks into one",
            )
        self._line = block.line
        error_count = len(self._diagnostics.diagnostics)
        from_change, signed = block.read_bool("from_change"), block.read_bool("signed")
        signers_path, revoked = block.read_string("allowed_signers"), block.read_strings("revoked")
        if (from_change, signed, signers_path, revoked) == (None, None, None, None):
            if len(self._diagnostics.diagnostics) == error_count:
                self._diagnostics.add(
                    block.line,
                    "the `approvals` block is empty",
                    hint=f"remove the `approvals` block, or set one of: {', '.join(SETTINGS)}",
                )
            return
        self.from_change, self.signed = bool(from_change), bool(signed)
        self.revoked = frozenset(key for text in revoked or () if (key := self._parse_revoked_key(text)) is not None)
        if signers_path is not None:
            self._load_allowed_signers(signers_path)

    def _load_allowed_signers(self, setting: LocatedString) -> None:
        """Load the file. It must be under the policy's directory so that the same access controls protect both."""
        path = posixpath.normpath(setting.value)
        if path.startswith(("/", "..")) or "\\" in path:
            self._diagnostics.add(
                setting.line,
                f"{quote_name(setting.value)} is outside the policy's directory",
                hint="use a path relative to the policy file, for example keys/allowed_signers",
            )
            return
        if self._files is None:
            return
        try:
            self.allowed_signers = read_allowed_signers(self._files(setting.value), path=setting.value)
        except InputError as error:
            self._diagnostics.add(setting.line, error.message, hint=error.hint)

    def _parse_revoked_key(self, text: LocatedString) -> str | None:
        """Parse an SSH fingerprint, or a full minisign or signify public key."""
        try:
            if text.value.startswith("SHA256:"):
                return read_key_name(text.value, SignatureScheme.SSHSIG)
            read_minisign_key(text.value)
        except InputError as error:
            self._diagnostics.add(
                text.line, f"{quote_name(text.value)} is not a valid key: {error.message}", hint=error.hint
            )
            return None
        return text.value
