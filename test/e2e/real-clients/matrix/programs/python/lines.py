# The matrix's line protocol (../../README.md) for the Python programs. Reads requests from standard
# input, calls the method for each verb and prints its result. This module does not depend on any
# Kafka library.
import base64
import json
import re
import sys
import traceback


class Lacks(Exception):
    """The library does not support the requested feature."""


class Refused(Exception):
    """The library reported a failure. `code` is the Kafka error code, if the library has it."""

    def __init__(self, text, code=None):
        super().__init__(text)
        self.code = code


def serve(program, refused=lambda error: None):
    """Handles requests until `bye` or the end of the input. The fields of a request become the
    method's arguments, in snake case. `refused` converts a library exception to a Refused, or
    returns None."""
    for line in sys.stdin:
        request = json.loads(line)
        verb = request["verb"]
        answer = {} if verb == "bye" else call(program, request, refused)
        if verb == "bye":
            program.close()
        print(json.dumps({"id": request["id"], **answer}), flush=True)
        if verb == "bye":
            return
    program.close()


def call(program, request, refused):
    members = {snake(k): v for k, v in request.items() if k not in ("id", "verb")}
    method = getattr(program, snake(request["verb"]), None)
    if method is None:
        return {"lacks": f"{request['verb']} is not in this library"}
    try:
        return method(**members) or {}
    except Lacks as lacks:
        return {"lacks": str(lacks)}
    except Exception as error:
        # The runner shows this only when an expectation failed.
        traceback.print_exc(file=sys.stderr)
        known = error if isinstance(error, Refused) else refused(error)
        if known is None or known.code is None:
            return {"error": str(known or f"{type(error).__name__}: {error}")}
        return {"error": str(known), "code": known.code}


def snake(name):
    return re.sub("[A-Z]", lambda found: f"_{found[0].lower()}", name)


def encoded(value):
    return None if value is None else base64.b64encode(value).decode()


def decoded(text):
    return None if text is None else base64.b64decode(text)


def decoded_headers(record):
    return [(name, decoded(value)) for name, value in record.get("headers") or []]


def written(place, key, value, headers, timestamp):
    """Converts a consumed record to the protocol's format. `place` is (partition, offset)."""
    return {
        "partition": place[0],
        "offset": place[1],
        "key": encoded(key),
        "value": encoded(value),
        "headers": [[name, encoded(bytes_or_null)] for name, bytes_or_null in headers or []],
        "timestamp": timestamp,
    }
