"""A repository with the roots `dev` and `prod`, a module registry, and every way to check the module lock."""

import asyncio
import json
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path

from end_to_end.support.modules.module_checks import HEADER, LOCK, Repository
from end_to_end.support.modules.module_packages import HOST, build_zip
from fakes.driver import drive
from fakes.git_commands import git
from fakes.modules import modules_app, open_modules_screen
from servers.https import HttpsServer
from servers.in_process import run_in_process
from servers.installed import Lockwarden

from lockwarden.core.audit.modules.files import ModuleFilesOnDisk
from lockwarden.core.audit.process_runtime import build_guarded_runtime
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.rules.findings import collect_module_findings, compute_module_exit_code
from lockwarden.demo.world import Response
from lockwarden.tui.state import modules as transitions

JSON_HEADERS = (("Content-Type", "application/json"),)
FROM_CHANGE = "approvals {\n  from_change = true\n}\n"


def registry_call(name, version="1.0.0"):
    return f'module "{name}" {{\n  source  = "{HOST}/acme/{name}/aws"\n  version = "{version}"\n}}\n'


def list_problems(result):
    """Return the errors and warnings about modules in a JSON report."""
    problems = []

    def collect(node):
        if node.get("severity") in {"error", "warning"} and node.get("code", "").startswith("module-"):
            problems.append(node)
        return node

    json.loads(result.out or "{}", object_hook=collect)
    return problems


def summarize(result):
    return result.code, {problem["code"] for problem in list_problems(result)}


def summarize_text(result):
    """Like `summarize`, for a text report and the hook's warnings."""
    return result.code, set(re.findall(r"(?:error|warning)\[(module-[a-z-]+)\]", result.out + result.err))


@dataclass
class ModuleTeam:
    top: Path
    server: HttpsServer
    lockwarden: Lockwarden
    upstream: Repository
    releases: dict = field(default_factory=dict)
    down: str = ""
    """Requests whose path has this text get `down_status`."""
    down_status: int = 503
    requested: list = field(default_factory=list)

    def __post_init__(self):
        self.server.serve(self._respond)
        self.publish("vpc", "1.0.0")
        self.publish("db", "1.0.0")
        self.publish("eks", "1.0.0", registry_call("vpc", "~> 1.0"))
        self.write({".gitignore": ".terraform/\n"})
        self.git("init", "--initial-branch=main")
        self.git("config", "user.name", "Ada")
        self.git("config", "user.email", "ada@example.test")

    def _respond(self, host, path, headers):
        self.requested.append(path)
        if self.down and self.down in path:
            return Response(status=self.down_status)
        if path.startswith("/vpc.git/"):
            return self.upstream.respond(path)
        if not path.startswith("/m/"):
            return Response(status=200, headers=JSON_HEADERS, body=b'{"modules.v1": "/m/"}')
        name, _, version, *_ = path.removeprefix("/m/acme/").split("/")
        if path.endswith("/download"):
            return Response(status=204, headers=(("X-Terraform-Get", f"https://{HOST}{path}.zip"),))
        if path.endswith(".zip"):
            return Response(status=200, body=build_zip(self.releases[name][version]))
        versions = [{"version": version} for version in self.releases[name]]
        return Response(status=200, body=json.dumps({"modules": [{"versions": versions}]}).encode())

    def publish(self, name, version, text="", *, other_files=0):
        files = {f"{number}.txt": "" for number in range(other_files)}
        self.releases.setdefault(name, {})[version] = {"main.tf": f"# {name} {version}\n{text}", **files}

    def write(self, files):
        for name, text in files.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)

    def root(self, name, calls):
        self.write({f"{name}/main.tf": calls, f"{name}/.terraform.lock.hcl": HEADER})

    def install(self, root, name, version="1.0.0", *, is_edited=False):
        directory = f".terraform/modules/{name}"
        record = {"Key": name, "Source": f"{HOST}/acme/{name}/aws", "Version": version, "Dir": directory}
        self.write({f"{root}/.terraform/modules/modules.json": json.dumps({"Modules": [record]})})
        self.write({f"{root}/{directory}/{file}": text for file, text in self.releases[name][version].items()})
        if is_edited:
            self.write({f"{root}/{directory}/main.tf": "# edited\n"})

    def git(self, *arguments):
        return git(self.top, *arguments)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=Change")

    def start(self, dev, prod=None, *, is_locked=True):
        """Commit both roots on main, and start a branch."""
        self.root("dev", dev)
        self.root("prod", prod or registry_call("db"))
        if is_locked:
            assert self.lock().code == 0
        self.commit()
        self.git("checkout", "-b", "change")

    def merge_from_main(self):
        """Commit the working tree on main, and start to merge it into the branch."""
        self.git("checkout", "main")
        self.commit()
        self.git("checkout", "change")
        self.git("merge", "--no-ff", "--no-commit", "main")

    def run(self, *arguments, directory="."):
        return self.lockwarden.run(*arguments, folder=self.top / directory)

    def lock(self, *arguments, directory="."):
        return self.run("modules", "--lock", *arguments, directory=directory)

    def read_lock(self):
        return (self.top / LOCK).read_text()

    def drop(self, name):
        self.write({LOCK: re.sub(rf'(?ms)^module "{HOST}/acme/{name}/.*?^}}\n', "", self.read_lock())})

    def relock(self, name):
        self.drop(name)
        self.lock()

    def run_ci(self):
        fresh = self.top.with_name("fresh")
        shutil.copytree(self.top, fresh, ignore=shutil.ignore_patterns(".terraform"))
        return self.run("check", "-r", "--modules", "--affected-only", "--base=main", "--format=json", directory=fresh)

    def run_hook(self, *, stages=True):
        if stages:
            self.git("add", "--all")
        names = self.git("diff", "--cached", "--name-only", "--diff-filter=d").split()
        self.requested.clear()
        return self.run("check", "--modules", "--names-follow", "--base=HEAD", "--format=json", "--", *names)

    def run_git_hook(self, *arguments, **variables):
        """Run the hook as Git does: with a text report, without file names, and with Git's variable."""
        self.git("add", "--all")
        self.requested.clear()
        hook = ("check", "--modules", "--names-follow", "--base=HEAD", *arguments)
        return self.lockwarden.run(*hook, folder=self.top, **{"GIT_INDEX_FILE": ".git/index", **variables})

    def run_tui(self, *keys, base="main"):
        """Press the keys on the modules screen of `dev`, and summarize what it then lists."""
        apps = []

        async def scenario(d):
            await open_modules_screen(d)
            for key in keys:
                await d.press(key)
                await d.settle()

        def run():
            apps.append(modules_app(self.top / "dev", _open_module_files(base), base=base))
            return drive(apps[0], scenario)

        run_in_process(run, folder=self.top, environment=self.lockwarden.environment)
        return _summarize_listing(apps[0].modules.listing)

    def query_in_tui_state(self):
        """Summarize what the modules screen of `dev` lists after a query, without starting the app."""
        directory, listings = self.top / "dev", []

        def run():
            files = _open_module_files("main")
            state = transitions.start_loading(directory, "main")
            state = transitions.apply_loaded(state, files.read(directory, base=state.base, previous=state.listing))
            resolved = asyncio.run(files.resolve(state.loaded, lambda *_: None))
            listings.append(transitions.apply_resolutions(state, resolved).listing)
            return 0

        run_in_process(run, folder=self.top, environment=self.lockwarden.environment)
        return _summarize_listing(listings[0])


def _open_module_files(base):
    options = AuditOptions(sources=(), platforms=PlatformChoice(requested=frozenset())).with_base(base)
    return ModuleFilesOnDisk(options, build_guarded_runtime(options, ["dev"]))


def _summarize_listing(listing):
    assert len({listed.key for listed in listing.calls}) == len(listing.calls)
    findings = [finding for listed in listing.calls for finding in collect_module_findings(listed)]
    return compute_module_exit_code([listing]), {item.code for item in findings if item.severity != "note"}
