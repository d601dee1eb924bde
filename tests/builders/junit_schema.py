"""The schema that JUnit reports must match."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import xmlschema


@cache
def load_junit_schema() -> xmlschema.XMLSchema:
    import xmlschema  # Imported lazily, because every worker collects this module but few validate.

    return xmlschema.XMLSchema(str(Path(__file__).parents[1] / "data" / "junit.xsd"))
