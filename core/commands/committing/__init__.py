"""Make the commits that end a review in the TUI. `commit_preview` has decided that the change is ready.

1. `planning.py` reads the repository and returns a `CommitPlan`, which the user sees and confirms. It writes nothing.
   `messages.py` words the commits, and `branches.py` finds the target, the new names and the pushes.
2. `running.py` runs the user's own Git, and compares each commit with the plan.

Rules that must merge first get a branch of their own. Only `rules_branch.py` builds it.
`placement.py` offers other places for new blocks that Git could not merge.
`target_pins.py` plans such a branch for a pin in a branch's review.
"""
