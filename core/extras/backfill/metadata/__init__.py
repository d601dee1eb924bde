"""Parse, validate and edit the metadata files of a provider registry."""
