"""Side products. Nothing else in `core` imports them."""
