"""Write and commit the roots in which the documentation's examples run."""

from pathlib import Path
from typing import Final

from fakes.git_commands import git

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.releases import Release
from lockwarden.demo.scenario import DemoScenario, get_h1_hashes, signed_hashes

_CONFIGURATION: Final = """\
terraform {{
  required_providers {{
    {name} = {{ source = "{source}", version = "{version}" }}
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
    source = release.address.removeprefix("registry.opentofu.org/")
    text = _CONFIGURATION.format(name=name, source=source, version=constraint or release.version)
    (root / "versions.tf").write_text(text, encoding="utf-8")


def write_lock_file(root: Path, release: Release, *platforms: str) -> None:
    hashes = (*signed_hashes(release), *get_h1_hashes(release.packages, *(platforms or release.packages)))
    entry = LockEntry(address=release.address, version=release.version, constraints=release.version, hashes=hashes)
    (root / NAME).write_text(render_demo_lock_file([entry]), encoding="utf-8")


def add_root(root: Path, release: Release, constraint: str = "") -> None:
    write_constraint(root, release, constraint)
    write_lock_file(root, release)


def add_demo_root(root: Path, demo: DemoWorld, provider: str) -> None:
    """Add a root with the demo's own entry, including any planted hash."""
    scenario = find_scenario(demo, provider)
    write_constraint(root, scenario.release)
    (root / NAME).write_text(render_demo_lock_file([scenario.lock]), encoding="utf-8")


def add_root_with_hashes(root: Path, release: Release, hashes: tuple[str, ...]) -> None:
    entry = LockEntry(address=release.address, version=release.version, constraints=release.version, hashes=hashes)
    write_constraint(root, release)
    (root / NAME).write_text(render_demo_lock_file([entry]), encoding="utf-8")


def find_releases(demo: DemoWorld, provider: str) -> tuple[Release, Release]:
    scenario = find_scenario(demo, provider)
    assert scenario.previous is not None
    return scenario.previous, scenario.release


def pin_keys(top: Path, release: Release) -> None:
    """Pin every key that the registry offers for the release."""
    pins = (f'signing_key "{key.fingerprint}" {{\n  providers = ["{release.address}"]\n}}\n' for key in release.offered)
    (top / ".lockwarden.hcl").write_text("".join(pins), encoding="utf-8")


def commit(top: Path, subject: str) -> None:
    git(top, "add", ".")
    git(top, "-c", "user.name=A", "-c", "user.email=a@example.test", "commit", "-m", subject)


def mark_conflict(path: Path, ours: str, theirs: str) -> None:
    path.write_text(f"<<<<<<< HEAD\n{ours}=======\n{theirs}>>>>>>> main\n", encoding="utf-8")


def write_conflict(root: Path, ours: Release, theirs: Release) -> None:
    sides = []
    for release in (ours, theirs):
        write_lock_file(root, release)
        sides.append((root / NAME).read_text(encoding="utf-8"))
    mark_conflict(root / NAME, *sides)
