"""searches - a violation in a small world costs points.

The worlds of a lab (grading/search.h) are searched as `make test` does: all
runs with one fault, as a rule. The verdict depends on neither a seed nor the
machine. A violation costs the safety test of the world's part that has the
fewest points. A part in which the submission has failed a safety test is not
searched: the same bug would count twice.

Only a violation that takes a fault counts. A world that fails without one may
have code that cannot be simulated, and the tests between processes judge that.
"""
import re
from typing import Iterator

import checks
import runs
import trees
import workbench
from runs import Record, Test

SLOWER = 3  # than the longest test between processes
VIOLATED = re.compile(r"violated, with \d+ faults?: ")
NOT_AGAIN = "it has failed, and passes when it runs alone"


def is_violation(row: Record) -> bool:
    message = str(row.get("message", ""))
    return row.get("verdict") == "fail" and bool(VIOLATED.match(message)) \
        and NOT_AGAIN not in message


def at_stake(tests: list[Test], passed: set[str]) -> Iterator[Test]:
    """The test that a violation costs, for each part that is searched."""
    for part in dict.fromkeys(test.part for test in tests):
        safety = [t for t in tests if t.part == part and t.kind == "safety"]
        if safety and all(test.title in passed for test in safety):
            yield min(safety, key=lambda test: test.points)


class Searches(checks.Check):
    name = "search"

    def is_there(self) -> bool:
        return bool(self.course.lab.worlds)

    def goals(self) -> list[str]:
        return [trees.program_of(path) + "-sim"
                for path in self.course.lab.worlds]

    def prepare(self) -> str:
        course, lab = self.course, self.course.lab

        def make(top: str) -> None:
            print(f"building the small worlds of lab {lab.number}: once",
                  flush=True)
            workbench.copy(course.base, top)
            trees.make(self.goals(), course.log, course.jobs, top)
        return workbench.kept(course.place,
                              f"lab{lab.number}-{lab.version}-search", make)

    def worlds(self) -> list[Test]:
        """As the course's own tree lists them."""
        return runs.list_all(self.prepare(), self.goals())

    def errors(self, tree: checks.Tree, passed: set[str],
               seed: int) -> dict[str, Record]:
        found: dict[str, Record] = {}
        worlds = self.worlds()
        for test in at_stake(self.tests, passed):
            searched = (self.search(tree, world) for world in worlds
                        if world.part == test.part)
            error = next((e for e in searched if e["verdict"] == "fail"), None)
            if error is not None:
                found[test.title] = error
        return found

    def again(self, tree: checks.Tree, row: Record) -> Record:
        return self.search(tree, next(
            world for world in self.worlds() if world.title == row["world"]))

    def search(self, tree: checks.Tree, world: Test) -> Record:
        row = tree.run(world.program, world.index, SLOWER, SEED=1)[0] \
            if tree.builds() else {}
        said = str(row.get("message", "")).partition("\n")[0]
        what = "a violation in a small world costs the points of this test. " \
               f"{world.title}: {said}"
        again = f"make search LAB={self.course.lab.number} T='{world.title}'"
        failed = is_violation(row)
        return {
            "verdict": "fail" if failed else "pass", "message": what,
            "seconds": 0, "where": "", "seed": 1, "world": world.title,
            "block": f"    {what}\n\n    again  {again}\n" if failed else ""}
