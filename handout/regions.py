"""regions - solution regions in the reference, and skeletons without them.

In .c, .h and .proto files, each mark alone in its line:

    // SOLUTION BEGIN II; stub: not_implemented("II job_request");
    // SOLUTION END        what a student writes; the stub stands for it
    // STAFF BEGIN         what never ships: a hidden test, say
    // STAFF END
    // STAFF BEGIN raft    what ships with the assignment 3-raft alone
    // STAFF BEGIN guided  what ships with all but the open form
    // LAB 1 BEGIN         what ships if lab 1 does: where shared code names a
    // LAB 1 END           lab
    // LAB 2+ BEGIN        what ships if lab 2 or a later one does
    // LAB 2+ END

A skeleton has `// Your code here (II).` and the stub, if there is one. After
`SOLUTION BEGIN II step 3`, it names the step instead, except in the open form.
Adjacent regions share one mark: `// Your code here (II, III).`
"""
import re
import sys
from typing import Any, Collection, Iterable, NamedTuple, Optional

from handout import c_text

SUFFIXES = (".c", ".h", ".proto")
UNSOLVED_H = "common/runtime/unsolved.h"
INCLUDE = f'#include "{UNSOLVED_H}"'

BEGIN = re.compile(r"( *)// SOLUTION BEGIN (\S+?)(?: step (\d+))?"
                   r"(?:; stub: (.*))?")
ANY_MARK = re.compile(r"//\s*(?:SOLUTION|STAFF|LAB)\b|SOLUTION (?:BEGIN|END)|"
                      r"STAFF (?:BEGIN|END)|LAB \d+\+? (?:BEGIN|END)")
UNSOLVED = re.compile(
    r'(?:\(void\)\w+, )?'
    r'(return )?(?:not_implemented|not_yet)\("([^"]*)"\)(?(1), \w+);')
SAYS_SO = re.compile(r"\b(?:not_implemented|not_yet)\b")
NOT_YET = re.compile(r'\bnot_yet\("([^"]*)"\)')
GUIDED = re.compile(rb"(?ms)^ *// STAFF BEGIN guided$.*?// STAFF END\n")
QUOTED = re.compile(r'#include "([^"]+)"')


class Piece(NamedTuple):
    """A stretch of a file."""
    kind: str         # text, solution, staff or lab
    lines: list[str]  # as they stand, the marks included
    line: int         # of the first one
    part: str = ""              # of a solution, as the next two; of staff: the
                                # assignment that it ships with
    stub: Optional[str] = None
    indent: str = ""
    labs: range = range(0)      # of a lab: those that it ships with
    step: int = 0               # of a solution; 0 if its mark names none


class MarkError(Exception):
    """What is wrong where: file:line: sentence."""

    def __init__(self, path: str, line: int, text: str) -> None:
        super().__init__(f"{path}:{line}: {text}")


def has_marks(path: str) -> bool:
    return path.endswith(SUFFIXES)


# --- reading -----------------------------------------------------------------

def source_text(path: str, root: str = ".") -> str:
    with open(f"{root}/{path}", "rb") as file:
        data = file.read()
    try:
        return data.decode()
    except UnicodeDecodeError as wrong:
        raise MarkError(path, data.count(b"\n", 0, wrong.start) + 1,
                        "this line is not UTF-8") from None


def check_stub(path: str, line: int, part: str, stub: str,
               before: list[str]) -> None:
    """A stub is one statement; not_implemented and not_yet name the part and the
    function that it stands in, and may be followed by what it returns."""
    bare = re.sub(r'"(\\.|[^"\\])*"', "", stub)
    if not stub.endswith(";") or '"' in bare or \
            any(bare.count(pair[0]) != bare.count(pair[1])
                for pair in ("()", "{}", "[]")):
        raise MarkError(path, line, f"the stub `{stub}` is not one statement")
    if not SAYS_SO.search(stub):
        return
    match = UNSOLVED.fullmatch(stub)
    functions = c_text.FUNCTION.findall("".join(before))
    wanted = f"{part} {functions[-1]}" if functions else part
    if match is None or match[2] != wanted:
        raise MarkError(path, line, "the stub does not say "
                        f'not_implemented("{wanted}");')


def read_mark(path: str, number: int, line: str, parts: Collection[str],
              before: list[str]) -> Optional[tuple[str, bool, dict[str, Any]]]:
    """(kind, is it a begin, what a piece needs); None: no mark."""
    match = BEGIN.fullmatch(line)
    if match:
        indent, part, step, stub = match.groups()
        if part not in parts:
            raise MarkError(path, number, f"no part {part} here; there are: "
                            + (", ".join(parts) or "none"))
        if stub is not None:
            check_stub(path, number, part, stub, before)
        return "solution", True, {"part": part, "stub": stub, "indent": indent,
                                  "step": int(step or 0)}
    match = re.fullmatch(r" *// LAB (\d+)(\+?) (BEGIN|END)", line)
    if match:
        first = int(match[1])
        last = sys.maxsize if match[2] else first + 1
        return "lab", match[3] == "BEGIN", {"labs": range(first, last)}
    match = re.fullmatch(r" *// STAFF BEGIN ([a-z]+)", line)
    if match:
        return "staff", True, {"part": match[1]}
    match = re.fullmatch(r" *// (SOLUTION|STAFF) (BEGIN|END)", line)
    if match and (match[1], match[2]) != ("SOLUTION", "BEGIN"):
        return match[1].lower(), match[2] == "BEGIN", {}
    if ANY_MARK.search(line):
        raise MarkError(path, number, "no mark that makes sense: "
                        f"{line.strip()}")
    return None


def parse(path: str, text: str, parts: Collection[str]) -> list[Piece]:
    """The pieces of a file, in order. parts: those that may stand in it."""
    lines = text.splitlines(keepends=True)
    pieces, start, opened = [], 0, None
    for i, line in enumerate(lines):
        if "SOLUTION" not in line and "STAFF" not in line and \
                "LAB" not in line:
            continue
        mark = read_mark(path, i + 1, line.rstrip("\n"), parts, lines[:i])
        if mark is None:
            continue
        kind, begins, more = mark
        if begins and opened:
            raise MarkError(path, i + 1, f"begins in the region of line "
                            f"{opened[1] + 1}, which has not ended")
        if not begins and (not opened or opened[0] != kind or
                           more not in ({}, opened[2])):
            raise MarkError(path, i + 1, "ends what has not begun")
        if begins:
            pieces.append(Piece("text", lines[start:i], start + 1))
            start, opened = i, (kind, i, more)
        else:
            pieces.append(Piece(kind, lines[start:i + 1], start + 1,
                                **opened[2]))
            start, opened = i + 1, None
    if opened:
        raise MarkError(path, opened[1] + 1, "begins and does not end")
    return pieces + [Piece("text", lines[start:], start + 1)]


def parts_of(pieces: Iterable[Piece]) -> set[str]:
    return {p.part for p in pieces if p.kind == "solution"}


# --- writing -----------------------------------------------------------------

def placeholder(piece: Piece) -> list[str]:
    """What stands for a region in a skeleton: its lines."""
    lines = [f"{piece.indent}// Your code here ({piece.part}).\n"]
    if piece.stub is not None:
        lines.append(f"{piece.indent}{piece.stub}\n")
    return lines


def by_step(pieces: Iterable[Piece], solved: Collection[str],
            log: str = "") -> list[Piece]:
    """The pieces, with the steps of unsolved regions in place of their parts.
    The open form has other steps than those that the marks name."""
    return [p._replace(part=f"step {p.step}")
            if p.step and p.part not in solved and log != "open" else p
            for p in pieces]


def joined(pieces: Iterable[Piece], solved: Collection[str]) -> list[Piece]:
    """The pieces, with adjacent unsolved regions as one that names all their
    parts. A region with a stub is in a function, and keeps its own mark."""
    found: list[Piece] = []
    for piece in (p for p in pieces if p.lines):
        last = found[-1] if found else None
        if last and not (last.stub or piece.stub) and all(
                p.kind == "solution" and p.part not in solved
                for p in (last, piece)):
            names = dict.fromkeys([*last.part.split(", "), piece.part])
            found[-1] = last._replace(part=", ".join(
                sorted(names, key=lambda name: (len(name), name))
                if piece.part.startswith("step ") else names))
        else:
            found.append(piece)
    return found


def place_of_include(path: str, lines: list[str]) -> int:
    """Where the line INCLUDE goes: sorted, behind the file's own header."""
    own = re.sub(r"\.c$", ".h", path)
    last = 0
    for i, line in enumerate(lines):
        match = QUOTED.match(line)
        if match and match[1] != own and match[1] > UNSOLVED_H:
            return i
        if line.startswith("#include"):
            last = i + 1
    return last


def is_there(piece: Piece, there: Iterable[int]) -> bool:
    """Does what is about labs ship with these?"""
    return any(number in piece.labs for number in there)


def ships_with(piece: Piece, log: str) -> bool:
    """Does a region of the staff ship with this assignment?"""
    return log != "open" if piece.part == "guided" else piece.part == log != ""


def render(path: str, pieces: Iterable[Piece], solved: Collection[str],
           there: Iterable[int], log: str = "") -> str:
    """The file as students get it. solved: the parts that are; there: the
    labs; log: the assignment, "" for a lab's first one."""
    lines, stubbed = [], False
    for piece in joined(by_step(pieces, solved, log), solved):
        if piece.kind == "text":
            lines += piece.lines
        elif piece.kind == "solution" and piece.part not in solved:
            lines += placeholder(piece)
            stubbed = stubbed or bool(SAYS_SO.search(piece.stub or ""))
        elif piece.kind == "solution" or \
                (piece.kind == "lab" and is_there(piece, there)) or \
                (piece.kind == "staff" and ships_with(piece, log)):
            lines += piece.lines[1:-1]
    if stubbed and INCLUDE + "\n" not in lines:
        lines.insert(place_of_include(path, lines), INCLUDE + "\n")
    text = "".join(lines)
    match = ANY_MARK.search(text)
    if match:
        raise MarkError(path, text.count("\n", 0, match.start()) + 1,
                        f"is left in what ships: {match.group()}")
    return text


def without_marks(pieces: Iterable[Piece]) -> str:
    """The whole file, for reading."""
    return "".join(
        line for piece in pieces
        for line in (piece.lines if piece.kind == "text" else piece.lines[1:-1]))


def lay_back(skeleton: str, reference: list[Piece],
             there: Iterable[int], log: str = "") -> Optional[str]:
    """The reference's pieces put into a skeleton as it was handed out, with
    these labs; None if the skeleton is not the reference with nothing but its
    regions gone."""
    rest = skeleton
    if not any(INCLUDE + "\n" in p.lines for p in reference):
        rest = rest.replace(INCLUDE + "\n", "", 1)
    for piece in joined(by_step(reference, (), log), ()):
        ships = piece.lines
        if piece.kind == "solution":
            ships = placeholder(piece)
        elif piece.kind == "staff" and not ships_with(piece, log) or \
                (piece.kind == "lab" and not is_there(piece, there)):
            ships = []
        elif piece.kind != "text":
            ships = piece.lines[1:-1]
        if not rest.startswith("".join(ships)):
            return None
        rest = rest[len("".join(ships)):]
    return "".join("".join(p.lines) for p in reference) if rest == "" else None
