"""A root behind a mirror, with a public registry that the user has not asked for."""

import json
import re
from dataclasses import dataclass, field
from datetime import UTC, datetime

from builders.versioned_releases import DARWIN, LINUX, render_configuration, render_entry, render_header
from end_to_end.support.mirrors.company import APPROVALS, HOST, NEW, OLD, POLICY, build_package, zip_again
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, configure
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, render_rule

from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.world import Response, World

KNOWN, PRIVATE = "datadog/datadog", "hashicorp/ledger"
ADDED = "solaris_amd64"
ROOT_FILES = ("main.tf", ".terraform.lock.hcl")
WITHOUT_ORIGIN = render_rule("sources", "with_origin = false")


@dataclass
class Office:
    """One root behind a mirror that has the Linux and Mac packages of one provider."""

    project: Project
    published: dict
    address: str = ""
    releases: dict = field(default_factory=dict)
    mirrored: dict = field(default_factory=dict)
    """The packages by version, and then by platform."""
    lists_hashes: bool = True
    failing: str | None = None
    """The end of the paths at which every host except the mirror fails."""
    status: int = 503
    page: bytes = b""
    """What those paths serve instead of failing, as a proxy's block page does."""

    def use(self, name=KNOWN, host=HOST):
        self.address = f"{host}/{name}"
        self.releases = {version: self.published[self.address, version] for version in (OLD, NEW)}
        self.mirrored = {
            version: {platform: release.packages[platform] for platform in (LINUX, DARWIN)}
            for version, release in self.releases.items()
        }
        configure(self.project, NETWORK_MIRROR)
        self.project.write({"main.tf": render_configuration({name: ""})})
        self.lock()

    def lock(self, *hashes, version=OLD):
        """Lock the mirror's packages, unless `hashes` are given."""
        header = render_header("terraform" if self.address.startswith(HOST) else "tofu")
        hashes = hashes or [package.h1 for package in self.mirrored[version].values()]
        self.project.lock_file.write_text(header + render_entry(self.published[self.address, version], hashes))

    def list_locked(self, scheme):
        return set(re.findall(f'"({scheme}:.*)"', self.project.lock_file.read_text()))

    def build(self, platform, version=OLD):
        """Put an own build on the mirror. The root locks it if it is of the locked version."""
        package = self.mirrored[version][platform] = build_package(KNOWN, version, platform, "own")
        self.lock()
        return package

    def zip_again(self, platform):
        self.mirrored[OLD][platform] = zip_again(self.mirrored[OLD][platform])

    def approve(self, platform, at=None, version=OLD):
        at = at or f"{datetime.now(UTC):%Y-%m-%dT00:00:00Z}"
        fields = {"version": version, "hashes": self.mirrored[version][platform].hashes, "platform": platform}
        fields |= {"verdict": "different", "by": "Ada <ada@example.test>", "reason": "our build", "at": at}
        lines = "".join(f"  {key} = {json.dumps(value)}\n" for key, value in fields.items())
        path = self.project.directory / APPROVALS
        earlier = path.read_text() if path.exists() else ""
        self.project.write({APPROVALS: earlier + f'approval "{self.address}" {{\n{lines}}}\n'})

    def pin(self, pattern):
        fingerprint = self.releases[OLD].offered[0].fingerprint
        self.project.write({POLICY: f'signing_key "{fingerprint}" {{\n providers = ["{pattern}"]\n}}\n'})

    def list_copies(self):
        return [
            MirroredRelease(
                address=self.address,
                version=version,
                packages=packages,
                listed={} if self.lists_hashes else dict.fromkeys(packages),
            )
            for version, packages in self.mirrored.items()
        ]

    def build_world(self, *other_copies):
        mirror = build_mirror_site(MIRROR_URL, [*self.list_copies(), *other_copies])
        return World.from_sites([*build_registry_sites(tuple(self.releases.values())), mirror])

    def run(self, *arguments, expected=0, **variables):
        world = self.build_world()

        def respond(host, path, _headers=()):
            if self.failing is not None and host not in MIRROR_URL and path.endswith(self.failing):
                return Response.from_bytes(self.page) if self.page else Response.from_status(self.status)
            return world.respond(host, path)

        self.project.server.serve(respond)
        return self.project.lockwarden.run(*arguments, folder=self.project.directory, expected=expected, **variables)

    def check(self, *arguments, expected=0, **variables):
        return self.run("check", "--format=json", *arguments, expected=expected, **variables)

    def list_outside_requests(self):
        return [request.path for request in self.project.server.journal.requests if request.host not in MIRROR_URL]
