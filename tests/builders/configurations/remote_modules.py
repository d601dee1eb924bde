"""Read a configuration whose remote module has been downloaded."""

from pathlib import Path

from builders.configurations.on_disk import write_files
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules, RemoteCall
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk

SOURCE = "acme/net/cloud"


def read(repo: Path, files: dict[str, str], package: dict | None = None, version: str = ""):
    write_files(repo, files)
    downloads = DownloadedModules()
    if package is not None:
        call = RemoteCall(source=SOURCE, version=version, client=Client.TERRAFORM)
        contents = {name: text and text.encode() for name, text in package.items()}
        downloads.directories[call] = downloads.add_package(contents)
    assert downloads.has_results is (package is not None)
    return read_requirements_from_disk(repo / "root", within=repo, client=Client.TERRAFORM, downloads=downloads)


def unit(source: str, extra: str = "") -> str:
    return f"terraform {{\n  source = {source}\n{extra}}}\n"
