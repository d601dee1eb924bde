"""Query the sources about the locked releases, once per release. Start reading at `plan.py`, and then `runner.py`.

Code belongs here if it decides what to request or download, or in which order. `core/sources` sends the requests, and
`core/review` judges the results.

- `settings` reads the options, and `source_selection` turns them into a list of sources. `Runtime.resolve_sources` in
  `runtime.py` uses the `--source` values, or the CLI configuration's sources if there are none.
- `release_scope` decides what the audit of a release must cover, and `scheduling` runs it.
- `replacements` collects the records of a release's earlier packages, and `packages` reads a package's contents.
- `modules` checks remote modules against the module lock.
- `bundle_recording.py` and `bundle_replay.py` record and replay an audit in the format of `bundles`.

`runtime.py` has a run's clock, environment and directories, and `process_runtime.py` builds it for this process.
"""
