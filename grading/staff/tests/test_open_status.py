"""Tests that `status` shows no count that an open assignment's server has not set."""
import re
import subprocess

import pytest

from grading.staff.tests.clusters_by_hand import WAIT_S
from grading.support import suites

pytestmark = pytest.mark.slow

# The servers, the options of clients, and a line that shows a server's status.
CLUSTERS = {
    2: (["viewd", "pbd --name s1"], "", "^s1 .*primary"),
    3: (["kvd --name s1 --peers s1"], "--peers s1", "^s1 .*keys"),
    4: (
        ["masterd --name m1 --masters m1"]
        + ["shardkvd --name a1 --peers a1 --gid 1 --masters m1"],
        "--masters m1",
        "^a1 .*serves",
    ),
}


@pytest.mark.parametrize("lab", CLUSTERS)
def test_status_omits_counts_that_were_never_set(lab, scratch):
    servers, options, line = CLUSTERS[lab]
    program = f"{suites.OUT}/open/bin/lab{lab}"
    make = ["make", "-s", f"LAB={lab}-open", program]
    subprocess.run(make, env=suites.environment(), check=True)
    script = [f"{program} {server} --cluster {scratch} >&2 &" for server in servers]
    client = f"--cluster {scratch} {options}"
    if lab == 4:
        script.append(f"{program} admin {client} join 1=a1 >&2")
    script.append(f"{program} kv {client} put k v && {program} status {client}")
    script.append("kill $(jobs -p); wait")
    shown = subprocess.check_output(
        suites.dying_with_us(["timeout", str(WAIT_S), "bash", "-c", "\n".join(script)]),
        text=True,
    )
    assert re.search(line, shown, re.MULTILINE), shown
    assert not re.search(r"\b0 (keys|sessions|batches|slots|are no-ops)", shown), shown
