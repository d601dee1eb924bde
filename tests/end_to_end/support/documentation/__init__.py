"""Extract the manual's examples, and build the repositories that they run in."""
