"""The rules that turn audits into verdicts, findings, exit codes and permitted writes. They do no I/O.

Start reading at `evaluation/entry.py`, which runs steps 2 to 6. A hash gets its verdict in `verdicts/rules.py`. An
entry passes through the packages in this order:

1. `changes/scope.py` decides whether the entry is verified, and under whose rules.
2. `verdicts` decides what the evidence says about each hash.
3. `changes` finds what has changed since the base.
4. `checks` decides whether the entry meets the policy, and whether `init` can install it (with `coverage`).
5. `own_builds` decides whether a patched or in-house build is approved, locked and still served.
6. `hints` chooses the command or other step that each finding suggests.
7. `review.py`, `runs` and `exit_codes.py` give the result of the lock file and of the run.
8. `editing`, `mirrors` and `signers` decide what the user may edit, approve or pin.
9. `repairs`, `replacements` and `gate` decide whether a command may write the new entry.

`model` has the values that these steps share. `outages` interprets failed requests, `contents` and `rereleases` compare
packages, and `listing` summarises releases. `modules` has the rules for remote modules. The contract "Review layers" in
`.importlinter` says which package may import which.
"""
