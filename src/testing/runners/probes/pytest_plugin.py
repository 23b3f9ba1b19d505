"""The probe for pytest. ../pytest.ts installs it, and ../probe-log.ts reads its events."""

import inspect
import json
import os
import queue
import time
import traceback

import pytest

# Tests may patch the time module. freezegun also replaces module attributes, hence the list.
CLOCK = [time.time]


def pytest_configure(config):
    folder = os.environ.get("SAMSA_TEST_LOG")
    # A pytest that a test starts is not part of the suite.
    if folder and os.path.isdir(folder) and "PYTEST_CURRENT_TEST" not in os.environ:
        config.pluginmanager.register(Probe(folder))


def describe(error):
    name = type(error).__name__
    text = str(error)
    if isinstance(error, pytest.fail.Exception):
        return ("timeout" if text.startswith("Timeout") else "assertion"), text
    if isinstance(error, AssertionError):
        return "assertion", text or name
    return ("timeout" if isinstance(error, queue.Empty) else "exception"), name + ": " + text


class Probe:
    def __init__(self, folder):
        name = "pytest-%d-%s.jsonl" % (os.getpid(), os.urandom(4).hex())
        self.file = open(os.path.join(folder, name), "ab", buffering=0)
        self.count = 0
        self.result = {}
        self.thread_error = None
        self.running = None
        self.function_fixtures = set()

    def log(self, event, **fields):
        fields.update(event=event, time=int(CLOCK[0]() * 1000))
        self.file.write(json.dumps(fields).encode() + b"\n")

    def pytest_sessionstart(self):
        self.log("begin", runner="pytest")

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self):
        outcome = yield
        if outcome.excinfo is not None:
            self.log("error", name="", message=describe(outcome.excinfo[1])[1][:2000])

    def pytest_unconfigure(self):
        self.log("done")
        self.file.close()

    def pytest_collectreport(self, report):
        if report.failed:
            self.log("error", name=report.nodeid, message=report.longreprtext[-2000:])

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items):
        if not os.environ.get("SAMSA_TEST_ONLY"):
            return
        with open(os.environ["SAMSA_TEST_ONLY"], encoding="utf-8") as file:
            only = set(file.read().split("\n"))
        # Deselected tests would be missing from the user's reports, and pytest exits with 5 if
        # none is left.
        for item in items:
            if item.nodeid not in only:
                item.add_marker(pytest.mark.skip(reason="not repeated by samsa run"))

    @pytest.hookimpl(tryfirst=True)
    def pytest_fixture_setup(self, fixturedef):
        if fixturedef.scope == "function":
            self.function_fixtures.add(getattr(inspect.unwrap(fixturedef.func), "__code__", None))

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_protocol(self, item):
        self.count += 1
        self.result, self.thread_error = None, None
        self.log("start", id=self.count, name=item.nodeid)
        self.running = item
        outcome = yield
        self.running = None
        if outcome.excinfo is not None:
            return
        result = self.result or {"status": "skipped"}
        # An exception in a thread does not fail a test, but explains why an assertion did.
        if result["status"] == "failed" and self.thread_error:
            result.update(kind="exception", message=self.thread_error)
        self.log("end", id=self.count, **result)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item, call):
        outcome = yield
        if outcome.excinfo is not None:
            return
        report = outcome.get_result()
        kind, message, is_shared = "assertion", "", False
        if call.excinfo is not None:
            kind, message = describe(call.excinfo.value)
            test_file = str(getattr(item, "path", None) or item.fspath)
            for frame, line in traceback.walk_tb(call.excinfo.tb):
                if frame.f_code.co_filename == test_file:
                    report.samsa_line = {"file": test_file, "line": line}
            # pytest blames the last test for the teardown of a fixture that many tests share.
            is_shared = call.when == "teardown" and not any(
                frame.f_code in self.function_fixtures
                for frame, _ in traceback.walk_tb(call.excinfo.tb)
            )
        # This hook may run in a forked process, from which only the report comes back.
        report.samsa_failure = [kind, message[:2000], is_shared]

    def pytest_runtest_logreport(self, report):
        # The main process of pytest-xdist receives the reports that its workers have logged.
        if self.running is None:
            return
        # A plugin that reruns a failed test starts again with the setup.
        if report.when == "setup" or self.result is None:
            self.result = {"status": "passed"}
        if report.failed:
            kind, message, is_shared = getattr(report, "samsa_failure", ["crash", "", False])
            failure = {"kind": kind, "message": message or report.longreprtext[:2000]}
            failure.update(getattr(report, "samsa_line", {}))
            if is_shared:
                self.log("error", name="teardown after " + report.nodeid, **failure)
            elif self.result["status"] == "failed":
                self.result["others"].append(failure)
            else:
                self.result = dict(failure, status="failed", others=[])
        elif report.skipped and self.result["status"] == "passed":
            # Only the report of a subtest has a context.
            if not hasattr(report, "context"):
                self.result = {"status": "skipped"}

    def pytest_warning_recorded(self, warning_message):
        if warning_message.category.__name__ == "PytestUnhandledThreadExceptionWarning":
            lines = str(warning_message.message).strip().split("\n")
            errors = [line for line in lines[1:] if line[:1].strip() and "Traceback" not in line]
            if errors and not errors[0].startswith("AssertionError"):
                self.thread_error = errors[0] + " (in a thread)"
