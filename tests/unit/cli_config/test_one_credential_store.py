"""The credentials for OCI registries when several threads ask for them first."""

from __future__ import annotations

import contextlib
from pathlib import Path
from threading import Barrier, BrokenBarrierError, Thread

import pytest

from lockwarden.core.audit import client_configuration as operator_configuration
from lockwarden.core.audit.client_configuration import ClientConfiguration
from lockwarden.core.cli_config.credentials.oci_credentials import OciCredentialStore
from lockwarden.core.cli_config.credentials.stores import create_oci_credential_store
from lockwarden.core.cli_config.parser.locations import ClientEnvironment

WAIT = 0.05
"""Seconds that whoever makes a store waits for somebody who makes another one."""


def test_whichever_threads_ask_first_there_is_one_store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    surroundings = ClientEnvironment.from_process({"HOME": str(tmp_path)})
    configured = ClientConfiguration.load(surroundings)
    make = create_oci_credential_store
    both = Barrier(2)

    def slowly(*given: object, **named: object) -> OciCredentialStore:
        with contextlib.suppress(BrokenBarrierError):
            both.wait(WAIT)
        return make(*given, **named)  # type: ignore[arg-type]

    monkeypatch.setattr(operator_configuration, "create_oci_credential_store", slowly)
    stores: list[OciCredentialStore] = []
    threads = [Thread(target=lambda: stores.append(configured.oci_credentials)) for _ in range(2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(stores) == 2
    assert stores[0] is stores[1]
