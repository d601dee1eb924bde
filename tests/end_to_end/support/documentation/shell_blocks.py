"""Find the shell scripts in the manual, including those inside CI configurations."""

import re
import textwrap
from collections.abc import Iterator
from typing import NamedTuple

import yaml
from end_to_end.support.documentation.doc_examples import PAGES

_CODE_BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```", re.DOTALL | re.MULTILINE)
_JENKINS_STEP = re.compile(r"\bsh ('''|')(.*?)\1", re.DOTALL)
_QUOTED = re.compile(r"""\\.|"[^"]*"|'[^']*'""", re.DOTALL)
_COMMENT = re.compile(r"(?:^| )#.*", re.MULTILINE)


class ShellBlock(NamedTuple):
    page: str
    steps: tuple[str, ...]
    """Each step runs in a shell of its own. Only a Jenkins stage has several."""

    @property
    def text(self) -> str:
        return "\n".join(self.steps)

    @property
    def has_several_commands(self) -> bool:
        unquoted = _COMMENT.sub("", _QUOTED.sub("", self.text))
        commands = [command for command in re.split(r"[\n|&;]", unquoted) if command.strip()]
        return len(commands) > 1


def walk(node: object) -> Iterator[dict]:
    """Yield every mapping in a YAML document."""
    if isinstance(node, dict):
        yield node
        node = list(node.values())
    if isinstance(node, list):
        for child in node:
            yield from walk(child)


def parse_shell_blocks(page: str, text: str) -> Iterator[ShellBlock]:
    for language, indented in _CODE_BLOCK.findall(text):
        code = textwrap.dedent(indented)
        if language in {"sh", "bash", "shell", "zsh", "console"}:
            yield ShellBlock(page, (_drop_output(code),))
        elif language == "groovy":
            yield ShellBlock(page, tuple(step for _, step in _JENKINS_STEP.findall(code)))
        elif language in {"yaml", "yml"}:
            yield from (ShellBlock(page, (script,)) for script in _list_yaml_scripts(code))


def _drop_output(code: str) -> str:
    """In a block with prompts, the other lines are output."""
    commands = re.findall(r"^\$ (.*)", code, re.MULTILINE)
    return "\n".join(commands) or code.strip()


def _list_yaml_scripts(code: str) -> Iterator[str]:
    seen = []
    for node in walk(yaml.safe_load(code)):
        if node in seen:  # An alias repeats its anchor.
            continue
        seen.append(node)
        if "run" in node:
            yield node["run"]
        if "script" in node:
            yield "\n".join((*node.get("before_script", ()), *node["script"]))


SHELL_BLOCKS = [block for page in PAGES for block in parse_shell_blocks(page.name, page.read_text(encoding="utf-8"))]


def find_shell_block(page: str, words: str) -> ShellBlock:
    """Return the page's only block that contains the words."""
    found = {block for block in SHELL_BLOCKS if block.page == page and words in block.text}
    assert len(found) == 1, f"{page} has {len(found)} different shell blocks with `{words}`"
    return found.pop()
