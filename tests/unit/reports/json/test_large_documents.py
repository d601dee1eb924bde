"""A large JSON report is indented and written in pieces."""

import json
import tracemalloc
from pathlib import Path

import pytest

from lockwarden.cli.shared.report_files import ReportFile
from lockwarden.core.reports.model import json_text
from lockwarden.core.reports.model.json_text import JsonText, format_json


@pytest.mark.parametrize("piece_bytes", [2, 20, 60])
def test_pieces_give_the_same_text(piece_bytes: int, monkeypatch: pytest.MonkeyPatch) -> None:
    document = {"é\x7f##": [[], {}, [1, None, {"a\n": "b\n" * 40}], "😀##"], "c": {"d": {"e": [True] * 30}}}
    monkeypatch.setattr(json_text, "MAX_PIECE_BYTES", piece_bytes)
    expected = json.dumps(document, indent=2).replace("\x7f", "\\u007f").replace("##", "#\\u0023")
    assert format_json(document) == f"{expected}\n"
    assert len(JsonText(document)) == len(expected) + 1


def test_report_is_never_in_memory_at_once(tmp_path: Path) -> None:
    hashes = [{"hash": "zh:0", "observations": [{"source": number} for number in range(8)]}] * 500
    document = {"lock_files": [{"providers": [{"hashes": hashes}] * 12}]}
    tracemalloc.start()
    try:
        ReportFile("json", tmp_path / "report.json").write(iter(JsonText(document)))
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    text = (tmp_path / "report.json").read_text(encoding="ascii")
    assert text == json.dumps(document, indent=2) + "\n"
    assert peak < len(text) / 2
