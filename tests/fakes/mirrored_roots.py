"""Mirrors with several platforms, and a large repository in which one mirrored package differs."""

from msgspec.structs import replace

from fakes.audit_runner import PreparedAudit
from fakes.lock_files import HOST
from fakes.many_files import files_app, join_entries
from fakes.releases import MIRROR, Release, absent, audit, computed, facts, origin, release
from fakes.repositories import AMD, ARM, entry, lock_path
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceRef, SourceResult
from lockwarden.tui.app import LockwardenApp

BOTH = (AMD, ARM)
_NAMES = ("cloudflare/cloudflare", "datadog/datadog", "launchdarkly/launchdarkly")


def serve(item: Release, platforms=BOTH, *, rebuilt=(), source: SourceRef = MIRROR) -> SourceResult:
    """Return a mirror that lists every platform, and from which `platforms` were downloaded."""
    observations, packages = [], []
    for platform in platforms:
        build = "own" if platform in rebuilt else ""
        observations += computed(item, platform, source, build=build)
        packages.append(facts(item, platform, build=build))
    answer = SourceResult(source=source, outcome=Outcome.ANSWERED, platforms=frozenset(item.platforms))
    return replace(answer, observations=tuple(observations), packages=tuple(packages))


def beside_origin(item: Release, *mirrors: SourceResult) -> Audit:
    return audit(item, origin(item, downloaded=BOTH), *mirrors)


def build_mirrored_app() -> LockwardenApp:
    """60 roots lock 40 releases. The mirror lacks the first release, and has another Mac package for the last."""
    honest = [release(f"{HOST}/{name}", f"3.{minor}.0", platforms=BOTH) for minor in range(13) for name in _NAMES]
    last = release(f"{HOST}/zscaler/zpa", "4.0.9", platforms=BOTH)
    audits = (
        beside_origin(honest[0], absent(MIRROR)),
        *(beside_origin(item, serve(item)) for item in honest[1:]),
        beside_origin(last, serve(last, rebuilt=[ARM])),
    )
    locked = [*honest, *honest[:20], last]
    files = {lock_path(f"live/{number:02}"): join_entries(entry(item)) for number, item in enumerate(locked)}
    return files_app(files, audit=PreparedAudit(audits))


def render_approval(item: Release, platform: str) -> bytes:
    """Approve the build that `serve` has for a rebuilt platform."""
    return f"""approval "{item.address}" {{
  version  = "{item.version}"
  hashes   = ["{item.h1(platform, build="own")}", "{item.zh(platform, build="own")}"]
  verdict  = "different"
  by       = "Ada <ada@example.test>"
  at       = "2026-05-01T00:00:00Z"
  reason   = "own build"
  platform = "{platform}"
}}
""".encode()
