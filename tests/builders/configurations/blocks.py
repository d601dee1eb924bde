"""The text of Terraform and Terragrunt blocks, and the addresses of the providers that they require."""

from lockwarden.core.values.addresses import ProviderAddress

INCLUDE = 'include "root" {\n  path = find_in_parent_folders("root.hcl")\n}\n'
CLOUD = ProviderAddress.parse("registry.terraform.io/acme/cloud")
OTHER = ProviderAddress.parse("registry.terraform.io/acme/other")


def required(entry: str) -> str:
    return f"terraform {{\n  required_providers {{\n    {entry}\n  }}\n}}\n"


def uses(*names: str) -> str:
    return "".join(f'provider "{name}" {{}}\n' for name in names)


def calls(*sources: str) -> str:
    return "".join(f'module "m{number}" {{\n  source = "{source}"\n}}\n' for number, source in enumerate(sources))


def declare(version: str) -> str:
    return (
        f'terraform {{\n required_providers {{\n  cloud = {{ source = "acme/cloud", version = "{version}" }}\n }}\n}}\n'
    )


def generate(contents: str, path: str = "versions.tf", settings: str = 'if_exists = "overwrite"') -> str:
    return f'generate "file" {{\n  path = "{path}"\n  {settings}\n  contents = <<-EOF\n{contents}  EOF\n}}\n'


def unit(source: str, extra: str = "") -> str:
    return f"terraform {{\n  source = {source}\n  {extra}\n}}\n"


def call(source: str, extra: str = "") -> str:
    return f'module "a" {{\n  source = "{source}"\n  {extra}\n}}\n'


def variable(settings: str) -> str:
    return f'variable "v" {{\n  const = true\n  {settings}\n}}\n'


def cloud(argument: str, source: str = '"acme/cloud"') -> str:
    """The source is on line 4, and the argument on line 5."""
    return required(f'cloud = {{\nsource = {source}\n{argument}\n}}\nother = {{ source = "acme/other" }}')


def local(value: str) -> str:
    return f"locals {{\n  v = {value}\n}}\n"
