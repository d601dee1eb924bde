"""The JSON reports. Their field names and values are a public contract."""
