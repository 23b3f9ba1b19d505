"""Writes an invoice for each paid order."""

import json

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

# A commit fails with one of these errors if the group has rebalanced since the record was read.
REBALANCE_ERRORS = (
    KafkaError.UNKNOWN_MEMBER_ID,
    KafkaError.ILLEGAL_GENERATION,
    KafkaError.REBALANCE_IN_PROGRESS,
    KafkaError._ASSIGNMENT_LOST,
)


class Billing:
    def __init__(self, servers):
        self.is_running = True
        # Kafka can deliver an order twice. A real service keeps these IDs in its database.
        self.billed = set()
        self.producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})
        self.consumer = Consumer(
            {
                "bootstrap.servers": servers,
                "group.id": "billing",
                "auto.offset.reset": "earliest",
                "enable.auto.commit": False,
            }
        )

    def run(self):
        self.consumer.subscribe(["orders"])
        while self.is_running:
            message = self.consumer.poll(0.1)
            if message is None or message.error():
                continue
            self.bill(json.loads(message.value()))
            self.commit(message)
        self.consumer.close()

    def bill(self, order):
        if not order["paid"] or order["id"] in self.billed:
            return
        invoice = json.dumps({"order": order["id"], "total": order["total"]})
        self.producer.produce("invoices", key=str(order["id"]), value=invoice)
        self.producer.flush()
        self.billed.add(order["id"])

    def commit(self, message):
        try:
            self.consumer.commit(message, asynchronous=False)
        except KafkaException as error:
            # After a rebalance, the partition's next owner reads the order again.
            if error.args[0].code() not in REBALANCE_ERRORS:
                raise
