"""Decides what students may see of their submission.

Every report and export for students takes its Result and Score from this module.
"""
import dataclasses

from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.reports import doubts
from grading.gradebook.scoring.points import Score
from grading.results import hidden_tests, identical
from grading.results.results import Result, complete

NOT_FINAL = "these points are not final yet"


def visible_score(book: Book, result: Result, score: Score) -> Score:
    """Returns a score without the texts of its doubts."""
    if doubts.why_not_final(book, result, score):
        return dataclasses.replace(score, doubt=NOT_FINAL)
    return score


def visible_result(result: Result, reveal: str) -> Result:
    """Returns a result without the secrets of hidden tests, and without the names of
    identical submissions. complete() cannot bring them back."""
    result = hidden_tests.masked(result, reveal)
    notes = [note for note in result.notes if not identical.is_private(note)]
    return dataclasses.replace(result, notes=notes, identical=[], abridged="")


def for_student(book: Book, result: Result, score: Score) -> ScoredResult:
    """Returns what is visible of a submission, with its code and output."""
    shown = visible_result(complete(result), book.reveal)
    return shown, visible_score(book, result, score)
