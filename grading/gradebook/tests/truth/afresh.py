"""Compares a command's outputs with those of a fresh computation (I11).

That computation takes no shortcut: it has no stamps, reads each result whole, and
scores the whole class for `explain`.
"""

import contextlib
import io
import shutil
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

from grading.commands import explain
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.reports.stamps import Stamps
from grading.gradebook.tests.stored_term import StoredTerm
from grading.results import sections

OUTPUTS = ("*.html", "*.csv", "*.zip", "results.json", "shown.json")
Outputs = dict[str, object]  # by path; "" has the printed text


def is_repeatable(words: tuple[str, ...]) -> bool:
    """Grading draws random numbers, and stores how long it took."""
    if words[0] == "term":
        return words[1] in ("table", "export")
    return words[0] in ("report", "export", "confirm", "withdraw")


@contextlib.contextmanager
def without_shortcuts() -> Iterator[None]:
    with (
        mock.patch.object(Stamps, "parts_of", lambda *_: {}),
        mock.patch.object(sections, "read_head", lambda *_: None),
        mock.patch.object(explain, "StudentLedger", lambda top, *_: Ledger(top)),
    ):
        yield


def unpacked(name: str, data: bytes) -> object:
    """Leaves out the times in archives."""
    if name.endswith(".zip"):
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            return {one: unpacked(one, archive.read(one)) for one in archive.namelist()}
    if name.endswith((".tar.gz", ".tgz")):
        with tarfile.open(fileobj=io.BytesIO(data)) as tar:
            return {one.name: tar.extractfile(one).read() for one in tar}
    return data


def outputs_in(top: Path, printed: str) -> Outputs:
    paths = [path for path in top.rglob("*") if any(map(path.match, OUTPUTS))]
    files = {str(path): unpacked(path.name, path.read_bytes()) for path in paths}
    return files | {"": printed}


def printed_by(term: StoredTerm, words: tuple[str, ...]) -> str:
    """Returns a command's output or refusal, and takes no time on the term's clock."""
    seconds = term.clock.seconds
    try:
        return term.run(*words)
    except AssertionError as refusal:
        return str(refusal)
    finally:
        term.clock.seconds = seconds


def fresh_outputs(term: StoredTerm, words: tuple[str, ...]) -> Outputs:
    """Runs a command in a copy that stands in for the term."""
    original = term.top.rename(term.place / "original")
    try:
        shutil.copytree(original, term.top)
        with without_shortcuts():
            return outputs_in(term.top, printed_by(term, words))
    finally:
        shutil.rmtree(term.top)
        original.rename(term.top)


def differences(expected: Outputs, got: Outputs) -> list[str]:
    return [
        f"{path or 'the output'}: expected {expected.get(path)}; got {got.get(path)}"
        for path in sorted(expected | got)
        if expected.get(path) != got.get(path)
    ]


def differences_in_explain(term: StoredTerm, student: str) -> list[str]:
    words = "explain", student
    with without_shortcuts():
        expected = printed_by(term, words)
    return differences({"": expected}, {"": printed_by(term, words)})
