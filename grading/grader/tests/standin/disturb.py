"""Disturbs gradings at random, and checks that each exported grade is the
undisturbed one or is withheld, and that resuming reaches the undisturbed one.

    disturb.py SETTING.json FIRST COUNT

It prints a line for each seed that fails. It runs in a mount namespace of its own,
for a disk that it can fill. Importing the grader once and forking it for each command
saves most of the time.
"""
import contextlib
import csv
import importlib
import json
import os
import random
import runpy
import shutil
import signal
import subprocess
import sys
import time
import traceback
import uuid
from pathlib import Path
from typing import NamedTuple

GRADE = str(Path(__file__).parents[3] / "grade")
STUDENTS = {"ann": "Ames", "bob": "Birch", "cy": "Cole"}
ROSTER = "Student,ID,SIS User ID,SIS Login ID,Section,Lab 1 (7)\n"
SIGNALS = signal.SIGTERM, signal.SIGKILL, signal.SIGINT, signal.SIGHUP
BATCHES = 2
ROOM = 4 << 30  # bytes of the disk while it is not full
LOOK_S = 0.002
# Signals and full disks stop most merges, and so hide what a missing batch does to
# one. So each fifth seed has only missing batches.
ONLY_BATCHES_EVERY = 5


class Setting(NamedTuple):
    course: str  # the directory of the package handout
    submissions: str  # has a directory for each kind
    options: list[str]
    most: float  # points
    may_rebuild: bool  # the course's own trees are quick to build


def descendants(pid):
    found = []
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            children = Path(f"/proc/{pid}/task/{thread}/children").read_text()
            for child in map(int, children.split()):
                found += [child, *descendants(child)]
    return found


def send(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Disk:
    def __init__(self, path):
        self.path = path
        subprocess.run(["mount", "-t", "tmpfs", "disturbed", path], check=True)
        self.free()

    def resize(self, size):
        command = ["mount", "-o", f"remount,size={size}", self.path]
        return subprocess.run(command, stderr=subprocess.DEVNULL).returncode == 0

    def fill(self):
        while not self.resize(max(1, shutil.disk_usage(self.path).used)):
            continue  # ends: when no file has grown meanwhile

    def free(self):
        assert self.resize(ROOM)


class Disturbance:
    """Strikes when the grader has started so many processes."""

    def __init__(self, dice, processes):
        self.kind = dice.choice(["one", "one", "one", "children", "all", "disk"])
        self.due = dice.randrange(processes)
        self.signal = dice.choice(SIGNALS)
        self.delay_s = dice.choice([0, 0.02, 0.3])
        self.lasts = dice.random() < 0.3

    def __str__(self):
        return f"{self.kind} {self.signal.name} at process {self.due}"

    def strike(self, grader, newest, disk):
        if self.kind == "disk":
            disk.fill()
            time.sleep(self.delay_s)
            if not self.lasts:
                disk.free()
        elif self.kind == "one":
            send([newest], self.signal)
        else:  # like scancel, which does not begin with the grader
            send(descendants(grader), self.signal)
        if self.kind == "all":
            time.sleep(self.delay_s)
            send([grader], self.signal)


class Grader:
    def __init__(self, setting, disk):
        self.setting, self.disk = setting, disk
        self.log = Path(disk.path).with_name("log")
        importlib.import_module("handout.labs")  # before this tree's
        self.main = runpy.run_path(GRADE)["main"]
        importlib.import_module("grading.commands.dispatch")  # once, for all forks
        self.processes = 0  # that the last command was seen to start

    def start(self, words):
        pid = os.fork()
        if pid != 0:
            return pid
        try:
            log = os.open(self.log, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
            os.dup2(log, 1)
            os.dup2(log, 2)
            print("$ grade", *words, flush=True)
            sys.argv = ["grade", *words]
            leftovers = sys.modules["grading.grader.sandbox.leftovers"]
            leftovers.OUR_RUNS = uuid.uuid4().hex  # as in a new process
            status = self.main()
            leftovers.end_marked(leftovers.OUR_RUNS)
            sys.stdout.flush()
            os._exit(status)
        except BaseException:
            traceback.print_exc()
            os._exit(3)

    def run(self, words, disturbances=(), counts=False):
        """Returns the exit status."""
        pid, seen, due = self.start(words), {}, list(disturbances)
        while not (ended := os.waitpid(pid, os.WNOHANG if due or counts else 0))[0]:
            seen |= dict.fromkeys(descendants(pid))
            for disturbance in [one for one in due if one.due < len(seen)]:
                due.remove(disturbance)
                disturbance.strike(pid, list(seen)[disturbance.due], self.disk)
            time.sleep(LOOK_S)
        self.processes = len(seen)
        if disturbances:
            self.disk.free()
        return os.waitstatus_to_exitcode(ended[1])


class Term:
    """A class, its downloads and its grading directory."""

    def __init__(self, grader, students):
        self.grader, self.setting = grader, grader.setting
        self.place = Path(grader.disk.path, "term")
        self.out, self.roster = f"{self.place}/out", f"{self.place}/roster.csv"
        shutil.rmtree(self.place, ignore_errors=True)
        Path(self.out).mkdir(parents=True)
        Path(self.out, "key").write_text("the same seeds in each grading")
        rows = [f"    Points Possible,,,,,{self.setting.most:g}\n"]
        rows += [
            f'"{family}, {login}",{number},s{number},{login},A,\n'
            for number, (login, family) in enumerate(students.items(), 101)
        ]
        Path(self.roster).write_text(ROSTER + "".join(rows))
        self.downloads = 0

    def download(self, kinds):
        """Returns the command that grades it. kinds: by student."""
        self.downloads += 1
        path = f"{self.place}/download-{self.downloads}"
        for login, kind in kinds.items():
            shutil.copytree(f"{self.setting.submissions}/{kind}", f"{path}/{login}")
        return ["1", path, "--out", self.out, *self.setting.options]

    def exported(self):
        """Returns the points by student, without those that are withheld."""
        export = Path(self.out, "export/canvas.csv")
        export.unlink(missing_ok=True)
        words = ["export", "1", "canvas", "--roster", self.roster, "--out", self.out]
        self.grader.run([*words, "--answer=not-imported"])
        if not export.exists():
            return {}
        rows = csv.DictReader(export.read_text("utf-8-sig").splitlines())
        cells = {row["SIS Login ID"]: row["Lab 1 (7)"] for row in rows}
        return {login: float(cell) for login, cell in cells.items() if login and cell}


class Truth(NamedTuple):
    points: dict[str, float]  # by kind of submission
    processes: int  # that grading one submission starts


def undisturbed(grader):
    kinds = sorted(os.listdir(grader.setting.submissions))
    for _ in range(2):  # the first time, the course's own trees are built too
        term = Term(grader, {kind: kind for kind in kinds})
        grader.run(term.download({kind: kind for kind in kinds}), counts=True)
    processes, points = grader.processes, term.exported()
    assert sorted(points) == kinds, f"{points}\n{grader.log.read_text()}"
    return Truth(points, processes // len(kinds))


class Trial:
    def __init__(self, grader, truth, seed):
        self.grader, self.truth, self.dice = grader, truth, random.Random(seed)
        self.term = Term(grader, STUDENTS)
        self.has_strikes = seed % ONLY_BATCHES_EVERY != 0
        self.story = []
        # By student: the points that an export may have.
        self.allowed = {login: set() for login in STUDENTS}

    def commands(self, grade, in_batches):
        if not in_batches:
            return [grade]
        batches = [[*grade, "--batch", f"{k + 1}/{BATCHES}"] for k in range(BATCHES)]
        return [*batches, ["merge", "1", "--out", self.term.out]]

    def disturb(self, commands):
        """Returns whether a grader has surely seen the download."""
        has_seen = False
        students = len(STUDENTS) if len(commands) == 1 else len(STUDENTS) / BATCHES
        for words in commands:
            if "--batch" in words and self.dice.random() < 0.25:
                self.story.append(f"batch {words[-1]} never starts")
                continue
            processes = 3 if words[0] == "merge" else students * self.truth.processes
            count = self.dice.choice([0, 1, 1, 1, 2]) if self.has_strikes else 0
            some = [Disturbance(self.dice, int(processes)) for _ in range(count)]
            status = self.grader.run(words, some)
            self.story.append(f"{words[-1]}: {', '.join(map(str, some))}: {status}")
            assert status != 3, "the grader has crashed"
            has_seen |= words[0] != "merge" and status in (0, 1)
        return has_seen

    def play_download(self, kinds, in_batches, resumes):
        true = {login: self.truth.points[kind] for login, kind in kinds.items()}
        commands = self.commands(self.term.download(kinds), in_batches)
        self.story.append(f"download {kinds}")
        if self.disturb(commands):
            self.allowed = {login: set() for login in STUDENTS}
        for login, points in true.items():
            self.allowed[login].add(points)
        for login, points in self.term.exported().items():
            assert points in self.allowed[login], f"{login} has {points}, of {true}"
        if not resumes:
            return
        self.story.append("resumed")
        statuses = [self.grader.run(words) for words in commands]
        exported = self.term.exported()
        assert exported == true, f"after resuming: {exported}, not {true}"
        assert not any(statuses), f"resuming ends with {statuses}"
        self.allowed = {login: {points} for login, points in true.items()}

    def play(self):
        dice, pool = self.dice, sorted(self.truth.points)
        if self.grader.setting.may_rebuild and dice.random() < 0.1:
            shutil.rmtree(f"{self.grader.setting.course}/build")
        kinds = {login: dice.choice(pool) for login in STUDENTS}
        in_batches = dice.random() < 0.5 or not self.has_strikes
        has_second = dice.random() < 0.5
        self.play_download(kinds, in_batches, not has_second or dice.random() < 0.7)
        if has_second:
            login = dice.choice(list(STUDENTS))
            other = dice.choice([kind for kind in pool if kind != kinds[login]])
            self.play_download(kinds | {login: other}, in_batches, resumes=True)


def main():
    path, first, count = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    setting = Setting(**json.loads(Path(path).read_text()))
    place = Path(path).with_name(f"seeds-{first}")
    (place / "disk").mkdir(parents=True)
    disk = Disk(str(place / "disk"))
    os.environ["TMPDIR"] = disk.path
    grader = Grader(setting, disk)
    truth, failed = undisturbed(grader), 0
    for seed in range(first, first + count):
        grader.log.unlink()
        trial = Trial(grader, truth, seed)
        try:
            trial.play()
        except AssertionError as error:
            failed += 1
            shutil.copy(grader.log, place / f"seed-{seed}.log")
            print(f"seed {seed}: {error}", *trial.story, sep="\n    ", flush=True)
    print(f"{count} seeds, {failed} failed; logs are in {place}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
