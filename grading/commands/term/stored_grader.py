"""Uses the grader that a term has stored with a lab's sources (course_sources.py).

Once other sources are installed, only that grader builds and tests the lab. It works in
a scratch copy of the term, which has the settings and this one lab, but no grades.
"""
import dataclasses
import functools
import json
import tempfile
from collections.abc import Sequence
from pathlib import Path

from grading.commands import to_type
from grading.commands.term import course_sources, editions, handout_files
from grading.commands.term.editions import Edition
from grading.gradebook.settings.late_rules import SETTINGS
from grading.gradebook.settings.term_settings import FILE, Term
from grading.gradebook.settings.toml_table import parse_toml
from grading.grader.intake.lab_releases import gcc_in
from grading.grader.intake.own_grader import OwnGrader, Place
from grading.support import workbench


def is_needed(term: Term, edition: Edition) -> bool:
    """Returns whether the edition was handed out with other sources than the installed
    ones."""
    is_stored = course_sources.archive_of(term, edition.course).exists()
    return is_stored and edition.course != course_sources.installed_checksum()


def as_toml(value: object) -> str:
    """Formats a value of course.toml, on one line. A date becomes text."""
    if isinstance(value, dict):
        pairs = (f"{as_toml(key)} = {as_toml(item)}" for key, item in value.items())
        return "{" + ", ".join(pairs) + "}"
    return json.dumps(value, ensure_ascii=False, default=str)


def common_settings(term: Term, edition: Edition) -> bytes:
    """Returns the term's course.toml without the keys that the edition's stored grader
    may not know, and does not need: the late rules, and each finding_cap
    if its release has no such cap."""
    settings = parse_toml(term.path).values
    settings.pop("late", None)
    for lab in settings["lab"].values():
        if edition.finding_cap is None:
            lab.pop("finding_cap", None)
        for table in lab, *lab.get("deadline", {}).values():
            for rule in SETTINGS:
                table.pop(rule, None)
    lines = (f"{key} = {as_toml(value)}\n" for key, value in settings.items())
    return "".join(lines).encode()


@dataclasses.dataclass
class StoredGrader(OwnGrader):
    """The stored grader of an edition, for one of the lab's deadlines."""

    term: Term
    edition: Edition
    deadline_name: str

    def operand(self, assignment: str) -> str:
        return self.deadline_name

    def gcc_version(self) -> int:
        path = self.term.directory / f"handouts/lab{self.edition.name}.tar.gz"
        if not path.exists():
            return 0
        return gcc_in(handout_files.unpack(path.read_bytes())["MANIFEST"].decode())

    def copy_term(self, scratch: Path, recorded: list[Edition]) -> None:
        """Makes `scratch` a term that has handed out the `recorded` editions."""
        files = {path: text.encode() for path, text in self.edition.files.items()}
        recorded = [dataclasses.replace(edition, texts="") for edition in recorded]
        files[FILE] = common_settings(self.term, self.edition)
        files[editions.record_path(self.edition.name)] = editions.encode(recorded)
        workbench.lay(files, str(scratch))
        archive = course_sources.archive_of(self.term, self.edition.course)
        (scratch / "record" / archive.name).symlink_to(archive.absolute())

    def set_up(self, scratch: Path, parts: Sequence[str]) -> Place:
        """The deadline's settings decide the parts."""
        self.copy_term(scratch, editions.history_with(self.term, self.edition))
        directory = scratch / f"grades/lab{self.deadline_name}"
        directory.mkdir(parents=True)
        return Place(["--term", str(scratch)], directory, [])

    def hand_out(self) -> tuple[Edition, bytes]:
        """Returns the edition as this grader would record it, and its handout. Tries
        the instructor's new tests on the reference solution first."""
        name = self.edition.name
        with tempfile.TemporaryDirectory(prefix="term-") as scratch:
            copy = Path(scratch)
            self.copy_term(copy, editions.history(self.term, name))
            self.run(["term", "handout", name], copy)
            recorded = editions.read_history(copy / editions.record_path(name))
            return recorded[-1], (copy / f"handouts/lab{name}.tar.gz").read_bytes()

    def autograder(self) -> bytes:
        """Returns the deadline's autograder for Gradescope."""
        with tempfile.TemporaryDirectory(prefix="term-") as scratch:
            self.set_up(Path(scratch), parts=())
            self.run(["term", "gradescope", self.deadline_name], Path(scratch))
            product = f"handouts/gradescope-lab{self.deadline_name}.zip"
            return Path(scratch, product).read_bytes()


def of(term: Term, edition: Edition, deadline_name: str = "") -> StoredGrader:
    """Returns an edition's grader. Only its handout needs no deadline."""
    sources = course_sources.source_tree(term, edition.course)
    # The grader keeps its builds in its own tree, so it gets a copy of the sources.
    root = workbench.kept(
        course_sources.tree_cache(term),
        f"grader-{edition.course}",
        functools.partial(workbench.copy, sources),
    )
    upgrade = to_type.command(f"term correct {edition.name} --upgrade", term)
    remedy = f"upgrade the lab, which can change its points: {upgrade}"
    version = editions.version_of(term, edition)
    return StoredGrader(root, version, remedy, term, edition, deadline_name)
