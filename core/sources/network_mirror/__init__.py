"""The provider network mirror source."""
