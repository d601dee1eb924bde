"""Helpers for inspecting origin registry results."""

from builders.registry_runs import DARWIN, LINUX, WINDOWS, Registry
from contract.sources.registry.conftest import ADDRESS

from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem import Problem
from lockwarden.demo.packages import DemoPackage

HOST = ADDRESS.split("/")[0]
ALL_PLATFORMS = (LINUX, DARWIN, WINDOWS)
PLANTED = Hash(f"zh:{'de' * 32}")


def index_problems(result: SourceResult) -> dict[str, Problem]:
    return {problem.code: problem for problem in result.problems}


def get_verdict(registry: Registry, hash_: Hash, *platforms: Platform) -> Verdict:
    audit = registry.audit(ADDRESS, platforms=platforms or (LINUX,))
    return evaluate_locked_hash(hash_, Evidence(audit, frozenset(platforms))).verdict


def list_requested_files(registry: Registry) -> list[str]:
    return sorted(request.path.rpartition("/")[2] for request in registry.server.journal.requests)


def get_zh(package: DemoPackage) -> Hash:
    return Hash(package.zh)
