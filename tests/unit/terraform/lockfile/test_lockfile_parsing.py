"""Lock file parsing and its diagnostics."""

import pytest
from builders.lock_texts import WIDGET, problem, problems, read
from builders.reading import parse
from builders.tables import table

from lockwarden.core.terraform.lockfile.tokens import MAX_STRING
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import LockFileInvalidError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity

ZH = "zh:" + "ab" * 32
H1 = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="


def test_entry_is_parsed_with_line_numbers() -> None:
    text = (
        f'\n{WIDGET}  constraints = "~> 1.0"\n  hashes = [\n    "{H1}",\n\n    # other\n    "{ZH}", "h9:x",\n  ]\n}}\n'
    )
    (entry,) = read(text).providers
    assert str(entry.address) == "registry.opentofu.org/acme/widget"
    assert (str(entry.version), entry.constraints, entry.line) == ("1.0.0", "~> 1.0", 2)
    assert [(locked.hash.text, locked.line) for locked in entry.hashes] == [(H1, 6), (ZH, 9), ("h9:x", 9)]


def test_raw_bytes_and_path_are_preserved() -> None:
    lock_file = parse(b"\xef\xbb\xbf# \xff\r\n", path="here")
    assert (lock_file.data, lock_file.path, lock_file.providers) == (b"\xef\xbb\xbf# \xff\r\n", "here", ())


def test_provider_lookup_by_address() -> None:
    lock_file = read(f"{WIDGET}}}\n")
    assert lock_file.provider(ProviderAddress.parse("acme/widget")) is lock_file.providers[0]
    assert lock_file.provider(ProviderAddress.parse("acme/other")) is None


@table(
    ("hashes", "protects"),
    [
        ("", False),
        (f'hashes = ["{ZH}"]', True),
        (f'hashes = ["{H1}"]', True),
        ('hashes = ["h9:x", "sha256:y"]', False),
        (f'hashes = ["{ZH.upper()}"]', False),
        (f'hashes = ["h1:x", "{ZH[:-1]}"]', True),
        (f'hashes = ["h9:x", "{ZH}"]', True),
    ],
)
def test_entry_is_protected_by_any_known_scheme(hashes: str, *, protects: bool) -> None:
    assert read(f"{WIDGET}{hashes}\n}}\n").providers[0].protects is protects


def test_duplicate_hashes_are_preserved_in_order() -> None:
    (entry,) = read(f'{WIDGET}hashes = ["{ZH}", "{H1}", "{ZH}"]\n}}\n').providers
    assert [locked.hash.text for locked in entry.hashes] == [ZH, H1, ZH]
    assert entry.hash_set == {Hash(ZH), Hash(H1)}


@table(
    ("value", "expected"),
    [
        (r'"h9:a\tb\nc\"d\\e\u00e9\u0007"', 'h9:a\tb\nc"d\\e\u00e9\u0007'),
        (r'"h9:\U0001f600"', "h9:\U0001f600"),
        ('"h9:$${x}%%{y}"', "h9:${x}%{y}"),
        ('"h9:$$$${x"', "h9:$$${x"),
        ('"h9:$ $$ % %% $x %x"', "h9:$ $$ % %% $x %x"),
        ('"h9:e\u0301"', "h9:\u00e9"),
        ('"h9:\t\x01\x7f"', "h9:\t\x01\x7f"),
        ('"${"h9:x"}"', "h9:x"),
        ('"h9:${"x"}${1}${true}${1.50}"', "h9:x1true1.5"),
        ('"${ ("h9:x") }"', None),
        ('"${"${"h9:x"}"}"', "h9:x"),
        ('(\n("h9:x"\n)\n)', "h9:x"),
        ('"h9:${0}${007}${0.0}"', "h9:070"),
    ],
)
def test_string_escapes_and_templates_are_evaluated(value: str, expected: str | None) -> None:
    text = f"{WIDGET}hashes = [{value}]\n}}\n"
    if expected is None:
        assert problem(text).summary == "Unsupported expression"
    else:
        assert read(text).providers[0].hashes[0].hash.text == expected


def test_error_has_path_and_line() -> None:
    with pytest.raises(LockFileInvalidError) as caught:
        read(WIDGET.replace("1.0.0", "1.0") + "}\n")
    assert str(caught.value).startswith("lock:2: ")
    assert (caught.value.path, caught.value.hint) == ("lock", 'change the version to "1.0.0"')
    assert str(caught.value.diagnostics[0]).startswith("line 2: ")


def test_all_errors_are_reported_in_line_order() -> None:
    text = (
        'a = 1\nprovider "a.test/b/c" {\n  version = "1"\n  constraints = "~>1.0"\n  x {}\n'
        '  hashes = ["abc", null, foo]\n}\n'
        'provider "Acme" {}\nprovider "a.test/b/d" {\n  version = "2"\n  oops\n}\n'
        'provider "a.test/b/e" {\n  hashes = []\n}\n'
    )
    assert [(error.line, error.summary) for error in problems(text)] == [
        (1, "Unsupported argument"),
        (3, "Invalid provider version number"),
        (4, "Invalid provider version constraints"),
        (5, "Unsupported block type"),
        (6, "Invalid provider hash string"),
        (6, "Unsuitable value type"),
        (6, "Variables not allowed"),
        (8, "Non-normalized provider source address"),
        (10, "Invalid provider version number"),
        (11, "Argument or block definition required"),
        (13, "Missing required argument"),
        (14, "Invalid provider hash set"),
    ]
    with pytest.raises(LockFileInvalidError, match=r"\(and 11 more errors\)"):
        read(text)


def test_duplicate_provider_reports_both_lines() -> None:
    error = problem(f"{WIDGET}}}\n\n{WIDGET}}}\n")
    assert (error.line, error.summary) == (5, "Duplicate provider lock")
    assert error.message.endswith("is locked twice, at lines 1 and 5")


def test_repeated_duplicates_are_reported_once() -> None:
    others = 'provider "registry.opentofu.org/acme/other" {\n  version = "1.0.0"\n}\n'
    error = problem(f"{WIDGET}}}\n{others}{WIDGET}}}\n{WIDGET}}}\n{WIDGET}}}\n")
    assert (error.line, error.summary) == (7, "Duplicate provider lock")
    assert error.message.endswith("is locked 4 times, at lines 1, 7, 10 and 13")
    for count, end in ((8, "16, 19 and 22"), (9, "16, 19 and 2 more"), (20, "16, 19 and 13 more")):
        assert problem(f"{WIDGET}}}\n" * count).message.endswith(f"at lines 1, 4, 7, 10, 13, {end}")


def test_invalid_hash_reports_list_and_element_lines() -> None:
    error = problem(f'{WIDGET}  hashes = [\n    "{H1}",\n    "abc",\n  ]\n}}\n')
    assert error.line == 3
    assert "line 5)" in error.message


def test_merge_conflict_reports_marker_lines() -> None:
    text = f"<<<<<<< HEAD\n{WIDGET}}}\n=======\n{WIDGET}}}\n>>>>>>> other\n"
    error = problem(text)
    assert (error.line, error.summary) == (1, "Unresolved merge conflict")
    assert error.message.endswith("lines 1, 5, 9")


def test_diff3_conflict_with_crlf_is_recognised() -> None:
    text = "<<<<<<<\r\na\r\n||||||| base\r\nb\r\n=======\r\nc\r\n>>>>>>>\r\n"
    assert problem(text).message.endswith("lines 1, 3, 5, 7")


def test_long_marker_list_is_truncated() -> None:
    assert problem("<<<<<<< x\n" * 50).message.endswith("10, 11, 12 and more")


def test_conflict_markers_in_comment_are_ignored() -> None:
    assert len(read(f"/*\n<<<<<<< HEAD\n=======\n>>>>>>> x\n*/\n{WIDGET}}}\n").providers) == 1


def test_lone_separator_is_not_a_conflict() -> None:
    assert problem("=======\n").summary == "Argument or block definition required"


def test_module_blocks_warn_once() -> None:
    lock_file = read(f'module "a" {{\n  x = [for y in z : "${{y}}"]\n  b {{}}\n}}\nmodule "b" {{}}\n{WIDGET}}}\n')
    assert [(warning.severity, warning.line) for warning in lock_file.warnings] == [(Severity.WARNING, 1)]


def test_bom_and_mixed_line_endings_are_noted() -> None:
    notes = read(f"\ufeff{WIDGET}}}\r\n").warnings
    assert [(note.severity, note.summary) for note in notes] == [
        (Severity.NOTE, "Byte order mark"),
        (Severity.NOTE, "Mixed line ends"),
    ]
    assert read(f"{WIDGET}}}\n".replace("\n", "\r\n")).warnings == ()


@table(
    ("header", "client"),
    [
        ("", Client.OPENTOFU),
        ('# This file is maintained automatically by "tofu init".\n', Client.OPENTOFU),
        ('# This file is maintained automatically by "terraform init".\n', Client.TERRAFORM),
        ('\ufeff\r\n// x\n# This file is maintained automatically by "terraform init".\r\n', Client.TERRAFORM),
        (f'{WIDGET}}}\n# This file is maintained automatically by "terraform init".\n', Client.OPENTOFU),
        ('/* # "terraform init" */\n', Client.OPENTOFU),
        ('# This file is maintained automatically by "tofu init".\n# "terraform init"\n', Client.OPENTOFU),
    ],
)
def test_client_is_detected_from_header(header: str, client: Client) -> None:
    assert read(header).client is client
    assert read(header, client=Client.TERRAFORM).client is Client.TERRAFORM


def test_default_registry_and_builtins_depend_on_client() -> None:
    short = 'provider "acme/widget" {\n  version = "1.0.0"\n}\n'
    assert (
        problems(short, client=Client.OPENTOFU)[0].hint == 'change the address to "registry.opentofu.org/acme/widget"'
    )
    assert (
        problems(short, client=Client.TERRAFORM)[0].hint == 'change the address to "registry.terraform.io/acme/widget"'
    )
    builtin = 'provider "opentofu.org/builtin/x" {\n  version = "1.0.0"\n}\n'
    assert problems(builtin, client=Client.OPENTOFU)[0].summary == "Invalid provider source address"
    assert len(read(builtin, client=Client.TERRAFORM).providers) == 1


@table(
    ("text", "line", "summary"),
    [
        ("x", 1, "Argument or block definition required"),
        ('"x" = 1\n', 1, "Invalid argument name"),
        ("a = 1 b = 2\n", 1, "Missing newline after argument"),
        ("a {} b {}\n", 1, "Missing newline after block definition"),
        ("a { b = 1, c = 2 }\n", 1, "Invalid single-argument block definition"),
        ("a { b = 1\n}\n", 1, "Invalid single-argument block definition"),
        ("a { b }\n", 1, "Invalid single-argument block definition"),
        ('a { "b" = 1 }\n', 1, "Invalid single-argument block definition"),
        ("a { b {} }\n", 1, "Invalid single-argument block definition"),
        ('a "b" =\n', 1, "Invalid block definition"),
        ('a "${b}" {}\n', 1, "Invalid string literal"),
        ('a "\\x" {}\n', 1, "Invalid escape sequence"),
        ('a = "\\ud800"\n', 1, "Invalid escape sequence"),
        ('a = "\\U00110000"\n', 1, "Invalid escape sequence"),
        ('a = "${"\\q"}"\n', 1, "Invalid escape sequence"),
        ("a =\n1\n", 1, "Invalid expression"),
        ("a = [1,,2]\n", 1, "Invalid expression"),
        ("a = [1 2]\n", 1, "Missing item separator"),
        ("a = [1\n\n2]\n", 3, "Missing item separator"),
        ("a = (1, 2)\n", 1, "Unbalanced parentheses"),
        ("a = {b = 1\n", 2, "Unbalanced brackets"),
        ('a = "b\nc"\n', 1, "Unterminated string"),
        ('a = "b\\\n', 1, "Unterminated string"),
        ('a = "${b\n', 1, "Unterminated template"),
        ("a = <<E\nx\nE\n", 1, "Unsupported expression"),
        ("\n/* a\n", 2, "Unclosed comment"),
        ("a {\nb = 1\n", 1, "Unclosed configuration block"),
        ("\n \x00\n", 2, "Invalid character"),
        ("a\r", 1, "Invalid character"),
        ("\x0b", 1, "Invalid character"),
        ("\ufeff\ufeff", 1, "Invalid character"),
        ("a = 1;\n", 1, "Invalid character"),
        ("\udcff", 1, "Invalid character encoding"),
        ('a = "\udcff"\n', 1, "Invalid character encoding"),
    ],
)
def test_syntax_error_reports_line(text: str, line: int, summary: str) -> None:
    assert (line, summary) in [(entry.line, entry.summary) for entry in problems(text)]


@table("content", ["{}", "${{{}}}", '${{"{}"}}'])
@table("piece", ["x", "$", "\\n", "é"])
def test_overlong_string_is_rejected(content: str, piece: str) -> None:
    errors = problems(f'a = "{content.format(piece * (MAX_STRING + 1))}"\n')
    assert {"String too long", "Invalid character"} & {entry.summary for entry in errors}


@table(
    ("value", "summary"),
    [
        ("foo", "Variables not allowed"),
        ("foo.bar[0]", "Variables not allowed"),
        ('"${foo}"', "Variables not allowed"),
        ('"a${foo}"', "Variables not allowed"),
        ("(foo)", "Variables not allowed"),
        ('upper("1.0.0")', "Function calls not allowed"),
        ('"${upper("1.0.0")}"', "Function calls not allowed"),
        ("1 + 1", "Unsupported expression"),
        ("-1", "Unsupported expression"),
        ("!true", "Unsupported expression"),
        ('["1.0.0"][0]', "Unsupported expression"),
        ('true ? "1.0.0" : "2.0.0"', "Unsupported expression"),
        ('"%{ if true }1.0.0%{ endif }"', "Unsupported expression"),
        ('"${~ "1.0.0" ~}"', "Unsupported expression"),
        ('"${"1.0.0" "x"}"', "Unsupported expression"),
        ('"1.0.${null}"', "Unsupported expression"),
        ('"1.0.${["0"]}"', "Unsupported expression"),
        ("{}", "Unsupported expression"),
        ('{ a = "1.0.0" }', "Unsupported expression"),
        ("[for x in [] : x]", "Invalid expression"),
        ('["1.0.0"]', "Unsuitable value type"),
        ('"${["1.0.0"]}"', "Unsupported expression"),
        ("null", "Missing required argument"),
        ('"${null}"', "Missing required argument"),
        ("1", "Invalid provider version number"),
        ("1e3", "Invalid provider version number"),
        ("false", "Invalid provider version number"),
        ('"${1}"', "Invalid provider version number"),
    ],
)
def test_non_string_version_is_rejected(value: str, summary: str) -> None:
    error = problem(f'provider "a.test/b/c" {{\n  version = {value}\n}}\n')
    assert (error.line, error.summary) == (2, summary)


@table(
    ("text", "line", "summary"),
    [
        ("x {}\n", 1, "Unsupported block type"),
        ("\nprovider {\n}\n", 2, "Missing source_addr for provider"),
        ("module {\n}\n", 1, "Missing path for module"),
        ('provider "a.test/b/c" /* \n */ "x" {\n}\n', 2, "Extraneous label for provider"),
        ('provider "a.test/b//c" {\n}\n', 1, "Invalid provider source address"),
        ('provider "terraform.io/builtin/terraform" {\n}\n', 1, "Invalid provider source address"),
        ('provider "registry.opentofu.org/-/aws" {\n}\n', 1, "Invalid provider source address"),
        ("provider acme {\n}\n", 1, "Non-normalized provider source address"),
        ('provider "a.test/bu\u0308ro/c" {\n}\n', 1, "Non-normalized provider source address"),
        ('provider "a.test/b/c" {\n}\n', 1, "Missing required argument"),
        (f"{WIDGET}  signed_by = 1\n}}\n", 3, "Unsupported argument"),
        (f"{WIDGET}  x {{}}\n}}\n", 3, "Unsupported block type"),
        (WIDGET.replace("1.0.0", "v1.0.0") + "}\n", 2, "Invalid provider version number"),
        (f'{WIDGET}  constraints = "1.*"\n}}\n', 3, "Invalid provider version constraints"),
        (f'{WIDGET}  constraints = "~>1.0"\n}}\n', 3, "Invalid provider version constraints"),
        (f"{WIDGET}  constraints = null\n}}\n", 3, "Unsuitable value type"),
        ("x = a.b", 1, "Unsupported argument"),
    ],
)
def test_schema_error_reports_line(text: str, line: int, summary: str) -> None:
    error = problem(text)
    assert (error.line, error.summary) == (line, summary)
    assert error.hint or "must be a quoted string" in error.message


@table("value", ["null", '"h1:x"', '(["h1:x"])', 'tolist(["h1:x"])', '[for x in ["h1:x"] : x]', "{}"])
def test_hashes_must_be_a_literal_list(value: str) -> None:
    assert problem(f"{WIDGET}  hashes = {value}\n}}\n").summary == "Invalid expression"


def test_redefined_argument_reports_second_definition() -> None:
    error = problem(f'{WIDGET}  version = "2.0.0"\n}}\n')
    assert (error.line, error.summary) == (3, "Attribute redefined")


def test_utf_16_is_detected() -> None:
    for data in (f"{WIDGET}}}\n".encode("utf-16"), b"\xfe\xff\x00a"):
        with pytest.raises(LockFileInvalidError, match="UTF-16") as caught:
            parse(data, path="lock")
        assert caught.value.diagnostics[0].line == 1


def test_common_errors_have_hints() -> None:
    for text in (WIDGET, f"{WIDGET}/*", f"{WIDGET}}}\n{WIDGET}}}\n", 'provider "x" {}\n', "<<<<<<< a\n"):
        assert problems(text)[0].hint


@table(
    ("text", "line", "kind"),
    [
        ('terraform {\n  required_version = "1.0"\n}\nresource "a" "b" {\n}\n', 1, "terraform"),
        ('# mine\nvariable "x" {\n}\n', 2, "variable"),
        ('provider "aws" {\n  region = "a"\n}\nlocals {\n}\n', 4, "locals"),
        ("provider_installation {\n  direct {\n  }\n}\n", 1, "provider_installation"),
        ('mirror "https://a.test/" {\n}\n', 1, "mirror"),
    ],
)
def test_other_hcl_file_gives_one_error(text: str, line: int, kind: str) -> None:
    with pytest.raises(LockFileInvalidError) as caught:
        parse(text.encode(), path="main.tf")
    (diagnostic,) = caught.value.diagnostics
    assert diagnostic.line == line
    assert diagnostic.summary == "Not a lock file"
    assert f"`{kind}`" in diagnostic.message
    assert ".terraform.lock.hcl" in diagnostic.hint


def test_config_block_in_lock_file_is_reported_at_its_line() -> None:
    text = 'provider "example.test/acme/widget" {\n  version = "1.0.0"\n}\nlocals {\n}\n'
    with pytest.raises(LockFileInvalidError) as caught:
        parse(text.encode(), path="x")
    assert [(diagnostic.line, diagnostic.summary) for diagnostic in caught.value.diagnostics] == [
        (4, "Unsupported block type")
    ]
