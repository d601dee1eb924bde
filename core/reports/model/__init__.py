"""Run results and findings, independent of the output format."""
