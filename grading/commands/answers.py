"""Asks the questions of an export to a course system (LMS), and applies --answer.

    --answer not-imported     the last import file was not imported
    --answer imported         it was, although a new roster does not show it
    --answer keep=ann         Ann's grade in the LMS counts instead of ours
    --answer replace='*'      our points replace all grades that the export asked about

An answer about a student holds for the two numbers that the last export has listed.
gradebook/exports/merge.py decides whom an export asks about.
"""
import dataclasses
import shlex
import sys

from grading.commands import to_type
from grading.gradebook.exports import feedback
from grading.gradebook.exports.grade_column import parse_number, without_status
from grading.gradebook.exports.lms_import import ImportFile
from grading.gradebook.exports.merge import KEEP, REPLACE, Merge, Outcome
from grading.gradebook.ledger import student_names
from grading.gradebook.ledger.point_files import EVERYONE
from grading.gradebook.scoring.points import format_number
from grading.gradebook.settings.term_settings import Term
from grading.support import terminal
from grading.support.errors import Fatal
from grading.support.text import clean

WAS_IMPORTED = {"imported": True, "not-imported": False}
HEADINGS = {
    Outcome.KEPT: "these grades have changed only in the LMS, and stay",
    Outcome.ASKED: "the LMS has other grades, which stay until you answer",
    Outcome.DEDUCTED_AGAIN: (
        "Canvas would deduct from the totals that you have set for these late "
        "students; remove their status Late there, and then replace each by name"
    ),
    Outcome.IGNORED: (
        "Canvas may show these points only after a deduction, and would ignore their "
        "import; keep them, or delete them there and export with a new gradebook"
    ),
}
NOT_LISTED_BEFORE = (
    "your answer does not cover grades that the last export has not listed: check "
    "them, and repeat the command"
)


@dataclasses.dataclass
class Answers:
    """The values of --answer, and the command that they are for."""

    command: list[str]  # its words, without the program, --term and --answer
    term: Term | None = None
    was_imported: bool | None = None
    choices: dict[str, str] = dataclasses.field(default_factory=dict)  # by student

    def add(self, text: str) -> None:
        """Parses one value of --answer."""
        word, _, student = text.partition("=")
        if text in WAS_IMPORTED:
            is_contradiction = self.was_imported not in (None, WAS_IMPORTED[text])
            self.was_imported = WAS_IMPORTED[text]
        elif word in (KEEP, REPLACE) and student:
            is_contradiction = self.choices.setdefault(student, word) != word
        else:
            raise Fatal(
                f"--answer {text}: expected {', '.join(WAS_IMPORTED)}, "
                f"{KEEP}=STUDENT or {REPLACE}=STUDENT"
            )
        if is_contradiction:
            raise Fatal(f"--answer {text} contradicts another --answer")

    @property
    def are_given(self) -> bool:
        return self.was_imported is not None or bool(self.choices)

    def line(self, *texts: str) -> str:
        """Returns the command with these answers, indented for pasting."""
        options = [word for text in texts for word in ("--answer", text)]
        words = shlex.join([*self.command, *options])
        return terminal.INDENT + to_type.command(words, self.term)

    def line_with_choices(self, text: str) -> str:
        """Like line(), but keeps the answers about students."""
        choices = [f"{word}={student}" for student, word in self.choices.items()]
        return self.line(text, *choices)


def parse(
    texts: list[str], words: list[str], term: Term | None, **options: str | None
) -> Answers:
    """words, options: the rest of the export's command line."""
    for name, value in options.items():
        if value:
            words = [*words, f"--{name}", value]
    answers = Answers(words, term)
    for text in texts:
        answers.add(text)
    return answers


# --- the last import file ----------------------------------------------------


def new_download(import_file: ImportFile) -> str:
    return f"{import_file.lms.how_to_download} again, and pass it with --roster"


def settle_last_files(files: list[ImportFile], answers: Answers) -> None:
    """Raises Fatal with a question if a roster does not show the last export."""
    missing = [
        file for file in files if not file.last_file.settle(answers.was_imported)
    ]
    if not missing:
        return
    labs = ", ".join(file.book.name for file in missing)
    lines = [f"lab {labs}: the roster does not show the last export"]
    if any(file.last_file.was_shown for file in missing):
        lines.append(
            f"an earlier roster had newer grades, so {new_download(missing[0])}"
        )
    else:
        which = "that file" if len(missing) == 1 else "any of these files"
        lines[0] += f": did you import {which}?"
        lines += [
            "if not, and the roster has all grades that were entered, run:",
            answers.line_with_choices("not-imported"),
        ]
        lines.append(f"if you did, {new_download(missing[0])}")
    lines.append("if even a new download does not show it, use --answer imported")
    raise Fatal("\n".join(lines))


def check_rosters_are_new(files: list[ImportFile], answers: Answers) -> None:
    """Raises Fatal if points would be exported with the roster of an earlier export. An
    answer continues that export, so it may use the same roster."""
    if answers.are_given or not any(file.rows for file in files):
        return
    for file in files:
        if file.has_used_roster:
            raise Fatal(
                f"lab {file.book.name}: an earlier export has used the stored roster, "
                f"which lacks the grades that were entered since: {new_download(file)}"
            )


# --- single grades -----------------------------------------------------------


def differs(merge: Merge) -> bool:
    return merge.outcome.is_open or merge.outcome is Outcome.KEPT


class Choices:
    """Applies the answers about students to one import file after another."""

    def __init__(self, answers: Answers, files: list[ImportFile]) -> None:
        """files: those of the deadlines, in which the students are looked up."""
        self.for_all = answers.choices.get(EVERYONE, "")
        # In `term export`, a name must not reach a settled grade of another deadline.
        self.reopens = answers.command[0] != "term"
        self.by_uid: dict[str, str] = {}
        self.unused: dict[str, tuple[str, ...]] = {}  # the uids that a name stands for
        for student, word in answers.choices.items():
            if student == EVERYONE:
                continue
            books = [file.book for file in files]
            self.unused[student] = student_names.uids_of(books, "--answer", student)
            for uid in self.unused[student]:
                if self.by_uid.setdefault(uid, word) != word:
                    raise Fatal(f"--answer {word}={student} contradicts another one")

    def _answer_for(self, uid: str, outcome: Outcome) -> str:
        if uid in self.by_uid and (outcome.is_open or self.reopens):
            return self.by_uid[uid]
        if outcome is Outcome.ASKED or (outcome.is_open and self.for_all == KEEP):
            return self.for_all
        return ""

    def apply(self, import_file: ImportFile) -> None:
        for uid, merge in import_file.merges.items():
            answer = self._answer_for(uid, merge.outcome) if differs(merge) else ""
            if answer and merge.was_listed:
                merge.record_answer(answer)
            elif answer:
                name = import_file.book.grades[uid].person.name
                import_file.remarks[NOT_LISTED_BEFORE].append(name)
            if answer or merge.answer == self.by_uid.get(uid):
                self.unused = {
                    name: uids for name, uids in self.unused.items() if uid not in uids
                }

    def check_all_used(self) -> None:
        for student in self.unused:
            raise Fatal(f'--answer: the export does not ask about "{student}"')


def number_in(cell: str) -> str:
    return format_number(parse_number(cell), cell or "nothing")


def describe(import_file: ImportFile, uid: str) -> str:
    """Returns a line such as "Ann Ames: 22 in the LMS, 32 here (last export: 30)"."""
    book, merge = import_file.book, import_file.merges[uid]
    name = book.people.display_name(book.grades[uid].person)
    cell = import_file.roster_rows[uid][import_file.column.index]
    shown, points = number_in(without_status(cell)), number_in(merge.points)
    exported = merge.cell.record.exported
    facts = [f"last export: {number_in(exported)}" if exported else "never exported"]
    if uid in import_file.without_work:
        facts.append("no work")
    if merge.may_deduct:
        facts.append("late")
    if merge.is_penalized:
        facts.append("late: Canvas must not deduct a second time")
    return f"{name}: {shown} in the LMS, {points} here ({'; '.join(facts)})"


def print_differences(import_file: ImportFile) -> None:
    """Lists the students whose grade in the LMS is not ours. An answer may cover all
    of them, so even a terminal gets each open one."""
    for outcome, heading in HEADINGS.items():
        lines = [
            terminal.INDENT + describe(import_file, uid)
            for uid, merge in import_file.merges.items()
            if import_file.outcomes[uid] is outcome
            if outcome.is_open or not merge.answer
        ]
        if not outcome.is_open and terminal.is_too_long(len(lines)):
            rest = f"{terminal.INDENT}and {len(lines) - terminal.NAMES_MAX} more"
            lines = [*lines[: terminal.NAMES_MAX], rest]
        if lines:
            feedback.print_remark(f"lab {import_file.book.name}: {heading}:")
            print(*map(clean, lines), sep="\n", file=sys.stderr)


def print_commands(files: list[ImportFile], answers: Answers) -> None:
    """Prints the commands that answer the open questions of these files."""
    if not any(file.has_questions for file in files):
        return
    first, when = [], "to answer"
    if any(file.rows for file in files):
        first, when = ["not-imported"], "to answer before you import"
    feedback.print_remark(
        f"{when}, run one of these; write '*' for all, or repeat the option:"
    )
    for word in KEEP, REPLACE:
        print(answers.line(*first, f"{word}=STUDENT"), file=sys.stderr)
