"""The values that the rules share: a review's context, its hash rows and results, and the user's decisions."""
