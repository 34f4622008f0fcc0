"""Works through lab 0 as a student does: in its handout, on a terminal.

All steps come from the assignment. A `diff` block is an edit, which lasts until the
next edit or heading. In an indented block, a line that begins with a prompt is typed.
The lines below it must appear in its output, in their order; "..." stands for any text.
"""
import contextlib
import os
import pty
import re
import select
import subprocess
import time
from dataclasses import dataclass, field, replace
from itertools import takewhile
from pathlib import Path
from typing import Iterator

import pytest

from grading.staff.tests.builders import run, visible_lines
from grading.support import suites, workbench
from handout.labs import TOP

PIECE = re.compile(
    r"(?m)^```diff\n--- (?P<path>.*)\n(?P<diff>(?:[-+ @].*\n)+)```"
    r"|^    (?:\$|\(gdb\)) (?P<typed>.*)"
    r"|^    (?P<shown>.+)"
    r"|^#|^```"
)
SHELL_PROMPT = "student$ "
QUESTION = "Quit anyway? (y or n) "
PROMPTS = (SHELL_PROMPT.encode(), b"(gdb) ", QUESTION.encode())
BUILDS_AGAIN = "make coverage"
LIMIT_S = 900  # for a command, which may build everything
JOB_LIMIT_S = 60
LOOK_S = 0.02
IDLE_LOOKS = 3  # one look may miss work that passes between threads


@dataclass
class Command:
    typed: str
    shown: list[str] = field(default_factory=list)


def without(sign: str, hunk: str) -> str:
    lines = hunk.splitlines(keepends=True)
    return "".join(line[1:] for line in lines if line[0] != sign)


@dataclass
class Edit:
    path: str
    diff: str

    def apply(self, source: str) -> str:
        for hunk in self.diff.split("@@\n"):
            assert source.count(without("+", hunk)) == 1, f"{self.path}:\n{hunk}"
            source = source.replace(without("+", hunk), without("-", hunk))
        return source


@dataclass
class Session:
    """Commands that are typed into one shell."""

    name: str
    edit: Edit | None
    commands: list[Command] = field(default_factory=list)


def sessions_of(text: str) -> list[Session]:
    """The first session has all commands that run without an edit."""
    sessions = [Session("unchanged", None)]
    session = sessions[0]
    for piece in PIECE.finditer(text):
        assert piece[0] != "```", "a fenced block must be a diff of one file"
        if piece["diff"]:
            edit = Edit(piece["path"], piece["diff"])
            session = Session(f"edit {len(sessions)}", edit)
            sessions.append(session)
        elif piece["typed"]:
            session.commands.append(Command(piece["typed"]))
        elif piece["shown"]:
            session.commands[-1].shown.append(piece["shown"])
        else:
            session = sessions[0]
    return sessions


SESSIONS = sessions_of(Path(TOP, "lab0-echo/assignment.md").read_text("utf-8"))


def first_missing(shown: list[str], lines: list[str]) -> str | None:
    """The widths of blanks and of rows of dots do not count."""
    rest = (" ".join(line.split()) for line in lines)
    for line in shown:
        parts = re.split(r" ?\.{3,} ?", " ".join(line.split()))
        pattern = re.compile(".*".join(map(re.escape, parts)))
        if any(parts) and not any(map(pattern.fullmatch, rest)):
            return line
    return None


def is_busy(process: str) -> bool:
    """Whether a thread of it runs, or waits for a processor or a disk."""
    try:
        threads = Path("/proc", process).glob("task/*/stat")
        return any(re.search(rb"\) [RD] ", path.read_bytes()) for path in threads)
    except OSError:  # a thread has just ended
        return True


class Shell:
    """An interactive bash on a terminal."""

    def __init__(self, directory: Path) -> None:
        self.terminal, theirs = pty.openpty()
        self.process = subprocess.Popen(
            ["setsid", "--ctty", "bash", "--norc", "--noediting"],
            cwd=directory,
            env=suites.environment(TERM="xterm", PS1=SHELL_PROMPT, HISTFILE=""),
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
        )
        os.close(theirs)
        self.read_to_prompt()
        self.type("stty columns 80 rows 100")

    def close(self) -> None:
        os.close(self.terminal)  # bash passes the hangup on to its jobs
        self.process.wait(LIMIT_S)

    def read_to_prompt(self) -> str:
        output = b""
        while not any(prompt in output for prompt in PROMPTS):
            assert select.select([self.terminal], [], [], LIMIT_S)[0], output
            output += os.read(self.terminal, 65536)
        return output.decode(errors="replace")

    def await_jobs(self) -> None:
        """A person types more slowly than a server starts, resumes or stops."""
        jobs = run("pgrep", "-P", str(self.process.pid)).stdout.split()
        deadline = time.monotonic() + JOB_LIMIT_S
        idle_looks = 0
        while jobs and idle_looks < IDLE_LOOKS:
            assert time.monotonic() < deadline, "a job keeps running"
            idle_looks = 0 if any(map(is_busy, jobs)) else idle_looks + 1
            time.sleep(LOOK_S)

    def type(self, line: str) -> list[str]:
        os.write(self.terminal, f"{line}\n".encode())
        output = self.read_to_prompt()
        if QUESTION in output:
            return self.type("y")
        self.await_jobs()
        return visible_lines(output)[1:]  # the first line is the echo


@contextlib.contextmanager
def edited(tree: Path, edit: Edit | None) -> Iterator[None]:
    if edit is None:
        yield
        return
    original = (tree / edit.path).read_text("utf-8")
    workbench.lay({edit.path: edit.apply(original).encode()}, str(tree))
    try:
        yield
    finally:
        workbench.lay({edit.path: original.encode()}, str(tree))


@pytest.fixture(scope="module")
def handout(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    tree = tmp_path_factory.mktemp("lab0")
    cut = run("handout/cut", cwd=TOP, LAB="0")
    assert cut.returncode == 0, cut.stdout + cut.stderr
    workbench.copy(f"{TOP}/build/handout/lab0", str(tree))
    yield tree
    workbench.remove(str(tree))


def cases() -> Iterator[object]:
    """A session's quick form ends before a command that builds everything again."""
    for session in SESSIONS:
        quick = list(
            takewhile(lambda c: not c.typed.startswith(BUILDS_AGAIN), session.commands)
        )
        if quick:
            yield pytest.param(replace(session, commands=quick), id=session.name)
        if quick != session.commands:
            name = f"{session.name}, whole"
            yield pytest.param(session, id=name, marks=pytest.mark.long)


def test_each_edit_fits_its_file_and_has_a_promised_result() -> None:
    assert len(SESSIONS) > 1
    for session in SESSIONS:
        assert any(command.shown for command in session.commands), session.name
        if session.edit is not None:
            session.edit.apply(Path(session.edit.path).read_text("utf-8"))


def test_promised_lines_must_be_whole_and_in_order() -> None:
    lines = ["a  b c", "other", "d"]
    assert first_missing(["...", "a ..... c", "  d"], lines) is None
    assert first_missing(["a b"], lines) == "a b"
    assert first_missing(["d", "other"], lines) == "other"


@pytest.mark.slow
@pytest.mark.parametrize("session", list(cases()))
def test_the_terminal_shows_what_the_text_promises(
    handout: Path, session: Session, scratch: str
) -> None:
    with edited(handout, session.edit), contextlib.closing(Shell(handout)) as shell:
        for command in session.commands:
            lines = shell.type(command.typed.replace("/tmp/", f"{scratch}/"))
            print(f"$ {command.typed}", *lines, sep="\n")
            assert first_missing(command.shown, lines) is None, command.typed
