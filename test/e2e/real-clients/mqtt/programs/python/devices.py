# Simulates MQTT devices (paho). Each publishes numbers, counting up from 0, to fleet/NAME/seq with
# QoS 1. It reconnects when necessary, and stops when every number is acknowledged. Prints JSON
# lines with the number of acknowledged messages and, at the end, the total number of connections.
# Usage: devices.py PORT DEVICES MESSAGES
import json
import sys
import threading
import time

import paho.mqtt.client as mqtt

port, devices, messages = (int(word) for word in sys.argv[1:4])
WINDOW = 200


def say(event, **members):
    print(json.dumps({"event": event, **members}), flush=True)


class Device:
    def __init__(self, name):
        self.name = name
        self.acknowledged = 0
        self.connects = 0
        self.room = threading.Semaphore(WINDOW)
        self.connected = threading.Event()
        self.client = mqtt.Client(client_id=name, clean_session=False)
        self.client.max_inflight_messages_set(WINDOW)
        self.client.reconnect_delay_set(1, 2)
        self.client.on_publish = self.on_publish
        self.client.on_connect = self.on_connect

    def on_connect(self, client, userdata, flags, code):
        if code == 0:
            self.connects += 1
            self.connected.set()

    def on_publish(self, client, userdata, mid):
        self.acknowledged += 1
        self.room.release()

    def run(self):
        self.client.connect_async("127.0.0.1", port, keepalive=30)
        self.client.loop_start()
        # Wait for CONNACK. paho may send a message that is published while it handles CONNACK ahead
        # of the messages that it has already queued.
        self.connected.wait()
        for number in range(messages):
            self.room.acquire()
            self.client.publish(f"fleet/{self.name}/seq", str(number), qos=1)
        while self.acknowledged < messages:
            time.sleep(0.05)
        self.client.disconnect()


fleet = [Device(f"d{number}") for number in range(devices)]
threads = [threading.Thread(target=device.run, daemon=True) for device in fleet]
for thread in threads:
    thread.start()
while any(thread.is_alive() for thread in threads):
    say("acknowledged", count=sum(device.acknowledged for device in fleet))
    time.sleep(0.1)
say("done", count=sum(d.acknowledged for d in fleet), connects=sum(d.connects for d in fleet))
