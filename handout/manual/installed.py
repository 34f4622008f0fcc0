"""Writes the pages that `make install` installs: python3 -m ... DIRECTORY.

Every account can read them, so they include nothing from the labs or from the
staff's directories. A link to such a file becomes the file's name.
"""
import re
import sys
from pathlib import Path

from grading.support import record, workbench
from handout.manual import markdown
from handout.manual.markdown import Files

DOCS = "docs/"
PAGES = re.compile(r"docs/(teach|learn|reference)/.*\.md")
FIGURES = "docs/figures/"


def without_links_outside(page: str, text: str, installed: Files) -> str:
    def replace(link: re.Match[str]) -> str:
        path = markdown.target(page, link[3])
        if path in installed:
            return link[0]
        return f"{link[2]} (`{path}` in the course's sources)"

    return markdown.LINK.sub(replace, text)


def files() -> Files:
    """Returns the pages and their figures, by their paths below docs/."""
    chosen = {p: Path(p).read_bytes() for p in record.sources() if PAGES.fullmatch(p)}
    pages = markdown.pages_of(chosen)
    for page, text in pages.items():
        for path, _anchor in markdown.links(page, text):
            if path.startswith(FIGURES):
                chosen[path] = Path(path).read_bytes()
    for page, text in pages.items():
        chosen[page] = without_links_outside(page, text, chosen).encode()
    return {path.removeprefix(DOCS): content for path, content in chosen.items()}


if __name__ == "__main__":
    workbench.lay(files(), sys.argv[1])
