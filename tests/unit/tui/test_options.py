"""Parsing and validation of audit options."""

from __future__ import annotations

from pathlib import Path

import pytest

from lockwarden.core.audit.options import AuditOptions, build_raw_options, parse_audit_options, parse_platform_choice
from lockwarden.core.audit.scheduler import DEFAULT_JOBS, PlatformChoice
from lockwarden.core.values.errors import InputError, InvalidPlatformError
from lockwarden.core.values.platforms import Platform

HERE = Platform("freebsd", "amd64")
LINUX = Platform("linux", "amd64")
DARWIN = Platform("darwin", "arm64")


def options(tmp_path: Path, **said: object) -> AuditOptions:
    return parse_audit_options(build_raw_options(said), directory=tmp_path, current=HERE)


def test_without_options_the_configuration_names_the_sources_and_the_platforms_choose_themselves(
    tmp_path: Path,
) -> None:
    parsed = options(tmp_path)
    assert parsed.sources == ()
    assert parsed.platforms == PlatformChoice(requested=frozenset({HERE}), explain=True)
    assert parsed.jobs == DEFAULT_JOBS
    assert (parsed.offline, parsed.use_cache, parsed.fresh) == (False, True, False)


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        (("auto",), PlatformChoice(requested=frozenset({HERE}), explain=True)),
        (("linux_amd64",), PlatformChoice(requested=frozenset({LINUX}))),
        (("linux_amd64", "darwin_arm64"), PlatformChoice(requested=frozenset({LINUX, DARWIN}))),
        (("all",), PlatformChoice(requested=frozenset({HERE}), all_platforms=True)),
        (("all", "linux_amd64"), PlatformChoice(requested=frozenset({LINUX}), all_platforms=True)),
        (("auto", "linux_amd64"), PlatformChoice(requested=frozenset({HERE, LINUX}), explain=True)),
    ],
)
def test_platforms_that_are_named_are_exactly_those(values: tuple[str, ...], expected: PlatformChoice) -> None:
    assert parse_platform_choice(values, current=HERE) == expected


@pytest.mark.parametrize("value", ["linux", "linux_amd64_v8", "linux_amd64,darwin_arm64", "linux amd64", ""])
def test_what_is_no_platform_is_refused_with_an_example(value: str) -> None:
    with pytest.raises(InvalidPlatformError, match="--platform") as caught:
        options(Path(), platform=(value,))
    assert "linux_amd64" in caught.value.hint


def test_a_source_is_asked_once_and_in_the_order_given(tmp_path: Path) -> None:
    parsed = options(tmp_path, source=("https://mirror.example.test/", "direct", "https://mirror.example.test/"))
    assert [spec.location for spec in parsed.sources] == ["https://mirror.example.test/", "direct"]


@pytest.mark.parametrize("source", ["no-such-folder", "ftp://mirror.example.test/", "http://mirror.example.test/", ""])
def test_what_is_no_source_is_refused_with_a_hint(tmp_path: Path, source: str) -> None:
    with pytest.raises(InputError) as caught:
        options(tmp_path, source=(source,))
    assert caught.value.hint


def test_plain_http_is_for_the_hosts_that_were_named(tmp_path: Path) -> None:
    parsed = options(tmp_path, source=("http://mirror.example.test/",), insecure_http=("Mirror.Example.test",))
    assert parsed.insecure_hosts == {"mirror.example.test"}
    assert parsed.sources[0].location == "http://mirror.example.test/"


@pytest.mark.parametrize("host", ["[2001:db8::1]", "[2001:DB8:0::1]:8080"])
def test_plain_http_may_be_for_an_ipv6_address(tmp_path: Path, host: str) -> None:
    parsed = options(tmp_path, source=("http://[2001:db8::1]:8080/",), insecure_http=(host,))
    assert parsed.sources[0].location == "http://[2001:db8::1]:8080/"
    with pytest.raises(InputError, match="plain HTTP"):
        options(tmp_path, source=("http://[2001:db8::2]:8080/",), insecure_http=(host,))


def test_token_servers_are_those_that_were_named(tmp_path: Path) -> None:
    hosts = ("Auth.Example.test", "auth.example.test:443", "localhost:5001", "[::1]:5001", "xn--bcher-kva.test")
    parsed = options(tmp_path, token_host=hosts)
    assert parsed.token_hosts == {"auth.example.test", "localhost:5001", "[::1]:5001", "xn--bcher-kva.test"}
    assert options(tmp_path).token_hosts == set()


@pytest.mark.parametrize("host", ["http://mirror.example.test", "a b", "", "::1", "user:pw@mirror.example.test"])
@pytest.mark.parametrize("option", ["insecure_http", "token_host"])
def test_what_is_no_host_is_refused_with_an_example(tmp_path: Path, option: str, host: str) -> None:
    with pytest.raises(InputError, match=f"--{option.replace('_', '-')}") as caught:
        options(tmp_path, **{option: (host,)})
    assert ".example.test" in caught.value.hint


@pytest.mark.parametrize("jobs", [0, -1, 65])
def test_a_number_of_jobs_out_of_range_is_refused(tmp_path: Path, jobs: int) -> None:
    with pytest.raises(InputError, match="1 to 64"):
        options(tmp_path, jobs=jobs)


def test_the_cache_can_be_left_alone_and_its_knowledge_ignored(tmp_path: Path) -> None:
    parsed = options(tmp_path, no_cache=True, fresh=True, offline=True, jobs=3)
    assert (parsed.use_cache, parsed.fresh, parsed.offline, parsed.jobs) == (False, True, True, 3)


@pytest.mark.parametrize("seconds", [0, -1, 86_401])
def test_a_time_out_of_range_is_refused(tmp_path: Path, seconds: int) -> None:
    with pytest.raises(InputError, match="1 to 86400") as caught:
        options(tmp_path, timeout=seconds)
    assert caught.value.hint == "omit `--timeout` to use the default of 600 seconds"


def test_a_release_has_ten_minutes_unless_another_time_is_said(tmp_path: Path) -> None:
    assert options(tmp_path).timeout == 600.0
    assert options(tmp_path, timeout=90).timeout == 90.0
