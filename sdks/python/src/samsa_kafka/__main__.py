"""Runs the `samsa` command as `python -m samsa_kafka`."""

import sys

from ._cli import main

if __name__ == "__main__":
    sys.exit(main())
