"""Click's shell completion scripts, patched to support `--option=value`.

Click completes only the value. Unpatched, bash splits the argument into three words, zsh replaces the whole argument
with the value, and fish offers nothing.
"""

from typing import Final

import click
from click.shell_completion import BashComplete, FishComplete, ShellComplete, ZshComplete

PROGRAM: Final = "lockwarden"
_FISH: Final = r"""
function %(complete_func)s
    set -l token (commandline -t)
    set -l option (string match -r -- '^--[^=]+=' $token)
    set -l value (string replace -r -- '^--[^=]+=' "" "$token")
    for line in (env %(complete_var)s=fish_complete COMP_WORDS=(commandline -cp) COMP_CWORD=$token %(prog_name)s)
        # Descriptions can contain commas.
        set -l answer (string split -m 1 -- , $line)
        switch $answer[1]
            case dir
                printf '%%s\n' "$option"(__fish_complete_directories $value)
            case file
                printf '%%s\n' "$option"(__fish_complete_path $value)
            case plain
                printf '%%s\n' "$option"$answer[2]
        end
    end
end

complete --no-files --command %(prog_name)s --arguments "(%(complete_func)s)"
"""


class _Bash(BashComplete):
    """Drops the `=` that bash treats as a separate word, and adds no space after prefixes such as `https://`."""

    source_template = (
        BashComplete.source_template.replace(
            "    local response\n",
            """    local response place words=()
    for ((place = 0; place <= COMP_CWORD; place++)); do
        [[ ${COMP_WORDS[place]} == '=' && $place -lt $COMP_CWORD ]] || words+=("${COMP_WORDS[place]}")
    done
""",
            1,
        )
        .replace('"${COMP_WORDS[*]}" COMP_CWORD=$COMP_CWORD', '"${words[*]}" COMP_CWORD=$((${#words[@]} - 1))')
        .replace(
            "            COMPREPLY+=($value)\n",
            """            COMPREPLY+=($value)
            if [[ $value == *[:/] ]]; then compopt -o nospace; fi
""",
            1,
        )
    )


class _Zsh(ZshComplete):
    """Treats `--option=` as a prefix, and adds no space after partial values.

    This requires zsh to do its own matching, so `-U` is removed.
    """

    source_template = (
        ZshComplete.source_template.replace("\n    for type", "\n    compset -P '--*='\n    for type", 1)
        .replace("    local -a completions\n", "    local -a completions beginnings\n", 1)
        .replace(
            """                completions+=("$key")
""",
            """                if [[ "$key" == *[:/] ]]; then beginnings+=("$key"); else completions+=("$key"); fi
""",
            1,
        )
        .replace("compadd -U ", "compadd ")
        .replace(
            "        compadd -V unsorted -a completions\n    fi\n",
            """        compadd -V unsorted -a completions
    fi

    if [ -n "$beginnings" ]; then
        compadd -S '' -V unsorted -a beginnings
    fi
""",
            1,
        )
        .replace("completions_with_descriptions -U", "completions_with_descriptions")
    )


class _Fish(FishComplete):
    """Prepends `--option=` to each candidate and keeps descriptions intact."""

    source_template = _FISH


_KINDS: Final[dict[str, type[ShellComplete]]] = {"bash": _Bash, "zsh": _Zsh, "fish": _Fish}
SHELLS: Final = tuple(_KINDS)


def build_completion_script(shell: str, command: click.Command) -> str:
    completer = _KINDS[shell](command, {}, PROGRAM, f"_{PROGRAM.upper()}_COMPLETE")
    # Bypass BashComplete.source, which runs the first bash on PATH to check its version.
    return ShellComplete.source(completer)
