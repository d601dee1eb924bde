"""Write Terragrunt stacks, and read the requirements of their units."""

from pathlib import Path

from builders.configurations.on_disk import write_files
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.values import Client
from lockwarden.core.workspace.layout.roots import RepositoryModel

PROVIDERS = 'terraform {\n  required_providers {\n    a = { source = "acme/a", version = "%s" }\n  }\n}\n'
GENERATE = 'generate "v" {\n  path = "v.tf"\n  if_exists = "overwrite"\n  contents = <<EOT\n' + PROVIDERS + "EOT\n}\n"
STACK, NESTED = "live/terragrunt.stack.hcl", "catalog/stack/terragrunt.stack.hcl"
SOURCE, VALUES = "../catalog/unit", 'values = { v = "2.0.0" }\n'


def read_constraints(top: Path, files: dict[str, str], unit: str = "catalog/unit") -> set[str | None]:
    write_files(top, files)
    model = RepositoryModel({}, Client.TERRAFORM)
    model.list_directories(top)
    requirements = [item for item in model.inspect(top / unit).requirements if item.is_certain]
    return {None if item.has_unknown_constraint else str(item.read_constraints()) for item in requirements}


def place(source: str, extra: str = "", kind: str = "unit") -> str:
    return f'{kind} "a" {{\n  source = "{source}"\n  path = "a"\n{extra}}}\n'


def declare_value(settings: str) -> str:
    return f'values {{\n  value "v" {{\n    {settings}\n  }}\n}}\n'


def autoinclude(body: str) -> str:
    return f"autoinclude {{\n{body}}}\n"


def inspect(top: Path, files: dict[str, str], directory: str) -> ConfigurationRequirements:
    write_files(top, files)
    model = RepositoryModel({}, Client.TERRAFORM)
    model.list_directories(top)
    return model.inspect(top / directory)
