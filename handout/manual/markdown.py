"""Finds the links, headings and code of a Markdown page."""
import os
import re
from collections.abc import Iterator

Files = dict[str, bytes]  # a tree or a handout, by path

LINK = re.compile(r"(!?)\[([^]]*)\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]*))?\)")
BLOCK = re.compile(r"(?ms)^```.*?^```|(?<=\n\n)(?: {4}[^\n]*\n)+")
SPAN = re.compile(r"`([^`]+)`")
EXAMPLES = re.compile(r"<!-- examples: (.*?) -->")


def pages_of(files: Files) -> dict[str, str]:
    return {
        path: content.decode()
        for path, content in sorted(files.items())
        if path.endswith(".md")
    }


def title(text: str) -> str:
    return text.partition("\n")[0].lstrip("# ")


def slug(heading: str, separator: str = "-") -> str:
    """The anchor that GitHub gives to a heading."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", separator)


def anchors(text: str) -> set[str]:
    return set(map(slug, re.findall(r"(?m)^#+ (.*)", BLOCK.sub("", text))))


def target(page: str, link: str) -> str:
    """The path that a link leads to, from the root of the tree."""
    return os.path.normpath(os.path.join(os.path.dirname(page), link)) if link else page


def links(page: str, text: str) -> list[tuple[str, str]]:
    """The path and the anchor of each link or image within the tree."""
    return [
        (target(page, match[3]), match[4] or "")
        for match in LINK.finditer(BLOCK.sub("", text))
    ]


def code(text: str) -> Iterator[str]:
    """Each line of a code block, and each span in backquotes."""
    for block in BLOCK.findall(text):
        yield from block.replace("\\\n", "").splitlines()
    for span in SPAN.findall(BLOCK.sub("", text)):
        yield " ".join(span.split())


def examples(text: str) -> set[str]:
    """The files and make variables that a page declares to be made up, as in
    <!-- examples: hello.c LAB=6 -->."""
    return set(" ".join(EXAMPLES.findall(text)).split())
