"""Builds a term's site, TERM/site/: the home page, the lectures, the published labs,
and the instructor's own files.

The labs' pages come from the newest release that was handed out. The home page, the
lectures and the theme come from the installed release, so that a term that began with
an earlier release also gets their current versions.

An *edition* is a lab with the term's tests and points, as it was handed out.
`edition.told` is the text of the dates and rules that it announced. Files maps a path
on the site to its contents. Start reading at build().
"""
import importlib.util
import pickle
import re
import shutil
import tempfile
from pathlib import Path

from grading.commands import to_type
from grading.commands.term import (
    course_sources,
    own_files,
    own_links,
    own_page,
    own_texts,
    publish,
    schedule,
)
from grading.commands.term.editions import Edition
from grading.gradebook.settings.term_settings import Term
from grading.grader.intake.lab_releases import word_in
from grading.support import disk_space, generated, suites, terminal, version, workbench
from grading.support.errors import Fatal
from grading.support.text import clean
from handout import last_archive, leaks, tree
from handout.manual import content, home, lectures, markdown, website
from handout.manual.markdown import Files

HOOK_MODULES = ("markdown_it", "pygments")  # imported by handout/manual/hooks.py


def run_content(
    sources: str, labs: str, texts: Files, *arguments: str
) -> tuple[Files, dict[str, object]]:
    """Runs handout/manual/content.py in a copy of these sources. Returns its files, and
    the attributes of its Secrets, since the sources may be of another release."""
    command = ["-c", Path(content.__file__).read_text("utf-8"), *arguments]
    with publish.run_in_copy(sources, texts, command, LAB=labs) as build:
        files, fields = pickle.loads((build / content.PRODUCT).read_bytes())
    return files, fields


def gallery_of(term: Term, sources: str, labs: str) -> Files:
    """Drawing the gallery builds the labs, which takes far longer than the rest of the
    site. Nothing else in the term changes its pages, so they are cached."""

    def draw(target: str) -> None:
        files, _ = run_content(sources, labs, {}, "gallery")
        workbench.lay(files, target)

    name = f"gallery-{labs}-of-{Path(sources).name}"
    kept = Path(workbench.kept(course_sources.tree_cache(term), name, draw))
    return {path: (kept / path).read_bytes() for path in generated.files_in(kept)}


def content_of(
    term: Term, published: list[Edition], texts: Files
) -> tuple[Files, leaks.Secrets]:
    """Returns the site's files for the published labs, and the text of the solutions,
    which must not appear on any page.

    They come from the newest sources of any edition. `texts` are the term's
    assignments, which replace the course's.
    """
    secrets = leaks.Secrets([], [])
    if not published:
        return {}, secrets
    newest = max(
        published, key=lambda each: (version.order_of(each.version), each.date)
    )
    sources = course_sources.source_tree(term, newest.course)
    labs = ",".join(edition.name for edition in published)
    files, fields = run_content(sources, labs, texts)
    vars(secrets).update(fields)
    return files | gallery_of(term, sources, labs), secrets


def without_lost_anchors(page: str, files: Files) -> bytes:
    """Returns the page with the #anchor removed from each link to a missing heading. A
    lab's page may link to a heading that a later release has renamed."""

    def checked_link(link: re.Match[str]) -> str:
        image_mark, text, path, anchor = link.groups()
        target = files.get(markdown.target(page, path), b"")
        if anchor and anchor not in markdown.anchors(target.decode()):
            return f"{image_mark}[{text}]({path})"
        return link[0]

    return markdown.LINK.sub(checked_link, files[page].decode()).encode()


def download_of(term: Term, edition: Edition) -> Path | None:
    """Returns the path of the lab's handout, or None if the handout may contain
    solutions and must stay off the site. Warns if its dates or rules are outdated, and
    raises Fatal if it is damaged."""
    archive = publish.handout_path(term, edition)
    advice = "run " + to_type.command(f"term handout {edition.name}", term)
    contents = last_archive.read(archive)
    if contents is None:
        raise Fatal(f"{archive} is damaged: {advice}")
    # course.toml may have changed since the handout was made.
    earlier = word_in(contents.manifest.decode(errors="replace"), "earlier")
    if earlier != "linked":  # "linked" includes earlier labs only as compiled code
        terminal.say(
            f'{archive} is not on the site: with earlier = "{earlier}", it may have '
            "solutions of earlier labs, so give it only to your class"
        )
        return None
    if edition.told != publish.announcement(term, edition):
        terminal.say(f"{archive} states other dates or rules than the site: {advice}")
    elif edition.texts != own_texts.read(term, edition.name).checksum:
        terminal.say(f"{archive} lacks your latest texts or files: {advice}")
    return archive


def require_mkdocs() -> None:
    """Raises Fatal if a package that renders the site is missing."""
    has_mkdocs = shutil.which("mkdocs", path=suites.environment()["PATH"])
    if not has_mkdocs or not all(map(importlib.util.find_spec, HOOK_MODULES)):
        raise Fatal(
            "the site needs the packages mkdocs, mkdocs-material, "
            "python3-markdown-it and python3-pygments"
        )


def build(term: Term, published: list[Edition]) -> Path:
    """Replaces the site's pages, and returns the path of its front page."""
    require_mkdocs()
    home_page = own_page.read(term)
    course = home.Course(clean(term.name), rules=term.describe_late_rules())
    texts: Files = {}
    archives: Files = {}
    assignment_pages = {}  # each assignment's path, by the lab's name
    for edition in published:
        archive = download_of(term, edition)
        # The site states the current dates and rules, even if the handout does not.
        edition.told = publish.announcement(term, edition)
        lab_texts = publish.assignment(term, edition)
        texts |= lab_texts
        page = next(path for path in lab_texts if path.endswith(tree.ASSIGNMENT))
        assignment_pages[edition.name] = page
        if archive:
            course.downloads[page] = home.DOWNLOADS + archive.name
            archives[course.downloads[page]] = archive.read_bytes()
    files, secrets = content_of(term, published, texts)
    for edition in published:
        page, own = assignment_pages[edition.name], own_texts.read(term, edition.name)
        files[page] = own_texts.applied_to(files[page], own, edition)
    lab_pages = markdown.pages_of(files)
    files |= lectures.files()
    for page in lab_pages:
        files[page] = without_lost_anchors(page, files)
    files |= archives
    attachments = own_files.read(term.directory)
    topics = None
    if home_page:
        resolver = own_links.Resolver(home_page, files | attachments)
        course.above = resolver.text(home_page.above)
        topics = resolver.topics_by_week()
        course.below = resolver.text(home_page.below)
    course.weeks = schedule.weeks(term, assignment_pages, topics)
    taught = [topic for week in course.weeks for topic in week.topics]
    files[lectures.INDEX] = lectures.index_page(taught)
    files = home.with_page(course, files)
    try:
        is_written = website.publish(
            files, course.name, secrets, term.directory / "site", attachments
        )
    except tree.Unusable as error:
        disk_space.expect(tempfile.gettempdir())  # a full disk may be the cause
        raise Fatal(str(error)) from None
    if not is_written:
        raise Fatal("the site has the faults that are listed above")
    return term.directory / "site/index.html"
