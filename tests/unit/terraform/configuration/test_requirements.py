"""A module's provider requirements, as Terraform and OpenTofu determine them."""

import pytest
from builders.configurations.blocks import required
from builders.tables import table

from lockwarden.core.terraform.configuration.parsing.json_parser import parse_json_body
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile, UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, Module, build_module
from lockwarden.core.values.addresses import ProviderAddress


def list_gaps(parsed: Module) -> tuple[str, ...]:
    return (*parsed.own_gaps, *parsed.list_call_gaps())


def module(*texts: str, test: str = "", override: str = "") -> Module:
    files = [SourceFile(body=parse_native_body(text)) for text in texts]
    files += [SourceFile(body=parse_native_body(test), test=True)] if test else []
    files += [SourceFile(body=parse_native_body(override), override=True)] if override else []
    return build_module(files)


def names(parsed: Module) -> set[str]:
    return {
        str(min(requirement.addresses, key=str)).removeprefix("registry.opentofu.org/")
        for requirement in parsed.requirements
    }


@table(
    ("text", "expected"),
    [
        (required('a = { source = "acme/a", version = "1" }'), {"acme/a"}),
        (required('a = { source = "host.test/acme/a" }'), {"host.test/acme/a"}),
        (required('a = { "source" = "acme/a", configuration_aliases = [a.b] }'), {"acme/a"}),
        (required('a = "~> 1"'), {"hashicorp/a"}),
        (required("a = { version = \"1\" }"), {"hashicorp/a"}),
        (required('a = { source = "acme/a", source = "acme/b" }'), {"acme/a", "acme/b"}),
        (required('terraform = { source = "terraform.io/builtin/terraform" }'), set()),
        ('provider "aws" {}', {"hashicorp/aws"}),
        ('provider {}', set()),
        ('resource "aws_x" "y" {}\ndata "http" "y" {}', {"hashicorp/aws", "hashicorp/http"}),
        ('ephemeral "e_x" "y" {}\naction "f_x" "y" {}', {"hashicorp/e", "hashicorp/f"}),
        ('resource "google_x" "y" {\n  provider = google-beta.west\n}', {"hashicorp/google-beta"}),
        ('resource "google_x" "y" {\n  provider = "beta.west"\n}', {"hashicorp/beta"}),
        ('resource "google_x" "y" {\n  provider = f(x)\n}', {"hashicorp/google"}),
        ('resource "google_x" "y" {\n  provider = [x]\n}', {"hashicorp/google"}),
        ('resource "terraform_data" "y" {}', set()),
        (required('aws = { source = "acme/clouds" }') + 'resource "aws_x" "y" {}', {"acme/clouds"}),
        ('check "x" {\n  data "http" "y" {}\n}', {"hashicorp/http"}),
        ("import {\n  to = aws_x.y\n  id = 1\n}", {"hashicorp/aws"}),
        ("import {\n  to = module.x.aws_x.y\n  provider = beta.west\n}", {"hashicorp/beta"}),
        ('import {\n  to = module.x["a]"].module.y[local.z[0]].aws_x.y[each.key]\n}', {"hashicorp/aws"}),
        ("import {\n  id = 1\n}", set()),
        ("removed {\n  from = aws_x.y\n}\nremoved {}", set()),
        ("locals {}\nvariable \"x\" {}", set()),
    ],
)  # fmt: skip
def test_declared_and_implied_providers(text: str, expected: set[str]) -> None:
    parsed = module(text)
    assert names(parsed) == expected
    assert (parsed.calls, list_gaps(parsed)) == ((), ())


@table(
    ("entry", "message"),
    [
        ("a = local.x", "not a literal string"),
        ('a = { source = "${x}" }', "not a literal string"),
        ('a = { (x) = "acme/a" }', "not a literal string"),
        ('a = { source = "a/b/c/d" }', "“a/b/c/d”"),
    ],
)
def test_unreadable_source_is_a_gap(entry: str, message: str) -> None:
    (gap,) = list_gaps(module(required(entry)))
    assert message in gap


def test_files_merge_and_override_replaces() -> None:
    one, two = required('a = { source = "acme/a" }'), required('b = { source = "acme/b" }')
    assert names(module(one, two)) == {"acme/a", "acme/b"}
    assert names(module(one, two, override=required('a = { source = "acme/c" }'))) == {"acme/c", "acme/b"}


def test_tftest_files_add_providers_and_module_calls() -> None:
    run = 'run "x" {\n  module {\n    source = "./t"\n  }\n}\n'
    text = f'mock_provider "mocked" {{}}\nprovider "aws" {{}}\n{run}module "y" {{\n  source = "./no"\n}}\n'
    parsed = module('module "y" {\n  source = "./yes"\n}\n', test=text)
    assert names(parsed) == {"hashicorp/aws"}
    assert parsed.calls == ("./yes", "./t")


def test_remote_or_computed_module_source_is_a_gap() -> None:
    calls = ('"./a"', '"../b"', '".\\\\c"', '"acme/x/cloud"', '"git::https://host.test/x"', '"./${x}"')
    text = "".join(f'module "m{number}" {{\n  source = {source}\n}}\n' for number, source in enumerate(calls))
    parsed = module(text + 'module "none" {}\n')
    assert parsed.calls == ("./a", "../b", ".\\c")
    computed, remote = list_gaps(parsed)
    assert "not a literal string" in computed
    assert "acme/x/cloud and 1 more" in remote


def test_module_source_secrets_are_redacted() -> None:
    parsed = module('module "m" {\n  source = "git::https://ada:s3cret@host.test/x?token=s3cret"\n}\n')
    (gap,) = list_gaps(parsed)
    assert "git::https://(secret)@host.test/x?token=(secret)" in gap
    assert "s3cret" not in gap


def test_implicit_host_matches_both_default_registries() -> None:
    implicit = ConfigurationRequirements(requirements=module(required('a = { source = "acme/a" }')).requirements)
    opentofu, terraform = (
        ProviderAddress.parse(f"registry.{domain}/acme/a") for domain in ("opentofu.org", "terraform.io")
    )
    assert implicit.requires(opentofu)
    assert implicit.requires(terraform)
    assert implicit.has_implicit_host(opentofu)
    explicit = ConfigurationRequirements(
        requirements=module(required('a = { source = "registry.terraform.io/acme/a" }')).requirements
    )
    assert not explicit.requires(opentofu)
    assert explicit.requires(terraform)
    assert not explicit.has_implicit_host(terraform)


def test_json_reads_repeated_keys() -> None:
    text = """{
      "//": "a comment",
      "terraform": {"required_providers": {"a": {"source": "acme/a"}}, "required_providers": [{"b": "1.0"}]},
      "resource": [{"aws_x": {"y": {"provider": "beta.west", "//": "z"}, "//": null}}, {"c_x": {"y": [{}, {}]}}],
      "module": {"m": {"source": "./m"}, "n": {"source": "${path.module}/n"}},
      "check": {"x": {"data": {"d_x": {"y": {}}}}},
      "locals": {"x": [1, {"y": null}]},
      "provider": null,
      "import": null
    }"""
    parsed = build_module([SourceFile(body=parse_json_body(text))])
    assert names(parsed) == {"acme/a", "hashicorp/b", "hashicorp/beta", "hashicorp/c", "hashicorp/d"}
    assert parsed.calls == ("./m",)
    (gap,) = list_gaps(parsed)
    assert "not a literal string" in gap


@table(
    ("text", "message"),
    [
        ("{", "line 1: invalid JSON"),
        ("[" * 200_000, "nested too deeply"),
        ("[1]", "JSON object"),
        ('{"module": "x"}', "JSON object"),
    ],
)
def test_invalid_json_configuration_is_rejected(text: str, message: str) -> None:
    with pytest.raises(UnreadableProblem, match=message):
        parse_json_body(text)


AWS = ProviderAddress.parse("acme/aws")
ONE = 'a = { source = "acme/aws", version = "1.0" }'


@table(
    ("texts", "override", "constraints"),
    [
        ((required('a = { source = "acme/aws", version = "~> 1.2, >= 1.2" }'),), "", ">= 1.2.0, ~> 1.2"),
        ((required('a = { source = "acme/aws" }'),), "", ""),
        ((required(ONE), 'provider "a" {\n  version = "< 2"\n}'), "",
         "1.0.0, < 2.0.0"),
        ((required(ONE + '\n b = { source = "acme/aws", version = "> 0.1" }'),), "", "> 0.1.0, 1.0.0"),
        ((required(ONE),), required('a = { source = "acme/aws" }'), ""),
        ((required(ONE), 'provider {}'), "", "1.0.0"),
        ((required('a = { source = "acme/aws", version = var.x }'),), "", None),
        ((required('a = { source = "acme/aws", version = "no version" }'),), "", None),
        ((required('b = { source = "acme/other", version = "1.0" }'),), "", None),
        ((required(ONE), 'module "x" {\n  source = "acme/x/y"\n}'), "", None),
    ],
)  # fmt: skip
def test_constraints_are_merged_or_unknown(texts: tuple[str, ...], override: str, constraints: str | None) -> None:
    parsed = module(*texts, override=override)
    needed = ConfigurationRequirements(requirements=parsed.requirements, gaps=list_gaps(parsed), has_configuration=True)
    assert needed.get_constraints(AWS) == constraints
    assert ConfigurationRequirements(requirements=parsed.requirements).get_constraints(AWS) is None


def test_constraints_from_provider_block_or_shorthand() -> None:
    implied = module('provider "aws" {\n  version = "~> 3.0"\n}')
    declared = module(required('aws = "~> 4.0"'))
    aws = ProviderAddress.parse("hashicorp/aws")
    for parsed, constraints in ((implied, "~> 3.0"), (declared, "~> 4.0")):
        assert (
            ConfigurationRequirements(requirements=parsed.requirements, has_configuration=True).get_constraints(aws)
            == constraints
        )


def test_moved_block_is_not_a_removed_block() -> None:
    assert module("moved {\n  from = module.a\n  to = module.b\n}").removed_blocks == ()
