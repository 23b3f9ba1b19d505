"""Runs `samsa embed` as a child process."""

import contextlib
import json
import os
import subprocess
import sys
import tempfile
import threading

from ._errors import SamsaError
from ._runtime import cannot_run, samsa_command

__tracebackhide__ = True

START_TIMEOUT_SECONDS = 60
STOP_TIMEOUT_SECONDS = 10
MAX_ERROR_BYTES = 8192


class BrokerProcess:
    """The broker exits when its standard input closes, so it cannot outlive this process."""

    def __init__(self, reads_project: bool) -> None:
        command = [*samsa_command(), "embed", *([] if reads_project else ["--no-project"])]
        self.control_url = ""
        # Unlike a pipe, a file needs no thread that keeps it from filling up.
        self._errors = tempfile.TemporaryFile("a+b", buffering=0)  # noqa: SIM115
        try:
            self._child = subprocess.Popen(
                command,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._errors,
                bufsize=0,
            )
        except OSError as error:
            self._errors.close()
            raise cannot_run(command[0], error) from None
        if sys.platform != "win32":
            # A forked process would otherwise keep the broker's input open.
            os.register_at_fork(after_in_child=self._close_input)
        try:
            self._wait_until_ready()
        except BaseException:
            self._child.kill()
            self.stop()
            raise

    def is_running(self) -> bool:
        return self._child.poll() is None

    def describe_exit(self) -> str | None:
        """Returns how the process exited and what it printed, or None if it keeps running."""
        try:
            # The process closes its pipes and sockets shortly before it has an exit code.
            code = self._child.wait(1)
        except subprocess.TimeoutExpired:
            return None
        how = f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
        return f"Its process {how}.\n{self.error_output()}".rstrip()

    def error_output(self) -> str:
        """Returns the end of the process's standard error."""
        if self._errors.closed:
            return ""
        size = self._errors.seek(0, os.SEEK_END)
        self._errors.seek(max(0, size - MAX_ERROR_BYTES))
        return self._errors.read().decode(errors="replace").strip()

    def stop(self) -> None:
        self._close_input()
        try:
            self._child.wait(STOP_TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            self._child.kill()
            self._child.wait()
        assert self._child.stdout is not None
        self._child.stdout.close()
        self._errors.close()

    def _close_input(self) -> None:
        assert self._child.stdin is not None
        self._child.stdin.close()

    def _wait_until_ready(self) -> None:
        # Windows cannot wait for a pipe with a timeout, so a thread reads it.
        reader = threading.Thread(target=self._read_address, daemon=True)
        reader.start()
        reader.join(START_TIMEOUT_SECONDS)
        if self.control_url:
            return
        reason = self.describe_exit() or (
            f"It was not ready within {START_TIMEOUT_SECONDS} s.\n{self.error_output()}"
        )
        raise SamsaError(f"Samsa failed to start. {reason}".rstrip())

    def _read_address(self) -> None:
        assert self._child.stdout is not None
        # A read fails if the start was abandoned and the pipe is closed.
        with contextlib.suppress(OSError, ValueError):
            for line in self._child.stdout:
                # A wrapper script or a module in NODE_OPTIONS may print other lines first.
                with contextlib.suppress(ValueError, KeyError, TypeError):
                    self.control_url = json.loads(line)["controlUrl"]
                    return
