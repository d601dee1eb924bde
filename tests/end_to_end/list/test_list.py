"""`list` names the roots, signers and newer versions of the locked releases, without downloading a package."""

import os
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from builders.schema import load_published_schema, violations
from builders.versioned_releases import (
    LOCK_FILE,
    list_hashes,
    make_release,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.modules.remote_modules import REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    UPGRADE,
    Project,
    list_commands,
    render_rule,
    require_widget,
)
from servers.in_process import run_in_process

from lockwarden import api
from lockwarden.demo.keys import SigningPart
from lockwarden.demo.releases import build_registry_sites

pytestmark = pytest.mark.for_coverage

BACKEND = 'terraform {\n  backend "local" {}\n}\n'
PUBLISHED = ("old", "new, other key", "newest")
UNUSED_KEY = "AB" * 20


def run(project: Project, *arguments: str, expected: int = 0):
    result = project.lockwarden.run("list", *arguments, folder=project.directory, expected=expected)
    assert project.list_downloads() == []
    return result


def read_report(project: Project, *arguments: str, expected: int = 0) -> dict:
    """Run `list` in both formats, and return the JSON report."""
    run(project, *arguments, expected=expected)
    report = run(project, "--format=json", *arguments, expected=expected).report
    assert list(violations(report, load_published_schema("list"))) == []
    return report


def list_rows(project: Project, *arguments: str, expected: int = 0) -> list[dict]:
    return read_report(project, *arguments, expected=expected)["releases"]


def list_roots(project: Project, *arguments: str, expected: int = 0) -> list[str]:
    return sorted(use["root"] for row in list_rows(project, *arguments, expected=expected) for use in row["uses"])


def get_key(project: Project, release: str) -> str:
    return project.releases[release].offered[0].fingerprint


def add_root(project: Project, name: str, release: str, constraint: str) -> None:
    files = {f"{name}/main.tf": require_widget(constraint) + BACKEND, f"{name}/{LOCK_FILE}": project.render(release)}
    project.write(files)


def deny(project: Project, setting: str) -> None:
    project.write({".lockwarden.hcl": render_rule("deny", setting, 'reason = "advisory 17"')})


@pytest.fixture
def repository(project: Project) -> Project:
    """Four roots. Another key signed 1.1.0."""
    project.publish(*PUBLISHED, mirrored=["old", "new"])
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    add_root(project, "billing", "old", "~> 1.0")
    add_root(project, "orders", "old", "~> 1.0")
    add_root(project, "search", "new", ">= 1.0")
    add_root(project, "web", "newest", "")
    project.commit()
    return project


class TestTable:
    def test_has_one_row_per_release(self, repository: Project) -> None:
        first, second = get_key(repository, "old")[-16:], get_key(repository, "new, other key")[-16:]
        output = run(repository).out
        assert [line.split()[:6] for line in output.splitlines()[1:4]] == [
            ["acme/widget", "2.0.0", "1", "2.0.0", "2.0.0", first],
            ["acme/widget", "1.1.0", "1", "2.0.0", "2.0.0", second],
            ["acme/widget", "1.0.0", "2", "1.1.0", "2.0.0", first],
        ]
        assert "hashes were not checked" in output
        assert "billing" not in output

    def test_allowed_is_what_fix_chooses_in_each_root(self, repository: Project) -> None:
        repository.publish("old", "new", "newest")
        add_root(repository, "orders", "old", "< 1.1")
        allowed = {use["root"]: row["allowed"] for row in list_rows(repository, "-v") for use in row["uses"]}
        assert allowed == {"billing": "1.1.0", "orders": "1.0.0", "search": "2.0.0", "web": "2.0.0"}
        repository.run("fix", *UPGRADE)
        for root, version in allowed.items():
            assert str(api.read_lock_file(repository.directory / root).providers[0].version) == version

    def test_no_allowed_version_is_explained(self, project: Project) -> None:
        project.require("> 9.0")
        (row,) = list_rows(project)
        assert (row["allowed"], row["latest"]) == (None, "1.1.0")
        assert [note["field"] for note in row["notes"]] == ["allowed"]

    def test_latest_is_not_a_pre_release(self, project: Project, key_maker) -> None:
        project.releases["beta"] = make_release(key_maker, project.releases["old"].offered[0], ADDRESS, "3.0.0-beta1")
        project.publish("old", "beta")
        assert list_rows(project)[0]["latest"] == "1.0.0"
        assert list_rows(project, "--outdated") == []

    def test_constraint_of_a_remote_module_applies(self, project: Project, tmp_path) -> None:
        site = build_module_site({"1.0.0": {"main.tf": require_widget("< 2.0")}}, tmp_path / "module")
        project.publish("old", "new", "newest", sites=[site])
        project.require("", render_call(REGISTRY_MODULE, "1.0.0"))
        (row,) = list_rows(project, "widget")
        assert (row["allowed"], row["notes"]) == ("1.1.0", [])
        places = row["uses"][0]["required_at"]
        assert {(place["line"], place["constraint"], bool(place["module"])) for place in places} == {
            (3, "", False),
            (6, "< 2.0.0", True),
        }

    def test_unread_module_makes_the_allowed_version_uncertain(self, project: Project) -> None:
        project.require("", render_call(REGISTRY_MODULE, "1.0.0"))
        for row in (*list_rows(project, expected=3), *list_rows(project, "--no-fetch-modules")):
            assert [note["field"] for note in row["notes"]] == ["allowed"]


class TestSearch:
    @pytest.mark.parametrize(
        ("arguments", "roots"),
        [
            ("acme/widget@1.0.0", ["billing", "orders"]),
            ("Widget=v1.1.0", ["search"]),
            (f"{ADDRESS}@1", ["billing", "orders", "search"]),
            ("widget@1.1,widget@2.0", ["search", "web"]),
            ("widget@1.0.0 orders search", ["orders"]),
            ("widget@1.0.0-beta1", []),
            ("registry.opentofu.org/acme/widget", []),
            ("--outdated", ["billing", "orders", "search"]),
        ],
    )
    def test_selects_roots(self, repository: Project, arguments: str, roots: list[str]) -> None:
        assert list_roots(repository, *arguments.split()) == roots

    def test_names_the_line_that_requires_the_provider(self, repository: Project) -> None:
        assert "search/main.tf:3" in run(repository, "acme/widget@1.1.0").out

    def test_typo_and_directory_named_like_a_provider_are_pointed_out(self, repository: Project) -> None:
        assert "acme/widget" in run(repository, "get").err
        assert run(repository, "widget@7.0.0").err == ""
        add_root(repository, "widget", "old", "")
        assert "acme/widget" in run(repository, "widget").err

    @pytest.mark.parametrize("argument", ["a/b/c/d", "widget@", "widget@>1", "./typo", "--key=1234ABCD", "--key="])
    def test_bad_input_is_rejected(self, repository: Project, argument: str) -> None:
        assert "hint:" in run(repository, argument, expected=2).err

    def test_by_fingerprint_or_key_id(self, repository: Project) -> None:
        key = get_key(repository, "new, other key")
        assert list_roots(repository, "--key", key) == ["search"]
        assert list_roots(repository, "--key", f"0x{key[-16:].lower()}") == ["search"]
        assert list_roots(repository, "--key", UNUSED_KEY) == []

    def test_key_includes_its_subkeys(self, project: Project, key_maker) -> None:
        created = datetime.now(UTC) - timedelta(days=30)
        key = key_maker.make("Sub <sub@example.test>", created=created, use=SigningPart.SUBKEY)
        project.releases["old"] = make_release(key_maker, key, ADDRESS, "1.0.0")
        project.publish("old")
        (signer,) = list_rows(project, "--key", key.fingerprint)[0]["signers"]
        assert signer["signing_fingerprint"] != key.fingerprint
        assert list_roots(project, "--key", signer["signing_fingerprint"]) == ["."]


class TestUnknownSigner:
    """A search by key keeps every release that it cannot rule out."""

    def assert_undecided(self, project: Project, *arguments: str, plain: int, by_key: int = 3) -> None:
        assert [row["signer_known"] for row in list_rows(project, *arguments, expected=plain)] == [False]
        assert list_roots(project, *arguments, "--key", UNUSED_KEY, expected=by_key) == ["."]
        assert "No locked release" not in run(project, *arguments, "--key", UNUSED_KEY, expected=by_key).out

    def test_offline(self, project: Project) -> None:
        self.assert_undecided(project, "--offline", plain=3)
        assert list_roots(project, "--offline", "--outdated", expected=3) == ["."]

    def test_mirror(self, project: Project) -> None:
        project.publish("old", mirrored=["old"])
        self.assert_undecided(project, "--source", MIRROR_URL, plain=0)
        assert list_roots(project, "--source", MIRROR_URL, "--with-origin", "--key", UNUSED_KEY) == []

    def test_withdrawn_provider(self, project: Project) -> None:
        project.publish("old gadget")
        self.assert_undecided(project, plain=3)

    def test_missing_signature(self, project: Project) -> None:
        release = project.releases["old"]
        sites = [
            (host, {path: response for path, response in site.items() if path != release.signature_path})
            for host, site in build_registry_sites((release,))
        ]
        project.publish(sites=sites)
        self.assert_undecided(project, plain=3)

    def test_key_that_the_registry_does_not_publish(self, project: Project) -> None:
        project.releases["old"] = replace(project.releases["old"], offered=project.releases["old, other key"].offered)
        project.publish("old")
        self.assert_undecided(project, plain=1, by_key=1)

    def test_opentofu_release_without_a_key(self, project: Project) -> None:
        release = project.releases["old for tofu"] = replace(project.releases["old for tofu"], offered=())
        project.publish("old for tofu")
        project.lock_file.write_text(render_header("tofu") + render_entry(release, list_hashes(release, [])))
        self.assert_undecided(project, plain=0)

    def test_provider_without_a_registry(self, project: Project, tmp_path) -> None:
        release = project.releases["local"] = replace(project.releases["old"], address="terraform.local/acme/widget")
        project.copy_package("local", tmp_path / "mirror")
        project.write({"main.tf": render_configuration({release.address: ""})})
        project.lock_file.write_text(render_header() + render_entry(release, list_hashes(release, [])))
        self.assert_undecided(project, f"--source={tmp_path / 'mirror'}", plain=0)

    def test_proxy_that_may_sign_again(self, project: Project, tmp_path) -> None:
        proxied = replace(project.releases["old"], address="proxy.example.test/acme/widget")
        project.publish(sites=build_registry_sites((proxied,)))
        services = '{ "providers.v1" = "https://proxy.example.test/v1/providers/" }'
        (tmp_path / "cli.tfrc").write_text(f'host "registry.terraform.io" {{\n  services = {services}\n}}\n')
        environment = {**project.lockwarden.environment, "TF_CLI_CONFIG_FILE": str(tmp_path / "cli.tfrc")}
        project.lockwarden = replace(project.lockwarden, environment=environment)
        self.assert_undecided(project, plain=0)


class TestPolicy:
    def test_denied_version_is_marked_even_offline(self, repository: Project) -> None:
        deny(repository, 'versions = ">= 2.0.0"')
        for rows in (list_rows(repository), list_rows(repository, "--offline", expected=3)):
            assert [[denial["code"] for denial in row["denials"]] for row in rows] == [["version-denied"], [], []]
        output = run(repository).out
        assert "advisory 17" in output
        assert output.splitlines()[1].endswith("denied")
        assert list_commands(output) == [["fix", "web"]]
        assert {(row["allowed"], row["latest_denied"]) for row in list_rows(repository)} == {("1.1.0", True)}

    def test_denied_key_is_marked_or_the_result_is_incomplete(self, repository: Project) -> None:
        deny(repository, f'signing_key = "{get_key(repository, "new, other key")}"')
        (row,) = list_rows(repository, "search")
        assert ([denial["code"] for denial in row["denials"]], row["signers"][0]["standing"]) == (
            ["key-denied"],
            "denied",
        )
        assert list_rows(repository, "search", "--source", MIRROR_URL, expected=3)[0]["denials"] == []

    def test_release_of_a_denied_key_is_not_offered(self, repository: Project) -> None:
        repository.publish("old", "new, other key")
        deny(repository, f'signing_key = "{get_key(repository, "new, other key")}"')
        (row,) = list_rows(repository, "billing")
        assert (row["allowed"], row["latest"], row["latest_denied"]) == ("1.0.0", "1.1.0", True)

    def test_pin_is_shown(self, repository: Project) -> None:
        repository.write({".lockwarden.hcl": render_rule(f'signing_key "{get_key(repository, "old")}"')})
        assert [row["signers"][0]["standing"] for row in list_rows(repository)] == ["pinned", "not pinned", "pinned"]


class TestFilesWithoutRows:
    def test_unreadable_file_does_not_hide_the_others(self, repository: Project) -> None:
        repository.write({f"web/{LOCK_FILE}": "provider {"})
        report = read_report(repository, expected=2)
        assert [file["path"] for file in report["unreadable"]] == [f"web/{LOCK_FILE}"]
        assert [row["version"] for row in report["releases"]] == ["1.1.0", "1.0.0"]

    def test_roots_that_do_not_lock_the_provider_are_named(self, repository: Project) -> None:
        (repository.directory / "web" / LOCK_FILE).unlink()
        repository.write({f"search/{LOCK_FILE}": render_header()})
        assert read_report(repository, "widget@2")["unlocked_roots"] == ["search", "web"]
        assert read_report(repository, "gadget", "widget")["unlocked_roots"] == ["search", "web"]
        assert run(repository, "gadget", "search").err == ""
        assert read_report(repository, "gadget")["unlocked_roots"] == []
        run(repository, "web", expected=2)

    def test_leftover_lock_file_has_no_root(self, project: Project) -> None:
        project.require("", render_call("./modules/app"))
        project.write({"modules/app/main.tf": require_widget(), f"modules/app/{LOCK_FILE}": project.render("new")})
        project.commit()
        assert [use["root"] for use in list_rows(project, "-r", "widget@1.1.0")[0]["uses"]] == [None]
        marked = [line for line in run(project, "-r").out.splitlines() if "leftover lock file" in line]
        assert [line.split()[1] for line in marked] == ["1.1.0"]


def test_api(repository: Project) -> None:
    results = []

    def call() -> int:
        results.append(api.list_providers(os.curdir, keys=get_key(repository, "old"), outdated=True))
        return 0

    run_in_process(call, folder=repository.directory, environment=repository.lockwarden.environment)
    (listing,) = results
    (row,) = listing.releases
    assert (listing.exit_code, str(row.version), str(row.allowed)) == (0, "1.0.0", "1.1.0")
    assert row.roots == ("billing", "orders")
