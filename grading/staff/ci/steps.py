"""The steps of CI (CHANGE) and of the nightly checks (NIGHT)."""
from typing import NamedTuple

from handout import assignments, labs

CHANGE_LOGS = "build/ci"
NIGHT_LOGS = "build/nightly"


class Step(NamedTuple):
    name: str
    # Seconds on two processors. At night this is an estimate, which divides the
    # steps among machines, and stands in until a time is recorded.
    budget_s: int
    command: str
    tests: bool = False  # the step fails if it runs no test
    # An earlier step with which it may run in parallel (beside.py). It must then
    # install no package, and reuse no build but the debug one.
    beside: str = ""


SAMPLES = "grading/staff/samples/check"

# For CI's short runs, optimizing sanitized code takes longer than it saves.
SANITIZERS = (
    "'FLAGS.asan=-O0 -g1 -fsanitize=address,undefined -fno-sanitize-recover=all'"
)

# This build also catches clang's warnings. Recording a full stack for each
# malloc would cost a fifth of the time; a failure's `again` command does so.
ASAN = "env ASAN_OPTIONS=malloc_context_size=4 make asan CC=clang SEED=1 J=8"

# For the build with -O2, where Ubuntu's gcc fortifies all files. The code is
# the same without debugging information for variables, and compiles faster.
UBUNTU = "CC=grading/staff/systems/ubuntu-gcc 'FLAGS.release=-O2 -g1'"
RELEASE = f"SEED=1 {UBUNTU} VARIANT=release"

PYTHON = "make test-python"  # uses only one processor
HANDOUTS = "make handout-check"  # so does this, between its builds


def memory_command(lab: int) -> str:
    """Skips process tests: their simulated twins run the same lab code."""
    without = "%cluster_test"
    if lab in (3, 4):
        without += " %cluster_test-sim"
    return f"{ASAN} {SANITIZERS} LAB={lab} 'WITHOUT={without}'"


def valgrind_command(lab: int) -> str:
    command = f"make valgrind LAB={lab}"
    # Lab 4's cluster tests would take hours as processes, so they run only in
    # simulation.
    if lab == 4:
        command += " WITHOUT=%cluster_test"
    return command


# All steps together must take at most 25 minutes with empty caches. Where a
# step is a quick form, NIGHT has the full one.
CHANGE = [
    Step("pages", 20, "make pages-check"),
    # A fixed seed, so that a failure is due to the change and not to chance.
    Step("make test", 270, "make test SEED=1 WITHOUT=tools", tests=True),
    *(
        Step(
            f"simulation, lab {lab}",
            10,
            f"make test LAB={lab} PART={lab[0]}b SIM=1 SEED=1",
            tests=True,
        )
        for lab in assignments.OPEN
    ),
    # The grader writes no bytecode, so each of its many starts would compile it.
    Step("bytecode", 5, "python3 -m compileall -q grading/grader grading/support"),
    Step("saved traces", 5, "make regressions"),
    Step("make test-browser", 55, "make test-browser", tests=True),
    Step(HANDOUTS, 180, f"{HANDOUTS} BRIEF=1", tests=True),
    Step("lint", 180, "make lint BRIEF=1", beside=HANDOUTS),
    Step("site", 30, "make site", beside=HANDOUTS),
    Step("make demo", 90, "make demo"),
    # Old releases and hand-packed archives.
    Step("graded, lab 1", 50, f"{SAMPLES} 1 --only earlier,mail", tests=True),
    Step("make update", 25, "make test-updates BRIEF=1", tests=True),
    Step("files graded, lab 1", 15, f"{SAMPLES} 1 --files", tests=True),
    Step("benches run", 90, f"make bench BRIEF=1 {UBUNTU}", tests=True),
    Step(
        "simulation, as on Ubuntu", 10, f"make test LAB=2 SIM=1 {RELEASE}", tests=True
    ),
    Step("simulation, twice", 10, f"make sim LAB=2 N=200 TWICE=1 {RELEASE}"),
    Step("clang", 60, f"make objects VARIANT=asan CC=clang {SANITIZERS}"),
    *(
        Step(f"memory errors, lab {lab}", 15, memory_command(lab), tests=True)
        for lab in labs.LABS
    ),
    Step("seeded bugs compile", 60, "make bugs-check"),
    Step("an oral question", 20, "make questions-check LAB=2 BUG=P43", tests=True),
    Step(PYTHON, 430, f"{PYTHON} BRIEF=1", tests=True),
    Step("make test-manual", 200, "make test-manual", tests=True, beside=PYTHON),
    Step("make test-install", 40, "make test-install", tests=True, beside=PYTHON),
    Step("other systems", 50, "make test-systems", tests=True, beside=PYTHON),
    Step(
        "a new lab", 40, "make test-tools 'T=new labs pass'", tests=True, beside=PYTHON
    ),
    Step("fuzz corpora", 25, f"make fuzz FUZZ_S=0 {SANITIZERS}", beside=PYTHON),
]

GRADED = [name for name in assignments.NAMES if name != "0"]
PACKAGES = "packages"  # the step that other nightly steps need
SOAK = "make soak N=5 LOAD=2"  # new seeds each night

# How long the assignments of a lab take, relative to lab 2's.
WEIGHTS = {"0": 0.2, "1": 0.5, "3": 2, "4": 3, "5": 0.5}


def weighted(seconds: int, lab: object) -> int:
    """Scales lab 2's time, for steps that mostly run the assignment's tests."""
    return round(seconds * WEIGHTS.get(str(lab).partition("-")[0], 1))


def per_assignment(name: str, seconds: int, command: str) -> list[Step]:
    """seconds: for lab 2. In the command, {lab} stands for the assignment."""
    return [
        Step(f"{name}-{lab}", weighted(seconds, lab), command.format(lab=lab))
        for lab in GRADED
    ]


# Steps that are slow, or use new random seeds each time.
NIGHT = [
    Step(
        PACKAGES,
        60,
        "apt-get install -y --no-install-recommends debootstrap"
        " slurmctld slurmd slurm-client munge gcc-11 lintian"
        " qemu-system-arm cpio",
    ),
    # Ignores recorded passes, to find steps that are wrongly skipped.
    Step("change", 1500, ".ci/run --all"),
    Step("manual", 3600, "make test-manual FULL=1"),
    Step("lint", 600, "make lint"),
    Step("handouts", 900, "make handout-check"),
    Step("grader", 2400, f"env GRADE_MEMORY=none GRADE_SEARCH=none {PYTHON}"),
    Step(
        "true-grades", 2400, "env TERMS=1500 SEED=1 make test-tools T=true_or_withheld"
    ),
    Step(
        "disturbed",
        2400,
        "env GRADINGS=1000 make test-tools FULL=1 T=a_disturbed_grade",
    ),
    Step(
        "disturbed-real",
        1200,
        "env REAL_GRADINGS=20 make test-tools FULL=1 T=with_real_builds",
    ),
    Step("new-lab", 300, "make test-new-lab"),
    Step("fortified", 200, f"make test SIM=1 {RELEASE}"),
    Step("fortified-twice", 200, f"make sim N=600 TWICE=1 {RELEASE}"),
    Step("debian-12", 3600, "make test-debian SYSTEM=bookworm"),
    Step("debian-13", 3600, "make test-debian SYSTEM=trixie"),
    *(
        Step(name, seconds, f"make system SYSTEM={name}")
        for name, seconds in (
            ("ubuntu-22.04", 200),
            ("ubuntu-24.04", 200),
            ("ubuntu-26.04", 200),
            ("gcc-16", 200),
            ("clang", 200),
            ("arm64", 1000),
            ("graded", 1700),
        )
    ),
    Step(
        "lintian",
        100,
        "sh -c 'make deb && lintian --fail-on error build/release/*.deb'",
    ),
    # Also the full form of CI's steps "memory errors".
    Step("coverage", 1200, "make coverage SANITIZE=1 J=8"),
    *per_assignment("grade", 400, "make test-samples LAB={lab}"),
    *per_assignment("releases", 150, SAMPLES + " {lab} --only releases"),
    *per_assignment("updates", 150, "make test-updates LAB={lab}"),
    *per_assignment("points", 400, SAMPLES + " {lab} --only written --points"),
    Step("memory-2", 150, f"{SAMPLES} 2 --only memory --memory all"),
    Step("ordinary-2", 4000, f"{SAMPLES} 2 --only ordinary --points"),
    Step("search-2", 100, f"{SAMPLES} 2 --only search --search all"),
    Step("habits-2", 200, f"{SAMPLES} 2 --only habits --memory all --search all"),
    *(Step(f"files-{lab}", 50, f"{SAMPLES} {lab} --files") for lab in "2345"),
    *(Step(f"handout-{lab}", 130, f"make handout-check LAB={lab}") for lab in GRADED),
    Step("grade-resume", 400, "make grade-resume"),
    Step("grade-slurm", 900, "make grade-slurm"),
    *(
        Step(f"gradescope-{lab}", 200, f"make test-gradescope LAB={lab}")
        for lab in GRADED
    ),
    Step("bench", 900, "make bench"),
    Step("bench-commands", 10800, "make bench-commands N=1"),
    Step("sandbox", 900, "make test-sandbox"),
    *per_assignment("evading", 350, SAMPLES + " {lab} --only evading"),
    Step("mutants", 1800, "make mutants N=100"),
    Step("questions", 900, "make questions-check"),
    Step("states", 200, "env ALL_STATES=1 make test-tools T=states_leave"),
    Step("tsan", 2400, "make tsan"),
    Step("valgrind", 700, "make valgrind WITHOUT=build/debug/tests/lab%"),
    *(
        Step(f"valgrind-{lab}", weighted(1000, lab), valgrind_command(lab))
        for lab in labs.LABS
    ),
    Step("valgrind-clang", 150, "make valgrind LAB=0 CC=clang"),
    Step("exhaustive", 120, "make linear-exhaustive DEEP=1"),
    Step("reports", 600, "env REPORT_BUGS=10 make test-tools T=seeded_bugs_are_true"),
    Step("pages", 450, "env PAGE_SEEDS=30 make test-tools T=simulator_did"),
    Step("causality", 120, "env ALL_HISTORIES=1 make test-tools T=test_causality"),
    Step("claims", 200, "make linear-claims"),
    Step("random-histories", 300, "make linear-random"),
    Step("fuzz-60", 350, "make fuzz FUZZ_S=60"),
    *per_assignment("bugs", 500, "make bugs LAB={lab}"),
    *(Step(f"bugs-{lab}", 400, f"make bugs LAB={lab}") for lab in ("rpc", "linear")),
    # Target situations are checked only from 30 seeds per test on.
    Step("sim", 4600, "make sim N=15000 TWICE=1"),
    *per_assignment("generated", 300, "make hunt LAB={lab} T=generated N=2000"),
    # 2,000 power failures of all servers, and 2,000 of a single server.
    Step("power", 30, "make sim LAB=3 T='power fails' N=200"),
    Step("bugs-sim", 900, "make bugs LAB=2 SIM=1"),
    Step("bugs-search", 700, "make bugs LAB=2 SEARCH=1"),
    *(
        Step(f"{name}-{lab}", weighted(seconds, lab), f"make {goal} LAB={lab}")
        for lab in assignments.OPEN
        for name, seconds, goal in (
            ("test", 30, "test"),
            ("sim", 30, "sim N=3000"),
            ("regressions", 10, "regressions"),
            ("asan", 50, "asan SIM=1"),
            ("guided", 25, "test LAB_SERVER=guided"),
            ("guided-bugs", 1100, "bugs LAB_SERVER=guided"),
        )
    ),
    Step("three-faults", 60, "make bugs LAB=3 BUG=X91 SEARCH=3"),
    *(
        Step(
            f"no-refused-{lab}",
            weighted(45, lab),
            f"env LAB_NO_REFUSED=1 make test LAB={lab}",
        )
        for lab in "124"
    ),
    *(
        Step(f"soak-{lab}", weighted(500, lab), f"{SOAK} LAB={lab}")
        for lab in ("rpc", *"12345")
    ),
    Step("soak-raft", 600, f"{SOAK} LAB=3-raft SAMPLE=by-figure-2"),
    Step("soak-transactions", 600, f"{SOAK} LAB=4-transactions SAMPLE=different"),
]
