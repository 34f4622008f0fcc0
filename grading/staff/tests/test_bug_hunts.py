"""Tests `make bugs SIM=1` with a bug whose hunt does not end in time."""
import subprocess

import pytest

from grading.staff.bugs import simulated, tables


@pytest.fixture
def bug(monkeypatch):
    def hang(*_, **__):
        raise subprocess.TimeoutExpired("sim", simulated.HUNT_S)

    monkeypatch.setattr(simulated, "call_sim", hang)
    found = next(bug for bug in tables.read("lab2")[0] if bug.id == "P108")
    monkeypatch.setattr(found, "simulation", "One seed takes minutes.")
    monkeypatch.setattr(found, "designated", lambda tests: [])
    return found


def hunt(bug, scratch):
    return simulated.try_bug(bug, scratch, [], f"{scratch}/log", 1, "", "")


def test_the_message_names_the_bug(bug, scratch):
    bug.simulation = ""
    with pytest.raises(tables.BadBug, match="P108: a hunt did not end"):
        hunt(bug, scratch)


def test_a_reason_skips_the_hunt(bug, scratch, capsys):
    row = hunt(bug, scratch)
    simulated.tell(bug, row, False)
    assert f"left out\n           {bug.simulation}" in capsys.readouterr().out
    assert not simulated.is_enough(row), "a later run may have no reason"
