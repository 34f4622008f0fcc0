"""Tests grading/slurm with stand-ins for sbatch, scancel and grading/grade."""
import os
import pty
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from handout.labs import TOP

# Each stand-in logs its call, and runs the test's hooks, which are shell commands:
# before-N and after-N, around the line with job N's number; dry-run; scancel.
HOOK = 'hook() { [ ! -e "hooks/$1" ] || . "./hooks/$1"; }\n'
PROGRAMS = {
    "sbatch": """
job=11
for word; do
    case $word in
    --wait) job=12 ;;
    --output=*) log=${word#*=} ;;
    esac
done
echo "sbatch $*" >>calls
hook before-$job
echo "$job$CLUSTER"
hook after-$job
[ $job = 11 ] || { echo "zoe  30  (1 blank)" >"$log" && exit 1; }
""",
    "scancel": 'echo "scancel $*" >>calls; hook scancel',
    "grade": 'echo "grade $*" >>calls; hook dry-run',
}
REACHED = "echo $$ >pid; mv pid reached; "
PAUSE = REACHED + "until [ -e go ]; do sleep 0.02; done"
HANG = REACHED + "exec sleep 100"
BANNER = r"printf '%s\n' '' ----- 'Cluster 3' 'quota: 12;ok' '2 jobs left'"
BOTH = ["scancel --quiet 12", "scancel --quiet 11"]
RESUME = "interrupted; run the same command to resume"


class Cluster:
    """Works in the current directory."""

    def __init__(self):
        self.process = None
        os.mkdir("hooks")
        os.mkdir("bin")
        shutil.copy(f"{TOP}/grading/slurm", "bin")
        for name in "sleep", "mv":
            os.symlink(shutil.which(name), f"bin/{name}")
        for name, text in PROGRAMS.items():
            Path("bin", name).write_text(f"#!/bin/sh\n{HOOK}{text}")
            Path("bin", name).chmod(0o755)
        Path("calls").touch()

    def start(self, hooks, *words, cluster="", output=None, on_hangup=signal.SIG_DFL):
        def set_signals():
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            signal.signal(signal.SIGHUP, on_hangup)

        for name, command in hooks.items():
            Path("hooks", name).write_text(command)
        with open("said", "wb") as said:
            self.process = subprocess.Popen(
                [sys.executable, "bin/slurm", "2", "class.zip", "--out", "out", *words],
                # No real sbatch or scancel is in reach.
                env={"PATH": "bin", "PYTHONPATH": TOP, "CLUSTER": cluster},
                stdout=output or said,
                stderr=subprocess.STDOUT,
                start_new_session=True,
                preexec_fn=set_signals,
            )

    def paused(self):
        """Waits until a hook pauses or hangs; returns its process id."""
        deadline = time.monotonic() + 60
        while not os.path.exists("reached"):
            assert self.process.poll() is None, self.said
            assert time.monotonic() < deadline
            time.sleep(0.02)
        return int(Path("reached").read_text())

    def send(self, number):
        """Signals the whole process group, as a terminal does."""
        self.paused()
        os.killpg(self.process.pid, number)
        Path("go").touch()

    def status(self):
        status = self.process.wait(60)
        assert "Traceback" not in self.said
        return status

    @property
    def said(self):
        return Path("said").read_text()

    def calls(self, program):
        calls = Path("calls").read_text().splitlines()
        return [call for call in calls if call.startswith(program)]


@pytest.fixture
def cluster(scratch, monkeypatch):
    monkeypatch.chdir(scratch)
    cluster = Cluster()
    yield cluster
    Path("go").touch()
    cluster.process.terminate()
    cluster.process.wait()


def is_running(pid):
    return os.path.exists(f"/proc/{pid}")


# --- what sbatch prints ------------------------------------------------------


@pytest.mark.parametrize("where", ["nowhere", "before", "after"])
def test_the_merge_waits_for_the_batches_despite_a_banner(cluster, where):
    cluster.start({f"{where}-11": BANNER, f"{where}-12": BANNER})
    assert cluster.status() == 1 and "zoe  30" in cluster.said
    assert " --dependency=afterany:11 --wait " in cluster.calls("sbatch")[1]
    assert not cluster.calls("scancel")


def test_a_number_in_a_banner_is_never_taken_for_a_job(cluster):
    cluster.start({"after-11": "echo 2026"})
    assert cluster.status() == 2 and "exactly one job number" in cluster.said
    assert len(cluster.calls("sbatch")) == 1 and not cluster.calls("scancel")


def test_rejected_batches_show_the_sites_reason(cluster):
    cluster.start({"before-11": "echo no allocation; exit 1"})
    assert cluster.status() == 2
    assert cluster.said == "no allocation\nslurm: sbatch rejected the job\n"


def test_a_rejected_merge_cancels_the_batches(cluster):
    cluster.start({"before-12": f"{BANNER}; exit 1"})
    assert cluster.status() == 2 and "cancelled job 11" in cluster.said
    assert cluster.calls("scancel") == ["scancel --quiet 11"]


def test_a_missing_sbatch_is_named(cluster):
    os.remove("bin/sbatch")
    cluster.start({})
    assert cluster.status() == 2 and "sbatch is not in PATH" in cluster.said


def test_all_commands_go_to_the_cluster_of_the_batches(cluster):
    cluster.start({"after-12": HANG}, "--", "--clusters=a,b", cluster=";b")
    cluster.send(signal.SIGINT)
    assert cluster.status() == 130
    assert " --clusters=a,b --clusters=b --wrap " in cluster.calls("sbatch")[1]
    assert cluster.calls("scancel")[0] == "scancel --quiet --clusters=b 12"


# --- signals -----------------------------------------------------------------


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
@pytest.mark.parametrize(
    "hooks, cancelled",
    [
        ({"before-11": PAUSE}, BOTH[1:]),
        ({"after-11": PAUSE}, BOTH[1:]),
        ({"before-12": PAUSE, "after-12": "exec sleep 100"}, BOTH),
        ({"after-12": HANG}, BOTH),
    ],
)
def test_a_signal_cancels_each_submitted_job(cluster, number, hooks, cancelled):
    cluster.start(hooks)
    cluster.send(number)
    assert cluster.status() == 128 + number
    assert cluster.calls("scancel") == cancelled
    assert len(cluster.calls("sbatch")) == len(cancelled)
    assert cluster.said.endswith(f"cancelled job 11\n{RESUME}\n")
    assert not is_running(cluster.paused())


def test_the_download_is_recorded_before_a_job_is_submitted(cluster):
    cluster.start({"before-11": "exit 1"})
    assert cluster.status() == 2
    assert cluster.calls("grade")[-1] == "grade 2 class.zip --out out --skip all"


def test_a_signal_ends_the_dry_run(cluster):
    cluster.start({"dry-run": HANG})
    grade = cluster.paused()
    cluster.process.terminate()
    assert cluster.status() == 143
    assert not cluster.calls("sbatch") and not is_running(grade)


def test_a_second_signal_does_not_stop_the_cancelling(cluster):
    cluster.start({"after-12": "kill -INT $PPID; exec sleep 100", "scancel": PAUSE})
    cluster.send(signal.SIGINT)
    assert cluster.status() == 130 and cluster.calls("scancel") == BOTH
    assert "may still run" not in cluster.said


@pytest.mark.parametrize("is_missing", [False, True])
def test_a_job_that_cannot_be_cancelled_is_named(cluster, is_missing):
    if is_missing:
        os.remove("bin/scancel")
    cluster.start({"after-12": HANG, "scancel": "exit 1"})
    cluster.send(signal.SIGINT)
    assert cluster.status() == 130 and "cancelled" not in cluster.said
    assert all(f"try `{command}`" in cluster.said for command in BOTH)


@pytest.mark.slow
def test_a_signal_ends_an_sbatch_that_does_not_answer(cluster):
    cluster.start({"before-12": HANG})
    cluster.send(signal.SIGINT)
    assert cluster.status() == 130 and "sbatch does not answer" in cluster.said
    assert cluster.calls("scancel") == BOTH[1:] and not is_running(cluster.paused())


def test_a_killed_sbatch_is_not_a_finished_job(cluster):
    cluster.start({"after-12": "kill -KILL $$"})
    assert cluster.status() == 2 and "job 12 goes on" in cluster.said


@pytest.mark.parametrize(
    "hooks",
    [{"before-11": PAUSE, "after-12": "exec sleep 100"}, {"after-12": HANG}],
)
def test_both_jobs_outlive_the_terminal(cluster, hooks):
    window, terminal = pty.openpty()
    cluster.start(hooks, output=terminal)
    os.close(terminal)
    cluster.paused()
    os.close(window)  # from now on, printing fails
    cluster.send(signal.SIGHUP)
    assert cluster.status() == 129
    assert len(cluster.calls("sbatch")) == 2 and not cluster.calls("scancel")


def test_a_hangup_cancels_nothing_even_if_sbatch_fails(cluster):
    cluster.start({"before-12": f"{PAUSE}; exit 1"})
    cluster.send(signal.SIGHUP)
    assert cluster.status() == 129 and not cluster.calls("scancel")


def test_the_place_of_the_result_is_shown_before_the_wait(cluster):
    cluster.start({"after-12": HANG})
    cluster.paused()
    assert os.path.abspath("out/slurm/merge.log") in cluster.said


def test_nohup_keeps_it_waiting(cluster):
    cluster.start({"after-12": PAUSE}, on_hangup=signal.SIG_IGN)
    cluster.send(signal.SIGHUP)
    assert cluster.status() == 1 and "zoe  30" in cluster.said
