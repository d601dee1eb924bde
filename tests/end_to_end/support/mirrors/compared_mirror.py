"""A root that locks 2 of a release's 14 platforms, and a mirror of any kind whose downloads are counted."""

import json
import shutil
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    list_hashes,
    make_key,
    make_release,
    render_entry,
    render_header,
)
from end_to_end.support.mirrors.company import (
    APPROVALS,
    NEW,
    OCI,
    OCI_HOST,
    OLD,
    OPENTOFU_HOST,
    PACKED,
    UNPACKED,
    build_oci_site,
    build_package,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, require_widget

from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site, write_packed, write_unpacked
from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.world import Response, World

NAME = "acme/widget"
ADDRESS = f"{OPENTOFU_HOST}/{NAME}"
LISTED, UNLISTED = "network", "network without hashes"
KINDS = (LISTED, UNLISTED, PACKED, UNPACKED, OCI)
DIRECT = "direct {}"
_ARCHITECTURES = {
    "darwin": ("amd64", "arm64"),
    "freebsd": ("386", "amd64", "arm"),
    "linux": ("386", "amd64", "arm", "arm64"),
    "openbsd": ("386", "amd64"),
    "solaris": ("amd64",),
    "windows": ("386", "amd64"),
}
PLATFORMS = tuple(f"{system}_{name}" for system, names in _ARCHITECTURES.items() for name in names)
FEW_PLATFORMS = (
    "darwin_amd64",
    "darwin_arm64",
    "freebsd_arm",
    "linux_amd64",
    "linux_arm64",
    "solaris_amd64",
    "windows_amd64",
)
"""The five common platforms, and two rare ones."""


def make_releases_for(key_maker, platforms):
    key = make_key(key_maker, "publisher")
    return {version: make_release(key_maker, key, ADDRESS, version, platforms=platforms) for version in (OLD, NEW)}


class Downloads(NamedTuple):
    origin: int
    mirror: int


@dataclass
class ComparedMirror:
    project: Project
    releases: dict
    kind: str = LISTED
    packages: dict = field(default_factory=dict)
    """The mirror's packages, by version and then by platform."""
    failure: Response | None = None
    """The mirror's response to every request, if it is down."""
    absent: bytes | None = None
    """An archive that the mirror lists, but does not serve."""
    overwritten: dict = field(default_factory=dict)
    """The archive that the mirror serves in place of each of these, without updating its listing."""
    served: World | None = None
    downloading_hosts: list = field(default_factory=list)

    def __post_init__(self):
        self.packages = {version: dict(release.packages) for version, release in self.releases.items()}
        self.lock()

    @property
    def platforms(self):
        return tuple(self.releases[OLD].packages)

    @property
    def source(self):
        if self.kind == OCI:
            return f"oci://{OCI_HOST}/{{namespace}}/{{type}}"
        if self.is_directory:
            return str(self.project.directory.parent / "mirror")
        return MIRROR_URL

    @property
    def is_directory(self):
        return self.kind in {PACKED, UNPACKED}

    @property
    def method(self):
        if self.kind == OCI:
            template = OCI_HOST + "/${namespace}/${type}"
            return f'oci_mirror {{\n repository_template = "{template}"\n include = ["{OPENTOFU_HOST}/*/*"]\n }}'
        if self.is_directory:
            return f'filesystem_mirror {{ path = "{self.source}" }}'
        return f'network_mirror {{ url = "{self.source}" }}'

    @property
    def world(self):
        """For `open_review`, so that the TUI's downloads are counted too."""
        return self

    @property
    def hosts(self):
        return self.served.hosts

    @property
    def downloads(self):
        from_mirror = self.downloading_hosts.count(OCI_HOST)
        return Downloads(origin=len(self.downloading_hosts) - from_mirror, mirror=from_mirror)

    def respond(self, host, path, headers=()):
        if host == OCI_HOST and self.failure is not None:
            return self.failure
        response = self.served.respond(host, path)
        if host == OCI_HOST and response.body == self.absent:
            return Response.from_status(404)
        if host == OCI_HOST and response.body in self.overwritten:
            response = Response(body=self.overwritten[response.body])
        if response.body.startswith(b"PK") and "range" not in headers:
            self.downloading_hosts.append(host)
        return response

    def configure(self, *methods):
        text = ""
        if methods:
            text = "\n".join(("provider_installation {", *methods, "}\n"))
        Path(self.project.lockwarden.environment["TF_CLI_CONFIG_FILE"]).write_text(text)

    def patch(self, *platforms, version=OLD, label="patched"):
        for platform in platforms:
            self.packages[version][platform] = build_package(NAME, version, platform, label)

    def serve(self):
        copies = []
        for version, packages in self.packages.items():
            listed = dict.fromkeys(packages) if self.kind == UNLISTED else {}
            copies.append(MirroredRelease(address=ADDRESS, version=version, packages=packages, listed=listed))
        site = build_mirror_site(MIRROR_URL, copies)
        if self.kind == OCI:
            site = build_oci_site({(NAME, version): packages for version, packages in self.packages.items()})
        if self.is_directory:
            shutil.rmtree(self.source, ignore_errors=True)
            {PACKED: write_packed, UNPACKED: write_unpacked}[self.kind](Path(self.source), copies)
        self.served = World.from_sites([*build_registry_sites(tuple(self.releases.values())), site])
        self.project.server.serve(self.respond)

    def lock(self, *extra, platforms=(LINUX, DARWIN), root="."):
        """Lock every `zh` of the publisher, and its `h1` for the platforms."""
        release = self.releases[OLD]
        text = render_header("tofu") + render_entry(release, [*list_hashes(release, platforms), *extra])
        self.project.write({f"{root}/{LOCK_FILE}": text, f"{root}/main.tf": require_widget()})

    def approve(self, *platforms, version=OLD, names_platform=True, age_days=1):
        """Approve the mirror's current packages, and return the hashes that `init` needs for them."""
        path = self.project.directory / APPROVALS
        path.parent.mkdir(exist_ok=True)
        hashes = []
        for platform in platforms:
            package = self.packages[version][platform]
            hashes += package.hashes if self.kind == OCI else [package.h1]
            fields = {
                "version": version,
                "hashes": package.hashes,
                "verdict": "different",
                "by": "Ada <ada@example.test>",
                "at": f"{datetime.now(UTC) - timedelta(days=age_days):%Y-%m-%dT%H:%M:%SZ}",
                "reason": "our build",
            }
            if names_platform:
                fields["platform"] = platform
            lines = "".join(f"  {key} = {json.dumps(value)}\n" for key, value in fields.items())
            with path.open("a") as file:
                file.write(f'approval "{ADDRESS}" {{\n{lines}}}\n')
        return hashes

    def clear_cache(self):
        shutil.rmtree(self.project.lockwarden.environment["XDG_CACHE_HOME"], ignore_errors=True)

    def run(self, *arguments, expected=None):
        self.downloading_hosts.clear()
        return self.project.lockwarden.run(*arguments, folder=self.project.directory, expected=expected)

    def record(self, bundle, *options):
        """Record a signed bundle, and return the options that replay it."""
        bundle.unlink(missing_ok=True)
        self.run("bundle", "-o", bundle, "--sign-key", bundle.with_name("id"), *options)
        return "--evidence", bundle, "--evidence-signers", bundle.with_name("signers")
