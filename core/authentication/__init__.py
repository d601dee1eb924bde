"""What the responses prove."""
