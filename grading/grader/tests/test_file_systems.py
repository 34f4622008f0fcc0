"""Tests grading on a cluster's file system.

It may refuse hard links (AFS), keep locks local to each machine (BeeGFS, by
default), and count whole seconds. Its machines have their own clocks and process ids.
"""
import errno
import fcntl
import os
import subprocess
import threading
import time
import types
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from grading.commands import merge
from grading.grader.judging import conditions
from grading.support import workbench

BATCHES = 8
MAKEFILE = b"""
build/program: build/a.o build/b.o
\tcat $^ >$@
build/%.o: %.c
\tmkdir -p build && cp $< $@
"""


@pytest.fixture(autouse=True)
def cluster(monkeypatch):
    """No hard link can be made, and no lock keeps anyone out."""

    def link(*_, **__):
        raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))

    monkeypatch.setattr(os, "link", link)
    monkeypatch.setattr(fcntl, "flock", lambda file, how: None)


def be_on(monkeypatch, machine):
    monkeypatch.setattr(os, "uname", lambda: types.SimpleNamespace(nodename=machine))


def keys_in(*places):
    return {Path(place, "key").read_bytes() for place in places}


# --- the key -----------------------------------------------------------------


def test_batches_that_start_at_once_agree_on_a_key(out, monkeypatch):
    """They are threads, so they also have the same process id."""
    together = threading.Barrier(BATCHES, timeout=60)
    fsync = os.fsync

    def fsync_together(descriptor):
        fsync(descriptor)
        together.wait()  # each has a draft, and none has renamed it

    monkeypatch.setattr(os, "fsync", fsync_together)
    with ThreadPoolExecutor(BATCHES) as pool:
        numbers = range(1, BATCHES + 1)
        places = list(
            pool.map(lambda k: merge.create_batch_dir(out, k, BATCHES), numbers)
        )
    assert len(keys_in(out, *places)) == 1
    assert not list(Path(out).rglob("*.tmp"))
    assert {path.stat().st_mode & 0o077 for path in Path(out).rglob("key")} == {0}


def test_the_key_of_a_batch_that_was_killed_holds(out):
    os.mkdir(out)
    conditions.first_key(out, b"k" * 32)
    assert keys_in(merge.create_batch_dir(out, 2, 2), out) == {b"k" * 32}


def test_batches_share_the_key_that_they_are_given(out):
    workbench.lay({"given": b"k" * 32}, out)
    places = [merge.create_batch_dir(out, k, 2, f"{out}/given") for k in (1, 2)]
    assert keys_in(out, *places) == {b"k" * 32}


@pytest.mark.parametrize("path", ["key", "part-1-of-2/key"])
def test_an_existing_key_is_kept(out, path):
    workbench.lay({path: b"k" * 32}, out)
    places = [merge.create_batch_dir(out, k, 2) for k in (1, 2)]
    assert keys_in(out, *places) == {b"k" * 32}


# --- the course's trees --------------------------------------------------------


def test_two_machines_build_the_same_tree_at_once(out, monkeypatch):
    def make_fast(tree):
        workbench.lay({"a": b"fast", "b": b"fast"}, tree)

    def make_slowly(tree):
        workbench.lay({"a": b"slow"}, tree)
        be_on(monkeypatch, "node2")
        workbench.kept(out, "lab1-x", make_fast)
        assert Path(tree, "a").exists(), "the other machine has removed it"
        workbench.lay({"b": b"slow"}, tree)

    be_on(monkeypatch, "node1")
    top = workbench.kept(out, "lab1-x", make_slowly)
    assert [Path(top, name).read_text() for name in "ab"] == ["fast", "fast"]
    assert sorted(os.listdir(out)) == ["lab1-x", "lock"]


@pytest.mark.parametrize("machine, age_s", [("node1", 0), ("node2", workbench.KEPT_S)])
def test_a_half_built_tree_is_removed_if_it_is_ours_or_old(
    out, monkeypatch, machine, age_s
):
    drafts = []
    be_on(monkeypatch, machine)
    workbench.kept(out, "lab1-x", drafts.append)
    os.mkdir(drafts[0])  # as if that build had been killed
    os.utime(drafts[0], (time.time() - age_s - 1,) * 2)
    be_on(monkeypatch, "node1")
    workbench.kept(out, "lab2-x", lambda tree: None)
    assert not os.path.exists(drafts[0])


@pytest.mark.parametrize("ahead_s", [1, 600])
def test_a_submission_is_compiled_whatever_the_clocks_say(out, ahead_s):
    def make():
        run = subprocess.run(["make"], cwd=out, capture_output=True, check=True)
        return run.stdout.decode()

    workbench.lay({"Makefile": MAKEFILE, "a.c": b"stub ", "b.c": b"given"}, out)
    make()
    built = int(time.time()) + ahead_s
    for path in Path(out).rglob("*"):
        os.utime(path, (built, built))
    workbench.lay({"a.c": b"solved "}, out)
    assert "b.c" not in make()
    assert Path(out, "build/program").read_text() == "solved given"
