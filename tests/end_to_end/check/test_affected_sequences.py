"""Whatever a change does, `--affected-only` finds every problem that it causes.

Set AFFECTED_CASES to run more seeds than the default sample.
"""

import os
import random
import shutil
from pathlib import Path

import pytest
from builders.thorough import THOROUGH
from builders.versioned_releases import LOCK_FILE, render_configuration
from end_to_end.fix_project import PLANTED_H1, Project, render_rule
from fakes.git_commands import git

SEEDS = range(int(os.environ.get("AFFECTED_CASES", "500" if THOROUGH else "8")))
ROOTS = ("envs/a", "envs/b", "envs/b/nested", "c")
MODULES = ("modules/m", "modules/n", "library")
UNITS = ("live/u", "live/deep/v", "catalog/w")
DIRECTORIES = (*ROOTS, *MODULES, *UNITS)
CONSTRAINTS = ("", ">= 1.0", ">= 1.0", ">= 2.0")


class Generator:
    """Every method is an edit. A repository starts as one edit of each part."""

    def __init__(self, project: Project, seed: int) -> None:
        self.project, self.top, self.random = project, project.directory, random.Random(seed)
        self.log: list[str] = []

    def create(self) -> None:
        shutil.rmtree(self.top)
        self.write_shared_files()
        for directory in (*ROOTS, *MODULES):
            self.write_module(directory)
        for directory in UNITS:
            self.write_unit(directory)
        self.write_stack()
        for directory in DIRECTORIES:
            if self.random.random() < (0.3 if directory in MODULES else 0.8):
                self.write_lock_file(directory)
        for _ in range(4):
            self.edit()

    def edit(self) -> None:
        edits = (
            *(self.write_module, self.write_module, self.write_unit, self.write_lock_file, self.write_stack),
            *(self.write_shared_file, self.write_test, self.write_variables, self.write_policy),
            *(self.link_file, self.link_lock_file, self.link_directory, self.move, self.delete, self.delete),
        )
        self.random.choice(edits)()

    def write(self, name: str, text: str) -> None:
        self.log.append(f"write {name}: {text[:300]!r}")
        path = self.top / name
        if path.is_symlink() or path.parent.is_symlink():
            path = Path(os.path.realpath(path))
        if not path.is_symlink() and not path.parent.is_symlink():  # Otherwise it is a loop.
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def require(self, constraint: str | None = None) -> str:
        name = self.random.choice(("widget", "widget", "widget", "gadget"))
        return render_configuration({f"acme/{name}": constraint or self.random.choice(CONSTRAINTS)})

    def point_to(self, directory: str) -> str:
        target = self.random.choice((*MODULES, *MODULES, "alias", "c"))
        return "./" + os.path.relpath(target, directory)

    def write_module(self, directory: str = "") -> None:
        directory = directory or self.random.choice((*ROOTS, *MODULES))
        call = f'module "m" {{\n  source = "{self.point_to(directory)}"\n}}\n'
        computed = (
            'variable "name" {\n  default = "m"\n  const = true\n}\nmodule "v" {\n  source = "%s/${var.name}"\n}\n'
        )
        parts = (
            ('terraform {\n  backend "local" {}\n}\n', 0.6 if directory in ROOTS else 0.1),
            ('provider "widget" {}\n', 0.2),
            (call, 0.5),
            (computed % ("./" + os.path.relpath("modules", directory)), 0.15),
        )
        self.write(f"{directory}/main.tf", "".join(text for text, chance in parts if self.random.random() < chance))
        if self.random.random() < 0.7:
            self.write(f"{directory}/versions.tf", self.require())

    def write_unit(self, directory: str = "") -> None:
        directory = directory or self.random.choice(UNITS)
        source = self.random.choice((*MODULES, "alias"))
        version = self.random.choice(("local.versions.widget", 'lookup(local.versions, "widget")'))
        generate = (
            'generate "versions" {\n  path = "versions.tf"\n  if_exists = "overwrite"\n  contents = <<EOT\n%sEOT\n}\n'
        )
        parts = (
            ('include "root" {\n  path = find_in_parent_folders("root.hcl")\n}\n', 0.7),
            (f'terraform {{\n  source = "${{get_repo_root()}}//{source}"\n}}\n', 0.8),
            ('locals {\n  versions = yamldecode(file(find_in_parent_folders("versions.yaml")))\n}\n', 1),
            (generate % self.require(f"${{{version}}}"), 0.4),
        )
        text = "".join(text for text, chance in parts if self.random.random() < chance)
        self.write(f"{directory}/terragrunt.hcl", text)

    def write_stack(self) -> None:
        source = self.random.choice(("catalog/w", "catalog/w", "live/u", "missing"))
        self.write("live/dev/terragrunt.stack.hcl", f'unit "a" {{\n  source = "../../{source}"\n  path = "a"\n}}\n')

    def write_lock_file(self, directory: str = "") -> None:
        directory = directory or self.random.choice(DIRECTORIES)
        extra = self.random.choice(((), (), (), (PLANTED_H1,)))
        self.write(f"{directory}/{LOCK_FILE}", self.project.render(self.random.choice(("old", "newest")), *extra))

    def write_shared_files(self) -> None:
        self.write("live/root.hcl", "")
        self.write("versions.yaml", "widget: '>= 1.0'\n")
        self.write("shared/versions.txt", self.require())

    def write_shared_file(self) -> None:
        place = self.random.choice(("", "live/", "live/deep/"))
        files = (
            (f"{place}root.hcl", self.random.choice(("", 'terraform_binary = "tofu"\n'))),
            (f"{place}versions.yaml", f"widget: '{self.random.choice(CONSTRAINTS[1:])}'\n"),
            ("shared/versions.txt", self.require()),
        )
        self.write(*self.random.choice(files))

    def write_test(self) -> None:
        directory = self.random.choice(ROOTS)
        run = f'run "a" {{\n  module {{\n    source = "{self.point_to(directory)}"\n  }}\n}}\n'
        self.write(f"{directory}/tests/a.tftest.hcl", run)

    def write_variables(self) -> None:
        self.write(f"{self.random.choice(ROOTS)}/terraform.tfvars", self.random.choice(("", 'name = "n"\n')))

    def write_policy(self) -> None:
        rule = self.random.choice(("lock_file = true", 'platforms = ["windows_amd64"]'))
        self.write(f"{self.random.choice(('.', 'envs', 'live'))}/.lockwarden.hcl", render_rule("require", rule))

    def link(self, name: str, target: str) -> None:
        self.log.append(f"link {name} to {target}")
        path = self.top / name
        if path.parent.is_dir() and not path.parent.is_symlink() and name != target:
            self.remove(path)
            path.symlink_to(os.path.relpath(self.top / target, path.parent))

    def link_file(self) -> None:
        self.link(f"{self.random.choice((*ROOTS, *MODULES))}/versions.tf", "shared/versions.txt")

    def link_lock_file(self) -> None:
        first, second = self.random.sample(DIRECTORIES, 2)
        self.link(f"{first}/{LOCK_FILE}", f"{second}/{LOCK_FILE}")

    def link_directory(self) -> None:
        self.link("alias", self.random.choice(MODULES))

    def choose_path(self) -> Path:
        paths = (path for path in self.top.rglob("*") if ".git" not in path.parts)
        return self.random.choice(sorted(paths))

    def move(self) -> None:
        path = self.choose_path()
        target = self.top / self.random.choice(("moved", *DIRECTORIES)) / path.name
        if not os.path.lexists(target) and not target.is_relative_to(path):
            self.log.append(f"move {path} to {target}")
            target.parent.mkdir(parents=True, exist_ok=True)
            path.rename(target)

    def delete(self) -> None:
        path = self.choose_path()
        self.log.append(f"delete {path}")
        self.remove(path)

    def remove(self, path: Path) -> None:
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        else:
            path.unlink(missing_ok=True)


def find_problems(project: Project, base: str, *options: str) -> set[tuple[str, str, str]]:
    report = project.check("-r", "--base", base, "--format", "json", *options, expected=None).report
    found = {(problem["path"], problem["code"], problem["message"]) for problem in report.get("unlocked_roots", ())}
    for file in report["lock_files"]:
        problems = [*file["problems"], *(problem for provider in file["providers"] for problem in provider["problems"])]
        found.update((file["path"], problem["code"], problem["message"]) for problem in problems)
        hashes = (row for provider in file["providers"] for row in provider["hashes"])
        found.update((file["path"], row["verdict"], row["hash"]) for row in hashes if row["hash"] == PLANTED_H1)
    return found


@pytest.mark.parametrize("seed", SEEDS)
def test_affected_only_finds_every_new_problem(project: Project, seed: int) -> None:
    project.publish("old", "newest")
    generator = Generator(project, seed)
    generator.create()
    project.commit()
    base = git(project.directory, "rev-parse", "HEAD").strip()
    before = find_problems(project, base)

    generator.log.append("THE CHANGE")
    for _ in range(generator.random.choice((1, 1, 2, 3))):
        generator.edit()
    if seed % 2:
        git(project.directory, "add", "--all")
        git(project.directory, "commit", "--allow-empty", "-m", "Change")

    missed = find_problems(project, base) - before - find_problems(project, base, "--affected-only")
    assert not missed, "\n".join(generator.log)
