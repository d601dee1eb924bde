"""The message of a failed Git request."""

import pytest

from lockwarden.core.audit.modules.fetch.git_failures import describe_git_failure
from lockwarden.core.workspace.git.process import GitOutput

GIT_MESSAGE = "Could not read from remote repository."


def describe(first_lines: str) -> str:
    stderr = f"{first_lines}\r\nfatal: {GIT_MESSAGE}\n\nPlease make sure you have the correct access rights\n"
    output = GitOutput(exit_code=128, stdout=b"", stderr=stderr)
    return describe_git_failure(output, "fetch", "", environ={"TOKEN": "sesame"}, ignored=(), scoping_hint="").reason


@pytest.mark.parametrize(
    "message",
    [
        "git@git.example.test: Permission denied (publickey).",
        "Permission denied (publickey).",
        "Host key verification failed.",
        "ssh: connect to host git.example.test port 22: Connection refused",
        "kex_exchange_identification: read: Connection reset by peer",
        "Connection timed out during banner exchange",
        "Unable to negotiate with 192.0.2.1 port 22: no matching host key type found",
        "Bad owner or permissions on /home/ada/.ssh/config",
    ],
)
def test_error_of_ssh_is_shown(message: str) -> None:
    assert describe(f"using a key\n{message}") == f"git could not fetch: {message}"


def test_other_output_of_an_ssh_command_is_not_shown() -> None:
    assert describe("the passphrase is hunter2") == f"git could not fetch: {GIT_MESSAGE}"


@pytest.mark.parametrize("user", ["hunter2", "oauth2:hunter2", "git:hunter2", "git@hunter2"])
def test_user_name_of_ssh_is_not_shown(user: str) -> None:
    denial = "git.example.test: Permission denied (publickey)."
    assert describe(f"{user}@{denial}") == f"git could not fetch: {denial}"


def test_error_of_ssh_is_redacted_and_escaped() -> None:
    reason = describe("ssh: Could not resolve hostname sesame\x1b[2J")
    assert "Could not resolve hostname" in reason
    assert "sesame" not in reason
    assert "\x1b" not in reason
