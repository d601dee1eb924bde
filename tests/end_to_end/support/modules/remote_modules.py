"""One module in several versions, served by a module registry, as archives and from a Git repository."""

from collections.abc import Mapping
from pathlib import Path

from end_to_end.support.modules.module_packages import build_zip
from fakes.git_commands import git

from lockwarden.demo.world import Response, Site

MODULE_HOST = "modules.example.test"
REGISTRY_MODULE = f"{MODULE_HOST}/acme/net/cloud"
GIT_MODULE = f"git::https://{MODULE_HOST}/net.git"


def build_module_site(versions: Mapping[str, Mapping[str, str]], directory: Path) -> tuple[str, Site]:
    """Publish each version's files. The Git repository, which is built in `directory`, has a tag `vVERSION`.

    Like the public registries, this one points to commit IDs.
    """
    listing = {"modules": [{"versions": [{"version": version} for version in versions]}]}
    site = {
        "/.well-known/terraform.json": Response.from_json({"modules.v1": "/m/"}),
        "/m/acme/net/cloud/versions": Response.from_json(listing),
    }
    directory.mkdir()
    git(directory, "init", "--initial-branch=main", "--template=")
    for version, files in versions.items():
        site[f"/{version}.zip"] = Response.from_bytes(build_zip({name: text.encode() for name, text in files.items()}))
        git(directory, "rm", "-rq", "--ignore-unmatch", ".")
        for name, text in files.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(text)
        git(directory, "add", ".")
        git(directory, "-c", "user.name=Test", "-c", "user.email=test@example.test", "commit", "-m", version)
        git(directory, "tag", f"v{version}")
        location = (("X-Terraform-Get", f"{GIT_MODULE}?ref={git(directory, 'rev-parse', 'HEAD').strip()}"),)
        site[f"/m/acme/net/cloud/{version}/download"] = Response(status=204, headers=location)
    git(directory, "repack", "-adq")  # Also writes the index files of Git's plain HTTP protocol.
    for file in filter(Path.is_file, (directory / ".git").rglob("*")):
        site[f"/net.git/{file.relative_to(directory / '.git')}"] = Response.from_bytes(file.read_bytes())
    return MODULE_HOST, site


def render_call(source: str, version: str = "", name: str = "net") -> str:
    argument = f'  version = "{version}"\n' if version else ""
    return f'module "{name}" {{\n  source = "{source}"\n{argument}}}\n'
