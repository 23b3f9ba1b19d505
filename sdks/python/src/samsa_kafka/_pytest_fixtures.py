"""Configures the pytest fixtures, and adds the broker's diagnostics to failed tests."""

import sys
import warnings
from collections.abc import Generator, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from ._clusters import Cluster, Lease, Step, open_lease, printed_warnings, release_lease
from ._control import BLOCKED_LOOP
from ._errors import SamsaError, WaitTimeout
from ._kafka import Kafka
from ._options import Options, parse_options
from .pytest_plugin import item_being_called

if sys.version_info >= (3, 11):
    import tomllib
else:
    # pytest depends on this package.
    import tomli as tomllib

__tracebackhide__ = True

PLUGIN_NAME = "samsa_kafka.fixtures"
TABLE_NAME = "samsa-kafka"


class Fixtures:
    """A plugin that is registered when the first test asks for a broker."""

    @staticmethod
    def of(config: pytest.Config) -> "Fixtures":
        fixtures = config.pluginmanager.get_plugin(PLUGIN_NAME)
        if not isinstance(fixtures, Fixtures):
            fixtures = Fixtures(_project_options(config.rootpath))
            config.pluginmanager.register(fixtures, PLUGIN_NAME)
        return fixtures

    def __init__(self, project_options: Options) -> None:
        self._project_options = project_options
        # The open leases, by fixture name.
        self._open: dict[str, Lease] = {}
        # The leases of the current test, including those that its teardown has released.
        self._used: dict[str, Lease] = {}
        self._reported_warnings: set[str] = set()
        # The clusters whose next reset does not have to wait for the application.
        self._finished: set[Cluster] = set()
        # Whether one of the current test's own fixtures was set up before `kafka`.
        self._has_earlier_fixture = False
        # The clusters that know that the current test has started without a reset.
        self._started: set[Cluster] = set()

    def provide(self, request: pytest.FixtureRequest) -> Iterator[Kafka]:
        name = str(request.fixturename)
        options = self._project_options
        # The closest marker comes first, and takes precedence.
        for marker in reversed(list(request.node.iter_markers("samsa"))):
            options = options.overridden_by(_marker_options(marker, request.node.path.parent))
        before: Step = "test" if name == "kafka" else "set-up"
        lease = open_lease(options, before=before, finished=self._finished)
        self._open[name] = self._used[name] = lease
        if name == "kafka":
            self._finished.add(lease.cluster)
            if not self._has_earlier_fixture:
                request.node.addfinalizer(self._end_test)
        elif (item := item_being_called()) is not None:
            # The test or one of its own fixtures has asked for this one, so no set-up follows.
            lease.cluster.note_running_test(True)
            item.addfinalizer(partial(lease.cluster.note_running_test, False))
        try:
            yield Kafka(lease)
        finally:
            del self._open[name]
            lease.cluster.phase = "test"
            release_lease(lease)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        names = getattr(item, "fixturenames", ())
        self._used = {name: lease for name, lease in self._open.items() if name in names}
        self._has_earlier_fixture = False
        self._started.clear()

    @pytest.hookimpl(tryfirst=True)
    def pytest_fixture_setup(self, fixturedef: Any, request: pytest.FixtureRequest) -> None:
        if not isinstance(request.node, pytest.Item):
            # The set-up and the teardown of a wider fixture may give the application new work.
            self._finished.clear()
            request.addfinalizer(self._finished.clear)
        elif fixturedef.argname != "kafka" and "kafka" not in self._used:
            self._start_without_reset(request.node)
            if not self._has_earlier_fixture:
                # The first finalizer runs last, but before those of wider fixtures.
                request.node.addfinalizer(self._end_test)
            self._has_earlier_fixture = True

    def _start_without_reset(self, item: pytest.Item) -> None:
        if "kafka" in self._used or "kafka" in getattr(item, "fixturenames", ()):
            return
        # A test can reach a broker without naming its fixture.
        for cluster in {lease.cluster for lease in self._open.values()} - self._started:
            self._started.add(cluster)
            cluster.note_running_test(True)
            item.addfinalizer(partial(cluster.note_running_test, False))

    def _end_test(self) -> None:
        if "kafka" in self._used:
            self._used["kafka"].cluster.end_test()
            self._used["kafka"].pool.print_warnings()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not report.passed:
            self._finished.clear()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_call(self, item: pytest.Item) -> None:
        self._start_without_reset(item)
        for lease in self._used.values():
            lease.cluster.phase = "test"

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: "pytest.CallInfo[None]"
    ) -> Generator[None, Any, None]:
        report = (yield).get_result()
        self._report_warnings(item)
        if not _assumes_finished(item):
            self._finished.clear()
        if not report.failed:
            return
        error = None if call.excinfo is None else call.excinfo.value
        title = item.nodeid if call.when == "call" else f"{item.nodeid} ({call.when})"
        traces = self._save_traces(title, error, item.path)
        if isinstance(error, WaitTimeout) and error._has_blocked_loop:
            # pytest shows the failure only at the end, but aiokafka can hang in the teardown.
            print(f"\n[samsa] {item.nodeid} failed. {BLOCKED_LOOP}", file=sys.stderr, flush=True)
        text = "\n".join(filter(None, [self._describe(error), *traces]))
        if not text:
            return
        if hasattr(report.longrepr, "addsection"):
            # Unlike the report's own sections, this one also appears in JUnit XML.
            report.longrepr.addsection("Samsa diagnostics", text)
        else:
            report.sections.append(("Samsa diagnostics", text))

    def _report_warnings(self, item: pytest.Item) -> None:
        """Adds to pytest's summary, because the output of a test that passes is hidden."""
        for text in printed_warnings():
            if text not in self._reported_warnings:
                self._reported_warnings.add(text)
                message = warnings.WarningMessage(UserWarning(text), UserWarning, str(item.path), 0)
                place = {"when": "runtest", "nodeid": item.nodeid, "location": None}
                item.ihook.pytest_warning_recorded.call_historic(
                    kwargs={"warning_message": message, **place}
                )

    def _save_traces(self, title: str, error: BaseException | None, file: Path) -> Iterator[str]:
        """Yields a line for each traced broker."""
        traced = {one.cluster: (name, one) for name, one in self._used.items() if one.trace_folder}
        for name, lease in traced.values():
            yield lease.trace_failure(
                title if len(traced) == 1 else f"{title} ({name})", error, file
            )

    def _describe(self, error: BaseException | None) -> str:
        by_cluster = {lease.cluster: (name, lease) for name, lease in self._used.items()}
        if len(by_cluster) <= 1:
            return "".join(lease.failure_report(error) for _, lease in by_cluster.values())
        names = " and ".join(name for name, _ in by_cluster.values())
        parts = [
            f"The fixtures {names} use different brokers, because a samsa marker sets options "
            "other than topics."
        ]
        parts += [f"{name}:\n{lease.failure_report(None)}" for name, lease in by_cluster.values()]
        return "\n\n".join(parts)


def _assumes_finished(item: pytest.Item) -> bool:
    for marker in item.iter_markers("samsa"):
        if "assume_finished" in marker.kwargs:
            return marker.kwargs["assume_finished"] is True
    return bool(item.config.getini("samsa_assume_finished"))


def _project_options(root: Path) -> Options:
    """Reads the closest pyproject.toml at or above pytest's root directory."""
    files = (directory / "pyproject.toml" for directory in (root, *root.parents))
    file = next((file for file in files if file.is_file()), None)
    if file is None:
        return Options()
    try:
        tools = tomllib.loads(file.read_text(encoding="utf-8")).get("tool", {})
        for name in ("samsa", "samsa_kafka"):
            if name in tools and TABLE_NAME not in tools:
                raise ValueError(f"Rename the table [tool.{name}] to [tool.{TABLE_NAME}].")
        table = tools.get(TABLE_NAME, {})
        if not isinstance(table, Mapping):
            raise TypeError(f"Expected a table, got {table!r}.")
        if "assume_finished" in table:
            raise TypeError("Set samsa_assume_finished in [tool.pytest.ini_options] instead.")
        return parse_options(table, file.parent)
    except (TypeError, ValueError) as error:
        raise SamsaError(f"Cannot read [tool.{TABLE_NAME}] in {file}. {error}") from None


def _marker_options(marker: pytest.Mark, directory: Path) -> Options:
    try:
        if marker.args:
            raise TypeError('It takes only keyword arguments, as in samsa(topics=["orders"]).')
        given = dict(marker.kwargs)
        if not isinstance(assumes := given.pop("assume_finished", False), bool):
            raise TypeError(f"Invalid assume_finished: expected a boolean, got {assumes!r}.")
        return parse_options(given, directory)
    except TypeError as error:
        raise SamsaError(f"Invalid samsa marker. {error}") from None
