"""Rewriting module sources in a configuration file to pin them."""

import pytest
from builders.module_calls import extract_module_calls
from builders.tables import table

from lockwarden.core.review.modules.model.listing import ListedCall
from lockwarden.core.review.modules.model.pins import PinnedFile, pin_file_sources
from lockwarden.core.terraform.configuration.editing import parse_body
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile
from lockwarden.core.values.errors import FileChangedError

SECRET = 'module "s" {\n  source = "https://ada:s3cret@example.test/v.zip"\n}\n'


def parse_calls(text: str, name: str = "main.tf", *, test: bool = False) -> list[ListedCall]:
    body = parse_body(text, in_json=name.endswith(".json"))
    calls = extract_module_calls([SourceFile(path=f"/x/{name}", body=body, test=test)], lambda _: name)
    return [
        ListedCall(key=call.name, call=call, classification=call.classify("registry.opentofu.org")) for call in calls
    ]


def pin(text: str, sources: dict[str, str], name: str = "main.tf", *, test: bool = False) -> PinnedFile:
    calls = parse_calls(text, name, test=test)
    return pin_file_sources(text.encode(), [(call, sources[call.key]) for call in calls if call.key in sources])


def test_calls_with_same_source_are_pinned_independently() -> None:
    text = 'module "a" {\n  source = "x.test/m"\n}\nmodule "b" {\n  source = "x.test/m"\n}\n'
    single = pin(text, {"b": "x.test/n"})
    assert single.after.decode() == 'x.test/n"'.join(text.rsplit('x.test/m"', 1))
    assert (single.path, single.file, single.calls) == ("main.tf", "/x/main.tf", ("b",))
    both = pin(text, {"a": "x.test/n", "b": "x.test/n"})
    assert both.after.decode() == text.replace("/m", "/n")


def test_duplicate_call_is_pinned_once() -> None:
    text = 'module "a" {\n  source = "x.test/m"\n}\n'
    (call,) = parse_calls(text)
    assert pin_file_sources(text.encode(), [(call, "x.test/n"), (call, "x.test/n")]).after.decode() == text.replace(
        'm"', 'n"'
    )


def test_module_in_test_file_is_pinned() -> None:
    text = 'run "a" {\n  module {\n    source = "x.test/m"\n  }\n}\n'
    assert pin(text, {"a": "x.test/n"}, "a.tftest.hcl", test=True).after.decode() == text.replace('m"', 'n"')


def test_secrets_are_redacted_in_preview_but_not_in_file() -> None:
    text = SECRET + 'module "a" {\n  source = "x.test/m"\n  version = var.v\n}\nmodule "v" {\n  source = var.s\n}\n'
    result = pin(text, {"a": "x.test/n"})
    assert b"s3cret" in result.after
    redacted = text.replace("ada:s3cret@", "(secret)@")
    assert (result.redacted_before.decode(), result.redacted_after.decode()) == (redacted, redacted.replace('m"', 'n"'))
    plain = 'module "a" {\n  source = "x.test/m"\n}\n'
    result = pin(plain, {"a": "x.test/n"})
    assert (result.redacted_before, result.redacted_after) == (result.before, result.after)


@table(
    "content",
    [
        b'module "a" {\n  source = "x.test/o"\n}\n',
        b'\nmodule "a" {\n  source = "x.test/m"\n}\n',
        b"module",
        b"\xff",
    ],
)
def test_file_changed_since_listing_is_rejected(content: bytes) -> None:
    (call,) = parse_calls('module "a" {\n  source = "x.test/m"\n}\n')
    with pytest.raises(FileChangedError, match=r"main\.tf"):
        pin_file_sources(content, [(call, "x.test/n")])


def test_only_a_replaced_version_tag_becomes_a_comment() -> None:
    text = 'module "a" {\n  source = "x.test/m?ref=v1.0"\n}\nmodule "b" {\n  source = "x.test/m?ref=b" # v0.9\n}\n'
    result = pin(text, {"a": "x.test/m?ref=a", "b": "x.test/m?ref=b"})
    assert result.after.decode() == text.replace('v1.0"', 'a" # v1.0')
    assert result.redacted_after == result.after


def test_json_file_gets_no_comment() -> None:
    text = '{"module": {"a": {"source": "x.test/m?ref=v1.0"}}}\n'
    assert pin(text, {"a": "x.test/m?ref=a"}, "main.tf.json").after.decode() == text.replace("v1.0", "a")
