"""The types that `core.values` exports lazily."""

from lockwarden.core import values
from lockwarden.core.values.hashes import Hash


def test_an_export_is_the_class_from_its_module() -> None:
    assert values.Hash is Hash


def test_an_unknown_name_is_not_an_attribute() -> None:
    assert not hasattr(values, "Missing")
