"""Quote the arguments of commands that users paste into a shell."""

import shlex


def quote_word(word: str) -> str:
    """Quote an argument for both bash and zsh."""
    quoted = shlex.quote(word)
    # zsh expands `=name` to the path of that program, which `shlex` does not know.
    if quoted.startswith("="):
        return f"'{quoted}'"
    return quoted
