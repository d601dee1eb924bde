"""All fuzz targets, keyed by their directory name in `fuzz/corpus.txt`."""

from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from types import MappingProxyType
from typing import Final

from servers.packed import contents

from fuzzing.cli_configurations import cli_config, docker_file
from fuzzing.configurations import configuration
from fuzzing.go_builds import go_build_info
from fuzzing.lock_files import lock_file
from fuzzing.oci_responses import oci_headers, oci_json
from fuzzing.openpgp import openpgp_armor, openpgp_packets
from fuzzing.packages import image_layer, zip_archive
from fuzzing.policy_files import approvals, policy
from fuzzing.registry_responses import mirror_json, registry_json, sums
from fuzzing.urls import url

Target = Callable[[bytes], None]

CORPUS: Final = Path(__file__).parents[2] / "fuzz" / "corpus.txt"

# For each new parser of untrusted input, add a target here and small inputs to the corpus.
TARGETS: Final[Mapping[str, Target]] = MappingProxyType(
    {
        "lock_file": lock_file,
        "configuration": configuration,
        "cli_config": cli_config,
        "docker_file": docker_file,
        "policy": policy,
        "approvals": approvals,
        "sums": sums,
        "registry_json": registry_json,
        "mirror_json": mirror_json,
        "oci_json": oci_json,
        "oci_headers": oci_headers,
        "zip_archive": zip_archive,
        "image_layer": image_layer,
        "go_build_info": go_build_info,
        "openpgp_packets": openpgp_packets,
        "openpgp_armor": openpgp_armor,
        "url": url,
    }
)


@cache
def load_corpus() -> Mapping[str, Mapping[str, bytes]]:
    """Return the corpus inputs by target and name."""
    inputs: dict[str, dict[str, bytes]] = {}
    for path, content in contents(CORPUS).items():
        target, _, name = path.partition("/")
        inputs.setdefault(target, {})[name] = content
    return inputs
