"""Runs the application's event loops during a reset.

pytest-asyncio and anyio run a loop only during an async test or fixture. Between them, an
application on that loop could not finish its records.
"""

import selectors
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING

from ._control import PendingResponse, is_in_event_loop

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop

__tracebackhide__ = True

POLL_SECONDS = 0.001
# A client needs several iterations of its loop to handle one response.
ITERATIONS_PER_POLL = 16

# The loops that outlive a test, each with the thread that runs it.
shared_loops: dict[AbstractEventLoop, threading.Thread] = {}


def call_while_loops_run(send: Callable[[], PendingResponse]) -> None:
    """Sends a request, and runs this thread's stopped loops until the response arrives."""
    # Overdue work goes first, or the broker would mistake the stopped application for an idle one.
    _run_loops()
    response = send()
    with selectors.DefaultSelector() as selector:
        selector.register(response, selectors.EVENT_READ)
        # This counts polls, because a test may have frozen the clock.
        while response.timeout_seconds > 1 and _run_loops() and not selector.select(POLL_SECONDS):
            response.timeout_seconds -= POLL_SECONDS
    response.read()


def _run_loops() -> bool:
    """Runs the callbacks that are ready, and returns whether any loop could run."""
    has_run = False
    for loop, thread in list(shared_loops.items()):
        if loop.is_closed():
            shared_loops.pop(loop, None)
        elif thread is threading.current_thread() and not (loop.is_running() or is_in_event_loop()):
            has_run = True
            for _ in range(ITERATIONS_PER_POLL):
                loop.call_soon(loop.stop)
                loop.run_forever()
    return has_run
