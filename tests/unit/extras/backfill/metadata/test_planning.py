"""Backfill planning, journals and fill selection, without I/O."""

import hashlib
from typing import Any

import msgspec
import pytest
from builders.registry_metadata import HOST, SAMPLE, SAMPLE_H1, Registry, target
from builders.tables import table

from lockwarden.core.extras.backfill.metadata.apply import plan_fills
from lockwarden.core.extras.backfill.metadata.journal_lines import (
    JournalLine,
    State,
    encode_journal_line,
    merge_journals,
    read_journal,
    strip_partial_line,
)
from lockwarden.core.extras.backfill.metadata.model import (
    EMPTY_DIGEST,
    EMPTY_H1,
    ProviderMetadata,
    compute_package_key,
    read_metadata,
)
from lockwarden.core.extras.backfill.metadata.plan import Planner, Shard, extract_url_host, parse_shard
from lockwarden.core.values.errors import InputError, MetadataError

OTHER_H1 = "h1:AvKi3v2bzP/EAVIqUjdefk7Xk7/ET/2OQ9Jvg+ZLs0Q="


def make_metadata(*targets: Any) -> ProviderMetadata:
    registry = Registry(list(targets))
    return read_metadata(registry.file(targets[0].namespace, targets[0].name), "x")


def make_line(url: str, shasum: str = "a" * 64, state: State = State.DONE, **fields: Any) -> JournalLine:
    values = {"zh": shasum, "size": 10, "h1_archive": SAMPLE_H1, "h1_dir": SAMPLE_H1} if state is State.DONE else {}
    return JournalLine(
        key=compute_package_key(url, shasum), url=url, zh_expected=shasum, state=state, **{**values, **fields}
    )


def make_target_line(package: Any, state: State = State.DONE, **fields: Any) -> JournalLine:
    return make_line(package.download_url, package.digest, state, **fields)


def make_planner(**options: Any) -> Planner:
    return Planner(options.pop("journal", {}), **options)


def list_filenames(builder: Planner) -> list[str]:
    return [package.url.rpartition("/")[2] for package in builder.plan().packages]


def test_plan_is_round_robin_with_newest_and_largest_first() -> None:
    builder = make_planner()
    big = [target("big", version, size=900, h1=None) for version in ("1.10.0", "1.9.0", "1.9.0-rc1")]
    builder.add("acme/big", make_metadata(*big))
    builder.add("acme/odd", make_metadata(target("odd", "1.0.0"), target("odd", "what")))
    builder.add(
        "acme/two", make_metadata(target("two", platform="linux_amd64"), target("two", platform="darwin_arm64", size=5))
    )
    order = list_filenames(builder)
    assert order[0] == "terraform-provider-big_1.10.0_linux_amd64.zip"
    assert {name.split("_")[0] for name in order[:3]} == {
        f"terraform-provider-{name}" for name in ("big", "odd", "two")
    }
    assert order.index("terraform-provider-odd_1.0.0_linux_amd64.zip") < order.index(
        "terraform-provider-odd_what_linux_amd64.zip"
    )
    assert [name for name in order if "big" in name] == [package.filename for package in big]
    plan = builder.plan()
    assert plan.known_bytes == 3 * 900 + 5
    # The sizes of the acme/odd packages are unknown and are estimated as the mean of the others.
    assert plan.estimated_bytes == 3 * 900 + 2 * 5 + 2 * (2710 // 5)
    assert plan.hosts == {HOST: 7}
    assert make_planner().plan().estimated_bytes == 0


def test_plan_merges_duplicates_and_skips_settled_targets() -> None:
    original, duplicate = target("w"), target("w", namespace="hashicorp", url=target("w").download_url)
    half = target("h", size=7)
    states = {state: target(f"s{index}") for index, state in enumerate(State)}
    journal = {
        journal_line.key: journal_line
        for journal_line in (make_target_line(package, state) for state, package in states.items())
    }
    builder = make_planner(journal=journal, reopened=[State.MISSING])
    builder.add("acme/w", make_metadata(original, target("w", "0.9.0", h1=SAMPLE_H1, size=1)))
    builder.add("hashicorp/w", make_metadata(duplicate))
    builder.add("acme/h", make_metadata(half))
    for state in states.values():
        builder.add(f"acme/{state.name}", make_metadata(state))
    plan = builder.plan()
    by_name = {package.url.split("/")[4]: package for package in plan.packages}
    pending = {states[state].name for state in (State.FAILED, State.THROTTLED, State.MISSING)}
    assert set(by_name) == {"w", "h"} | pending
    assert [subject.provider for subject in by_name["w"].subjects] == ["acme/w", "hashicorp/w"]
    assert by_name["h"].claims == (("", 7),)
    assert plan.settled == {str(state): 1 for state in State if state.is_final and state is not State.MISSING}
    counts = plan.counts
    assert (counts.files, counts.targets, counts.filled, counts.half_filled) == (12, 13, 1, 1)
    assert (counts.filled_versions, counts.partial_versions, counts.unfilled_versions) == (1, 1, 11)


def test_skipped_targets_are_counted_by_reason() -> None:
    builder = make_planner(allowed_hosts={HOST})
    targets = [
        target("a", "1.0.0", shasum="odd"),
        target("a", "1.1.0", shasum=EMPTY_DIGEST),
        target("a", "1.2.0", url="http://dl.example.test/a.zip"),
        target("a", "1.3.0", url="https://[broken/a.zip"),
        target("a", "1.4.0", url="https:///a.zip"),
        target("a", "1.5.0", host="elsewhere.example.test"),
        target("a", "1.6.0", url="https://DL.example.test:443/a.zip"),
    ]
    builder.add("acme/a", make_metadata(*targets))
    plan = builder.plan()
    assert sorted(plan.skipped.values()) == [1, 2, 3]
    assert [package.url for package in plan.packages] == [targets[-1].download_url]
    assert extract_url_host("https://[broken") == ""


def test_shards_partition_the_packages() -> None:
    targets = [target(f"p{index}") for index in range(40)]
    urls: list[str] = []
    for number in (1, 2, 3):
        builder = make_planner(shard=Shard(number, 3))
        for entry in targets:
            builder.add(f"acme/{entry.name}", make_metadata(entry))
        plan = builder.plan()
        assert len(plan.packages) + plan.in_other_shards == 40
        assert len(plan.packages) > 4
        urls += [package.url for package in plan.packages]
    assert sorted(urls) == sorted(entry.download_url for entry in targets)


@table("text", ["", "1", "0/2", "3/2", "1/", "/2", "a/b", "1/999999", "１/2"])
def test_invalid_shard_is_rejected(text: str) -> None:
    with pytest.raises(InputError, match="--shard"):
        parse_shard(text)


def test_parse_shard() -> None:
    assert parse_shard("2/16") == Shard(2, 16)


def test_journal_ignores_partial_last_line_but_rejects_corruption() -> None:
    first, second = make_line("https://a/1"), make_line("https://a/2", state=State.MISSING, reason="404")
    data = encode_journal_line(first) + encode_journal_line(second)
    assert read_journal(data, "j") == (first, second)
    assert read_journal(data[:-1], "j") == (first,)
    assert read_journal(data + b'{"key"', "j") == (first, second)
    assert strip_partial_line(b"torn") == b""
    assert read_journal(b"", "j") == ()
    for broken in (b"{}\n", b"\xff\n", b"\n"):
        with pytest.raises(MetadataError, match="j:3: corrupt"):
            read_journal(data + broken + data, "j")


@table(
    ("wrong", "expected"),
    [
        ({"key": "0" * 64}, "`key` does not match"),
        ({"zh": "b" * 64}, "package checksum is invalid"),
        ({"size": 0}, "size or h1"),
        ({"h1_archive": ""}, "size or h1"),
        ({"h1_archive": "zh:" + "a" * 64}, "size or h1"),
        ({"h1_archive": EMPTY_H1}, "empty"),
    ],
)
def test_inconsistent_journal_line_is_rejected(wrong: dict[str, Any], expected: str) -> None:
    corrupt = msgspec.structs.replace(make_line("https://a/1"), **wrong)
    with pytest.raises(MetadataError, match=expected):
        read_journal(encode_journal_line(corrupt), "j")
    empty = make_line("https://a/1", EMPTY_DIGEST)
    assert "package checksum is invalid" in empty.validation_error


def test_states_that_are_retried_or_need_attention() -> None:
    assert {state for state in State if not state.is_final} == {State.FAILED, State.THROTTLED}
    assert {state for state in State if state.needs_attention} == {State.CONFLICT, State.CHANGED, State.CORRUPT}


def test_journal_merge_prefers_done_then_latest_line() -> None:
    url = "https://a/1"
    done, repeated = make_line(url, finished="1"), make_line(url, finished="2", worker="w")
    failed, missing = make_line(url, state=State.FAILED), make_line(url, state=State.MISSING)
    assert merge_journals({"a": [failed], "b": [missing]})[done.key] is missing
    assert merge_journals({"a": [missing], "b": [failed]})[done.key] is failed
    assert merge_journals({"a": [failed, done], "b": [missing]})[done.key] is done
    assert merge_journals({"a": [done], "b": [repeated]})[done.key] is done
    other = make_line(url, h1_archive=OTHER_H1, worker="w7", finished="3")
    with pytest.raises(MetadataError, match=r"a and b .* https://a/1") as caught:
        merge_journals({"a": [done], "b": [other]})
    assert f"{OTHER_H1} and 10 bytes from worker w7, 3" in caught.value.message
    # Packages with the same checksum must have the same h1, even at different URLs.
    other_url = make_line("https://b/1", h1_archive=OTHER_H1)
    assert other_url.zh == done.zh
    with pytest.raises(MetadataError, match="https://a/1 and https://b/1"):
        merge_journals({"a": [failed, done], "b": [other_url]})
    assert len(merge_journals({"a": [done], "b": [make_line("https://b/1")]})) == 2


def test_journal_fills_only_targets_with_matching_url_and_digest() -> None:
    targets = [
        target("w", "1.0.0", "darwin_arm64"),
        target("w", "1.0.0", "linux_amd64"),
        target("w", "0.9.0", "linux_amd64", h1=None, size=None),
        target("w", "0.8.0", "linux_amd64", h1=OTHER_H1),
        target("w", "0.7.0", "linux_amd64", size=99),
        target("w", "0.6.0", "linux_amd64", size=10),
        target("w", "0.5.0", "linux_amd64", h1=OTHER_H1, size=12),
        target("w", "0.4.0", "linux_amd64"),
    ]
    lines = [make_target_line(package) for package in targets[1:7]] + [make_target_line(targets[7], State.CHANGED)]
    journal = {journal_line.key: journal_line for journal_line in lines}
    plan = plan_fills(make_metadata(*targets), journal)
    assert [(fill.version, fill.target) for fill in plan.fills] == [(0, 1), (1, 0), (4, 0)]
    assert [(conflict.version, conflict.existing, conflict.computed) for conflict in plan.conflicts] == [
        ("0.8.0", OTHER_H1, SAMPLE_H1),
        ("0.7.0", "99 bytes", "10 bytes"),
    ]
    whole = plan_fills(make_metadata(*targets), journal, whole_versions=True)
    assert [fill.version for fill in whole.fills] == [1, 4]
    assert whole.withheld == 1
    # If the registry has since changed a target's digest, the journal line no longer applies.
    targets[1].members = {"terraform-provider-w_v1.0.0": b"other"}
    assert [(fill.version, fill.target) for fill in plan_fills(make_metadata(*targets), journal).fills] == [
        (1, 0),
        (4, 0),
    ]


def test_package_key_hashes_url_and_digest() -> None:
    package = read_metadata(SAMPLE.encode(), "x").listed_versions[0].packages[1]
    assert package.key == hashlib.sha256(f"{package.download_url}\n{package.shasum}".encode()).hexdigest()
    assert package.platform == "linux_amd64"
