"""The commands that a student or an instructor may type first, on a bare system.

Each make target for them stands here in its smallest form; test_fresh.py checks
that none is missing. A command must end with status 0.
"""
from typing import NamedTuple

TREE = "course"


class Command(NamedTuple):
    name: str  # the make target, if there is one
    text: str  # for bash
    directory: str = TREE  # in the home; any other is in one of the handouts
    handouts: tuple[str, ...] = ()  # values of LAB, unpacked in the home


def of_student(target: str, settings: str = "") -> Command:
    """Lab 0's handout has a whole solution, so its tests pass."""
    text = f"make {target} {settings}".strip()
    return Command(target, text, "lab0/lab0-echo", ("0",))


def in_tree(target: str, settings: str = "") -> Command:
    return Command(target, f"make {target} {settings}".strip())


ONE_TEST = "T='lab0: a call is answered'"
SIMULATED = "T='lab0 sim: a call is answered'"
OF_LAB_1 = "T='lab1: two workers do the job'"
SAVED_TRACE = "lab2-pbservice/tests/found/transfers-crowd-out-pings.trace"
# The server runs until Ctrl-C, so it is enough that it prints its address.
STEER = "sed -u '/open http:/q9' <(make steer T=search 2>&1); [ $? = 9 ]"
# Nothing is written yet, so the tests fail. A student needs no clang.
UNSOLVED = (
    "make test | tee log; grep -qx 'points  all     0 of 100' log"
    " && ! grep ' FAILED ' log && ! ls /usr/bin/clang*"
)
HANDOUT = Command("handout", UNSOLVED, "lab1/lab1-mapreduce", ("1",))

# The script `debian` says where these are.
NO_GCC = "rm -r /usr/local/bin/gcc /opt/gcc-*"
MICROMAMBA = "PATH=$PATH:/opt"
WITH_MICROMAMBA = Command("micromamba", f"{NO_GCC} && {MICROMAMBA} make demo")
WITHOUT_COMPILER = Command(
    "no-compiler",
    f"{NO_GCC} && timeout 10 make demo >../log 2>&1; [ $? = 2 ]"
    " && cat ../log && grep -q 'needs GCC 16' ../log && ! grep -q installing ../log",
)

STUDENTS = [
    of_student("all"),
    of_student("tests"),
    of_student("test", ONE_TEST),
    of_student("gdb", SIMULATED),
    of_student("trace", f"{SIMULATED} SEED=1"),
    of_student("asan", ONE_TEST),
    of_student("tsan", ONE_TEST),
    of_student("sim", "N=1"),
    of_student("hunt", "N=1"),
    of_student("search", "K=0"),
    of_student("show", SIMULATED),
    Command("steer", STEER, "lab0", ("0",)),
    of_student("deps-student"),
    of_student("clean"),
    of_student("help"),
    Command("update", "make update FROM=../lab0.tar.gz", "lab0", ("0",)),
    Command("submission", "make submission", "lab1", ("1",)),
    Command("adopt", "make adopt FROM=../lab2", "lab3", ("2", "3")),
    # As the README shows them.
    in_tree("valgrind", f"LAB=1 {OF_LAB_1}"),
    in_tree("coverage", f"LAB=1 {OF_LAB_1}"),
    # These need a solution.
    in_tree("points", "LAB=1 PART=I"),
    in_tree("replay", f"LAB=2-open FILE={SAVED_TRACE}"),
    in_tree("regressions", "LAB=2"),
    in_tree("throughput", "LAB=4"),
]

# Lab 1's starter code, as a class of one.
GRADE = "grading/grade 1 ../lab1.tar.gz --parts I --memory none --search none"
TERM = (
    "grading/grade term new ../fall && "
    """sed -i 's/^zone = ""/zone = "UTC"/' ../fall/course.toml && """
    "grading/grade term handout 1 --term ../fall"
)

INSTRUCTORS = [
    in_tree("demo"),
    in_tree("handout", "LAB=3"),  # with an earlier lab, for both kinds of processor
    in_tree("handout-check", "LAB=0 BRIEF=1"),
    in_tree("texts", "LAB=0"),
    in_tree("site", "LAB=0"),
    Command("gradescope", f"{MICROMAMBA} make gradescope LAB=1"),
    in_tree("new-lab", "LAB=6 NAME=locks"),
    in_tree("install"),
    in_tree("uninstall"),
    in_tree("deb"),
    in_tree("dist"),
    in_tree("deps"),
    in_tree("pages"),
    in_tree("pages-check"),
    Command("grade", GRADE, TREE, ("1",)),
    Command("grade-term", TERM),
    Command("grade-doctor", "grading/grade doctor 1"),
]

ALL = STUDENTS + INSTRUCTORS
