"""The format comment of the module lock selects the default client, so an editor must not be able to hide it."""

from builders.tables import table

from lockwarden.core.review.modules.model.module_lock import is_older_format


@table("line", [b"# Format: 2", b"# Format: 2 \r", b"\t#Format:  2\t", b"\xef\xbb\xbf# Format: 2", b"// format: 2"])
def test_reformatted_comment_is_recognised(line: bytes) -> None:
    assert not is_older_format(line + b"\n# Other\n")


@table("line", [b"# Format: 1", b"# Format: 20", b'by = "Format: 2"', b"# Other"])
def test_other_text_is_not_the_comment(line: bytes) -> None:
    assert is_older_format(line + b"\n")
