"""Entry point for `python -m lockwarden`. Use `python -I` to prevent imports from the current directory."""

import sys

from lockwarden.cli.start import main

if __name__ == "__main__":
    sys.exit(main())
