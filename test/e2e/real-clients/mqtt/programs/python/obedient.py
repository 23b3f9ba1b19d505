# Simulates MQTT devices (paho) that respond to commands. Every second device uses MQTT 5. Each
# subscribes once to fleet/NAME/cmd with a persistent session, and republishes each command to
# fleet/NAME/seq. Prints JSON lines with the number of distinct commands received and, at the end,
# any problems that the devices detected.
# Usage: obedient.py PORT DEVICES COMMANDS
import json
import sys
import time

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

port, devices, commands = (int(word) for word in sys.argv[1:4])


def say(event, **members):
    print(json.dumps({"event": event, **members}), flush=True)


class Device:
    def __init__(self, name, is_five):
        self.name = name
        self.is_subscribed = False
        self.connects = self.next = self.received = self.acknowledged = 0
        self.faults = []
        if is_five:
            self.client = mqtt.Client(client_id=name, protocol=mqtt.MQTTv5)
            properties = Properties(PacketTypes.CONNECT)
            properties.SessionExpiryInterval = 3600
            more = {"clean_start": False, "properties": properties}
        else:
            self.client = mqtt.Client(client_id=name, clean_session=False)
            more = {}
        self.client.max_inflight_messages_set(0)
        self.client.reconnect_delay_set(1, 2)
        self.client.on_connect = self.on_connect
        self.client.on_subscribe = self.on_subscribe
        self.client.on_message = self.on_message
        self.client.on_publish = self.on_publish
        self.client.connect_async("127.0.0.1", port, keepalive=60, **more)
        self.client.loop_start()

    def on_connect(self, client, userdata, flags, *rest):
        self.connects += 1
        if not self.is_subscribed:
            client.subscribe(f"fleet/{self.name}/cmd", qos=1)
        elif not flags["session present"]:
            self.faults.append(f"{self.name}: its session is gone")

    def on_subscribe(self, *rest):
        self.is_subscribed = True

    def on_message(self, client, userdata, message):
        number = int(message.payload)
        if number > self.next:
            self.faults.append(f"{self.name}: {number} where {self.next} was due")
        self.next = max(self.next, number + 1)
        self.received += 1
        client.publish(f"fleet/{self.name}/seq", message.payload, qos=1)

    def on_publish(self, *rest):
        self.acknowledged += 1

    def is_done(self):
        return self.next == commands and self.acknowledged == self.received


fleet = [Device(f"d{number}", number % 2 == 1) for number in range(devices)]
while not all(device.is_subscribed for device in fleet):
    time.sleep(0.05)
say("subscribed", count=0)
while not all(device.is_done() for device in fleet):
    say("received", count=sum(device.next for device in fleet))
    time.sleep(0.05)
say(
    "done",
    count=devices * commands,
    connects=sum(device.connects for device in fleet),
    twice=sum(device.received for device in fleet) - devices * commands,
    faults=[fault for device in fleet for fault in device.faults[:3]],
)
