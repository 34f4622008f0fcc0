"""Finds the code that a student has written, by comparing it with the handout.

An oral check should ask about the student's own code. The handout has a *stub* for each
function that students must write. A function counts as written if it has a word that
its stub lacks. For example, `return ballot > a->promised;` is written, but a stub that
only got a `return false;` is not.
"""
import enum
from collections.abc import Mapping
from typing import NamedTuple

from grading.commands.questions.catalog import AskedQuestion
from grading.commands.questions.functions import Function, FunctionIndex
from grading.grader.intake.lab_releases import Lab
from grading.results import results
from grading.results.results import Result
from handout import regions

# Words that a student may add only to make a stub compile. They are not work.
FILLER = frozenset(("return", "void", "true", "false", "NULL"))
WRITTEN_SHARE_MIN = 0.5  # a part counts as written if this share of its stubs is


class CodeState(enum.IntEnum):
    """What a submission has of the code that a question is about. The draw prefers
    the states in this order."""

    WRITTEN = enum.auto()
    NOT_FOUND = enum.auto()  # the student may have renamed it
    UNWRITTEN = enum.auto()  # the student has left the handout's stub
    NOT_ASSIGNED = enum.auto()  # the student's handout did not ask for the file


class SheetItem(NamedTuple):
    """A question, with the student's code that it is about."""

    asked: AskedQuestion
    state: CodeState
    code: list[Function]  # the function, and then its helpers; may be empty


def index_functions(files: Mapping[str, bytes]) -> FunctionIndex:
    """Returns an index of the functions in these files, which are given by path."""
    return FunctionIndex({path: text.decode() for path, text in files.items()})


def adds_to(function: Function, handout_version: Function | None) -> bool:
    """Returns whether `function` has a word that the handout's version lacks.

    Reformatting a stub or deleting from it adds nothing. A function that the handout
    does not have (`handout_version` is None) always counts as added.
    """
    if handout_version is None:
        return True
    new_words = function.words - handout_version.words - FILLER
    return bool(new_words)


class StarterCode:
    """The files that students edit, as they were handed out."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.functions = index_functions(lab.owned)  # the files, with their stubs
        # Maps each part to the functions that students write for it. A part without
        # stubs of its own extends the previous part's functions, so it gets those.
        self.stubs: dict[str, list[Function]] = {}
        stubs: list[Function] = []
        for part in lab.parts:
            if own_stubs := self._stubs_of(part):
                stubs = own_stubs
            self.stubs[part] = stubs

    def _stubs_of(self, part: str) -> list[Function]:
        """Returns the handout's functions that students write for this part alone.

        These are the stubs that remain unchanged when all other parts are solved.
        """
        lab = self.lab
        labs_so_far = range(int(lab.number) + 1)
        # `pieces` has each file split into given code and the parts' solutions.
        # render() keeps the solutions of the listed parts, and puts stubs in place of
        # the others.
        others_solved = {
            path: regions.render(
                path, pieces, regions.parts_of(pieces) - {part}, labs_so_far, lab.form
            )
            for path, pieces in lab.pieces.items()
        }
        without_part = {function.text for function in FunctionIndex(others_solved)}
        solution = {function.text for function in index_functions(lab.solved)}
        unsolved = without_part - solution
        return [function for function in self.functions if function.text in unsolved]


class StudentCode:
    """A student's code, compared with the handout."""

    def __init__(self, result: Result, handout: StarterCode) -> None:
        self.handout = handout
        # The files that the handout asked for: those handed in, and those that were
        # not.
        self.assigned_paths = {*result.taken, *result.missing}
        # A file that the student did not submit counts as it was handed out.
        owned = handout.lab.owned
        missing = {path: owned.get(path, b"").decode() for path in result.missing}
        self.functions = FunctionIndex(missing | results.complete(result).code)
        self.share_by_part = {part: self._share_written(part) for part in handout.stubs}

    def find(self, name: str, path: str) -> Function | None:
        """Returns the student's version of the handout's function `name` in `path`, or
        None.

        The student may have moved the function to another file. But if the handout
        already has a function of this name in that file, it is a different function.
        """
        function = self.functions.find(name, path)
        if function is None or function.path == path:
            return function
        handout_version = self.handout.functions.find(name, function.path)
        if handout_version and handout_version.path == function.path:
            return None
        return function

    def is_written(self, function: Function) -> bool:
        """Returns whether the student has added code to this function."""
        handout_version = self.handout.functions.find(function.name, function.path)
        return adds_to(function, handout_version)

    def _share_written(self, part: str) -> float:
        """Returns the fraction of a part's stubs that the student has filled in,
        renamed or removed. Returns 1 for a part without stubs."""
        functions = [
            self.find(stub.name, stub.path) for stub in self.handout.stubs[part]
        ]
        is_done = [
            function is None or self.is_written(function) for function in functions
        ]
        return sum(is_done) / len(is_done) if is_done else 1

    def state(self, asked: AskedQuestion) -> CodeState:
        """Returns how much the student has written of the code that a question is
        about."""
        share = self.share_by_part.get(asked.run.part, 0)
        if asked.rule:
            # Any function of the part may keep the rule, so the whole part decides.
            return (
                CodeState.WRITTEN if share >= WRITTEN_SHARE_MIN else CodeState.UNWRITTEN
            )
        if share == 0:
            # The part is untouched, so any code in the function is an earlier part's.
            return CodeState.UNWRITTEN
        function = self.find(asked.question.function, asked.run.file)
        if function:
            return (
                CodeState.WRITTEN if self.is_written(function) else CodeState.UNWRITTEN
            )
        if asked.run.file in self.assigned_paths:
            return CodeState.NOT_FOUND
        return CodeState.NOT_ASSIGNED

    def item(self, asked: AskedQuestion) -> SheetItem:
        """Returns the question with the code to print beside it. A question gets no
        code if it is about a rule, or about a function that is unwritten or missing."""
        state = self.state(asked)
        function = self.find(asked.question.function, asked.run.file)
        if asked.rule or state is not CodeState.WRITTEN or function is None:
            return SheetItem(asked, state, [])
        return SheetItem(
            asked, state, self.functions.with_helpers(function, self.is_written)
        )
