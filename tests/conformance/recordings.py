"""Load the recorded results of Terraform and OpenTofu. `README.md` lists the commands that were run."""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from types import MappingProxyType
from typing import Any, Final

from servers.golden import WORLD

from lockwarden.core.values.clients import Client, ClientSettings

DIRECTORY: Final = Path(__file__).parent
CASES: Final[Mapping[str, Any]] = json.loads((WORLD / "cases.json").read_bytes())
"""The package hashes, signing keys and mirror listings of each case."""
OPENTOFU_REGISTRY: Final = "registry.opentofu.org"
"""OpenTofu's default registry, whose reported hashes it trusts."""
_RECORDED: Final[Mapping[Client, Mapping[str, Any]]] = {
    client: json.loads((DIRECTORY / f"recorded_{client}.json").read_bytes()) for client in Client
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """The outcome of one client run."""

    succeeded: bool
    hashes: tuple[str, ...]
    """The locked hashes after the run, in file order."""
    summary: str
    """The authentication result, normalized across clients. Empty if none was printed."""
    key_id: str
    crashed: bool
    changed: bool
    """Whether the lock file was rewritten. Only recorded if it already existed."""
    ran: bool | None = None
    """Whether the installed provider passed the runtime check, or None if it was not started."""

    @classmethod
    def parse(cls, recorded: Mapping[str, Any]) -> Result:
        """Parse a recorded result, mapping Terraform's "self-signed" to OpenTofu's "signed"."""
        summary = recorded.get("summary") or ""
        return cls(
            succeeded=recorded["exit"] == 0,
            hashes=tuple(recorded.get("hashes") or ()),
            summary="signed" if summary == "self-signed" else summary,
            key_id=recorded.get("key_id", ""),
            crashed=bool(recorded.get("crash")),
            changed=bool(recorded.get("lock_changed")),
            ran=recorded["runtime"] == "accepted" if "runtime" in recorded else None,
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class Run:
    """A recorded client run."""

    client: Client
    case: str
    name: str
    """The host or provider, optionally followed by a command or environment variable."""
    result: Result

    def __str__(self) -> str:
        return f"{self.client}, {self.case}, {self.name}"

    @property
    def target(self) -> str:
        """The host or provider."""
        return self.name.split()[0]

    @property
    def settings(self) -> ClientSettings:
        """The client settings, including the environment variables in the run's name."""
        assignments = (token.partition("=") for token in self.name.split()[1:] if "=" in token)
        environ = {variable: value for variable, _, value in assignments}
        return ClientSettings.from_environment(environ, client=self.client)


@cache
def load_runs(area: str) -> tuple[Run, ...]:
    """Load an area keyed by case, then name. The grid is keyed by lock file, then source."""
    return tuple(
        Run(client=client, case=case, name=name, result=Result.parse(result))
        for client, recorded in _RECORDED.items()
        for case, results in recorded[area].items()
        for name, result in results.items()
    )


def load_single_runs(area: str) -> tuple[Run, ...]:
    """Load an area with one result per case."""
    return tuple(
        Run(client=client, case=case, name="", result=Result.parse(result))
        for client, recorded in _RECORDED.items()
        for case, result in recorded[area].items()
    )


def load_relock_runs() -> tuple[Run, ...]:
    """Load the runs on existing lock files. The case names the lock file."""
    return tuple(
        Run(client=client, case=case, name=f"{provider} {command}", result=Result.parse(result))
        for client, recorded in _RECORDED.items()
        for case, providers in recorded["relock"].items()
        for provider, commands in providers.items()
        for command, result in commands.items()
    )


def get_hash_labels(case: str) -> Mapping[str, str]:
    """Map a case's correct hashes to labels such as `linux_amd64 zh`.

    `h1` is the hash of the unpacked directory. If the archive's differs, it is labelled `linux_amd64 archive h1`.
    """
    labels: dict[str, str] = {}
    for platform, hashes in CASES["registry"][case]["facts"].items():
        labels[hashes["h1_archive"]] = f"{platform} archive h1"
        labels[hashes["h1_directory"]] = f"{platform} h1"
        labels[hashes["zh"]] = f"{platform} zh"
    return MappingProxyType(labels)
