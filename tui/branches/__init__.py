"""The list of the branches that await a review, and what a read-only review of one shows."""
