"""Only a slow write changes the screen."""

import pytest

from lockwarden.tui.state.write_status import WriteStatus, describe_write, hides_result


@pytest.mark.parametrize("is_slow", [False, True])
def test_quick_write_does_not_flicker(is_slow):
    status = WriteStatus(
        done=1, total=2, changes_lock_files=True, is_reloading=False, is_slow=is_slow, quits_afterwards=False
    )
    assert (bool(describe_write(status)), hides_result(status)) == (is_slow, is_slow)
