"""What an origin registry publishes, and the ways in which its releases and responses go wrong."""
