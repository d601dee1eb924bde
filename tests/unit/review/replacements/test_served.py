"""When a search for another root's hashes has nothing left to download."""

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, ORIGIN, audit, h1, make_source_result, zh
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, SourceResult
from lockwarden.core.review.replacements.served import ServedRelease

PACKAGE = PackageFacts(platform=LINUX, outcome=Outcome.ANSWERED, zh=zh("linux"), h1_directory=h1("linux"))


@pytest.mark.parametrize(
    ("platforms", "expected"), [(frozenset({LINUX}), True), (frozenset({LINUX, DARWIN}), False), (None, False)]
)
def test_release_is_fully_downloaded_only_if_every_listed_platform_was_hashed(platforms, expected):
    mirrored = replace(make_source_result(MIRROR, packages=[PACKAGE]), platforms=platforms)
    absent = SourceResult(source=ORIGIN, outcome=Outcome.NOT_THERE)
    assert ServedRelease(audit(absent, mirrored)).is_fully_downloaded is expected
