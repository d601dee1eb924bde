"""The Verified column tells a mirror's hash that was not downloaded from one that matches no package."""

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, drive
from fakes.lock_files import MADE_UP
from fakes.many_files import files_app, join_entries, line_with
from fakes.releases import audit, mirror, origin
from fakes.repositories import AMD, ARM, WIDGET, entry, lock_path
from msgspec.structs import replace

LISTED = WIDGET.h1(ARM, build="own")


@pytest.mark.parametrize("size", [(80, 24), (140, 40), (220, 50)], ids=str)
@pytest.mark.parametrize(("is_locked", "downloaded"), [(True, AMD), (False, AMD), (True, ARM)])
def test_listed_hash(size: tuple[int, int], is_locked: bool, downloaded: str) -> None:
    _, claim = mirror(WIDGET, ARM).observations[0]
    served = mirror(WIDGET, downloaded)
    served = replace(served, observations=(*served.observations, (LISTED, claim)))
    audits = (audit(WIDGET, origin(WIDGET, downloaded=[AMD, ARM]), served),)
    hashes = [MADE_UP]
    if is_locked:
        hashes.append(LISTED)

    async def scenario(d: Driver) -> None:
        await d.press("tab")
        assert ("not downloaded" in line_with(d, f" {LISTED.text[:8]}")) is (downloaded != ARM)
        assert "not downloaded" not in line_with(d, f" {MADE_UP.text[:8]}")

    app = files_app({lock_path("dev"): join_entries(entry(WIDGET, *hashes))}, audit=PreparedAudit(audits))
    drive(app, scenario, size=size)
