"""The providers whose names may be sent to a public registry."""

from lockwarden.core.values.public_providers import list_well_known_providers


def test_name_is_public_only_at_the_registries_that_have_it() -> None:
    def list_hosts(provider_type: str) -> set[str]:
        return {address.hostname.ascii for address in list_well_known_providers() if address.type == provider_type}

    assert list_hosts("vultr") == {"registry.terraform.io", "registry.opentofu.org"}
    assert list_hosts("yandex") == {"registry.terraform.io"}
