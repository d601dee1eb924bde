"""Turn `--source`, `--with-origin`, installation methods and the policy's `sources` blocks into a list of sources."""
