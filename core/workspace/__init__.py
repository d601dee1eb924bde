"""Find what is under review: the lock files, their roots, and the policy, approvals and base that apply to them.

Code belongs here if it reads or saves the repository's files, or reads its Git history. Start reading at
`context_finder.py`, which loads the rules and the base of a lock file.

- `discovery` finds the lock files that the arguments select, and `layout` finds the roots.
- `files` reads and saves lock files, policies and approvals.
- `git` reads the repository, `baseline` loads the files at the base, and `changes` finds what a change affects.

A lock file gets its policy in these steps:

1. `load_state` in `core/commands/loading/state.py` calls `attach_context` in `discovery/lock_files.py`.
2. `ContextFinder.load_context` decides whether the working tree's rules or the base's apply.
3. `RuleLoader` in `rule_loader.py` loads them. With a base, the policies of its tip and of the merge base both apply,
   as `layers` of one `Policy`. `baseline/context.py` treats the working tree's rules as only a proposal.
4. `find_policies` in `files/policy_files.py` lists the policy files above the lock file. The nearest applies, and hides
   the others. `select_policies` takes a `--policy` file instead.
5. `RuleLoader._fit_to_root` adds the bans of the hidden policies, and marks the pins that omit their host.
"""
