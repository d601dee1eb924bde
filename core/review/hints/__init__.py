"""Choose the next step that a finding suggests. Nothing here changes a result. Start reading at `planner.py`.

1. A rule says what is wrong, and offers a typed remedy from `core/values/remedies.py`.
2. `planner.py` turns it into a hint with the facts of the run, to which `core/commands/advice` adds those from Git.
3. `core/reports/model/suggested_commands.py` renders the hint for the command line, and `tui/render/hint_templates.py`
   for the TUI. SARIF, JUnit and GitLab report each finding on its own, so `core/reports/model/completed_findings.py`
   chooses the roots for them.
4. In the TUI, `tui/review/steps.py` gives each problem a step: a text, a key, and a subject such as a fingerprint. The
   explanation, the footer and the actions in `tui/review/remedies.py` read the same step.

`core/values/problem_faults.py` lists the findings that one remedy removes together. Reports for people fold those into
one.
"""
