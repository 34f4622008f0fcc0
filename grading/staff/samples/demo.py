"""Grades the four submissions of lab2/demo from scratch: make demo

Exit status: 0; 1, a submission did not get its expected result; 2, the class
could not be graded.
"""
import shlex
import subprocess
import sys

from grading.grader.sandbox.bubblewrap import Sandbox
from grading.results import results
from grading.staff.samples import expected, sample_class, solutions
from grading.support import disk_space, record, suites, terminal, workbench
from grading.support.errors import Fatal

PLACE = "build/demo"
OUT = f"{PLACE}/grades"
STUDENT = "stale-primary"
TEST = "lab2: a client with an old view gets no old data"
VIOLATION = "what clients saw is not linearizable"  # grading/recorder.h


def sandbox_options() -> list[str]:
    """These samples are the course's own code, so they need no sandbox."""
    try:
        sandbox = Sandbox()
    except Fatal:
        terminal.say("The sandbox does not work here; `grading/grade doctor` says why.")
        return ["--no-sandbox"]
    return [] if sandbox.guards_nodes else ["--require", sandbox.level]


def show_violation() -> bool:
    result = results.load(OUT, "2")[STUDENT]
    run = result.run_of(next(t for t in result.tests if t.title == TEST))
    if run is None or not run["message"].startswith(VIOLATION):
        terminal.say(f'FAILED {STUDENT}: "{TEST}" found no stale read')
        return False
    if not result.wrong_answers:
        terminal.say(f"FAILED {STUDENT}: its stale read is not a wrong answer")
        return False
    terminal.say(
        f'\n{STUDENT} fails "{TEST}":',
        *(f"    {line}" for line in run["message"].splitlines()[:6]),
    )
    return True


def demo() -> int:
    workbench.remove(PLACE)
    wanted = sample_class.make("2", PLACE, ["demo"])
    terminal.say(
        "Grading four submissions of lab 2, a primary/backup store. "
        "The tests start its",
        "servers as processes, kill them, "
        "delete their sockets and partition the network.",
    )
    command = [
        "grading/grade",
        "2",
        f"{PLACE}/demo",
        "--out",
        OUT,
        "--memory",
        "none",
        "--search",
        "none",
        *sandbox_options(),
    ]
    print("$", shlex.join(command), flush=True)
    status = subprocess.call(suites.dying_with_us(command))
    if status not in (0, 1):
        return 2
    failed = expected.compare(expected.read_book(OUT), wanted)
    failed = failed or int(not show_violation())
    print(
        "\nLeft out: the memory check, the search and the published seeds.\n"
        f"Open the student's report: {terminal.shown_path(OUT)}/pages/{STUDENT}.html"
    )
    return 1 if failed else 0


def main() -> int:
    try:
        with record.waiting_lock(f"{PLACE}.lock"):
            return demo()
    except (solutions.BadSample, OSError) as error:
        said = disk_space.in_words(error) if isinstance(error, OSError) else error
        print(f"demo: {said}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
