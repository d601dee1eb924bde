"""Log command syntax of CI systems, taken from their documentation."""

import re

CI_LOG_COMMAND = re.compile(
    r"##[^\s#]*\["  # Azure Pipelines, TeamCity, and GitHub's older form: anywhere in a line
    r"|^\s*::"  # GitHub Actions, which trims the line
    r"|^\s*(?:---|\+\+\+|~~~|\^\^\^) "  # Buildkite groups
    r"|section_(?:start|end):\d+:[^\r\n]*\r",  # GitLab sections
    re.MULTILINE,
)
