"""Invalid mirror URLs in a policy. Errors omit the URL because it may contain a password."""

from pathlib import Path

import pytest

from lockwarden.core.values.errors import InputError
from lockwarden.core.values.urls.mirror_locations import mirror_location


@pytest.mark.parametrize("url", ["https://[::1/", "https://a b.test/", "https:///providers/"])
def test_invalid_hostname_is_rejected(url: str, tmp_path: Path) -> None:
    with pytest.raises(InputError, match="hostname") as caught:
        mirror_location(url, directory=tmp_path)
    assert url not in str(caught.value)


@pytest.mark.parametrize("char", ["\x07", "\u202e"])
def test_control_character_is_rejected(char: str, tmp_path: Path) -> None:
    with pytest.raises(InputError, match="control character"):
        mirror_location(f"https://mirror.test/{char}/", directory=tmp_path)
