from threading import Thread

import pytest

from billing import Billing


@pytest.fixture(scope="session", autouse=True)
def billing(kafka_session):
    """Runs the service under test for the whole session, as it would run in production."""
    service = Billing(kafka_session.bootstrap_servers)
    thread = Thread(target=service.run)
    thread.start()
    yield
    service.is_running = False
    thread.join()


def test_a_paid_order_gets_one_invoice(kafka):
    kafka.produce("orders", {"id": 7, "total": 30, "paid": True})
    invoice = kafka.wait_for("invoices", key="7")
    assert invoice.json() == {"order": 7, "total": 30}
    kafka.wait_for_no_lag("billing", timeout=20)
    assert len(kafka.records("invoices")) == 1


def test_an_unpaid_order_gets_no_invoice(kafka):
    kafka.produce("orders", {"id": 8, "total": 30, "paid": False})
    kafka.wait_for_no_lag("billing", timeout=20)
    assert kafka.records("invoices") == []


def test_a_lost_response_does_not_duplicate_the_invoice(kafka):
    fault = kafka.faults.add("Produce", topic="invoices", times=1, then="dropReply")
    kafka.produce("orders", {"id": 9, "total": 30, "paid": True})
    kafka.wait_for_no_lag("billing", timeout=20)
    assert len(kafka.records("invoices")) == 1
    assert fault.fired == 1
