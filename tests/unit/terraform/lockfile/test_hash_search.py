"""The search of a lock file's bytes gives the parser's result."""

from builders.tables import table

from lockwarden.core.terraform.lockfile.hash_search import SearchableLockFile
from lockwarden.core.values import Hash

WANTED, OTHER = (f"zh:{digit * 64}" for digit in "ab")


def block(name: str, hash_: str, extra: str = "") -> str:
    address = f"registry.terraform.io/{name}"
    return f'\nprovider "{address}" {{\n  version = "1.0.0"\n  hashes = ["{hash_}"]{extra}\n}}\n'


@table(
    ("text", "expected"),
    [
        (block("acme/gauge", OTHER) + block("acme/widget", WANTED), True),
        (block("moved/widget", WANTED), True),
        (block("acme/widget", WANTED).lstrip(), True),
        ("/* Note */" + block("acme/widget", WANTED), True),
        ("<<<<<<< ours" + block("acme/widget", WANTED), True),
        ("<<<<<<< ours" + block("acme/widget", OTHER), False),
        (block("acme/gauge", WANTED, ' # acme/widget"') + block("acme/widget", OTHER), False),
        (block("acme/widget", OTHER, f" # {WANTED}"), False),
        ("/*" + block("acme/widget", WANTED) + block("acme/gauge", OTHER) + "*/\n", False),
    ],
    ids=[
        "second block",
        "other namespace",
        "no header",
        "after a comment",
        "conflict with the hash",
        "conflict without it",
        "other provider",
        "line comment",
        "block comment",
    ],
)
def test_only_the_providers_own_entry_locks_a_hash(text: str, expected: bool) -> None:
    file = SearchableLockFile(text.encode(), {})
    assert not file.locks("widget", Hash("zh:" + "c" * 64))
    assert file.locks("widget", Hash(WANTED)) is expected
