"""Gives the provided files in the grader's tree the line numbers of the handout.

A handout lacks the marks of regions, and the staff's regions for other assignments
(handout/regions.py). The grader's tree must compile that code, but a stack in a report
must cite the lines that the student sees. So a file with such regions becomes:

    #if 0
    the handout's file, from its second line on
    #endif
    #line 1
    the whole file, with a #line before and after each region that the handout lacks

The compiler takes the numbers from the second copy. Tools that quote a line open the
file and count, so they find it in the first. Inside a region that the handout lacks,
the numbers remain those of the course's file.
"""
from collections.abc import Iterator
from pathlib import Path

from grading.grader.intake.lab_releases import Lab
from grading.support import workbench
from handout import regions
from handout.labs import OPEN

# `#if 0` cannot replace a first line that a later line closes.
OPENERS = ("/*", "#if")


def is_handed_out(piece: regions.Piece, lab: Lab, form: str) -> bool:
    if piece.kind == "staff":
        return regions.ships_with(piece, form)
    return piece.kind == "text" or regions.is_there(piece, lab.labs_so_far)


def with_directives(pieces: list[regions.Piece], lab: Lab, form: str) -> Iterator[str]:
    """Yields the lines of the second copy."""
    next_number = 1  # in the handout
    for piece in pieces:
        lines = piece.lines if piece.kind == "text" else piece.lines[1:-1]
        if is_handed_out(piece, lab, form):
            yield from lines
            next_number += len(lines)
        else:
            yield f"#line {piece.line + 1}\n"
            yield from lines
            yield f"#line {next_number}\n"


def renumbered(path: str, text: str, lab: Lab) -> str:
    """Returns a file with the same code, and the handout's line numbers. A file with
    solutions is not provided, and stays as it is."""
    if "SOLUTION BEGIN" in text:
        return text
    is_earlier_lab = not path.startswith(lab.folder + "/")
    form = "" if lab.form == OPEN and is_earlier_lab else lab.form
    try:
        pieces = regions.parse(path, text, ())
    except regions.MarkError:
        return text  # no handout has this file, and grading does not depend on marks
    handed_out = regions.render(path, pieces, (), lab.labs_so_far, form)
    if all(is_handed_out(piece, lab, form) for piece in pieces):
        return handed_out
    if handed_out.startswith(OPENERS):
        return text
    first_copy = handed_out.partition("\n")[2]
    second_copy = "".join(with_directives(pieces, lab, form))
    return f"#if 0\n{first_copy}\n#endif\n#line 1\n{second_copy}"


def apply(lab: Lab, tree: str) -> None:
    """Rewrites the provided files in a copy of the lab's sources."""
    files = {}
    for path in lab.given - lab.unshipped:
        copy = Path(tree, path)
        if path.endswith((".c", ".h")) and copy.exists():
            text = copy.read_bytes().decode(errors="surrogateescape")
            files[path] = renumbered(path, text, lab).encode(errors="surrogateescape")
    workbench.lay(files, tree)
