"""Display labels do not affect serialised enum values."""

import msgspec

from lockwarden.core.values.text.labels import LabelledEnum


class Status(LabelledEnum):
    PASSED = "released value", "Passed"
    FAILED = "failed"


def test_label_is_not_serialised() -> None:
    assert Status.PASSED.label == "Passed"
    assert Status.PASSED == f"{Status.PASSED}" == "released value"
    assert msgspec.json.encode(Status.PASSED) == b'"released value"'
    assert msgspec.json.decode(b'"released value"', type=Status) is Status.PASSED
    assert msgspec.json.schema(Status)["$defs"]["Status"]["enum"] == ["failed", "released value"]


def test_label_defaults_to_value() -> None:
    assert Status("failed").label == "failed"
