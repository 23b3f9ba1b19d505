"""The `samsa` command, which passes its arguments to Samsa's command line."""

import os
import shlex
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from ._errors import SamsaError
from ._runtime import cannot_run, samsa_command


def main() -> int:
    try:
        return _run([*samsa_command(), *sys.argv[1:]])
    except SamsaError as error:
        print(f"samsa: {error}", file=sys.stderr)
        return 1


def _run(command: list[str]) -> int:
    environment = {**os.environ, "SAMSA_PROGRAM_NAME": _program_name()}
    try:
        if sys.platform != "win32":
            # Node replaces this process, so signals and the exit code need no forwarding.
            os.execve(command[0], command, environment)
        else:
            # Windows sends these events to Node too, which decides when to exit.
            for event in (signal.SIGINT, signal.SIGBREAK):
                signal.signal(event, lambda *_: None)
            return subprocess.call(command, env=environment)
    except OSError as error:
        raise cannot_run(command[0], error) from None


def _program_name() -> str:
    """Returns the command that runs this program again, for the commands that Samsa suggests."""
    script = Path(sys.argv[0])
    if script.name == "__main__.py":
        return f"{_shell_word(Path(sys.executable))} -m samsa_kafka"
    return _shell_word(script)


def _shell_word(program: Path) -> str:
    # On Windows, sys.argv[0] may lack the extension .exe.
    name = program.name.removesuffix(".exe")
    found = shutil.which(name)
    if found is not None and Path(found).parent.resolve() == program.parent.resolve():
        return name
    path = str(program.absolute())
    return f'"{path}"' if sys.platform == "win32" else shlex.quote(path)
