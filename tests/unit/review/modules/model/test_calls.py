"""Extracting module calls from configuration, override and test files."""

from builders.module_calls import extract_module_calls

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.terraform.configuration.parsing.json_parser import parse_json_body
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile

REGISTRY = "registry.opentofu.org"


def hcl_file(text: str, name: str = "main.tf", *, override: bool = False, test: bool = False) -> SourceFile:
    return SourceFile(path=name, body=parse_native_body(text), override=override, test=test)


def extract_call(*files: SourceFile) -> ModuleCall:
    (call,) = extract_module_calls(files)
    return call


def test_call_records_source_line() -> None:
    text = (
        '# why\nlocals {\n  a = <<-EOT\n    module\n  EOT\n}\n\nmodule "m" {\n  count = 2\n  source = "./a" # here\n}\n'
    )
    call = extract_call(hcl_file(text))
    assert (call.name, call.path, call.line, call.source) == ("m", "main.tf", 10, "./a")
    assert extract_call(hcl_file(text.replace("\n", "\r\n"))).line == 10


def test_json_call_records_source_line() -> None:
    text = (
        '{\n  "//": "a \\" : {", "locals": {"module": {"source": "./b"}},\n'
        '  "module": [\n    {"m": {\n      "source"\n  : "./a"}},\n    {"n": [{"source": "${var.x}"}]}\n  ]\n}\n'
    )
    first, second = extract_module_calls([SourceFile(path="main.tf.json", body=parse_json_body(text))])
    assert (first.name, first.line, first.source) == ("m", 5, "./a")
    assert (second.name, second.line, second.source) == ("n", 7, "")
    assert second.classify(REGISTRY).pinning is Pinning.UNKNOWN


def test_override_replaces_only_its_own_arguments() -> None:
    base = hcl_file('module "m" {\n  source = "a/b/c"\n  version = "1.0.0"\n}\nmodule "n" {\n  source = "./n"\n}\n')
    version = hcl_file('module "m" {\n  version = "~> 1"\n}\n', "override.tf", override=True)
    first, second = extract_module_calls([version, base])
    assert (first.path, first.line, first.source, first.version) == ("main.tf", 2, "a/b/c", "~> 1")
    assert second.source == "./n"
    source = hcl_file('\nmodule "m" {\n  source = "d/e/f"\n}\n', "m_override.tf", override=True)
    first, _ = extract_module_calls([base, source])
    assert (first.path, first.line, first.source, first.version) == ("m_override.tf", 3, "d/e/f", "1.0.0")


def test_override_without_base_is_invalid() -> None:
    call = extract_call(hcl_file('module "m" {\n  source = "./a"\n}\n', override=True))
    assert call.classify(REGISTRY).pinning is Pinning.REFUSED
    assert "override" in call.classify(REGISTRY).reason


def test_call_without_source_is_invalid() -> None:
    for text, line in (('module "m" {}\n', 1), ('module "m" {\n  source = ""\n}\n', 2), ("\nmodule {}\n", 2)):
        call = extract_call(hcl_file(text))
        assert (call.line, call.classify(REGISTRY).pinning) == (line, Pinning.REFUSED)


def test_non_constant_arguments_are_unknown() -> None:
    for value, reason in (
        ("var.where", "`source` depends on var.where"),
        ('"./${var.x}"', "`source` is an expression"),
        ("null", "`source` depends on null"),
    ):
        result = extract_call(hcl_file(f'module "m" {{\n  source = {value}\n}}\n')).classify(REGISTRY)
        assert result.pinning is Pinning.UNKNOWN
        assert result.reason.startswith(reason)
    version = 'module "m" {\n  source = "SOURCE"\n  version = var.v\n}\n'
    result = extract_call(hcl_file(version.replace("SOURCE", "a/b/c"))).classify(REGISTRY)
    assert (result.kind, result.pinning) == ("registry", Pinning.UNKNOWN)
    assert "var.v" in result.reason
    assert extract_call(hcl_file(version.replace("SOURCE", "./a"))).classify(REGISTRY).pinning is Pinning.REFUSED


def test_only_run_blocks_call_modules_in_test_files() -> None:
    text = 'module "m" {\n  source = "./no"\n}\nrun "r" {\n  module {\n    source = "./yes"\n  }\n}\n'
    text += "run {\n  module {\n  }\n}\n"
    first, second = extract_module_calls([hcl_file(text, "a.tftest.hcl", test=True)])
    assert (first.name, first.source, first.test, first.line) == ("r", "./yes", True, 6)
    assert (second.name, second.invalid_reason) == ("", "the `module` block has no `source`")


def test_repr_omits_secret_in_source() -> None:
    call = extract_call(hcl_file('module "m" {\n  source = "git::https://ada:s3cret@example.test/a"\n}\n'))
    assert call.source.count("s3cret") == 1
    assert "s3cret" not in repr(call)
