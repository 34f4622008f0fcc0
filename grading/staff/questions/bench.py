"""Builds an assignment's scenarios in a copy of the tree, and runs them."""
import glob
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

from grading.commands.questions import catalog
from grading.commands.questions.catalog import DiagramRow, Question
from grading.staff.bugs import tables
from grading.support import record, suites, workbench
from grading.support.errors import Fatal
from handout import assignments, labs

SUITE = "oral"  # scenario.h
Event = dict[str, Any]  # a line of `trace --why --json`
SCRATCH = re.compile(r"/[\w/.-]*/lab-\w+/")  # in file names; differs in each run


class Outcome(NamedTuple):
    passed: bool
    message: str
    events: list[Event]
    rows: list[DiagramRow]  # of its diagram

    @property
    def is_whole(self) -> bool:
        """A node keeps only its last events."""
        nodes = {event["node"] for event in self.events if "node" in event}
        return nodes == {e["node"] for e in self.events if e.get("index") == 0}


def copy_checkout(tree: str) -> None:
    """Takes along what is built, except the test programs."""
    programs = (f"{suites.OUT}/tests/", f"{suites.OUT}/open/tests/")
    built = [
        path
        for path in glob.glob(f"{suites.OUT}/**", recursive=True)
        if os.path.isfile(path) and not path.startswith(programs)
    ]
    others = [*glob.glob("build/gen"), *glob.glob("build/.deps-*")]
    workbench.copy(".", tree, [*record.sources(), *built, *others])


class Bench:
    """Runs the scenarios of one table, with one of its bugs or with none."""

    def __init__(self, table: str, tree: str) -> None:
        """tree: from copy_checkout(), without a bug."""
        self.tree, self.assignment = tree, catalog.assignment_of(table)
        self.planted: list[str] = []
        number, form = assignments.NAMES[self.assignment]
        lab = labs.LABS[int(number)]
        out = f"{suites.OUT}/open" if form == labs.OPEN else suites.OUT
        self.program = f"{out}/tests/{lab.folder}/{SUITE}_cluster_test-sim"
        self.nodes = f"{out}/sim/{lab.build['program']}.so"

        source = (
            catalog.QUESTIONS_DIR / "scenarios" / f"{table.removesuffix('-open')}.c"
        )
        as_test = f"{lab.folder}/tests/{SUITE}_cluster_test.c"
        workbench.lay({as_test: source.read_bytes()}, tree)
        self._make(self.program, f"{suites.OUT}/bin/sim", f"{suites.OUT}/bin/trace")
        # A test program loads the nodes that lie beside it.
        workbench.copy(tree, f"{tree}/build/correct", [self.program, self.nodes])
        listed = suites.tests_of([self.program], f"{tree}/build/listed", tree)
        self.scenarios = {test.name for test in listed}

    def _make(self, *goals: str) -> None:
        log = f"{self.tree}/make.log"
        if not suites.make([*goals, f"LAB={self.assignment}"], log, 1, self.tree):
            raise Fatal(f"lab {self.assignment} does not build:\n{suites.tail(log)}")

    def _run(self, *command: str, **settings: str) -> str:
        """Returns the command's output."""
        return subprocess.run(
            suites.dying_with_us(command),
            cwd=self.tree,
            # A sheet shows a run up to its first symptom.
            env=suites.environment(LAB_NO_AUDIT="1", **settings),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
        ).stdout

    def restore(self) -> None:
        """Removes the bug from the sources."""
        texts = {path: Path(path).read_bytes() for path in self.planted}
        workbench.lay(texts, self.tree)
        self.planted = []

    def plant(self, bug: tables.Bug) -> None:
        self.restore()
        changed = tables.plant(bug)
        self.planted = list(changed)
        workbench.lay(
            {path: text.encode() for path, text in changed.items()}, self.tree
        )
        self._make(self.nodes, f"{suites.OUT}/bin/trace")  # a bug may add messages

    def _traced(self, run: str, *options: str) -> list[Any]:
        """Returns the lines of JSON that `trace` prints about a saved run."""
        lines = self._run(f"{suites.OUT}/bin/trace", run, *options)
        return list(map(json.loads, SCRATCH.sub("", lines).splitlines()))

    def _diagram(self, run: str, question: Question) -> list[DiagramRow]:
        show = [word for what in question.show for word in ("--show", what)]
        hide = [word for field in question.hide for word in ("--hide", field)]
        return [DiagramRow(**row) for row in self._traced(run, "--rows", *show, *hide)]

    def replay(
        self,
        scenario: str,
        faults: list[str],
        correct: bool = False,
        drawn_for: Question | None = None,
    ) -> Outcome:
        """Runs a scenario with these lines of a trace, and no other disturbance.
        correct: without the bug. Only with `drawn_for` does it return rows."""
        if scenario not in self.scenarios:
            raise Fatal(f'lab {self.assignment} has no scenario "{scenario}"')
        program = f"build/correct/{self.program}" if correct else self.program
        head = f"test: {scenario}\nprogram: {program}\nseed: 1\nevents:\n"
        with tempfile.TemporaryDirectory(dir=f"{self.tree}/build") as place:
            Path(place, "trace").write_text(head + "\n".join([*faults, ""]), "utf-8")
            self._run(
                program,
                SIM_REPLAY=f"{place}/trace",
                SIM_KEPT=f"{place}/kept",
                SIM_OUT=f"{place}/row",
                LAB_LOG="info",
            )
            row = next(record.rows(f"{place}/row"), None)
            if row is None or not row["folder"]:
                raise Fatal(f'the scenario "{scenario}" has left no result')
            kept = row["folder"]
            verdict = Path(kept, "verdict").read_text("utf-8", "replace")
            events = self._traced(kept, "--why", "--json")
            rows = self._diagram(kept, drawn_for) if drawn_for else []
        return Outcome(row["verdict"] == "pass", verdict.split("\0")[1], events, rows)

    def search(self, scenario: str) -> list[str]:
        """Returns the first fault with which a world fails, as a line of a trace.
        The list is empty if it needs none, or never fails, or is not a world."""
        with tempfile.TemporaryDirectory(dir=f"{self.tree}/build") as kept:
            words = ["--search", "1", "-j", "1", "-k", kept, self.program]
            self._run(f"{suites.OUT}/bin/sim", *words, T=f"{SUITE} sim: {scenario}")
            for path in Path(kept).glob("*/*/run.trace"):
                head, _, faults = path.read_text("utf-8").partition("\nevents:\n")
                if f"test: {scenario}" in head.splitlines():
                    return faults.splitlines()
        return []
