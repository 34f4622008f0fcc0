"""Tests the grader's advice about the sandbox by following it (containers.py)."""
import copy
import os
import re
import shutil
import signal
import tempfile
from pathlib import Path

import pytest

from grading.commands import doctor
from grading.grader.sandbox import bubblewrap, host_settings
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.grader.tests.containers import (
    ALL_IDS,
    APPARMOR,
    BWRAP_PROFILE,
    DOCKER_DEFAULT,
    PODMAN_DEFAULT,
    USERNS_CLONE,
    Machine,
)

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(
        os.geteuid() != 0
        or not host_settings.all_exist(range(ALL_IDS))
        or bool(host_settings.found()),
        reason="imitating a container needs root, outside of containers",
    ),
]

ANN = 1000
DOCKER = {"engine": "docker", "capabilities": DOCKER_DEFAULT}
PODMAN = {"engine": "podman", "capabilities": PODMAN_DEFAULT, "ids": 65536}
CONFINED = {"masked": True, "seccomp": True, "profile": "docker-default (enforce)"}
UBUNTU_26 = {"settings": {APPARMOR: "1"}, "confines_bwrap": True}

# The level at first, and after following the advice each time.
MACHINES = {
    "Docker": (Machine(**DOCKER, **CONFINED), "none node user"),
    "Docker, not root": (Machine(**DOCKER, **CONFINED, user=ANN), "none node"),
    "Docker's capabilities": (Machine(**DOCKER), "node user"),
    "no capabilities": (Machine("docker", capabilities=frozenset()), "none node user"),
    "a masked /proc": (Machine(**DOCKER, masked=True), "none node"),
    "a seccomp filter": (Machine("docker", seccomp=True), "none user"),
    "a profile": (Machine("docker", profile="docker-default (enforce)"), "none user"),
    "Docker with few ids": (Machine("docker", ids=65536), "node user"),
    "rootless Podman": (Machine(**PODMAN, masked=True), "none node user"),
    "one id": (Machine("podman", ids=1), "none node user"),
    "not root": (Machine(user=ANN), "node user"),
    "Ubuntu": (Machine(user=ANN, settings={APPARMOR: "1"}), "none node"),
    "Ubuntu 26.04": (Machine(**UBUNTU_26, user=ANN), "run node"),
    "root on Ubuntu 26.04": (Machine(**UBUNTU_26), "none user"),
    "Docker on Ubuntu": (Machine(**DOCKER, settings={APPARMOR: "1"}), "none node"),
    "Debian's switch": (Machine(user=ANN, settings={USERNS_CLONE: "0"}), "none node"),
    "root without user namespaces": (
        Machine(settings={"user.max_user_namespaces": "0"}),
        "run user",
    ),
    **{
        f"no {kind} namespaces": (
            Machine(user=ANN, settings={f"user.max_{kind}_namespaces": "0"}),
            "none node",
        )
        for kind in ("user", "mnt", "pid", "net", "ipc", "uts")
    },
}


def level_in(text: str) -> str:
    match = re.search(r"^level: (\w+)", text, re.MULTILINE)
    return match[1] if match else "none"


@pytest.mark.parametrize("name", MACHINES)
def test_following_the_advice_gives_a_better_sandbox(name, monkeypatch):
    monkeypatch.setattr(doctor, "GUARDS", ())
    machine, levels = copy.deepcopy(MACHINES[name])
    text = ""
    for level in levels.split():
        machine.follow(text)
        text = machine.output_of(doctor.try_guards)
        assert level_in(text) == level, text
        assert ("falls back" in text) == (level == "node" and machine.user == 0)


def test_the_apparmor_advice_names_the_bubblewrap_in_use(place, monkeypatch):
    monkeypatch.setattr(doctor, "GUARDS", ())
    os.chmod(os.path.dirname(place), 0o755)
    shutil.copy(shutil.which("bwrap"), place)
    monkeypatch.setenv("PATH", f"{place}:{os.environ['PATH']}")
    machine = Machine(user=ANN, settings={APPARMOR: "1"})
    machine.follow(machine.output_of(doctor.try_guards))
    assert machine.exempt == f"{place}/bwrap"


@pytest.mark.parametrize("user", [0, ANN])
def test_bubblewraps_profile_is_disabled_and_no_other_protection(user, monkeypatch):
    monkeypatch.setattr(doctor, "GUARDS", ())
    machine = Machine(**copy.deepcopy(UBUNTU_26), user=user)
    text = machine.output_of(doctor.try_guards)
    machine.follow(text)
    assert machine.disabled == BWRAP_PROFILE and machine.settings[APPARMOR] == "1"
    assert text.count(host_settings.UNTRIED) == 1


def test_no_option_is_advised_that_the_container_has():
    text = Machine(**DOCKER, masked=True).output_of(doctor.try_guards)
    assert "systempaths" in text and "seccomp" not in text and "cap-add" not in text


def test_an_unknown_cause_gets_no_remedy(place, monkeypatch):
    Path(place, "bwrap").write_text("#!/bin/sh\necho 'out of order' >&2; exit 1\n")
    Path(place, "bwrap").chmod(0o755)
    monkeypatch.setenv("PATH", f"{place}:{os.environ['PATH']}")
    text = Machine().output_of(doctor.try_guards)
    assert "out of order" in text and host_settings.UNKNOWN in text


def test_every_guard_of_an_ordinary_user_holds_when_root_falls_back():
    text = Machine(**DOCKER, ids=65536).output_of(doctor.try_guards)
    assert re.findall(r"  (\w.*?) +NO", text) == ["each node has a user"], text


# Prints the user, and whatever root's user id would allow it.
AS_WHOM = """
id -u; id -G
test -r secret && echo reads a file that only root may read
test -w /proc/sys/kernel/core_pattern && echo may change the kernel
grep SigIgn /proc/self/status
"""
AS_A_NODE = ("unshare", "--mount", "--pid", "--fork", "--mount-proc")
AS_A_NODE += ("setpriv", "--inh-caps=-all", "--ambient-caps=-all")


@pytest.mark.parametrize("kind", ["test", "node"])
def test_nothing_runs_as_root_when_root_falls_back(place, kind):
    """The tree is in a directory that only root may enter."""
    Path(place, "secret").touch(0o640)
    Path(place, "ctypes.py").write_text("print('the grader runs our code')")

    def probe():
        words, programs = ["sh", "-c", AS_WHOM], None
        if kind == "node":
            words, programs = [*AS_A_NODE, *words], place
        with tempfile.TemporaryFile() as log:
            Sandbox().run(place, words, log, 20, programs=programs)
            log.seek(0)
            print(log.read().decode())

    *ids, _, ignored = Machine(**DOCKER).output_of(probe).split()
    assert ids == [str(bubblewrap.NOBODY)] * 2
    for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores them
        assert not int(ignored, 16) & 1 << number - 1, number
