"""Work on shared files does not grow with the repository, and no run uses what another has read."""

import asyncio
import errno
import os
import pkgutil
import signal
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from subprocess import CalledProcessError
from unittest.mock import Mock, patch

import pytest
from builders.document_signing import NAMESPACE, ed25519
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, MAIN, POLICY, Team

from lockwarden import api
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.repository import open_repository
from lockwarden.core.workspace.git.sharing import share_git_results
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths
from lockwarden.tui.state.ports import LoadRequest

PARSERS = {
    "approvals": "lockwarden.core.trust.approvals.read.read_blocks",
    "signature": "lockwarden.core.trust.approvals.signed_approvals.is_good_ssh",
    "signed record": "lockwarden.core.trust.approvals.signed_approvals._attach_signature",
    "policy": "lockwarden.core.trust.policy.read.read_blocks",
    "key file": "lockwarden.core.workspace.files.policy_keys.read_gpg_key",
    "HCL": "lockwarden.core.terraform.configuration.parsing.files.parse_native_body",
    "JSON": "lockwarden.core.terraform.configuration.parsing.files.parse_json_body",
}
OWN_FILE = "# Only for "
INCLUDE = 'include "root" {\n  path = find_in_parent_folders("root.hcl")\n}\n'
LARGE = f"# {'.' * 70_000}\n"


def sign_approvals(serial: int) -> dict[str, str]:
    text = f'document {{\n  serial = {serial}\n  signer = "ada@example.test"\n}}\n'
    text += f'approval "{ADDRESS}" {{\n  version = "0.{serial}.0"\n  hashes = ["zh:{serial:064}"]\n'
    text += '  verdict = "repackaged"\n  by = "Ada"\n  at = "2020-01-01T00:00:00Z"\n  reason = "Our mirror"\n}\n'
    return {APPROVALS: text, f"{APPROVALS}.sig": ed25519().over(text.encode())}


def create_repository(project: Project, size: int) -> Team:
    """Commit `size` plain roots, `size` Terragrunt units and `size` signings."""
    team = Team(replace(project, directory=project.directory.with_name(f"size{size}")))
    key = project.releases["old"].offered[0]
    policy = f'signing_key "{key.fingerprint}" {{\n  providers = ["{ADDRESS}"]\n  public_key = "keys/acme.asc"\n}}\n'
    policy += 'approvals {\n  allowed_signers = "keys/signers"\n  signed = true\n}\n'
    files = {
        "live/root.hcl": LARGE + 'terraform {\n  source = "../../modules/app"\n}\n',
        "modules/app/main.tf": LARGE + require_widget(),
        "modules/app/outputs.tf.json": "{}",
        "web/locales/en.json": "{}",
    }
    for directory in (".", "live"):
        files[f"{directory}/{POLICY}"] = policy
        files[f"{directory}/keys/acme.asc"] = key.armor
        files[f"{directory}/keys/signers"] = f'ada@example.test namespaces="{NAMESPACE}" {ed25519().public}\n'
    call = 'module "app" {\n  source = "../../modules/app"\n}\n'
    for number in range(size):
        files[f"live/unit{number}/terragrunt.hcl"] = f"{OWN_FILE}{number}\n{INCLUDE}"
        files[f"plain/root{number}/main.tf"] = f"{OWN_FILE}{number}\n{BACKEND}{call}"
    team.project.write(files)
    lock_all(team, "old")
    for serial in range(1, size + 1):
        team.merge(sign_approvals(serial))
    return team


def lock_all(team: Team, release: str) -> None:
    top = team.project.directory
    for root in (*top.glob("live/unit*"), *top.glob("plain/root*")):
        (root / LOCK_FILE).write_text(team.project.render(release))


def unlock_units(team: Team) -> None:
    for lock_file in team.project.directory.glob(f"live/unit*/{LOCK_FILE}"):
        lock_file.unlink()


def prepare_command(team: Team, command: str) -> Callable[[], object]:
    if command == "upgrade":
        return lambda: team.run("upgrade", "widget", "-r")
    if command == "fix hook":
        team.project.write({"modules/app/main.tf": require_widget("1.1.0")})
        team.git("add", ".")
        return lambda: team.run("fix", "--names-follow", "--", expected=1)
    if command == "hook after a bump":
        team.project.write({"modules/app/main.tf": require_widget("1.1.0")})
        team.git("add", ".")
        return lambda: team.run_hook(expected=1)
    if command == "resolve":
        team.git("branch", "other")
        lock_all(team, "new")
        team.merge()
        team.git("switch", "other")
        lock_all(team, "newest")
        team.project.commit()
        with pytest.raises(CalledProcessError):
            team.git("merge", MAIN)
        return lambda: team.run("resolve", "-r", "--write")
    if command == "check after a bump":
        team.project.write({"modules/app/main.tf": require_widget("1.1.0")})
        return lambda: team.run("check", "-r", expected=1)
    if command == "check without lock files":
        unlock_units(team)
        team.merge()
        return lambda: team.run("check", "-r")
    if command == "check after deleting lock files":
        unlock_units(team)
        return lambda: team.run("check", "-r", "--base=HEAD", expected=1)
    lock_all(team, "new")
    team.project.write(sign_approvals(100))
    team.git("add", ".")
    if command == "hook":
        return team.run_hook
    return lambda: team.run(*command.split())


def clear_content_caches() -> None:
    """Commands run in this process, where an earlier one may have parsed the same text."""
    for name, module in list(sys.modules.items()):
        if name.startswith(
            ("lockwarden.core.trust.approvals", "lockwarden.core.terraform.configuration", "lockwarden.core.workspace")
        ):
            for value in list(vars(module).values()):
                if hasattr(value, "cache_clear"):
                    value.cache_clear()


@contextmanager
def spy_on(target: str) -> Iterator[Mock]:
    with patch(target, wraps=pkgutil.resolve_name(target)) as spy:
        yield spy


def count_names(spy: Mock) -> Counter[str]:
    """Count the calls by the last part of their path."""
    paths = (call.args[0] for call in spy.call_args_list if not isinstance(call.args[0], int))
    return Counter(Path(os.fsdecode(path)).name for path in paths)


def count_shared_work(run: Callable[[], object]) -> dict[str, int]:
    clear_content_caches()
    with ExitStack() as stack:
        spies = {name: stack.enter_context(spy_on(target)) for name, target in PARSERS.items()}
        listings = stack.enter_context(spy_on("os.scandir"))
        run()
    counts = {name: spy.call_count for name, spy in spies.items()}
    counts["HCL"] -= sum(call.args[0].startswith(OWN_FILE) for call in spies["HCL"].call_args_list)
    assert all(counts.values()), counts
    return counts | {"searches": count_names(listings)["web"]}


@pytest.mark.parametrize("command", ["check -r", "check -r --base=HEAD", "hook", "upgrade", "resolve"])
def test_parses_of_shared_files_do_not_grow_with_the_roots(project: Project, command: str) -> None:
    project.publish("old", "new", "newest")
    small, large = (count_shared_work(prepare_command(create_repository(project, size), command)) for size in (2, 5))
    assert large == small


@pytest.mark.parametrize("names", [(), (f"live/unit0/{LOCK_FILE}",)], ids=["plain hook", "pre-commit"])
def test_hook_surveys_the_repository_once(project: Project, names: tuple[str, ...]) -> None:
    team = create_repository(project, 4)
    team.project.write({f"live/unit0/{LOCK_FILE}": project.render("new")})
    team.git("add", ".")
    with (
        spy_on("os.scandir") as listings,
        spy_on("lockwarden.core.workspace.git.changes.open_to_read") as comparisons,
        spy_on("lockwarden.core.workspace.git.listing._parse_listing") as selections,
        spy_on("lockwarden.core.workspace.layout.file_trees.read_requirements_from_disk") as evaluations,
    ):
        team.run("check", "--names-follow", "--base=HEAD", "--", *names)
    assert project.list_downloads()
    assert count_names(listings)["web"] == 0
    assert count_names(listings)["live"] == 3, "for lock files, for roots, and for the units' include"
    assert count_names(evaluations)["unit3"] == 1
    assert count_names(comparisons)["en.json"] == 1
    assert max(Counter(call.args for call in selections.call_args_list).values()) == 1


@pytest.mark.parametrize("command", ["modules", "modules -r"])
def test_module_blocks_are_read_once_however_many_call_paths_lead_there(project: Project, command: str) -> None:
    depth = 8
    for level in range(depth):
        calls = (f'module "{name}" {{\n  source = "../m{level + 1}"\n}}\n' for name in "ab")
        project.write({f"m{level}/main.tf": "".join(calls)})
    project.write({f"m{depth}/main.tf": require_widget()})
    project.commit()
    reader = pkgutil.resolve_name("lockwarden.core.terraform.configuration.module_tree.module_files.ModuleReader")
    clear_content_caches()
    with (
        spy_on("lockwarden.core.review.modules.model.reading.describe_call") as descriptions,
        patch.object(reader, "read_child", autospec=True, side_effect=reader.read_child) as directories,
        spy_on("os.path.normpath") as paths,
    ):
        output = project.lockwarden.run(*command.split(), "m0", folder=project.directory, expected=0).out
    call_paths = 2 ** (depth + 1) - 2
    assert f"{call_paths} module calls" in output
    assert descriptions.call_count == 2 * depth
    assert directories.call_count <= depth * depth
    assert sum("../m" in str(call.args[0]) for call in paths.call_args_list) < call_paths


@pytest.mark.parametrize("command", ["hook after a bump", "fix hook"])
def test_hook_reads_each_committed_root_once(project: Project, command: str) -> None:
    project.publish("old", "new", "newest")
    run = prepare_command(create_repository(project, 2), command)
    with spy_on("lockwarden.core.workspace.baseline.committed_roots.read_committed_requirements") as readings:
        run()
    by_root_and_client = Counter(call.args[2:4] for call in readings.call_args_list)
    assert set(by_root_and_client.values()) == {1}


@pytest.mark.parametrize("command", ["hook after a bump", "fix hook"])
def test_hook_selects_each_root_once(project: Project, command: str) -> None:
    target = "lockwarden.core.commands.hooks.root_selection._has_new_requirements"
    assert count_at_two_sizes(project, command, target) == [4, 10]


def test_repository_of_a_lock_file_is_looked_up_once(project: Project) -> None:
    small, large = count_at_two_sizes(project, "upgrade", "lockwarden.core.workspace.repositories._find_apparent_root")
    assert 0 < large - small <= 6


def test_base_is_listed_once_however_many_lock_files_are_deleted(project: Project) -> None:
    target = "lockwarden.core.workspace.baseline.module_callers.list_commit_files"
    assert count_at_two_sizes(project, "check after deleting lock files", target) == [1, 1]


def test_list_does_not_search_the_parent_of_each_unit_again(project: Project) -> None:
    project.publish("old", "new", "newest")
    counts = []
    for size in (2, 5):
        run = prepare_command(create_repository(project, size), "list")
        with spy_on("os.scandir") as listings:
            run()
        counts.append(count_names(listings)["live"])
    assert 0 < counts[0] == counts[1]


def test_hook_follows_a_unit_into_a_directory_that_it_does_not_search(project: Project) -> None:
    team = create_repository(project, 1)
    unit = 'terraform {\n  source = "../../modules/${file("../../web/module.txt")}"\n}\n'
    newer = require_widget("1.1.0")
    team.merge({"live/unit0/terragrunt.hcl": unit, "web/module.txt": "app", "modules/newer/main.tf": newer})
    team.project.write({"web/module.txt": "newer"})
    team.git("add", ".")
    assert list_codes(team.run_hook(expected=1).out) == ["version-not-allowed"]


def test_hook_does_not_take_line_endings_for_an_edit(two_roots: Team) -> None:
    project = two_roots.project
    two_roots.lock("dev", "new")
    project.write({f"prod/app/{LOCK_FILE}": project.render("old").replace("\n", "\r\n")})
    names = f"dev/{LOCK_FILE}", f"prod/app/{LOCK_FILE}"
    with spy_on("lockwarden.cli.commands.check._iter_json_report") as render:
        two_roots.run("check", "--names-follow", "--base=HEAD", "--format=json", "--", *names)
    assert [file.is_unaffected for file in render.call_args.args[0].files] == [False, True]


def test_hook_reports_an_edit_that_makes_a_lock_file_unreadable(two_roots: Team) -> None:
    two_roots.project.write({f"dev/{LOCK_FILE}": "provider {"})
    two_roots.git("add", ".")
    assert two_roots.run_hook("--format=json", expected=2).report["lock_files"][0]["problems"]


def test_next_check_and_hook_see_a_new_file(two_roots: Team) -> None:
    two_roots.run("check", "-r")
    two_roots.run_hook()
    two_roots.project.write({"dev/override.tf": require_widget("1.1.0")})
    two_roots.git("add", ".")
    assert list_codes(two_roots.run("check", "-r", expected=1).out) == ["version-not-allowed"]
    assert list_codes(two_roots.run_hook(expected=1).out) == ["version-not-allowed"]


def test_next_load_of_the_tui_sees_a_new_file(two_roots: Team) -> None:
    project = two_roots.project
    setup = project.build_setup(project.publish("old"), "dev")

    def load_codes() -> list[str]:
        (file,) = asyncio.run(setup.load(LoadRequest(), lambda _: None)).state.files
        return [problem.code for problem in file.context.problems]

    assert load_codes() == []
    project.write({"dev/override.tf": require_widget("1.1.0")})
    assert load_codes() == ["version-not-allowed"]


@pytest.mark.parametrize("command", ["resolve", "upgrade", "lock -r --platform=windows_amd64", "fix hook"])
def test_nothing_read_before_a_write_is_shared_after_it(project: Project, command: str, monkeypatch) -> None:
    project.publish("old", "new", "newest")
    team = create_repository(project, 2)
    run = prepare_command(team, command)

    def read_lock_files() -> list[bytes]:
        return [path.read_bytes() for path in sorted(team.project.directory.glob(f"*/*/{LOCK_FILE}"))]

    at_first_use: dict[SharedReads, list[bytes]] = {}
    read_once = SharedReads.read_once

    def read_if_unchanged(reads: SharedReads, key, read):
        current = read_lock_files()
        assert at_first_use.setdefault(reads, current) == current
        return read_once(reads, key, read)

    monkeypatch.setattr(SharedReads, "read_once", read_if_unchanged)
    before = read_lock_files()
    run()
    assert read_lock_files() != before


def count_at_two_sizes(project: Project, command: str, target: str, policy: str = "") -> list[int]:
    """Count the calls of `target` in a repository with 4 roots, and in one with 10."""
    project.publish("old", "new", "newest")
    counts = []
    for size in (2, 5):
        team = create_repository(project, size)
        if policy:
            # The bans of the two repositories differ, so that the second run cannot use the first one's results.
            team.merge({f"live/{POLICY}": policy.replace("REASON", str(size))})
        run = prepare_command(team, command)
        with patch(target, autospec=True, side_effect=pkgutil.resolve_name(target)) as spy:
            run()
        counts.append(spy.call_count)
    return counts


@pytest.mark.parametrize("command", ["lock -r", "lock -r --platform=windows_amd64", "resolve"])
def test_equal_entries_are_evaluated_once(project: Project, command: str) -> None:
    small, large = count_at_two_sizes(project, command, "lockwarden.core.review.evaluation.entry._evaluate_with_policy")
    assert 0 < small == large


@pytest.mark.parametrize("command", ["list", "upgrade"])
def test_each_version_is_compared_with_a_ban_once(project: Project, command: str) -> None:
    ban = f'deny {{\n  providers = ["{ADDRESS}"]\n  versions = "< 0.1.0"\n  reason = "{command} REASON"\n}}\n'
    small, large = count_at_two_sizes(
        project, command, "lockwarden.core.trust.policy.model.DenyRule.covers_version", ban
    )
    assert 0 < small == large


@pytest.mark.parametrize("command", ["upgrade", "lock -r --platform=windows_amd64", "list", "resolve", "check -r"])
def test_git_is_not_started_for_each_root(project: Project, command: str) -> None:
    small, large = count_at_two_sizes(project, command, "lockwarden.core.workspace.git.executable.run_git_process")
    assert 0 < large <= small


@pytest.mark.parametrize(
    ("command", "target"),
    [
        ("check -r --base=HEAD", "workspace.files.approvals_files.locate_approvals"),
        ("hook", "workspace.discovery.removed_lock_files._select_lock_files"),
        ("upgrade", "review.replacements.served.Evidence"),
        ("fill-mirror -r --output=../mirror", "sources.local.writing.MirroredProvider.update_indexes"),
    ],
    ids=["approvals", "the base's lock files", "served packages", "a mirror's indexes"],
)
def test_shared_result_is_not_built_for_each_root(project: Project, command: str, target: str) -> None:
    small, large = count_at_two_sizes(project, command, f"lockwarden.core.{target}")
    assert 0 < large <= small


def test_header_is_not_read_for_each_root_without_a_lock_file(project: Project) -> None:
    ban = f'deny {{\n  providers = ["{ADDRESS}"]\n  versions = "< 0.1.0"\n  reason = "REASON"\n}}\n'
    target = "lockwarden.core.workspace.layout.file_trees.WorkingTree.read_client"
    small, large = count_at_two_sizes(project, "check without lock files", target, ban)
    assert 0 < large / 5 <= small / 2


def test_hint_for_a_stale_root_is_planned_once(project: Project) -> None:
    target = "lockwarden.core.review.hints.version_advice.explain_missing_version"
    assert count_at_two_sizes(project, "check after a bump", target) == [4, 10]


def test_sides_with_the_same_rules_are_evaluated_once(project: Project) -> None:
    project.publish("old", "new", "newest")
    run = prepare_command(create_repository(project, 2), "resolve")
    entry = "lockwarden.core.review.evaluation.entry"
    with spy_on(f"{entry}._evaluate_for_each_side") as merges, spy_on(f"{entry}._evaluate_with_policy") as evaluations:
        run()
    assert 0 < evaluations.call_count < 3 * merges.call_count


def test_roots_of_a_merge_share_their_approvals(project: Project) -> None:
    project.publish("old", "new", "newest")
    run = prepare_command(create_repository(project, 2), "resolve")
    with spy_on("lockwarden.core.review.evaluation.batch._identify_context") as evaluations:
        run()
    contexts = [call.args[1] for call in evaluations.call_args_list]
    assert len({id(context.approvals) for context in contexts}) <= 2, "one for each policy"


def test_upgrade_reviews_each_draft_of_an_entry_once(project: Project) -> None:
    small, large = count_at_two_sizes(project, "upgrade", "lockwarden.core.review.evaluation.batch.adapt_to_root")
    per_root = (large - small) / 6
    assert per_root <= 6


def test_signers_are_not_compared_root_by_root(two_roots: Team) -> None:
    baseline = "lockwarden.core.workspace.baseline"
    with (
        spy_on(f"{baseline}.locked_releases.list_locked_releases") as searches,
        patch(f"{baseline}.exempt_roots.ExemptRoots.includes", return_value=False) as exemptions,
    ):
        two_roots.run("upgrade", "widget", "-r")
    assert 0 < exemptions.call_count <= searches.call_count, "both roots have the same entry"


def test_affected_only_does_not_search_untracked_directories_again(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    two_roots.project.write({f"scratch/package/{number}.js": "" for number in range(20)})
    with (
        spy_on("os.scandir") as listings,
        spy_on("os.lstat") as statuses,
        patch("lockwarden.core.workspace.changes.change_effects.Path", wraps=Path) as paths,
    ):
        two_roots.run("check", "-r", "--affected-only")
    assert count_names(listings)["package"] == 1, "for nested repositories, before Git may run"
    assert count_names(statuses)["7.js"] == 0
    assert count_names(paths)["7.js"] == 0


def test_affected_only_lists_the_working_tree_once(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    with spy_on("lockwarden.core.workspace.git.executable.run_git_process") as processes:
        two_roots.run("check", "-r", "--affected-only")
    commands = [call.args[0] for call in processes.call_args_list]
    assert sum("--others" in command for command in commands) == 1


@pytest.mark.parametrize("searched", [None, ".", "../repository", "scratch"])
def test_untracked_symlinks_and_clones_are_found_whatever_was_searched(
    two_roots: Team, searched: str | None, monkeypatch
) -> None:
    top = two_roots.project.directory
    two_roots.project.write({"scratch/a.js": "", "scratch/deep/b.js": "", "scratch/clone/main.tf": ""})
    two_roots.git("init", "scratch/clone")
    for link in ("link", "scratch/deep/link"):
        (top / link).symlink_to("missing")
    monkeypatch.chdir(top)
    with share_git_results():
        if searched is not None:
            UntrustedPaths.from_paths([searched.replace("repository", top.name)], recursive=True)
        found = ChangedPaths(open_repository(top, os.environ), []).list_possible_directories()
    assert sorted(found) == [b"link", b"scratch/clone", b"scratch/deep/link"]


def test_affected_only_finds_a_root_among_untracked_files(two_roots: Team) -> None:
    project = two_roots.project
    project.write({"scratch/a.js": "", "scratch/new/main.tf": require_widget("1.1.0")})
    project.write({f"scratch/new/{LOCK_FILE}": project.render("old")})
    assert list_codes(two_roots.run("check", "-r", "--affected-only", expected=1).out) == ["version-not-allowed"]


@pytest.mark.parametrize("searched", [".", "scratch"])
def test_affected_only_reports_an_unreadable_directory_among_untracked_files(
    two_roots: Team, searched: str, monkeypatch
) -> None:
    project = two_roots.project
    project.write({"scratch/deep/a.js": "", f"scratch/new/{LOCK_FILE}": project.render("old")})
    (project.directory / "scratch/deep/closed").mkdir()
    scandir = os.scandir

    def refuse_closed(path):
        if str(path).endswith("closed"):
            raise PermissionError(errno.EACCES, "Permission denied")
        return scandir(path)

    monkeypatch.setattr("os.scandir", refuse_closed)  # Root ignores modes.
    result = two_roots.run("check", "-r", "--affected-only", searched, expected=2)
    assert "scratch/deep/closed" in result.out + result.err


def test_api_does_not_format_its_result(two_roots: Team, monkeypatch) -> None:
    """The `repr` of 200 roots takes ten seconds. `asyncio.run` holds the result while it restores Ctrl+C's handler."""
    for name, value in two_roots.project.lockwarden.environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(two_roots.project.directory)
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with patch.object(ProviderReview, "__repr__", return_value="") as formats:
            assert api.check(".").exit_code == 0
            api.fix(".")
            api.add_hashes(".")
    finally:
        signal.signal(signal.SIGINT, previous)
    assert not formats.called
