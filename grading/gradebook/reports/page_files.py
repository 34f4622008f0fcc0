"""Keeps DIR/pages/ up to date, and renders only the pages whose inputs have changed."""
from pathlib import Path

from grading.gradebook.ledger.book import Book
from grading.gradebook.records import last_reports
from grading.gradebook.reports import stamps, student_page
from grading.gradebook.reports.stamps import Stamps
from grading.gradebook.reports.student_page import Page
from grading.results import results
from grading.support import edits

PART = "page"  # a page's only part, in its stamp


def checksum_of(page: Page) -> str:
    """Returns a checksum of everything that a page is rendered from."""
    inputs = [
        results.fingerprint(value) if isinstance(value, results.Result) else value
        for value in page
    ]
    return stamps.checksum_of(inputs)


def name_of(page: Page) -> str:
    return f"pages/{page.result.name}.html"


def is_stored(page: Page, checksum: str, stamped: Stamps) -> bool:
    return stamped.parts_of(name_of(page)) == {PART: checksum}


def content_of(page: Page, stamped: Stamps) -> bytes:
    """Returns a page's HTML, from pages/ if it is there."""
    if is_stored(page, checksum_of(page), stamped):
        return Path(stamped.path_of(name_of(page))).read_bytes()
    return student_page.render(page)


def write_all(book: Book, stamped: Stamps) -> None:
    """Writes the page of each submission that counts, and removes all others."""
    pages, checksums = {}, {}  # by name
    for result, score in book.scored:
        page = student_page.page_of(book, result, score)
        checksum = checksum_of(page)
        if not is_stored(page, checksum, stamped):
            pages[name_of(page)] = student_page.render(page)
            checksums[name_of(page)] = checksum
    edits.write(book.directory, pages)
    for name, checksum in checksums.items():
        stamped.record(name, {PART: checksum})
    remove_others(book.directory, {result.name for result, _ in book.scored})


def remove_others(directory: str, names: set[str]) -> None:
    """Deletes the pages that the last reports had, except those with these names. Other
    files in pages/ are the instructor's."""
    paths = Path(directory).glob("pages/*.html")
    others = [path for path in paths if path.stem not in names]
    if not others:
        return
    written = last_reports.Summaries(directory).by_name
    edits.move_edited(directory, [f"pages/{path.name}" for path in others])
    for path in others:
        if path.stem in written:
            path.unlink(missing_ok=True)
