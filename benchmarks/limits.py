"""Measure `check` on oversized and malicious input: `python -m benchmarks.limits [SCENARIO...]`.

Each scenario runs one command against a server on loopback. Memory is the peak of the largest process.
"""

import gzip
import hashlib
import io
import json
import sys
import tempfile
import zipfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from benchmarks.hostile_server import HostileRegistry, build_slow_body, serve_hostile_registry
from benchmarks.processes import LOCKWARDEN, RunError, Usage, create_environment, run
from benchmarks.roots import LOCK_FILE
from benchmarks.slow_keys import build_slow_key
from lockwarden.demo.keys import KeyMaker

MIB: Final = 1024 * 1024
_SIGNED: Final = datetime(2026, 1, 2, tzinfo=UTC)
_FORMATS: Final = ("json", "sarif", "junit", "markdown", "github", "gitlab", "text")
_EXIT_CODES: Final = frozenset({0, 1, 2, 3})
_MAX_SECONDS: Final = 120
_MAX_SECONDS_BY_SCENARIO: Final = {"dripping-package": 600}
"""A download waits five minutes for its first MiB, because a scanner may hold it back. Its own limit is 600 seconds."""


@dataclass(kw_only=True)
class Setup:
    """The directory, registry and keys of one scenario."""

    directory: Path
    registry: HostileRegistry
    maker: KeyMaker

    def write_lock_file(self, *names: str, hashes: Sequence[str] = (f"zh:{'0' * 64}",)) -> None:
        """Write a lock file that holds these providers."""
        lines = "".join(f'    "{hash_}",\n' for hash_ in hashes)
        entries = (
            f'provider "{self.registry.host}/acme/{name}" {{\n  version = "1.0.0"\n  hashes = [\n{lines}  ]\n}}\n'
            for name in names
        )
        (self.directory / LOCK_FILE).write_text("\n".join(entries), encoding="ascii")

    def add_signed_release(self, name: str, sums: bytes) -> None:
        """Add a release with one platform and a signed checksum file."""
        key = self.maker.make(f"Key of {name}", created=datetime(2026, 1, 1, tzinfo=UTC), algorithm="rsa3072")
        document = {
            "shasums_url": self.registry.add_response(f"/{name}/SHA256SUMS", sums),
            "shasums_signature_url": self.registry.add_response(f"/{name}/sig", self.maker.sign(key, sums, at=_SIGNED)),
            "download_url": f"/{name}/nothing.zip",
            "signing_keys": {"gpg_public_keys": [{"ascii_armor": key.armor}]},
        }
        self.registry.add_release(name, "1.0.0", 1, lambda _: document)


Scenario = Callable[[Setup], tuple[str, ...]]
"""Prepares a scenario and returns extra arguments for `lockwarden check`."""


def _build_checksums(name: str, count: int) -> bytes:
    package = f"terraform-provider-{name}_1.0.0"
    return "".join(f"{number:064x}  {package}_os{number}_arch.zip\n" for number in range(count)).encode("ascii")


def _prepare_one_long_list(setup: Setup) -> tuple[str, ...]:
    setup.add_signed_release("one", _build_checksums("one", 14 * MIB // 110))
    setup.write_lock_file("one")
    return ()


def _prepare_four_long_lists(setup: Setup) -> tuple[str, ...]:
    names = ("one", "two", "three", "four")
    for name in names:
        setup.add_signed_release(name, _build_checksums(name, 14 * MIB // 110))
    setup.write_lock_file(*names)
    return ()


def _prepare_lists_at_the_limit(setup: Setup) -> tuple[str, ...]:
    names = tuple(f"p{number}" for number in range(30))
    for name in names:
        setup.add_signed_release(name, _build_checksums(name, 2_000))
    setup.write_lock_file(*names)
    return ()


def _prepare_many_lists_of_one_release(setup: Setup) -> tuple[str, ...]:
    """Give each platform its own checksum file and 10,000 reported hashes."""
    setup.write_lock_file("many")

    def metadata(number: int) -> dict[str, object]:
        sums = _build_checksums(f"many{number}", 2_000)
        flat = [f"h1:{number}x{count}" for count in range(10_000)]
        return {
            "shasums_url": setup.registry.add_response(f"/sums{number}", sums),
            "shasums_signature_url": setup.registry.add_response("/sig", b"\x88"),
            "signing_keys": {"gpg_public_keys": []},
            "hashes": flat,
        }

    setup.registry.add_release("many", "1.0.0", 200, metadata)
    return ("--platform", "all")


def _prepare_slow_keys(setup: Setup) -> tuple[str, ...]:
    """Serve 64 distinct slow keys in each of 65 responses."""
    setup.write_lock_file("slow")

    def metadata(number: int) -> dict[str, object]:
        blocks = [build_slow_key(number * 64 + count, user_ids=4) for count in range(64)]
        return {
            "shasums_url": setup.registry.add_response(f"/sums{number}", _build_checksums(f"slow{number}", 1)),
            "shasums_signature_url": setup.registry.add_response("/sig", b"\x88"),
            "signing_keys": {"gpg_public_keys": [{"ascii_armor": block} for block in blocks]},
        }

    setup.registry.add_release("slow", "1.0.0", 65, metadata)
    return ("--platform", "all")


def _prepare_slow_download(setup: Setup) -> tuple[str, ...]:
    _prepare_package(setup, build_slow_body(5.0, 10_000_000), digest="0" * 64, length="10000000")
    return ()


def _prepare_gzip_bomb(setup: Setup) -> tuple[str, ...]:
    raw = io.BytesIO()
    with gzip.GzipFile(fileobj=raw, mode="wb") as packed:
        for _ in range(1024):
            packed.write(bytes(MIB))
    _prepare_package(setup, raw.getvalue(), digest="0" * 64, encoding="gzip")
    return ()


def _prepare_zip_bomb(setup: Setup) -> tuple[str, ...]:
    raw = io.BytesIO()
    with zipfile.ZipFile(raw, "w", zipfile.ZIP_DEFLATED) as packed, packed.open("bomb", "w", force_zip64=True) as file:
        for _ in range(1024):
            file.write(bytes(MIB))
    body = raw.getvalue()
    _prepare_package(setup, body, digest=hashlib.sha256(body).hexdigest())  # a matching digest gets it unpacked
    return ()


def _prepare_package(setup: Setup, body: object, *, digest: str, length: str = "", encoding: str = "") -> None:
    headers = {"Content-Encoding": encoding} if encoding else {"Content-Length": length} if length else {}
    url = setup.registry.add_response("/package.zip", body, **headers)
    setup.write_lock_file("one", hashes=(f"zh:{digest}", f"h1:{'A' * 43}="))
    sums = f"{digest}  terraform-provider-one_1.0.0_os0_arch.zip\n".encode("ascii")
    setup.add_signed_release("one", sums)
    path = "/v1/providers/acme/one/1.0.0/download/os0/arch"
    response = setup.registry.responses[path][1]
    if not isinstance(response, bytes):
        raise RunError("expected a JSON response")
    overrides = {"download_url": url, "shasum": digest, "filename": "terraform-provider-one_1.0.0_os0_arch.zip"}
    setup.registry.add_response(path, json.loads(response) | overrides)


def _prepare_many_approvals(setup: Setup) -> tuple[str, ...]:
    hashes = tuple(f"zh:{number:064x}" for number in range(10_000))
    setup.add_signed_release("one", _build_checksums("one", 1))
    setup.write_lock_file("one", hashes=hashes)
    directory = setup.directory / ".lockwarden"
    directory.mkdir()
    record = (
        'approval "{host}/acme/one" {{\n  version = "1.0.0"\n  hashes = ["zh:{number:064x}"]\n'
        '  verdict = "disowned"\n  by = "Ada <ada@example.test>"\n'
        '  at = "2026-01-02T03:04:05Z"\n  reason = "mine"\n}}\n'
    )
    text = "\n".join(record.format(host=setup.registry.host, number=number) for number in range(6_000))
    (directory / "approvals.hcl").write_text(text, encoding="ascii")
    return ()


def _prepare_large_version_list(setup: Setup) -> tuple[str, ...]:
    setup.registry.add_response(
        "/v1/providers/acme/one/versions", b'{"versions":[' + b"{}," * (8 * MIB // 3 - 20) + b"{}]}"
    )
    setup.write_lock_file("one")
    return ()


def _prepare_large_lock_file(setup: Setup) -> tuple[str, ...]:
    """Write a lock file near the size limit, with about 400,000 hashes."""
    setup.write_lock_file("one", hashes=tuple(f"zh:{number:064x}" for number in range(32 * MIB // 80)))
    return ("--offline",)


def _prepare_blank_lines(setup: Setup) -> tuple[str, ...]:
    (setup.directory / LOCK_FILE).write_bytes(b"\n" * 32 * MIB)
    return ("--offline",)


def _prepare_many_hashes(setup: Setup) -> tuple[str, ...]:
    setup.write_lock_file("one", hashes=tuple(f"zh:{number:064x}" for number in range(40_000)))
    return ("--offline",)


def _prepare_many_providers(setup: Setup) -> tuple[str, ...]:
    setup.write_lock_file(*(f"p{number}" for number in range(20_000)))
    return ("--offline",)


def _prepare_large_policy(setup: Setup) -> tuple[str, ...]:
    rule = 'signing_key "{number:040X}" {{\n  owner = "x"\n  providers = ["*/*/*"]\n}}\n'
    rules = "".join(rule.format(number=number) for number in range(MIB // 105))
    (setup.directory / ".lockwarden.hcl").write_text(rules, encoding="ascii")
    setup.write_lock_file("one", hashes=tuple(f"zh:{number:064x}" for number in range(1_000)))
    return ("--offline",)


SCENARIOS: Final[dict[str, tuple[str, Scenario]]] = {
    "long-list": ("a SHA256SUMS of 14 MiB", _prepare_one_long_list),
    "four-long-lists": ("four checksum files of 14 MiB", _prepare_four_long_lists),
    "lists-at-the-limit": ("thirty releases with 2,000 signed lines each", _prepare_lists_at_the_limit),
    "many-lists": ("200 platforms with 10,000 reported hashes each", _prepare_many_lists_of_one_release),
    "slow-keys": ("64 keys that are slow to import", _prepare_slow_keys),
    "dripping-package": ("a download of one byte every five seconds", _prepare_slow_download),
    "gzip-bomb": ("a package of 1 MiB of gzip, 1 GiB unpacked", _prepare_gzip_bomb),
    "zip-bomb": ("a package of 1 MiB with a member of 1 GiB", _prepare_zip_bomb),
    "many-approvals": ("10,000 hashes and 6,000 approvals", _prepare_many_approvals),
    "many-values": ("an 8 MiB version list", _prepare_large_version_list),
    "large-lock-file": ("a 32 MiB lock file (rejected)", _prepare_large_lock_file),
    "blank-lines": ("a lock file of 32 MiB of blank lines (rejected)", _prepare_blank_lines),
    "many-hashes": ("40,000 locked hashes", _prepare_many_hashes),
    "many-providers": ("a lock file of 20,000 providers", _prepare_many_providers),
    "large-policy": ("a policy of 1 MiB", _prepare_large_policy),
}


def measure(name: str) -> tuple[Usage, int, int]:
    """Run a scenario. Return its usage, and the sizes of the largest report and the cache in bytes."""
    _, scenario = SCENARIOS[name]
    with tempfile.TemporaryDirectory(prefix="lockwarden-limits-") as temporary, KeyMaker() as maker:
        root = Path(temporary)
        directory = root / "work"
        directory.mkdir()
        with serve_hostile_registry(root) as registry:
            arguments = scenario(Setup(directory=directory, registry=registry, maker=maker))
            home = root / "home"
            environ = create_environment(home) | {"SSL_CERT_FILE": str(registry.ca_file)}
            reports = [
                argument for format_name in _FORMATS for argument in ("--report", f"{format_name}:{root / format_name}")
            ]
            command = [LOCKWARDEN, "check", "--verbose", *arguments, *reports, "."]
            usage = run(command, directory=directory, environ=environ, expected=_EXIT_CODES)
        sizes = [path.stat().st_size for format_name in _FORMATS if (path := root / format_name).exists()]
        cache_size = sum(path.stat().st_size for path in (home / "cache").rglob("*") if path.is_file())
        return usage, max(sizes, default=0), cache_size


def main(names: Sequence[str]) -> int:
    """Print a table of results. Return 1 if a scenario failed or exceeded a limit."""
    if unknown := set(names) - set(SCENARIOS):
        sys.stderr.write(f"unknown scenario {min(unknown)}. Choose from {', '.join(SCENARIOS)}\n")
        return 2
    exit_code = 0
    sys.stdout.write(
        "| scenario | seconds | CPU s | peak MB | report MB | cache MB |\n| --- | --- | --- | --- | --- | --- |\n"
    )
    for name in names or SCENARIOS:
        try:
            usage, report, cache_size = measure(name)
        except RunError as error:
            sys.stderr.write(f"{name}: {error}\n")
            exit_code = 1
            continue
        peak = usage.peak_bytes / 1e6
        is_too_slow = usage.seconds > _MAX_SECONDS_BY_SCENARIO.get(name, _MAX_SECONDS)
        exit_code = max(exit_code, int(is_too_slow or peak > 400 or report > 50e6))
        figures = (f"{usage.seconds:.0f}", f"{usage.cpu_seconds:.0f}", f"{peak:.0f}", f"{report / 1e6:.1f}")
        _print_row(SCENARIOS[name][0], *figures, f"{cache_size / 1e6:.1f}")
    return exit_code


def _print_row(*cells: str) -> None:
    sys.stdout.write(f"| {' | '.join(cells)} |\n")
    sys.stdout.flush()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
