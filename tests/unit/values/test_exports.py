"""The types that `core.values` exports lazily."""

from lockwarden.core import values
from lockwarden.core.values.hashes import Hash


def test_lazy_export_is_original_class() -> None:
    assert values.Hash is Hash


def test_unknown_name_is_not_exported() -> None:
    assert not hasattr(values, "Missing")
