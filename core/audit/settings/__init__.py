"""Read and validate what configures a run: its options, the user's settings and the client's CLI configuration."""
