"""Checks the links of the instructor's page, and resolves them against the site.

A link to a page or handout that students will get later becomes plain text.

The instructor's page is TERM/home.md, which own_page.py parses into Lines. A page's
*published* text is the one on the site, and its *installed* text is the one in the
installed course, which may be newer. line.refuse() raises Fatal for that line.
"""
import collections
import os
import re
import urllib.parse
from pathlib import Path

from grading.commands.term.own_page import CODE, Line, Page
from handout import assignments, labs, tree
from handout.manual import home, lectures, markdown
from handout.manual.markdown import Files

# Matches the path of a page for students: of a lab, of the manual, or a lecture.
FOR_STUDENTS = re.compile(rf"(lab\d[^/]*/|docs/learn/|{tree.BACKGROUND}).*\.md")
HANDOUTS = [f"{home.DOWNLOADS}lab{name}.tar.gz" for name in assignments.NAMES]
LOCAL = r"""(?![\s<"']*\w+:)"""  # the address that follows has no scheme
# Matches [text](address) for an address within the site. It also matches CODE, without
# these groups, so that the links in code are skipped.
LINK = re.compile(
    rf'{CODE}|\[(?P<text>[^][]*)\]\({LOCAL}(?P<address>[^)]*?)(?: "[^"]*")?\)'
)
# A link that spans lines, a link's definition, or a link in HTML.
OTHER_LINK = re.compile(rf"(?i)(\]\(|^ *\[[^]]+\]:(?= *\S+[./]\w)|\shref=){LOCAL}")
IMAGE = re.compile(r"(?i)!\[|<[^>]*\ssrc=")


def has_heading(page: bytes, anchor: str) -> bool:
    """Returns whether the page has a heading with this anchor, or the anchor is
    empty."""
    return not anchor or anchor in markdown.anchors(page.decode())


def lecture_in(text: str) -> str:
    """Returns the path of the first lecture that a text links to, or ""."""
    paths = [path for path, _anchor in markdown.links("", text)]
    return next((path for path in paths if path.startswith(tree.BACKGROUND)), "")


class Resolver:
    """Rewrites the links on the instructor's page."""

    def __init__(self, page: Page, files: Files) -> None:
        self.page = page
        self.files = files  # the site's files, by path

    def versions_of(self, path: str) -> list[bytes]:
        """Returns the published text of a page, and then its installed text, omitting
        either if it does not exist. An empty path means the instructor's page."""
        if not path:
            lines = [*self.page.above, *self.page.below]
            return ["\n".join(line.text for line in lines).encode()]
        if not FOR_STUDENTS.fullmatch(path):
            return []
        versions = [self.files[path]] if path in self.files else []
        if Path(labs.TOP, path).is_file():
            versions.append(Path(labs.TOP, path).read_bytes())
        return versions

    def own_file_at(self, address: str, line: Line) -> str | None:
        """Returns the URL of the instructor's file that a link names, or None if the
        link leads outside of their directory. Raises Fatal if the file is missing."""
        url, mark, anchor = address.strip("<>").partition("#")
        path = os.path.normpath(urllib.parse.unquote(url))
        if not path.startswith(home.OWN_FILES):
            return None
        if path not in self.files:
            line.refuse(
                f'"{address}": {home.OWN_FILES} has no such file; hidden files and '
                "symbolic links are not published"
            )
        return urllib.parse.quote(path) + mark + urllib.parse.quote(anchor, "=&%")

    def target_of(self, address: str, line: Line) -> str | None:
        """Returns a link's target on the site, or None if that is not published yet.
        Raises Fatal for an invalid address."""
        if own_file := self.own_file_at(address, line):
            return own_file
        path, _, anchor = os.path.normpath(address).partition("#")
        if path in HANDOUTS:
            return path if path in self.files else None
        versions = self.versions_of(path)
        if not versions:
            line.refuse(
                f'"{address}" is not a page for students: write a path such as '
                f"{home.SETUP} or {home.OWN_FILES}slides.pdf, or a full address "
                "with https://"
            )
        if not any(has_heading(version, anchor) for version in versions):
            line.refuse(f'"{address}": the page has no such heading')
        if path and path not in self.files:
            return None
        if anchor and has_heading(versions[0], anchor):
            return f"{path}#{anchor}"
        return path

    def resolved(self, text: str, line: Line) -> str:
        """Returns a line, or one cell of it, with its links rewritten."""

        def link(match: re.Match[str]) -> str:
            if match["address"] is None:
                return match[0]  # it is code
            target = self.target_of(match["address"], line)
            return (
                f'<a href="{target}">{match["text"]}</a>' if target else match["text"]
            )

        if line.is_code:
            return text
        if IMAGE.search(re.sub(CODE, "", text)):
            line.refuse("the site cannot embed an image or other file: link to it")
        if OTHER_LINK.search(LINK.sub("", text)):
            line.refuse("write a link within the site on one line, as [text](address)")
        return LINK.sub(link, text)

    def text(self, lines: list[Line]) -> str:
        """Returns the lines as one text, with their links rewritten."""
        return "\n".join(self.resolved(line.text, line) for line in lines)

    def cited(self, name: str) -> str:
        """Links a name such as "Lamport 1978" to the list of readings."""
        anchor = markdown.slug(name)
        if anchor and has_heading(self.files[lectures.READINGS], anchor):
            return f'<a href="{lectures.READINGS}#{anchor}">{name}</a>'
        return name

    def topics_by_week(self) -> dict[int, list[home.Topic]]:
        """Returns the schedule's topics by week, with their links resolved."""
        by_week = collections.defaultdict(list)
        for row in self.page.rows:
            title = self.resolved(row.topic, row.line)
            names = self.resolved(row.reading, row.line).split("; ")
            reading = "; ".join(map(self.cited, names))
            topic = home.Topic(title, reading, lecture_in(row.topic), is_markdown=True)
            by_week[row.week].append(topic)
        return by_week
