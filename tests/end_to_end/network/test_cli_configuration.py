"""Tests for how the CLI configuration selects sources and where credentials are sent."""

import json
from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.three_providers import HOST, MIRROR, ThreeProviders
from end_to_end.support.mirrors.discovered_config import (
    MIRROR_HOST,
    OCI_CREDENTIALS,
    OCI_HOST,
    SECRET,
    THREE_METHODS,
    run,
)
from end_to_end.support.mirrors.oci_mirrors import ON_LINUX
from servers.https import HttpsServer
from servers.installed import CommandResult, Lockwarden
from servers.journal import Request

from lockwarden.demo.world import Response


def list_sources(result: CommandResult) -> dict[str, list[str]]:
    """Map each provider name to the source IDs in its findings."""
    return {
        provider["address"].rpartition("/")[2]: [finding["source"] for finding in provider["findings"]]
        for lock_file in result.report["lock_files"]
        for provider in lock_file["providers"]
    }


def list_queried_hosts(server: HttpsServer, name: str) -> set[str]:
    return {request.host for request in server.journal.requests if f"/acme/{name}/" in request.path}


class TestSources:
    def test_each_provider_uses_its_configured_source(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text(THREE_METHODS + OCI_CREDENTIALS)
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert list_sources(result) == {"one": [OCI_HOST], "two": [MIRROR_HOST], "three": ["direct"]}
        assert {
            finding["outcome"] for name in list_sources(result) for finding in result.provider(name)["findings"]
        } == {"answered"}
        assert list_queried_hosts(all_sources, "one") == {OCI_HOST}
        assert list_queried_hosts(all_sources, "two") == {MIRROR_HOST}
        assert MIRROR_HOST not in list_queried_hosts(all_sources, "three")
        assert [source["id"] for source in result.report["sources"]] == [OCI_HOST, MIRROR_HOST, "direct"]
        with_secret = [request for request in all_sources.journal.requests if request.authorization]
        assert {request.host for request in with_secret} == {OCI_HOST}
        chains = result.provider("one")["findings"][0]["chains"]
        assert {chain["credentials"] for chain in chains} == {f"oci_credentials block ({home / '.tofurc'}:14)"}

    def test_source_option_overrides_configuration(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text(THREE_METHODS)
        result = run(lockwarden, "check", "--source", "direct", *ON_LINUX, folder=folder)
        assert result.code == 0
        assert list_sources(result) == {"one": ["direct"], "two": ["direct"], "three": ["direct"]}
        assert {request.host for request in all_sources.journal.requests} == {HOST}

    def test_provider_without_source_is_reported_and_not_queried(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text(
            f'provider_installation {{\n  direct {{\n    exclude = ["{HOST}/acme/one"]\n  }}\n}}\n'
        )
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert result.code == 3
        assert list_sources(result) == {"one": [], "two": ["direct"], "three": ["direct"]}
        assert [problem["code"] for problem in result.provider("one")["problems"]] == ["no-source"]
        assert set(result.verdicts("one").values()) == {"unchecked"}
        assert set(result.verdicts("two").values()) == {"confirmed"}
        assert list_queried_hosts(all_sources, "one") == set()
        text = run(lockwarden, "keys", folder=folder)
        assert text.code == 3
        assert f"No key for {HOST}/acme/one 1.4.0: the origin registry was not queried" in text.out

    def test_implied_local_mirror_takes_precedence_over_origin(
        self,
        lockwarden: Lockwarden,
        all_sources: HttpsServer,
        three_providers: ThreeProviders,
        folder: Path,
        home: Path,
    ) -> None:
        three_providers.write_folder(home / ".terraform.d" / "plugins")
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert list_sources(result) == {"one": ["plugins"], "two": ["plugins"], "three": ["plugins"]}
        assert all_sources.journal.requests == ()

    def test_dev_override_is_reported(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text(
            "provider_installation {\n"
            f'  dev_overrides {{\n    "{HOST}/acme/one" = "/dev/one"\n  }}\n'
            "  direct {}\n"
            "}\n"
        )
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert result.code == 0
        assert [problem["code"] for problem in result.provider("one")["problems"]] == ["dev-override"]
        assert "/dev/one" in result.provider("one")["problems"][0]["message"]
        assert result.provider("two")["problems"] == []

    def test_host_block_replaces_discovery(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        run(lockwarden, "check", *ON_LINUX, folder=folder)
        (discovery,) = all_sources.journal.to(HOST, "/.well-known/")
        (versions, *_) = all_sources.journal.to(HOST, "/v1/")
        base = versions.path.partition("acme/")[0]
        all_sources.journal.clear()
        (home / ".tofurc").write_text(
            f'host "{HOST}" {{\n  services = {{ "providers.v1" = "https://{HOST}{base}" }}\n}}\n'
        )
        assert run(lockwarden, "check", *ON_LINUX, folder=folder).code == 0
        assert all_sources.journal.to(HOST, "/.well-known/") == ()
        assert discovery.path not in {request.path for request in all_sources.journal.requests}

    def test_host_block_may_point_to_localhost_but_discovery_may_not(
        self,
        lockwarden: Lockwarden,
        all_sources: HttpsServer,
        three_providers: ThreeProviders,
        folder: Path,
        home: Path,
    ) -> None:
        """Local caches and registry proxies write such a block, and both Terraform and OpenTofu accept it."""
        run(lockwarden, "check", *ON_LINUX, folder=folder)
        (versions, *_) = all_sources.journal.to(HOST, "/v1/")
        base = f"{all_sources.url.rstrip('/')}{versions.path.partition('acme/')[0]}"
        all_sources.journal.clear()
        world = three_providers.world()
        all_sources.serve(lambda host, path, headers: world.respond(HOST if host == "localhost" else host, path))
        (home / ".tofurc").write_text(f'host "{HOST}" {{\n  services = {{ "providers.v1" = "{base}" }}\n}}\n')
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert result.code == 0
        assert set(result.verdicts("one").values()) == {"confirmed"}
        assert "localhost" in {request.host for request in all_sources.journal.requests}
        (home / ".tofurc").unlink()
        discovery = json.dumps({"providers.v1": base}).encode()
        all_sources.serve(
            lambda host, path, headers: Response(headers=(("Content-Type", "application/json"),), body=discovery)
        )
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert result.code == 3
        assert "link-local" in result.provider("one")["findings"][0]["detail"]
        assert "`host` block" in result.provider("one")["problems"][0]["hint"]
        assert {request.path for request in all_sources.journal.requests} == {"/.well-known/terraform.json"}

    def test_mirror_without_locked_version_does_not_fall_back_to_origin(
        self,
        lockwarden: Lockwarden,
        all_sources: HttpsServer,
        three_providers: ThreeProviders,
        folder: Path,
        home: Path,
    ) -> None:
        world = three_providers.world()
        missing = f"/providers/{HOST}/acme/one/1.4.0.json"
        index = Response.from_json({"versions": {"1.3.0": {}}})

        def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
            if host == MIRROR_HOST and "/acme/one/" in path:
                return index if path.endswith("index.json") else Response.from_status(404)
            return world.respond(host, path)

        all_sources.serve(respond)
        (home / ".tofurc").write_text(
            f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR}"\n  }}\n  direct {{}}\n}}\n'
        )
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        (one,) = result.provider("one")["chain"]
        assert (one["source"], one["standing"], one["outcome"]) == (MIRROR_HOST, "fails", "init ends")
        assert [request.path for request in all_sources.journal.to(MIRROR_HOST, missing)] == [missing]
        (two,) = result.provider("two")["chain"]
        assert (two["source"], two["standing"]) == (MIRROR_HOST, "works")
        text = run(lockwarden, "check", "--platform", "linux_amd64", folder=folder).out
        (error,) = (line for line in text.splitlines() if line.startswith("error[install-fails]"))
        assert all(value in error for value in ("acme/one 1.4.0", "linux_amd64", MIRROR_HOST))

    def test_skipped_sources_fall_through_to_next_method(
        self,
        lockwarden: Lockwarden,
        all_sources: HttpsServer,
        three_providers: ThreeProviders,
        folder: Path,
        home: Path,
    ) -> None:
        """Skip mirror paths that are not directories, and a registry that lacks the platform and the signature."""
        world, release = three_providers.world(), three_providers.releases[0]
        responses = {
            release.metadata_path("linux_amd64"): Response.from_status(404),
            release.signature_path: Response.from_status(403),
        }
        all_sources.serve(lambda host, path, headers: responses.get(path) or world.respond(host, path))
        (home / "file").touch()
        (home / "link").symlink_to("nowhere")
        methods = [f'filesystem_mirror {{\n    path = "{home / name}"\n  }}' for name in ("file", "link")]
        methods += ["direct {}", f'network_mirror {{\n    url = "{MIRROR}"\n  }}']
        (home / ".tofurc").write_text("provider_installation {\n  " + "\n  ".join(methods) + "\n}\n")
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        (verdict,) = result.provider("one")["chain"]
        assert (verdict["source"], verdict["standing"]) == (MIRROR_HOST, "works")
        (verdict,) = result.provider("two")["chain"]
        assert (verdict["source"], verdict["standing"]) == ("direct", "works")
        messages = [problem["message"] for problem in result.provider("two")["problems"]]
        assert [text for text in messages if "no providers" in text] == messages
        assert len(messages) == 2

    def test_missing_oci_tag_fails_init_only_for_configured_sources(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        template = f'repository_template = "{OCI_HOST}/elsewhere/${{namespace}}/${{type}}"'
        include = f'include = ["{HOST}/*/*"]'
        (home / ".tofurc").write_text(
            f"provider_installation {{\n  oci_mirror {{\n    {template}\n    {include}\n  }}\n  direct {{}}\n}}\n"
            + OCI_CREDENTIALS
        )
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        (one,) = result.provider("one")["chain"]
        assert (one["source"], one["standing"]) == (OCI_HOST, "fails")
        assert "has no tag for version 1.4.0" in one["reason"]
        assert set(result.verdicts("one").values()) == {"confirmed"}
        result = run(lockwarden, "check", "--source", "direct", "--source", MIRROR, *ON_LINUX, folder=folder)
        assert result.provider("one")["chain"] == []

    def test_double_slash_in_mirror_url_is_preserved(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        doubled = f"{MIRROR}/"
        (home / ".tofurc").write_text(
            f'provider_installation {{\n  network_mirror {{\n    url = "{doubled}"\n  }}\n}}\n'
        )
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert result.code != 0
        assert "confirmed" not in result.verdicts("one").values()
        paths = {request.path for request in all_sources.journal.to(MIRROR_HOST) if "/acme/" in request.path}
        assert paths
        assert all(path.startswith("/providers//") for path in paths)

    def test_duplicate_host_blocks_in_json_are_merged(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        run(lockwarden, "check", *ON_LINUX, folder=folder)
        (versions, *_) = all_sources.journal.to(HOST, "/v1/")
        base = versions.path.partition("acme/")[0]
        all_sources.journal.clear()
        services: tuple[dict[str, str], ...] = (
            {"providers.v1": f"https://{HOST}{base}"},
            {"modules.v1": "https://m.test/"},
        )
        (home / ".terraform.d").mkdir()
        (home / ".terraform.d" / "hosts.tfrc.json").write_text(
            json.dumps({"host": [{HOST: {"services": service}} for service in services]})
        )
        assert run(lockwarden, "check", *ON_LINUX, folder=folder).code == 0
        assert all_sources.journal.to(HOST, "/.well-known/") == ()

    def test_opentofu_merges_host_blocks_and_terraform_uses_last(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        run(lockwarden, "check", *ON_LINUX, folder=folder)
        (versions, *_) = all_sources.journal.to(HOST, "/v1/")
        base = versions.path.partition("acme/")[0]
        all_sources.journal.clear()
        blocks = [
            f'host "{HOST}" {{\n  services = {{ "{name}" = "{url}" }}\n}}\n'
            for name, url in (("providers.v1", f"https://{HOST}{base}"), ("modules.v1", "https://m.test/"))
        ]
        (home / ".terraformrc").write_text("".join(blocks))
        assert run(lockwarden, "check", *ON_LINUX, folder=folder).code == 0
        assert all_sources.journal.to(HOST, "/.well-known/") == ()
        by_terraform = run(lockwarden, "check", *ON_LINUX, "--client", "terraform", folder=folder)
        assert by_terraform.code == 3
        assert [problem["code"] for problem in by_terraform.provider("one")["problems"]] == ["host-block-unusable"]
        output = run(lockwarden, "config", folder=folder).out
        assert "Duplicate host blocks" in output
        assert f"{HOST}: providers.v1 at https://{HOST}{base} (for OpenTofu)" in output
        assert f"{HOST}: modules.v1 at https://m.test/ (for Terraform)" in output

    def test_host_block_without_provider_service_is_named_as_cause(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text(f'host "{HOST}" {{\n  services = {{ "modules.v1" = "/m/" }}\n}}\n')
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert result.code == 3
        (finding,) = result.provider("one")["findings"]
        assert f"`host` block for {HOST}" in finding["detail"]
        assert set(result.verdicts("one").values()) == {"unchecked"}
        assert all_sources.journal.requests == ()

    def test_download_retry_count_is_respected(
        self,
        lockwarden: Lockwarden,
        all_sources: HttpsServer,
        three_providers: ThreeProviders,
        folder: Path,
        home: Path,
    ) -> None:
        world = three_providers.world()

        def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
            return Response.from_status(503, text="busy") if path.endswith(".zip") else world.respond(host, path)

        for count, requests in (("0", 1), ("1", 2)):
            all_sources.serve(respond)
            (home / ".tofurc").write_text(
                f"provider_installation {{\n  direct {{\n    download_retry_count = {count}\n  }}\n}}\n"
            )
            assert run(lockwarden, "check", *ON_LINUX, folder=folder).code == 3
            zips = [request.path for request in all_sources.journal.requests if request.path.endswith(".zip")]
            assert len(zips) == 3 * requests
            assert len(set(zips)) == 3

    def test_trust_all_hashes_marks_mirror_as_trusted(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        for trusted in (True, False):
            trust = f"trust_all_hashes = {str(trusted).lower()}"
            (home / ".tofurc").write_text(
                f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR}"\n    {trust}\n  }}\n}}\n'
            )
            result = run(lockwarden, "check", *ON_LINUX, folder=folder)
            assert any(row["reported_by_trusted_mirror"] for row in result.provider("one")["hashes"]) is trusted

    def test_unusable_method_leaves_hashes_unchecked(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        for method in UNUSABLE_METHODS:
            (home / ".tofurc").write_text(f"provider_installation {{\n  {method}\n}}\n")
            result = run(lockwarden, "check", *ON_LINUX, folder=folder)
            assert result.code == 3, method
            assert set(result.verdicts("one").values()) == {"unchecked"}, method
            assert "user:pass" not in result.out + result.err, method
            assert all_sources.journal.requests == (), method


UNUSABLE_METHODS = (
    'oci_mirror {\n    repository_template = "user:pass@a.test/${hostname}/${namespace}/${type}"\n  }',
    'network_mirror {\n    url = "https://a..b.%zz/"\n  }',
    'filesystem_mirror {\n    path = "/nowhere\\u0000"\n  }',
    'oci_mirror {\n    repository_template = "oci.example.test/${hostname}/${namespace}/${lower(type)}"\n  }',
    'oci_mirror {\n    repository_template = "a.test/${hostname}/${namespace}/%{if true}${type}%{endif}"\n  }',
)
"""A password in a URL and in a template, an invalid hostname, an invalid path, a function call and a conditional."""


TOKEN_LOCATIONS = ("variable", "block", "credentials.tfrc.json", "helper")


def configure_token(location: str, host: str, home: Path) -> dict[str, str]:
    """Store a token for `host` in `location` and return the environment variables to set."""
    config = home / ".tofurc"
    directory = home / ".terraform.d"
    match location:
        case "variable":
            return {f"TF_TOKEN_{host.replace('.', '_')}": SECRET}
        case "block":
            config.write_text(config.read_text() + f'credentials "{host}" {{\n  token = "{SECRET}"\n}}\n')
        case "credentials.tfrc.json":
            directory.mkdir()
            (directory / location).write_text(json.dumps({"credentials": {host: {"token": SECRET}}}))
        case _:
            config.write_text(config.read_text() + 'credentials_helper "vault" {\n  args = ["--quiet"]\n}\n')
            program = directory / "plugins" / "terraform-credentials-vault"
            program.parent.mkdir(parents=True)
            program.write_text(
                f'#!/bin/sh\n[ "$*" = "--quiet get {host}" ] && echo \'{{"token": "{SECRET}"}}\' || echo "{{}}"\n'
            )
            program.chmod(0o755)
    return {}


def list_token_requests(server: HttpsServer) -> list[Request]:
    requests = [request for request in server.journal.requests if request.authorization is not None]
    assert {request.authorization for request in requests} <= {f"Bearer {SECRET}"}
    return requests


class TestTokens:
    @pytest.mark.parametrize("location", TOKEN_LOCATIONS)
    def test_registry_token_is_sent_only_with_metadata_requests(
        self, location: str, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text("provider_installation {\n  direct {}\n}\n")
        env = configure_token(location, HOST, home)
        result = run(lockwarden, "check", *ON_LINUX, "--source", "direct", "--source", MIRROR, folder=folder, **env)
        assert result.code == 0
        sent = list_token_requests(all_sources)
        assert {request.host for request in sent} == {HOST}
        kinds = {"/.well-known/terraform.json", "versions", "linux/amd64", "amd64"}
        assert all(any(request.path.endswith(kind) for kind in kinds) for request in sent)
        anonymous = [request.path for request in all_sources.journal.to(HOST) if request.authorization is None]
        assert any(path.endswith(".zip") for path in anonymous)
        assert not any(path.endswith(("/versions", "/terraform.json", "/linux/amd64")) for path in anonymous)

    @pytest.mark.parametrize("location", TOKEN_LOCATIONS)
    def test_mirror_token_is_sent_only_with_json_requests(
        self, location: str, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text(
            f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR}"\n  }}\n  direct {{}}\n}}\n'
        )
        env = configure_token(location, MIRROR_HOST, home)
        result = run(lockwarden, "check", *ON_LINUX, folder=folder, **env)
        assert result.code == 0
        sent = list_token_requests(all_sources)
        assert {request.host for request in sent} == {MIRROR_HOST}
        assert {request.path.rpartition(".")[2] for request in sent} == {"json"}
        packages = [request for request in all_sources.journal.to(MIRROR_HOST) if request.path.endswith(".zip")]
        assert packages
        assert not any(request.authorization for request in packages)

    def test_failing_helper_is_reported_and_provider_is_not_queried(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text('credentials_helper "vault" {\n  args = []\n}\n')
        program = home / ".terraform.d" / "plugins" / "terraform-credentials-vault"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!/bin/sh\necho {SECRET} >&2\nexit 3\n")
        program.chmod(0o755)
        result = run(lockwarden, "check", *ON_LINUX, "--source", "direct", folder=folder)
        assert result.code == 3
        (finding,) = result.provider("one")["findings"]
        assert finding["outcome"] == "no answer"
        assert str(program) in finding["detail"]
        assert {request.path for request in all_sources.journal.requests} == {"/.well-known/terraform.json"}


class TestBadConfigurations:
    def test_syntax_error_reports_file_and_line(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text('plugin_cache_dir = "/tmp"\n\nprovider_installation {\n')
        for command in (("check",), ("lock",), ("keys",), (), ("check", "--source", "direct")):
            result = run(lockwarden, *command, folder=folder)
            assert result.code == 2, command
            assert result.err.startswith(f"{home / '.tofurc'}:3: error: "), command
            assert result.out == "", command
        assert all_sources.journal.requests == ()

    def test_missing_explicit_config_file_is_a_warning(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, tmp_path: Path
    ) -> None:
        missing = tmp_path / "none.tfrc"
        result = lockwarden.run("check", *ON_LINUX, folder=folder, expected=0, TF_CLI_CONFIG_FILE=str(missing))
        assert result.err.count(f"{missing}: warning:") == 1

    def test_unknown_method_is_reported_and_others_still_apply(
        self, lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
    ) -> None:
        (home / ".tofurc").write_text("provider_installation {\n  carrier_pigeon {}\n  direct {}\n}\n")
        result = run(lockwarden, "check", *ON_LINUX, folder=folder)
        assert result.code == 0
        assert result.err.startswith(f"{home / '.tofurc'}:2: error: ")
        assert "carrier_pigeon" in result.err
