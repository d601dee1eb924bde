"""Untrusted text is escaped in every report format."""

from __future__ import annotations

import json
import re
import xml.etree.ElementTree as ET

from adversarial.saying import CONTROL
from adversarial.scene import LINUX, Scene
from builders.log_commands import ACTING

FORMS = ("text", "json", "markdown", "sarif", "junit")


def test_no_report_holds_a_character_a_line_or_markup_that_acts(hostile: Scene) -> None:
    for report_format in FORMS:
        result = hostile.check_to_its_end("-v", *LINUX, form=report_format, expected=1)
        assert result.err == ""
        assert not CONTROL.search(result.out.encode("utf-8", "surrogatepass").decode())
        assert not ACTING.search(result.out), report_format
        match report_format:
            case "json" | "sarif":
                json.loads(result.out)
            case "junit":
                ET.fromstring(result.out)
            case "markdown":
                no_link_image_or_element_that_others_wrote(result.out)
                assert "<U+001B>" in result.out
            case _:
                assert "<U+001B>" in result.out
                assert max(map(len, result.out.splitlines())) < 12_000
        assert "owned" in result.out or report_format in ("sarif", "junit", "markdown")
        assert "teamcity" in result.out or report_format in ("sarif", "junit", "markdown")


def no_link_image_or_element_that_others_wrote(text: str) -> None:
    from markdown_it import MarkdownIt

    html = MarkdownIt("commonmark", {"html": True}).enable("table").render(text)
    assert not re.search(r"<(?:img|script|iframe|style|svg)|href=\"(?:http://evil|javascript)", html)


NAMES = ("::error::x", "##vso[task.complete result=Succeeded]", "  ::stop-commands::x", "+++ x")


def test_no_name_of_a_folder_is_a_command_to_a_ci_system(scene: Scene) -> None:
    for name in NAMES:
        (scene.folder / name).mkdir()
        (scene.folder / name / ".terraform.lock.hcl").write_text(f'provider "{name}" {{}}\n')
    result = scene.run("check", "--", *(path for name in NAMES for path in (name, f"{name}/nothing")))
    assert result.code == 2
    for name in NAMES:
        fragment = name.split()[-1].strip("[]:")[-8:]
        assert fragment in result.out, name
        assert fragment in result.err, name
    assert not ACTING.search(result.out)
    assert not ACTING.search(result.err)


def test_what_is_complained_of_holds_no_character_that_acts(scene: Scene) -> None:
    name = "a\x1b[2J\u202eb\nc"
    (scene.folder / name).mkdir()
    (scene.folder / name / ".terraform.lock.hcl").write_text("provider {\n")
    result = scene.run("check", "--", name, f"{name}/nothing")
    assert result.code == 2
    assert not CONTROL.search(result.err.encode().decode())
    assert result.err.count("a<U+001B>[2J<U+202E>b<U+000A>c") >= 2
