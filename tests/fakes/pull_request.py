"""A sample pull request with the main kinds of lock file change, plus its audits and policy."""

import dataclasses
from functools import cache
from typing import Any

from builders.reading import parse
from msgspec.structs import replace

from fakes.audit_runner import LINUX, PreparedAudit, app_of
from fakes.lock_files import HEADER, HOST, MADE_UP, World, block, signed
from fakes.releases import FINGERPRINT, Release, audit, h1, key, origin, release
from fakes.store import MemoryStore
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.tui.app import LockwardenApp

BASE = "origin/main"
NAMESAKE = "0B5E7C9F1A3D52846E7F90A1B2C3D4E5F6071829"
"""Fingerprint of a key that has the same user ID as the pinned key."""
FORMER = "77D1C0FFEE4433221100AABBCCDDEEFF00112233"
BUILDS = "3E6D9A0B1C2D3E4F5061728394A5B6C7D8E9F0A1"
AMD, ARM, WINDOWS = "linux_amd64", "darwin_arm64", "windows_amd64"
TOOLS = "registry.example.test"
POLICY = f"""\
# Who may sign what this repository installs.
signing_key "{FINGERPRINT}" {{
  owner     = "Example Releases"
  providers = ["{HOST}/acme/*"]
}}
""".encode()

KILN = release(f"{HOST}/acme/kiln", "2.2.0")
KILN_UP = release(f"{HOST}/acme/kiln", "2.3.0", signing=key(NAMESAKE))
GAUGE = release(f"{HOST}/acme/gauge", "0.3.7")
SIGNAL = release(f"{TOOLS}/tools/signal", "1.3.2", signing=key(FORMER, "Builds, first key <builds@example.test>"))
SIGNAL_UP = release(f"{TOOLS}/tools/signal", "1.4.0", signing=key(BUILDS, "Builds <builds@example.test>"))
LENS = release(f"{TOOLS}/too1s/lens", "0.1.0", signing=key(BUILDS, "Builds <builds@example.test>"))
ANVIL = release(f"{TOOLS}/tools/anvil", "4.0.0", platforms=(AMD, ARM), signing=SIGNAL_UP.key)
NULL = release(f"{HOST}/acme/null", "3.2.1")
LANTERN = release(f"{HOST}/acme/lantern", "5.1.0")
UNPUBLISHED_H1 = h1("a package that nobody released")


@cache
def changed() -> World:
    """Return the changed file: an untrusted key, a hash swap, a new signer, a typosquat and an existing finding."""
    text = HEADER + "".join(
        (
            block(str(LENS.address), "0.1.0", [*signed(LENS), LENS.h1(AMD)]),
            block(str(ANVIL.address), "4.0.0", [*signed(ANVIL), ANVIL.h1(AMD), MADE_UP]),
            block(str(SIGNAL.address), "1.4.0", [*signed(SIGNAL_UP), SIGNAL_UP.h1(AMD)], constraints=">= 1.3.0"),
            block(str(GAUGE.address), "0.3.7", [*signed(GAUGE), UNPUBLISHED_H1]),
            block(str(KILN.address), "2.3.0", [*signed(KILN_UP), KILN_UP.h1(AMD)]),
            block(str(NULL.address), "3.2.1", [*signed(NULL), NULL.h1(AMD)]),
        )
    )
    gauge_hashed = [AMD, ARM, WINDOWS, "linux_arm64", "darwin_amd64"]
    audits = (
        audit(LENS, origin(LENS, downloaded=[AMD])),
        audit(ANVIL, origin(ANVIL, downloaded=[AMD, ARM])),
        audit(SIGNAL_UP, origin(SIGNAL_UP, downloaded=[AMD])),
        audit(GAUGE, origin(GAUGE, downloaded=gauge_hashed)),
        audit(KILN_UP, origin(KILN_UP, downloaded=[AMD])),
        audit(NULL, origin(NULL, downloaded=[AMD])),
    )
    return World(text.encode(), audits)


@cache
def base() -> LockFile:
    """Return the lock file at the base revision."""
    text = HEADER + "".join(
        (
            block(str(ANVIL.address), "4.0.0", [*signed(ANVIL), ANVIL.h1(AMD), MADE_UP]),
            block(str(SIGNAL.address), "1.3.2", [*signed(SIGNAL), SIGNAL.h1(AMD)], constraints=">= 1.3.0"),
            block(str(GAUGE.address), "0.3.7", [*signed(GAUGE), GAUGE.h1(AMD)]),
            block(str(KILN.address), "2.2.0", [*signed(KILN), KILN.h1(AMD)]),
            block(str(LANTERN.address), "5.1.0", [*signed(LANTERN)]),
            block(str(NULL.address), "3.2.1", [*signed(NULL), NULL.h1(AMD)]),
        )
    )
    return parse(text.encode(), path="infra/prod/.terraform.lock.hcl")


@cache
def earlier() -> tuple[Audit, ...]:
    """Return audits of the versions that the change replaces."""
    return (audit(SIGNAL, origin(SIGNAL)), audit(KILN, origin(KILN)))


def build_change_store(**changes: Any) -> MemoryStore:
    """Return an in-memory store with the policy and the base revision."""
    return dataclasses.replace(MemoryStore(policy=POLICY, bases={BASE: base(), "empty": None}), **changes)


def change_app(store: MemoryStore | None = None, *, against: str = BASE, **kwargs: Any) -> LockwardenApp:
    """Build an app that reviews the change."""
    runner = kwargs.pop("audit", None) or PreparedAudit(changed().audits, earlier=earlier())
    return app_of(changed(), audit=runner, keeper=store or build_change_store(), base=against, **kwargs)


def build_change_review(store: MemoryStore | None = None, *, against: str = BASE) -> Review:
    """Return the fully audited review of the change."""
    lock_file = changed().lock_file()
    context = (store or build_change_store()).load_context(lock_file, base=against).with_audits(earlier())
    review = Review.start(lock_file, settings=ClientSettings(), platforms={LINUX}, context=context)
    for result in changed().audits:
        review = review.with_audit(result)
    return review


def record(provider: Release, *hashes: Hash, until: str = "2026-12-31") -> bytes:
    """Return an approvals file with one approval for the hashes."""
    listed = ", ".join(f'"{hash_.text}"' for hash_ in hashes)
    return f"""\
approval "{provider.address}" {{
  version = "{provider.version}"
  hashes  = [{listed}]
  verdict = "unexplained"
  by      = "Ada Example <ada@example.test>"
  at      = "2026-05-20T10:00:00Z"
  reason  = "built by us"
  until   = "{until}"
}}
""".encode()


def keyless(original: Audit) -> Audit:
    """Return the audit without its keys, signatures and observations."""
    source_answers = tuple(
        replace(result, keys=(), signatures=(), observations=()) if result.outcome is Outcome.ANSWERED else result
        for result in original.source_answers
    )
    return replace(original, source_answers=source_answers)
