"""Writes the commands' own help into the manual: part of `make pages`."""
import subprocess
from collections.abc import Iterator
from pathlib import Path

from handout import texts

PAGE = Path("docs/reference/commands.md")
HELP = {
    "make": ["grading/make/help"],
    "grade": ["grading/grade", "--help"],
    "slurm": ["grading/slurm", "--help"],
}


def current() -> str:
    return texts.replace(
        PAGE.read_text("utf-8"),
        {
            name: f"```\n{subprocess.check_output(command).decode()}```\n"
            for name, command in HELP.items()
        },
    )


def stale() -> Iterator[str]:
    """Describes the files that `make pages` would change."""
    yield from subprocess.check_output(
        ["docs/figures/draw", "--check"], text=True
    ).splitlines()
    if current() != PAGE.read_text("utf-8"):
        yield f"{PAGE}: a command's help has changed; run `make pages`"


if __name__ == "__main__":
    PAGE.write_text(current(), "utf-8")
