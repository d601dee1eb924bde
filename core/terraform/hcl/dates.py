"""Dates in the policy and the approvals."""

import re
from datetime import date
from typing import Final

from lockwarden.core.terraform.hcl.diagnostics import quote_name
from lockwarden.core.values.errors import InputError

_DAY: Final = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}")


def parse_last_day(text: str) -> date:
    """Parse the value of `until`. Raises InputError."""
    try:
        if _DAY.fullmatch(text):
            return date.fromisoformat(text)
    except ValueError:
        pass
    raise InputError(
        f"{quote_name(text)} is not a valid date",
        hint="give the last valid day (UTC) as YYYY-MM-DD, for example 2027-01-31",
    )
