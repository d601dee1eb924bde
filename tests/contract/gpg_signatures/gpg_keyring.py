"""Helpers that create keys and signatures with the real gpg, edit their packets and detect leftovers."""

import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Final, Protocol

from servers.processes import find_processes

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation

DOCUMENT: Final = b"0" * 64 + b"  terraform-provider-widget_1.0.0_linux_amd64.zip\n"
NOW: Final = datetime(2026, 6, 1, 12, 0, 0, tzinfo=UTC)
CREATED: Final = "20250101T000000"
"""Default key creation time. `SIGNED` is the default signing time."""
SIGNED: Final = "20250301T000000"

MakeGpg = Callable[[str], Path]
VerifierAt = Callable[[datetime], SignatureVerifier]


class SignatureEvaluator(Protocol):
    """Evaluates one signature against one key block."""

    def __call__(self, signature: bytes, armor: str, document: bytes = DOCUMENT) -> KeyEvaluation: ...


@dataclass(frozen=True)
class Key:
    """Fingerprints of a test key and its subkeys."""

    fingerprint: str
    subkeys: tuple[str, ...] = ()

    @property
    def key_id(self) -> str:
        return self.fingerprint[-16:]


class GpgKeyring:
    """A temporary gpg home with secret keys. The `when` arguments set gpg's faked system time."""

    def __init__(self, gpg: str, home: Path) -> None:
        self.gpg = gpg
        self.home = home

    def run(self, *arguments: str, when: str = CREATED, data: bytes = b"", batch: bool = True) -> bytes:
        command = [self.gpg, "--homedir", str(self.home), "--no-tty", "--yes", "--quiet", "--no-options"]
        command += ["--pinentry-mode", "loopback", "--passphrase", "", "--faked-system-time", f"{when}!"]
        command += ["--no-auto-check-trustdb", "--trust-model", "always"]
        command += ["--batch"] if batch else ["--command-fd", "0"]
        result = subprocess.run(
            [*command, *arguments],
            input=data,
            capture_output=True,
            timeout=60,
            env={"HOME": str(self.home), "LC_ALL": "C", "PATH": os.environ["PATH"]},
        )
        assert result.returncode == 0, (arguments, result.stderr.decode(errors="replace"))
        return result.stdout

    def make(
        self,
        user_id: str = "Widget Releases <releases@widget.example>",
        *,
        algorithm: str = "ed25519",
        usage: str = "sign,cert",
        expires: str = "never",
        when: str = CREATED,
    ) -> Key:
        before = set(self._fingerprints())
        self.run("--quick-generate-key", user_id, algorithm, usage, expires, when=when)
        (fingerprint,) = set(self._fingerprints()) - before
        return Key(fingerprint)

    def add_subkey(
        self, key: Key, *, algorithm: str = "ed25519", usage: str = "sign", expires: str = "never", when: str = CREATED
    ) -> Key:
        before = set(self._fingerprints())
        self.run("--quick-add-key", key.fingerprint, algorithm, usage, expires, when=when)
        (fingerprint,) = set(self._fingerprints()) - before
        return Key(key.fingerprint, (*key.subkeys, fingerprint))

    def edit(self, key: Key, *commands: str, when: str = SIGNED) -> None:
        """Run `gpg --edit-key` with one command per input line."""
        answers = "".join(f"{line}\n" for line in commands).encode()
        self.run("--edit-key", key.fingerprint, when=when, data=answers, batch=False)

    def revoke(self, key: Key, *, reason: int, when: str = SIGNED) -> None:
        """Revoke the primary key. `reason` follows gpg's menu: 1 compromised, 2 superseded, 3 no longer used."""
        answers = f"y\n{reason}\n\ny\n".encode()
        certificate = self.run("--gen-revoke", key.fingerprint, when=when, data=answers, batch=False)
        self.run("--import", data=certificate, when=when)

    def sign(
        self, by: str | Key, document: bytes = DOCUMENT, *options: str, when: str = SIGNED, armor: bool = False
    ) -> bytes:
        """Create a detached signature. Pass a fingerprint as `by` to force a specific key or subkey."""
        name = by.fingerprint if isinstance(by, Key) else f"{by}!"
        armor_options = ("--armor",) if armor else ()
        return self.run(
            "--local-user",
            name,
            "--digest-algo",
            "SHA512",
            *armor_options,
            *options,
            "--detach-sign",
            data=document,
            when=when,
        )

    def armor(self, *keys: Key) -> str:
        names = [key.fingerprint for key in keys]
        return self.run("--armor", "--export", *names, when="20300101T000000").decode()

    def export(self, key: Key) -> bytes:
        return self.run("--export", key.fingerprint)

    def wrap(self, data: bytes) -> str:
        """Armor arbitrary packets as a public key block."""
        text = self.run("--enarmor", data=data).decode()
        return re.sub(r"\nComment: [^\n]*", "", text.replace("PGP ARMORED FILE", "PGP PUBLIC KEY BLOCK"))

    def _fingerprints(self) -> list[str]:
        listing = self.run("--with-colons", "--list-keys", "--with-subkey-fingerprint").decode(errors="replace")
        return [line.split(":")[9] for line in listing.splitlines() if line.startswith("fpr:")]

    def packets(self, data: bytes) -> list[tuple[int, bytes]]:
        """Split data into (tag, packet) pairs at the offsets that `gpg --list-packets` prints."""
        listing = self.run("--list-packets", data=data).decode(errors="replace")
        headers = [
            (int(offset), int(tag))
            for offset, tag in re.findall(r"^# off=(\d+) ctb=\w+ tag=(\d+)", listing, re.MULTILINE)
        ]
        ends = [offset for offset, _ in headers[1:]] + [len(data)]
        return [(tag, data[offset:end]) for (offset, tag), end in zip(headers, ends, strict=True)]

    def without_cross_certification(self, data: bytes) -> bytes:
        """Remove the back signatures from subkey bindings. They are unhashed, so the bindings stay valid."""
        return b"".join(_strip_embedded(raw) if tag == 2 else raw for tag, raw in self.packets(data))


@contextmanager
def open_keyring() -> Iterator[GpgKeyring]:
    """Create an empty keyring. Its path is short, because it contains the socket of gpg's agent."""
    gpg = shutil.which("gpg")
    assert gpg, "gpg is needed for these tests"
    home = Path(tempfile.mkdtemp(prefix="lw-"))
    try:
        yield GpgKeyring(gpg, home)
    finally:
        subprocess.run(["gpgconf", "--homedir", str(home), "--kill", "all"], capture_output=True)
        shutil.rmtree(home, ignore_errors=True)


def _strip_embedded(raw: bytes) -> bytes:
    """Remove embedded signatures from a packet's unhashed area (RFC 4880, section 5.2.3.26)."""
    body = raw[2:] if raw[0] == 0x88 else raw[3:]
    if body[1] != 0x18:
        return raw
    hashed_end = 6 + int.from_bytes(body[4:6], "big")
    end = hashed_end + 2 + int.from_bytes(body[hashed_end : hashed_end + 2], "big")
    area, subpackets = body[hashed_end + 2 : end], b""
    while area:
        size = 1 + area[0] if area[0] < 192 else 2 + ((area[0] - 192) << 8) + area[1] + 192
        kind = area[1] if area[0] < 192 else area[2]
        subpackets += b"" if kind & 0x7F == 32 else area[:size]
        area = area[size:]
    stripped = body[:hashed_end] + len(subpackets).to_bytes(2, "big") + subpackets + body[end:]
    return b"\xc2\xff" + len(stripped).to_bytes(4, "big") + stripped


def find_leaked_processes(text: str) -> list[str]:
    """Wait up to five seconds for matching processes to exit, and return the command lines of the rest."""
    for _ in range(100):
        if not find_processes(text):
            return []
        time.sleep(0.05)
    return find_processes(text)


def list_files(directory: Path) -> list[Path]:
    return sorted(path for path in directory.rglob("*"))
