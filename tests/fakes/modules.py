"""Module calls on disk with fake source resolution, and helpers for the modules screen."""

import asyncio
import os
import threading
from dataclasses import dataclass, field
from pathlib import Path

from msgspec.structs import replace

from fakes.audit_runner import AUTO, NOW, Disk
from fakes.driver import Driver, app_of
from fakes.lock_files import every_verdict
from fakes.store import MemoryStore
from lockwarden.core.audit.modules.files import ModuleFilesOnDisk, RootModuleState
from lockwarden.core.audit.modules.resolve import ResolveProgress
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.contents.package_diff import PackageDiff, PackageFile, PackageTree, diff_packages
from lockwarden.core.review.modules.model.listing import DiffedCall, ListedCall, ModuleListing
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.tui.app import LockwardenApp

FIRST, SECOND = "1f" * 20, "2e" * 20
DIGEST = f"sha256:{'ab' * 32}"
GIT = "git::https://git.example.test/network.git"
OCI = "oci://registry.example.test/modules/cluster"
RANGE = "acme/bucket/aws"
RESOLUTIONS: dict[str, Resolved | Unresolved] = {
    f"{GIT}?ref=v1.2.0": Resolved(revision=FIRST, description="its tag v1.2.0", pinned=f"{GIT}?ref={FIRST}"),
    f"{OCI}?tag=2.0": Resolved(
        revision=DIGEST, package=DIGEST, description="its tag 2.0", pinned=f"{OCI}?digest={DIGEST}"
    ),
    RANGE: Unresolved(reason="the registry hangs", hint="try later"),
}
MAIN = f'''# everything
module "network" {{
  source = "{GIT}?ref=v1.2.0" # the tag
}}

module "cluster" {{
  source = "{OCI}?tag=2.0"
}}

module "bucket" {{
  source  = "{RANGE}"
  version = "~> 3.0"
}}

module "names" {{
  source = "./names"
}}
'''
DIFF = diff_packages(
    PackageTree(
        name=SECOND,
        files={name: PackageFile.from_content(f"# {name}\n".encode()) for name in ("LICENSE", "main.tf", "old.tf")},
    ),
    PackageTree(
        name=FIRST,
        files={
            "LICENSE": PackageFile.from_content(b"# LICENSE\n"),
            "main.tf": PackageFile.from_content(b'# main.tf\nresource "null_resource" "run" {}\n'),
            "logo.png": PackageFile.from_content(b"\x89PNG\x00"),
        },
    ),
)
LOCK = f'''module "{GIT}?ref=v1.2.0" {{
  revision = "{SECOND}"
  by       = "Grace <grace@example.test>"
  at       = "2026-05-01T08:00:00Z"
}}
'''


@dataclass
class FakeModuleFiles(ModuleFilesOnDisk):
    """Resolves sources from a mapping. With `held`, it waits for `gate` after the first result."""

    meanings: dict[str, Resolved | Unresolved] = field(default_factory=lambda: dict(RESOLUTIONS))
    diff_result: PackageDiff | Unresolved = field(default_factory=lambda: DIFF)
    held: bool = False
    gate: asyncio.Event = field(default_factory=asyncio.Event)
    may_read: threading.Event = field(default_factory=threading.Event)

    def __post_init__(self) -> None:
        names = {"GIT_AUTHOR_NAME": "Ada Example", "GIT_AUTHOR_EMAIL": "ada@example.test", "HOME": os.devnull}
        environ = {"PATH": os.environ["PATH"], **names}
        runtime = Runtime(environ=environ, cache_dir=None, now=lambda: NOW)
        # Offline, because locking a module would otherwise download its package.
        super().__init__(AuditOptions(sources=(), platforms=AUTO, offline=True), runtime)
        self.may_read.set()

    def read(self, directory: Path, **options) -> RootModuleState:
        self.may_read.wait()
        return super().read(directory, **options)

    async def diff(self, listing: ModuleListing, listed: ListedCall) -> DiffedCall:
        if self.held:
            await self.gate.wait()
        return DiffedCall(listed=listed, diff=self.diff_result)

    async def resolve(self, root: RootModuleState, on_progress: ResolveProgress) -> ModuleListing:
        listing = root.listing
        calls = [call for call in listing.calls if call.call.source in self.meanings]
        on_progress(0, len(calls))
        on_progress(1, len(calls))
        if self.held:
            await self.gate.wait()
        results = {call.key: self.meanings[call.call.source] for call in calls}
        return replace(listing, calls=tuple(replace(call, resolution=results.get(call.key)) for call in listing.calls))


def configuration(root: Path, *, main: str = MAIN, lock: str = LOCK) -> Path:
    """Create a repository with a module lock and return its configuration directory, infra/prod."""
    directory = root / "infra" / "prod"
    (directory / "names").mkdir(parents=True)
    (directory / "names" / "main.tf").touch()
    (directory / "main.tf").write_text(main)
    (root / ".git").mkdir()
    if lock:
        (root / ".lockwarden").mkdir()
        (root / ".lockwarden" / "modules.hcl").write_text(lock)
    return directory


def modules_app(folder: Path, files: FakeModuleFiles | None = None, *, base: str = "") -> LockwardenApp:
    """Build an app for a lock file in `folder`. The lock file does not exist at `base`."""
    world = every_verdict()
    keeper = MemoryStore(bases={base: None}) if base else None
    disk = Disk(world.data, path=str(folder / ".terraform.lock.hcl"))
    app = app_of(world, disk=disk, keeper=keeper, base=base)
    app.setup = replace(app.setup, modules=files or FakeModuleFiles())
    return app


async def open_modules_screen(driver: Driver, *keys: str) -> None:
    """Open the modules screen and press the keys."""
    await driver.press("M")
    await driver.settle()
    await driver.press(*keys)
    await driver.settle()


def get_selected_key(driver: Driver) -> str:
    """Return the key of the selected module call, or an empty string."""
    call = driver.app.modules.call
    return "" if call is None else call.key


def get_module_lock_path(folder: Path) -> Path:
    return folder.parents[1] / ".lockwarden" / "modules.hcl"


async def press_and_settle(driver: Driver, *keys: str) -> None:
    await driver.press(*keys)
    await driver.settle()
