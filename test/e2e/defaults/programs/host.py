"""Runs each command in a thread. ../README.md describes the commands and events."""
import faulthandler
import os
import sys
import threading


def serve(actions):
    def run(name, action, brokers, topic):
        def report(event):
            os.write(1, f"{name} {event}\n".encode())

        try:
            # A consumer is a generator of values, and a producer returns nothing.
            for value in actions[action](brokers, topic) or []:
                report(f"record {value.decode()}")
            report("done")
        except Exception as error:
            report(f"crashed {error!r}")

    faulthandler.enable(all_threads=False)
    print("ready", flush=True)
    for line in sys.stdin:
        threading.Thread(target=run, args=line.split(), daemon=True).start()
