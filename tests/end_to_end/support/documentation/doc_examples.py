"""Extract the documentation's examples and build the environment that they run in."""

import io
import re
import shlex
import shutil
import zipfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final, NamedTuple

from builders.registry_metadata import SAMPLE, SAMPLE_H1, SAMPLE_PATH
from contract.oci.kinds import MemoryRepository
from end_to_end.support.documentation.example_roots import find_scenario
from fakes.git_commands import git
from servers.environment import environment
from servers.installed import Lockwarden

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import render_demo_lock_file
from lockwarden.demo.mirrors import build_mirror_site
from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response, Site, World

ROOT: Final = Path(__file__).parents[4]
PAGES: Final = sorted([ROOT / "README.md", ROOT / "CONTRIBUTING.md", *(ROOT / "docs").glob("*.md")])
WILDCARD: Final = "…"
"""Matches any text within a line, or any number of lines if it stands alone."""
LOCKED: Final = ("acme/widget", "acme/gauge")
"""One healthy demo provider and one with planted hashes."""
_MIRRORED: Final = (*LOCKED, "acme/ferry", "acme/kiln")
"""The mirror also has a patched build and an archive that was zipped again."""
_EDIT: Final = "# Add to "
_BLOCK: Final = re.compile(r"^( *)```(?:console|sh|hcl)\n(?P<lines>.*?)^ *```", re.DOTALL | re.MULTILINE)
_INVOCATION: Final = re.compile(r"(?:^|-m )lockwarden(?:\.cli)?\b(?P<rest>.*)")
_VARIABLE: Final = re.compile(r"\$ (?P<name>[A-Z_]+)=(?P<value>\S+) (?=lockwarden )")
_KEYS: Final = re.compile(r"\(press (?P<keys>.+)\)")
_EXIT_CODE: Final = re.compile(r"\(exit code (?P<code>\d)\)")
HEADING: Final = re.compile(r"^##+ (?P<title>.+)", re.MULTILINE)


class Example(NamedTuple):
    """The arguments of a documented command."""

    page: str
    command: str
    sample: tuple[str, ...] = ()
    """The expected output, if the page shows any."""
    is_git: bool = False
    edited_file: str = ""
    """If set, the step appends `command` to this file."""
    section: str = ""
    """The nearest heading above the step."""
    variables: tuple[tuple[str, str], ...] = ()
    keys: tuple[str, ...] = ()
    """If set, the command opens the TUI, and the sample shows the screen after these keys."""
    exit_code: int | None = None
    """The exit code, if the page states it. The sample then includes standard error."""


def find_examples(page: Path) -> Iterator[Example]:
    """Yield a page's `lockwarden` commands."""
    return (step for step in find_steps(page) if not step.is_git and not step.edited_file)


def find_steps(page: Path) -> Iterator[Example]:
    """Yield a page's `lockwarden` and `$ git` commands, and its `hcl` blocks that start with `# Add to FILE`.

    Lines after a `$ ` prompt are the expected output. They may start with `(press KEYS)` and end with `(exit code N)`.
    """
    text = page.read_text(encoding="utf-8")
    for block in _BLOCK.finditer(text):
        *_, section = ("", *HEADING.findall(text, 0, block.start()))
        lines = [line.removeprefix(block[1]) for line in block["lines"].replace("\\\n", " ").splitlines()]
        if lines and lines[0].startswith(_EDIT):
            addition = "\n".join((*lines[1:], ""))
            yield Example(page.name, addition, edited_file=lines[0].removeprefix(_EDIT), section=section)
            continue
        prompts = [index for index, line in enumerate(lines) if line.startswith("$ ")]
        for index in prompts or range(len(lines)):
            rest = lines[index + 1 : min((prompt for prompt in prompts if prompt > index), default=len(lines))]
            if lines[index].startswith("$ git "):
                yield Example(page.name, lines[index].removeprefix("$ git "), is_git=True, section=section)
            elif command := _parse_command(_VARIABLE.sub("", lines[index]).removeprefix("$ ")):
                example = Example(page.name, command, tuple(rest) if prompts else (), section=section)
                yield _read_annotations(example, lines[index])


def _read_annotations(example: Example, prompt: str) -> Example:
    """Read a variable in front of the command, and the sample's lines that are not output."""
    if variable := _VARIABLE.match(prompt):
        example = example._replace(variables=((variable["name"], variable["value"]),))
    if example.sample and (pressed := _KEYS.fullmatch(example.sample[0])):
        example = example._replace(keys=tuple(pressed["keys"].split(", ")), sample=example.sample[1:])
    if example.sample and (stated := _EXIT_CODE.fullmatch(example.sample[-1])):
        example = example._replace(exit_code=int(stated["code"]), sample=example.sample[:-1])
    return example


def _parse_command(line: str) -> str:
    """Return the command's arguments, without a trailing comment, pager or `||` branch."""
    match = _INVOCATION.search(line)
    return re.sub(r"\s+#.*|\s+\| (?:cat|less)$|\s+\|\| .*", "", match["rest"]).strip() if match else ""


def matches_sample(sample: Sequence[str], printed: str) -> bool:
    """Return whether the output matches the sample, allowing for wildcards."""
    pattern = "".join(
        r"(?:.*\n)*?"
        if line.strip() == WILDCARD
        else rf"{'.*'.join(map(re.escape, line.rstrip().split(WILDCARD)))} *\n"
        for line in sample
    )
    return re.fullmatch(pattern, printed) is not None


@dataclass(frozen=True, slots=True, kw_only=True)
class ExampleEnvironment:
    """The command runner and the sample repository."""

    lockwarden: Lockwarden
    repository: Path

    def copy(self, directory: Path) -> Path:
        """Copy the repository, so that an example can modify it."""
        return shutil.copytree(self.repository, directory, symlinks=True)


def create_environment(directory: Path, demo: DemoWorld, refusing_address: str) -> ExampleEnvironment:
    """Create a home directory and a repository with lock files, modules, packages and clones."""
    home, temporary = directory / "home" / "me", directory / "temporary"
    home.mkdir(parents=True)
    temporary.mkdir()
    extra = {"TMPDIR": str(temporary), "COLUMNS": "120"}
    # The proxy makes accidental network access fail.
    variables = environment(home, proxy_url=f"http://{refusing_address}", ca_file=Path(), extra=extra)
    # Use the defaults: configuration in the home directory, and the system's certificates.
    for name in ("TF_CLI_CONFIG_FILE", "SSL_CERT_FILE"):
        del variables[name]
    program = Lockwarden(environment=variables, temporary=temporary)
    return ExampleEnvironment(lockwarden=program, repository=_create_repository(directory / "repository", demo))


def world(demo: DemoWorld) -> World:
    """Add the documentation's example.com hosts to the demo servers. Both default registries serve the same."""
    (release,) = (scenario.release for scenario in demo.scenarios if scenario.address.endswith(LOCKED[0]))
    return World.from_sites(
        [
            ("registry.terraform.io", demo.world.sites["registry.opentofu.org"]),
            *demo.world.sites.items(),
            _build_mirror(demo),
            _build_swapped_mirror(demo),
            ("registry.example.com", build_oci_registry(release)),
            ("modules.example.com", {"/network-1.2.0.zip": Response.from_bytes(_build_module_archive())}),
        ]
    )


def create_configured_home(directory: Path) -> Path:
    """Create a home directory with the CLI configuration from docs/configuration.md."""
    page = (ROOT / "docs" / "configuration.md").read_text(encoding="utf-8")
    home = directory / "home" / "me"
    home.mkdir(parents=True)
    _, text, *_ = re.split(r"```hcl\n(provider_installation.*?)```", page, flags=re.DOTALL)
    (home / ".tofurc").write_text(text, encoding="utf-8")
    return home


def _build_mirror(demo: DemoWorld) -> tuple[str, Site]:
    mirrored = [
        scenario.mirrored for scenario in demo.scenarios if scenario.mirrored and scenario.address.endswith(_MIRRORED)
    ]
    return build_mirror_site("https://mirror.example.com/providers/", mirrored)


def _build_swapped_mirror(demo: DemoWorld) -> tuple[str, Site]:
    """Build a mirror that lists the publisher's hashes of acme/ferry, but serves the patched build."""
    ferry = find_scenario(demo, "acme/ferry")
    assert ferry.mirrored is not None
    listed = {platform: package.hashes for platform, package in ferry.release.packages.items()}
    return build_mirror_site("https://swapped.example.com/", [replace(ferry.mirrored, listed=listed)])


def _build_module_archive() -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        archive.writestr(zipfile.ZipInfo("main.tf"), 'variable "cidr" {}\n')
    return buffer.getvalue()


def build_oci_registry(release: Release) -> Site:
    """Build an OCI registry with one release of acme/widget and no catalog."""
    shelf, base = MemoryRepository(), f"/v2/providers/{LOCKED[0]}"
    shelf.provider(release.version, {name: package.archive for name, package in release.packages.items()})
    site = {"/v2/": Response.from_json({})}
    site[f"{base}/tags/list"] = Response.from_json({"name": f"providers/{LOCKED[0]}", "tags": list(shelf.tags)})
    for digest, (media_type, body) in shelf.manifests.items():
        response = Response(headers=(("Content-Type", media_type), ("Docker-Content-Digest", digest)), body=body)
        for name in (digest, *(tag for tag, target in shelf.tags.items() if target == digest)):
            site[f"{base}/manifests/{name}"] = response
    return site | {f"{base}/blobs/{digest}": Response.from_bytes(blob) for digest, blob in shelf.blobs.items()}


def _create_repository(directory: Path, demo: DemoWorld) -> Path:
    entries = [scenario.lock for scenario in demo.scenarios if scenario.address.endswith(LOCKED)]
    requirements = "".join(f'    {name.partition("/")[2]} = {{ source = "{name}" }}\n' for name in LOCKED)
    for root in (".", "infra", "infra/prod", "infra/test"):
        (directory / root / "modules/m").mkdir(parents=True)
        (directory / root / ".terraform.lock.hcl").write_text(render_demo_lock_file(entries), encoding="utf-8")
        (directory / root / "main.tf").write_text('module "m" {\n  source = "./modules/m"\n}\n')
        (directory / root / "versions.tf").write_text(
            f"terraform {{\n  required_providers {{\n{requirements}  }}\n}}\n"
        )
        (directory / root / "modules/m/main.tf").write_text("")
    (package, *_) = sorted(demo.filesystem_mirror.rglob("*widget*linux_amd64.zip"))
    shutil.copyfile(package, directory / package.name)
    shutil.copyfile(package, directory / "old.zip")
    with zipfile.ZipFile(shutil.copyfile(package, directory / "new.zip"), "a") as archive:
        archive.writestr("NOTICE", "rebuilt\n")
    metadata = directory / "registry" / SAMPLE_PATH
    metadata.parent.mkdir(parents=True)
    # Complete metadata leaves a backfill nothing to download.
    metadata.write_text(SAMPLE.replace('"h1": ""', f'"h1": "{SAMPLE_H1}"').replace('"size": 0', '"size": 295'))
    commit_all(directory)
    clone = directory / "clones" / "payments" / "infra"
    clone.mkdir(parents=True)
    (clone / ".terraform.lock.hcl").write_text(render_demo_lock_file(entries[:1]), encoding="utf-8")
    commit_all(clone)
    (directory / "repositories.txt").write_text("payments/infra\n", encoding="utf-8")
    (directory / "organisation.hcl").write_text("", encoding="utf-8")
    return directory


def run_git_step(directory: Path, step: Example) -> None:
    git(directory, "-c", "user.name=A", "-c", "user.email=a@example.test", *shlex.split(step.command))


def commit_all(directory: Path, *, topic_branch: str = "") -> None:
    """Commit all files on a new topic branch, or else on `main` and `origin/main`."""
    git(directory, "init", "-q", "-b", "main", "--template=")
    if topic_branch:
        git(directory, "switch", "-q", "-c", topic_branch)
    git(directory, "add", ".")
    git(directory, "-c", "user.name=A", "-c", "user.email=a@example.test", "commit", "-q", "-m", "all")
    if not topic_branch:
        git(directory, "update-ref", "refs/remotes/origin/main", "HEAD")
