"""Limit expensive cases to `make test-thorough` or `HYPOTHESIS_PROFILE=thorough`."""

import os
from collections.abc import Callable
from typing import Any

from hypothesis import settings

THOROUGH = os.environ.get("HYPOTHESIS_PROFILE") == "thorough"


def with_fewer_examples[Test: Callable[..., Any]](test: Test) -> Test:
    """Run an expensive property with a third of the usual examples, except in the thorough profile."""
    return settings(max_examples=3_000 if THOROUGH else 10)(test)
