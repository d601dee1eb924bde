"""An error from a group of tasks is reported like the same error on its own."""

import errno
import os

import pytest

from lockwarden.cli.shared.exit_handling import run_and_report

FULL_DISK = OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def report(error, capsys):
    def run():
        raise error

    assert run_and_report(run) == 2
    return capsys.readouterr().err


@pytest.mark.parametrize("error", [FULL_DISK, ExceptionGroup("", [ExceptionGroup("", [FULL_DISK])])])
def test_full_disk_is_no_bug(error, capsys):
    text = report(error, capsys)
    assert FULL_DISK.strerror in text
    assert "TMPDIR" in text
    assert "internal error" not in text


def test_other_error_in_a_group_is_still_a_bug(capsys):
    assert "internal error" in report(ExceptionGroup("", [KeyError("name")]), capsys)
