"""Tests lab 0's commands with a test's setting left in the shell."""
import subprocess
import time
from pathlib import Path

import pytest

from grading.support import suites

pytestmark = pytest.mark.slow
LAB0 = f"{suites.OUT}/bin/lab0"


def test_lab_seed_does_not_repeat_request_numbers(scratch):
    subprocess.run(["make", "-s", LAB0], env=suites.environment(), check=True)
    seeded = suites.environment(LAB_SEED="7")

    def run(command, *words):
        line = [LAB0, command, "--cluster", scratch, *words]
        return subprocess.check_output(line, env=seeded, text=True)

    with subprocess.Popen([LAB0, "server", "--cluster", scratch, "--name=s1"]) as s1:
        try:
            while not Path(scratch, "sock/s1/s").exists():
                assert s1.poll() is None
                time.sleep(0.01)
            run("say", "--name=me", "one")
            run("say", "--name=me", "two")
            assert "different      2\n" in run("status")
        finally:
            s1.kill()
