# Input and output for the Python clients of the security check. Each runs as `PROGRAM FILE`, reads
# its settings from FILE, and prints one line of JSON with the consumed values or the library's
# error.
import json
import sys


def told():
    with open(sys.argv[1]) as file:
        return json.load(file)


def answer(play, settings):
    """Prints what `play` returns or raises, then exits at once, as some libraries keep retrying."""
    import os

    try:
        said = {"read": sorted(play(settings))}
    except Exception as error:
        said = {"error": f"{type(error).__name__}: {error}"}
    print(json.dumps(said), flush=True)
    os._exit(0)
