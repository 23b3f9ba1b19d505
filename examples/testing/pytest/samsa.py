"""Lets tests control the broker that `samsa run -- pytest` started."""

import json
import os
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen


class Kafka:
    def __init__(self):
        self.url = os.environ["SAMSA_CONTROL_URL"]
        self.bootstrap_servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]

    def reset(self):
        self._call("POST", "/reset")

    def produce(self, topic, value, key=None):
        self._call("POST", f"/topics/{quote(topic)}/records", {"key": key, "value": value})

    def records(self, topic):
        return self._call("GET", f"/topics/{quote(topic)}/records")

    def wait_for(self, topic, **criteria):
        """Waits for the first record that matches the given key, value or json, and returns it."""
        return self._call("POST", f"/topics/{quote(topic)}/wait", criteria)[0]

    def wait_for_no_lag(self, group):
        self._call("POST", f"/groups/{quote(group)}/wait", {"timeoutMs": 20_000})

    def advance(self, time):
        self._call("POST", "/clock", {"advance": time})

    def fail(self, api, then, **rule):
        self._call("POST", "/faults", {"api": api, "then": then, **rule})

    def requests(self, api):
        return self._call("GET", f"/requests?api={api}")

    def _call(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        headers = {} if body is None else {"Content-Type": "application/json"}
        try:
            with urlopen(Request(self.url + path, data, headers, method=method)) as response:
                return [json.loads(line) for line in response]
        except HTTPError as error:
            raise AssertionError(json.load(error)["error"]) from None
