"""Writes the commands that the output tells an instructor to type.

Such a command must work as printed. In a clone, `grading/grade` works only in the top
directory, and a term's commands need `--term` outside of the term. For example, a clone
in /course and a term in /fall give these forms of one command:

    in /course    grading/grade term check --term /fall
    in /fall      /course/grading/grade term check
"""
import re
import shlex
from pathlib import Path

from grading.commands.usage import COMMAND, SCRIPT
from grading.gradebook.settings.term_settings import Term
from grading.support.version import TOP

MENTION = re.compile(rf"(?<![\w/]){SCRIPT}(?= )")


def program(directory: Path = Path()) -> str:
    """Returns the word that starts the grader in a directory."""
    is_installed = COMMAND != SCRIPT  # it is on the PATH then
    if is_installed or directory.resolve() == TOP.resolve():
        return COMMAND
    return shlex.quote(str(TOP / SCRIPT))


def command(words: str, term: Term | None = None) -> str:
    """Returns a command for the working directory. `term` is the term that the command
    is about, if any."""
    line = f"{program()} {words}"
    if term is None or Path.cwd().is_relative_to(term.directory):
        return line
    return f"{line} --term {shlex.quote(str(term.directory))}"


def with_program(message: str) -> str:
    """Adapts a message that mentions `grading/grade` to the working directory."""
    return MENTION.sub(lambda _: program(), message)
