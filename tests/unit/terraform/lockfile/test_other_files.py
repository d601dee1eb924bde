"""The entries of lock files that are only evidence."""

from builders.tables import table

from lockwarden.core.terraform.lockfile.other_files import read_entries
from lockwarden.core.terraform.lockfile.read import MAX_LINES

WIDGET, GAUGE = "registry.terraform.io/acme/widget", "registry.terraform.io/acme/gauge"
ZH, OTHER_ZH = "zh:" + "ab" * 32, "zh:" + "cd" * 32
ENTRY = f'provider "{WIDGET}" {{\n  version = "1.0.0"\n  hashes = [\n    "{ZH}",\n  ]\n}}\n'
OTHER_ENTRY = ENTRY.replace(WIDGET, GAUGE)
LOCKED = ("1.0.0", {ZH})


@table(
    ("text", "addresses"),
    [
        ("", []),
        (f"# A header\n\n{ENTRY}\n{OTHER_ENTRY}", [WIDGET, GAUGE]),
        (f"{ENTRY}\n{OTHER_ENTRY}".replace("\n", "\r\n"), [WIDGET, GAUGE]),
        (f"{ENTRY}  {OTHER_ENTRY}", [WIDGET, GAUGE]),
        ("\ufeff" + ENTRY, [WIDGET]),
        (ENTRY.replace("provider ", "provider  "), [WIDGET]),
        (ENTRY.replace("{\n", "{\n  # Held back, see {ticket}\n"), [WIDGET]),
        (ENTRY.replace("[\n", f'[\n    # "{OTHER_ZH}",\n'), [WIDGET]),
        (ENTRY.replace("zh:", r"\u007ah:"), [WIDGET]),
        (ENTRY + "# A long comment\n" * 1000, [WIDGET]),
        (f"/*\n{ENTRY}*/\n{OTHER_ENTRY}", [GAUGE]),
        (f"{OTHER_ENTRY}/*\n{ENTRY}\n{OTHER_ENTRY}*/\n", [GAUGE]),
        (f"# <<<<<<< ours\n{ENTRY}", [WIDGET]),
    ],
)
def test_entries_are_those_that_init_reads(text: str, addresses: list[str]) -> None:
    entries = read_entries(text.encode())
    found = {str(key): (str(entry.version), set(map(str, entry.hash_set))) for key, entry in entries.items()}
    assert found == dict.fromkeys(addresses, LOCKED)


@table(
    "text",
    [
        f"{ENTRY}\n{ENTRY}",
        f"{ENTRY}provider {{{{{{\n",
        f"<<<<<<< ours\n{ENTRY}=======\n{OTHER_ENTRY}>>>>>>> theirs\n",
        OTHER_ENTRY + ENTRY.replace("1.0.0", "one"),
    ],
)
def test_invalid_file_has_no_entries(text: str) -> None:
    assert read_entries(text.encode()) is None


def test_file_over_the_limit_is_not_parsed() -> None:
    assert read_entries(ENTRY.encode() + b"\n" * MAX_LINES) is None
