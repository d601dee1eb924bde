"""Whatever a change does, `--affected-only` finds every problem that it causes.

Set AFFECTED_CASES to run more seeds than the default sample.
"""

import os
import random
import shutil
from pathlib import Path

import pytest
from builders.document_signing import NAMESPACE, ed25519
from builders.thorough import THOROUGH
from builders.versioned_releases import LOCK_FILE, render_configuration
from end_to_end.support.repositories.fix_project import PLANTED_H1, Project, render_rule
from fakes.git_commands import git

SEEDS = range(int(os.environ.get("AFFECTED_CASES", "500" if THOROUGH else "8")))
ROOTS = ("envs/a", "envs/b", "envs/b/nested", "c")
MODULES = ("modules/m", "modules/n", "library")
UNITS = ("live/u", "live/deep/v", "catalog/w")
DIRECTORIES = (*ROOTS, *MODULES, *UNITS)
CONSTRAINTS = ("", ">= 1.0", ">= 1.0", ">= 2.0")
APPROVALS = ".lockwarden/approvals.hcl"
SIGNER = ed25519()
CONFIGURATION_ERRORS = {"version-not-allowed", "provider-not-locked"}


class Generator:
    """Every method is an edit. A repository starts as one edit of each part."""

    def __init__(self, project: Project, seed: int, *, computes_paths: bool = True) -> None:
        """Without `computes_paths`, the same seed gives the same repository, but with each path written out."""
        self.computes_paths = computes_paths
        self.generated: dict[str, tuple[str, bool]] = {}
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
        for _ in range(self.random.choice((1, 2))):
            self.add_generated_file()
        for directory in DIRECTORIES:
            if self.random.random() < (0.3 if directory in MODULES else 0.8):
                self.write_lock_file(directory)
        for _ in range(4):
            self.edit()
        self.run_generators()

    def change(self, *, breaks_input: bool) -> None:
        """`breaks_input` starts with an edit that breaks the readers of a shared input, however they reach it."""
        self.log.append("THE CHANGE")
        if breaks_input:
            self.random.choice((self.write_template, self.write_pins, *[self.write_requirements] * 2))()
        else:
            self.edit()
        for _ in range(self.random.choice((0, 0, 1, 2))):
            self.edit()
        self.run_generators()

    def edit(self) -> None:
        edits = (
            *(self.write_module, self.write_module, self.write_unit, self.write_lock_file, self.write_stack),
            *(self.write_shared_file, self.write_test, self.write_variables, self.write_policy),
            *(self.link_file, self.link_lock_file, self.link_directory, self.move, self.delete, self.delete),
            self.sign_approvals,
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

    def compute(self, directory: str, name: str) -> str:
        """Return an expression for `directory/name`, which Lockwarden often cannot evaluate."""
        literal = f'"{directory}/{name}"'
        expressions = (
            literal,
            f'format("%s/%s", "{directory}", "{name}")',
            f'replace("{directory}/NAME", "NAME", "{name}")',
            f'"{directory}/${{lower("{name.upper()}")}}"',
            f'"${{trimsuffix("{directory}/", "/")}}/{name}"',
            f'upper("a") == "A" ? {literal} : "{directory}/other"',
        )
        expression = self.random.choice(expressions)
        return expression if self.computes_paths else literal

    def point_to(self, directory: str) -> str:
        target = self.random.choice((*MODULES, *MODULES, "alias", "c"))
        return "./" + os.path.relpath(target, directory)

    def compute_relative(self, directory: str) -> str:
        return self.compute("./" + os.path.relpath("modules", directory), self.random.choice("mn"))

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
            (f'module "c" {{\n  source = {self.compute_relative(directory)}\n}}\n', 0.15),
            (computed % ("./" + os.path.relpath("modules", directory)), 0.15),
        )
        self.write(f"{directory}/main.tf", "".join(text for text, chance in parts if self.random.random() < chance))
        if self.random.random() < 0.7:
            self.write(f"{directory}/versions.tf", self.require())

    def write_unit(self, directory: str = "") -> None:
        directory = directory or self.random.choice(UNITS)
        source = self.random.choice((*MODULES, "alias"))
        pins = f"yamldecode(file({self.compute('${get_repo_root()}/pins', 'dev.yaml')})).widget"
        version = self.random.choice(("local.versions.widget", 'lookup(local.versions, "widget")', pins))
        generate = (
            'generate "versions" {\n  path = "versions.tf"\n  if_exists = "overwrite"\n  contents = <<EOT\n%sEOT\n}\n'
        )
        parts = (
            ('include "root" {\n  path = find_in_parent_folders("root.hcl")\n}\n', 0.7),
            (f"terraform {{\n  source = {self.compute('${get_repo_root()}/', source)}\n}}\n", 0.8),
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
        self.write("templates/versions.in", self.require(">= 1.0"))
        self.write("pins/dev.yaml", "widget: '>= 1.0'\n")
        self.write(".gitignore", "*.generated.tf\n")
        self.write(APPROVALS, 'document {\n  serial = 1\n  signer = "a@example.test"\n}\n')
        self.sign_approvals()

    def write_template(self) -> None:
        self.write("templates/versions.in", self.require(">= 2.0"))

    def write_pins(self) -> None:
        self.write("pins/dev.yaml", "widget: '>= 2.0'\n")

    def write_requirements(self) -> None:
        for module in self.random.sample(MODULES, 2):
            self.write(f"{module}/versions.tf", self.require(">= 2.0"))

    def sign_approvals(self) -> None:
        self.write(f"{APPROVALS}.sig", SIGNER.over(self.random.randbytes(8), namespace=NAMESPACE))

    def add_generated_file(self) -> None:
        name = f"{self.random.choice(DIRECTORIES)}/ci.generated.tf"
        self.generated[name] = "templates/versions.in", self.random.random() < 0.5

    def run_generators(self) -> None:
        """Copy or link the ignored files, as CI does before the check."""
        for name, (template, is_link) in self.generated.items():
            if is_link:
                self.link(name, template)
            elif (self.top / template).is_file():
                self.write(name, (self.top / template).read_text())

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


def make_change(
    project: Project, generator: Generator, seed: int, *, breaks_input: bool
) -> tuple[str, set[tuple[str, str, str]]]:
    """Return the base, and the problems that a full check finds only after the change."""
    project.publish("old", "newest")
    generator.create()
    project.commit()
    base = git(project.directory, "rev-parse", "HEAD").strip()
    before = find_problems(project, base)

    generator.change(breaks_input=breaks_input)
    if seed % 2:
        git(project.directory, "add", "--all")
        git(project.directory, "commit", "--allow-empty", "-m", "Change")
    return base, find_problems(project, base) - before


@pytest.mark.parametrize("seed", SEEDS)
def test_affected_only_finds_every_new_problem(project: Project, seed: int) -> None:
    generator = Generator(project, seed)
    base, new_problems = make_change(project, generator, seed, breaks_input=seed % 3 == 0)
    missed = new_problems - find_problems(project, base, "--affected-only")
    assert not missed, "\n".join(generator.log)


@pytest.mark.parametrize("seed", SEEDS)
def test_error_behind_a_computed_path_does_not_pass_silently(project: Project, seed: int) -> None:
    """A full check cannot see these errors either, so they come from the same repository with constant paths."""
    twin = Generator(project, seed, computes_paths=False)
    _, new_problems = make_change(project, twin, seed, breaks_input=True)
    broken = {path for path, code, _ in new_problems if code in CONFIGURATION_ERRORS}

    generator = Generator(project, seed)
    base, _ = make_change(project, generator, seed, breaks_input=True)
    found = find_problems(project, base, "--affected-only")
    reported = {path for path, code, _ in found if code in {*CONFIGURATION_ERRORS, "module-change-unchecked"}}
    if any(code == "lock-file-missing" and path.endswith("terragrunt.hcl") for path, code, _ in found):
        # A unit without a lock file inherits that of its source. If the source is computed, it seems to have none.
        broken -= {f"{module}/{LOCK_FILE}" for module in MODULES}
    assert broken <= reported, "\n".join(generator.log)


@pytest.mark.parametrize("seed", SEEDS[: max(1, len(SEEDS) // 8)])
def test_edit_to_the_signature_of_the_approvals_skips_no_root(project: Project, seed: int) -> None:
    project.publish("old", "newest")
    generator = Generator(project, seed)
    generator.create()
    project.commit()
    generator.sign_approvals()

    report = project.check("-r", "--base", "HEAD", "--affected-only", "--format", "json", expected=None).report
    assert report["lock_files"]
    assert "skipped_roots" not in report, "\n".join(generator.log)
