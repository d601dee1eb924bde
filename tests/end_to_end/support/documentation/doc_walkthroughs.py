"""The repository in which a reader follows a task page from top to bottom.

It has two roots, `envs/dev` and `envs/prod`, and no lock file at its top. Both roots have committed acme/widget 3.2.0.
"""

import textwrap
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Final

from builders.document_signing import ed25519
from end_to_end.support.documentation.doc_examples import commit_all
from end_to_end.support.documentation.example_roots import find_scenario, write_constraint, write_lock_file
from end_to_end.support.documentation.rule_walkthroughs import RULE_WALKTHROUGHS

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME
from lockwarden.demo.scenario import DemoScenario

_ROOTS: Final = ("envs/dev", "envs/prod")
_DOCUMENTED_FINGERPRINT: Final = "C3010297A52F3340212B303603A2F049C1D1F562"
_DOCUMENTED_LEAKED_FINGERPRINT: Final = "7E1B5C40A9D3F2866B0E4D1795C8A3F0D24E6B71"
_KEY_ID_DIGITS: Final = 16


def _raise_constraints(top: Path, widget: DemoScenario) -> None:
    for root in _ROOTS:
        write_constraint(top / root, widget.release)


def _upgrade(top: Path, widget: DemoScenario) -> None:
    _raise_constraints(top, widget)
    for root in _ROOTS:
        write_lock_file(top / root, widget.release)


def _commit_upgrade(top: Path, widget: DemoScenario) -> None:
    _upgrade(top, widget)
    commit_all(top)


def _propose_upgrade(top: Path, widget: DemoScenario) -> None:
    _upgrade(top, widget)
    commit_all(top, topic_branch="upgrade")


def _neglect_lock_files(top: Path, widget: DemoScenario) -> None:
    """One lock file is outdated, and the other was created on a Mac."""
    assert widget.previous is not None
    write_constraint(top / "envs/dev", widget.release)
    write_lock_file(top / "envs/prod", widget.previous, "darwin_arm64")
    commit_all(top)


def _use_terraform(top: Path, widget: DemoScenario) -> None:
    _upgrade(top, widget)
    for root in _ROOTS:
        path = top / root / NAME
        text = path.read_text(encoding="utf-8").replace("registry.opentofu.org", "registry.terraform.io")
        path.write_text(text.replace("tofu init", "terraform init"), encoding="utf-8")
    commit_all(top)


def _allow_older_versions(top: Path, widget: DemoScenario) -> None:
    _upgrade(top, widget)
    for root in _ROOTS:
        write_constraint(top / root, widget.release, "~> 3.2")
    commit_all(top)


def _open_one_root(top: Path, widget: DemoScenario) -> None:
    """The other root keeps its exact pin."""
    write_constraint(top / "envs/dev", widget.release, "~> 3.2")


def _call_remote_module(top: Path, widget: DemoScenario) -> None:
    call = 'module "network" {\n  source = "https://modules.example.com/network-1.2.0.zip"\n}\n'
    (top / "envs/prod/main.tf").write_text(call, encoding="utf-8")
    _commit_upgrade(top, widget)


def _add_relay_root(top: Path, relay: DemoScenario) -> None:
    """Add a root that locks acme/relay 1.7.2. The next version is signed with another key."""
    assert relay.previous is not None
    root = top / "network"
    write_constraint(root, relay.previous, ">= 1.6.0")
    write_lock_file(root, relay.previous)


_TASK_PAGES: Final[Mapping[str, Callable[[Path, DemoScenario], None]]] = {
    "adopt.md": _neglect_lock_files,
    "air-gap.md": _commit_upgrade,
    "ci.md": _propose_upgrade,
    "fill-mirror.md": _commit_upgrade,
    "fix.md": _raise_constraints,
    "incidents.md": _allow_older_versions,
    "keys.md": _commit_upgrade,
    "mirrors.md": _commit_upgrade,
    "modules.md": _call_remote_module,
    "opentofu.md": _use_terraform,
    "policy.md": _commit_upgrade,
    "requirements.md": _raise_constraints,
    "review.md": _upgrade,
    "upgrade.md": _open_one_root,
}
"""The task pages, each with what the reader has done before the first command."""
WALKTHROUGHS: Final = (*_TASK_PAGES, *RULE_WALKTHROUGHS)
"""The pages whose commands run in order."""


def create_walkthrough_repository(top: Path, demo: DemoWorld, page: str) -> Path:
    if page in RULE_WALKTHROUGHS:
        RULE_WALKTHROUGHS[page](top, demo)
        return top
    widget = find_scenario(demo, "acme/widget")
    assert widget.previous is not None
    for root in _ROOTS:
        write_constraint(top / root, widget.previous)
        write_lock_file(top / root, widget.previous)
    if page == "incidents.md":
        _add_relay_root(top, find_scenario(demo, "acme/relay"))
    commit_all(top)
    _TASK_PAGES[page](top, widget)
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
    """Replace the demo's signing keys, which are generated for each test run, with those that the pages show."""
    for actual, documented in _pair_keys(demo):
        printed = printed.replace(actual, documented)
    return printed


def substitute_actual_keys(text: str, demo: DemoWorld) -> str:
    for actual, documented in _pair_keys(demo):
        text = text.replace(documented, actual)
    return text


def _pair_keys(demo: DemoWorld) -> Iterator[tuple[str, str]]:
    (current,) = find_scenario(demo, "acme/widget").release.offered
    (retired,) = find_scenario(demo, "acme/relay").previous.offered
    yield from zip(_spell(current.fingerprint), _spell(_DOCUMENTED_FINGERPRINT), strict=True)
    yield from zip(_spell(retired.fingerprint), _spell(_DOCUMENTED_LEAKED_FINGERPRINT), strict=True)


def _spell(fingerprint: str) -> tuple[str, ...]:
    """Return the fingerprint in full, in groups of four digits and as a key ID."""
    return fingerprint, " ".join(textwrap.wrap(fingerprint, 4)), fingerprint[-_KEY_ID_DIGITS:]
