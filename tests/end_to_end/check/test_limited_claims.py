"""A passing check claims only what was checked: registry proxies, symlinks and manifest hashes."""

from dataclasses import replace

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, render_entry, render_header
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    REMOTE_MODULE,
    Project,
    list_codes,
    render_rule,
)
from fakes.git_commands import git
from servers.https import make_world_handler

from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.world import Response, World

pytestmark = pytest.mark.for_coverage

PROXY = "proxy.example.test"
REGISTRY = "registry.terraform.io"
TOKEN = "dXNlcjpzZWNyZXQtMTIzNDU2"
REQUIRE_ORIGIN = render_rule("require", "origin = true")


@pytest.fixture
def proxied(project: Project, tmp_path) -> Project:
    """A `host` block sends requests to a proxy that signs its own builds and has a token in every URL."""
    own = replace(project.releases["all replaced"], address=f"{PROXY}/acme/widget")
    proxy = World.from_sites(build_registry_sites((own,)))
    origin = make_world_handler(project.publish("old"))

    def respond(host, path, headers) -> Response:
        if host != PROXY:
            return origin(host, path, headers)
        if not path.startswith(f"/{TOKEN}/"):
            return Response.from_status(403)
        response = proxy.respond(host, path.removeprefix(f"/{TOKEN}"))
        return replace(response, body=response.body.replace(b"/releases/", f"/{TOKEN}/releases/".encode()))

    project.server.serve(respond)
    settings = tmp_path / "terraformrc"
    settings.write_text(
        f'host "{REGISTRY}" {{\n  services = {{ "providers.v1" = "https://{PROXY}/{TOKEN}/v1/providers/" }}\n}}\n'
        f'credentials "{REGISTRY}" {{\n  token = "for-the-proxy"\n}}\n'
    )
    project.lockwarden.environment["TF_CLI_CONFIG_FILE"] = str(settings)
    project.lock_file.write_text(project.render("all replaced"))
    return project


def test_result_names_the_proxy(proxied: Project) -> None:
    assert PROXY in proxied.check().out.splitlines()[-1]
    provider = proxied.check("--format=json").provider("widget")
    assert [source["proxy"] for source in provider["findings"]] == [PROXY]
    assert [problem["code"] for problem in provider["problems"]] == ["registry-proxied"]
    assert not proxied.server.journal.to(REGISTRY)


def test_proxy_satisfies_origin_only_with_a_pinned_key(proxied: Project) -> None:
    proxied.write({".lockwarden.hcl": REQUIRE_ORIGIN})
    assert list_codes(proxied.check(expected=1).out) == ["origin-required"]
    pin = render_rule(f'signing_key "{proxied.releases["old"].offered[0].fingerprint}"')
    proxied.write({".lockwarden.hcl": REQUIRE_ORIGIN + pin})
    proxied.check()


@pytest.mark.parametrize("how", ["option", "policy", "other provider"])
def test_with_origin_queries_the_real_registry(proxied: Project, how: str) -> None:
    saved = render_rule("sources", "with_origin = true")
    proxied.write({".lockwarden.hcl": {"option": "", "policy": saved}.get(how, saved.replace("*/*/*", "other/*"))})
    options = ["--with-origin"] if how == "option" else []
    proxied.check(*options, expected=0 if how == "other provider" else 1)
    proxied.lock_file.write_text(proxied.render("old"))
    proxied.check(*options, expected=1 if how == "other provider" else 0)
    assert not any(request.authorization for request in proxied.server.journal.to(REGISTRY))


@pytest.mark.parametrize("options", [(), ("--with-origin",)])
def test_bundle_replays_without_the_token(proxied: Project, options: tuple[str, ...]) -> None:
    proxied.lock_file.write_text(proxied.render("old" if options else "all replaced"))
    proxied.write({".lockwarden.hcl": render_rule(f'signing_key "{proxied.releases["old"].offered[0].fingerprint}"')})
    proxied.run("bundle", "--platform=auto", "--output=bundle", *options)
    assert TOKEN.encode() not in (proxied.directory / "bundle").read_bytes()
    verdicts = proxied.lockwarden.run("check", "--evidence=bundle", "--format=json", folder=proxied.directory).verdicts
    assert {verdict for hash_, verdict in verdicts("widget").items() if hash_.startswith("zh:")} == {"confirmed"}


def test_path_token_is_in_no_output(proxied: Project) -> None:
    proxied.lock_file.write_text(proxied.render("all replaced", PLANTED_ZH))
    commands = [("check", "-v", f"--format={name}") for name in ("text", "json", "markdown", "sarif", "junit")]
    commands += [("check", "--explain=acme/widget"), ("keys", "--format=json"), ("config",), ("fix", "--dry-run")]
    for failing in (False, True):
        if failing:
            proxied.server.serve(
                lambda _host, path, _headers: Response.from_json({"error": f"bad {TOKEN}"}, status=403)
            )
        for command in commands:
            result = proxied.lockwarden.run(*command, folder=proxied.directory)
            assert TOKEN not in result.out + result.err, command


@pytest.mark.parametrize("target", ["../notes.hcl", f"../{LOCK_FILE}"])
def test_changed_only_verifies_a_new_symlink(project: Project, target: str) -> None:
    project.write(dict.fromkeys(("notes.hcl", LOCK_FILE), project.render("old", PLANTED_ZH)))
    project.commit()
    (project.directory / "prod").mkdir()
    (project.directory / "prod" / LOCK_FILE).symlink_to(target)
    check = ("-r", "--changed-only", "--base=HEAD")
    assert "disowned" in list_codes(project.check(*check, expected=1).out)
    project.commit()
    project.check(*check)


@pytest.mark.parametrize("command", ["check", "fix", "lock", "resolve"])
@pytest.mark.parametrize("target", ["../secrets", ".env"])
@pytest.mark.parametrize("text", ["hunter2 = = hunter2\n", "# hunter2\n", "<<<<<<< a\nhunter2\n=======\n>>>>>>> b\n"])
def test_file_behind_a_symlink_is_never_quoted(project: Project, command: str, target: str, text: str) -> None:
    git(project.directory, "init")
    (project.directory / target).write_text(text)
    project.lock_file.unlink()
    project.lock_file.symlink_to(target)
    result = project.run(command, expected=2)
    assert "hunter2" not in result.out + result.err


def test_manifest_hash_satisfies_no_requirement(project: Project) -> None:
    release = project.releases["old"]
    (manifest,) = (f"zh:{line.split()[0]}" for line in release.sums.decode().splitlines() if "manifest" in line)
    project.lock_file.write_text(render_header() + render_entry(release, [manifest, release.packages[LINUX].h1]))
    project.write({".lockwarden.hcl": render_rule("require", 'schemes = ["zh"]')})
    assert list_codes(project.check(expected=1).out) == ["scheme-required"]
    project.lock_file.write_text(render_header() + render_entry(release, [manifest]))
    project.write({".lockwarden.hcl": render_rule("require", 'signatures = ["gpg"]')})
    assert {"signature-required", "install-fails"} <= set(list_codes(project.check(expected=1).out))


def test_proxy_cannot_supply_new_hashes_if_the_policy_requires_the_origin(proxied: Project) -> None:
    proxied.lock_file.write_text(proxied.render("all replaced", platforms=[]))
    proxied.write({".lockwarden.hcl": REQUIRE_ORIGIN})
    verdicts = proxied.check("--format=json", expected=1).verdicts("widget")
    assert verdicts[proxied.releases["all replaced"].packages[LINUX].h1] == "offered"


def test_host_block_for_a_private_registry_satisfies_origin(project: Project, tmp_path) -> None:
    private = replace(project.releases["old"], address="private.example.test/acme/widget")
    project.releases["behind"] = replace(private, address=f"{PROXY}/acme/widget")
    project.publish("behind")
    settings = tmp_path / "terraformrc"
    services = f'{{ "providers.v1" = "https://{PROXY}/v1/providers/" }}'
    settings.write_text(f'host "private.example.test" {{\n  services = {services}\n}}\n')
    project.lockwarden.environment["TF_CLI_CONFIG_FILE"] = str(settings)
    project.lock_file.write_text(project.render("old").replace(REGISTRY, private.host))
    project.write({".lockwarden.hcl": REQUIRE_ORIGIN})
    assert list_codes(project.check("--no-config").out) == []


@pytest.mark.parametrize(
    ("path", "has_credentials", "code"),
    [
        (TOKEN[::-1], False, "credentials-rejected"),
        ("repository", True, "credentials-rejected"),
        ("repository", False, "credentials-required"),
    ],
)
def test_refusal_is_blamed_on_the_proxy(
    proxied: Project, tmp_path, path: str, has_credentials: bool, code: str
) -> None:
    settings = (tmp_path / "terraformrc").read_text().replace(TOKEN, path)
    if not has_credentials:
        settings = settings.partition("credentials")[0]
    (tmp_path / "terraformrc").write_text(settings)

    (problem,) = proxied.check("--format=json", expected=3).provider("widget")["problems"]
    assert problem["code"] == code
    assert PROXY in problem["message"]
    assert PROXY in problem["hint"]


def test_refusal_of_a_module_is_blamed_on_the_proxy(proxied: Project, tmp_path) -> None:
    services = f'{{ "modules.v1" = "https://{PROXY}/modules/" }}'
    (tmp_path / "terraformrc").write_text(f'host "{REGISTRY}" {{\n  services = {services}\n}}\n')
    proxied.require("", REMOTE_MODULE)
    output = proxied.lockwarden.run("modules", "--lock", folder=proxied.directory, expected=3)
    assert f"`host` block for {REGISTRY}" in output.out + output.err


def test_starter_policy_keeps_checking_the_proxy(proxied: Project) -> None:
    proxied.lock_file.write_text(proxied.render("old"))
    assert REGISTRY in proxied.run("init", "--write", "--with-origin").err
    assert "disowned" in list_codes(proxied.check(expected=1).out)


def test_starter_policy_saves_the_origin_if_a_mirror_replaces_the_proxy(proxied: Project, tmp_path) -> None:
    proxied.publish("old", mirrored=["old"])
    proxied.lock_file.write_text(proxied.render("old"))
    with (tmp_path / "terraformrc").open("a") as settings:
        settings.write(f'provider_installation {{\n  network_mirror {{ url = "{MIRROR_URL}" }}\n}}\n')
    proxied.run("init", "--write", "--with-origin")
    assert list_codes(proxied.check().out) == []


def test_missing_version_is_blamed_on_the_proxy(proxied: Project) -> None:
    proxied.lock_file.write_text(proxied.render("new"))
    problems = proxied.check("--format=json", expected=1).provider("widget")["problems"]
    (message,) = (problem["message"] for problem in problems if problem["code"] == "version-withdrawn")
    assert message.startswith(PROXY)
