"""Parser and writer for the HCL used in configuration files."""
