import os

import pytest
from end_to_end.support.tui.writers import Disk


@pytest.fixture
def disk(project, monkeypatch):
    disk = Disk(top=project.directory)
    monkeypatch.setattr(os, "fsync", disk.sync)
    yield disk
    disk.resumed.set()
