"""Which variables count as pointing into the checkout."""

from pathlib import Path

import pytest

from lockwarden.core.audit.modules.fetch.git_settings import UserGit
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths


@pytest.mark.parametrize(
    ("value", "is_passed"),
    [
        ("{home}/checkout", False),
        ("{home}/my checkout/login", False),
        ("ssh -F{home}/checkout/config", False),
        ("ssh -o UserKnownHostsFile={home}/checkout/hosts", False),
        ("cd {home}/checkout && ./login", False),
        ("/usr/lib:{home}/checkout/lib", False),
        ("~/checkout/login", False),
        ('"$HOME/checkout/login"', False),
        ("{home}/link/login", False),
        ("{home}/checkout.tmp/key", True),
        ("{home}/checkout/../key", True),
        ("/mnt{home}/checkout/login", True),
        ("checkout/login", True),
    ],
)
def test_paths_in_a_value(tmp_path: Path, value: str, is_passed: bool) -> None:
    home = tmp_path.resolve()
    if value.startswith("cd ") and " " in str(home):
        pytest.skip("a space in the temporary directory would split the shell's argument")
    checkouts = (home / "checkout", home / "my checkout")
    for checkout in checkouts:
        checkout.mkdir()
    (home / "link").symlink_to("checkout")
    environ = {"HOME": str(home), "LOGIN": value.format(home=home), "GIT_TRACE_CURL": "1", "GIT_INDEX_FILE": "index"}
    user = UserGit(environ, directory=home, checkouts=UntrustedPaths(checkouts), is_under_review=False)
    assert user.environ.keys() - {"HOME", "PATH"} == ({"LOGIN"} if is_passed else set())
