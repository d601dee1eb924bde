"""Write the roots in which the documentation's examples run."""

from pathlib import Path
from typing import Final

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.releases import Release
from lockwarden.demo.scenario import DemoScenario, get_h1_hashes, signed_hashes

_CONFIGURATION: Final = """\
terraform {{
  required_providers {{
    {name} = {{ source = "acme/{name}", version = "{version}" }}
  }}
}}
"""


def find_scenario(demo: DemoWorld, provider: str) -> DemoScenario:
    (scenario,) = (scenario for scenario in demo.scenarios if scenario.address.endswith(f"/{provider}"))
    return scenario


def write_constraint(root: Path, release: Release, constraint: str = "") -> None:
    """Require the release's provider. Without `constraint`, require exactly that release."""
    name = release.address.rpartition("/")[2]
    root.mkdir(parents=True, exist_ok=True)
    text = _CONFIGURATION.format(name=name, version=constraint or release.version)
    (root / "versions.tf").write_text(text, encoding="utf-8")


def write_lock_file(root: Path, release: Release, *platforms: str) -> None:
    hashes = (*signed_hashes(release), *get_h1_hashes(release.packages, *(platforms or release.packages)))
    entry = LockEntry(address=release.address, version=release.version, constraints=release.version, hashes=hashes)
    (root / NAME).write_text(render_demo_lock_file([entry]), encoding="utf-8")
