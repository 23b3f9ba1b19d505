"""Copies the bundled Node.js to a cache if it cannot be made executable where it is installed."""

import hashlib
import os
import shutil
import tempfile
from pathlib import Path

from ._errors import SamsaError

__tracebackhide__ = True


def executable_copy(node: Path) -> Path:
    digest = hashlib.sha256()
    with node.open("rb") as file:
        while chunk := file.read(1 << 20):
            digest.update(chunk)
    failures = []
    for find_cache in (_user_cache, _temporary_cache):
        try:
            return _copy(node, find_cache() / "node" / digest.hexdigest())
        except (OSError, RuntimeError) as error:  # Path.home() raises RuntimeError.
            failures.append(str(error))
    raise SamsaError(
        f"{node} is not executable, and no executable copy could be created "
        f"({'; '.join(failures)}). Run `chmod +x` on it, or set XDG_CACHE_HOME to a writable "
        "directory."
    )


def _user_cache() -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "samsa")


def _temporary_cache() -> Path:
    directory = Path(tempfile.gettempdir(), f"samsa-{os.getuid()}")
    directory.mkdir(mode=0o700, exist_ok=True)
    # Another user could have created the directory, with a program of their choice in it.
    status = directory.lstat()
    if status.st_uid != os.getuid() or status.st_mode & 0o077:
        raise PermissionError(f"{directory} is not private to this user")
    return directory


def _copy(node: Path, directory: Path) -> Path:
    copy = directory / node.name
    if not copy.is_file():
        directory.mkdir(parents=True, exist_ok=True)
        # Rename a complete file into place, because several workers may do this at once.
        with tempfile.TemporaryDirectory(dir=directory) as staging:
            partial = Path(staging, node.name)
            shutil.copyfile(node, partial)
            partial.chmod(0o755)
            partial.replace(copy)
    if not os.access(copy, os.X_OK):
        raise PermissionError(f"{copy} is not executable")
    return copy
