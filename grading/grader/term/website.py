"""Builds a term's site, TERM/site/: the home page, and the published labs.

The pages come from the release that was handed out last, and the home page and
theme from the installed one. So a term of an earlier release gets them too.
"""
import pickle
import re
import shutil
from pathlib import Path

from grading.grader.base.errors import Fatal
from grading.grader.base.text import clean
from grading.grader.formats.term_settings import Term
from grading.grader.term import editions, publish, schedule
from grading.grader.term.editions import Edition
from grading.support import suites
from handout import leaks, tree
from handout.manual import content, home, markdown, website
from handout.manual.markdown import Files


def content_of(
    term: Term, published: list[Edition], texts: Files
) -> tuple[Files, leaks.Secrets]:
    """Returns the labs' files, and the solutions' text, which no page may have."""
    secrets = leaks.Secrets([], [])
    if not published:
        return {}, secrets
    newest = max(published, key=lambda edition: edition.date)
    with publish.made(
        editions.sources(term, newest.course),
        texts,
        ["-c", Path(content.__file__).read_text("utf-8")],
        LAB=",".join(edition.name for edition in published),
    ) as build:
        files, fields = pickle.loads((build / content.PRODUCT).read_bytes())
    vars(secrets).update(fields)
    return files, secrets


def without_lost_anchors(page: str, files: Files) -> bytes:
    """An assignment may link to a heading that a later release has renamed."""

    def mended(link: re.Match[str]) -> str:
        target = files.get(markdown.target(page, link[3]), b"")
        if link[4] and link[4] not in markdown.anchors(target.decode()):
            return f"{link[1]}[{link[2]}]({link[3]})"
        return link[0]

    return markdown.LINK.sub(mended, files[page].decode()).encode()


def build(term: Term, published: list[Edition]) -> Path:
    """Replaces the whole site, and returns its front page."""
    if not shutil.which("mkdocs", path=suites.environment()["PATH"]):
        raise Fatal(
            "the site needs the packages mkdocs, mkdocs-material, "
            "python3-markdown-it and python3-pygments"
        )
    course = home.Course(clean(term.name), rules=term.late.sentences())
    texts: Files = {}
    archives: Files = {}
    pages = {}
    for edition in published:
        edition.told = publish.announcement(term, edition)
        own = publish.assignment(term, edition)
        texts |= own
        page = next(path for path in own if path.endswith(tree.ASSIGNMENT))
        archive = publish.handout_path(term, edition)
        pages[edition.name] = page
        course.downloads[page] = home.DOWNLOADS + archive.name
        archives[course.downloads[page]] = archive.read_bytes()
    course.weeks = schedule.weeks(term, pages)
    files, secrets = content_of(term, published, texts)
    for page in pages.values():
        files[page] = without_lost_anchors(page, files)
    files = home.with_page(course, files | archives)
    try:
        is_written = website.publish(files, course.name, secrets, term.top / "site")
    except tree.Unusable as error:
        raise Fatal(str(error)) from None
    if not is_written:
        raise Fatal("the site has the faults that are listed above")
    return term.top / "site/index.html"
