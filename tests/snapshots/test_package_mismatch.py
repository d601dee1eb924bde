"""A mirror has patched two packages of a release with 14 platforms."""

import re

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver
from fakes.lock_files import HOST
from fakes.many_files import files_app, join_entries
from fakes.mirrored_roots import BOTH, beside_origin, serve
from fakes.releases import release
from fakes.repositories import entry, lock_path

PLATFORMS = (
    "darwin_amd64",
    "darwin_arm64",
    *(f"{system}_{cpu}" for system in ("freebsd", "linux", "windows") for cpu in ("386", "amd64", "arm", "arm64")),
)


@pytest.mark.parametrize("size", [(120, 30), (80, 24)], ids=["120x30", "80x24"])
def test_mirrors_hashes_come_first(snap_compare, size):
    item = release(f"{HOST}/datadog/datadog", "3.50.0", platforms=PLATFORMS)
    files = {lock_path(root): join_entries(entry(item)) for root in ("dev", "prod")}
    app = files_app(files, audit=PreparedAudit((beside_origin(item, serve(item, rebuilt=BOTH)),)))

    async def settle(pilot):
        driver = Driver(app, pilot)
        await driver.settle()
        assert len(re.findall(r"yes +differs", driver.text)) == 4

    assert snap_compare(app, terminal_size=size, run_before=settle)
