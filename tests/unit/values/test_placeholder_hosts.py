"""Hosts that people make up for vendored providers."""

import pytest

from lockwarden.core.values.clients import is_placeholder_host


@pytest.mark.parametrize("host", ["terraform.local", "local", "example.com", "terraform.example.com", "acme.invalid"])
def test_made_up_host(host: str) -> None:
    assert is_placeholder_host(host)


@pytest.mark.parametrize("host", ["registry.terraform.io", "myexample.com", "local.acme.io", "localhost:8443"])
def test_host_that_may_be_a_registry(host: str) -> None:
    assert not is_placeholder_host(host)
