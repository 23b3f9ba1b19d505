"""Finds Node.js and Samsa's JavaScript."""

import contextlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from ._errors import SamsaError

__tracebackhide__ = True

PACKAGE = Path(__file__).resolve().parent
MIN_NODE = 26
VERSION_TIMEOUT_SECONDS = 60

_NEEDED = f"Node.js {MIN_NODE} or newer"
_ADVICE = (
    f"Install {_NEEDED}, set SAMSA_NODE to the path of such a binary, or install a platform wheel "
    "of samsa-kafka, which includes Node.js."
)


def samsa_command() -> list[str]:
    """Returns the arguments that run `samsa`."""
    return [_find_node(), str(_find_script())]


def cannot_run(node: str, error: OSError) -> SamsaError:
    return SamsaError(
        f"Cannot run {node}: {error.strerror}. Set SAMSA_NODE to the path of {_NEEDED}."
    )


def _find_script() -> Path:
    # An editable install has no copy of the runtime, and uses the checkout that it is part of.
    for root in (PACKAGE / "_runtime", PACKAGE.parent.parent.parent.parent):
        if (root / "bin" / "samsa").is_file() and (root / "package.json").is_file():
            return root / "bin" / "samsa"
    raise SamsaError(f"Samsa's runtime is missing from {PACKAGE}. Install samsa-kafka again.")


def _find_node() -> str:
    if given := os.environ.get("SAMSA_NODE"):
        node = shutil.which(given)
        if node is None:
            raise SamsaError(
                f"SAMSA_NODE is {given}, which is not an executable file. Set it to the path of "
                f"{_NEEDED}, or unset it."
            )
        return _check_version(node, "from SAMSA_NODE")
    bundled = PACKAGE / "_node" / ("node.exe" if sys.platform == "win32" else "node")
    if bundled.is_file():
        return str(_make_executable(bundled))
    node = shutil.which("node")
    if node is None:
        raise SamsaError(f"Samsa needs Node.js, but there is no `node` on the PATH. {_ADVICE}")
    return _check_version(node, "from the PATH")


def _check_version(node: str, origin: str) -> str:
    try:
        result = subprocess.run(
            [node, "--version"],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=VERSION_TIMEOUT_SECONDS,
        )
    except OSError as error:
        raise cannot_run(node, error) from None
    except subprocess.TimeoutExpired:
        raise SamsaError(
            f"{node} ({origin}) did not print its version within {VERSION_TIMEOUT_SECONDS} s. "
            f"{_ADVICE}"
        ) from None
    output = (result.stdout + result.stderr).decode(errors="replace").strip()
    version = re.search(r"^v((\d+)\.\d+\.\d+)", output, re.MULTILINE)
    if version is None:
        raise SamsaError(
            f"{node} ({origin}) is not a working Node.js: `--version` printed {output!r}. {_ADVICE}"
        )
    if int(version[2]) < MIN_NODE:
        raise SamsaError(f"{node} ({origin}) is Node.js {version[1]}, which is too old. {_ADVICE}")
    return node


def _make_executable(node: Path) -> Path:
    """Returns the binary or an executable copy. Some installers drop the executable bit."""
    if os.access(node, os.X_OK):
        return node
    with contextlib.suppress(OSError):
        mode = node.stat().st_mode
        node.chmod(mode | (mode & 0o444) >> 2)
    if os.access(node, os.X_OK):
        return node
    from ._node_copy import executable_copy

    return executable_copy(node)
