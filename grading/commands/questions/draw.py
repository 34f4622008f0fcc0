"""Chooses each student's questions for an oral check.

The choice looks random, but depends only on the grading directory's secret key, the
students, the available questions, and the code that they have written. So it can be
repeated, but students cannot predict it.

If the instructor holds a second check, that is another *round*, with other questions.

An AskedQuestion is about one function, or about one `rule` of the assignment. Its
`scenario` is the simulated test whose recorded run answers it.
"""
import collections
import hmac
from collections.abc import Callable

from grading.commands.questions.catalog import AskedQuestion
from grading.commands.questions.work import CodeState

QUESTIONS_PER_SHEET = 3


def keyed_hash(key: bytes, *words: str) -> str:
    """Returns a hash of the words that cannot be computed without the key."""
    text = "\0".join(("oral check", *words))
    return hmac.new(key, text.encode(errors="replace"), "sha256").hexdigest()


def are_alike(one: AskedQuestion, other: AskedQuestion) -> bool:
    """Returns whether two questions show the same function or rule, or have the same
    run."""

    def subject(asked: AskedQuestion) -> str:
        return asked.rule or f"{asked.run.file} {asked.question.function}"

    if subject(one) == subject(other):
        return True
    return one.question.scenario == other.question.scenario


class QuestionDraw:
    """Draws the questions for the members of one team, or for one student.

    pool: the questions to choose from.
    state: says whether the team has written the code that a question is about.
    """

    def __init__(
        self,
        key: bytes,
        pool: list[AskedQuestion],
        state: Callable[[AskedQuestion], CodeState],
    ):
        self.key = key
        self.pool = pool
        self.states = {asked.question.name: state(asked) for asked in pool}
        # How often each question was drawn for the team, and for each member.
        self.team_counts: collections.Counter[str] = collections.Counter()
        self.person_counts: collections.Counter[tuple[str, str]] = collections.Counter()

    def next_sheet(self, person: str) -> list[AskedQuestion]:
        """Draws a student's next sheet. It prefers questions about code that the
        student has written, and avoids the student's earlier questions and then those
        of teammates."""
        chosen: list[AskedQuestion] = []

        def rank(asked: AskedQuestion) -> tuple[object, ...]:
            """Returns a sort key; the question with the lowest one is drawn."""
            name = asked.question.name
            return (
                self.states[name],
                self.person_counts[person, name],
                self.team_counts[name],
                sum(are_alike(asked, other) for other in chosen),
                keyed_hash(self.key, person, name),  # breaks ties unpredictably
            )

        for _ in range(min(QUESTIONS_PER_SHEET, len(self.pool))):
            remaining = [asked for asked in self.pool if asked not in chosen]
            chosen.append(min(remaining, key=rank))
        for asked in chosen:
            self.team_counts[asked.question.name] += 1
            self.person_counts[person, asked.question.name] += 1
        return chosen

    def draw_round(
        self, people: list[str], round_number: int
    ) -> dict[str, list[AskedQuestion]]:
        """Returns each member's questions for a round, counted from 1. The earlier
        rounds are drawn first, so that this round avoids their questions."""
        sheets = {}
        for _ in range(round_number):
            sheets = {person: self.next_sheet(person) for person in sorted(people)}
        return sheets
