"""Determine the registry hosts that a configuration names indirectly."""

from collections.abc import Iterable, Mapping
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.parsing.syntax import Body, Table, Text, Value
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import InvalidAddressError

GENERIC_HOST: Final = "localterraform.com"
"""In provider and module addresses, this stands for the host of the root's `cloud` block or `remote` backend."""
_DEFAULT_BACKEND_HOST: Final = "app.terraform.io"


class RemoteBackend(Struct, frozen=True, kw_only=True):
    """A `cloud` block or a `remote` backend."""

    is_cloud: bool
    hostname: str
    """Empty if the block has none."""

    def get_host(self, environ: Mapping[str, str]) -> str:
        """Return the host in a form that `Hostname.parse` accepts, or an empty string if it is invalid."""
        from_environment = environ.get("TF_CLOUD_HOSTNAME") if self.is_cloud else None
        return _normalize(self.hostname or from_environment or _DEFAULT_BACKEND_HOST)


def find_remote_backend(settings: Iterable[Body]) -> RemoteBackend | None:
    """Read the bodies of a module's `terraform` blocks. The last backend wins, so overrides must come last."""
    backend = None
    for body in settings:
        for block in body.get_blocks("cloud", "backend"):
            backend = _build_backend("".join(block.labels) or block.type, block.body.get_values("hostname"))
        # In JSON, these blocks are parsed as objects.
        objects = [("cloud", value) for value in body.get_values("cloud")]
        objects += (entry for value in body.get_values("backend") for entry in _list_entries(value))
        for kind, value in objects:
            backend = _build_backend(kind, [member for key, member in _list_entries(value) if key == "hostname"])
    return backend


def _list_entries(value: Value) -> list[tuple[str, Value]]:
    return [(key or "", member) for key, member in value.entries] if isinstance(value, Table) else []


def _build_backend(kind: str, hostnames: Iterable[Value]) -> RemoteBackend | None:
    hostname = next(iter(hostnames), Text(""))
    if kind not in {"cloud", "remote"} or not isinstance(hostname, Text):
        return None
    return RemoteBackend(is_cloud=kind == "cloud", hostname=hostname.value)


def is_on_generic_host(source: str) -> bool:
    return source.lower().startswith(f"{GENERIC_HOST}/")


def read_default_registry(environ: Mapping[str, str]) -> str:
    """Return the host that the user set for Terragrunt's `tfr:///` sources, or an empty string."""
    return _normalize(environ.get("TG_TF_DEFAULT_REGISTRY_HOST", ""))


def _normalize(hostname: str) -> str:
    try:
        return Hostname.parse(hostname).display
    except InvalidAddressError:
        return ""
