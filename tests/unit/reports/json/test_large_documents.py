"""A large JSON report is indented and written in pieces."""

import json
import tracemalloc
from pathlib import Path

import pytest

from lockwarden.cli.shared.report_files import ReportFile
from lockwarden.core.reports.model import json_text
from lockwarden.core.reports.model.json_text import format_json


@pytest.mark.parametrize("piece_bytes", [2, 20, 60])
def test_pieces_give_the_same_text(piece_bytes: int, monkeypatch: pytest.MonkeyPatch) -> None:
    document = {"é\x7f##": [[], {}, [1, None, {"a\n": "b\n" * 40}], "😀##"], "c": {"d": {"e": [True] * 30}}}
    monkeypatch.setattr(json_text, "MAX_PIECE_BYTES", piece_bytes)
    expected = json.dumps(document, indent=2).replace("\x7f", "\\u007f").replace("##", "#\\u0023")
    assert format_json(document) == f"{expected}\n"


def test_indented_text_is_not_copied() -> None:
    hashes = [{"hash": "zh:0", "observations": [{"source": number} for number in range(8)]}] * 500
    document = {"lock_files": [{"providers": [{"hashes": hashes}] * 12}]}
    tracemalloc.start()
    try:
        text = format_json(document)
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak < 1.7 * len(text)


def test_report_file_is_written_without_a_copy(tmp_path: Path) -> None:
    text = "0123456789\n" * 1_000_000
    tracemalloc.start()
    try:
        ReportFile("json", tmp_path / "report.json").write(text)
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak < len(text) / 2
    assert (tmp_path / "report.json").read_bytes() == text.encode()
