"""Opens the term in which a command works, and its table of totals.

This is all that `grade explain` needs of a term. It imports none of the other commands,
which take longer to load than one student's grades take to compute.
"""
from argparse import Namespace

from grading.commands import directories
from grading.commands.term import weights
from grading.commands.term.layout import check_decisions, check_files
from grading.gradebook.exports.term_table import TermTable
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.term_settings import FILE, Term
from grading.grader.sandbox import solutions
from grading.support.errors import Fatal


def term_of(args: Namespace) -> Term | None:
    """Returns the term that contains --term, --out or the working directory. Without a
    term, returns None, or raises Fatal if the command needs one."""
    directory = getattr(args, "out", "")  # not every command has this option
    term = term_settings.find_term(args.term or directory or ".")
    if term is None and (args.term or args.action == "term"):
        raise Fatal(
            f"there is no {FILE} in {args.term or 'this directory'}: "
            "name the term with --term, or create one with "
            "grading/grade term new DIR"
        )
    if term:
        is_dry_run = getattr(args, "dry_run", False)
        directories.open_top(str(term.directory), is_dry_run)
        term = term_settings.read(term.directory)  # a migration may have changed it
        solutions.private.append(str(term.directory))  # hides it from students' code
        check_files(term)
        if "export" not in (args.action, getattr(args, "term_command", "")):
            check_decisions(term)  # an export does so once it can set its file aside
    return term


def table_of(term: Term, ledger: Ledger) -> TermTable:
    """Returns the table of all students' points in the term's graded deadlines."""
    books = {book.name: book for book in ledger.graded_books(term.deadlines)}
    return TermTable(term, ledger, books, weights.of_term(term))
