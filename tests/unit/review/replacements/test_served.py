"""When a search for another root's hashes has nothing left to download."""

import hashlib
import json

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, ORIGIN, audit, h1, make_source_result, zh
from builders.reviews import entry
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceResult
from lockwarden.core.review.replacements.model import select_package_hashes
from lockwarden.core.review.replacements.served import ServedRelease
from lockwarden.core.values import Hash

PACKAGE = PackageFacts(platform=LINUX, outcome=Outcome.ANSWERED, zh=zh("linux"), h1_directory=h1("linux"))


@pytest.mark.parametrize(
    ("platforms", "expected"), [(frozenset({LINUX}), True), (frozenset({LINUX, DARWIN}), False), (None, False)]
)
def test_release_is_fully_downloaded_only_if_every_listed_platform_was_hashed(platforms, expected):
    mirrored = replace(make_source_result(MIRROR, packages=[PACKAGE]), platforms=platforms)
    absent = SourceResult(source=ORIGIN, outcome=Outcome.NOT_THERE)
    assert ServedRelease(audit(absent, mirrored)).is_fully_downloaded is expected


def test_no_package_is_searched_for_a_manifest_or_a_malformed_hash():
    manifest = json.dumps({"version": 1, "metadata": {"protocol_versions": ["5.0"]}}, indent=2)
    manifest_hash = Hash(f"zh:{hashlib.sha256(manifest.encode()).hexdigest()}")
    assert select_package_hashes(entry(zh("linux"), manifest_hash, Hash("h1:malformed"))) == {zh("linux")}
