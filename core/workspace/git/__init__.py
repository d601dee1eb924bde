"""Read files and revisions from untrusted Git repositories.

A repository's configuration and attributes can make Git run arbitrary programs. This package therefore only reads raw
objects, refs, index entries and settings. It never has Git inspect the working tree, produce a patch, use the network
or write. That excludes hooks, filters, textconv, diff drivers, fsmonitor, pagers, signature programs and aliases.
`executable` disables anything that the remaining commands could still run.

`automatic_base.py` chooses the base if the user names none, with `job_targets.py` in CI. `named_targets.py` tests the
base that a job names. `merge_sides.py` and `push_sides.py` find the sides of a merge or a push.
`sharing.py` says which Git processes and output a run shares.
"""
