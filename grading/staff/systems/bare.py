"""A bare Debian with this tree in a user's home, where commands are tried.

The script `debian` makes the system and enters it. The home has a clone of the tree
in course/, with the uncommitted changes.
"""
import os
import re
import select
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import BinaryIO, NamedTuple

from grading.support import record, suites, workbench
from grading.support.errors import Fatal

DEBIAN = str(Path(__file__).with_name("debian"))
ROOT, STUDENT = "root", "student"  # the users that the system has
# A student is told to install packages, and does so.
ADVICE = re.compile(r"(?m)^ +sudo (sh -c '.*')$")
CHUNK_BYTES = 1 << 16


class Ending(NamedTuple):
    status: int
    silence_s: float  # the longest time in which the command printed nothing


def follow(command: list[str], log: BinaryIO, shown: bool) -> Ending:
    """Runs a command, and appends its output to the log."""
    silence_s = 0.0
    with subprocess.Popen(
        suites.dying_with_us(command),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    ) as process:
        assert process.stdout is not None
        try:
            while True:  # ends: with the output
                begun_s = time.monotonic()
                select.select([process.stdout], [], [])
                silence_s = max(silence_s, time.monotonic() - begun_s)
                chunk = os.read(process.stdout.fileno(), CHUNK_BYTES)
                if not chunk:
                    return Ending(process.wait(), silence_s)
                for out in [log, sys.stdout.buffer] if shown else [log]:
                    out.write(chunk)
                    out.flush()
        finally:
            if process.returncode is None:
                process.terminate()


@dataclass
class System:
    folder: Path
    suite: str  # Debian's name for its version
    user: str
    shown: bool  # the commands' output is printed, and not only logged

    @property
    def home(self) -> Path:
        inside = "root" if self.user == ROOT else f"home/{self.user}"
        return self.folder / "root" / inside

    def renew(self) -> None:
        """Discards all that was installed and built."""
        command = [DEBIAN, "make", str(self.folder), self.suite]
        if subprocess.call(suites.dying_with_us(command)) != 0:
            raise Fatal(f"no Debian could be made in {self.folder}")

    def bring_tree(self) -> None:
        """Copies this tree to course/ in the home. An earlier build stays."""
        tree = self.home / "course"
        workbench.remove(f"{tree}/.git")
        if Path(".git").exists():
            clone = self.home / "clone"
            options = ["--quiet", "--no-hardlinks", "--no-checkout"]
            subprocess.run([*record.GIT, "clone", *options, ".", clone], check=True)
            tree.mkdir(exist_ok=True)
            (clone / ".git").rename(tree / ".git")
            clone.rmdir()
            subprocess.run([*record.GIT, "-C", tree, "reset", "--quiet"], check=True)
        sources = record.sources()
        for path in set(record.sources(str(tree))) - set(sources):
            (tree / path).unlink()
        workbench.copy(".", str(tree), sources)

    def run_as(self, user: str, script: str, log: BinaryIO) -> Ending:
        command = [DEBIAN, "run", str(self.folder), user, "bash", "-c", script]
        return follow(command, log, self.shown)

    def type(self, directory: str, command: str, log_path: Path) -> Ending:
        """Types a command in a directory of the home. A student who is told to
        install packages runs the printed command once, and tries again."""
        script = f"cd {directory} && {command}"
        with log_path.open("wb") as log:
            self.run_as(ROOT, f"chown -R {self.user}: ~{self.user}", log)
            ending = self.run_as(self.user, script, log)
            advice = ADVICE.search(log_path.read_text(errors="replace"))
            if ending.status == 0 or advice is None or self.user == ROOT:
                return ending
            self.run_as(ROOT, advice[1], log)
            return self.run_as(self.user, script, log)
