"""What people have decided."""
