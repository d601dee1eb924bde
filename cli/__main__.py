"""Entry point for `python -I -m lockwarden.cli`.

Isolated mode stops Python from importing modules from the current directory or PYTHONPATH.
"""

import sys

from lockwarden.cli.start import main

if __name__ == "__main__":
    sys.exit(main())
