"""A large JSON report is indented in pieces."""

import json
import tracemalloc

import pytest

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
