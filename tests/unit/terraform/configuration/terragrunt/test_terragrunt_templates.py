"""Directives and literal constraints in the templates of `generate` blocks."""

from pathlib import Path

import pytest
from builders.configurations.blocks import CLOUD, declare, generate, required
from builders.configurations.on_disk import MAIN, UNIT, read

from lockwarden.core.terraform.configuration.editing import VersionLiteral, find_version_spans
from lockwarden.core.workspace.layout.template_readers import list_possible_templates

PIN = declare("1.0.0")
ENTRY = 'cloud = { source = "acme/cloud", version = "1.0.0" }'
LOCALS = 'locals {\n  v = "1.0.0"\n  lines = "# a\\n# b\\n"\n}\n'
TAGS = 'tags = {\n%{ for key, value in local.tags ~}\n  ${key} = "${value}"\n%{ endfor ~}\n}'


def branch(then: str, otherwise: str = "", condition: str = 'get_env("CI") != ""') -> str:
    return f"%{{ if {condition} }}\n{then}\n%{{ else }}\n{otherwise}\n%{{ endif }}\n"


def provider(body: str, name: str = "cloud") -> str:
    return f'provider "{name}" {{\n{body}\n}}\n'


def read_template(top: Path, template: str):
    return read(top, {MAIN: "", UNIT: LOCALS + generate(template)})


@pytest.mark.parametrize(
    "part",
    [
        provider(branch('assume_role {\nrole = "${local.role}"\n}', 'profile = "dev"')),
        provider(branch(branch(TAGS), branch(TAGS))),
        provider('role = "%{ if local.x }a%{ else }b%{ endif }"'),
        branch(provider('alias = "dns"')),
        "%{ for region in local.regions }\n" + provider('alias = "${region}"') + "%{ endfor }\n",
        branch(provider('version = "2"\n' + TAGS), condition="false"),
    ],
)
def test_directive_that_changes_no_requirement_is_skipped(tmp_path: Path, part: str) -> None:
    for template in (PIN + part, part + PIN):
        root = read_template(tmp_path, template)
        assert (root.is_complete, root.get_constraints(CLOUD)) == (True, "1.0.0")


@pytest.mark.parametrize(
    "template",
    [
        PIN + provider(branch('version = "2"')),
        PIN + provider(branch("", 'version = "2"')),
        PIN + provider(branch(branch("", branch('version = "2"')))),
        PIN + provider(branch("${local.arguments}")),
        PIN + provider(TAGS) + branch(provider('version = "2"')),
        PIN + provider(TAGS) + "%{ endif }\n",
        PIN + provider(branch("a = 1") * 200),
        PIN + provider(branch("#" * 300_000)),
        PIN + provider("%{ if x }" * 70),
        required(branch(ENTRY)),
        required(branch(ENTRY, ENTRY)),
        required(branch("cloud = { version = local.a }", "cloud = { version = local.b }")),
        declare("%{ if local.x }1%{ else }2%{ endif }"),
        required(ENTRY + "\n" + branch('other = { source = "acme/other" }')),
    ],
)
def test_directive_that_may_change_a_constraint_makes_it_unknown(tmp_path: Path, template: str) -> None:
    assert read_template(tmp_path, template).find_unknown_constraint(CLOUD) is not None


@pytest.mark.parametrize(
    "part",
    [
        branch(provider("", "other")),
        branch("", provider("", "other")),
        branch("", branch('resource "other_thing" "a" {}')),
        branch('module "a" {\n  source = "./a"\n}'),
        "locals {\n" + branch("v = f(1)", "v = f(2)") + "}\n",
    ],
)
def test_other_requirement_that_varies_leaves_the_root_partly_read(tmp_path: Path, part: str) -> None:
    for template in (provider(TAGS) + PIN + part, part + PIN):
        root = read_template(tmp_path, template)
        assert [item.constraints for item in root.requirements] == [{"1.0.0"}]
        assert (root.is_complete, root.find_unknown_constraint(CLOUD)) == (False, None)


def test_loop_variable_hides_a_template_variable(tmp_path: Path) -> None:
    block = 'generate "a" {\npath = "a.tf"\nif_exists = "overwrite"\ncontents = %s\n}\n'
    template = PIN + "%{ for name in names }\n" + provider("", "${name}") + "%{ endfor }\n"
    files = {MAIN: "", UNIT: block % 'templatefile("a.tpl", { name = "cloud" })', "live/app/a.tpl": template}
    assert not read(tmp_path, files).is_complete
    assert read(tmp_path, {UNIT: block % '"provider cloud {\\n%{ if x }a = 1%{ endif }\\n}"'}).is_complete


def edit(top: Path, text: str) -> str:
    (requirement,) = read(top, {MAIN: "", UNIT: text}).requirements
    path = Path(requirement.path)
    data = path.read_bytes()
    for start, end in find_version_spans(data, path.name, VersionLiteral("cloud", requirement.line, "1.0.0")):
        data = data[:start] + b'"2.0.0"' + data[end:]
    return data.decode()


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    "template",
    [
        '# Café "1.0.0" $${a}\n' + declare("HERE") + provider('a = "1.0.0"\nb = ${f("${x}",\n1)}'),
        "${local.lines}\n" + declare("HERE"),
        provider(TAGS) + declare("HERE"),
        branch(PIN, declare("HERE"), condition="false"),
        branch(declare("HERE"), PIN, condition="true"),
        provider(branch("a = 1") + 'version = "HERE"'),
    ],
)
def test_only_the_constraint_that_the_unit_reads_is_edited(tmp_path: Path, template: str, newline: str) -> None:
    script = generate("echo 'a'\n", "a.sh").replace('"file"', '"script"') + 'generate "off" {\ndisable = true\n}\n'
    text = (LOCALS + script + generate(template)).replace("\n", newline)
    assert edit(tmp_path, text.replace("HERE", "1.0.0")) == text.replace("HERE", "2.0.0")


def test_json_heredoc_and_template_file_are_edited(tmp_path: Path) -> None:
    text = generate('{"terraform": {"required_providers": {"cloud": {"version": "1.0.0"}}}}\n', "a.tf.json")
    assert edit(tmp_path, text) == text.replace("1.0.0", "2.0.0")
    (tmp_path / "live/a.tpl").write_text(provider(TAGS) + PIN)
    block = 'generate "a" {\npath = "a.tf"\nif_exists = "overwrite"\ncontents = templatefile("../a.tpl", {})\n}\n'
    assert edit(tmp_path, block) == provider(TAGS) + declare("2.0.0")


@pytest.mark.parametrize(
    "block",
    [
        generate(declare("${local.v}")),
        generate(required('cloud = { version = ${"\\"1.0.0\\""} }')),
        generate(declare('${"1.0.0"}')),
        generate(declare('1.0.0${""}')),
        generate(required("cloud = {\n" + branch('version = "${local.v}"', 'version = "1.0.0"', "true") + "}")),
        generate(PIN).replace("<<-", "trimspace(<<-").replace("  EOF\n", "  EOF\n)\n"),
    ],
)
def test_computed_constraint_stays(tmp_path: Path, block: str) -> None:
    assert edit(tmp_path, block + LOCALS) == block + LOCALS


@pytest.mark.parametrize(
    ("path", "disable", "may_use"),
    [
        ("../root.hcl", 'get_env("OFF")', True),
        ("../root.hcl", "true", False),
        ('../${get_env("NAME")}.hcl', "false", True),
        ('../other/${get_env("NAME")}.hcl', "false", False),
    ],
)
def test_unread_part_may_use_a_template(tmp_path: Path, path: str, disable: str, may_use: bool) -> None:
    parent = generate(PIN, settings=f'if_exists = "overwrite"\ndisable = {disable}')
    root = read(tmp_path, {MAIN: "", UNIT: f'include {{\npath = "{path}"\n}}\n', "live/root.hcl": parent})
    found = list_possible_templates(root, [tmp_path / "live/root.hcl", tmp_path / MAIN], Path.resolve)
    assert [file.name for file in found] == ["root.hcl"] * may_use
