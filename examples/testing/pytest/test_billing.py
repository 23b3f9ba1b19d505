import json
from threading import Thread

import pytest

from billing import Billing
from samsa import Kafka


@pytest.fixture(scope="session")
def broker():
    """Runs the service under test for the whole session, as it would run in production."""
    kafka = Kafka()
    billing = Billing(kafka.bootstrap_servers)
    thread = Thread(target=billing.run)
    thread.start()
    yield kafka
    billing.is_running = False
    thread.join()


@pytest.fixture
def kafka(broker):
    broker.reset()
    return broker


def test_a_paid_order_gets_an_invoice(kafka):
    kafka.produce("orders", {"id": 7, "total": 30, "paid": True})
    invoice = kafka.wait_for("invoices", key="7")
    assert json.loads(invoice["value"]) == {"order": 7, "total": 30}


def test_an_unpaid_order_gets_no_invoice(kafka):
    kafka.produce("orders", {"id": 8, "total": 30, "paid": False})
    kafka.wait_for_no_lag("billing")
    assert kafka.records("invoices") == []


def test_a_lost_response_does_not_duplicate_the_invoice(kafka):
    kafka.fail(api="Produce", topic="invoices", times=1, then="dropReply")
    kafka.produce("orders", {"id": 9, "total": 30, "paid": True})
    kafka.wait_for_no_lag("billing")
    assert len(kafka.records("invoices")) == 1
    assert len(kafka.requests("Produce")) == 2
