"""The repository in which a reader follows a task page from top to bottom.

It has two roots, `envs/dev` and `envs/prod`, and no lock file at its top. Both roots have committed acme/widget 3.2.0.
"""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

from builders.document_signing import ed25519
from end_to_end.doc_examples import commit_all

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.releases import Release
from lockwarden.demo.scenario import DemoScenario, get_h1_hashes, signed_hashes

_ROOTS: Final = ("envs/dev", "envs/prod")
_DOCUMENTED_FINGERPRINT: Final = "C3010297A52F3340212B303603A2F049C1D1F562"
_KEY_ID_DIGITS: Final = 16
_CONFIGURATION: Final = """\
terraform {{
  required_providers {{
    widget = {{ source = "acme/widget", version = "{version}" }}
  }}
}}
"""


def _write_constraint(root: Path, release: Release) -> None:
    (root / "versions.tf").write_text(_CONFIGURATION.format(version=release.version), encoding="utf-8")


def _write_lock_file(root: Path, release: Release, *platforms: str) -> None:
    hashes = (*signed_hashes(release), *get_h1_hashes(release.packages, *(platforms or release.packages)))
    entry = LockEntry(address=release.address, version=release.version, constraints=release.version, hashes=hashes)
    (root / NAME).write_text(render_demo_lock_file([entry]), encoding="utf-8")


def _raise_constraints(top: Path, widget: DemoScenario) -> None:
    for root in _ROOTS:
        _write_constraint(top / root, widget.release)


def _upgrade(top: Path, widget: DemoScenario) -> None:
    _raise_constraints(top, widget)
    for root in _ROOTS:
        _write_lock_file(top / root, widget.release)


def _commit_upgrade(top: Path, widget: DemoScenario) -> None:
    _upgrade(top, widget)
    commit_all(top)


def _neglect_lock_files(top: Path, widget: DemoScenario) -> None:
    """One lock file is outdated, and the other was created on a Mac."""
    assert widget.previous is not None
    _write_constraint(top / "envs/dev", widget.release)
    _write_lock_file(top / "envs/prod", widget.previous, "darwin_arm64")
    commit_all(top)


def _use_terraform(top: Path, widget: DemoScenario) -> None:
    _upgrade(top, widget)
    for root in _ROOTS:
        path = top / root / NAME
        text = path.read_text(encoding="utf-8").replace("registry.opentofu.org", "registry.terraform.io")
        path.write_text(text.replace("tofu init", "terraform init"), encoding="utf-8")
    commit_all(top)


WALKTHROUGHS: Final[Mapping[str, Callable[[Path, DemoScenario], None]]] = {
    "adopt.md": _neglect_lock_files,
    "air-gap.md": _commit_upgrade,
    "fix.md": _raise_constraints,
    "keys.md": _commit_upgrade,
    "mirrors.md": _commit_upgrade,
    "opentofu.md": _use_terraform,
    "requirements.md": _raise_constraints,
    "review.md": _upgrade,
}
"""The pages whose commands run in order, each with what the reader has done before the first command."""


def _find_widget(demo: DemoWorld) -> DemoScenario:
    (widget,) = (scenario for scenario in demo.scenarios if scenario.address.endswith("/acme/widget"))
    return widget


def create_walkthrough_repository(top: Path, demo: DemoWorld, page: str) -> Path:
    widget = _find_widget(demo)
    assert widget.previous is not None
    for root in _ROOTS:
        (top / root).mkdir(parents=True)
        _write_constraint(top / root, widget.previous)
        _write_lock_file(top / root, widget.previous)
    commit_all(top)
    WALKTHROUGHS[page](top, widget)
    return top


def create_signing_home(home: Path) -> Path:
    """Create a home directory with the SSH key and the list of signers that docs/air-gap.md uses."""
    signer, key = ed25519(), home / ".ssh" / "id_ed25519"
    key.parent.mkdir(parents=True)
    key.write_bytes(signer.private)
    key.chmod(0o600)
    key.with_suffix(".pub").write_text(f"{signer.public}\n", encoding="utf-8")
    line = f'alice@example.test namespaces="evidence@lockwarden" {signer.public}\n'
    (home / "signers").write_text(line, encoding="utf-8")
    return home


def substitute_documented_key(printed: str, demo: DemoWorld) -> str:
    """Replace the demo's signing key, which is generated for each test run, with the one that the pages show."""
    (key,) = _find_widget(demo).release.offered
    for actual, documented in zip(_spell(key.fingerprint), _spell(_DOCUMENTED_FINGERPRINT), strict=True):
        printed = printed.replace(actual, documented)
    return printed


def _spell(fingerprint: str) -> tuple[str, ...]:
    """Return the fingerprint in full, in groups of four digits and as a key ID."""
    return fingerprint, " ".join(textwrap.wrap(fingerprint, 4)), fingerprint[-_KEY_ID_DIGITS:]
