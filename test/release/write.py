# Writes the data directories of a release, with librdkafka as the client:
#
#   python3 test/release/write.py CHECKOUT PORT [clean killed cluster growing]
#
# CHECKOUT is a built clone at the commit of the release. The result is test/release/COMMIT/ with directories
# of a broker that was stopped, of one that was killed, of three nodes with transactions, and of one node that
# was growing into three. Beside each stands a .json of what it must contain, made from what was sent. A release
# needs those whose files differ from the release before. Needs confluent-kafka 2.4 or newer.
import atexit
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import (AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic,
                                   ResourceType)

checkout, port = os.path.abspath(sys.argv[1]), int(sys.argv[2])
commit = subprocess.check_output(["git", "-C", checkout, "rev-parse", "--short=8", "HEAD"], text=True).strip()
target = os.path.join(os.path.dirname(os.path.abspath(__file__)), commit)
address = "localhost:%d" % port
CLUSTER_ID = "c2Ftc2EtcmVsZWFzZS10ZQ"
SETTINGS = {
    "node.id": "4",
    "samsa.cluster.id": CLUSTER_ID,
    "offsets.topic.num.partitions": "2",
    "log.index.size.max.bytes": "4096",
    "log.cleaner.backoff.ms": "100",
    "log.cleaner.min.cleanable.ratio": "0.01",
    # The metadata log gets a snapshot, and records after it.
    "metadata.log.max.record.bytes.between.snapshots": "1500",
}


class Directory:
    """One data directory: its broker, the clients, and what they sent."""

    def __init__(self, name):
        self.name = name
        self.scratch = tempfile.mkdtemp(prefix="samsa-release-")
        self.path = os.path.join(self.scratch, "data")
        self.log = os.path.join(self.scratch, "log")
        self.start()
        self.admin = AdminClient({"bootstrap.servers": address})
        # Two seconds from record to record, all of them in the past.
        self.first = int(time.time() * 1000) - 600_000
        self.topics, self.groups, self.configs = {}, {}, []

    def start(self):
        words = ["start", "--port", str(port), "--data-dir", self.path]
        for key, value in SETTINGS.items():
            words += ["--set", "%s=%s" % (key, value)]
        with open(self.log, "w") as log:
            self.broker = subprocess.Popen(["node", os.path.join(checkout, "bin", "samsa"), *words], stdout=log,
                                           stderr=subprocess.STDOUT)
        atexit.register(self.broker.kill)
        until("the start", lambda: "started" in open(self.log).read())

    def end(self, how):
        self.broker.send_signal(how)
        code = self.broker.wait(60)
        if code != (0 if how == signal.SIGTERM else -how):
            raise SystemExit("the broker ended with %d: %s" % (code, self.log))

    def topic(self, name, partitions, config):
        self.admin.create_topics([NewTopic(name, partitions, 1, config=config)])[name].result(30)
        self.topics[name] = [{"start": 0, "end": 0, "records": []} for _ in range(partitions)]
        if config:
            self.configs.append({"type": "topic", "name": name, "values": config})

    def alter(self, kind, name, values):
        entries = [ConfigEntry(key, value, incremental_operation=AlterConfigOpType.SET) for key, value in values.items()]
        resource = ConfigResource(kind, name, incremental_configs=entries)
        self.admin.incremental_alter_configs([resource])[resource].result(30)
        self.configs.append({"type": kind.name.lower(), "name": name, "values": values})

    def producer(self, **settings):
        return Producer({"bootstrap.servers": address, "linger.ms": 1000, **settings})

    def send(self, producer, topic, partition, records):
        """One batch of keys, values and headers."""
        place = self.topics[topic][partition]
        failures = []
        for key, value, *headers in records:
            timestamp = self.first + 2000 * place["end"]
            producer.produce(topic, partition=partition, key=key, value=value, timestamp=timestamp,
                             headers=[tuple(header) for header in headers],
                             on_delivery=lambda error, _: error and failures.append(str(error)))
            place["records"].append({"offset": place["end"], "timestamp": timestamp, "key": key, "value": value,
                                     "headers": headers})
            place["end"] += 1
        if producer.flush(30) > 0 or failures:
            raise SystemExit("%s-%d: not delivered: %s" % (topic, partition, failures))

    def member(self, group, topic):
        """A member of a group that has got its partitions."""
        member = Consumer({"bootstrap.servers": address, "group.id": group, "enable.auto.commit": False,
                           "auto.offset.reset": "earliest"})
        member.subscribe([topic])
        until("a member of " + group, lambda: member.poll(0.1) and member.assignment())
        return member

    def commit(self, member, group, topic, partition, offset, metadata):
        place = TopicPartition(topic, partition, offset, metadata)
        member.commit(offsets=[place], asynchronous=False)
        offsets = self.groups.setdefault(group, {}).setdefault(topic, {})
        # confluent-kafka sends the zero at the end of its C string, too.
        offsets[partition] = {"offset": offset, "metadata": metadata + "\0"}

    def keep(self):
        copy = os.path.join(target, self.name)
        shutil.rmtree(copy, ignore_errors=True)
        # The lock is a socket of a process that is gone; .gitignore would keep the directory out of git.
        shutil.copytree(self.path, copy, ignore=shutil.ignore_patterns(".samsa-lock*", ".gitignore"))
        contents = {"writtenAt": int(time.time() * 1000), "clusterId": CLUSTER_ID, "nodeId": int(SETTINGS["node.id"]),
                    "topics": self.topics, "groups": self.groups, "configs": self.configs}
        with open(copy + ".json", "w") as out:
            json.dump(contents, out, indent=1, ensure_ascii=False)
            out.write("\n")
        shutil.rmtree(self.scratch)


def until(what, holds):
    for _ in range(600):
        if holds():
            return
        time.sleep(0.1)
    raise SystemExit("%s did not come in 60 s" % what)


def fill(directory):
    """Every kind of record, file and setting that a release writes."""
    codecs = ["none", "gzip", "snappy", "lz4", "zstd"]
    directory.topic("letters", len(codecs), {"max.message.bytes": "200000"})
    for partition, codec in enumerate(codecs):
        producer = directory.producer(**{"compression.type": codec})
        for batch in range(2):
            records = [["key %d" % i, "%s %d.%d " % (codec, batch, i) + "abcdef" * 20] for i in range(3)]
            records.append([None, "Grüße, 世界 " * 10, ["trace", "%s-%d" % (codec, batch)], ["trace", ""]])
            records.append(["gone", None])
            directory.send(producer, "letters", partition, records)

    directory.topic("numbers", 1, {})
    producer = directory.producer(**{"enable.idempotence": True})
    for batch in range(3):
        directory.send(producer, "numbers", 0, [[None, "number %d" % (3 * batch + i)] for i in range(3)])

    compact(directory)

    directory.topic("trimmed", 1, {"retention.ms": "86400000"})
    for number in range(6):
        directory.send(directory.producer(), "trimmed", 0, [[None, "leaf %d" % number]])
    for done in directory.admin.delete_records([TopicPartition("trimmed", 0, 4)]).values():
        done.result(30)
    place = directory.topics["trimmed"][0]
    place["start"], place["records"] = 4, place["records"][4:]

    directory.topic("deleted", 1, {})
    directory.send(directory.producer(), "deleted", 0, [[None, "nothing"]])
    directory.admin.delete_topics(["deleted"])["deleted"].result(30)
    del directory.topics["deleted"]

    directory.alter(ResourceType.TOPIC, "numbers", {"retention.bytes": "123456789"})
    directory.alter(ResourceType.BROKER, SETTINGS["node.id"], {"log.retention.ms": "700000000"})

    member = directory.member("readers", "letters")
    directory.commit(member, "readers", "letters", 0, 3, "")
    directory.commit(member, "readers", "letters", 0, 7, "line 7")
    directory.commit(member, "readers", "letters", 4, 10, "")
    member.close()


def compact(directory):
    """Two seconds between records are two segments; the cleaner takes all but the last one."""
    directory.topic("states", 1, {"cleanup.policy": "compact", "segment.ms": "1000", "file.delete.delay.ms": "100",
                                  "min.cleanable.dirty.ratio": "0.01"})
    states = [["ann", "1"], ["bob", "1"], ["ann", "2"], ["eve", "1"], ["bob", "2"], ["ann", "3"], ["bob", None], ["eve", "2"]]
    for state in states:
        directory.send(directory.producer(), "states", 0, [state])
    place = directory.topics["states"][0]
    *sealed, newest = place["records"]
    last = {record["key"]: record for record in sealed}
    place["records"] = sorted(last.values(), key=lambda record: record["offset"]) + [newest]

    def stored():
        reader = Consumer({"bootstrap.servers": address, "group.id": "none", "enable.partition.eof": True})
        reader.assign([TopicPartition("states", 0, 0)])
        count = 0
        while True:
            message = reader.poll(10)
            if message is None or message.error():
                reader.close()
                return count
            count += 1
    until("the cleaner", lambda: stored() == len(place["records"]))


class Cluster:
    """Three nodes of `samsa cluster`, all killed in the same moment."""

    def __init__(self, name):
        self.name = name
        self.scratch = tempfile.mkdtemp(prefix="samsa-release-")
        self.path = os.path.join(self.scratch, "data")

    def samsa(self, *words):
        return subprocess.run(["node", os.path.join(checkout, "bin", "samsa"), *words], check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def start(self):
        words = ["cluster", "start", "--nodes", "3", "--port", str(port), "--data-dir", self.path]
        for setting in ["samsa.cluster.id=" + CLUSTER_ID, "log.index.size.max.bytes=4096",
                        "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"]:
            words += ["--set", setting]
        self.launcher = subprocess.Popen(["node", os.path.join(checkout, "bin", "samsa"), *words])
        atexit.register(self.launcher.kill)

    def kill(self):
        """Nodes end by themselves when their launcher is gone: they have to go first."""
        for node in (1, 2, 3):
            with open(os.path.join(self.path, "node%d.pid" % node)) as pid:
                os.kill(int(pid.readline()), signal.SIGKILL)
        self.launcher.kill()

    def keep(self, contents):
        copy = os.path.join(target, self.name)
        shutil.rmtree(copy, ignore_errors=True)
        for node in ("node1", "node2", "node3"):
            shutil.copytree(os.path.join(self.path, node), os.path.join(copy, node),
                            ignore=shutil.ignore_patterns(".samsa-lock*", ".samsa-reserve", ".gitignore"))
        with open(copy + ".json", "w") as out:
            json.dump({"writtenAt": int(time.time() * 1000), "clusterId": CLUSTER_ID, **contents}, out, indent=1)
            out.write("\n")
        shutil.rmtree(self.scratch)


def transactions(name):
    """Records of three replicas, in transactions of every outcome; offsets of a group in one of them."""
    cluster = Cluster(name)
    cluster.start()
    until("the cluster", lambda: '"state":"running"' in status(cluster))
    admin = AdminClient({"bootstrap.servers": address})
    admin.create_topics([NewTopic("orders", 2, 3)])["orders"].result(30)
    orders, values = Producer({"bootstrap.servers": address, "transactional.id": "shop"}), [[], []]
    reader = Consumer({"bootstrap.servers": address, "group.id": "billing", "enable.auto.commit": False})
    orders.init_transactions(60)
    for number, outcome in enumerate(["commit", "abort", "commit", "open"]):
        orders.begin_transaction()
        for partition in (0, 1):
            value = "%s %d" % (outcome, number)
            orders.produce("orders", value, partition=partition)
            if outcome == "commit":
                values[partition].append(value)
        orders.flush(30)
        if outcome == "commit":
            place = [TopicPartition("orders", 0, number + 1)]
            orders.send_offsets_to_transaction(place, reader.consumer_group_metadata(), 30)
            orders.commit_transaction(30)
        if outcome == "abort":
            orders.abort_transaction(30)
    cluster.kill()
    cluster.keep({"committed": {"orders": values}, "groups": {"billing": {"orders": {"0": 3}}}, "open": "shop"})


def status(cluster):
    try:
        return cluster.samsa("cluster", "status", "--json", "--data-dir", cluster.path)
    except subprocess.CalledProcessError:
        return ""


def growing(name):
    """Two new voters are killed before they know the metadata of the first node."""
    for _ in range(100):
        cluster = Cluster(name)
        words = ["start", "--port", str(port), "--data-dir", cluster.path, "--set", "samsa.cluster.id=" + CLUSTER_ID,
                 "--set", "log.index.size.max.bytes=4096"]
        alone = subprocess.Popen(["node", os.path.join(checkout, "bin", "samsa"), *words])
        admin = AdminClient({"bootstrap.servers": address})
        admin.create_topics([NewTopic("orders", 1, 1)])["orders"].result(30)
        sender = Producer({"bootstrap.servers": address})
        sender.produce("orders", "tea", partition=0)
        sender.flush(30)
        alone.terminate()
        alone.wait()
        cluster.start()
        states = [os.path.join(cluster.path, "node%d" % node, "__cluster_metadata-0", "quorum-state") for node in (2, 3)]
        while any(content(state) is None for state in states):
            pass
        cluster.kill()
        if all('"isNew":true' in content(state) for state in states):
            return cluster.keep({"committed": {"orders": [["tea"]]}, "groups": {}})
    raise SystemExit("the voters were never new")


def content(file):
    try:
        with open(file) as opened:
            return opened.read()
    except FileNotFoundError:
        return None


def clean(name):
    directory = Directory(name)
    fill(directory)
    directory.end(signal.SIGTERM)
    directory.keep()


def killed(name):
    directory = Directory(name)
    fill(directory)
    # What is killed had a life before it, so its files are of both.
    directory.end(signal.SIGTERM)
    directory.start()
    directory.send(directory.producer(**{"enable.idempotence": True}), "numbers", 0, [[None, "late"], [None, "later"]])
    directory.send(directory.producer(**{"compression.type": "zstd"}), "letters", 1, [["key 9", "abc" * 100]])
    member = directory.member("members", "numbers")
    directory.commit(member, "members", "numbers", 0, 5, "still here")
    directory.end(signal.SIGKILL)
    directory.keep()


WRITERS = {"clean": clean, "killed": killed, "cluster": transactions, "growing": growing}

os.makedirs(target, exist_ok=True)
for each in sys.argv[3:] or WRITERS:
    WRITERS[each](each)
# Clients would wait for brokers that are gone.
os._exit(0)
