"""Render a result as text, Markdown, HTML, JSON, SARIF, JUnit, or a report for GitHub or GitLab.

Start reading at `model/result.py`, from which every report is built. Code belongs here if it words or lays out a
result. It does no I/O, and the verdicts come from `core/review`.

`text/builder.py` builds the content that text, Markdown and HTML share. `json` and `ci` have the reports for programs,
`modules` those on modules, and `catalog` describes each problem code.
"""
