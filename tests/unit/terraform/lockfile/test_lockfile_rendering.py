"""Rendering lock files in the format that Terraform and OpenTofu write."""

from builders.tables import table

from lockwarden.core.terraform.lockfile.literals import quote_literal
from lockwarden.core.terraform.lockfile.migration import moved_entries
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.terraform.lockfile.render import render_lock_file
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version


def entry(address: str, version: str = "1.0.0", constraints: str = "", hashes: tuple[str, ...] = ()) -> LockedProvider:
    return LockedProvider(
        address=ProviderAddress.parse(address),
        version=Version.parse(version),
        constraints=constraints,
        hashes=tuple(LockedHash(hash=Hash(text), line=1) for text in hashes),
        line=1,
    )


def test_reference_example_renders_exactly() -> None:
    providers = [
        entry("hashicorp/null", "3.2.4"),
        entry(
            "registry.example.net/acme/demo",
            "1.2.3",
            "~> 1.2",
            (
                "zh:6e42b235a426c6ab149ad1b1f5ae3c0894409575c45d47698630034658cf0963",
                "zh:05b3abf2579a5eb66403cd78be557fd860633a1fe2103c7642030defe32c657f",
                "h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE=",
                "zh:05b3abf2579a5eb66403cd78be557fd860633a1fe2103c7642030defe32c657f",
            ),
        ),
    ]
    assert render_lock_file(providers, client=Client.OPENTOFU).decode() == (
        '# This file is maintained automatically by "tofu init".\n'
        "# Manual edits may be lost in future updates.\n"
        "\n"
        'provider "registry.example.net/acme/demo" {\n'
        '  version     = "1.2.3"\n'
        '  constraints = "~> 1.2"\n'
        "  hashes = [\n"
        '    "h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE=",\n'
        '    "zh:05b3abf2579a5eb66403cd78be557fd860633a1fe2103c7642030defe32c657f",\n'
        '    "zh:6e42b235a426c6ab149ad1b1f5ae3c0894409575c45d47698630034658cf0963",\n'
        "  ]\n"
        "}\n"
        "\n"
        'provider "registry.opentofu.org/hashicorp/null" {\n'
        '  version = "3.2.4"\n'
        "}\n"
    )


def test_empty_lock_file_has_only_header() -> None:
    assert render_lock_file([], client=Client.TERRAFORM).decode() == (
        '# This file is maintained automatically by "terraform init".\n# Manual edits may be lost in future updates.\n'
    )


@table(
    ("value", "expected"),
    [
        ("", '""'),
        ("h1:+/=", '"h1:+/="'),
        ('a"b\\c', r'"a\"b\\c"'),
        ("a\nb\rc\td", r'"a\nb\rc\td"'),
        ("\x00\x07\x7f", r'"\u0000\u0007\u007f"'),
        ("\u200b\u00a0\ue000", r'"\u200b\u00a0\ue000"'),
        ("\U000e0001", r'"\U000e0001"'),
        ("é☃\U0001f600", '"é☃\U0001f600"'),
        ("${x} %{y}", '"$${x} %%{y}"'),
        ("$${x} $x {$}", '"$$${x} $x {$}"'),
        ("$%{x}", '"$%%{x}"'),
    ],
)
def test_string_quoting(value: str, expected: str) -> None:
    assert quote_literal(value) == expected


def test_hashicorp_entry_moves_to_opentofu_without_hashes() -> None:
    providers = [
        entry("registry.terraform.io/hashicorp/null", "2.0.0", "~> 2.0", ("h1:x",)),
        entry("registry.terraform.io/hashicorp/aws"),
        entry("registry.opentofu.org/hashicorp/aws", "3.0.0"),
        entry("registry.terraform.io/acme/widget"),
        entry("example.test/hashicorp/tls"),
    ]
    (added,) = moved_entries(providers)
    assert str(added.address) == "registry.opentofu.org/hashicorp/null"
    assert (str(added.version), added.constraints, added.hashes) == ("2.0.0", "~> 2.0", ())
