"""Run results and findings, independent of the output format. Start reading at `result.py`.

- A `Problem` (`core/values/problem.py`) is what a source or a rule reports: a code, a severity, a message and a hint.
- A `Finding` is a problem or a hash's verdict, with its line. SARIF and JUnit list findings.
- A `ProblemKey` is equal for findings that are one problem, such as an outage in 100 roots. The result line counts
  these keys.
- A `ReportDiagnostic` is one `error[code]` block. `core/reports/text/diagnostics.py` merges findings into it, for text,
  Markdown and HTML.
- A `Concern` is a phrase and a sentence for the TUI and the overviews. It is built from an entry's or a root's problems
  and hashes, and carries their keys. Diagnostics and concerns are parallel views: neither is built from the other.

`Attention` is the status beside a hash, entry, root or run: failed, incomplete, warning, pending or passed. A group
takes its most urgent member's status, and only passed gets a tick. Unlike a severity, it tells unchecked from failed.
"""
