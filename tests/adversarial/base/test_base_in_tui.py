"""Selecting a base in the TUI stops it from trusting files that the change can modify."""

import os
from collections.abc import Callable, Coroutine, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from adversarial.attack import BASE, HOST_BLOCK, TRUSTED, Attack
from adversarial.scene import BOTH
from fakes.driver import Driver, drive

from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.audit.process_runtime import build_guarded_runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.screens.base_picker import BasePickerScreen

PLATFORMS = BOTH[1::2]


@pytest.fixture
def run_tui(attack: Attack) -> Iterator[Callable[..., None]]:
    """Return a function that starts the TUI without a base and runs a scenario."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(attack.scene.folder)

        def run(scenario: Callable[[Driver], Coroutine[Any, Any, None]], **environ: str) -> None:
            for name in tuple(os.environ):
                patch.delenv(name)
            for name, value in {**attack.scene.environment, **environ}.items():
                patch.setenv(name, value)
            raw_options = RawOptions(platform=PLATFORMS, no_cache=True)
            options = parse_audit_options(raw_options, directory=Path.cwd(), current=Platform.parse("linux_amd64"))
            paths = (".",)
            runtime_for = partial(build_guarded_runtime, paths=paths)
            app = build_app(
                LaunchOptions(
                    paths=(attack.scene.lock_file,),
                    options=options,
                    runtime=runtime_for(options),
                    runtime_for=runtime_for,
                )
            )
            drive(app, scenario, size=(300, 50))

        yield run


async def select_base(d: Driver, base: str) -> None:
    await d.press("b")
    await d.reach(BasePickerScreen)
    await d.settle()
    await d.press("tab")
    await d.fill(base)
    await d.press("enter")
    await d.settle()


@pytest.mark.parametrize(
    "content",
    [HOST_BLOCK, TRUSTED],
    ids=["host block", "trusted mirror"],
)
def test_selecting_base_ignores_cli_config_from_change(
    attack: Attack, run_tui: Callable[..., None], content: str
) -> None:
    attack.write(".tofurc", content)
    attack.commit("a configuration")
    rows = attack.check(1, *BASE, TF_CLI_CONFIG_FILE=".tofurc").provider("widget")["hashes"]
    expected = {row["hash"]: row["verdict"] for row in rows if row["locked"]}
    assert "disowned" in expected.values()

    async def scenario(d: Driver) -> None:
        await d.settle()
        assert {str(row.verdict) for row in d.provider.rows} == {"confirmed"}, "by the operator's own configuration"
        await d.press("i", "end")
        await d.until_shown(".tofurc (sha256:")
        await d.press("escape")
        await select_base(d, "refs/heads/main")
        assert {row.hash.text: str(row.verdict) for row in d.provider.rows if row.locked} == expected
        await d.press("i", "end")
        await d.until_shown("no CLI configuration file", ".tofurc because it does not exist")
        await d.press("escape")
        await select_base(d, "")
        assert {str(row.verdict) for row in d.provider.rows} == {"confirmed"}, "nothing is under review any more"

    run_tui(scenario, TF_CLI_CONFIG_FILE=".tofurc")


def test_uncommitted_cli_config_blocks_base_selection(attack: Attack, run_tui: Callable[..., None]) -> None:
    attack.write(".tofurc", HOST_BLOCK)  # not committed

    async def scenario(d: Driver) -> None:
        await d.settle()
        await select_base(d, "refs/heads/main")
        assert "Cannot compare with" in d.text
        text = " ".join(d.text.replace("│", " ").split())
        assert "uncommitted" in text
        assert d.app.session.base == ""

    run_tui(scenario, TF_CLI_CONFIG_FILE=".tofurc")
