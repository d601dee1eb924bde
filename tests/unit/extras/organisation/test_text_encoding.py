"""Settings and repository lists are read however an editor saved them."""

from pathlib import Path

import pytest

from lockwarden.core.audit.settings.user_settings import read_user_settings
from lockwarden.core.extras.organisation.repositories import read_repository_list
from lockwarden.core.values.errors import SettingsError
from lockwarden.core.values.platforms import current_platform

pytestmark = pytest.mark.parametrize(
    ("encoding", "newline"), [("utf-8", "\n"), ("utf-8", "\r"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")]
)


def test_settings_keep_their_values_and_lines(encoding: str, newline: str) -> None:
    data = f'# mine{newline}editor = "éd" # comment'.encode(encoding)
    settings = read_user_settings(data, path=Path("settings.toml"), current=current_platform())
    assert (settings.editor, settings.lines["editor"]) == ("éd", 2)


def test_repository_list_ignores_comments_and_padding(tmp_path: Path, encoding: str, newline: str) -> None:
    lines = ["payments  # owner: @ops", " # retired", "c#-tools@fix#12\t# pinned", "my repo @ main\u00a0"]
    path = tmp_path / "repositories.txt"
    path.write_bytes(newline.join(lines).encode(encoding))
    assert [(entry.name, entry.revision, entry.line) for entry in read_repository_list(path, name="list")] == [
        ("payments", "", 1),
        ("c#-tools", "fix#12", 3),
        ("my repo", "main", 4),
    ]


def test_settings_error_names_an_invisible_character(encoding: str, newline: str) -> None:
    data = f'# mine{newline}editor =\u00a0"vi"'.encode(encoding)
    with pytest.raises(SettingsError, match=r":2: .*no-break space"):
        read_user_settings(data, path=Path("settings.toml"), current=current_platform())
