"""Compare two versions of a policy by what they accept, however their blocks are arranged."""
