"""Merge two CycloneDX SBOMs: sbom.py REQUIREMENTS.json ENVIRONMENT.json > SBOM.json

The requirements provide package digests. The installed environment provides licences and dependencies.
A package that appears in only one of them is an error.
"""

import json
import sys
from pathlib import Path
from typing import Any


def merge_sboms(requirements: dict[str, Any], environment: dict[str, Any]) -> dict[str, Any]:
    """Add the digests from the requirements to the environment's SBOM.

    Raises ValueError if they list different packages.
    """
    digests = {_get_key(component): component.get("externalReferences", []) for component in requirements["components"]}
    installed = {_get_key(component) for component in environment["components"]}
    # A package can be pinned to another version for another platform.
    installed_names = {name for name, _ in installed}
    missing = {(name, version) for name, version in digests if name not in installed_names}
    if differing := missing | (installed - set(digests)):
        raise ValueError(f"packages in only one SBOM: {', '.join(sorted(map('=='.join, differing)))}")
    for component in environment["components"]:
        component["externalReferences"] = digests[_get_key(component)]
    return environment


def _get_key(component: dict[str, Any]) -> tuple[str, str]:
    return component["name"].lower().replace("_", "-").replace(".", "-"), component["version"]


if __name__ == "__main__":
    sboms = [json.loads(Path(name).read_text(encoding="utf-8")) for name in sys.argv[1:3]]
    json.dump(merge_sboms(*sboms), sys.stdout, indent=2)
    sys.stdout.write("\n")
