"""Reports that cover many repositories."""
