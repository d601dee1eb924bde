"""A cached hash is accepted like a freshly computed one, and is labelled with its date."""

from datetime import UTC, datetime

from builders.audits import LINUX, computed, h1, zh
from msgspec.structs import replace

from lockwarden.core.reports.json.observations import ComputedLocallyJson
from lockwarden.core.review.verdicts.reasons import describe_observation

FRESH = computed(LINUX, package_zh=zh("a"))
CACHED = replace(FRESH, computed_on=datetime(2026, 3, 4, 5, 6, 7, tzinfo=UTC))


def test_cached_hash_reason_includes_the_date() -> None:
    reason = describe_observation(h1("a"), CACHED, sufficient=True, contradiction="")
    assert "2026-03-04" in reason.text
    assert str(LINUX) in reason.text
    assert "origin registry" in reason.text
    assert "not downloaded again" in reason.text
    assert reason.evidence[-1] == f"archive {zh('a')}"
    assert "2026" not in describe_observation(h1("a"), FRESH, sufficient=True, contradiction="").text


def test_json_includes_computation_date() -> None:
    assert ComputedLocallyJson.from_model(CACHED).computed_on == "2026-03-04T05:06:07Z"
    assert ComputedLocallyJson.from_model(FRESH).computed_on is None


def test_cached_hash_is_accepted_unless_rejected() -> None:
    assert CACHED.vouches
    assert not replace(CACHED, refused="why").vouches
