"""The memory check of the releases up to 9.0, which have no checked build.

Their whole tree is built a second time, with AddressSanitizer. These releases never
change, so this module is frozen, like results/released.py.
"""
import pathlib

from grading.grader.judging import memory_check, runs, trees
from grading.support import suites, workbench

OUT = "build/asan"
# No UBSan: its findings are often harmless.
MAKE = ("VARIANT=asan", "FLAGS.asan=-O1 -fsanitize=address")


def reuse_judges(course: trees.Course, tree: str) -> None:
    """Reuses the unsanitized objects of the harness, checker and tests: that
    code sees only copies of the nodes' messages."""
    if not course.lab.features.harness_directory:
        return
    # Builds one object first, so that shared prerequisites predate the copies.
    trees.make([*MAKE, f"{OUT}/common/runtime/alloc.o"], course.log, course.jobs, tree)
    built = pathlib.Path(course.base, suites.OUT)
    for pattern in ("grading/**/*.[od]", "lab*/tests/*.[od]"):
        for path in built.glob(pattern):
            data = path.read_bytes()
            if path.suffix == ".d":
                data = data.replace(suites.OUT.encode(), OUT.encode())
            if path.parent.name != "check":  # check/ handles crashes
                workbench.lay({f"{OUT}/{path.relative_to(built)}": data}, tree)


class ReleasedMemory(memory_check.Memory):
    programs = objects = OUT
    settings = {"ASAN_OPTIONS": memory_check.ASAN_OPTIONS}
    sanitizers = "-fsanitize=address"
    command = "make asan"

    def goals(self) -> list[str]:
        return [*MAKE, *super().goals()]

    def can_host(self) -> bool:
        return False

    def prepare(self) -> str:
        course, lab = self.course, self.course.lab

        def make(top: str) -> None:
            print(
                f"building the simulation of lab {lab.number} with "
                "AddressSanitizer (first run only)",
                flush=True,
            )
            trees.copy_sources(lab, top, labs=True)
            workbench.lay(lab.owned, top)
            reuse_judges(course, top)
            whole = ReleasedMemory(course, runs.list_tests(course))  # of all parts
            trees.make_base(lab, whole.goals(), course.log, course.jobs, top)

        return trees.kept(course.place, f"lab{lab.number}-{lab.version}-asan", make)
