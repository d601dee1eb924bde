"""The commands that read the contents of provider packages, for a diff or an SBOM."""
