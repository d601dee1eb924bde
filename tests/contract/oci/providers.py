"""Helpers for auditing a valid provider in a scripted registry."""

from typing import Any

from builders.mirrors import LINUX, h1, zh
from contract.oci.harness import OciHarness
from contract.oci.kinds import MemoryRepository
from servers.https import Respond

from lockwarden.core.authentication.evidence.source_answers import SourceResult

NAME = "mirror/plain"
TAG = f"/v2/{NAME}/manifests/1.2.3"


def make_provider_repo() -> MemoryRepository:
    repo = MemoryRepository()
    repo.provider()
    return repo


def codes(result: SourceResult) -> list[str]:
    return [problem.code for problem in result.problems]


def is_hashed(result: SourceResult) -> bool:
    package = result.package(LINUX)
    return package is not None and package.hashes == frozenset({zh(LINUX), h1(LINUX)})


def serve_and_query(harness: OciHarness, respond: Respond, **options: Any) -> SourceResult:
    harness.server.serve(respond)
    return harness.query(**options)
