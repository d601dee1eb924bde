"""Merging the sides of a conflicted lock file."""

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, VERSION, audit, h1, make_source_result, origin_with, zh
from builders.conflicts import (
    conflict_markers,
    make_conflict,
    make_resolution,
    make_resolved_file,
    review_conflict_sides,
)
from builders.reading import SECOND_READER
from builders.reviews import HEADER, entry_text, review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.extras.conflicts.merge import MergeChoices, VersionPreference, parse_merge_choices
from lockwarden.core.extras.conflicts.resolution import resolve_conflict, validate_merge_choices
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.gate.model import RefusalKind
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, ProviderRequirement
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.versions import Version

GADGET = ProviderAddress.parse("registry.example.test/acme/gadget")
LATER = Version.parse("1.3.0")
AMD, ARM = (zh("linux_amd64"), h1("linux_amd64")), (zh("darwin_arm64"), h1("darwin_arm64"))
BOGUS, OLD = h1("nobody made this"), zh("the package of another version")
AUDIT = audit(origin_with(LINUX, DARWIN))
OLD_AUDIT = audit(replace(make_source_result(outcome=Outcome.ANSWERED, platforms=[LINUX]), lists=()))
NEXT_AUDIT = audit(origin_with(LINUX, DARWIN), version=LATER)
FAILED_AUDIT = audit(make_source_result(outcome=Outcome.NO_ANSWER, detail="refused", platforms=None))


def conflict(ours: str, theirs: str, suffix: str = "") -> str:
    return HEADER + conflict_markers(ours, theirs) + suffix


def require(constraint: str, *gaps: str) -> ConfigurationRequirements:
    requirement = ProviderRequirement(addresses=frozenset({ADDRESS}), constraints=frozenset({constraint}))
    return ConfigurationRequirements(requirements=frozenset({requirement}), has_configuration=True, gaps=gaps)


def test_possibly_replaced_release_is_not_resolved() -> None:
    resolution = make_resolution(conflict(entry_text(*AMD, BOGUS, OLD), entry_text(*ARM, BOGUS)), AUDIT)
    assert [provider.ruling.refusal.kind for provider in resolution.unresolved] == [RefusalKind.REPLACED]
    assert resolution.compute_exit_code(None) is ExitCode.FINDINGS


@pytest.mark.parametrize(
    ("required", "base_side", "take", "expected"),
    [
        (require("~> 1.2.0"), 0, [], VERSION),
        (require("~> 1.2.0", "a module is missing"), 0, [], VERSION),
        (require(""), 0, [], LATER),
        (require(""), 1, [], VERSION),
        (require(""), 1, ["higher"], LATER),
    ],
)
def test_version_follows_configuration_then_merge_base(
    required: ConfigurationRequirements, base_side: int, take: list[str], expected: Version
) -> None:
    conflicted = make_conflict(conflict(entry_text(*AMD), entry_text(*AMD, version=str(LATER))))
    conflicted = replace(conflicted, base=conflicted.sides[base_side].lock_file)
    reviews = review_conflict_sides(conflicted, [AUDIT, NEXT_AUDIT])
    resolution = resolve_conflict(conflicted, reviews, parse_merge_choices(take), required=required)
    assert [entry.version for entry in resolution.entries] == [expected]


def test_removed_provider_returns_only_if_required() -> None:
    conflicted = make_conflict(conflict(entry_text(*AMD), ""))
    conflicted = replace(conflicted, base=conflicted.sides[0].lock_file)
    reviews = review_conflict_sides(conflicted, [AUDIT])
    assert resolve_conflict(conflicted, reviews, MergeChoices()).entries == ()
    assert len(resolve_conflict(conflicted, reviews, MergeChoices(), required=require("")).entries) == 1


class TestOneVersion:
    def test_entry_has_confirmed_hashes_from_both_sides(self) -> None:
        resolution = make_resolution(conflict(entry_text(*AMD), entry_text(*ARM)), AUDIT)
        (provider,) = resolution.providers
        assert provider.entry is not None
        assert provider.entry.hash_set == {*AMD, *ARM}
        assert (provider.reason, provider.omitted, provider.notes) == ("the same version on both sides", (), ())
        assert resolution.compute_exit_code(None) is ExitCode.OK
        assert resolution.render_lock_file(SECOND_READER).decode() == HEADER + entry_text(*AMD, *ARM)

    def test_unconfirmed_hashes_are_omitted_with_their_sides(self) -> None:
        resolution = make_resolution(conflict(entry_text(*AMD, *ARM, BOGUS, OLD), entry_text(*AMD, *ARM, BOGUS)), AUDIT)
        (provider,) = resolution.providers
        assert provider.entry is not None
        assert provider.entry.hash_set == {*AMD, *ARM}
        omitted = {
            omission.row.hash: (omission.sides, omission.row.verdict.value, omission.other_version)
            for omission in provider.omitted
        }
        assert omitted == {
            BOGUS: (("ours", "theirs"), "unexplained", False),
            OLD: (("ours",), "disowned", False),
        }
        assert not provider.is_incomplete

    def test_unchecked_hash_is_omitted_and_result_is_incomplete(self) -> None:
        only_amd = audit(origin_with(LINUX, listed_too=[DARWIN]))
        resolution = make_resolution(conflict(entry_text(*AMD), entry_text(AMD[0], *ARM)), only_amd)
        (provider,) = resolution.providers
        assert provider.entry is not None
        assert provider.entry.hash_set == {*AMD, ARM[0]}
        assert provider.is_incomplete
        assert resolution.compute_exit_code(None) is ExitCode.INCOMPLETE

    def test_unchecked_hash_beside_another_package_is_not_resolved(self) -> None:
        only_amd = audit(origin_with(LINUX, listed_too=[DARWIN]))
        resolution = make_resolution(conflict(entry_text(*AMD), entry_text(*ARM)), only_amd)
        assert resolution.unresolved == resolution.providers
        assert resolution.providers[0].has_withheld_hashes
        assert resolution.compute_exit_code(None) is ExitCode.INCOMPLETE

    def test_entry_with_only_unchecked_hashes_is_incomplete(self) -> None:
        only_amd = audit(origin_with(LINUX, listed_too=[DARWIN]))
        resolution = make_resolution(conflict(entry_text(ARM[1]), entry_text(ARM[1], BOGUS)), only_amd)
        assert resolution.unresolved == resolution.providers
        assert resolution.compute_exit_code(None) is ExitCode.INCOMPLETE

    def test_conflicting_constraints_default_to_ours(self) -> None:
        resolution = make_resolution(
            conflict(entry_text(*AMD, constraints=">= 1.0.0"), entry_text(*AMD, constraints="~> 1.2")), AUDIT
        )
        (provider,) = resolution.providers
        assert provider.entry is not None
        assert provider.entry.constraints == ">= 1.0.0"
        (note,) = provider.notes
        assert "“>= 1.0.0” in ours and “~> 1.2” in theirs" in note
        assert note.endswith("from the configuration")
        theirs = make_resolution(
            conflict(entry_text(*AMD, constraints=">= 1.0.0"), entry_text(*AMD, constraints="~> 1.2")),
            AUDIT,
            choices=MergeChoices(default="theirs"),
        )
        (provider,) = theirs.providers
        assert provider.entry is not None
        assert provider.entry.constraints == "~> 1.2"

    @pytest.mark.parametrize(
        ("constraint", "notes"),
        [
            ("~> 1.0", ()),
            ("", ()),
            (
                "< 1.0.0",
                ("`init` will fail: 1.2.3 does not match the configured constraint “< 1.0.0”",),
            ),
        ],
    )
    def test_constraints_come_from_the_configuration(self, constraint: str, notes: tuple[str, ...]) -> None:
        conflicted = make_conflict(
            conflict(entry_text(*AMD, constraints=">= 1.0.0"), entry_text(*ARM, constraints="~> 1.2"))
        )
        resolution = resolve_conflict(
            conflicted, review_conflict_sides(conflicted, [AUDIT]), MergeChoices(), required=require(constraint)
        )
        (provider,) = resolution.providers
        assert provider.entry is not None
        assert (provider.entry.constraints, provider.notes) == (constraint, notes)

    def test_duplicate_blocks_are_merged(self) -> None:
        resolution = make_resolution(HEADER + entry_text(*AMD) + entry_text(*AMD), AUDIT)
        assert [provider.address for provider in resolution.providers] == [ADDRESS]
        assert resolution.render_lock_file(SECOND_READER).decode() == HEADER + entry_text(*AMD)


class TestVersions:
    OURS = entry_text(OLD, h1("older"))
    THEIRS = entry_text(*AMD, version="1.3.0", constraints="~> 1.3")

    def select_version(self, choice: str = "", before: Audit = AUDIT) -> tuple[Version, str]:
        choices = parse_merge_choices([choice] if choice else [])
        (provider,) = make_resolution(conflict(self.OURS, self.THEIRS), before, NEXT_AUDIT, choices=choices).providers
        return provider.version, provider.reason

    @table(
        ("choice", "version", "reason"),
        [
            ("", "1.3.0", "the higher version"),
            ("higher", "1.3.0", "the higher version"),
            ("lower", "1.2.3", "the lower version, as you requested"),
            ("ours", "1.2.3", "selected from ours"),
            ("theirs", "1.3.0", "selected from theirs"),
            ("1.2.3", "1.2.3", "the version you selected"),
            ("acme/widget=1.2.3", "1.2.3", "the version you selected"),
            ("widget=ours", "1.2.3", "selected from ours"),
            ("registry.example.test/acme/widget=lower", "1.2.3", "the lower version, as you requested"),
            ("block-9", "1.3.0", "the higher version"),
            ("9.0.0", "1.3.0", "the higher version"),
        ],
    )
    def test_higher_version_is_the_default(self, choice: str, version: str, reason: str) -> None:
        assert self.select_version(choice) == (Version.parse(version), reason)

    @pytest.mark.parametrize("choice", ["widget=9.0.0", "widget=block-2"])
    def test_unknown_side_or_version_is_rejected(self, choice: str) -> None:
        with pytest.raises(InputError, match=choice.partition("=")[2]) as caught:
            self.select_version(choice)
        assert "1.2.3" in caught.value.hint
        assert "ours" in caught.value.hint
        assert "1.3.0" in caught.value.hint
        assert "theirs" in caught.value.hint

    def test_other_versions_hashes_are_omitted_as_expected(self) -> None:
        text, choices = conflict(self.OURS, self.THEIRS), parse_merge_choices(["higher"])
        (provider,) = make_resolution(text, OLD_AUDIT, NEXT_AUDIT, choices=choices).providers
        assert provider.entry is not None
        assert (provider.entry.hash_set, provider.entry.constraints) == (frozenset(AMD), "~> 1.3")
        assert {omission.row.hash for omission in provider.omitted} == {OLD, h1("older")}
        assert all(omission.other_version for omission in provider.omitted)
        assert not provider.is_incomplete

    def test_lost_h1_is_reported(self) -> None:
        text = conflict(entry_text(*ARM), self.THEIRS)
        other = audit(replace(origin_with(LINUX), lists=origin_with(LINUX).lists), address=ADDRESS, version=LATER)
        (provider,) = make_resolution(text, AUDIT, other).providers
        (note,) = provider.notes
        assert "lockwarden lock --platform darwin_arm64" in note

    def test_build_metadata_breaks_version_ties(self) -> None:
        ours, theirs = entry_text(*AMD, version="1.3.0+b"), entry_text(*AMD, version="1.3.0+a")
        audits = [audit(origin_with(LINUX), version=Version.parse(f"1.3.0+{build}")) for build in "ab"]
        (provider,) = make_resolution(conflict(ours, theirs), *audits).providers
        assert str(provider.version) == "1.3.0+b"


class TestWholeFiles:
    def test_unconflicted_entry_is_preserved(self) -> None:
        unconfirmed = entry_text(BOGUS, address=str(GADGET))
        resolution = make_resolution(
            conflict(entry_text(*AMD), entry_text(*ARM), unconfirmed), AUDIT, audit(origin_with(LINUX), address=GADGET)
        )
        assert [provider.address for provider in resolution.unchanged] == [GADGET]
        assert unconfirmed in resolution.render_lock_file(SECOND_READER).decode()

    def test_provider_on_one_side_keeps_confirmed_hashes(self) -> None:
        added = entry_text(*AMD, BOGUS, address=str(GADGET))
        text = conflict(entry_text(*AMD), added + entry_text(*AMD))
        resolution = make_resolution(
            text, AUDIT, audit(origin_with(LINUX), address=GADGET), choices=MergeChoices(default="ours")
        )
        (provider,) = resolution.providers
        assert (provider.address, provider.reason) == (GADGET, "locked only in theirs")
        assert provider.entry is not None
        assert provider.entry.hash_set == frozenset(AMD)

    def test_provider_without_confirmed_hashes_is_unresolved(self) -> None:
        resolved = make_resolved_file(conflict(entry_text(BOGUS), entry_text(OLD)), AUDIT)
        assert resolved.after is None
        assert resolved.path == resolved.resolution.conflict.path
        assert [provider.address for provider in resolved.resolution.unresolved] == [ADDRESS]
        assert resolved.resolution.entries == ()
        assert resolved.exit_code is ExitCode.FINDINGS

    def test_unreachable_registry_leaves_result_incomplete(self) -> None:
        resolved = make_resolved_file(conflict(entry_text(*AMD), entry_text(*ARM)), FAILED_AUDIT)
        assert resolved.after is None
        assert resolved.exit_code is ExitCode.INCOMPLETE

    def test_entry_without_hashes_is_unresolved(self) -> None:
        resolved = make_resolved_file(conflict(entry_text(version="1.3.0"), entry_text()), AUDIT, NEXT_AUDIT)
        assert resolved.after is None

    def test_exit_code_comes_from_resolved_file(self) -> None:
        resolved = make_resolved_file(conflict(entry_text(*AMD), entry_text(*ARM)), AUDIT)
        clean, bad = review([*AMD, *ARM], AUDIT), review([*AMD, BOGUS], AUDIT)
        assert replace(resolved, review=clean).exit_code is ExitCode.OK
        assert replace(resolved, review=bad).exit_code is ExitCode.FINDINGS


class TestChoices:
    @table(
        ("args", "default", "by_provider"),
        [
            ([], None, {}),
            (["lower"], VersionPreference.LOWER, {}),
            (["ours", "theirs"], "theirs", {}),
            (["acme/widget=1.0.0"], None, {"acme/widget": Version.parse("1.0.0")}),
            (["widget=higher", "lower"], VersionPreference.LOWER, {"widget": VersionPreference.HIGHER}),
        ],
    )
    def test_parse_choices(self, args: list[str], default: object, by_provider: dict[str, object]) -> None:
        choices = parse_merge_choices(args)
        assert (choices.default, dict(choices.by_provider)) == (default, by_provider)

    @table("arg", ["", "acme/widget=", "no address at all/x/y/z=ours", "=ours"])
    def test_invalid_choice_is_rejected(self, arg: str) -> None:
        with pytest.raises(InputError, match="--take") as caught:
            parse_merge_choices([arg])
        assert "ours" in caught.value.hint

    def test_choice_applies_to_one_provider(self) -> None:
        choices = MergeChoices().with_choice(ADDRESS, "ours")
        assert choices.get_choice(ADDRESS) == ("ours", True)
        assert choices.get_choice(GADGET) == (None, False)

    def test_choice_for_unlocked_provider_is_rejected(self) -> None:
        resolution = make_resolution(conflict(entry_text(*AMD), entry_text(*ARM)), AUDIT)
        validate_merge_choices(parse_merge_choices(["acme/widget=ours", "ours"]), [resolution.conflict])
        with pytest.raises(InputError, match="acme/other") as caught:
            validate_merge_choices(parse_merge_choices(["acme/other=ours"]), [resolution.conflict])
        assert str(ADDRESS) in caught.value.hint
        validate_merge_choices(parse_merge_choices(["acme/other=ours"]), [])  # there is nothing to resolve


def test_fixture_version_matches_audits() -> None:
    assert Version.parse("1.2.3") == VERSION
