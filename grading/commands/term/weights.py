"""Weighs a term's deadlines. By default, those of a lab share a weight of 1."""
from grading.commands.term import editions
from grading.commands.term.editions import Edition
from grading.gradebook.settings.term_settings import FORMAT, Deadline, Term


def maximum(deadline: Deadline, edition: Edition) -> float:
    """Returns the sum of a deadline's test points and manual points."""
    parts = deadline.parts or edition.parts
    tests = [test["points"] for test in edition.graded if test["part"] in parts]
    return float(sum(tests) + sum(deadline.manual_maximums.values()))


def share(deadline: Deadline, edition: Edition | None) -> float:
    """Returns the fraction of a lab's points that is due at a deadline. Until the lab
    is handed out, its points are unknown and the fractions are equal."""
    deadlines = deadline.term.deadlines_of(deadline.lab)
    if edition is None or len(deadlines) == 1:
        return 1 / len(deadlines)
    return maximum(deadline, edition) / sum(
        maximum(other, edition) for other in deadlines
    )


def of_deadline(deadline: Deadline, edition: Edition | None) -> float:
    """Returns a deadline's weight. `edition` is its lab as it was handed out, or None
    if the lab was not handed out yet."""
    if deadline.weight is not None:
        return deadline.weight
    return 1 if deadline.term.format == 1 else share(deadline, edition)


def of_term(term: Term) -> dict[str, float]:
    """Returns all weights, by the deadlines' names."""
    return {
        deadline.name: of_deadline(deadline, editions.latest(term, deadline.lab.name))
        for deadline in term.deadlines
    }


def warning(term: Term) -> str:
    """Returns a warning if the term has format 1 and gives a part of a lab the default
    weight of a whole lab. Returns "" otherwise."""
    names = [
        deadline.name
        for deadline in term.deadlines
        if deadline.weight is None and len(term.deadlines_of(deadline.lab)) > 1
    ]
    if term.format > 1 or not names:
        return ""
    return (
        "warning: in the total, each of these deadlines weighs as much as a whole lab: "
        f"{', '.join(names)}; set their weights in {term.path}, or set format = "
        f"{FORMAT} to weigh them by their points"
    )
