"""Terragrunt's file functions, variables in module calls, and hosts that a configuration names indirectly."""

import json
from pathlib import Path

import pytest
from builders.configurations.blocks import INCLUDE, call, declare, unit, variable
from builders.configurations.on_disk import MAIN, UNIT, read, summarize, write_files

from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT, evaluate_expression, to_string
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules, RemoteCall, UnreadCause
from lockwarden.core.values import Client


def generate(contents: str) -> str:
    return f'generate "a" {{\n  path = "a.tf"\n  if_exists = "overwrite"\n  contents = {contents}\n}}\n'


@pytest.mark.parametrize(
    ("expression", "value"),
    [
        ('1 == 1 && !("a" != "a") ? "yes" : "no"', "yes"),
        ('false || false ? "a" : true ? "b" : "c"', "b"),
        ('true ? false ? "a" : "b" : "c"', "b"),
        ('{ a = { "b": 2 }, c = [x] }.a["b"]', "2"),
        ('"%{ if false }a%{ if x }b%{ endif }%{ else }c%{ endif }"', "c"),
        ("<<E\na\n  %{~ if true ~}\n  b\n%{ endif ~}\nE", "a\n  b\n"),
        ('1 == "1"', None),
        (f'"/stack/{UNKNOWN_TEXT}" == "/stack/app"', None),
        ('true && x ? "a" : "b"', None),
        ('{ a = "b", (x) = "c" }.a', None),
        ('"%{ for a in [] }%{ endfor }"', None),
        ('{\n  a = "b"\n  c = "d"\n}.c', "d"),
        ('true ? "a"', None),
        ('"${"%{ for a in b }"}c"', None),
        ('("a"', None),
        pytest.param("!" * 200 + "true", None, id="too long"),
    ],
)
def test_expression(expression: str, value: str | None) -> None:
    assert to_string(evaluate_expression(expression, lambda *_: None)) == value


@pytest.mark.parametrize(
    ("parent", "path", "line"),
    [
        (generate('file("./common/a.tf")'), "common/a.tf", 3),
        (generate('"${file("${get_repo_root()}/common/a.tf")}"'), "common/a.tf", 3),
        (generate('templatefile("common/a.tpl", { on = true, v = local.v, x = get_env("X") })'), "common/a.tpl", 5),
        (generate('templatefile("common/a.tpl", { on = true, v = trimspace(file("V")) })'), "common/a.tpl", 5),
        ('generate = read_terragrunt_config("../../common/a.hcl").generate\n', "common/a.hcl", 7),
        (generate('read_terragrunt_config("../../common/a.hcl").inputs.text'), "common/a.tf", 3),
    ],
)
def test_generated_contents_come_from_other_files(tmp_path: Path, parent: str, path: str, line: int) -> None:
    files = {
        UNIT: INCLUDE,
        MAIN: "",
        "root.hcl": parent + 'locals {\n  v = "2.0"\n}\n',
        "V": "2.0\n",
        "common/a.tf": declare("2.0"),
        "common/a.tpl": "# ${x}\n%{ if on ~}\n" + declare("${v}") + "%{ endif ~}\n",
        "common/a.hcl": generate(f"<<EOF\n{declare('2.0')}EOF") + 'inputs = { text = file("a.tf") }\n',
    }
    required = read(tmp_path, files)
    assert (summarize(required), required.is_complete) == (["acme/cloud 2.0"], True)
    assert [(item.path, item.line) for item in required.requirements] == [(str(tmp_path / path), line)]
    assert required.snippet_directories == ({tmp_path / "common"} if path.endswith(".tf") else set())


@pytest.mark.parametrize("name", ["../../../outside.tf", "link.txt", "missing.tf", "."])
def test_file_outside_the_repository_is_not_read(tmp_path: Path, name: str) -> None:
    write_files(tmp_path, {"outside.tf": declare("2.0"), f"repo/{MAIN}": ""})
    (tmp_path / "repo/live/app/link.txt").symlink_to(tmp_path / "outside.tf")
    required = read(tmp_path / "repo", {UNIT: generate(f'file("{name}")')})
    assert (summarize(required), required.is_complete) == ([], False)


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ('"${include.terraform.source}//a"', "a/b/c//a"),
        ('read_terragrunt_config("../other").terraform.source', "d/e/f"),
        ("read_terragrunt_config(find_in_parent_folders()).terraform.source", "a/b/c"),
        ('"git::x?ref=${chomp(file("V"))}"', "git::x?ref=v1.2.3"),
        ('read_terragrunt_config(".").terraform.source', ""),
        ('templatefile("self.tpl", {})', ""),
        ('templatefile(".env", {})', ""),
    ],
)
def test_terragrunt_source_comes_from_other_files(tmp_path: Path, source: str, expected: str) -> None:
    files = {
        UNIT: 'include {\n  path = "../terragrunt.hcl"\n}\n' + unit(source),
        "live/terragrunt.hcl": unit('"a/b/c"'),
        "live/other/terragrunt.hcl": unit('"d/e/f"'),
        "live/app/V": "v1.2.3\n",
        "live/app/self.tpl": 'locals {\n${templatefile("self.tpl", {})}',
        "live/app/.env": "TOKEN=abc",
    }
    assert [unread.call.source for unread in read(tmp_path, files).unread_calls] == [expected]


@pytest.mark.parametrize("settings", ['"text"', '{ contents = file("missing") }'])
def test_unreadable_generate_argument_is_a_gap(tmp_path: Path, settings: str) -> None:
    assert read(tmp_path, {UNIT: f"generate = {{ a = {settings} }}\n", MAIN: ""}).gaps


def test_module_of_a_test_has_unknown_inputs(tmp_path: Path) -> None:
    files = {
        MAIN: "",
        "live/app/a.tftest.hcl": 'run "a" {\n  module {\n    source = "./child"\n  }\n}\n',
        "live/app/child/main.tf": variable('default = "9.0"') + call("a/b/c", "version = var.v"),
    }
    assert [unread.cause for unread in read(tmp_path, files).unread_calls] == [UnreadCause.COMPUTED]


@pytest.mark.parametrize("text", ["TOKEN=abc", "1.2.3 TOKEN=abc", "# A comment.\nTOKEN=abc\n"])
def test_secret_file_cannot_become_part_of_a_source(tmp_path: Path, text: str) -> None:
    files = {UNIT: unit('"https://example.test/${file("../../.env")}.zip"'), ".env": text}
    (unread,) = read(tmp_path, files).unread_calls
    assert (unread.cause, unread.call.source) == (UnreadCause.COMPUTED, "")


@pytest.mark.parametrize(
    ("files", "edited"),
    [
        ({UNIT: unit("local.a.b") + 'locals {\n  a = yamldecode(file("v.yaml"))\n}\n'}, "live/app/v.yaml"),
        ({UNIT: INCLUDE + unit('join("", [include.root.locals.v])')}, "root.hcl"),
        ({MAIN: call("a/b/c", "version = f(local.v, local.v)")}, "live/app/locals.tf"),
        ({MAIN: variable('default = "1"') + call("a/b/c", "version = var.v")}, "live/app/a.auto.tfvars"),
    ],
)
def test_computed_call_changes_with_its_inputs(tmp_path: Path, files: dict[str, str], edited: str) -> None:
    def identify(checkout: str, value: str) -> set[str]:
        text = f'v = "{value}"\nlocals {{\n  v = "{value}"\n}}\n'
        root = read(tmp_path / checkout, {**files, edited: text})
        (unread,) = root.unread_calls
        assert unread.cause is UnreadCause.COMPUTED
        assert str(unread.call)
        return {unread.origin, *(part.origin for part in root.unread_parts)}

    assert identify("base", "1") == identify("same", "1") != identify("bumped", "2")


def test_nested_call_belongs_to_the_call_in_the_checkout(tmp_path: Path) -> None:
    (outer,) = read(tmp_path, {MAIN: call("a/b/c")}).unread_calls
    downloads = DownloadedModules()
    package = {"main.tf": (call("d/e/f") + call("./vendor").replace('"a"', '"b"')).encode(), "vendor": None}
    downloads.directories[outer.call] = downloads.add_package(package)
    nested, submodule = read(tmp_path, {}, downloads).unread_calls
    package_directory = downloads.directories[outer.call]
    assert [downloads.is_unreadable(package_directory, name) for name in ("vendor/a", "other")] == [True, False]
    assert downloads.files.get(tmp_path / MAIN) is None
    assert (nested.call.source, nested.origin) == ("d/e/f", outer.origin)
    assert (submodule.cause, submodule.origin) == (UnreadCause.UNSUPPORTED, outer.origin)


@pytest.mark.parametrize(
    ("root", "environ", "version"),
    [
        (variable('default = "1.0"') + call("./child", 'v = "${var.v}.1"'), {}, "1.0.1"),
        (call("./child"), {}, "9.0"),
        (variable('default = "1.0"') + call("./child", "v = var.v"), {"TF_VAR_v": "2.0"}, None),
        ('variable "v" {\n  default = "1.0"\n}\n' + call("./child", "v = var.v"), {}, None),
    ],
)
def test_version_comes_from_a_variable(tmp_path: Path, root: str, environ: dict, version: str | None) -> None:
    child = variable('default = "9.0"') + call("a/b/c", "version = var.v")
    (unread,) = read(tmp_path, {MAIN: root, "live/app/child/main.tf": child}, **environ).unread_calls
    assert unread.call.version == version


@pytest.mark.parametrize(
    ("source", "expected"),
    [("tfr:///a/b/c", "own.test/a/b/c"), ("tfr://other.test/a/b/c", "other.test/a/b/c")],
)
def test_terragrunt_default_registry_and_version(tmp_path: Path, source: str, expected: str) -> None:
    files = {UNIT: INCLUDE + 'terraform {\n  version = "~> 1.0"\n}\n', "root.hcl": unit(f'"{source}"')}
    (unread,) = read(tmp_path, files, TG_TF_DEFAULT_REGISTRY_HOST="own.test").unread_calls
    assert unread.call == RemoteCall(source=expected, version="~> 1.0", client=Client.TERRAFORM)


@pytest.mark.parametrize(
    ("name", "text", "host"),
    [
        ("a.tf", 'terraform {\n  cloud { hostname = "TFE.test" }\n}', "tfe.test"),
        ("a.tf", "terraform {\n  cloud {}\n}", "env.test"),
        ("a.tf", 'terraform {\n  backend "remote" {}\n}', "app.terraform.io"),
        ("a.tf.json", '{"terraform": {"backend": {"remote": {"hostname": "tfe.test"}}}}', "tfe.test"),
        ("a.tf", 'terraform {\n  cloud { hostname = "not a host" }\n}', ""),
        ("a.tf", 'terraform {\n  backend "s3" {}\n}', ""),
    ],
)
def test_generic_hostname_stands_for_the_backend(tmp_path: Path, name: str, text: str, host: str) -> None:
    files = {MAIN: call("localterraform.com/a/b/c"), f"live/app/{name}": text}
    (unread,) = read(tmp_path, files, TF_CLOUD_HOSTNAME="env.test").unread_calls
    assert unread.call.backend_host == host


def test_without_git_a_file_of_comments_generates_nothing(tmp_path: Path) -> None:
    required = read(tmp_path, {UNIT: generate('file("header")'), "live/app/header": "# One.\n\n// Two.\n", MAIN: ""})
    assert required.is_complete


def test_large_file_is_read(tmp_path: Path) -> None:
    assert len(read(tmp_path, {MAIN: "# A comment.\n" * 10_000 + call("a/b/c")}).unread_calls) == 1


def test_inputs_of_a_file_without_includes_are_evaluated(tmp_path: Path) -> None:
    source = '"https://example.test/${read_terragrunt_config("../a.hcl").inputs.name}.zip"'
    (unread,) = read(tmp_path, {UNIT: unit(source), "live/a.hcl": 'inputs = { name = "net" }\n'}).unread_calls
    assert unread.call.source == "https://example.test/net.zip"


def test_other_arguments_of_a_read_file_are_unknown(tmp_path: Path) -> None:
    files = {UNIT: unit('read_terragrunt_config("../a.hcl").download_dir'), "live/a.hcl": 'download_dir = "a"\n'}
    assert [unread.cause for unread in read(tmp_path, files).unread_calls] == [UnreadCause.COMPUTED]


def test_unreadable_variable_file_leaves_a_source_unknown(tmp_path: Path) -> None:
    files = {MAIN: variable('default = "1.0.0"') + call("a/b/c", "version = var.v"), "live/app/broken.tf": "locals {"}
    assert [unread.cause for unread in read(tmp_path, files).unread_calls] == [UnreadCause.COMPUTED]


def test_source_in_a_downloaded_module_can_use_its_locals(tmp_path: Path) -> None:
    (outer,) = read(tmp_path, {MAIN: call("a/b/c")}).unread_calls
    downloads = DownloadedModules()
    inner = 'locals {\n  v = "2.0.0"\n}\n' + call("d/e/f", "version = local.v")
    downloads.directories[outer.call] = downloads.add_package({"main.tf": inner.encode()})
    assert [unread.call.version for unread in read(tmp_path, {}, downloads).unread_calls] == ["2.0.0"]


@pytest.mark.parametrize(("directory", "key"), [("", "test.a.run"), ("tests/", "test.tests.a.run")])
def test_installed_module_of_a_test_is_found_by_its_key(tmp_path: Path, directory: str, key: str) -> None:
    source = "git::https://example.test/m.git"
    installed = {"Modules": [{"Key": key, "Source": source, "Dir": ".terraform/modules/m"}]}
    files = {
        MAIN: "",
        f"live/app/{directory}a.tftest.hcl": f'run "run" {{\n  module {{\n    source = "{source}"\n  }}\n}}\n',
        "live/app/.terraform/modules/modules.json": json.dumps(installed),
        "live/app/.terraform/modules/m/main.tf": 'resource "random_id" "a" {}\n',
    }
    required = read(tmp_path, files)
    assert (required.unread_calls, len(required.requirements)) == ((), 1)
