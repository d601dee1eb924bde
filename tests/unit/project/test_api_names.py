"""What docs/api.md promises keeps its name. A release may add to these tables, but removes nothing."""

import inspect
from typing import get_args

import msgspec
import pytest
from msgspec.structs import fields

from lockwarden import api
from lockwarden.core.values.hints import Action, Hint

# Each function's positional parameters in their order, and its keyword-only ones.
PARAMETERS = {
    "add_hashes": ("paths options", "dry_run accept_unmatched_mirror"),
    "check": ("paths options", "base changed_only affected_only modules fetch_modules config allow_removal"),
    "fill_mirror": ("paths options", "output dry_run"),
    "fix": (
        "paths options",
        "upgrade drop_platforms fetch_modules dry_run upgrade_all prune base changed_only affected_only",
    ),
    "hash_package": ("path", ""),
    "list_providers": ("paths options", "providers keys outdated fetch_modules"),
    "read_lock_file": ("path", "client"),
}
REQUIRED_PARAMETERS = {"fill_mirror": {"output"}, "hash_package": {"path"}}
ATTRIBUTES = {
    "AddedHash": "hash path provider",
    "CheckResult": "exit_code findings hashes notices passed paths skipped_entries skipped_roots sources",
    "CheckedHash": (
        "archive_signed_by_gpg_key_ids hash path provider reported_by_registry signed_by_gpg_key_ids verdict "
        "verified_locally version"
    ),
    "Client": "OPENTOFU TERRAFORM command default_registry other",
    "FileChange": "after before path",
    "FillStatus": "CONFLICT COPIED FAILED PRESENT REPLACED SKIPPED is_in_mirror is_written",
    "Finding": "code details is_ignored line message path provider severity",
    "FixResult": (
        "changed exit_code findings hashes notices passed paths pruned removed skipped_entries skipped_roots sources"
    ),
    "ListedRelease": (
        "allowed denials has_failed is_latest_denied is_latest_from_mirror is_pinned_to_key is_signer_known "
        "latest latest_in_major notes provider roots signers uses version"
    ),
    "ListingNote": "cause column exit_code hint message",
    "LockFile": "client data entries entry is_moving_to_opentofu moved path provider providers warnings",
    "LockResult": "added exit_code findings hashes missing notices passed paths skipped_entries skipped_roots sources",
    "MirrorResult": (
        "exit_code findings hashes installable_platforms notices packages passed paths skipped_entries "
        "skipped_roots sources"
    ),
    "MirroredPackage": "h1 is_kept path platform provider reason size status version zh",
    "MissingPlatform": "path platform provider reason",
    "Options": (
        "attestations cache client fresh insecure_http jobs offline platforms policy recursive sources timeout "
        "token_hosts trust_registry_hashes with_origin"
    ),
    "PackageHashes": "anomalies h1 zh",
    "ProviderList": "exit_code is_latest_from_mirror notices paths releases sources unlocked_roots unreadable",
    "ProviderUse": "line lock_file required_at root",
    "PrunedProvider": "path provider version",
    "ReleaseSigner": "fingerprint is_accepted signing_fingerprint standing state",
    "RemovedHash": "hash path provider reason",
    "RequiredAt": "constraint line module path",
    "Severity": "ERROR NOTE WARNING",
    "Verdict": "CONFIRMED DISOWNED NEW OFFERED UNCHECKED UNEXPLAINED is_finding",
}
ERRORS = ("ArchiveError", "InputError", "LockwardenError", "ToolError")


def test_tables_cover_every_exported_name():
    assert sorted(api.__all__) == sorted([*PARAMETERS, *ATTRIBUTES, *ERRORS])


@pytest.mark.parametrize("name", PARAMETERS)
def test_function_accepts_its_promised_calls(name):
    positional, keywords = (names.split() for names in PARAMETERS[name])
    parameters = inspect.signature(getattr(api, name)).parameters
    ordered = [key for key, parameter in parameters.items() if parameter.kind is parameter.POSITIONAL_OR_KEYWORD]
    required = {key for key, parameter in parameters.items() if parameter.default is parameter.empty}

    assert ordered[: len(positional)] == positional
    assert set(keywords) <= parameters.keys()
    assert required <= REQUIRED_PARAMETERS.get(name, set())


@pytest.mark.parametrize("name", ATTRIBUTES)
def test_class_has_its_promised_attributes(name):
    assert [field for field in ATTRIBUTES[name].split() if not hasattr(getattr(api, name), field)] == []


def test_source_of_a_result_has_its_promised_attributes():
    (sources,) = (field.type for field in fields(api.CheckResult) if field.name == "sources")
    source_class, _ = get_args(sources)

    assert {"id", "kind", "location", "is_origin"} <= set(dir(source_class))


@pytest.mark.parametrize("name", ERRORS)
def test_error_derives_from_the_documented_base(name):
    assert issubclass(getattr(api, name), api.LockwardenError)


def test_hint_of_an_error_can_be_encoded():
    error = api.InputError("no such key", hint=Hint("list the keys", Action.SHOW_FINGERPRINT))

    assert msgspec.json.encode([error.message, error.hint], enc_hook=str) == b'["no such key","list the keys"]'
