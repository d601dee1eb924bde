"""Detecting look-alike hosts and namespaces without flagging merely similar names."""

from builders.policies import base
from builders.reviews import entry, entry_text, lock_file
from builders.tables import table

from lockwarden.core.review.changes.kinds import Change, ChangeContext, ChangeKind
from lockwarden.core.review.changes.model import EntryChange
from lockwarden.core.review.changes.rules import classify_change
from lockwarden.core.review.changes.similar_names import (
    LookalikeName,
    describe_non_ascii_letters,
    find_lookalike_names,
    looks_like,
)
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.severity import Severity


def find_lookalikes(address: str, *known: str) -> tuple[LookalikeName, ...]:
    others = [ProviderAddress.parse(name) for name in known]
    return find_lookalike_names(
        ProviderAddress.parse(address),
        hosts=[other.hostname.display for other in others],
        namespaces=[other.namespace for other in others],
    )


class TestLookAlikes:
    @table(
        ("name", "other"),
        [
            ("hashic0rp", "hashicorp"),
            ("hashlcorp", "hashicorp"),
            ("hash1c0rp", "hashicorp"),
            ("hash-i-corp", "hashicorp"),
            ("hasһicorp", "hashicorp"),
            ("hаshісоrр", "hashicorp"),
            ("hashıcorp", "hashicorp"),
            ("hàshicörp", "hashicorp"),
            ("modem", "modern"),
            ("vvidget", "widget"),
            ("c1oudf1are", "cloudflare"),
            ("doudflare", "cloudflare"),
            ("0kta", "okta"),
            ("registry-opentofu.org", "registry.opentofu.org"),
            ("registry.opentofu.org:8443", "registry.opentofu.org"),
        ],
    )
    def test_homoglyphs_are_detected(self, name: str, other: str) -> None:
        assert looks_like(name, other)
        assert looks_like(other, name)

    @table(
        ("name", "other"),
        [
            ("hashicorpp", "hashicorp"),
            ("hashicrop", "hashicorp"),
            ("hashicort", "hashicorp"),
            ("ashicorp", "hashicorp"),
            ("grafanna", "grafana"),
            ("registry.opentofu.com", "registry.opentofu.co"),
            ("acme-releses", "acme-releases"),
        ],
    )
    def test_single_typo_is_detected(self, name: str, other: str) -> None:
        assert looks_like(name, other)
        assert looks_like(other, name)

    @table(
        ("name", "other"),
        [
            ("hashicorp", "hashicorp"),
            ("aws", "awscc"),
            ("aws", "gws"),
            ("acme", "acne"),
            ("okta", "okto"),
            ("kong", "king"),
            ("team-a", "team-b"),
            ("acme-dev", "acme-prd"),
            ("team1", "team2"),
            ("region-1", "region-2"),
            ("hashicorp", "hashicorp-demo"),
            ("grafana", "granite"),
            ("hashicorp", "haxxicorp"),
            ("registry1.example.test", "registry2.example.test"),
            ("eu.registry.example.test", "us.registry.example.test"),
            ("registry.opentofu.org", "registry.terraform.io"),
            ("abcdefg", "abdcegf"),
        ],
    )
    def test_distinct_or_identical_names_are_not_flagged(self, name: str, other: str) -> None:
        assert not looks_like(name, other)
        assert not looks_like(other, name)

    def test_non_ascii_letters_are_described(self) -> None:
        assert describe_non_ascii_letters("hаshicоrpа") == (
            "а is CYRILLIC SMALL LETTER A",
            "о is CYRILLIC SMALL LETTER O",
        )
        assert describe_non_ascii_letters("hashicorp") == ()
        assert describe_non_ascii_letters("\ue000") == ("\ue000 is U+E000",)


class TestAddresses:
    def test_lookalike_of_locked_namespace(self) -> None:
        assert find_lookalikes("acme-releses/widget", "acme-releases/widget") == (
            LookalikeName("namespace", "acme-releses", "acme-releases"),
        )

    def test_lookalike_of_well_known_namespace(self) -> None:
        assert find_lookalikes("hashic0rp/aws") == (LookalikeName("namespace", "hashic0rp", "hashicorp"),)
        assert find_lookalikes("opent0fu/aws") == (LookalikeName("namespace", "opent0fu", "opentofu"),)

    @table(
        "host",
        [
            "registry-opentofu.org",
            "registry.opentоfu.org",
            "registry.0pentofu.org",
            "registry.opentofu.org:8443",
            "registry.opentofu.org.",
            "regisrty.opentofu.org",
        ],
    )
    def test_lookalike_of_default_registry(self, host: str) -> None:
        (match,) = find_lookalikes(f"{host}/acme/widget", "acme/other")
        assert (match.part, match.known) == ("host", "registry.opentofu.org")

    def test_lookalike_of_locked_idn_host(self) -> None:
        (match,) = find_lookalikes("bücherei.example.test/acme/x", "bucherei.example.test/acme/y")
        assert match == LookalikeName("host", "bücherei.example.test", "bucherei.example.test")
        (reverse,) = find_lookalikes("bucherei.example.test/acme/x", "bücherei.example.test/acme/y")
        assert reverse == LookalikeName("host", "bucherei.example.test", "bücherei.example.test")

    def test_host_and_namespace_are_both_reported(self) -> None:
        assert [name.part for name in find_lookalikes("registry-opentofu.org/hashic0rp/aws")] == ["host", "namespace"]

    def test_already_locked_names_are_not_flagged(self) -> None:
        assert find_lookalikes("hashic0rp/aws", "hashic0rp/other") == ()
        assert find_lookalikes("registry-opentofu.org/acme/x", "registry-opentofu.org/acme/y") == ()

    def test_new_type_in_known_namespace_is_not_flagged(self) -> None:
        assert find_lookalikes("hashicorp/awscc", "hashicorp/aws") == ()

    def test_both_default_registries_are_known(self) -> None:
        assert find_lookalikes("registry.terraform.io/hashicorp/aws", "hashicorp/aws") == ()


class TestChange:
    KNOWN = lock_file(entry_text(address="registry.opentofu.org/hashicorp/aws"))

    def changes(self, address: str) -> list[Change]:
        change = EntryChange.between(None, entry(address=address))
        assert change is not None
        return list(classify_change(change, ChangeContext(side=base(self.KNOWN), evidence=None)))

    def test_new_lookalike_provider_gets_note_and_warning(self) -> None:
        new, lookalike = self.changes("registry.opentofu.org/hashic0rp/aws")
        assert (new.kind, new.severity) == (ChangeKind.NEW_PROVIDER, Severity.NOTE)
        assert (lookalike.kind, lookalike.severity) == (ChangeKind.NEAR_NAME, Severity.WARNING)
        assert "the namespace hashic0rp of the new provider" in lookalike.message
        assert lookalike.message.endswith("looks like hashicorp")
        assert lookalike.problem.code == "change-near-name"

    def test_lookalike_host_shows_punycode_and_non_ascii_letter(self) -> None:
        lookalike = self.changes("registry.opentоfu.org/hashicorp/aws")[1]
        assert "(registry.xn--opentfu-" in lookalike.message
        assert "о is CYRILLIC SMALL LETTER O)" in lookalike.message

    def test_lookalike_namespace_shows_non_ascii_letter(self) -> None:
        lookalike = self.changes("registry.opentofu.org/hаshicorp/aws")[1]
        assert "(а is CYRILLIC SMALL LETTER A)" in lookalike.message

    def test_unrelated_name_is_only_a_new_provider(self) -> None:
        assert [change.kind for change in self.changes("registry.opentofu.org/grafana/grafana")] == [
            ChangeKind.NEW_PROVIDER
        ]
