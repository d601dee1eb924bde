"""Build a Git history from the steps in `fix/hook_table.toml`, and let Git run the shipped hook at the last one."""

import os
import subprocess
from dataclasses import dataclass, replace
from itertools import count

import yaml
from builders.versioned_releases import LINUX, LOCK_FILE, list_hashes, render_configuration, render_entry
from end_to_end.support.mirrors.own_builds import OWN, render_approval
from end_to_end.support.repositories.fix_project import LOCKED, PLANTED_ZH, Project, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, POLICY, ROOT, Team, render_ban
from simulation.pre_commit import PreCommit
from simulation.reports import Run

from lockwarden.demo.world import Response

ROTATED = "newest, other key"
HOOKS = {hook["id"]: hook for hook in yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())}
_LOCK = f"prod/{LOCK_FILE}"
_RESOURCES = "".join(f'resource "widget_thing" "number_{number}" {{}}\n' for number in range(5))


@dataclass(frozen=True)
class Event:
    """An edit of the rules and an edit of a root. None deletes a file."""

    first_policy: str
    rule: dict[str, str]
    entry: dict[str, str | None]
    gadget_status: int = 0
    """If set, the registry refuses acme/gadget with this HTTP status."""


def list_events(team: Team) -> dict[str, Event]:
    render = team.project.render
    pin, both_pins = team.render_pins("old"), team.render_pins("old", ROTATED)
    upgrade, rotation = {_LOCK: render("new")}, {_LOCK: render(ROTATED)}
    gadget_root = {"new/main.tf": render_configuration({"acme/gadget": ""}), f"new/{LOCK_FILE}": render("old gadget")}
    own_build = {_LOCK: render("new", team.project.releases[OWN].packages[LINUX].h1)}
    key_ban = render_rule("deny", f'signing_key = "{"A" * 40}"', 'reason = "Leaked"')
    origin_rules = render_rule("sources", "with_origin = true") + render_rule("require", "origin = true")
    private = Event(pin, {}, gadget_root, gadget_status=401)
    return {
        "none": Event(pin, {}, upgrade),
        "added pin": Event(pin, {POLICY: both_pins}, rotation),
        "replaced pin": Event(pin, {POLICY: team.render_pins(ROTATED)}, rotation),
        "dropped pin": Event(pin, {POLICY: ""}, rotation),
        "no pin": Event("", {}, rotation),
        "first pin": Event("", {POLICY: team.render_pins(ROTATED)}, rotation),
        "new ban": Event(pin, {POLICY: pin + render_ban("1.1.0")}, upgrade),
        "lifted ban": Event(pin + render_ban("1.1.0"), {POLICY: pin}, upgrade),
        "pin, then ban": Event(pin, {POLICY: both_pins + render_ban("2.0.0")}, rotation),
        "wider list": Event(_allow_only("acme/widget"), {POLICY: _allow_only("acme/*")}, gadget_root),
        "approval": Event(pin, {APPROVALS: render_approval(team, version="1.1.0")}, own_build),
        "bad hash": Event(pin, {}, {_LOCK: render("new", PLANTED_ZH)}),
        "401": private,
        "404": replace(private, gadget_status=404),
        "origin required": Event("", {POLICY: origin_rules}, upgrade),
        "origin required, new ban": Event("", {POLICY: origin_rules + render_ban("1.1.0")}, upgrade),
        "401, key ban": replace(private, first_policy=pin + key_ban),
        "stale lock": Event(pin, {}, {"prod/main.tf": require_widget("~> 1.1") + BACKEND}),
        "deleted lock": Event(pin, {}, {_LOCK: None}),
        "deleted required lock": Event(render_rule("require", "lock_file = true"), {}, {_LOCK: None}),
    }


def _allow_only(pattern: str) -> str:
    return render_rule("deny", f'except = ["{pattern}"]', 'reason = "Not reviewed"')


class History:
    def __init__(self, project: Project, event_name: str) -> None:
        self.team = Team.create(project, prod="old")
        self._project = project
        self._event = list_events(self.team)[event_name]
        self._numbers = count()
        self._world = project.publish("old", "new", ROTATED, "old gadget", mirrored=["old", "new"])
        project.server.serve(self._respond)

        project.write({POLICY: self._event.first_policy, "prod/things.tf": _RESOURCES})
        project.commit()
        self.play("git branch --move main", "git branch work", "git branch other")
        for remote in ("origin", "upstream"):
            self.play(f"git init --bare --template= ../{remote}", f"git remote add {remote} ../{remote}")
        self.play("git push origin main", "git remote set-head origin main")

    def play(self, *steps: str) -> None:
        for step in steps:
            if step.startswith("git "):
                self._run_git(step)
                continue
            action, _, edit = step.partition(" the ")
            self._edit(edit)
            self.team.git("add", "--all")
            if action == "commit":
                self.team.git("commit", f"--message=Change {next(self._numbers)}")

    def run_hook(self, step: str, hook_id: str = "lockwarden", *options: str) -> Run:
        top = self._project.directory
        arguments = (*HOOKS[hook_id]["entry"].partition("lockwarden.cli ")[2].split(), *options, "--")

        def start(names, variables) -> Run:
            result = self._project.lockwarden.run(*arguments, *names, folder=top, PRE_COMMIT="1", **variables)
            return Run(arguments, result.code, result.err + result.out)

        environment = {"PATH": os.environ["PATH"], "HOME": str(top), "GIT_CONFIG_NOSYSTEM": "1"}
        pre_commit = PreCommit(top, top.with_name(f"hooks {next(self._numbers)}"), environment)
        pre_commit.install()
        return pre_commit.run_git(_complete(step), start)[1]

    def _respond(self, host, path, headers) -> Response:
        if self._event.gadget_status and "/gadget/" in path:
            return Response.from_status(self._event.gadget_status)
        return self._world.respond(host, path)

    def _run_git(self, step: str) -> None:
        try:
            self.team.git(*_complete(step))
        except subprocess.CalledProcessError:
            has_conflict = bool(self.team.git("ls-files", "--unmerged"))
            if not has_conflict:
                raise

    def _edit(self, name: str) -> None:
        project, number = self._project, next(self._numbers)
        note = {f"{number}.md": f"Note {number}\n"}
        files = {
            "rule": self._event.rule or note,
            "entry": self._event.entry,
            "old rule": {POLICY: self._event.first_policy},
            "note": note,
            "readme": {"README.md": f"Version {number}\n"},
            "other version": {_LOCK: project.render("old", platforms=[LINUX])},
        }
        match name:
            case "move":
                self.team.git("mv", "prod", "production")
            case "second entry":
                self._add_gadget()
            case "bad second entry":
                self._add_gadget(PLANTED_ZH)
            case _:
                self._write(files[name])

    def _write(self, files: dict[str, str | None]) -> None:
        for path, text in files.items():
            if text is None:
                (self._project.directory / path).unlink()
            else:
                self._project.write({path: text})

    def _add_gadget(self, *extra: str) -> None:
        release = self._project.releases["old gadget"]
        entry = render_entry(release, [*list_hashes(release, LOCKED), *extra])
        self._write(
            {
                _LOCK: self._project.read_lock("prod") + entry,
                "prod/gadget.tf": 'module "gadget" {\n  source = "./gadget"\n}\n',
                "prod/gadget/main.tf": render_configuration({"acme/gadget": ""}),
            }
        )


def _complete(step: str) -> list[str]:
    """Keep Git from opening an editor, or from rejecting a rebased branch."""
    arguments = step.split()[1:]
    options = {"commit": ["--message=Change"], "merge": ["--no-edit"], "push": ["--force"]}
    return [*arguments, *options.get(arguments[0], ())]
