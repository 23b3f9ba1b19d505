import os
import subprocess


def send(topic):
    return int(subprocess.check_output(["node", os.environ["SEND"], topic]))


def test_passes():
    assert send("passes") >= 0


def test_changes():
    assert send("changed") == 0, "wrong offset"


def test_breaks():
    assert ["first"][send("broken")]
