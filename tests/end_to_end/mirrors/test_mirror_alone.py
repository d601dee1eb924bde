"""A team that queries only its mirror can follow each hint to a passing commit."""

import re
import shutil
import textwrap
from pathlib import Path

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    list_hashes,
    make_key,
    make_release,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.commands.bundles import record, replay
from end_to_end.support.mirrors.company import (
    HOST,
    IN_HOUSE,
    NEW,
    OLD,
    PATCHED,
    POLICY,
    REZIPPED,
    Company,
    find_codes,
    render_declaration,
)
from end_to_end.support.mirrors.mirror_settings import MIRROR, NETWORK_MIRROR, WITH_ORIGIN, configure
from end_to_end.support.registries.incidents import run_after_pin
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import Team
from servers.https import make_world_handler

from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProviderAddress
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.world import Response, World

pytestmark = pytest.mark.for_coverage

TRUST = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")
REQUIRE_LINUX = render_rule("require", f'platforms = ["{LINUX}"]')
BOTH = ("--platform", LINUX, "--platform", DARWIN)


def fail_requests(project: Project, world: World, statuses: dict[str, int]) -> None:
    """Respond with a status to each request whose host and path match its pattern."""
    respond = make_world_handler(world)

    def respond_or_fail(host: str, path: str, headers) -> Response:
        for pattern, status in statuses.items():
            if re.search(pattern, host + path):
                return Response(status=status, headers=(("Retry-After", "0"),))
        return respond(host, path, headers)

    project.server.serve(respond_or_fail)


def run(project: Project, *arguments: str, expected: int) -> str:
    return project.lockwarden.run(*arguments, folder=project.directory, expected=expected).out


def find_hint(output: str, code: str) -> str:
    (block,) = (block for block in output.split("\n\n") if f"[{code}]" in block.partition("\n")[0])
    return " ".join(list_hints(block))


@pytest.fixture
def behind_mirror(project: Project) -> World:
    """The entry has only `h1` hashes, as Terraform writes it behind a mirror."""
    configure(project, NETWORK_MIRROR)
    project.lock_file.write_text(drop_zh(project.render("old")))
    return project.publish("old", "new", mirrored=["old", "new"])


class TestLiveMirrorBesideABundle:
    @pytest.mark.parametrize("rules", [REQUIRE_LINUX, ""], ids=["required", "not required"])
    @pytest.mark.parametrize("path", ["", "a1b2c3d4e5f6a7b8c9d0e1f2a3b4c5d6/"], ids=["plain", "with a token"])
    def test_lost_version_is_reported(self, project: Project, bundle: Path, rules, path) -> None:
        url, release = f"https://other.example.test/{path}", project.releases["old"]
        copy = MirroredRelease(address=release.address, version=release.version, packages=release.packages)
        configure(project, NETWORK_MIRROR.replace(MIRROR_URL, url))
        project.write({POLICY: WITH_ORIGIN + rules})
        project.publish("old", sites=[build_mirror_site(url, [copy])])
        record(project, bundle)
        assert list_codes(replay(project, bundle, "--source", url, expected=0).out) == []

        project.publish("old", sites=[build_mirror_site(url, [])])
        assert list_codes(replay(project, bundle, "--source", url, expected=1).out) == ["install-fails"]
        assert list_codes(replay(project, bundle, expected=0).out) == []

    def test_directory_is_recognised_by_its_name(self, project: Project, bundle: Path, tmp_path: Path) -> None:
        recorded, carried = tmp_path / "laptop/providers", tmp_path / "runner/providers"
        for platform in (LINUX, DARWIN):
            project.copy_package("old", recorded, platform)
        configure(project, f'filesystem_mirror {{\n path = "{recorded}"\n}}')
        project.write({POLICY: WITH_ORIGIN + REQUIRE_LINUX})
        record(project, bundle)
        shutil.copytree(recorded, carried)
        assert list_codes(replay(project, bundle, "--source", str(carried), expected=0).out) == []

        shutil.rmtree(carried / ADDRESS)
        assert list_codes(replay(project, bundle, "--source", str(carried), expected=1).out) == ["install-fails"]

    @pytest.mark.parametrize("names", [("public", "internal"), ("internal", "public"), ("public",)], ids="+".join)
    def test_directories_with_one_name_are_not_confused(self, project, bundle, tmp_path: Path, names) -> None:
        public, internal = tmp_path / "public/providers", tmp_path / "internal/providers"
        project.copy_package("old", public, LINUX)
        internal.mkdir(parents=True)
        configure(project, "\n".join(f'filesystem_mirror {{\n path = "{path}"\n}}' for path in (public, internal)))
        project.write({POLICY: WITH_ORIGIN + REQUIRE_LINUX})
        record(project, bundle)
        sources = [f"--source={tmp_path / name}/providers" for name in names]
        assert list_codes(replay(project, bundle, *sources, expected=0).out) == []

    def test_directory_does_not_replace_a_namesake_that_serves_other_providers(self, project, bundle, tmp_path) -> None:
        project.publish("old", "old gadget")
        gadget = project.releases["old gadget"]
        widgets, gadgets = tmp_path / "widgets/providers", tmp_path / "gadgets/providers"
        project.copy_package("old", widgets, LINUX)
        project.copy_package("old gadget", gadgets, LINUX)
        methods = (
            f'filesystem_mirror {{\n path = "{path}"\n include = ["{address}"]\n}}'
            for path, address in ((widgets, ADDRESS), (gadgets, gadget.address))
        )
        configure(project, "\n".join(methods))
        lock = project.render("old") + render_entry(gadget, list_hashes(gadget, [LINUX]))
        configuration = render_configuration({"acme/widget": "", "acme/gadget": ""})
        project.write({POLICY: WITH_ORIGIN + REQUIRE_LINUX, LOCK_FILE: lock, "main.tf": configuration})
        record(project, bundle)
        sources = (f"--source={widgets}", f"--source={gadgets}")
        assert list_codes(replay(project, bundle, *sources, expected=0).out) == []
        assert list_codes(replay(project, bundle, sources[0], expected=1).out) == ["install-fails"]

    def test_mirror_that_two_methods_name_is_still_recognised(self, project, behind_mirror, bundle: Path) -> None:
        patterns = ("other/*", "acme/*")
        methods = (f'network_mirror {{\n url = "{MIRROR_URL}"\n include = ["{pattern}"]\n}}' for pattern in patterns)
        configure(project, "\n".join(methods))
        project.write({POLICY: WITH_ORIGIN + REQUIRE_LINUX})
        record(project, bundle)
        project.publish("old")
        assert list_codes(replay(project, bundle, MIRROR, expected=1).out) == ["install-fails"]

    def test_other_mirror_need_not_have_the_release(self, project, behind_mirror, bundle, tmp_path: Path) -> None:
        project.write({POLICY: WITH_ORIGIN + REQUIRE_LINUX})
        record(project, bundle)
        (tmp_path / "in-house").mkdir()
        assert list_codes(replay(project, bundle, f"--source={tmp_path / 'in-house'}", MIRROR, expected=0).out) == []

    def test_network_mirror_stops_init_before_the_registry(self, project: Project, bundle: Path) -> None:
        configure(project, NETWORK_MIRROR + "\ndirect {}")
        project.publish("old", mirrored=["old"])
        project.write({POLICY: REQUIRE_LINUX})
        record(project, bundle)
        assert list_codes(replay(project, bundle, MIRROR, expected=0).out) == []

        project.publish("old")
        assert list_codes(replay(project, bundle, MIRROR, expected=1).out) == ["install-fails"]

    def test_recorded_registry_does_not_supply_what_a_directory_has_lost(
        self, project: Project, bundle: Path, tmp_path: Path
    ) -> None:
        directory = tmp_path / "providers"
        project.copy_package("old", directory, LINUX)
        configure(project, f'filesystem_mirror {{\n path = "{directory}"\n}}\ndirect {{}}')
        project.write({POLICY: REQUIRE_LINUX})
        record(project, bundle)

        shutil.rmtree(directory / ADDRESS)
        assert list_codes(replay(project, bundle, "--source", str(directory), expected=1).out) == ["install-fails"]

    def test_outage_of_the_mirror_is_no_error(self, project: Project, behind_mirror: World, bundle: Path) -> None:
        project.write({POLICY: WITH_ORIGIN + REQUIRE_LINUX})
        record(project, bundle)
        fail_requests(project, behind_mirror, {"mirror": 403})
        output = replay(project, bundle, MIRROR, expected=3).out
        assert "error[" not in output
        assert "direct {" not in output

    def test_lost_version_fails_if_the_laptop_installs_from_the_registry(self, project: Project, bundle: Path) -> None:
        project.publish("old", mirrored=["old"])
        project.write({POLICY: render_rule("sources", f'mirrors = ["{MIRROR_URL}"]') + REQUIRE_LINUX})
        record(project, bundle)
        assert list_codes(replay(project, bundle, MIRROR, expected=0).out) == []

        project.publish("old")
        assert list_codes(replay(project, bundle, MIRROR, expected=1).out) == ["install-fails"]
        assert list_codes(replay(project, bundle, expected=0).out) == []

    def test_hinted_commands_pass_and_catch_a_swap(self, project: Project, behind_mirror: World, bundle: Path) -> None:
        project.write({POLICY: WITH_ORIGIN})
        fail_requests(project, behind_mirror, {"^registry": 403})
        commands = list_commands(run(project, "check", expected=3), "bundle|check")
        values = {"KEY": bundle.with_name("id"), "SIGNERS": bundle.with_name("signers"), "MIRROR": MIRROR_URL}
        create, check = ([values.get(word, word) for word in words] for words in commands if "evidence.tar" in words)

        project.publish("old", mirrored=["old"])
        run(project, *create, expected=0)
        for served, exit_code in (("old", 0), ("linux replaced", 1)):
            fail_requests(project, project.publish("old", mirrored=[served]), {"^registry": 403})
            run(project, *check, "--no-cache", expected=exit_code)


class TestHookAfterLockingFromTheOrigin:
    def start(self, company: Company, *names: str) -> Team:
        """Stage an upgrade with every `zh`. The mirror has only the Linux packages."""
        company.start(*names)
        for name in names:
            for version in (OLD, NEW):
                company.mirrored[name, version] = {LINUX: company.public[name, version].packages[LINUX]}
        company.serve()
        for root in ("dev", "prod"):
            (company.project.directory / root / LOCK_FILE).unlink()
        company.git("commit", "--all", "--message=Unlock")
        company.run_text("fix", "dev", "--with-origin", "--platform", LINUX, "--client=terraform")
        company.git("add", "--all")
        return Team(company.project)

    @pytest.mark.parametrize("names", [(PATCHED,), (PATCHED, REZIPPED)], ids=["one", "two"])
    def test_printed_block_lets_the_commit_pass(self, company: Company, names: tuple[str, ...]) -> None:
        team = self.start(company, *names)
        output = team.run_hook(expected=3).out
        (block,) = map(textwrap.dedent, re.findall(r"^ +sources \{\n.*?^ +\}\n", output, re.MULTILINE | re.DOTALL))
        policy = read_policy(block.encode(), path=POLICY, folder=company.project.directory)
        assert all(policy.adds_origin(ProviderAddress.parse(f"{HOST}/{name}")) for name in names)
        assert not policy.adds_origin(ProviderAddress.parse(f"{HOST}/{IN_HOUSE}"))
        assert "--with-origin" not in output
        assert POLICY in find_hint(output, "unchecked")

        company.project.write({POLICY: block})
        company.git("add", POLICY)
        together = team.run_hook(expected=3).out
        assert "with_origin" in find_hint(together, "unchecked")
        assert "sources {" not in together

        company.git("commit", "--message=Query the origin", "--", POLICY)
        assert list_codes(team.run_hook().out) == []

    def test_one_block_has_every_registry_but_no_made_up_host(self, project: Project, key_maker) -> None:
        hosts = ("registry.terraform.io", "registry.opentofu.org", "terraform.corp.example")
        key = make_key(key_maker, "publisher")
        releases = [make_release(key_maker, key, f"{host}/acme/tool", "1.0.0") for host in hosts]
        copies = [MirroredRelease(address=item.address, version="1.0.0", packages=item.packages) for item in releases]
        project.server.serve(make_world_handler(World.from_sites([build_mirror_site(MIRROR_URL, copies)])))
        configure(project, NETWORK_MIRROR)
        project.commit()
        for host, release in zip(hosts, releases, strict=True):
            entry = render_entry(release, list_hashes(release, [LINUX]))
            project.write({f"{host}/{LOCK_FILE}": render_header() + entry})
        Team(project).git("add", "--all")

        output = Team(project).run_hook(expected=3).out

        assert re.findall(r'^ +"(.*)/acme/tool",$', output, re.MULTILINE) == sorted(hosts[:2])
        assert output.count("sources {") == 1
        # Only the made-up host keeps its own hint.
        unchecked = "".join(block for block in output.split("\n\n") if block.startswith("warning[unchecked]"))
        assert ["in_house" in hint for hint in list_hints(unchecked) if "--with-origin" in hint] == [True]

    def test_version_that_the_mirror_lacks_is_added_to_it(self, project: Project, behind_mirror: World) -> None:
        project.commit()
        project.lock_file.write_text(drop_zh(project.render("new")))
        Team(project).git("add", "--all")
        project.publish("old", "new", mirrored=["old"])
        output = Team(project).run_hook(expected=1).out
        assert "fill-mirror" in find_hint(output, "install-fails")
        assert "sources {" not in output

    def test_check_by_hand_keeps_the_option(self, company: Company) -> None:
        self.start(company, PATCHED)
        assert "--with-origin" in find_hint(company.run_text("check", "dev", expected=3).out, "unchecked")

    def test_outage_of_the_mirror_is_no_reason_to_edit_the_policy(self, project: Project, behind_mirror) -> None:
        project.commit()
        project.lock_file.write_text(drop_zh(project.render("new")))
        Team(project).git("add", "--all")
        fail_requests(project, behind_mirror, {f"{DARWIN}.zip": 503})
        assert "with_origin" not in Team(project).run_hook(expected=3).out


class TestRequiredZh:
    def lock_both_schemes(self, project: Project) -> None:
        release = project.releases["old"]
        hashes = [hash_ for platform in (LINUX, DARWIN) for hash_ in release.packages[platform].hashes]
        project.lock_file.write_text(render_header() + render_entry(release, hashes))

    @pytest.mark.parametrize(("options", "schemes"), [((), {"h1"}), (("--with-origin",), {"h1", "zh"})])
    def test_starter_policy_allows_the_next_upgrade(self, project: Project, behind_mirror, options, schemes) -> None:
        self.lock_both_schemes(project)
        run(project, "init", "--write", *options, expected=0)
        policy = read_policy((project.directory / POLICY).read_bytes(), path=POLICY, folder=project.directory)
        assert {scheme for rule in policy.requirements for scheme in rule.schemes} == schemes
        run(project, "upgrade", "--all", expected=0)

    @pytest.mark.parametrize("platforms", ["", f'platforms = ["{LINUX}"]'])
    def test_refusal_names_the_origin(self, project: Project, behind_mirror: World, platforms: str) -> None:
        self.lock_both_schemes(project)
        project.write({POLICY: render_rule("require", 'schemes = ["h1", "zh"]', platforms)})
        hint = find_hint(run(project, "upgrade", "--all", expected=1), "fix-refused")
        assert "--with-origin" in hint
        assert not list_commands(hint)
        run(project, "upgrade", "--all", "--with-origin", expected=0)

    def test_missing_h1_needs_no_origin(self, project: Project, behind_mirror: World) -> None:
        project.lock_file.write_text(drop_zh(project.render("old", platforms=[DARWIN])))
        project.write({POLICY: render_rule("require", 'schemes = ["h1"]', f'platforms = ["{LINUX}"]')})
        assert "--with-origin" not in find_hint(run(project, "check", expected=1), "platform-required")

    def test_in_house_provider_has_no_origin_to_name(self, company: Company) -> None:
        company.start(IN_HOUSE)
        require_zh = f'require {{\n  providers = ["{HOST}/{IN_HOUSE}"]\n  schemes = ["zh"]\n}}\n'
        company.project.write({POLICY: render_declaration() + require_zh})
        hint = find_hint(company.run_text("check", "dev", expected=1).out, "scheme-required")
        assert "`schemes`" not in hint


def test_missing_version_is_added_to_the_mirror_first(project: Project, behind_mirror: World) -> None:
    project.publish("old", "new", mirrored=["old"])
    hint = find_hint(run(project, "upgrade", "widget=1.1.0", expected=1), "fix-refused")
    assert hint.index("mirror") < hint.index("--source direct")
    assert "`zh`" not in hint

    project.publish("old", "new", mirrored=["old", "new"])
    run(project, "upgrade", "widget=1.1.0", expected=0)
    assert project.lock_file.read_text() == drop_zh(project.render("new"))


@pytest.mark.parametrize("rules", [REQUIRE_LINUX, ""], ids=["required", "not required"])
@pytest.mark.parametrize("is_patched", [True, False])
def test_only_a_publishers_package_is_copied_again(company: Company, rules: str, is_patched: bool) -> None:
    company.adopt(PATCHED, rules=rules)
    version = OLD
    if not is_patched:
        version = NEW
        company.mirrored[PATCHED, NEW] = dict(company.public[PATCHED, NEW].packages)
        company.serve()
        company.run_text("upgrade", f"{PATCHED}={NEW}", "dev")
        company.merge()
    del company.mirrored[PATCHED, version][LINUX]
    company.serve()
    output = company.run_text("check", "dev", "--no-cache", expected=int(bool(rules) or is_patched)).out
    assert ("error[approved-build-missing]" in output) is is_patched
    assert ("fill-mirror" in find_hint(output, "install-fails")) is not is_patched
    assert "unchecked" not in list_codes(output)


class TestUnavailableOldPackage:
    OLD_PACKAGES = r"^mirror.*1\.0\.0.*\.zip"

    @pytest.mark.parametrize(("policy", "exit_code"), [(TRUST, 0), ("", 3)], ids=["trusted", "not trusted"])
    def test_only_an_untrusted_mirror_is_awaited(self, project: Project, behind_mirror, policy, exit_code) -> None:
        project.write({POLICY: policy})
        world = project.publish("old", "new", mirrored=["old", "new"], mirror_lists_hashes=False)
        fail_requests(project, world, {self.OLD_PACKAGES: 502})
        run(project, "upgrade", "--all", *BOTH, expected=exit_code)
        assert ('"1.1.0"' in project.lock_file.read_text()) is (exit_code == 0)

    def test_untrusted_mirror_beside_a_trusted_one_is_awaited(self, project, behind_mirror, tmp_path: Path) -> None:
        directory = tmp_path / "trusted"
        for platform in (LINUX, DARWIN):
            project.copy_package("new", directory, platform)
        project.write({POLICY: render_rule(f'mirror "{directory}"', "trusted = true")})
        fail_requests(project, behind_mirror, {self.OLD_PACKAGES: 502})
        run(project, "upgrade", "--all", *BOTH, MIRROR, f"--source={directory}", expected=3)

    @pytest.mark.parametrize(("policy", "exit_code"), [(TRUST, 0), ("", 3)], ids=["both trust", "one trusts"])
    def test_shared_lock_file_needs_the_trust_of_every_root(self, project, behind_mirror, policy, exit_code) -> None:
        project.write({POLICY: TRUST, f"prod/{POLICY}": policy, "prod/main.tf": require_widget()})
        (project.directory / "prod" / LOCK_FILE).symlink_to(f"../{LOCK_FILE}")
        world = project.publish("old", "new", mirrored=["old", "new"], mirror_lists_hashes=False)
        fail_requests(project, world, {self.OLD_PACKAGES: 502})
        run(project, "upgrade", "--all", "-r", *BOTH, expected=exit_code)
        assert ('"1.1.0"' in project.lock_file.read_text()) is (exit_code == 0)

    def test_registry_outage_is_awaited_without_any_mirror(self, project: Project) -> None:
        fail_requests(project, project.publish("old", "new"), {r"1\.0\.0": 502})
        output = run(project, "upgrade", "widget=1.1.0", *BOTH, expected=3)
        assert "fix-incomplete" in list_codes(output)
        assert project.lock_file.read_text() == project.render("old")

    @pytest.mark.parametrize("is_approved", [True, False])
    def test_in_house_provider_needs_only_an_approval(self, company: Company, is_approved: bool) -> None:
        company.start(IN_HOUSE)
        company.project.write({POLICY: render_declaration()})
        company.publish(NEW)
        if is_approved:
            company.approve(NEW)
        fail_requests(company.project, company.world, {self.OLD_PACKAGES: 502})
        result = company.run("upgrade", "--all", "dev", *BOTH, expected=int(not is_approved))
        assert ("fix-refused" in find_codes(result)) is not is_approved
        assert (f'"{NEW}"' in company.project.read_lock("dev")) is is_approved

    @pytest.mark.parametrize("has_zh", [False, True])
    def test_refusal_says_if_the_origin_adds_zh_hashes(self, project: Project, behind_mirror, has_zh: bool) -> None:
        if has_zh:
            project.lock_file.write_text(project.render("old"))
        fail_requests(project, behind_mirror, {self.OLD_PACKAGES: 502})
        hint = find_hint(run(project, "upgrade", "--all", expected=3), "fix-incomplete")
        assert "--with-origin" in hint
        assert ("`zh`" in hint) is not has_zh

    def test_release_that_its_publisher_has_deleted(self, project: Project, behind_mirror: World) -> None:
        """A pull-through mirror responds with HTTP 500 if its upstream has no such file."""
        project.lock_file.write_text(drop_zh(project.render("old", platforms=[LINUX])))
        world = project.publish("old", "new", mirrored=["old", "new"], mirror_lists_hashes=False)
        fail_requests(project, world, {self.OLD_PACKAGES: 500, r"1\.0\.0.*(zip|SUMS)": 404})
        first = find_hint(run(project, "upgrade", "widget=1.1.0", expected=3), "fix-incomplete")
        assert re.findall(r"`(--[\w-]+)`", first) == ["--with-origin", "--platform"]
        pin = list_commands(run(project, "upgrade", "widget=1.1.0", "--with-origin", expected=1), "pin")[0]
        run(project, *pin, expected=0)
        second = run(project, "upgrade", "widget=1.1.0", "--with-origin", expected=3)
        assert not list_commands(second, "upgrade")
        assert "ask the publisher" in second
        run(project, "upgrade", "widget=1.1.0", "--with-origin", *BOTH, expected=0)
        assert '"1.1.0"' in project.lock_file.read_text()


@pytest.mark.parametrize("was_edited", [True, False], ids=["edited version", "replaced release"])
def test_only_a_replaced_release_is_called_replaced(project: Project, was_edited: bool) -> None:
    if was_edited:
        project.publish("old", "new", "newest")
        project.lock_file.write_text(project.render("old").replace('"1.0.0"', '"1.1.0"'))
    else:
        project.publish("old", "new, rebuilt", "newest")
        project.lock_file.write_text(project.render("new"))
    project.require(">= 1.0.0")
    if was_edited:
        output = run(project, "upgrade", "widget=2.0.0", expected=0)
    else:
        output = run_after_pin(project, "upgrade", "widget=2.0.0")
    (row,) = (line for line in output.splitlines() if "→" in line)
    assert ("may have been replaced" in row) is not was_edited
