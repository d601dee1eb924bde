"""Read provider requirements and module calls from a Terraform configuration. Start reading at `reading.py`."""
