"""Environment variables and mirrors must not point into the untrusted working tree."""

import os
from pathlib import Path

import pytest

from lockwarden.core.audit.settings.base_guards import (
    check_source_path,
    check_user_site,
    remove_untrusted_mirrors,
    sanitize_environment,
)
from lockwarden.core.sources.cli_config.method_selection import build_implied_installation
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.settings import Direct, FilesystemMirror, ProviderInstallation
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.origins import BY_DEFAULT
from lockwarden.core.values.platforms import Platform
from lockwarden.core.workspace.git.untrusted_paths import NO_UNTRUSTED_PATHS, UntrustedPaths


@pytest.fixture
def tree(tmp_path: Path) -> Path:
    directory = tmp_path / "repo"
    (directory / ".git").mkdir(parents=True)
    return directory


def make_env(tree: Path) -> ClientEnvironment:
    return ClientEnvironment(environ={}, account_home="", platform=Platform("linux", "amd64"), directory=str(tree))


def test_untrusted_directories_are_removed_from_path(tree: Path) -> None:
    untrusted = UntrustedPaths.from_paths([str(tree)])
    path = os.pathsep.join([".", "", str(tree / "bin"), "/usr/bin", f"{tree}/../elsewhere"])
    sanitized = sanitize_environment({"PATH": path, "OTHER": "."}, str(tree), untrusted)
    assert sanitized == {"PATH": f"/usr/bin:{tree}/../elsewhere", "OTHER": "."}
    assert sanitize_environment({"PATH": path, "PYTHONPATH": ":"}, str(tree), NO_UNTRUSTED_PATHS) == {
        "PATH": path,
        "PYTHONPATH": ":",
    }


@pytest.mark.parametrize(
    ("variables", "added"),
    [
        ({"HOME": "{}"}, {"GIT_CONFIG_GLOBAL": os.devnull}),
        ({"HOME": "/home/me", "XDG_CONFIG_HOME": "{}/c"}, {"GIT_CONFIG_GLOBAL": os.devnull}),
        ({"HOME": "{}", "GIT_CONFIG_GLOBAL": "/home/me/.gitconfig"}, {}),
        ({"HOME": "/home/me", "GIT_CONFIG_GLOBAL": "{}/x"}, {"GIT_CONFIG_GLOBAL": os.devnull}),
        ({"HOME": "/home/me", "GIT_CONFIG_SYSTEM": "{}/x"}, {"GIT_CONFIG_NOSYSTEM": "1"}),
        ({"HOME": "/home/me", "GIT_CONFIG_SYSTEM": "/etc/x"}, {}),
    ],
)
def test_untrusted_git_config_is_disabled(tree: Path, variables: dict[str, str], added: dict[str, str]) -> None:
    environ = {name: text.format(tree) for name, text in variables.items()}
    assert sanitize_environment(environ, str(tree), UntrustedPaths.from_paths([str(tree)])) == environ | added


@pytest.mark.parametrize(
    "name",
    [
        *("SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO", "GIT_SSL_CAPATH"),
        *("LOCKWARDEN_CLIENT_CERT", "LOCKWARDEN_CLIENT_KEY"),
    ],
)
def test_untrusted_tls_files_are_rejected(tree: Path, name: str) -> None:
    untrusted = UntrustedPaths.from_paths([str(tree)])
    with pytest.raises(InputError, match=f"{name}: .*own.pem"):
        sanitize_environment({name: "own.pem"}, str(tree), untrusted)
    assert sanitize_environment({name: "/etc/own.pem"}, str(tree), untrusted) == {name: "/etc/own.pem"}


def test_empty_variables_are_accepted(tree: Path) -> None:
    environ = {"PYTHONPATH": "", "SSL_CERT_FILE": "", "HOME": ""}
    assert sanitize_environment(environ, str(tree), UntrustedPaths.from_paths([str(tree)])) == environ


def test_untrusted_mirrors_are_removed_and_do_not_shadow_origin(tree: Path) -> None:
    implied = build_implied_installation([tree / "terraform.d" / "plugins", Path("/usr/share/terraform/plugins")])
    remaining, skipped = remove_untrusted_mirrors(implied, make_env(tree), UntrustedPaths.from_paths([str(tree)]))
    assert skipped == (f"{tree}/terraform.d/plugins",)
    mirror, direct = remaining.methods
    assert isinstance(mirror, FilesystemMirror)
    assert isinstance(direct, Direct)
    assert mirror.path == "/usr/share/terraform/plugins"
    assert direct.unless_in == ("/usr/share/terraform/plugins",)
    relative = ProviderInstallation(methods=(FilesystemMirror(origin=BY_DEFAULT, path="m"),), origin=BY_DEFAULT)
    assert remove_untrusted_mirrors(relative, make_env(tree), UntrustedPaths.from_paths([str(tree)]))[0].methods == ()
    assert remove_untrusted_mirrors(relative, make_env(tree), NO_UNTRUSTED_PATHS) == (relative, ())


def test_source_inside_working_tree_is_rejected(tree: Path) -> None:
    with pytest.raises(InputError, match="working tree") as caught:
        check_source_path(str(tree / "m"), tree, UntrustedPaths.from_paths([str(tree)]))
    assert "outside" in caught.value.hint
    check_source_path("/m", tree, UntrustedPaths.from_paths([str(tree)]))


@pytest.mark.parametrize("name", ["PYTHONPATH", "PYTHONHOME", "PYTHONUSERBASE"])
def test_untrusted_python_paths_are_rejected(tree: Path, name: str) -> None:
    with pytest.raises(InputError, match=name):
        sanitize_environment({name: str(tree / "x")}, str(tree), UntrustedPaths.from_paths([str(tree)]))


def test_untrusted_user_site_is_rejected_if_it_exists(tree: Path) -> None:
    untrusted, directory = UntrustedPaths.from_paths([str(tree)]), tree / "lib"
    check_user_site(str(directory), str(tree), untrusted)
    directory.mkdir()
    check_user_site(str(directory), str(tree), NO_UNTRUSTED_PATHS)
    with pytest.raises(InputError, match="Python may have run"):
        check_user_site(str(directory), str(tree), untrusted)
