"""Finds the commands of the manual, and the rule for each: in learn.txt for the pages
of docs/learn/, and in commands.txt for the others."""
import re
import subprocess
from pathlib import Path

from grading.support import record
from handout.labs import TOP
from handout.manual import markdown

HERE = Path(__file__).parent
IN_BLOCK = re.compile(r"[a-z.][\w./-]*( .*[^,])?")  # not a row of a CSV file
# `make TARGET` alone only mentions a target. The pages of `make help` run it.
IN_TEXT = re.compile(r"(\w+=\S+ )*(make \S+|grading/\S+|course-grade|linear|find) .+")
LEARN = "docs/learn/"


def rules_in(name):
    lines = re.sub(r"\n +", " ", (HERE / name).read_text()).splitlines()
    return [
        [line.split()[0], *re.split(r" +=> +", line.split(maxsplit=1)[1])]
        for line in lines
        if line[:1].isalpha()
    ]


RULES = rules_in("commands.txt")
LEARN_RULES = rules_in("learn.txt")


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


def add_mentioned_targets(found):
    """Adds each `make TARGET` that docs/learn/ mentions, but never shows in full."""
    learn = [page for page in found if page.startswith(LEARN)]
    shown = {" ".join(each.split()[:2]) for page in learn for each in found[page]}
    for page in learn:
        for span in markdown.code(Path(TOP, page).read_text()):
            if re.fullmatch(r"make( [a-z-]+)?", span) and span not in shown:
                found[page].append(span)
                shown.add(span)


def pages():
    found = {
        path: list(commands_in(Path(TOP, path).read_text()))
        for path in record.sources(TOP)
        if re.fullmatch(r"README\.md|docs/.*\.md", path)
    }
    add_mentioned_targets(found)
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
            for rule in (LEARN_RULES if page.startswith(LEARN) else RULES)
            if any(
                re.fullmatch(rule[1], each)
                for each in (command, f"{Path(page).stem}: {command}")
            )
        ),
        ["quick", "", "{}"],
    )
