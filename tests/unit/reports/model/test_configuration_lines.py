"""How reports describe the CLI configuration that was used."""

import json
from pathlib import Path

from builders.run_results import make_run_result
from builders.schema import violations
from msgspec.structs import replace

from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.model.configuration_lines import ConfigurationJson, format_configuration_line
from lockwarden.core.reports.model.result import UsedConfiguration
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.values.origins import UsedFile

DIGEST = f"sha256:{'0123456789abcdef' * 4}"
SCHEMA = json.loads((Path(__file__).parents[4] / "docs" / "report.schema.json").read_text(encoding="utf-8"))
USED = UsedConfiguration(
    files=(
        UsedFile(path="/home/me/.tofurc", digest=DIGEST),
        UsedFile(path="ci\x1b.tfrc", digest=DIGEST, revision="c0ffee" * 6 + "abcd"),
    ),
    replaced_hosts=("a.test", "b.test"),
)


def test_configuration_is_formatted_on_one_line() -> None:
    assert format_configuration_line(UsedConfiguration()) == "Configuration: no CLI configuration file"
    assert format_configuration_line(USED) == (
        f"Configuration: /home/me/.tofurc ({DIGEST}); ci\x1b.tfrc at c0ffeec0ffee ({DIGEST});"
        " `host` blocks override service discovery for a.test, b.test"
    )


def test_verbose_text_escapes_the_configuration_line() -> None:
    text = render_text_report(replace(make_run_result(), configuration=USED), every_hash=True)
    assert format_configuration_line(USED).replace("\x1b", "<U+001B>") in text.splitlines()
    assert "Configuration" not in render_text_report(make_run_result())


def test_json_has_full_values_and_distinguishes_empty_from_null() -> None:
    assert ConfigurationJson.from_configuration(None) is None
    assert ConfigurationJson.from_configuration(UsedConfiguration()) == ConfigurationJson(files=[], replaced_hosts=[])
    report = json.loads(render_json_report(replace(make_run_result(), configuration=USED)))
    assert list(violations(report, SCHEMA)) == []
    assert report["configuration"]["files"] == [
        {"path": "/home/me/.tofurc", "digest": DIGEST},
        {"path": "ci\x1b.tfrc", "digest": DIGEST, "revision": "c0ffee" * 6 + "abcd"},
    ]
    assert report["configuration"]["replaced_hosts"] == ["a.test", "b.test"]
