"""Terraform and OpenTofu can lock providers from a registry generated from backfilled metadata."""

import json
from collections.abc import Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from builders.registry_metadata import Registry, load_journal_by_url, target
from end_to_end.support.registries.registry_runs import registry_run
from servers.authority import Authority
from servers.terraform import Workspace, require_terraform

from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.world import Response

REGISTRY = "registry.example.test"
PLATFORMS = ("darwin_arm64", "linux_amd64")


class GeneratedRegistry:
    """Serves the registry protocol from a metadata file, as the registry's generator would."""

    def __init__(self, registry: Registry, maker: KeyMaker) -> None:
        self.registry = registry
        self.key = maker.make("Acme Releases", created=datetime(2026, 1, 1, tzinfo=UTC), algorithm="rsa3072")
        lines = "".join(f"{entry.digest}  {entry.filename}\n" for entry in registry.targets)
        self.sums = lines.encode()
        self.signature = maker.sign(self.key, self.sums, at=datetime(2026, 1, 2, tzinfo=UTC))
        self.versions: list[dict[str, Any]] = []

    def read(self, path: Path) -> None:
        self.versions = json.loads(path.read_bytes())["versions"]

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host != REGISTRY:
            if path.endswith("SHA256SUMS"):
                return Response(body=self.sums)
            return (
                Response(body=self.signature) if path.endswith(".sig") else self.registry.respond(host, path, headers)
            )
        if path == "/.well-known/terraform.json":
            return Response.from_json({"providers.v1": "/v1/providers/"})
        (version,) = self.versions
        targets = version["targets"]
        if path.endswith("/versions"):
            platforms = [{"os": entry["os"], "arch": entry["arch"]} for entry in targets]
            listed = {"version": version["version"], "protocols": version["protocols"], "platforms": platforms}
            return Response.from_json({"versions": [listed]})
        os, arch = path.split("/")[-2:]
        (requested,) = (entry for entry in targets if (entry["os"], entry["arch"]) == (os, arch))
        document = {name: version[name] for name in ("protocols", "shasums_url", "shasums_signature_url")}
        document |= {name: requested[name] for name in ("os", "arch", "filename", "download_url", "shasum")}
        document["signing_keys"] = {"gpg_public_keys": [{"ascii_armor": self.key.armor, "key_id": self.key.key_id}]}
        document["packages"] = {
            f"{entry['os']}_{entry['arch']}": {
                "hashes": [f"zh:{entry['shasum']}", entry["h1"]],
                "package_size": entry["size"],
            }
            for entry in targets
        }
        return Response.from_json(document)


@pytest.mark.parametrize("client", ["terraform", "tofu"])
def test_client_locks_backfilled_hashes(authority: Authority, tmp_path: Path, key_maker: KeyMaker, client: str) -> None:
    require_terraform(client)
    plain = target("widget", "1.0.0", "darwin_arm64")
    with_dirs = target("widget", "1.0.0", "linux_amd64", folders=("docs/",))
    generated = GeneratedRegistry(Registry([plain, with_dirs]), key_maker)
    with registry_run(tmp_path, authority) as run:
        run.serve(generated.registry, generated.respond)
        run.backfill(expected=0)
        generated.read(run.folder / "providers/a/acme/widget.json")
        environment = run.lockwarden.environment
        required = {f"{REGISTRY}/acme/widget": "1.0.0"}
        workspace = Workspace.make(tmp_path / "work", environment, required, client=client)
        workspace.run("providers", "lock", *(f"-platform={platform}" for platform in PLATFORMS))
        locked = set(workspace.locked_hashes)
        lines = load_journal_by_url(run.journal)
        record = lines[with_dirs.download_url]
        # Both clients record the h1 of the unpacked package, which differs from the archive's h1 only if the archive
        # has directory entries. OpenTofu may also record the archive h1 that the registry reports.
        unpacked = {f"zh:{plain.digest}", f"zh:{with_dirs.digest}", plain.expected_h1, record["h1_dir"]}
        assert unpacked <= locked <= unpacked | ({with_dirs.expected_h1} if client == "tofu" else set())
        assert record["h1_archive"] == with_dirs.expected_h1 != record["h1_dir"]
        (version,) = generated.versions
        assert [entry["h1"] for entry in version["targets"]] == [plain.expected_h1, with_dirs.expected_h1]
