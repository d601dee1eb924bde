"""A company whose roots `dev` and `prod` install four kinds of provider from one mirror."""

import json
import shutil
from collections import defaultdict
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path

from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    list_hashes,
    make_key,
    make_release,
    render_configuration,
    render_entry,
    render_header,
)
from contract.oci.kinds import MemoryRepository
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, render_rule
from fakes.git_commands import git
from servers.https import make_world_handler

from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site, write_packed, write_unpacked
from lockwarden.demo.packages import zip_package
from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.world import Response, World

HOST = "registry.terraform.io"
PROVIDERS = PATCHED, REZIPPED, MAC_BUILD, IN_HOUSE = "acme/widget", "acme/gauge", "acme/relay", "corp/tool"
VERSIONS = OLD, NEW, NEWEST = "1.0.0", "1.1.0", "1.2.0"
ROOTS = ("dev", "prod")
POLICY, APPROVALS = ".lockwarden.hcl", ".lockwarden/approvals.hcl"
NETWORK, PACKED, UNPACKED, OCI = "network", "packed", "unpacked", "oci"
OPENTOFU_HOST, OCI_HOST = "registry.opentofu.org", "mirror.example.test"
_VERDICTS = {PATCHED: "different", REZIPPED: "repackaged", MAC_BUILD: "mirror only", IN_HOUSE: "mirror only"}


def make_public_releases(key_maker, host=HOST):
    key = make_key(key_maker, "publisher")
    platforms = {PATCHED: (LINUX, DARWIN), REZIPPED: (LINUX, DARWIN), MAC_BUILD: (LINUX,)}
    return {
        (name, version): make_release(key_maker, key, f"{host}/{name}", version, platforms=platforms[name])
        for name in platforms
        for version in VERSIONS
    }


def build_package(name, version, platform, label):
    executable = f"terraform-provider-{name.partition('/')[2]}_v{version}"
    return zip_package({executable: f"{platform} {label}".encode()}, modified=datetime(2025, 1, 1, tzinfo=UTC))


def zip_again(package, year=2026):
    return zip_package(package.files, modified=datetime(year, 1, 1, tzinfo=UTC))


def build_oci_site(mirrored):
    """Return the responses of an OCI registry that has the packages in OpenTofu's layout."""
    repositories = defaultdict(MemoryRepository)
    for (name, version), packages in mirrored.items():
        repositories[name].provider(version, {platform: package.archive for platform, package in packages.items()})
    site = {"/v2/": Response.from_json({})}
    for name, repository in repositories.items():
        site[f"/v2/{name}/tags/list"] = Response.from_json({"name": name, "tags": list(repository.tags)})
        for digest, content in repository.blobs.items():
            site[f"/v2/{name}/blobs/{digest}"] = Response.from_bytes(content)
        for digest, (media_type, body) in repository.manifests.items():
            headers = (("Content-Type", media_type), ("Docker-Content-Digest", digest))
            site[f"/v2/{name}/manifests/{digest}"] = Response(headers=headers, body=body)
        for tag, digest in repository.tags.items():
            site[f"/v2/{name}/manifests/{tag}"] = site[f"/v2/{name}/manifests/{digest}"]
    return OCI_HOST, site


def render_declaration():
    return f'sources {{\n  providers = ["{HOST}/corp/*"]\n  in_house = true\n}}\n'


def list_problems(result, severity="error"):
    """Return the problems of a JSON report, wherever they are attached."""
    objects = []
    json.loads(result.out, object_hook=lambda item: objects.append(item) or item)
    return [item for item in objects if "code" in item and item.get("severity") == severity]


def find_codes(result, severity="error"):
    return {problem["code"] for problem in list_problems(result, severity)}


@dataclass
class Company:
    project: Project
    public: dict
    """Every release that the publisher will make, by provider and version."""
    names: tuple = ()
    layout: str = NETWORK
    mirrored: dict = field(default_factory=dict)
    """The mirror's packages by provider and version, and then by platform."""
    strangers: tuple = ()
    """The releases that someone else has published under the in-house provider's name."""
    earlier_requests: list = field(default_factory=list)
    world: World | None = None

    @property
    def client(self):
        return "tofu" if HOST == OPENTOFU_HOST else "terraform"

    @property
    def mirror(self):
        if self.layout == NETWORK:
            return MIRROR_URL
        if self.layout == OCI:
            return f"oci://{OCI_HOST}/{{namespace}}/{{type}}"
        return str(self.project.directory.parent / "mirror")

    @property
    def cli_configuration(self):
        return Path(self.project.lockwarden.environment["TF_CLI_CONFIG_FILE"])

    def start(self, *names, layout=NETWORK):
        """Commit both roots with the mirror's packages locked, before the company has any rules."""
        self.names, self.layout = names, layout
        self.project.lock_file.unlink()
        (self.project.directory / "main.tf").unlink()
        self.publish(OLD)
        self.configure_client()
        for root in ROOTS:
            configuration = render_configuration(dict.fromkeys(names, "")) + 'terraform {\n  backend "local" {}\n}\n'
            self.project.write({f"{root}/main.tf": configuration})
            self.lock(root, OLD)
        self.merge()

    def adopt(self, *names, layout=NETWORK, rules="", **approval):
        """Start with the mirror saved in the policy, and with its packages approved."""
        self.start(*names, layout=layout)
        self.project.write(
            {POLICY: render_rule("sources", f'mirrors = ["{self.mirror}"]', "with_origin = true") + rules}
        )
        self.approve(OLD, **approval)
        self.merge()

    def configure_client(self):
        method = f'filesystem_mirror {{ path = "{self.mirror}" }}'
        if self.layout == NETWORK:
            method = f'network_mirror {{ url = "{self.mirror}" }}'
        if self.layout == OCI:
            template = OCI_HOST + "/${namespace}/${type}"
            method = f'oci_mirror {{\n repository_template = "{template}"\n include = ["{HOST}/*/*"]\n }}'
        self.cli_configuration.write_text(f"provider_installation {{\n  {method}\n}}\n")

    def publish(self, version):
        for name in self.names:
            packages = {platform: build_package(name, version, platform, "own") for platform in (LINUX, DARWIN)}
            if name == REZIPPED:
                packages = {platform: zip_again(item) for platform, item in self.public[name, version].packages.items()}
            if name == MAC_BUILD:
                packages[LINUX] = self.public[name, version].packages[LINUX]
            self.mirrored[name, version] = packages
        self.serve()

    def swap(self, name, version, platform):
        """Serve another executable at the same URL, and return its package."""
        self.mirrored[name, version][platform] = build_package(name, version, platform, "swapped")
        self.serve()
        return self.mirrored[name, version][platform]

    def serve(self):
        """Publish the current packages. Later commands run as on another machine, without a cache."""
        copies = [self._get_copy(*release) for release, packages in self.mirrored.items() if packages]
        published = {(PATCHED, OLD), *self.mirrored}
        releases = (*(item for key, item in self.public.items() if key in published), *self.strangers)
        mirror = build_oci_site(self.mirrored) if self.layout == OCI else build_mirror_site(MIRROR_URL, copies)
        self.world = World.from_sites([*build_registry_sites(releases), mirror])
        self.serve_world(self.world)
        if self.layout in {PACKED, UNPACKED}:
            shutil.rmtree(self.mirror, ignore_errors=True)
            {PACKED: write_packed, UNPACKED: write_unpacked}[self.layout](Path(self.mirror), copies)
        shutil.rmtree(self.project.lockwarden.environment["XDG_CACHE_HOME"], ignore_errors=True)

    def serve_world(self, world):
        self.earlier_requests += self.project.server.journal.requests
        self.project.server.serve(make_world_handler(world))

    def let_stranger_publish(self, key_maker, *versions):
        key, address = make_key(key_maker, "stranger"), f"{HOST}/{IN_HOUSE}"
        self.strangers = tuple(make_release(key_maker, key, address, version) for version in versions)
        self.serve()

    def list_leaks(self):
        """Return the commands' requests that named the in-house provider to the registry."""
        requests = (*self.earlier_requests, *self.project.server.journal.requests)
        return [request.path for request in requests if request.host == HOST and IN_HOUSE in request.path]

    def _get_copy(self, name, version):
        return MirroredRelease(address=f"{HOST}/{name}", version=version, packages=self.mirrored[name, version])

    def lock(self, root, version, *, as_bot=False):
        """Write a lock file. A bot knows only the publisher's hashes, if there is a publisher."""
        text = render_header(self.client)
        for name in sorted(self.names):
            hashes = []
            if public := self.public.get((name, version)):
                hashes += list_hashes(public, public.packages)
            if not as_bot or not public:
                hashes += [package.h1 for package in self.mirrored[name, version].values()]
                if self.layout == OCI:
                    hashes += {package.zh for package in self.mirrored[name, version].values()}.difference(hashes)
            text += render_entry(self._get_copy(name, version), hashes)
        self.project.write({f"{root}/{LOCK_FILE}": text})

    def approve(self, version, *, names_platform=True, age_days=1, verdict=None):
        """Append hand-written approvals of what the mirror serves now."""
        path = self.project.directory / APPROVALS
        path.parent.mkdir(exist_ok=True)
        for name in self.names:
            for platform, package in self.mirrored[name, version].items():
                if (name, platform) == (MAC_BUILD, LINUX):
                    continue
                fields = {
                    "version": version,
                    "hashes": package.hashes,
                    "verdict": verdict or _VERDICTS[name],
                    "by": "Ada <ada@example.test>",
                    "at": f"{datetime.now(UTC) - timedelta(days=age_days):%Y-%m-%dT%H:%M:%SZ}",
                    "reason": "our build",
                }
                if names_platform:
                    fields["platform"] = platform
                lines = "".join(f"  {key} = {json.dumps(value)}\n" for key, value in fields.items())
                with path.open("a") as file:
                    file.write(f'approval "{HOST}/{name}" {{\n{lines}}}\n')

    def git(self, *arguments):
        return git(self.project.directory, *arguments)

    def merge(self):
        self.project.commit()
        self.git("update-ref", "refs/remotes/origin/main", "HEAD")

    def run(self, *arguments, expected=0):
        return self.run_text(*arguments, "--format=json", expected=expected)

    def run_text(self, *arguments, expected=0):
        return self.project.lockwarden.run(*arguments, folder=self.project.directory, expected=expected)

    def run_ci(self, expected=0):
        """Check a pull request on a runner that knows the mirror only from the policy."""
        self.cli_configuration.write_text("")
        result = self.run("check", "-r", "--affected-only", "--base", "origin/main", expected=expected)
        self.configure_client()
        return result
