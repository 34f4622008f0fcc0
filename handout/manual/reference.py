"""Writes the prices of findings into the manual: part of `make pages`."""
import subprocess
from collections.abc import Iterator
from pathlib import Path

from handout import texts
from handout.manual import prices


def current() -> dict[Path, str]:
    """Maps each page to its text with up-to-date generated blocks."""
    return {
        page: texts.replace(page.read_text("utf-8"), prices.blocks())
        for page in prices.PAGES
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
