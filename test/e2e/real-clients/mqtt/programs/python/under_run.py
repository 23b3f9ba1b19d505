"""Tests with paho-mqtt, which `samsa run` starts with MQTT routes."""

import json
import os
import queue
import unittest
import urllib.request
from urllib.parse import urlsplit

import paho.mqtt.client as mqtt

TIMEOUT = 60


def control(path, body=None):
    data = None if body is None else json.dumps(body).encode()
    url = os.environ["SAMSA_CONTROL_URL"] + path
    request = urllib.request.Request(url, data, {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
        return [json.loads(line) for line in response]


class Meter:
    """A client with a persistent session that subscribes to all meters."""

    def __init__(self, name):
        self.messages = queue.Queue()
        subscribed = queue.Queue()
        self.client = mqtt.Client(client_id=name, clean_session=False)
        self.client.on_message = lambda _, __, message: self.messages.put(message.payload)
        self.client.on_subscribe = lambda *_: subscribed.put(True)
        url = urlsplit(os.environ["MQTT_URL"])
        self.client.connect(url.hostname, url.port)
        self.client.loop_start()
        self.client.subscribe("meters/#", 1)
        subscribed.get(timeout=TIMEOUT)

    def report(self, payload):
        self.client.publish("meters/m1/power", payload, qos=1, retain=True).wait_for_publish()

    def next(self):
        return self.messages.get(timeout=TIMEOUT).decode()

    def close(self):
        self.client.disconnect()
        self.client.loop_stop()


class MeterTest(unittest.TestCase):
    def setUp(self):
        control("/reset", {})

    def connect(self, name):
        meter = Meter(name)
        self.addCleanup(meter.close)
        return meter

    def test_a_reading_becomes_a_record(self):
        self.connect("a").report("230")
        records = control("/topics/readings/records")
        self.assertEqual([(one["key"], one["value"]) for one in records], [("m1", "230")])

    def test_a_record_becomes_a_command(self):
        meter = self.connect("a")
        control("/topics/commands/records", {"key": "m1", "value": "off"})
        self.assertEqual(meter.next(), "off")

    def test_a_reset_clears_retained_and_queued_messages(self):
        Meter("sleeper").close()
        meter = self.connect("a")
        meter.report("old")
        self.assertEqual(meter.next(), "old")
        control("/reset", {})
        sleeper = self.connect("sleeper")
        meter.report("new")
        self.assertEqual([meter.next(), sleeper.next()], ["new", "new"])


if __name__ == "__main__":
    unittest.main()
