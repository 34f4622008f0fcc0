"""Writes the content of a term's site to build/site-content, for the labs in LAB.
With the argument `gallery`, it writes only the gallery, and otherwise all the rest.

The grader runs this file in the release that the term has handed out. So it
uses only functions that every release since version 4 has.
"""
import os
import pickle
import sys
from pathlib import Path

from handout import tree
from handout.manual import gallery, pages, website

PRODUCT = "site-content"


def main() -> int:
    names = os.environ["LAB"].split(",")
    if sys.argv[1:] == ["gallery"]:
        files, secrets = gallery.files(names), {}
    else:
        whole = tree.Reference()
        files = website.students_files(whole, names)
        secrets = vars(website.secrets_of(whole))
    os.makedirs("build", exist_ok=True)
    Path("build", PRODUCT).write_bytes(pickle.dumps((files, secrets)))
    return 0


if __name__ == "__main__":
    sys.exit(pages.status_of(main))
