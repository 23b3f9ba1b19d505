"""Makes the calls of samsa_kafka that fixtures.ts sends as lines. Usage: python_driver.py CHECKOUT"""

import sys
from datetime import timedelta

sys.path.insert(0, f"{sys.argv[1]}/sdks/python/src")
from samsa_kafka import NewRecord, WaitTimeout, start_kafka

WAIT = {"timeout": 120}
kafka = None
records = []


def start(topics, partitions, brokers, extra, folder):
    global kafka
    extras = {
        "registry": {"schema_registry": True},
        "trace": {"trace": folder},
        "seed": {"seed": folder},
    }
    declared = {f"topic-{i}": partitions for i in range(topics)}
    kafka = start_kafka(topics=declared, brokers=brokers, **extras.get(extra, {}))


def texts(count, key_length, value_length, headers):
    pairs = [(f"h{i}", "v") for i in range(headers)]
    records[:] = [
        NewRecord("v" * value_length, key=f"{i}-".ljust(key_length, "k"), headers=pairs)
        for i in range(count)
    ]


def rows(count, fields):
    names = [f"field{i}" for i in range(fields)]
    records[:] = [NewRecord(dict.fromkeys(names, i), key=f"{i}-") for i in range(count)]


def produce_each(topic):
    for record in records:
        kafka.produce(topic, record.value, key=record.key)


def produce_to_each(count):
    for i in range(count):
        kafka.produce_many(f"topic-{i}", records)


def wait_for_key(topic, key):
    return kafka.wait_for(topic, lambda record: record.key.startswith(key), **WAIT).offset


def time_out(topic):
    try:
        kafka.wait_for(topic, lambda _: False, timeout=0.001)
    except WaitTimeout:
        return 1


def create_topics(count, partitions):
    for i in range(count):
        kafka.create_topic(f"new-{i}", partitions)


def faults(count):
    for i in range(count):
        kafka.faults.add("Produce", topic=f"t{i}", then="hang")
    listed = kafka.faults.list()
    kafka.faults.clear()
    return len(listed)


def hazards():
    kafka.hazards.add("gaps")
    listed = kafka.hazards.list()
    kafka.hazards.clear()
    return len(listed)


STEPS = {
    "start": start,
    "stop": lambda: kafka.stop(),
    "servers": lambda: kafka.bootstrap_servers,
    "registry": lambda: kafka.schema_registry_url,
    "settings": lambda: len(kafka.client_settings().java),
    "texts": texts,
    "rows": rows,
    "produce": lambda topic: kafka.produce_many(topic, records),
    "produceEach": produce_each,
    "produceToEach": produce_to_each,
    "records": lambda topic: len(kafka.records(topic)),
    "json": lambda topic: len([one.json() for one in kafka.records(topic)]),
    "decoded": lambda topic: len([one.decoded() for one in kafka.records(topic)]),
    "waitForFirst": lambda topic: kafka.wait_for(topic, **WAIT).offset,
    "waitForKey": wait_for_key,
    "waitForCount": lambda topic, count: kafka.wait_for(topic, count=count, **WAIT).offset,
    "timeOut": time_out,
    "createTopics": create_topics,
    "declareCurrent": lambda: kafka.declare_current_topics(keep_records=True),
    "saveState": lambda: kafka.save_state(),
    "reset": lambda: kafka.reset(),
    "lag": lambda group: kafka.lag(group, **WAIT),
    "waitForGroup": lambda group: kafka.wait_for_group(group, **WAIT),
    "waitForNoLag": lambda group: kafka.wait_for_no_lag(group, **WAIT),
    "waitForAllGroups": lambda: kafka.wait_for_no_lag(**WAIT),
    "requests": lambda: len(kafka.requests("Produce")),
    "findings": lambda: len(kafka.findings()),
    "diagnostics": lambda: len(kafka.diagnostics()),
    "saveTrace": lambda: len(str(kafka.save_trace())),
    "faults": faults,
    "hazards": hazards,
    "advance": lambda ms: kafka.clock.advance(timedelta(milliseconds=ms)),
    "stopBroker": lambda broker: kafka.stop_broker(broker),
    "restartBroker": lambda broker: kafka.restart_broker(broker),
    "moveLeader": lambda topic, to: kafka.move_leader(topic, 0, to),
}

for line in sys.stdin:
    step, *words = line.split()
    try:
        result = STEPS[step](*(int(word) if word.isdigit() else word for word in words))
        print("ok", "" if result is None else result, flush=True)
    except Exception as error:
        print("error", repr(error), flush=True)
