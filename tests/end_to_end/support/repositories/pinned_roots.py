"""A repository whose roots pin acme/widget."""

import json
import re
from dataclasses import dataclass

from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import ADDRESS, Project, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, Team

EDIT = "--edit-constraints"
SHARED = "modules/shared/main.tf"
CALL = 'module "shared" {\n  source = "../modules/shared"\n}\n'


@dataclass
class PinnedRoots(Team):
    @classmethod
    def publish(cls, project: Project) -> PinnedRoots:
        """Publish 1.0.0, 1.1.0 and 2.0.0. There is no root yet."""
        project.publish("old", "new", "newest", "old gadget", "new gadget")
        return cls.create(project)

    def add(self, root: str, constraint: str = "1.0.0", extra: str = "", *, release: str = "old", recorded: str = ""):
        self.lock(root, release, constraints=recorded or constraint)
        self.project.write({f"{root}/main.tf": require_widget(constraint) + BACKEND + extra})

    def share(self, *roots: str, constraint: str = "1.0.0") -> None:
        self.project.write({SHARED: require_widget(constraint)})
        for root in roots:
            self.add(root, "", CALL, recorded=constraint)

    def read(self, path: str) -> str:
        return (self.project.directory / path).read_text()

    def list_versions(self, *roots: str) -> list[str]:
        entry = re.compile(rf'"{ADDRESS}" {{\s+version += "([^"]+)"')
        return [entry.search(self.read(f"{root}/{LOCK_FILE}"))[1] for root in roots]

    def list_changed(self) -> list[str]:
        return self.git("diff", "--name-only").split()

    def upgrade(self, *arguments: str, expected: int = 0) -> dict:
        """Return the `edits` of the JSON report."""
        return json.loads(self.run("upgrade", *arguments, "--format=json", expected=expected).out)["edits"]


def list_obstacles(edits: dict) -> set[str | None]:
    return {constraint["obstacle"] for hold in edits["holds"] for constraint in hold["blocking"]}
