"""Puts the instructor's own words into an assignment.

    TERM/texts/LAB/note.txt        plain text, shown below the assignment's title
    TERM/texts/LAB/assignment.md   replaces the course's page

These, and the added files (handout_files.py), are applied to a finished handout or
site. So they work with the stored sources of any release, and no result depends on
them. An edition (editions.py) records only their checksum.
"""
import dataclasses
import hashlib
import os
import re
from pathlib import Path

from grading.commands.term import editions, handout_files, lab_directories
from grading.commands.term.editions import Edition
from grading.commands.term.lab_directories import HANDOUT_FILES, TEXTS
from grading.formats import spreadsheet
from grading.gradebook.settings.term_settings import Term
from grading.grader.intake.lab_releases import Lab
from grading.support.errors import Fatal
from grading.support.text import clean
from handout import texts, tree

NOTE, PAGE = "note.txt", tree.ASSIGNMENT
README = "README.md"
# Where people may put these two files by mistake, below the term's directory.
WRONG_PLACES = (".", "*[0-9]", "tests/*", "hidden/*", "handouts", "handouts/[0-9]*")
# Matches the header of the table of deadlines that publish.py writes.
DATES = re.compile(r"(?m)^\| hand in \| parts \| due \|")
# Matches the characters that Markdown could take for markup. Many students read the
# page's source, so it spares others, such as the _ within a name.
MARKUP = re.compile(
    r"""[|`\[\]*#~\\$] | ^[-+=>] | &(?=[\w#]+;) | (?<=\])\(
    | (?<![^\W_])_ | _(?![^\W_]) | (?<=\d)[.)](?=\s|$)""",
    re.VERBOSE,
)


@dataclasses.dataclass
class OwnTexts:
    """What a term adds to one lab's handout, besides tests and points."""

    note: str
    page: str  # "": the course's page stays
    files: dict[str, Path]  # the added files, by their paths in the handout

    @property
    def checksum(self) -> str:
        """Changes with any text or file; "" if there is none."""
        if not (self.note or self.page or self.files):
            return ""
        sums = {
            path: hashlib.sha256(file.read_bytes()).hexdigest()
            for path, file in self.files.items()
        }
        return editions.checksum_of(self.note, self.page, sums)


def path_of(term: Term, lab: str, name: str) -> Path:
    """Returns where the term keeps a lab's NOTE or PAGE."""
    return term.directory / TEXTS / lab / name


def page_path(lab: Lab) -> str:
    """Returns the path of a lab's assignment in the course, a handout or a site."""
    return os.path.normpath(f"{lab.folder}/{lab.form}/{PAGE}")


def course_page(lab: Lab) -> str:
    """Returns the course's assignment, without the term's dates and points."""
    return tree.whole_text(page_path(lab), lab.read)


def refuse_misplaced(term: Term) -> None:
    """Raises Fatal for a note or page of any lab that would not be read."""
    top = term.directory / TEXTS
    files = lab_directories.files_below(top)
    lab_directories.find(term, TEXTS)
    for place in (*WRONG_PLACES, f"{HANDOUT_FILES}/*"):
        for name in NOTE, "note.md", PAGE:
            files += term.directory.glob(f"{place}/{name}")
    for file in files:
        if file.parent.parent != top or file.name not in (NOTE, PAGE):
            raise Fatal(
                clean(f"{file} is not read: a note is {TEXTS}/LAB/{NOTE}, a page is ")
                + f"{TEXTS}/LAB/{PAGE}, and other files go into {HANDOUT_FILES}/LAB/"
            )


def text_at(path: Path) -> str:
    """Returns "" if the file is missing."""
    data = path.read_bytes() if path.exists() else b""
    if not data:
        return ""
    return spreadsheet.decode(str(path), data, spreadsheet.SAVE_TEXT).strip()


def check_page(path: Path, page: str) -> None:
    """Raises Fatal if the page would state dates or points that become stale."""
    if not page:
        raise Fatal(f"{path} is empty: write the page, or delete the file")
    if DATES.search(page):
        raise Fatal(
            f"{path} has a copy of a term's dates, which each handout adds by itself: "
            "delete what is between the title and the assignment's first paragraph"
        )
    for why in texts.stale(page + "\n", {}):
        raise Fatal(f"{path} {why}: restore both marks, or delete the whole block")


def read(term: Term, lab: str) -> OwnTexts:
    """Returns a lab's own texts. Raises Fatal if they cannot be used."""
    refuse_misplaced(term)
    page_file = path_of(term, lab, PAGE)
    page = text_at(page_file)
    if page_file.exists():
        check_page(page_file, page)
    note = text_at(path_of(term, lab, NOTE))
    return OwnTexts(note, page, handout_files.find(term, lab))


def quoted(note: str) -> str:
    """Returns plain text as a quotation in Markdown, with its paragraphs and lines."""
    paragraphs = []
    for paragraph in re.split(r"\n\s*\n", note):
        lines = [
            MARKUP.sub(r"\\\g<0>", clean(line.strip())).replace("<", "&lt;")
            for line in paragraph.split("\n")
        ]
        paragraphs.append("> " + "  \n> ".join(lines))  # two spaces break a line
    return "\n>\n".join(paragraphs)


def applied_to(generated: bytes, own: OwnTexts, edition: Edition) -> bytes:
    """Returns the assignment that students read.

    generated: the course's page, with the term's dates and points.
    """
    title, _, body = generated.decode().partition("\n")
    if own.page:
        blocks = {block[1]: block[2] for block in texts.BLOCK.finditer(body)}
        page = texts.replace(own.page + "\n", blocks)
        if page.startswith("# "):
            title, _, page = page.partition("\n")
        body = f"\n{edition.told}\n\n{page.lstrip()}"
    head = [title]
    if own.note:
        head.append(quoted(own.note))
    if own.files:
        names = ", ".join(f"`{path}`" for path in own.files)
        head.append(f"Your instructor has added to the handout: {names}.")
    return ("\n\n".join(head) + f"\n{body}").encode()


def with_update_notice(readme: bytes, lab: str, edition_number: int) -> bytes:
    """Returns the README of a corrected handout, which begins with how to apply it."""
    title, _, body = readme.decode().partition("\n")
    notice = (
        f"**This is edition {edition_number} of the handout.** To apply it to an "
        "earlier edition, and keep your work,\ntype this in the directory that has "
        "your work:\n\n"
        f"    make update FROM=../lab{lab}.tar.gz"
    )
    return f"{title}\n\n{notice}\n{body}".encode()


def add_to_handout(
    handout: bytes, own: OwnTexts, edition: Edition, page: str, edition_number: int
) -> handout_files.Files:
    """Returns the handout's files with the term's texts and files. `page` is the path
    of its assignment."""
    files = handout_files.unpack(handout)
    handout_files.refuse_collisions(own.files, files)
    files[page] = applied_to(files[page], own, edition)
    if edition_number > 1:
        files[README] = with_update_notice(files[README], edition.name, edition_number)
    files |= {path: file.read_bytes() for path, file in own.files.items()}
    manifest = handout_files.manifest_of(files, own.files, edition_number)
    return files | {handout_files.MANIFEST: manifest}
