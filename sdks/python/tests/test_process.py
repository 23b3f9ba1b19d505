"""The broker's process, Node.js and the `samsa` command."""

import os
import select
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from support import PATIENCE, SAMSA, Project

START = "from samsa_kafka import start_kafka\nstart_kafka()"
NODE = str(shutil.which("node"))


def test_kill_9_leaves_no_broker_even_if_a_forked_child_lives(project: Project) -> None:
    script = project.write(
        "script.py",
        """
        import os, sys
        from samsa_kafka import start_kafka

        kafka = start_kafka()
        if os.fork() == 0:
            print(kafka.bootstrap_servers, flush=True)
        sys.stdin.read()
        """,
    )
    # The broker holds this pipe open, so the pipe reaches its end when the broker exits.
    pipe = project.directory / "pipe"
    os.mkfifo(pipe)
    node = project.fake_node(f'[ "$1" = --version ] || exec 9>"{pipe}"\nexec "{NODE}" "$@"')
    with (
        os.fdopen(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as broker,
        subprocess.Popen(
            [sys.executable, script],
            env={**os.environ, "SAMSA_NODE": node},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        ) as test,
    ):
        assert test.stdout is not None
        assert test.stdout.readline().startswith(b"127.0.0.1:")
        assert select.select([broker], [], [], 0)[0] == []
        test.kill()
        assert select.select([broker], [], [], PATIENCE)[0] == [broker]


def test_a_forked_child_uses_the_fixture_and_leaves_it_running(project: Project) -> None:
    project.python(
        """
        import os, sys
        from samsa_kafka import start_kafka

        with start_kafka(topics=["orders"], config={"num.partitions": 2}) as kafka:
            child = os.fork()
            for _ in range(20):
                kafka.produce("orders", child)
            if child == 0:
                sys.exit()
            assert os.waitpid(child, 0)[1] == 0
            assert len(kafka.records("orders")) == 40
        """
    )


def test_a_spawned_child_uses_the_fixture_and_leaves_it_running(project: Project) -> None:
    project.python(
        """
        import multiprocessing
        from samsa_kafka import start_kafka

        def send(kafka):
            with kafka:
                kafka.produce("orders", kafka.bootstrap_servers)

        if __name__ == "__main__":
            with start_kafka(topics=["orders"], config={"num.partitions": 2}) as kafka:
                child = multiprocessing.get_context("spawn").Process(target=send, args=[kafka])
                child.start()
                child.join()
                assert [each.value for each in kafka.records("orders")] == [kafka.bootstrap_servers]
        """
    )


def test_start_kafka_in_a_child_under_samsa_run_keeps_the_parents_data(project: Project) -> None:
    script = project.write(
        "script.py",
        """
        import multiprocessing, os
        from samsa_kafka import start_kafka

        def start(is_first):
            for _ in range(2):
                with start_kafka(topics=["orders"]) as kafka:
                    first = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
                    assert (kafka.bootstrap_servers == first) == is_first
                    assert kafka.records("orders") == []

        def in_child(method, is_first):
            child = multiprocessing.get_context(method).Process(target=start, args=[is_first])
            child.start()
            child.join()
            return child.exitcode

        if __name__ == "__main__":
            with start_kafka(topics=["orders"]) as kafka:
                kafka.produce("orders", "kept")
                codes = [in_child(method, False) for method in ("fork", "spawn")]
                assert [each.value for each in kafka.records("orders")] == ["kept"]
                assert codes == [0, 0]
            assert in_child("spawn", True) == 0
        """,
    )
    project.run(SAMSA, "run", "--", sys.executable, str(script))


def test_a_dead_broker_is_reported_and_replaced(project: Project) -> None:
    output = project.python(
        """
        from samsa_kafka import SamsaError, _clusters, start_kafka

        with start_kafka(tls=True) as kafka:
            _clusters._pool.process._child.kill()
            try:
                kafka.reset()
            except SamsaError as error:
                print(error)
        start_kafka().reset()
        """
    )
    assert output == "Samsa is no longer running. Its process was killed by signal 9.\n"


def test_an_exception_in_the_block_gets_diagnostics(project: Project) -> None:
    script = "from samsa_kafka import start_kafka\nwith start_kafka(): assert False"
    assert "Samsa diagnostics:\nNo client has sent a request." in project.python(script, code=1)


def test_proxy_variables_and_output_of_a_node_wrapper_are_ignored(project: Project) -> None:
    node = project.fake_node(f'echo "Now using node"; echo 7; exec "{NODE}" "$@"')
    with socket.create_server(("127.0.0.1", 0)) as unused:
        proxy = f"http://127.0.0.1:{unused.getsockname()[1]}"
        project.python(START, SAMSA_NODE=node, http_proxy=proxy, no_proxy="")


@pytest.mark.parametrize(
    ("script", "message"),
    [
        ("echo v25.9.0", "(from SAMSA_NODE) is Node.js 25.9.0, which is too old. Install Node"),
        ("echo broken >&2; exit 1", "is not a working Node.js: `--version` printed 'broken'"),
        (
            '[ "$1" = --version ] && echo v26.0.0 || { echo "samsa: No memory." >&2; exit 3; }',
            "Samsa failed to start. Its process exited with code 3.\nsamsa: No memory.",
        ),
    ],
    ids=["too-old", "broken", "failed-start"],
)
def test_an_unusable_node_gets_a_clear_error(project: Project, script: str, message: str) -> None:
    assert message in project.python(START, code=1, SAMSA_NODE=project.fake_node(script))


def test_a_start_that_hangs_times_out(project: Project) -> None:
    node = project.fake_node('[ "$1" = --version ] && echo v26.0.0 || read -r line')
    script = f"from samsa_kafka import _process\n_process.START_TIMEOUT_SECONDS = 0\n{START}"
    assert "It was not ready within 0 s." in project.python(script, code=1, SAMSA_NODE=node)


def test_a_missing_node_gets_a_clear_error(project: Project) -> None:
    empty = str(project.directory)
    assert "no `node` on the PATH" in project.python(START, code=1, PATH=empty, SAMSA_NODE="")
    output = project.run(SAMSA, "--version", code=1, SAMSA_NODE="nowhere/node")
    assert output.startswith("samsa: SAMSA_NODE is nowhere/node, which is not an executable file.")


def test_a_stale_control_url_gets_a_clear_error(project: Project) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        output = project.python(START, code=1, SAMSA_CONTROL_URL=url)
    assert f"Cannot reach Samsa's control port at {url}" in output
    assert "Invalid value '9094' for SAMSA" in project.python(START, 1, SAMSA_CONTROL_URL="9094")


def test_the_command_passes_arguments_and_the_exit_code(project: Project) -> None:
    script = "import sys; print(sys.argv[1]); sys.exit(7)"
    output = project.run(SAMSA, "run", "--", sys.executable, "-c", script, "a 'b' $c", code=7)
    assert output.startswith("a 'b' $c\nsamsa: The command did not use Samsa's broker.")


def test_hints_name_the_command_that_the_user_can_run(project: Project) -> None:
    folder = str(Path(SAMSA).parent)
    assert "example: samsa run" in project.run("samsa", "run", code=2, PATH=folder, SAMSA_NODE=NODE)
    elsewhere = str(Path(NODE).parent)
    assert f"example: {SAMSA} run" in project.run(SAMSA, "run", code=2, PATH=elsewhere)
    assert " -m samsa_kafka run" in project.run(sys.executable, "-m", "samsa_kafka", "run", code=2)


def test_samsa_start_accepts_samsa_node_and_stops_on_sigterm(project: Project) -> None:
    command = [SAMSA, "start", "--memory", "--port", "0", "--no-console"]
    variables = {**os.environ, "SAMSA_NODE": NODE}
    with subprocess.Popen(
        command, cwd=project.directory, env=variables, stdout=subprocess.PIPE
    ) as broker:
        assert broker.stdout is not None
        try:
            assert any(b"produce greetings" in line for line in broker.stdout)
        finally:
            broker.send_signal(signal.SIGTERM)
        assert broker.wait(PATIENCE) == 0
