"""A sample module listing for the tests of every report format."""

from builders.module_calls import extract_module_calls
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile
from lockwarden.core.values.clients import Client

TEXT = """
module "registry" {
  source  = "acme/vpc/aws"
  version = "~> 1.0"
}
module "secret" {
  source = "git::http://ada:s3cret@example.test/vpc.git?sshkey=s3cret"
}
module "unknown" {
  source = var.where
}
run {}
"""


def make_module_listing() -> ModuleListing:
    def list_call(index: int) -> ListedCall:
        call = calls[index]
        return ListedCall(key=call.name, call=call, classification=call.classify("registry.opentofu.org"))

    calls = extract_module_calls([SourceFile(path="infra/main.tf", body=parse_native_body(TEXT))])
    registry = ListedCall(
        key="registry",
        call=calls[0],
        classification=calls[0].classify("registry.opentofu.org"),
        installed=InstalledState.INSTALLED,
        directory="infra/.terraform/modules/registry",
        version="1.4.0",
    )
    test = SourceFile(
        path="infra/a.tftest.hcl",
        body=parse_native_body('run "r" {\n  module {\n    source = "a/b/c"\n  }\n}\n'),
        test=True,
    )
    (run,) = extract_module_calls([test])
    tested = ListedCall(
        key="r",
        call=run,
        classification=run.classify("registry.opentofu.org"),
        installed=InstalledState.NOT_INSTALLED,
    )
    return ModuleListing(
        path="infra",
        client=Client.OPENTOFU,
        calls=(registry, list_call(1), list_call(2), tested),
        problems=(ReadingProblem(path="infra/x.tf", line=3, message="it cannot be read"),),
    )
