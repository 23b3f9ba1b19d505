"""Uses the fixture of an installed wheel."""

import pytest


@pytest.mark.samsa(topics={"orders": 3})
def test_reads_a_record_back(kafka):
    kafka.produce("orders", key="7", value={"paid": True})
    assert kafka.wait_for("orders", key="7").json() == {"paid": True}
