"""What `check` concludes about a module that it could not read."""

import pytest
from end_to_end.support.modules.remote_modules import GIT_MODULE, MODULE_HOST, REGISTRY_MODULE, render_call
from end_to_end.support.repositories.fix_project import Project, list_codes

from lockwarden.demo.world import Response

S3 = "s3::https://s3.amazonaws.com/bucket/{}.zip"


def refuse(project: Project, status: int) -> None:
    paths = ("/m/acme/net/cloud/versions", "/net.zip", "/net.git/info/refs")
    site = dict.fromkeys(paths, Response(status=status))
    site["/.well-known/terraform.json"] = Response.from_json({"modules.v1": "/m/"})
    project.publish("old", sites=[(MODULE_HOST, site)])


@pytest.mark.parametrize(
    ("source", "token", "hint"),
    [
        (REGISTRY_MODULE, "expired", "TF_TOKEN_modules_example_test"),
        (REGISTRY_MODULE, "", "TF_TOKEN_modules_example_test"),
        (f"https://{MODULE_HOST}/net.zip", "", ".netrc"),
        (f"{GIT_MODULE}?ref=v1", "", "credential helper"),
    ],
)
def test_failed_download_is_incomplete(project: Project, source: str, token: str, hint: str) -> None:
    refuse(project, 401)
    if token:
        project.lockwarden.environment["TF_TOKEN_modules_example_test"] = token
    project.require("", render_call(source))
    problems = project.check("--fetch-modules", "--format=json", expected=3).report["lock_files"][0]["problems"]
    (problem,) = (problem for problem in problems if problem["severity"] != "note")
    assert (problem["code"], problem["path"], problem["line"]) == ("module-not-read", "main.tf", 6)
    assert hint in problem["hint"]


@pytest.mark.parametrize(
    ("name", "template"),
    [
        ("main.tf", render_call(S3.format("VERSION"))),
        ("terragrunt.hcl", 'locals {\n  url = run_cmd("echo", "VERSION")\n}\nterraform {\n  source = local.url\n}\n'),
    ],
)
def test_unreadable_call_is_incomplete_only_if_changed(project: Project, name: str, template: str) -> None:
    project.write({name: template.replace("VERSION", "v1")})
    assert list_codes(project.check("--fetch-modules").out) == []
    project.commit()
    assert list_codes(project.check("--fetch-modules", "--base=HEAD").out) == []
    project.write({name: template.replace("VERSION", "v2")})
    project.check("--base=HEAD")
    assert list_codes(project.check("--fetch-modules", expected=3).out) == ["module-not-read"]
    project.commit()
    assert list_codes(project.check("--fetch-modules", "--base=HEAD~", expected=3).out) == ["module-not-read"]
