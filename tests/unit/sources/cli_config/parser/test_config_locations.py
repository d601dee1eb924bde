"""Default configuration paths on each operating system."""

from collections.abc import Callable
from pathlib import PurePath

import pytest
from builders.tables import table

from lockwarden.core.sources.cli_config.parser.locations import (
    ClientEnvironment,
    list_container_auth_files,
    list_helper_directories,
    list_implied_mirrors,
    locate_config_directory,
    locate_main_file,
)
from lockwarden.core.values.platforms import Platform

APPDATA = "C:\\Users\\me\\AppData\\Roaming"


def make_env(os: str = "linux", *, home: str = "/home/me", account_home: str = "", **environ: str) -> ClientEnvironment:
    variables = {"HOME": home, **environ} if home else environ
    return ClientEnvironment(
        environ=variables,
        account_home=account_home,
        platform=Platform(os, "amd64"),
        directory="C:\\infra" if os == "windows" else "/infra",
    )


def fake_exists(*paths: str) -> Callable[[PurePath], bool]:
    return lambda path: str(path) in paths


def to_strings(paths: tuple[PurePath, ...]) -> list[str]:
    return [str(path) for path in paths]


@table("os", ["linux", "darwin", "freebsd"])
@table(
    ("environ", "paths", "expected"),
    [
        ({}, [], "/home/me/.tofurc"),
        ({}, ["/home/me/.terraformrc"], "/home/me/.terraformrc"),
        ({}, ["/home/me/.terraformrc", "/home/me/.tofurc"], "/home/me/.tofurc"),
        ({"XDG_CONFIG_HOME": "/xdg"}, [], "/xdg/opentofu/tofurc"),
        ({"XDG_CONFIG_HOME": ""}, [], "/home/me/.tofurc"),
        ({"XDG_CONFIG_HOME": "/xdg"}, ["/home/me/.tofurc"], "/home/me/.tofurc"),
        ({"XDG_CONFIG_HOME": "/xdg"}, ["/home/me/.terraformrc"], "/home/me/.terraformrc"),
        ({"TF_CLI_CONFIG_FILE": "/a", "TERRAFORM_CONFIG": "/b"}, ["/home/me/.tofurc"], "/a TF_CLI_CONFIG_FILE"),
        ({"TF_CLI_CONFIG_FILE": "", "TERRAFORM_CONFIG": "b"}, [], "/infra/b TERRAFORM_CONFIG"),
    ],
)
def test_main_file_on_unix(os: str, environ: dict[str, str], paths: list[str], expected: str) -> None:
    main_file = locate_main_file(make_env(os, **environ), fake_exists(*paths))
    assert main_file is not None
    assert f"{main_file.path} {main_file.variable}".rstrip() == expected


@pytest.mark.parametrize(
    ("paths", "expected"),
    [
        ([], "tofu.rc"),
        ([f"{APPDATA}\\terraform.rc"], "terraform.rc"),
        ([f"{APPDATA}\\terraform.rc", f"{APPDATA}\\tofu.rc"], "tofu.rc"),
    ],
)
def test_main_file_on_windows(paths: list[str], expected: str) -> None:
    main_file = locate_main_file(make_env("windows", APPDATA=APPDATA, XDG_CONFIG_HOME="C:\\xdg"), fake_exists(*paths))
    assert main_file is not None
    assert str(main_file.path) == f"{APPDATA}\\{expected}"


def test_relative_config_file_variable_on_windows() -> None:
    main_file = locate_main_file(make_env("windows", TF_CLI_CONFIG_FILE="x\\my.rc"), fake_exists())
    assert main_file is not None
    assert str(main_file.path) == "C:\\infra\\x\\my.rc"


@table(
    ("environment", "paths", "expected"),
    [
        (make_env(), [], "/home/me/.terraform.d"),
        (make_env(XDG_CONFIG_HOME="/xdg"), [], "/xdg/opentofu"),
        (make_env("darwin", XDG_CONFIG_HOME="/xdg"), ["/home/me/.terraform.d"], "/home/me/.terraform.d"),
        (make_env(TF_CLI_CONFIG_FILE="/a"), ["/home/me/.terraform.d"], None),
        (make_env(TERRAFORM_CONFIG="/a"), [], None),
        (make_env(TERRAFORM_CONFIG=""), [], "/home/me/.terraform.d"),
        (make_env("windows", APPDATA=APPDATA, XDG_CONFIG_HOME="C:\\xdg"), [], f"{APPDATA}\\terraform.d"),
    ],
)
def test_config_directory_location(environment: ClientEnvironment, paths: list[str], expected: str | None) -> None:
    directory = locate_config_directory(environment, fake_exists(*paths))
    assert (directory and str(directory)) == expected


def test_home_falls_back_to_account_home() -> None:
    assert str(make_env(account_home="/root").home) == "/home/me"
    assert str(make_env(home="", account_home="/root").home) == "/root"


def test_missing_home_skips_user_paths() -> None:
    for environment in (make_env(home=""), make_env("windows")):
        assert locate_main_file(environment, fake_exists()) is None
        assert locate_config_directory(environment, fake_exists()) is None
        assert list_helper_directories(environment) == ()
    assert to_strings(list_implied_mirrors(make_env(home=""))) == [
        "/infra/terraform.d/plugins",
        "/usr/local/share/terraform/plugins",
        "/usr/share/terraform/plugins",
    ]
    assert to_strings(list_implied_mirrors(make_env("windows"))) == ["C:\\infra\\terraform.d\\plugins"]
    assert to_strings(list_implied_mirrors(make_env("darwin", home=""))) == [
        "/infra/terraform.d/plugins",
        "/Library/Application Support/io.terraform/plugins",
    ]


@table(
    ("environment", "expected"),
    [
        (
            make_env(),
            [
                "/infra/terraform.d/plugins",
                "/home/me/.terraform.d/plugins",
                "/home/me/.local/share/terraform/plugins",
                "/usr/local/share/terraform/plugins",
                "/usr/share/terraform/plugins",
            ],
        ),
        (
            make_env(XDG_DATA_HOME="/xdg", XDG_DATA_DIRS="/a:relative:/b"),
            [
                "/infra/terraform.d/plugins",
                "/home/me/.terraform.d/plugins",
                "/xdg/opentofu/plugins",
                "/xdg/terraform/plugins",
                "/a/terraform/plugins",
                "/b/terraform/plugins",
            ],
        ),
        (
            make_env("freebsd", XDG_DATA_HOME="relative", XDG_DATA_DIRS="/a"),
            [
                "/infra/terraform.d/plugins",
                "/home/me/.terraform.d/plugins",
                "relative/opentofu/plugins",
                "/home/me/.local/share/terraform/plugins",
                "/a/terraform/plugins",
            ],
        ),
        (
            make_env("darwin"),
            [
                "/infra/terraform.d/plugins",
                "/home/me/.terraform.d/plugins",
                "/home/me/Library/Application Support/io.terraform/plugins",
                "/Library/Application Support/io.terraform/plugins",
            ],
        ),
        (
            make_env("windows", APPDATA=APPDATA),
            [
                "C:\\infra\\terraform.d\\plugins",
                f"{APPDATA}\\terraform.d\\plugins",
                f"{APPDATA}\\HashiCorp\\Terraform\\plugins",
            ],
        ),
    ],
)
def test_implied_mirror_order(environment: ClientEnvironment, expected: list[str]) -> None:
    assert to_strings(list_implied_mirrors(environment)) == expected


def test_helpers_are_searched_only_in_user_directories() -> None:
    assert to_strings(list_helper_directories(make_env(XDG_DATA_HOME="/xdg"))) == [
        "/home/me/.terraform.d/plugins",
        "/home/me/.terraform.d/plugins/linux_amd64",
        "/xdg/opentofu/plugins",
        "/xdg/opentofu/plugins/linux_amd64",
    ]
    assert to_strings(list_helper_directories(make_env("windows", APPDATA=APPDATA))) == [
        f"{APPDATA}\\terraform.d\\plugins",
        f"{APPDATA}\\terraform.d\\plugins\\windows_amd64",
    ]


@table(
    ("environment", "expected"),
    [
        (
            make_env(),
            ["/home/me/.config/containers/auth.json", "/home/me/.docker/config.json", "/home/me/.dockercfg"],
        ),
        (
            make_env(XDG_RUNTIME_DIR="/run/1", XDG_CONFIG_HOME="/xdg"),
            [
                "/run/1/containers/auth.json",
                "/xdg/containers/auth.json",
                "/home/me/.docker/config.json",
                "/home/me/.dockercfg",
            ],
        ),
        (
            make_env("darwin", XDG_RUNTIME_DIR="/run/1"),
            ["/home/me/.config/containers/auth.json", "/home/me/.docker/config.json", "/home/me/.dockercfg"],
        ),
        (
            make_env("darwin", XDG_CONFIG_HOME="/xdg"),
            [
                "/home/me/.config/containers/auth.json",
                "/xdg/containers/auth.json",
                "/home/me/.docker/config.json",
                "/home/me/.dockercfg",
            ],
        ),
        (
            make_env("windows", home="/elsewhere", USERPROFILE="C:\\Users\\me"),
            [
                "C:\\Users\\me\\.config\\containers\\auth.json",
                "C:\\Users\\me\\.docker\\config.json",
                "C:\\Users\\me\\.dockercfg",
            ],
        ),
        (
            make_env("freebsd", home=""),
            ["/.config/containers/auth.json", "/.docker/config.json", "/.dockercfg"],
        ),
        (
            make_env(
                home="", account_home="/root", DOCKER_CONFIG="/d", REGISTRY_AUTH_FILE="/r", DOCKER_AUTH_CONFIG="{}"
            ),
            ["/root/.config/containers/auth.json", "/root/.docker/config.json", "/root/.dockercfg"],
        ),
    ],
)
def test_container_auth_file_order(environment: ClientEnvironment, expected: list[str]) -> None:
    assert to_strings(list_container_auth_files(environment)) == expected


def test_environment_from_process() -> None:
    environment = ClientEnvironment.from_process({"HOME": "/home/me"})
    assert environment.account_home
    assert environment.home is not None
    assert PurePath(environment.directory).is_absolute()


def test_unknown_account_has_no_home(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.getuid", lambda: 2**31 - 7)
    environment = ClientEnvironment.from_process({})
    assert environment.account_home == ""
    assert environment.home is None
