"""Policy proposals pin current signers, note unsigned providers and accept the current lock file."""

from collections.abc import Iterable
from datetime import UTC, date, datetime

import pytest
from builders.audits import (
    DARWIN,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    reported,
    signed,
    zh,
    zh_list,
)
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.authentication.keys.official import HASHICORP
from lockwarden.core.authentication.keys.signing_keys import KeySeen, KeyState, SignatureState
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.policy_proposal import propose_policy
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

DAY = date(2026, 11, 28)
OTHER = "F" * 40
WIDGET, GADGET, THING = (
    ProviderAddress.parse(f"registry.example.test/{name}") for name in ("acme/widget", "acme/gadget", "corp/thing")
)


def propose(audits: Iterable[Audit], *files: LockFile) -> str:
    return propose_policy(audits, files, today=DAY).decode()


def parse_policy(text: str) -> Policy:
    return parse_generated_policy(text.encode())


def audit_release(
    address: ProviderAddress, *platforms: Platform, signer: str = FINGERPRINT, unsigned: bool = False
) -> Audit:
    """Build an audit with every package downloaded from the origin and, unless `unsigned`, signed by one key."""
    origin = origin_with(*(platforms or (LINUX,)), authenticated=not unsigned)
    observations = (
        (
            hash_,
            replace(observation, fingerprint=signer, signing_fingerprint=signer)
            if isinstance(observation, SignedBy)
            else observation,
        )
        for hash_, observation in origin.observations
    )
    return audit(replace(origin, observations=tuple(observations)), address=address)


def make_lock(
    *addresses: ProviderAddress, platforms: Iterable[Platform] = (LINUX,), extra: Iterable[Hash] = ()
) -> LockFile:
    hashes = [*(make(str(platform)) for platform in platforms for make in (zh, h1)), *extra]
    return lock_file(*(entry_text(*hashes, address=str(address)) for address in addresses))


def read_pins(text: str) -> dict[str, list[str]]:
    return {key.fingerprint: [str(provider) for provider in key.providers] for key in parse_policy(text).keys}


class TestKeys:
    def test_sole_signer_is_pinned_for_the_namespace(self) -> None:
        text = propose([audit_release(WIDGET), audit_release(GADGET)], make_lock(WIDGET, GADGET))
        assert read_pins(text) == {FINGERPRINT: ["registry.example.test/acme/*"]}

    def test_multiple_signers_are_pinned_per_provider(self) -> None:
        text = propose([audit_release(WIDGET), audit_release(GADGET, signer=OTHER)], make_lock(WIDGET, GADGET))
        assert read_pins(text) == {
            OTHER: ["registry.example.test/acme/gadget"],
            FINGERPRINT: ["registry.example.test/acme/widget"],
        }

    def test_key_has_one_block_for_multiple_namespaces(self) -> None:
        text = propose([audit_release(WIDGET), audit_release(THING)], make_lock(WIDGET, THING))
        assert read_pins(text) == {FINGERPRINT: ["registry.example.test/acme/*", "registry.example.test/corp/*"]}

    def test_multiple_lock_files_produce_one_policy(self) -> None:
        text = propose(
            [audit_release(WIDGET), audit_release(GADGET, unsigned=True)], make_lock(WIDGET), make_lock(GADGET)
        )
        assert read_pins(text) == {FINGERPRINT: ["registry.example.test/acme/widget"]}

    def test_comments_include_key_details_and_date(self) -> None:
        key = KeySeen(
            fingerprint=FINGERPRINT,
            key_id=FINGERPRINT[-16:],
            user_ids=("Acme Releases <releases@acme.example.test>", "Other"),
            algorithm="rsa4096",
            created=datetime(2020, 1, 1, tzinfo=UTC),
            expires=None,
            state=KeyState.VALID,
        )
        widget = audit_release(WIDGET)
        text = propose(
            [replace(widget, source_answers=(replace(widget.source_answers[0], keys=(key,)),))], make_lock(WIDGET)
        )
        assert parse_policy(text).keys[0].owner == "Acme Releases <releases@acme.example.test>"
        for line in (
            "# First seen on 2026-11-28. This key signed 1 of the locked releases.",
            "# User ID (unverified): Acme Releases <releases@acme.example.test>",
            "# User ID (unverified): Other",
            "# rsa4096, valid on 2026-11-28",
        ):
            assert line in text.splitlines()

    @pytest.mark.parametrize("user_ids", [(), (" ",)])
    def test_key_without_user_id_has_no_owner(self, user_ids: tuple[str, ...]) -> None:
        widget = audit_release(WIDGET)
        key = KeySeen(
            fingerprint=FINGERPRINT,
            key_id=FINGERPRINT[-16:],
            user_ids=user_ids,
            algorithm="ed25519",
            created=None,
            expires=datetime(2024, 5, 6, tzinfo=UTC),
            state=KeyState.EXPIRED,
        )
        text = propose(
            [replace(widget, source_answers=(replace(widget.source_answers[0], keys=(key,)),))], make_lock(WIDGET)
        )
        assert parse_policy(text).keys[0].owner == ""
        assert "# ed25519, expired on 2024-05-06" in text

    def test_user_id_cannot_inject_rules(self) -> None:
        widget = audit_release(WIDGET)
        evil = 'x\nmirror "/evil" {\n  trusted = true\n  providers = ["*/*/*"]\n}\n#'
        key = KeySeen(
            fingerprint=FINGERPRINT,
            key_id=FINGERPRINT[-16:],
            user_ids=(evil, 'y"]}\r\n${x}\u2028'),
            algorithm="rsa2048",
            created=None,
            expires=None,
            state=KeyState.VALID,
        )
        text = propose(
            [replace(widget, source_answers=(replace(widget.source_answers[0], keys=(key,)),))], make_lock(WIDGET)
        )
        assert parse_policy(text).mirrors == ()
        assert all(char.isprintable() or char == "\n" for char in text)


class TestUnpinnedKeys:
    @table("state", [state for state in SignatureState if state is not SignatureState.GOOD], ids=str)
    def test_key_with_rejected_signature_is_not_pinned(self, state: SignatureState) -> None:
        signature = signed(LINUX, state=state, valid_when_signed=False)
        widget = audit(
            make_source_result(ORIGIN, (zh(str(LINUX)), signature), (zh(str(LINUX)), reported(LINUX))), address=WIDGET
        )
        assert read_pins(propose([widget], make_lock(WIDGET))) == {}

    def test_unused_key_is_not_pinned(self) -> None:
        widget = audit_release(WIDGET, unsigned=True)
        key = KeySeen(
            fingerprint=OTHER,
            key_id=OTHER[-16:],
            user_ids=("Other",),
            algorithm="rsa4096",
            created=None,
            expires=None,
            state=KeyState.VALID,
        )
        text = propose(
            [replace(widget, source_answers=(replace(widget.source_answers[0], keys=(key,)),))], make_lock(WIDGET)
        )
        assert read_pins(text) == {}
        assert OTHER not in text

    def test_key_is_not_pinned_if_locked_hash_is_unlisted(self) -> None:
        """A fully spoofed registry also serves a key and a good signature."""
        file = lock_file(entry_text(zh("what we always had"), address=str(WIDGET)))
        text = propose([audit_release(WIDGET)], file)
        assert read_pins(text) == {}
        (comment,) = [line for line in text.splitlines() if line.startswith(f"# No key is pinned for {WIDGET} 1.2.3")]
        assert "0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567, but " in comment
        assert "1 of the locked hashes" in comment

    def test_key_is_not_pinned_if_any_hash_is_disowned(self) -> None:
        assert read_pins(propose([audit_release(WIDGET)], make_lock(WIDGET, extra=[zh("planted")]))) == {}

    def test_key_is_not_pinned_without_a_covered_hash(self) -> None:
        origin = make_source_result(ORIGIN, (zh("x"), signed(LINUX)), lists=[zh_list(zh("x"))], platforms=[LINUX])
        file = lock_file(entry_text(h1("never downloaded"), address=str(WIDGET)))
        text = propose([audit(origin, address=WIDGET)], file)
        assert read_pins(text) == {}
        assert "none of the locked hashes" in text


class TestUnsignedProviders:
    def test_missing_key_is_noted_and_not_required(self) -> None:
        text = propose([audit_release(WIDGET, unsigned=True)], make_lock(WIDGET))
        assert f"{WIDGET} 1.2.3: the registry provides no signing key" in text
        assert not any(requirement.signed for requirement in parse_policy(text).requirements)

    def test_unavailable_registry_is_noted(self) -> None:
        unavailable = audit(
            make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None), address=WIDGET
        )
        assert "1.2.3: unavailable (timed out)" in propose([unavailable], make_lock(WIDGET))

    def test_unqueried_registry_is_noted(self) -> None:
        text = propose([audit(make_source_result(MIRROR), address=WIDGET)], make_lock(WIDGET))
        assert "not queried" in text

    def test_unaudited_provider_is_noted(self) -> None:
        assert "1.2.3: the provider was not audited" in propose([], make_lock(WIDGET))

    def test_signature_is_required_only_for_signed_providers(self) -> None:
        text = propose(
            [audit_release(WIDGET), audit_release(GADGET, unsigned=True), audit_release(THING)],
            make_lock(WIDGET, GADGET, THING),
        )
        (required,) = (requirement for requirement in parse_policy(text).requirements if requirement.signed)
        assert [str(provider) for provider in required.providers] == [
            "registry.example.test/acme/widget",
            "registry.example.test/corp/*",
        ]

    def test_unsigned_hash_is_noted(self) -> None:
        origin = audit_release(WIDGET).source_answers[0]
        partly_signed = replace(
            origin,
            observations=(*origin.observations, (zh("unsigned"), reported(DARWIN))),
            lists=(zh_list(zh(str(LINUX)), zh("unsigned")),),
        )
        text = propose([audit(partly_signed, address=WIDGET)], make_lock(WIDGET, extra=[zh("unsigned")]))
        assert FINGERPRINT in read_pins(text)
        assert not any(requirement.signed for requirement in parse_policy(text).requirements)
        assert f"# Some locked hashes of {WIDGET} 1.2.3" in text

    def test_signature_is_not_required_if_any_version_is_unsigned(self) -> None:
        old = replace(audit_release(WIDGET, unsigned=True), version=replace(audit_release(WIDGET).version, patch=2))
        files = (make_lock(WIDGET), lock_file(entry_text(zh(str(LINUX)), address=str(WIDGET), version="1.2.2")))
        text = propose([audit_release(WIDGET), old], *files)
        assert read_pins(text) == {}  # A pin would fail the unsigned version.
        assert not any(requirement.signed for requirement in parse_policy(text).requirements)

    def test_signature_is_not_required_if_one_root_has_an_unsigned_hash(self) -> None:
        origin = audit_release(WIDGET).source_answers[0]
        partly_signed = replace(
            origin,
            observations=(*origin.observations, (zh("unsigned"), reported(DARWIN))),
            lists=(zh_list(zh(str(LINUX)), zh("unsigned")),),
        )
        files = (make_lock(WIDGET), make_lock(WIDGET, extra=[zh("unsigned")]))
        text = propose([audit(partly_signed, address=WIDGET)], *files)
        assert not any(requirement.signed for requirement in parse_policy(text).requirements)


class TestRequirements:
    def test_shared_properties_are_required_for_all_providers(self) -> None:
        both = (LINUX, DARWIN)
        text = propose(
            [audit_release(WIDGET, *both), audit_release(THING, *both)], make_lock(WIDGET, THING, platforms=both)
        )
        (required,) = parse_policy(text).requirements
        assert [str(provider) for provider in required.providers] == ["*/*/*"]
        assert required.signed
        assert required.platforms == set(both)
        assert required.schemes == {"h1", "zh"}
        assert required.hosts == {"registry.example.test"}
        assert required.namespaces is None

    def test_platform_missing_from_one_provider_is_not_required(self) -> None:
        audits = [audit_release(WIDGET, LINUX, DARWIN), audit_release(THING, LINUX, DARWIN)]
        text = propose(audits, make_lock(WIDGET, platforms=(LINUX, DARWIN)), make_lock(THING, platforms=(LINUX,)))
        assert parse_policy(text).platforms == {LINUX}

    def test_platform_missing_a_scheme_is_not_required(self) -> None:
        text = propose([audit_release(WIDGET, LINUX, DARWIN)], make_lock(WIDGET, extra=[zh(str(DARWIN))]))
        assert parse_policy(text).platforms == {LINUX}

    def test_scheme_missing_from_one_provider_is_not_required(self) -> None:
        only_zh = lock_file(entry_text(zh(str(LINUX)), address=str(THING)))
        (required,) = parse_policy(
            propose([audit_release(WIDGET), audit_release(THING)], make_lock(WIDGET), only_zh)
        ).requirements
        assert (required.schemes, required.platforms) == ({"zh"}, {LINUX})

    def test_no_scheme_is_required_if_none_is_shared(self) -> None:
        only_zh = lock_file(entry_text(zh(str(LINUX)), address=str(THING)))
        only_h1 = lock_file(entry_text(h1(str(LINUX)), address=str(WIDGET)))
        (required,) = parse_policy(
            propose([audit_release(WIDGET), audit_release(THING)], only_h1, only_zh)
        ).requirements
        assert (required.schemes, required.platforms) == (frozenset(), {LINUX})

    def test_unaudited_provider_does_not_affect_platforms(self) -> None:
        text = propose([audit_release(WIDGET)], make_lock(WIDGET, THING))
        assert parse_policy(text).platforms == {LINUX}

    def test_no_platform_is_required_without_audits(self) -> None:
        assert parse_policy(propose([], make_lock(WIDGET))).platforms == frozenset()

    def test_idn_hosts_are_written_in_unicode(self) -> None:
        text = propose([], make_lock(ProviderAddress.parse("bücher.example.test/acme/widget")))
        assert 'hosts     = ["bücher.example.test"]' in text
        assert parse_policy(text).requirements[0].hosts == {"xn--bcher-kva.example.test"}

    def test_empty_lock_file_produces_no_rules(self) -> None:
        policy = parse_policy(propose([], lock_file()))
        assert (policy.keys, policy.requirements) == ((), ())


VALID_CASES = {
    "all signed": ([audit_release(WIDGET, LINUX, DARWIN), audit_release(THING)], make_lock(WIDGET, THING)),
    "one unsigned": ([audit_release(WIDGET), audit_release(GADGET, unsigned=True)], make_lock(WIDGET, GADGET)),
    "two signers": ([audit_release(WIDGET), audit_release(GADGET, signer=OTHER)], make_lock(WIDGET, GADGET)),
    "zh alone": ([audit_release(WIDGET)], lock_file(entry_text(zh(str(LINUX)), address=str(WIDGET)))),
}


@table(("audits", "file"), VALID_CASES.values(), ids=VALID_CASES.keys())
def test_valid_lock_file_passes_its_proposed_policy(audits: list[Audit], file: LockFile) -> None:
    policy = parse_policy(propose(audits, file))

    def list_errors(context: ReviewContext) -> list[str]:
        review = Review.start(file, settings=ClientSettings(), platforms=[LINUX], context=context)
        for provider_audit in audits:
            review = review.with_audit(provider_audit)
        return [
            problem.message
            for provider in review.providers
            for problem in provider.problems
            if problem.severity is Severity.ERROR
        ]

    assert list_errors(build_context(policy=policy)) == list_errors(ReviewContext())
    assert not list_errors(ReviewContext())


def test_archive_signature_covers_computed_hash() -> None:
    archive, observation = zh("archive"), computed(LINUX, package_zh=zh("archive"))
    origin = make_source_result(
        ORIGIN, (archive, signed(LINUX)), (h1("content"), observation), lists=[zh_list(archive)], platforms=[LINUX]
    )
    file = lock_file(entry_text(h1("content"), address=str(WIDGET)))
    assert read_pins(propose([audit(origin, address=WIDGET)], file)) == {FINGERPRINT: ["registry.example.test/acme/*"]}


class TestOfficialKeys:
    AWS = ProviderAddress.parse("registry.terraform.io/hashicorp/aws")

    @pytest.mark.parametrize(
        ("signers", "pinned"),
        [
            ([HASHICORP.fingerprint], [HASHICORP.fingerprint]),
            ([OTHER], []),
            ([OTHER, HASHICORP.fingerprint], [HASHICORP.fingerprint]),
        ],
    )
    def test_only_the_official_key_is_pinned(self, signers: list[str], pinned: list[str]) -> None:
        origins = [audit_release(self.AWS, signer=signer).source_answers[0] for signer in signers]
        origin = replace(origins[0], observations=tuple(pair for each in origins for pair in each.observations))
        assert list(read_pins(propose([audit(origin, address=self.AWS)], make_lock(self.AWS)))) == pinned

    def test_no_key_is_pinned_if_another_version_has_an_unofficial_one(self) -> None:
        other_version = replace(audit_release(self.AWS, signer=OTHER), version=Version.parse("9.0.0"))
        text = propose([audit_release(self.AWS, signer=HASHICORP.fingerprint), other_version], make_lock(self.AWS))
        assert read_pins(text) == {}
        assert OTHER in text


USUAL = "linux_amd64 darwin_arm64 darwin_amd64 linux_arm64 windows_amd64"
WIDE = f"{USUAL} freebsd_amd64 solaris_amd64"


@pytest.mark.parametrize(
    ("published", "locked", "named", "expected"),
    [
        (WIDE, WIDE, "", USUAL),
        (WIDE, f"{USUAL} freebsd_amd64", "", f"{USUAL} freebsd_amd64"),
        ("linux_amd64 linux_s390x", "linux_amd64 linux_s390x", "", "linux_amd64 linux_s390x"),
        (WIDE, WIDE, "linux_amd64 freebsd_amd64", "linux_amd64 freebsd_amd64"),
        (WIDE, USUAL, "linux_amd64 freebsd_amd64", "linux_amd64"),
    ],
)
def test_rare_platform_is_required_only_if_it_was_chosen(published, locked, named, expected) -> None:
    def parse(names: str) -> set[Platform]:
        return set(map(Platform.parse, names.split()))

    audit, file = audit_release(WIDGET, *parse(published)), make_lock(WIDGET, platforms=parse(locked))
    text = propose_policy([audit], [file], today=date(2026, 1, 1), platforms=parse(named)).decode()
    assert parse_policy(text).platforms == parse(expected)
