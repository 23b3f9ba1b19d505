# Runs the scenario in mqtt/clients.ts with paho's Python client.
# Usage: sleeper.py PORT before|after
import json
import queue
import sys

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

port, phase = int(sys.argv[1]), sys.argv[2]


def play(name, is_five, transport):
    events = queue.Queue()
    if is_five:
        client = mqtt.Client(client_id=name, protocol=mqtt.MQTTv5, transport=transport)
        session, own = Properties(PacketTypes.CONNECT), Properties(PacketTypes.PUBLISH)
        session.SessionExpiryInterval = 3600
        own.UserProperty = ("trace", "up")
        more = {"clean_start": False, "properties": session}
    else:
        client = mqtt.Client(client_id=name, clean_session=False, transport=transport)
        own, more = None, {}
    client.on_connect = lambda _client, _data, flags, *rest: events.put(flags)
    client.on_subscribe = lambda *rest: events.put(None)
    client.on_message = lambda _client, _data, message: events.put(message)
    client.connect("127.0.0.1", port, **more)
    client.loop_start()
    said = {"client": name, "present": bool(events.get(timeout=60)["session present"])}
    if phase == "before":
        client.subscribe(f"clients/{name}/cmd", qos=2)
        events.get(timeout=60)
        client.publish(f"clients/{name}/up", "hello", qos=2, properties=own).wait_for_publish()
    else:
        message = events.get(timeout=60)
        said["payload"] = message.payload.decode()
        if is_five:
            said["trace"] = dict(message.properties.UserProperty)["trace"]
    client.disconnect()
    client.loop_stop()
    print(json.dumps(said))


play("paho-python-3", False, "tcp")
play("paho-python-5", True, "tcp")
play("paho-python-ws-5", True, "websockets")
