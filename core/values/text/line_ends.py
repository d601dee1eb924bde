"""Chooses the line ending to write, and keeps Git's CRLF conversion from being mistaken for a change."""


def choose_line_end(data: bytes) -> str:
    """Return the line ending that most lines of a file have. Every edit uses it for the lines that it adds."""
    return "\r\n" if 2 * data.count(b"\r\n") > data.count(b"\n") else "\n"


def convert_crlf_to_lf(data: bytes) -> bytes:
    """Convert line endings as Git does on commit. A lone CR is preserved."""
    return data.replace(b"\r\n", b"\n")
