"""Finds the commands of the manual, and the rule of commands.txt for each."""
import re
import subprocess
from pathlib import Path

from grading.support import record
from handout.labs import TOP
from handout.manual import markdown

HERE = Path(__file__).parent
IN_BLOCK = re.compile(r"[a-z.][\w./-]*( .*[^,])?")  # not a row of a CSV file
# `make TARGET` alone only mentions a target. The pages of `make help` run it.
IN_TEXT = re.compile(r"(\w+=\S+ )*(make \S+|grading/\S+|course-grade|linear) .+")
RULES = [
    [line.split()[0], *re.split(r" +=> +", line.split(maxsplit=1)[1])]
    for line in re.sub(r"\n +", " ", (HERE / "commands.txt").read_text()).splitlines()
    if line[:1].isalpha()
]


def commands_in(text):
    """Yields the commands in a page's indented blocks and spans, in order."""
    for match in re.finditer(f"{markdown.BLOCK.pattern}|`([^`]+)`", text):
        if match[1] is not None:
            yield from filter(IN_TEXT.fullmatch, [" ".join(match[1].split())])
        elif not match[0].startswith("```"):
            yield from filter(
                IN_BLOCK.fullmatch,
                (
                    re.sub(r" +# .*", "", line).strip()
                    for line in re.sub(r"\\\n *", "", match[0]).splitlines()
                ),
            )


def pages():
    found = {
        path: commands_in(Path(TOP, path).read_text())
        for path in record.sources(TOP)
        if re.fullmatch(r"README\.md|docs/.*\.md", path)
    }
    listed = subprocess.check_output(["grading/make/help", "--all"], cwd=TOP, text=True)
    for whom, rows in re.findall(r"For (\w+):\n((?:  .*\n)+)", listed):
        found[f"help/{whom}"] = [
            f"make {target}" for row in rows.splitlines() for target in row[:20].split()
        ]
    return {
        page: some
        for page, each in found.items()
        if (some := list(dict.fromkeys(each)))
    }


PAGES = pages()


def rule_of(page, command):
    return next(
        (
            rule
            for rule in RULES
            if any(
                re.fullmatch(rule[1], each)
                for each in (command, f"{Path(page).stem}: {command}")
            )
        ),
        ["quick", "", "{}"],
    )
