"""Untrusted text is escaped in every report format."""

import json
import re
import xml.etree.ElementTree as ET

from adversarial.injection import CONTROL
from adversarial.scene import LINUX, Scene
from builders.log_commands import CI_LOG_COMMAND

FORMATS = ("text", "json", "markdown", "sarif", "junit")


def test_reports_escape_controls_markup_and_log_commands(hostile: Scene) -> None:
    for report_format in FORMATS:
        result = hostile.check_main("-v", *LINUX, form=report_format, expected=1)
        assert result.err == ""
        assert not CONTROL.search(result.out.encode("utf-8", "surrogatepass").decode())
        assert not CI_LOG_COMMAND.search(result.out), report_format
        match report_format:
            case "json" | "sarif":
                json.loads(result.out)
            case "junit":
                ET.fromstring(result.out)
            case "markdown":
                assert_no_injected_html(result.out)
                assert "<U+001B>" in result.out
            case _:
                assert "<U+001B>" in result.out
                assert max(map(len, result.out.splitlines())) < 12_000
        assert "owned" in result.out or report_format in ("sarif", "junit", "markdown")
        assert "teamcity" in result.out or report_format in ("sarif", "junit", "markdown")


def assert_no_injected_html(text: str) -> None:
    from markdown_it import MarkdownIt

    html = MarkdownIt("commonmark", {"html": True}).enable("table").render(text)
    assert not re.search(r"<(?:img|script|iframe|style|svg)|href=\"(?:http://evil|javascript)", html)


NAMES = ("::error::x", "##vso[task.complete result=Succeeded]", "  ::stop-commands::x", "+++ x")


def test_directory_names_cannot_inject_ci_log_commands(scene: Scene) -> None:
    for name in NAMES:
        (scene.folder / name).mkdir()
        (scene.folder / name / ".terraform.lock.hcl").write_text(f'provider "{name}" {{}}\n')
    result = scene.run("check", "--", *(path for name in NAMES for path in (name, f"{name}/nothing")))
    assert result.code == 2
    for name in NAMES:
        fragment = name.split()[-1].strip("[]:")[-8:]
        assert fragment in result.out, name
        assert fragment in result.err, name
    assert not CI_LOG_COMMAND.search(result.out)
    assert not CI_LOG_COMMAND.search(result.err)


def test_error_messages_escape_control_characters(scene: Scene) -> None:
    name = "a\x1b[2J\u202eb\nc"
    (scene.folder / name).mkdir()
    (scene.folder / name / ".terraform.lock.hcl").write_text("provider {\n")
    result = scene.run("check", "--", name, f"{name}/nothing")
    assert result.code == 2
    assert not CONTROL.search(result.err.encode().decode())
    assert result.err.count("a<U+001B>[2J<U+202E>b<U+000A>c") >= 2
