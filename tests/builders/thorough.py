"""Limit expensive cases to `make test-thorough` or `HYPOTHESIS_PROFILE=thorough`."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any, TypeVar

from hypothesis import settings

_Test = TypeVar("_Test", bound=Callable[..., Any])

THOROUGH = os.environ.get("HYPOTHESIS_PROFILE") == "thorough"


def with_fewer_examples(test: _Test) -> _Test:
    """Run an expensive property with a third of the usual examples, except in the thorough profile."""
    return settings(max_examples=3_000 if THOROUGH else 10)(test)
