"""The list of the branches that await a review, and what a read-only review of one shows.

`tui/state/branch_board.py` has the rows' results, and decides which branch is checked next.
"""
