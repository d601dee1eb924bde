"""Classify configuration files by name, and parse native HCL and JSON into one syntax tree."""
