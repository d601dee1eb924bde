"""Read and write lock files, policies and approvals in the working tree."""
