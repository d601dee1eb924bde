"""Parsing and validation of audit options."""

from pathlib import Path

import pytest

from lockwarden.core.audit.release_scope.release_plans import DEFAULT_JOBS, PlatformChoice
from lockwarden.core.audit.settings.options import (
    AuditOptions,
    build_raw_options,
    parse_audit_options,
    parse_platform_choice,
)
from lockwarden.core.system.budget import AuditLimits
from lockwarden.core.values.errors import InputError, InvalidPlatformError
from lockwarden.core.values.platforms import Platform

CURRENT = Platform("freebsd", "amd64")
LINUX = Platform("linux", "amd64")
DARWIN = Platform("darwin", "arm64")


def options(tmp_path: Path, **raw: object) -> AuditOptions:
    return parse_audit_options(build_raw_options(raw), directory=tmp_path, current=CURRENT)


def test_defaults(
    tmp_path: Path,
) -> None:
    parsed = options(tmp_path)
    assert parsed.sources == ()
    assert parsed.platforms == PlatformChoice(requested=frozenset({CURRENT}), explain=True)
    assert parsed.jobs == DEFAULT_JOBS
    assert (parsed.offline, parsed.use_cache, parsed.fresh) == (False, True, False)


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        (("auto",), PlatformChoice(requested=frozenset({CURRENT}), explain=True)),
        (("linux_amd64",), PlatformChoice(requested=frozenset({LINUX}))),
        (("linux_amd64", "darwin_arm64"), PlatformChoice(requested=frozenset({LINUX, DARWIN}))),
        (("all",), PlatformChoice(requested=frozenset({CURRENT}), all_platforms=True)),
        (("all", "linux_amd64"), PlatformChoice(requested=frozenset({LINUX}), all_platforms=True)),
        (("auto", "linux_amd64"), PlatformChoice(requested=frozenset({CURRENT, LINUX}), explain=True)),
    ],
)
def test_parse_platform_choice(values: tuple[str, ...], expected: PlatformChoice) -> None:
    assert parse_platform_choice(values, current=CURRENT) == expected


@pytest.mark.parametrize("value", ["linux", "linux_amd64_v8", "linux_amd64,darwin", "linux amd64", ""])
def test_invalid_platform_is_rejected_with_example(value: str) -> None:
    with pytest.raises(InvalidPlatformError, match="--platform") as caught:
        options(Path(), platform=(value,))
    assert "linux_amd64" in caught.value.hint


def test_sources_are_deduplicated_in_order(tmp_path: Path) -> None:
    parsed = options(tmp_path, source=("https://mirror.example.test/", "direct", "https://mirror.example.test/"))
    assert [spec.location for spec in parsed.sources] == ["https://mirror.example.test/", "direct"]


@pytest.mark.parametrize("source", ["no-such-folder", "ftp://mirror.example.test/", "http://mirror.example.test/", ""])
def test_invalid_source_is_rejected_with_hint(tmp_path: Path, source: str) -> None:
    with pytest.raises(InputError) as caught:
        options(tmp_path, source=(source,))
    assert caught.value.hint


def test_insecure_http_allows_listed_host(tmp_path: Path) -> None:
    parsed = options(tmp_path, source=("http://mirror.example.test/",), insecure_http=("Mirror.Example.test",))
    assert parsed.insecure_hosts == {"mirror.example.test"}
    assert parsed.sources[0].location == "http://mirror.example.test/"


@pytest.mark.parametrize("host", ["[2001:db8::1]", "[2001:DB8:0::1]:8080"])
def test_insecure_http_accepts_ipv6_address(tmp_path: Path, host: str) -> None:
    parsed = options(tmp_path, source=("http://[2001:db8::1]:8080/",), insecure_http=(host,))
    assert parsed.sources[0].location == "http://[2001:db8::1]:8080/"
    with pytest.raises(InputError, match="plain HTTP"):
        options(tmp_path, source=("http://[2001:db8::2]:8080/",), insecure_http=(host,))


def test_token_hosts_are_normalized(tmp_path: Path) -> None:
    hosts = ("Auth.Example.test", "auth.example.test:443", "localhost:5001", "[::1]:5001", "xn--bcher-kva.test")
    parsed = options(tmp_path, token_host=hosts)
    assert parsed.token_hosts == {"auth.example.test", "localhost:5001", "[::1]:5001", "xn--bcher-kva.test"}
    assert options(tmp_path).token_hosts == set()


@pytest.mark.parametrize("host", ["http://mirror.example.test", "a b", "", "::1", "user:pw@mirror.example.test"])
@pytest.mark.parametrize("option", ["insecure_http", "token_host"])
def test_invalid_host_is_rejected_with_example(tmp_path: Path, option: str, host: str) -> None:
    with pytest.raises(InputError, match=f"--{option.replace('_', '-')}") as caught:
        options(tmp_path, **{option: (host,)})
    assert ".example.test" in caught.value.hint


@pytest.mark.parametrize("jobs", [0, -1, 65])
def test_jobs_out_of_range_is_rejected(tmp_path: Path, jobs: int) -> None:
    with pytest.raises(InputError, match="1 to 64"):
        options(tmp_path, jobs=jobs)


def test_cache_offline_and_jobs_options(tmp_path: Path) -> None:
    parsed = options(tmp_path, no_cache=True, fresh=True, offline=True, jobs=3)
    assert (parsed.use_cache, parsed.fresh, parsed.offline, parsed.jobs) == (False, True, True, 3)


@pytest.mark.parametrize("seconds", [0, -1, 86_401])
def test_timeout_out_of_range_is_rejected(tmp_path: Path, seconds: int) -> None:
    with pytest.raises(InputError, match="1 to 86400") as caught:
        options(tmp_path, timeout=seconds)
    assert caught.value.hint == "omit `--timeout` to use the default of 600 seconds per package"


def test_timeout_defaults_to_ten_minutes(tmp_path: Path) -> None:
    assert options(tmp_path).limits == AuditLimits(seconds=600, package_seconds=600)
    assert options(tmp_path, timeout=90).limits == AuditLimits(seconds=90, package_seconds=0)
