"""A lookup finds written entries, and those that OpenTofu migrates from a Terraform address."""

from builders.audits import zh
from builders.reviews import entry_text, lock_file
from msgspec.structs import replace

from lockwarden.core.values import ProviderAddress


def test_migrated_entry_does_not_hide_the_written_one() -> None:
    file = lock_file(entry_text(zh("x"), address="registry.terraform.io/hashicorp/tls"))
    (written,) = file.providers
    migrated = replace(written, address=ProviderAddress.parse("registry.opentofu.org/hashicorp/tls"))
    file = replace(file, moved=(migrated,))

    assert file.entry(written.address) is written
    assert file.entry(migrated.address) is migrated
    assert file.entry(ProviderAddress.parse("registry.opentofu.org/hashicorp/aws")) is None
