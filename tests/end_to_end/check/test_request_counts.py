"""A run does not repeat a request that its releases share."""

from collections import Counter

import pytest
from end_to_end.support.repositories.fix_project import LOCK_FILE, Project, render_rule, require_widget

SHARED = ("terraform.json", "versions")


def count_shared_requests(project: Project, *arguments: str) -> Counter[str]:
    earlier = len(project.server.journal.requests)
    project.run(*arguments, "--platform=auto")
    paths = (request.path for request in project.server.journal.requests[earlier:])
    return Counter(path for path in paths if path.endswith(SHARED))


@pytest.fixture
def repository(project: Project) -> Project:
    """Three roots that lock three versions of one provider."""
    project.publish("old", "new", "newest")
    for name in ("new", "newest"):
        project.write({f"{name}/main.tf": require_widget(), f"{name}/{LOCK_FILE}": project.render(name)})
    return project


@pytest.mark.parametrize("command", [("check", "-r"), ("fix", "-r", "--upgrade", "widget")], ids=" ".join)
def test_version_list_is_requested_once(repository: Project, command: tuple[str, ...]) -> None:
    counts = count_shared_requests(repository, *command)
    assert counts == {"/.well-known/terraform.json": 1, "/v1/providers/acme/widget/versions": 1}


def test_release_dates_come_from_the_same_version_list(project: Project) -> None:
    project.publish("old for tofu")
    lock_text = project.render("old for tofu").replace("terraform init", "tofu init")
    project.write({LOCK_FILE: lock_text, ".lockwarden.hcl": render_rule("require", "min_age_days = 1")})
    assert count_shared_requests(project, "check")["/v1/providers/acme/widget/versions"] == 1
