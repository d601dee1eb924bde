"""Predicting the hashes that each client records. Expected values were observed with the real clients."""

from builders.audits import (
    ADDRESS,
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    audit,
    h1,
    listed,
    make_source_result,
    package,
    reported,
    signed,
    trusted,
    zh,
)

from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash

TOFU = ClientSettings()
ENFORCED = ClientSettings(enforce_validation=True)
TERRAFORM = ClientSettings(client=Client.TERRAFORM)
PACKAGE = package(LINUX, zh=zh("l"), h1=h1("l"), promised=[zh("l")])


def predict(
    *results: SourceResult, settings: ClientSettings = TOFU, address: ProviderAddress = DEFAULT_HOST_ADDRESS
) -> set[Hash]:
    return set(
        predict_recorded_hashes(audit(*results, address=address), settings=settings, platforms=frozenset({LINUX}))
    )


def signed_release() -> SourceResult:
    return make_source_result(
        ORIGIN,
        (zh("l"), signed(LINUX)),
        (zh("l"), reported(LINUX)),
        (zh("d"), signed(DARWIN)),
        (zh("d"), reported(DARWIN)),
        (h1("d"), reported(DARWIN, shape=ListShape.PACKAGES)),
        packages=[PACKAGE],
    )


def test_default_registry_records_all_reported_hashes() -> None:
    assert predict(signed_release()) == {h1("l"), zh("l"), zh("d"), h1("d")}


def test_other_hosts_trust_only_signed_hashes() -> None:
    assert predict(signed_release(), address=ADDRESS) == {h1("l"), zh("l"), zh("d")}


def test_enforced_validation_trusts_only_signed_hashes_everywhere() -> None:
    assert predict(signed_release(), settings=ENFORCED) == {h1("l"), zh("l"), zh("d")}


def test_terraform_ignores_unsigned_registry_hashes() -> None:
    assert predict(signed_release(), settings=TERRAFORM) == {h1("l"), zh("l"), zh("d")}


def test_unsigned_list_is_recorded_only_for_default_host() -> None:
    unsigned = make_source_result(ORIGIN, (zh("l"), reported(LINUX)), (zh("d"), reported(DARWIN)), packages=[PACKAGE])
    assert predict(unsigned) == {h1("l"), zh("l"), zh("d")}
    assert predict(unsigned, address=ADDRESS) == {h1("l"), zh("l")}


def test_proposed_hash_formats_are_not_recorded() -> None:
    proposed = make_source_result(
        ORIGIN,
        (h1("d"), reported(DARWIN, shape=ListShape.HASHES)),
        (h1("w"), reported(shape=ListShape.HASHES_BY_ZH)),
        packages=[PACKAGE],
    )
    assert predict(proposed) == {h1("l"), zh("l")}


def test_rejected_package_records_nothing() -> None:
    refused = package(LINUX, zh=zh("l"), h1=h1("l"), client_refusal="archive has incorrect checksum")
    assert predict(make_source_result(ORIGIN, (zh("d"), signed(DARWIN)), packages=[refused])) == set()


def test_unrequested_platform_records_nothing() -> None:
    assert (
        predict(
            make_source_result(ORIGIN, (zh("d"), signed(DARWIN)), packages=[package(DARWIN, zh=zh("d"), h1=h1("d"))])
        )
        == set()
    )


def test_missing_package_records_nothing() -> None:
    assert (
        predict(
            make_source_result(ORIGIN, (zh("d"), signed(DARWIN)), packages=[package(LINUX, outcome=Outcome.NOT_THERE)])
        )
        == set()
    )


def test_verified_mirror_zh_is_recorded_only_by_opentofu() -> None:
    mirror = make_source_result(MIRROR, (zh("l"), listed(LINUX)), (zh("bad"), listed(LINUX)), packages=[PACKAGE])
    assert predict(mirror) == {h1("l"), zh("l")}
    assert predict(mirror, settings=TERRAFORM) == {h1("l")}


def test_mirror_without_hashes_records_only_h1() -> None:
    assert predict(make_source_result(MIRROR, packages=[package(LINUX, zh=zh("l"), h1=h1("l"))])) == {h1("l")}


def test_packed_mirror_zh_is_recorded_only_by_opentofu() -> None:
    mirror = make_source_result(FOLDER, packages=[package(LINUX, zh=zh("l"), h1=h1("l"))])
    assert predict(mirror) == {h1("l"), zh("l")}
    assert predict(mirror, settings=TERRAFORM) == {h1("l")}


def test_unpacked_mirror_records_only_h1() -> None:
    assert predict(make_source_result(FOLDER, packages=[package(LINUX, h1=h1("l"))])) == {h1("l")}


def test_directory_h1_is_preferred_over_archive_h1() -> None:
    nested = package(LINUX, zh=zh("l"), h1=h1("directory"), h1_archive=h1("archive"), promised=[zh("l")])
    assert predict(make_source_result(ORIGIN, packages=[nested])) == {h1("directory"), zh("l")}


def test_unextractable_archive_records_no_h1() -> None:
    assert predict(make_source_result(ORIGIN, packages=[package(LINUX, zh=zh("l"), promised=[zh("l")])])) == {zh("l")}


def test_trusted_mirror_list_applies_only_to_default_host() -> None:
    mirror = make_source_result(MIRROR, (zh("d"), trusted(DARWIN)), packages=[PACKAGE])
    assert predict(mirror) == {h1("l"), zh("l"), zh("d")}
    assert predict(mirror, address=ADDRESS) == {h1("l"), zh("l")}
    assert predict(mirror, settings=ENFORCED) == {h1("l"), zh("l")}


def test_refused_observations_and_unusable_hashes_are_not_recorded() -> None:
    origin = make_source_result(
        ORIGIN,
        (zh("d"), reported(DARWIN, refused="the list has two hashes for one file")),
        (zh("w"), signed(refused="expired keys are refused")),
        (Hash("h9:odd"), reported(shape=ListShape.PACKAGES)),
        packages=[PACKAGE],
    )
    assert predict(origin) == {h1("l"), zh("l")}


def test_every_recorded_hash_has_a_reason() -> None:
    reasons = predict_recorded_hashes(
        audit(signed_release(), address=DEFAULT_HOST_ADDRESS), settings=TOFU, platforms=frozenset({LINUX})
    )
    assert reasons[h1("l")] == "computed from the linux_amd64 package"
    assert all(reasons.values())


def test_enforce_variables_require_true_and_opentofu() -> None:
    enabled = {"OPENTOFU_ENFORCE_GPG_VALIDATION": "true", "OPENTOFU_ENFORCE_GPG_EXPIRATION": "true"}
    assert ClientSettings.from_environment(enabled, client=Client.OPENTOFU) == ClientSettings(
        enforce_validation=True, enforce_expiration=True
    )
    assert ClientSettings.from_environment(enabled, client=Client.TERRAFORM) == TERRAFORM
    inexact = {"OPENTOFU_ENFORCE_GPG_VALIDATION": "1", "OPENTOFU_ENFORCE_GPG_EXPIRATION": "TRUE"}
    assert ClientSettings.from_environment(inexact, client=Client.OPENTOFU) == TOFU


def test_each_client_has_its_own_default_registry_and_command() -> None:
    assert (Client.OPENTOFU.default_registry, Client.OPENTOFU.command) == ("registry.opentofu.org", "tofu")
    assert (Client.TERRAFORM.default_registry, Client.TERRAFORM.command) == ("registry.terraform.io", "terraform")


def test_reader_is_set_only_for_explicit_client() -> None:
    for client in Client:
        for named in (True, False):
            settings = ClientSettings.from_environment({}, client=client, named=named)
            assert settings.reader is (client if named else None)
