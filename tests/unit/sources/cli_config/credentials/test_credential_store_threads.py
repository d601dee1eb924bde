"""Thread-safe initialisation of the OCI credential store."""

import contextlib
from pathlib import Path
from threading import Barrier, BrokenBarrierError, Thread

import pytest

from lockwarden.core.audit.settings import client_configuration as operator_configuration
from lockwarden.core.audit.settings.client_configuration import ClientConfiguration
from lockwarden.core.sources.cli_config.credentials.oci_credentials import OciCredentialStore
from lockwarden.core.sources.cli_config.credentials.stores import create_oci_credential_store
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment

WAIT = 0.05
"""Seconds to wait for a second thread to enter the store factory."""


def test_concurrent_first_access_creates_one_store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    environment = ClientEnvironment.from_process({"HOME": str(tmp_path)})
    config = ClientConfiguration.load(environment)
    make = create_oci_credential_store
    barrier = Barrier(2)

    def create_slowly(*args: object, **kwargs: object) -> OciCredentialStore:
        with contextlib.suppress(BrokenBarrierError):
            barrier.wait(WAIT)
        return make(*args, **kwargs)  # type: ignore[arg-type]

    monkeypatch.setattr(operator_configuration, "create_oci_credential_store", create_slowly)
    stores: list[OciCredentialStore] = []
    threads = [Thread(target=lambda: stores.append(config.oci_credentials)) for _ in range(2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(stores) == 2
    assert stores[0] is stores[1]
