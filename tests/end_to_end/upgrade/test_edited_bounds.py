"""In a partly read root, `upgrade` follows the root's own edits and obeys the other recorded bounds."""

import pytest
from end_to_end.support.repositories.fix_project import REMOTE_MODULE, Project, require_widget
from end_to_end.support.repositories.pinned_roots import PinnedRoots
from end_to_end.support.repositories.unknown_constraints import S3_MODULE

pytestmark = pytest.mark.for_coverage


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


@pytest.mark.parametrize("command", ["upgrade widget", "fix --upgrade widget", "upgrade widget=1.1.0"])
def test_own_edit_is_followed_whether_committed_or_not(roots: PinnedRoots, command: str) -> None:
    roots.add("dev", "1.0.0", REMOTE_MODULE)
    roots.add("prod", "1.0.0", S3_MODULE, recorded="1.0.0, < 2.0.0")
    roots.merge()
    roots.merge({"dev/main.tf": require_widget("~> 1.1") + REMOTE_MODULE})
    roots.project.write({"prod/main.tf": require_widget("1.1.0") + S3_MODULE})
    roots.run(*command.split())
    assert roots.list_versions("dev") == ["1.1.0"]
    assert roots.project.read_lock("prod") == roots.project.render("new", constraints="1.1.0, < 2.0.0")


def test_bound_that_may_be_in_the_unread_part_still_applies(roots: PinnedRoots) -> None:
    roots.add("bounded", "1.0.0", S3_MODULE, recorded="1.0.0, < 2.0.0")
    roots.add("unpinned", "", S3_MODULE, recorded="1.0.0")
    roots.share("moved")
    roots.merge()
    roots.merge({f"{root}/main.tf": require_widget("2.0.0") + S3_MODULE for root in ("bounded", "unpinned", "moved")})
    roots.upgrade("widget", expected=1)
    assert not roots.list_changed()


def test_other_recorded_terms_steer_the_choice(roots: PinnedRoots) -> None:
    roots.add("dev", "1.0.0", S3_MODULE, recorded="1.0.0, != 1.1.0")
    roots.merge()
    roots.merge({"dev/main.tf": require_widget(">= 1.1") + S3_MODULE})
    roots.upgrade("widget")
    assert roots.list_versions("dev") == ["2.0.0"]


@pytest.mark.parametrize("has_repository", [False, True])
def test_without_history_only_an_unambiguous_bump_is_followed(roots: PinnedRoots, has_repository: bool) -> None:
    if has_repository:
        roots.merge({"README.md": ""})
    roots.add("pin", "2.0.0", S3_MODULE, recorded="1.0.0")
    roots.add("range", "~> 2.0, != 2.0.1", S3_MODULE, recorded="~> 1.0.0")
    roots.add("ambiguous", "~> 2.0", S3_MODULE, recorded="~> 1.0.0, ~> 1.0")
    roots.upgrade("widget", "-r", expected=1)
    assert roots.list_versions("pin", "range", "ambiguous") == ["2.0.0", "2.0.0", "1.0.0"]
