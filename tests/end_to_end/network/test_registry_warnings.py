"""A registry's `warnings` reach the report whole, unless they echo the token."""

import json
from urllib.parse import quote

import pytest

from lockwarden.demo.world import Response

HONEST = "Retired. The token scopes are at https://wiki.example.test/view?pageId=81234 for now."


def list_reported(project, token, warnings, **variables):
    world = project.publish("old")

    def respond(host, path, _headers):
        response = world.respond(host, path)
        if path.endswith("/versions"):
            return Response.from_json({**json.loads(response.body), "warnings": warnings})
        return response

    project.server.serve(respond)
    arguments = ("check", "--format=json")
    result = project.lockwarden.run(
        *arguments, folder=project.directory, TF_TOKEN_registry_terraform_io=token, **variables
    )
    assert "registry-warning" in result.out
    return result.out + result.err


@pytest.mark.parametrize("token", ["8-chars!", "a-long/and+made-up-token-value"])
@pytest.mark.parametrize("encode", [str, quote], ids=["plain", "percent-encoded"])
def test_only_the_warning_with_the_token_is_withheld(project, token, encode):
    output = list_reported(project, token, [f"Bearer {encode(token)} expires soon", HONEST])
    assert encode(token) not in output
    assert HONEST in output


@pytest.mark.parametrize("token", ["token", "wiki.example", "81234"])
def test_token_that_is_an_ordinary_word_does_not_hide_an_honest_warning(project, token):
    assert HONEST in list_reported(project, token, [HONEST])


def test_only_the_segment_of_a_host_blocks_path_is_hidden(project):
    settings = project.directory.parent / "proxy.tfrc"
    services = '{ "providers.v1" = "https://proxy.example.test/remote-2024/" }'
    settings.write_text(f'host "other.example.test" {{\n  services = {services}\n}}\n')
    output = list_reported(project, "token", ["remote-2024 is read-only"], TF_CLI_CONFIG_FILE=str(settings))
    assert "REDACTED is read-only" in output
