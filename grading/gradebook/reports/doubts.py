"""Carries the doubts about people's grades over to their submission's score.

A Score belongs to a submission, and a Grade to a person. Some doubts are only
in the Grade, such as a newer upload that is not graded yet. Whatever shows a
submission's points takes its Score from here.
"""
import dataclasses

from grading.gradebook.ledger.book import Book
from grading.gradebook.scoring import points
from grading.gradebook.scoring.points import Score
from grading.results.results import Result

NOT_FINAL = "these points are not final yet"  # all that a student is told


def all_doubts(book: Book, result: Result, score: Score) -> list[str]:
    """Returns the distinct doubts about a submission's score and its authors'
    grades."""
    of_authors = [
        doubt.text
        for grade in book.grades_by_submission[result.name]
        for doubt in grade.doubts
    ]
    return list(dict.fromkeys(filter(None, [*of_authors, score.doubt])))


def of_submission(book: Book, result: Result, score: Score) -> str:
    """Returns the reasons why a submission's points are not final, or "" if they
    are."""
    return "; ".join(all_doubts(book, result, score))


def for_student(book: Book, result: Result, score: Score) -> Score:
    """Returns the score with NOT_FINAL in place of any doubt. A doubt's own text is for
    the instructor, since it names files and remedies."""
    if of_submission(book, result, score):
        return dataclasses.replace(score, doubt=NOT_FINAL)
    return score


def for_instructor(book: Book, result: Result, score: Score) -> Score:
    """Returns the score with the texts of all its doubts. An author's doubt is omitted
    if the submission's notes already give it as the reason for having no total."""
    already_noted = points.why_withheld(result, score)
    doubts = [
        text
        for text in all_doubts(book, result, score)
        if text != already_noted or text == score.doubt
    ]
    return dataclasses.replace(score, doubt="; ".join(doubts))
