"""A network mirror that can change while the TUI is open, and that records each download."""

from dataclasses import dataclass, field

from builders.versioned_releases import LINUX, render_configuration
from end_to_end.support.mirrors.company import build_package
from end_to_end.support.repositories.fix_project import LOCKED, MIRROR_URL, Project
from end_to_end.support.tui.hint_following import open_repository
from end_to_end.support.tui.live_review import BACKEND, LiveRepository
from servers.https import make_world_handler

from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.world import Response, World

_RELEASES = {"widget": "old", "gadget": "old gadget"}


@dataclass
class CountedMirror:
    """Takes the place of a `World`. At first, it has the publisher's widget and gadget, and lists their `h1` hashes."""

    project: Project
    packages: dict = field(default_factory=dict)
    listed: dict = field(default_factory=dict)
    """Like `packages`, by provider and then by platform."""
    downloads: list = field(default_factory=list)
    origin_downloads: set = field(default_factory=set)

    def __post_init__(self) -> None:
        for name, release in _RELEASES.items():
            self.packages[name] = dict(self.project.releases[release].packages)
            self.listed[name] = {platform: (package.h1,) for platform, package in self.packages[name].items()}

    def create_repository(self, locked=LOCKED) -> LiveRepository:
        """`network` locks the widget and `billing` the gadget, each with an `h1` for the `locked` platforms."""
        repository = open_repository(self.project, *_RELEASES.values())
        self.project.write({"billing/main.tf": render_configuration({"acme/gadget": ""}) + BACKEND})
        repository.lock("network", "old", platforms=locked)
        repository.lock("billing", "old gadget", platforms=locked)
        self.project.commit()
        repository.world = self
        self.project.server.serve(make_world_handler(self))
        return repository

    def patch(self, name: str, platforms=(LINUX,), *, label: str = "own", relists: bool = True) -> None:
        for platform in platforms:
            self.packages[name][platform] = build_package(f"acme/{name}", "1.0.0", platform, label)
            if relists:
                self.listed[name][platform] = (self.packages[name][platform].h1,)

    def take_downloads(self) -> list[tuple[str, str]]:
        """Return the provider and platform of each download from the mirror since the last call, in sorted order."""
        downloads, self.downloads = self.downloads, []
        return sorted(downloads)

    @property
    def hosts(self):
        return self._build_world().hosts

    def respond(self, host: str, path: str) -> Response:
        if path.endswith(".zip"):
            name, _, platform = path.removesuffix(".zip").rpartition("terraform-provider-")[2].split("_", 2)
            if host in MIRROR_URL:
                self.downloads.append((name, platform))
            else:
                self.origin_downloads.add((name, platform))
        return self._build_world().respond(host, path)

    def _build_world(self) -> World:
        releases = tuple(self.project.releases[release] for release in _RELEASES.values())
        copies = [
            MirroredRelease(
                address=release.address,
                version=release.version,
                packages=self.packages[release.name],
                listed=self.listed[release.name],
            )
            for release in releases
        ]
        return World.from_sites([*build_registry_sites(releases), build_mirror_site(MIRROR_URL, copies)])
