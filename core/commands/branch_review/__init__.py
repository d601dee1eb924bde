"""Review a branch without checking it out.

No rule is written here. `checkout.py` puts the branch into a private repository, and `relocation.py` moves the process
there. The ordinary check or the TUI then runs with a named base. `listing.py` finds the branches that await a review.
In the TUI, each branch gets an app of its own (`cli/interactive/launch.py`).
"""
