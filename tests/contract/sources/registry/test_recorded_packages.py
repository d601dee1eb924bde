"""The registry source hashes every recorded package. The resulting verdicts are tested in `conformance`."""

import json
from collections.abc import Mapping
from typing import Any

import pytest
from builders.registry_runs import DARWIN, LINUX, WINDOWS, Registry
from builders.tables import table
from servers.golden import WORLD, GoldenWorld
from servers.memory_transport import MemoryTransport

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult

CASES: dict[str, Any] = json.loads((WORLD / "cases.json").read_bytes())["registry"]


@pytest.fixture(scope="module")
def all_platforms() -> Mapping[str, SourceResult]:
    """Query every platform of each recorded case."""
    results = Registry(server=MemoryTransport(GoldenWorld().respond)).query_all(
        [f"example.test/acme/{case}" for case in CASES], more=(DARWIN, WINDOWS)
    )
    return dict(zip(CASES, results, strict=True))


@table("case", CASES)
def test_hashes_and_keys_match_recording(all_platforms: Mapping[str, SourceResult], case: str) -> None:
    result = all_platforms[case]
    offered = set(CASES[case]["offered"]) - {"(not a key)"}
    facts = CASES[case]["facts"]
    if case == "wrong-os":  # every response names the wrong platform and is discarded
        assert [package.outcome for package in result.packages] == [Outcome.NO_ANSWER] * 3
        assert result.keys == ()
        return
    assert offered <= {key.fingerprint for key in result.keys}
    assert {str(package.platform) for package in result.packages} == set(facts)
    for package in result.packages:
        expected = facts[str(package.platform)]
        assert package.outcome is Outcome.ANSWERED
        if case == "bytes-differ" and package.platform == LINUX:
            assert str(package.zh) != expected["zh"]
            assert not package.promised
        elif case != "bytes-differ":
            assert str(package.zh) == expected["zh"]
            assert str(package.h1_archive) == expected["h1_archive"]
            assert str(package.h1_directory) == expected["h1_directory"]
            assert package.size == expected["size"]
