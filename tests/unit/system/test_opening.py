"""File descriptor flags and symlink handling of `open_to_read`."""

import errno
import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from lockwarden.core.system.safe_open import open_to_read


@contextmanager
def opened(path: Path, *, follow: bool) -> Iterator[int]:
    file = open_to_read(path, follow=follow)
    try:
        yield file
    finally:
        os.close(file)


@pytest.mark.parametrize("follow", [False, True])
def test_descriptor_is_read_only_nonblocking_and_cloexec(tmp_path: Path, follow: bool) -> None:
    path = tmp_path / "file"
    path.write_bytes(b"content")
    with opened(path, follow=follow) as file:
        assert os.read(file, 100) == b"content"
        flags = fcntl.fcntl(file, fcntl.F_GETFL)
        assert flags & os.O_NONBLOCK, "a pipe would be waited for"
        assert flags & os.O_ACCMODE == os.O_RDONLY
        assert not os.get_inheritable(file)


def test_symlink_is_followed_only_on_request(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(b"content")
    (tmp_path / "link").symlink_to("file")
    with opened(tmp_path / "link", follow=True) as file:
        assert os.read(file, 100) == b"content"
    with pytest.raises(OSError, match="symbolic") as caught:
        open_to_read(tmp_path / "link", follow=False)
    assert caught.value.errno == errno.ELOOP
