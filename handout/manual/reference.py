"""Writes the commands' help, the releases, the prices of findings and the columns of
class lists into the manual: part of `make pages`."""
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from grading.support import version
from handout import texts
from handout.manual import prices

PAGE = Path("docs/reference/commands.md")
VERSIONS = Path("docs/reference/versions.md")
CLASS_LISTS = Path("docs/reference/class-lists.md")
HELP = {
    "make": ["grading/make/help", "--all"],
    "grade": ["grading/grade", "--full-help"],
    "slurm": ["grading/slurm", "--help"],
}


def helps() -> dict[str, str]:
    return {
        name: f"```\n{subprocess.check_output(command).decode()}```\n"
        for name, command in HELP.items()
    }


def releases() -> dict[str, str]:
    rows = [f"| {name} | {id_[:8]} |\n" for id_, name in version.releases().items()]
    return {"releases": "| version | commit |\n|---|---|\n" + "".join(rows)}


def columns() -> dict[str, str]:
    command = [sys.executable, "-Bm", "grading.staff.column_tables"]
    return {"columns": subprocess.check_output(command).decode()}


def current() -> dict[Path, str]:
    """Maps each page to its text with up-to-date generated blocks."""
    generated = {
        PAGE: helps(),
        VERSIONS: releases(),
        prices.PAGE: prices.blocks(),
        CLASS_LISTS: columns(),
    }
    return {
        page: texts.replace(page.read_text("utf-8"), blocks)
        for page, blocks in generated.items()
    }


def stale() -> Iterator[str]:
    """Describes the files that `make pages` would change."""
    yield from subprocess.check_output(
        ["docs/figures/draw", "--check"], text=True
    ).splitlines()
    for page, text in current().items():
        if text != page.read_text("utf-8"):
            yield f"{page}: its generated text has changed; run `make pages`"


def main() -> None:
    for page, text in current().items():
        page.write_text(text, "utf-8")


if __name__ == "__main__":
    main()
