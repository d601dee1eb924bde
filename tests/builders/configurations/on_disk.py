"""Write a configuration to disk, then read and summarize its provider requirements."""

from pathlib import Path

from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.configuration.unknowns.unknown_constraints import UnknownCause
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk

UNIT = "live/app/terragrunt.hcl"
MAIN = "live/app/main.tf"
UNREADABLE, COMPUTED = UnknownCause.UNREADABLE, UnknownCause.COMPUTED


def write_files(repo: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (repo / name).parent.mkdir(parents=True, exist_ok=True)
        (repo / name).write_text(text)


def types(required: ConfigurationRequirements) -> set[str]:
    return {address.type for requirement in required.requirements for address in requirement.addresses}


def summarize(required: ConfigurationRequirements) -> list[str]:
    return sorted(
        " ".join((f"{address.namespace}/{address.type}", *(requirement.constraints or ())))
        for address, requirements in required.group_by_provider(Client.TERRAFORM).items()
        for requirement in requirements
    )


def read(top: Path, files: dict[str, str], downloads: DownloadedModules | None = None, **environ: str):
    write_files(top, files)
    return read_requirements_from_disk(
        top / "live/app", within=top, client=Client.TERRAFORM, environ=environ, downloads=downloads
    )
