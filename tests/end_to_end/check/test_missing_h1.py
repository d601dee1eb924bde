"""A lock file without this machine's `h1` gets one warning and one command."""

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, render_configuration, render_header
from end_to_end.support.repositories.fix_project import (
    Project,
    drop_zh,
    list_codes,
    list_commands,
    render_rule,
    require_widget,
)


@pytest.mark.parametrize("options", [(), ("--format=markdown",)])
def test_one_command_adds_the_hashes_of_cached_and_downloaded_packages(project: Project, options) -> None:
    project.publish("old", "old gadget")
    project.check()  # Caches the widget.
    gadget, widget = (project.render(name, platforms=[DARWIN]) for name in ("old gadget", "old"))
    project.write(
        {
            "main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""}),
            LOCK_FILE: gadget + widget.removeprefix(render_header()),
        }
    )

    (command,) = list_commands(project.check(*options).out)

    project.lockwarden.run(*command, folder=project.directory, expected=0)
    output = project.check().out
    assert (list_codes(output), list_commands(output)) == ([], [])


def test_another_roots_new_hashes_keep_their_command(project: Project) -> None:
    project.write(
        {
            "mac/main.tf": require_widget(),
            f"mac/{LOCK_FILE}": project.render("old", platforms=[DARWIN]),
            "bare/main.tf": require_widget(),
            f"bare/{LOCK_FILE}": drop_zh(project.render("old", platforms=[LINUX])),
        }
    )
    output = project.check("mac", "bare").out
    assert list_codes(output) == ["h1-missing"]
    assert [command[-1] for command in list_commands(output)] == ["mac", "bare"]


def test_ignored_warning_leaves_the_command_for_new_hashes(project: Project) -> None:
    ignore = render_rule("ignore", 'codes = ["h1-missing"]', 'reason = "only Macs run this root"')
    project.write({LOCK_FILE: project.render("old", platforms=[DARWIN]), ".lockwarden.hcl": ignore})
    output = project.check().out
    assert list_codes(output) == []
    assert [command[0] for command in list_commands(output)] == ["lock"]
