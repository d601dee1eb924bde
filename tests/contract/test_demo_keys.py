"""Generated demo keys and signatures have exactly the requested creation time, even on a slow machine."""

import os
import re
import shutil
from datetime import UTC, datetime
from pathlib import Path

import pytest

from lockwarden.demo.keys import KeyMaker, SigningPart

CREATED = datetime(2026, 3, 4, 5, 6, 7, tzinfo=UTC)


@pytest.mark.parametrize("use", SigningPart)
def test_clock_is_frozen_during_key_generation(
    use: SigningPart, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    gpg = shutil.which("gpg")
    assert gpg
    program = tmp_path / "gpg"
    program.write_text(f'#!/bin/sh\necho "$@" >> "{tmp_path}/asked"\nexec "{gpg}" "$@"\n')
    program.chmod(0o755)
    monkeypatch.setenv("PATH", os.pathsep.join([str(tmp_path), os.environ["PATH"]]))
    with KeyMaker() as maker:
        key = maker.make("Acme <acme@example.test>", created=CREATED, use=use)
        listing = maker.run(["--with-colons", "--list-keys", key.fingerprint]).decode()
    timestamps = [line.split(":")[5] for line in listing.splitlines() if line.startswith(("pub:", "sub:"))]
    assert set(timestamps) == {f"{int(CREATED.timestamp())}"}
    calls = (tmp_path / "asked").read_text().splitlines()
    generate_calls = [line for line in calls if re.search("--quick-(generate|add)-key", line)]
    assert len(generate_calls) == len(timestamps)
    assert all(f"--faked-system-time {int(CREATED.timestamp())}! " in line for line in generate_calls)


def test_signature_has_the_requested_time(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with KeyMaker() as maker:
        key = maker.make("Acme <acme@example.test>", created=CREATED)
        # The document arrives late, so a running clock would reach the next second before gpg signs.
        program = tmp_path / "gpg"
        program.write_text(f'#!/bin/sh\n{{ sleep 2; cat; }} | "{shutil.which("gpg")}" "$@"\n')
        program.chmod(0o755)
        with monkeypatch.context() as patch:
            patch.setenv("PATH", os.pathsep.join([str(tmp_path), os.environ["PATH"]]))
            signature = maker.sign(key, b"checksums", at=CREATED)
        packets = maker.run(["--list-packets"], stdin=signature).decode()
    assert re.findall(r"created (\d+),", packets) == [str(int(CREATED.timestamp()))]
