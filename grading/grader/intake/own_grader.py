"""Starts the grader of another release of the course, from that release's sources.

This grader drives only its own harness. A lab that was handed out with other sources
gets its points from the grader in those sources, so no later change can alter them.
That grader is used through its documented command line, in a scratch directory.
"""
import dataclasses
import os
import pickle
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

from grading.grader.sandbox import gcc, solutions
from grading.support import compiler, findings, suites, terminal
from grading.support.errors import Fatal
from handout.labs import TOP

LAB_FACTS = Path(__file__).with_name("lab_facts.py")
TRACEBACK = "Traceback (most recent call last):"


class Place(NamedTuple):
    """Where the other grader works."""

    options: list[str]  # lead each of its commands there
    directory: Path  # its grading directory
    grading_options: list[str]  # only for its grading command


@dataclasses.dataclass
class OwnGrader:
    """The grader of the release whose sources are at `root`."""

    root: str
    version: str  # as people see it
    remedy: str  # what to do if it does not work

    def operand(self, assignment: str) -> str:
        """Returns the LAB operand of its commands."""
        return assignment

    def set_up(self, scratch: Path, parts: Sequence[str]) -> Place:
        """Prepares a place for grading these parts; none means all."""
        directory = scratch / "grades"
        directory.mkdir()
        chosen = ["--release", "checkout", "--parts", ",".join(parts) or "all"]
        return Place(["--out", str(directory)], directory, chosen)

    def failure(self, errors: str) -> Fatal:
        """Returns the error for a command that has printed `errors` and failed."""
        why = errors.strip().removeprefix("grade: ")
        if TRACEBACK in why:
            why = why.splitlines()[-1]
        return Fatal(
            f"this needs the grader of version {self.version}, which fails: {why}\n"
            f"if you cannot fix that, {self.remedy}"
        )

    def facts(self, number: str, form: str) -> dict[str, Any]:
        """Returns the attributes of a lab that lab_facts.py lists."""
        process = subprocess.run(
            [sys.executable, "-B", "-c", LAB_FACTS.read_text("utf-8"), number, form],
            cwd=self.root,
            env=suites.environment(PYTHONPATH=self.root),
            capture_output=True,
            check=False,
        )
        if findings.unless_killed(process).returncode != 0:
            why = process.stderr.decode(errors="replace").strip().rpartition("\n")[2]
            raise Fatal(
                f"lab {number} of version {self.version} cannot be graded from this "
                f"version ({why}): {self.remedy}"
            )
        return dict(pickle.loads(process.stdout))

    def environment(self, **settings: str) -> dict[str, str]:
        """Returns the environment of its commands."""
        environment: dict[str, str] = suites.environment(**settings)
        if directory := self.gcc_directory(environment["PATH"]):
            environment["PATH"] = f"{directory}:{environment['PATH']}"
        return environment

    def gcc_version(self) -> int:
        """Returns the version of the gcc that has made the handout, or 0."""
        return 0

    def gcc_directory(self, search_path: str) -> str:
        """Returns the directory of the gcc that the lab keeps, or "" for the first one
        in PATH. These graders move /usr to the front of PATH, so it begins there."""
        if not Path(self.root, os.path.relpath(gcc.__file__, TOP)).exists():
            return "/usr/bin" if gcc.directories_of("gcc") else ""  # it shows only /usr
        wanted, first = self.gcc_version(), compiler.version_of("gcc")
        if wanted in (0, first):
            return ""
        ours = os.path.dirname(compiler.ensure())
        for directory in *compiler.without_ccache(search_path), ours:
            is_hidden = directory.startswith("/tmp/")  # a sandbox has its own
            if not is_hidden and compiler.version_of(f"{directory}/gcc") == wanted:
                is_in_usr = directory.startswith("/usr/")
                return directory if is_in_usr else f"/usr/..{directory}"
        if first < wanted:  # it could reject correct code
            raise Fatal(
                f"this lab was handed out with gcc {wanted}: put that gcc into your "
                f"PATH, outside of /tmp\nif you cannot, {self.remedy}"
            )
        return ""

    def run(self, words: Sequence[str], cwd: Path, shows_output: bool = False) -> int:
        """Runs one of its commands, and returns the exit status, 0 or 1. Raises Fatal
        if it fails. After an interrupt, the command first stores what it has."""
        command = [sys.executable, "-B", f"{self.root}/grading/grade", *words]
        hidden = " ".join(map(str, (*solutions.private, *solutions.installed())))
        sys.stdout.flush()
        with tempfile.TemporaryFile("w+", errors="replace") as log:
            process = subprocess.Popen(
                suites.dying_with_us(command),
                cwd=cwd,
                env=self.environment(PYTHONPATH="", GRADE_HIDE=hidden),
                stdin=subprocess.DEVNULL,
                stdout=None if shows_output else subprocess.DEVNULL,
                stderr=log,
            )
            try:
                status = wait_for(process, shows_output)
            finally:
                if suites.status_within(process) is None:
                    process.terminate()
                    process.wait()
            log.seek(0)
            errors = log.read()
        if status not in (0, 1) or TRACEBACK in errors:
            raise self.failure(errors or f"it ended with status {status}")
        return status

    def doctor(self, assignment: str) -> int:
        """Runs its `doctor`, and returns the exit status."""
        with tempfile.TemporaryDirectory(prefix="doctor-") as scratch:
            self.set_up(Path(scratch), parts=())
            words = ["doctor", self.operand(assignment)]
            return self.run(words, Path(scratch), shows_output=True)


def wait_for(process: "subprocess.Popen[bytes]", shows_output: bool) -> int:
    """Returns the process's exit status. Shows the time while a silent one runs."""
    if shows_output:
        return process.wait()
    with terminal.working(sys.stdout):
        return process.wait()
