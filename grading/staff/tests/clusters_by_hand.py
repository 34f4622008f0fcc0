"""Runs the servers of labs 3 and 4 with the commands that their READMEs show."""
import contextlib
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from grading.support import suites

WAIT_S = 60  # for a start or an answer; only a failure takes that long
NO_SUCH_KEY = "there is no such key"


class NoAnswer(Exception):
    pass


@dataclass(frozen=True)
class Server:
    """The options of one start."""

    name: str
    command: str  # kvd, masterd or shardkvd
    peers: tuple[str, ...]
    disk: str | None = None  # None: it runs on Paxos
    number: int | None = None  # a master's --shards, or a group's --gid
    start_again: bool = False

    def words(self):
        words = [self.command, "--name", self.name]
        if self.command == "masterd":
            words += ["--masters", ",".join(self.peers), "--shards", str(self.number)]
        else:
            words += ["--peers", ",".join(self.peers)]
        if self.command == "shardkvd":
            words += ["--masters", "m1", "--gid", str(self.number)]
        if self.disk:
            words += ["--log", "raft", "--disk", self.disk]
        if self.start_again:
            words += ["--start", "again"]
        return words


class Cluster(contextlib.AbstractContextManager):
    """The cluster c in `directory`, which also has the disks. Lab 4 has one master."""

    def __init__(self, program, directory):
        self.program = Path(program).absolute()
        self.directory = Path(directory)
        self.running = {}  # by name: Server
        self.processes = {}
        (self.directory / "c").mkdir(parents=True, exist_ok=True)

    def __exit__(self, *exception):
        self.stop(*self.running)

    def command(self, first, *words):
        return [str(self.program), first, "--cluster", "c", "--tick", "20", *words]

    def socket(self, name):
        return self.directory / "c/sock" / name / "s"

    def start(self, server):
        """Returns None once the server listens, or what it printed as it exited."""
        log = self.directory / f"{server.name}.log"
        with open(log, "w") as output:
            process = subprocess.Popen(
                suites.dying_with_us(self.command(*server.words())),
                cwd=self.directory,
                stdout=output,
                stderr=output,
            )
        self.running[server.name] = server
        self.processes[server.name] = process
        deadline = time.monotonic() + WAIT_S
        while not self.socket(server.name).exists():
            if process.poll() is not None:
                self.stop(server.name)
                assert process.returncode == 1, log.read_text()
                return log.read_text()
            assert time.monotonic() < deadline, f"{server.name} does not start"
            time.sleep(0.005)
        return None

    def stop(self, *names):
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes.pop(name).wait()
            del self.running[name]
            self.socket(name).unlink(missing_ok=True)

    def delete(self, path):
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(self.directory / path)

    def ask(self, command, *words, final):
        """Repeats a client's command until it succeeds, and returns its output, or
        until it complains with the text `final`, and returns that."""
        masters = ["--masters", "m1"] if self.program.name == "lab4" else []
        deadline = time.monotonic() + WAIT_S
        while True:
            done = subprocess.run(
                self.command(command, *masters, *words),
                cwd=self.directory,
                capture_output=True,
                text=True,
            )
            if done.returncode == 0:
                return done.stdout.strip()
            if final in done.stderr:
                return final
            if time.monotonic() > deadline:
                raise NoAnswer(f"{command} {' '.join(words)}: {done.stderr.strip()}")

    def kv(self, *words, at=()):
        peers = ["--peers", ",".join(at)] if at else []
        return self.ask("kv", *peers, *words, final=NO_SUCH_KEY)

    def join(self, group):
        self.ask("admin", "join", group, final="has joined already")
