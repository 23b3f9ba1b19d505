"""Adds Samsa's runtime, the built npm package, to the wheel and the source distribution."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# The place of the runtime in each kind of archive.
WHEEL_RUNTIME = "samsa_kafka/_runtime"
SDIST_RUNTIME = "runtime"


class RuntimeHook(BuildHookInterface):  # type: ignore[type-arg]
    _staging: tempfile.TemporaryDirectory[str] | None = None

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        checkout = Path(self.root).parent.parent
        if version == "editable":
            # An editable install runs the checkout's own bin/samsa.
            set_up(checkout)
            return
        target = WHEEL_RUNTIME if self.target_name == "wheel" else SDIST_RUNTIME
        build_data["force_include"][str(self._runtime(checkout))] = target

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        if self._staging is not None:
            self._staging.cleanup()

    def _runtime(self, checkout: Path) -> Path:
        if given := os.environ.get("SAMSA_RUNTIME_DIR"):
            if not Path(given, "dist", "cli.cjs").is_file():
                raise RuntimeError(
                    f"SAMSA_RUNTIME_DIR is {given}, which holds no staged runtime. Create one with "
                    "`node scripts/stage-runtime.mjs DIRECTORY`, and use its absolute path."
                )
            return Path(given).resolve()
        if (in_sdist := Path(self.root, SDIST_RUNTIME)).is_dir():
            return in_sdist
        set_up(checkout)
        self._staging = tempfile.TemporaryDirectory(prefix="samsa-runtime-")
        run_script(checkout, "scripts/stage-runtime.mjs", self._staging.name)
        return Path(self._staging.name)


def set_up(checkout: Path) -> None:
    if not (checkout / "scripts" / "set-up.mjs").is_file():
        raise RuntimeError(
            f"Cannot build samsa-kafka: {checkout} is not a clone of Samsa's repository. Install "
            "the package from sdks/python in a complete clone, or from a wheel."
        )
    run_script(checkout, "scripts/set-up.mjs")


def run_script(checkout: Path, script: str, *arguments: str) -> None:
    node = shutil.which("node")
    if node is None:
        raise RuntimeError(
            "Cannot build samsa-kafka from source: node is not on the PATH. Install "
            "Node.js 26 or newer with npm, or install a wheel of samsa-kafka."
        )
    command = [node, script, *arguments]
    if subprocess.run(command, cwd=checkout, stdin=subprocess.DEVNULL, check=False).returncode:
        # The script has printed its error, which a traceback would hide.
        raise SystemExit(1)
