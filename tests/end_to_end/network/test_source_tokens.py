"""A token in the URL of `--source` appears in no report, log or error of any command."""

import click
import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, PLATFORMS
from end_to_end.support.repositories.fix_project import PLANTED_ZH, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team

from lockwarden.cli.main import lockwarden as root_command
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.world import Response

TOKEN = "Zk3Qx9Lm7Tr2Vb8Wn4Hs"
MIRROR = f"https://private.example.test/{TOKEN}/"
SOURCES = {
    "mirror": [MIRROR],
    "mirror and origin": ["direct", MIRROR],
    "wrong path": [f"{MIRROR}missing/"],
    "expired": [f"{MIRROR}expired/"],
    "plain HTTP": [MIRROR.replace("https", "http")],
    "query": [f"{MIRROR}?token={TOKEN}"],
}
ARGUMENTS = {
    "bundle": ["--output=../evidence.tar"],
    "check": ["--verbose", "--platform=windows_amd64"],
    "lock": ["--platform=windows_amd64"],
    "fill-mirror": ["--output=../filled"],
    "list": ["--outdated"],
    "organisation": ["."],
    "package-diff": ["acme/widget@1.0.0", "acme/widget@1.1.0"],
    "pin": ["acme/widget", "AB" * 20],
    "upgrade": ["--all"],
    "why": [PLANTED_ZH],
}


def list_formats_by_command():
    """Without a terminal, the TUI's command prints a report. It has no name."""
    formats = {"": [""]}
    context = click.Context(root_command)
    for name in root_command.list_commands(context):
        options = {word: option for option in root_command.get_command(context, name).params for word in option.opts}
        if "--source" in options:
            formats[name] = [""]
        if "--source" in options and "--format" in options:
            formats[name] = [f"--format={choice}" for choice in options["--format"].type.choices]
    return formats


FORMATS = list_formats_by_command()


@pytest.mark.parametrize("sources", SOURCES.values(), ids=SOURCES)
@pytest.mark.parametrize("command", FORMATS)
def test_no_output_has_the_token(project, command, sources):
    # `resolve` suggests a command only for a platform that the merge loses.
    newest = {"resolve": "linux only"}.get(command, "new")
    copies = [
        MirroredRelease(address=release.address, version=release.version, packages=release.packages)
        for release in (project.releases["darwin replaced"], project.releases[newest])
    ]
    refusal = Response(status=403, body=f'{{"errors": ["token {TOKEN} expired"]}}'.encode())
    host, paths = build_mirror_site(f"{MIRROR}expired/", copies)
    sites = [build_mirror_site(MIRROR, copies), (host, dict.fromkeys(paths, refusal))]
    project.publish("old", "new, without windows", sites=sites)
    team = Team.create(project, planted="old", pinned="old", stale="old", extra="old")
    # Only the mirror has a package for Windows. The hint for that names the mirror itself.
    project.write({f"extra/{LOCK_FILE}": project.render("new", platforms=PLATFORMS)})
    project.write({"lacking/main.tf": require_widget("") + BACKEND})
    team.lock("lacking", "new, without windows")
    team.lock("planted", "old", PLANTED_ZH)
    project.write(
        {"pinned/main.tf": require_widget("1.0.0") + BACKEND, "stale/main.tf": require_widget("1.1.0") + BACKEND}
    )
    if command != "init":
        project.write({POLICY: render_rule("deny", 'versions = "= 1.0.0"', 'reason = "broken"')})
    if command == "resolve":
        project.write({POLICY: ""})
        ours, theirs = project.render("darwin replaced"), project.render("new", platforms=[LINUX])
        project.write({f"stale/{LOCK_FILE}": f"<<<<<<< ours\n{ours}=======\n{theirs}>>>>>>> theirs\n"})
    project.commit()

    log = project.directory.parent / "lockwarden.log"
    for output_format in FORMATS[command]:
        arguments = [command, *ARGUMENTS.get(command, ()), output_format, *(f"--source={source}" for source in sources)]
        result = project.lockwarden.run(*filter(None, arguments), folder=project.directory, LOCKWARDEN_LOG=str(log))
        output = result.out + result.err + log.read_text()
        assert "Usage:" not in output
        assert [line for line in output.splitlines() if TOKEN in line] == []
        team.git("checkout", "--", ".")
    if sources == ["direct", MIRROR]:
        assert project.server.journal.requests, output
