"""`-lockfile=readonly` fails for entries that OpenTofu migrates to its own registry."""

import pytest
from builders.audits import LINUX
from builders.reviews import entry
from msgspec.structs import replace

from lockwarden.core.review.coverage.cells import add_readonly_note
from lockwarden.core.review.coverage.outcomes import Coverage, CoverageOutcome
from lockwarden.core.values.addresses import ProviderAddress

OTHER = ProviderAddress.parse("registry.opentofu.org/hashicorp/null")
MATCHES = "the locked zh matches"
FAILS = f"{MATCHES}. `init -lockfile=readonly` will fail because"
CELL = Coverage(platform=LINUX, source="direct", outcome=CoverageOutcome.ACCEPTED, reason=MATCHES)


@pytest.mark.parametrize(
    ("side", "reason"),
    [
        ("", MATCHES),
        ("read_as", f"{FAILS} OpenTofu installs this provider as {OTHER} and must add that address to the lock file"),
        ("moved_from", f"{FAILS} the lock file still uses the address {OTHER}, which OpenTofu must rewrite"),
    ],
)
def test_moved_entry_notes_readonly_failure(side: str, reason: str) -> None:
    provider = replace(entry(), **{side: OTHER}) if side else entry()
    assert add_readonly_note(CELL, provider) == replace(CELL, reason=reason)
