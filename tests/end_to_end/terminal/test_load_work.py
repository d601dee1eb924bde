"""The TUI's start reads the repository no more often than it must."""

import threading
from unittest.mock import patch

from end_to_end.support.repositories.rule_changes import Team
from end_to_end.support.tui.tui_state import tui_without_screen

from lockwarden.cli.interactive import loading, review, review_setup
from lockwarden.core.system.shared_reads import NOT_SHARED


def test_start_on_a_branch_repeats_no_load(project):
    project.publish("old", "new")
    team = Team.create(project, **{".": "old", "dev": "old"})
    team.merge()
    team.git("checkout", "-b", "change")
    team.lock("dev", "new")
    project.commit()
    plan_audit, planning_threads = review_setup.plan_audit, []

    def plan_and_note_thread(*arguments):
        planning_threads.append(threading.current_thread())
        return plan_audit(*arguments)

    with (
        tui_without_screen(),
        patch.object(review, "load_state", wraps=review.load_state) as first_screen,
        patch.object(loading, "load_state", wraps=loading.load_state) as load,
        patch.object(loading, "list_roots_needing_modules", wraps=loading.list_roots_needing_modules) as module_search,
        patch.object(review_setup, "plan_audit", plan_and_note_thread),
    ):
        team.run()

    assert (module_search.call_count, load.call_count) == (1, 1)
    _, finder = first_screen.call_args.args
    assert finder.reads is not NOT_SHARED
    assert len(planning_threads) == 1
    assert threading.main_thread() not in planning_threads
