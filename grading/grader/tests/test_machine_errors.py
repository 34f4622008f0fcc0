"""Tests that a failure of the machine is reported as such, and blames no one else."""
import errno
import fcntl
import os
import tempfile
import zoneinfo
from unittest import mock

import pytest

from grading.formats import datetimes
from grading.gradebook.records import grading_dir
from grading.grader.intake import intake, lab_releases
from grading.grader.judging import conditions, symbol_check, trees
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.grader.tests import archive_builders
from grading.grader.tests.builders import ONE, error_of
from grading.support import compiler, disk_space, findings, record, storage, suites


def failing(number: int):
    def call(*_, **__):
        raise OSError(number, os.strerror(number))

    return call


@pytest.mark.parametrize("number", [errno.ENOLCK, errno.ENOSYS])
def test_a_file_system_without_locks_is_named(out, monkeypatch, number):
    monkeypatch.setattr(fcntl, "flock", failing(number))
    for take in (
        lambda: grading_dir.lock_for_grading(out),
        record.waiting_lock(f"{out}/lock").__enter__,
    ):
        with pytest.raises(OSError) as caught:
            take()
        assert disk_space.in_words(caught.value).startswith(
            f"{out}/lock: cannot be locked ({os.strerror(number)}): use a file system"
        )


@pytest.mark.parametrize("number", [errno.EIO, errno.ESTALE])
def test_a_failing_disk_is_not_a_damaged_archive(place, lab, monkeypatch, number):
    archive_builders.write(place, {"a.zip": ONE})
    monkeypatch.setattr(os, "pread", failing(number))
    with pytest.raises(OSError, match=os.strerror(number)):
        intake.Submission("a", f"{place}/a.zip", lab)


@pytest.mark.parametrize("status", [1, None])
def test_unread_object_files_are_not_called_clean(place, status):
    box = mock.Mock(**{"run.return_value": status})
    assert symbol_check.direct_calls(place, place, ["a.o"], box) == [
        symbol_check.UNREAD
    ]
    assert trees.inspect_step(box, place, ["inspect"]).finding != "passed"


def test_a_full_quota_is_a_full_disk(place, monkeypatch):
    disk_space.expect(place)
    monkeypatch.setattr(tempfile, "TemporaryFile", failing(errno.EDQUOT))
    assert "the disk is full" in error_of(disk_space.expect, place)


def test_a_killed_git_does_not_deny_a_release(place, monkeypatch):
    os.mkdir(f"{place}/.git")
    storage.write_whole(f"{place}/git", b"#!/bin/sh\nkill $$\n", 0o755)
    monkeypatch.setattr(lab_releases, "TOP", place)
    monkeypatch.setenv("PATH", place)
    with pytest.raises(findings.Killed, match="git was ended from outside"):
        lab_releases.commit_of("a commit")


def hide_program(name, place, monkeypatch):
    """Leaves in PATH only a directory with links to all other programs, except
    apt-get: nothing is to be installed."""
    os.symlink(compiler.path(), f"{place}/gcc")
    for program in {*os.listdir("/usr/bin")} - {name, "apt-get", "gcc"}:
        os.symlink(f"/usr/bin/{program}", f"{place}/{program}")
    monkeypatch.setenv("PATH", place)


def test_a_missing_package_is_named_before_a_build(place, lab, monkeypatch):
    hide_program("make", place, monkeypatch)
    monkeypatch.setattr(trees, "expect_packages", trees.expect_packages.__wrapped__)
    why = error_of(trees.Course, lab, f"{place}/course", 1)
    assert "Missing: make\n" in why and "with-conda" not in why
    assert not os.path.exists(f"{place}/course")


def test_a_missing_git_is_not_an_unknown_release(place, monkeypatch):
    os.mkdir(f"{place}/.git")
    monkeypatch.setattr(lab_releases, "TOP", place)
    monkeypatch.setenv("PATH", place)
    assert "git is not installed" in error_of(lab_releases.git, "rev-parse", "HEAD")


@pytest.mark.slow
def test_a_path_that_the_sandbox_hides_does_not_break_it(place, monkeypatch):
    hide_program("", place, monkeypatch)
    assert Sandbox().guards_nodes


@pytest.mark.parametrize("has_legacy", [False, True])
def test_an_older_zone_name_needs_its_package(monkeypatch, has_legacy):
    names = {"America/New_York", *(["US/Eastern"] if has_legacy else [])}
    monkeypatch.setattr(zoneinfo, "available_timezones", lambda: names)
    monkeypatch.setattr(datetimes, "zones", datetimes.zones.__wrapped__)
    why = error_of(datetimes.zone_of, "US/Atlantis")
    assert "unknown time zone" in why and ("tzdata-legacy" in why) != has_legacy


def test_the_machine_is_measured_once(out, monkeypatch):
    factors = []
    for slowness in 1, 2:
        monkeypatch.setattr(conditions, "slowness", mock.Mock(return_value=slowness))
        factors.append(conditions.time_factor(out, None, None))
    assert factors == [conditions.SHARED] * 2


def test_an_interrupted_measurement_of_the_machine_is_not_stored(out, monkeypatch):
    dies = ["sh", "-c", ': >"$2"; kill -KILL $$']
    monkeypatch.setattr(suites, "dying_with_us", lambda words: dies + words)
    os.makedirs(out, exist_ok=True)
    test = mock.Mock(program="a_test", title="a test", repetitions=1)
    with pytest.raises(findings.Killed):
        conditions.time_factor(out, mock.Mock(reference=out), test)
    assert not os.path.exists(f"{out}/machine")
