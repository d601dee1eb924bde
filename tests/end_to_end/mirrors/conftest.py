"""The fixtures of the tests behind a mirror."""

import pytest
from builders.versioned_releases import make_key, make_release
from end_to_end.support.mirrors.company import HOST, NEW, OLD, OPENTOFU_HOST
from end_to_end.support.mirrors.office import KNOWN, PRIVATE, Office


@pytest.fixture(scope="module")
def known_releases(key_maker):
    key = make_key(key_maker, "publisher")
    addresses = (f"{HOST}/{KNOWN}", f"{OPENTOFU_HOST}/{KNOWN}", f"{HOST}/{PRIVATE}", f"{OPENTOFU_HOST}/{PRIVATE}")
    return {
        (address, version): make_release(key_maker, key, address, version)
        for address in addresses
        for version in (OLD, NEW)
    }


@pytest.fixture(scope="module")
def signed_by_stranger(key_maker):
    """The same packages as the publisher's, by version."""
    key = make_key(key_maker, "stranger")
    return {version: make_release(key_maker, key, f"{HOST}/{KNOWN}", version) for version in (OLD, NEW)}


@pytest.fixture
def office(project, known_releases):
    office = Office(project, known_releases)
    office.use()
    return office
