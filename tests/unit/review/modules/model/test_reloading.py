"""The results that the TUI keeps when it reads a root's module calls again."""

from datetime import UTC, datetime

import pytest
from msgspec.structs import replace

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockChangeKind, LockedFilesStatus
from lockwarden.core.review.modules.model.module_lock import LockedModule
from lockwarden.core.review.modules.model.reloading import forget_downloads, keep_resolutions, keep_verified_entries
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.values import Client


def make_call(key, version="1.0.0", file="/root/main.tf"):
    call = ModuleCall(name=key, path="main.tf", line=1, source="acme/vpc/aws", version=version, file=file)
    classification = call.classify("registry.terraform.io")
    return ListedCall(key=key, call=call, classification=classification, installed=InstalledState.NOT_INSTALLED)


def listing(*calls):
    return ModuleListing(path=".", client=Client.TERRAFORM, calls=calls, problems=())


RESOLVED = Resolved(revision="a" * 40, description="a tag")
PARENT = make_call("eks")
QUERIED = listing(replace(PARENT, resolution=RESOLVED, is_downloaded=True), make_call("eks.vpc", file=""))


def test_unchanged_call_keeps_its_nested_calls():
    assert keep_resolutions(listing(PARENT), QUERIED) == QUERIED


def test_failed_download_stays_failed_with_the_calls_that_were_found():
    failed = listing(replace(PARENT, download_failure="unreadable file"), make_call("eks.vpc", file=""))
    assert keep_resolutions(listing(PARENT), failed) == failed


def test_edited_call_keeps_nothing():
    bumped = listing(make_call("eks", "2.0.0"))
    assert keep_resolutions(bumped, QUERIED) == bumped


def test_call_that_was_installed_since_keeps_only_its_resolution():
    installed = replace(PARENT, installed=InstalledState.INSTALLED)
    assert keep_resolutions(listing(installed), QUERIED) == listing(replace(installed, resolution=RESOLVED))


def test_another_query_starts_without_the_nested_calls():
    assert forget_downloads(QUERIED) == listing(replace(PARENT, resolution=RESOLVED))


@pytest.mark.parametrize(("digit", "status"), [("a", LockedFilesStatus.MATCH), ("b", LockedFilesStatus.UNCHECKED)])
def test_only_an_unchanged_entry_stays_verified(digit, status):
    def add_entry(digit, status):
        entry = LockedModule(source="acme/vpc/aws", revision=digit * 40, by="Ada", at=datetime(2026, 1, 1, tzinfo=UTC))
        change = LockChange(kind=LockChangeKind.ADDED, before=None, after=entry)
        return listing(replace(PARENT, lock_change=change, locked_files=status))

    kept = keep_verified_entries(add_entry(digit, LockedFilesStatus.UNCHECKED), add_entry("a", LockedFilesStatus.MATCH))
    assert kept.calls[0].locked_files is status
