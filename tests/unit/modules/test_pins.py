"""Rewriting module sources in a configuration file to pin them."""

from __future__ import annotations

import pytest
from builders.tables import table

from lockwarden.core.modules.model.calls import CallsFile, extract_module_calls
from lockwarden.core.modules.model.listing import ListedCall
from lockwarden.core.modules.model.pins import PinnedFile, pin_file_sources
from lockwarden.core.tfconfig.editing import parse_body
from lockwarden.core.values.errors import FileChangedError

SECRET = 'module "s" {\n  source = "https://ada:s3cret@example.test/v.zip"\n}\n'


def listed(text: str, name: str = "main.tf", *, test: bool = False) -> list[ListedCall]:
    body = parse_body(text, in_json=name.endswith(".json"))
    calls = extract_module_calls([CallsFile(path=name, file=f"/x/{name}", body=body, test=test)])
    return [
        ListedCall(key=call.name, call=call, classification=call.classify("registry.opentofu.org")) for call in calls
    ]


def pinned(text: str, sources: dict[str, str], name: str = "main.tf", *, test: bool = False) -> PinnedFile:
    calls = listed(text, name, test=test)
    return pin_file_sources(text.encode(), [(call, sources[call.key]) for call in calls if call.key in sources])


def test_two_modules_of_one_source_are_pinned_each_at_its_place() -> None:
    text = 'module "a" {\n  source = "x.test/m"\n}\nmodule "b" {\n  source = "x.test/m"\n}\n'
    single = pinned(text, {"b": "x.test/n"})
    assert single.after.decode() == 'x.test/n"'.join(text.rsplit('x.test/m"', 1))
    assert (single.path, single.file, single.calls) == ("main.tf", "/x/main.tf", ("b",))
    both = pinned(text, {"a": "x.test/n", "b": "x.test/n"})
    assert both.after.decode() == text.replace("/m", "/n")


def test_a_call_that_is_reached_by_two_ways_is_pinned_once() -> None:
    text = 'module "a" {\n  source = "x.test/m"\n}\n'
    (call,) = listed(text)
    assert pin_file_sources(text.encode(), [(call, "x.test/n"), (call, "x.test/n")]).after.decode() == text.replace(
        'm"', 'n"'
    )


def test_the_module_of_a_test_is_pinned() -> None:
    text = 'run "a" {\n  module {\n    source = "x.test/m"\n  }\n}\n'
    assert pinned(text, {"a": "x.test/n"}, "a.tftest.hcl", test=True).after.decode() == text.replace('m"', 'n"')


def test_people_are_shown_no_secret_of_any_source_and_the_file_keeps_it() -> None:
    text = SECRET + 'module "a" {\n  source = "x.test/m"\n  version = var.v\n}\nmodule "v" {\n  source = var.s\n}\n'
    result = pinned(text, {"a": "x.test/n"})
    assert b"s3cret" in result.after
    redacted = text.replace("ada:s3cret@", "(secret)@")
    assert (result.redacted_before.decode(), result.redacted_after.decode()) == (redacted, redacted.replace('m"', 'n"'))
    plain = 'module "a" {\n  source = "x.test/m"\n}\n'
    result = pinned(plain, {"a": "x.test/n"})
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
def test_a_file_that_is_another_by_now_is_refused(content: bytes) -> None:
    (call,) = listed('module "a" {\n  source = "x.test/m"\n}\n')
    with pytest.raises(FileChangedError, match=r"main\.tf"):
        pin_file_sources(content, [(call, "x.test/n")])
