"""Adds the instructor's own files, such as a policy, to a finished handout.

    TERM/handout-files/LAB/PATH   becomes PATH in that lab's handout
    TERM/handout-files/all/PATH   in every handout, unless the lab has its own PATH

The handout may come from the grader of any release (stored_grader.py), so this module
edits the archive. It relies only on the MANIFEST, which `make update` follows.
"""
import gzip
import hashlib
import io
import re
import tarfile
from collections.abc import Collection
from pathlib import Path

from grading.commands.term import lab_directories
from grading.commands.term.lab_directories import HANDOUT_FILES
from grading.formats.file_tree import SOURCE
from grading.gradebook.settings.term_settings import Term
from grading.support.errors import Fatal
from grading.support.generated import directories_of
from grading.support.text import clean
from handout import tree

Files = dict[str, bytes]  # by their paths in a handout

ALL_LABS = "all"
MANIFEST = "MANIFEST"
# The scripts that read a MANIFEST cannot handle other characters in a path.
UNUSABLE = re.compile(r"[^\w./+-]+|(?<![^/])-")
# Matches the paths that the build or the students' commands read or write.
RESERVED = re.compile(
    r"(common|grading|third-party|build|\.update|lab\d+-\w+)(/.*)?"
    r"|(.*/)?((GNU)?makefile|MANIFEST|ADOPTED)|submission-lab.*",
    re.IGNORECASE,
)


def check_path(file: Path, path: str) -> None:
    """Raises Fatal unless `file` may have this path in a handout of any release."""
    if UNUSABLE.search(path):
        raise Fatal(
            clean(f"{file}: a name may contain only letters, digits and ._+-: ")
            + f"rename it, for example to {UNUSABLE.sub('_', path)}"
        )
    if SOURCE.fullmatch(path):
        raise Fatal(
            f"{file}: an added file cannot be code; a test belongs in tests/LAB/, and "
            "an example in a page"
        )
    if RESERVED.fullmatch(path):
        raise Fatal(
            f"{file}: a handout's code and commands use this path: put the file at the "
            "top or into docs/, under a name of its own"
        )


def find(term: Term, lab: str) -> dict[str, Path]:
    """Maps paths in the lab's handout to the instructor's files. Raises Fatal if a file
    of any lab is misplaced or misnamed."""
    lab_directories.files_below(term.directory / HANDOUT_FILES)  # refuses links
    by_lab: dict[str, dict[str, Path]] = {ALL_LABS: {}, lab: {}}
    for name, top in lab_directories.find(term, HANDOUT_FILES, [ALL_LABS]).items():
        files = lab_directories.files_below(top)
        by_lab[name] = {str(file.relative_to(top)): file for file in files}
        for path, file in by_lab[name].items():
            check_path(file, path)
    return dict(sorted((by_lab[ALL_LABS] | by_lab[lab]).items()))


def refuse_collisions(added: dict[str, Path], given: Collection[str]) -> None:
    """Raises Fatal if an added file would take the place of another file or directory.
    Students' file systems may ignore letter case."""
    files = {path.casefold() for path in given}
    for path, file in added.items():
        name = path.casefold()
        is_taken = name in files or name in directories_of(files)
        if is_taken or directories_of([name]) & files:
            raise Fatal(
                f"{file}: the handout already uses this path, and an added file "
                "replaces nothing: rename it"
            )
        files.add(name)


def unpack(handout: bytes) -> Files:
    """Returns a handout's files, by their paths below its top directory."""
    files = {}
    with tarfile.open(fileobj=io.BytesIO(handout)) as tar:
        for member in tar:
            if content := tar.extractfile(member):
                files[member.name.partition("/")[2]] = content.read()
    return files


def repack(handout: bytes, files: Files, top: str) -> bytes:
    """Returns an archive of `files` below the directory `top`, with the modes that they
    have in `handout`."""
    with tarfile.open(fileobj=io.BytesIO(handout)) as tar:
        modes = {member.name.partition("/")[2]: member.mode for member in tar}
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode="w", encoding="utf-8") as tar:
        for path, content in sorted(files.items()):
            member = tarfile.TarInfo(f"{top}/{path}")
            member.size, member.mtime = len(content), tree.MTIME
            member.mode = modes.get(path, 0o644)
            tar.addfile(member, io.BytesIO(content))
    return gzip.compress(plain.getvalue(), compresslevel=6, mtime=tree.MTIME)


def manifest_of(files: Files, added: Collection[str], edition_number: int) -> bytes:
    """Returns the handout's MANIFEST, brought up to date with `files`.

    Added files are declared like the editors' settings. So `make update` keeps a
    student's own file of that name, and `make adopt` and the grader skip them.
    """
    kinds = dict.fromkeys(added, "owned")
    values = {}  # the other entries, such as "lab 1", by their first words
    for line in files[MANIFEST].decode().splitlines():
        word, _, rest = line.partition(" ")
        if word in ("owned", "locked"):
            kinds[rest.partition(" ")[2]] = word
        else:
            values[word] = rest
    values["edition"] = str(edition_number)
    values["settings"] = " ".join([*values.get("settings", "").split(), *added])
    lines = [f"{word} {rest}\n" for word, rest in values.items()]
    lines += [
        f"{kind} {hashlib.sha256(files[path]).hexdigest()} {path}\n"
        for path, kind in sorted(kinds.items())
    ]
    return "".join(lines).encode()
