"""Cache gpg results across in-process commands."""

import contextlib
import copy
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Final

import pytest

from lockwarden.core.authentication.gpg import verify
from lockwarden.core.authentication.gpg.blocks import KeyBlockReader
from lockwarden.core.authentication.gpg.gpg import BoundedGpg
from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.status import StatusLog

_HOUR: Final = 3600
_CHECK: Final = BoundedGpg.check
_CacheKey = tuple[str, int, bytes, bytes, tuple[bytes, ...]]
_results: dict[_CacheKey, StatusLog] = {}
_instances: dict[tuple[Path, SignatureLimits], BoundedGpg] = {}


@contextlib.contextmanager
def cache_gpg_results() -> Iterator[None]:
    """Cache gpg instances, parsed keys and signature checks.

    Results are keyed by executable, document, signature, keys and hour. Repeated calls, cancellation and limits are
    tested separately.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(verify, "BoundedGpg", _get_gpg)
        patch.setattr(verify, "KeyBlockReader", _get_reader)
        patch.setattr(BoundedGpg, "check", _check_cached)
        yield


@cache
def _get_reader(*, limits: SignatureLimits, folder: Path | None, lax_armor: bool) -> KeyBlockReader:
    return KeyBlockReader(limits=limits, folder=folder, lax_armor=lax_armor)


def _get_gpg(*, program: Path, home: Path, limits: SignatureLimits) -> BoundedGpg:
    if (program, limits) not in _instances:
        _instances[program, limits] = BoundedGpg(program=program, home=home, limits=limits)
    return _instances[program, limits]


def _check_cached(gpg: BoundedGpg, *, signature: bytes, document: Path) -> StatusLog:
    (now,) = re.findall(r"--faked-system-time=(\d+)!", " ".join(gpg.options))
    keys = tuple(path.read_bytes() for path in sorted(document.parent.iterdir()) if path != document)
    cache_key = (str(gpg.gpgbinary), int(now) // _HOUR, signature, document.read_bytes(), keys)
    if cache_key not in _results:
        log = _CHECK(gpg, signature=signature, document=document)
        if log.stopped:
            return log
        _results[cache_key] = log
    return copy.deepcopy(_results[cache_key])
