"""Read a step's log as GitHub's runner does, and a Code Quality report as GitLab does.

Both readers fail on anything that the service would drop, cut or merge.
"""

import json
import re
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple
from urllib.parse import unquote

_COMMAND = re.compile(r"\s*::(?P<name>[^ ]*?)(?: (?P<properties>.*?))?::(?P<data>.*)", re.DOTALL)
_OLD_COMMAND = re.compile(r"##\[(?P<name>[^ \]]*)(?P<properties>[^\]]*)\](?P<data>.*)", re.DOTALL)
"""The runner looks for this form anywhere in a line that is no command of the other form."""


class Entry(NamedTuple):
    severity: str
    code: str
    file: str
    line: int
    message: str
    fingerprint: str = ""


def _iter_commands(log: str) -> Iterator[re.Match[str]]:
    """Yield the commands that the runner obeys."""
    token = None
    for line in re.split(r"\r\n|\r|\n", log):
        command = _COMMAND.match(line) or _OLD_COMMAND.search(line)
        if command is None:
            continue
        if token is not None:
            if command["name"].lower() == token:
                token = None
        elif command["name"] == "stop-commands":
            token = command["data"].lower()
        else:
            yield command
    assert token is None, "later steps could not use workflow commands"


def _decode(text: str, escapes: str) -> str:
    return re.sub(f"%(?:{escapes})", lambda match: unquote(match[0]), text)


def read_annotations(log: str) -> list[Entry]:
    entries = []
    for command in _iter_commands(log):
        assert command["name"] in {"error", "warning"}, command[0]
        pairs = [text.split("=", 1) for text in command["properties"].strip().split(",")]
        assert [pair[0] for pair in pairs] == ["file", "line", "title"], command[0]
        file, line, title = (_decode(value, "0D|0A|3A|2C|25") for _, value in pairs)
        message = _decode(command["data"], "0D|0A|25")
        assert 0 < len(message.encode("utf-16-le")) // 2 <= 4096
        assert int(line) >= 1
        code = title.removeprefix("Lockwarden (").removesuffix(")")
        entries.append(Entry(command["name"], code, file, int(line), message))
    assert max(Counter(entry.severity for entry in entries).values(), default=0) <= 10
    return entries


def read_code_quality(report: str) -> list[Entry]:
    items = json.loads(report)
    assert isinstance(items, list)
    entries = []
    for item in items:
        path, line = item["location"]["path"], item["location"]["lines"]["begin"]
        entry = Entry(item["severity"], item["check_name"], path, line, item["description"], item["fingerprint"])
        assert all(isinstance(text, str) for text in (entry.code, entry.file, entry.message, entry.fingerprint))
        assert not re.search("[\ud800-\udfff]", entry.file + entry.message)
        assert entry.severity in {"info", "minor", "major", "critical", "blocker"}
        assert type(line) is int
        assert line >= 1
        assert not path.startswith("./")
        entries.append(entry)
    assert len({entry.fingerprint for entry in entries}) == len(entries)
    return entries
