"""Runs the commands of README.md, docs/ and `make help`: make test-manual

Each page gets a new clone, and a page for students a new handout, below a path
with a blank and an apostrophe. One shell runs its commands in order, as
commands.txt says. With FULL=1 in the environment, the slow ones run too.
"""
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from grading.support import record, suites, workbench
from handout.labs import TOP
from handout.manual import markdown
from handout.manual.tests import FULL

HERE = Path(__file__).parent
LIMIT_S = 3600  # for a page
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


def planned(page):
    """Pairs each command that runs in this mode with its script."""
    return [
        (command, rule[2].replace("{}", command))
        for command in PAGES[page]
        for rule in [rule_of(page, command)]
        if rule[0] == "quick" or rule[0] == "slow" and FULL
    ]


def test_each_rule_is_about_a_command_of_the_manual():
    used = [rule_of(page, each) for page in PAGES for each in PAGES[page]]
    assert [
        rule
        for rule in RULES
        if rule not in used
        or len(rule) != 3
        or rule[0] not in ("quick", "slow", "step", "never")
    ] == []


def test_commands_are_found_in_order():
    assert list(
        commands_in(
            "`make\na b`, `make c`\n\n    cd 'x #1' \\\n      y  # why\n    a,b\n"
            "\n```\nint c\n```\n`A=1 linear d`"
        )
    ) == ["make a b", "cd 'x #1' y", "A=1 linear d"]


@pytest.mark.slow
@pytest.mark.manual
@pytest.mark.parametrize("page", filter(planned, PAGES))
def test_page(page, scratch):
    os.chmod(scratch, 0o755)  # graded tests run as other users
    home = f"{scratch}/Ann's labs"
    subprocess.run([*record.GIT, "clone", "-q", TOP, f"{home}/course"], check=True)
    workbench.copy(TOP, f"{home}/course", record.sources(TOP))
    script = [f". {shlex.quote(str(HERE))}/commands.sh || exit"]
    if page.startswith(("docs/learn/", "help/students")):
        script.append("in_handout || exit")
    for command, form in planned(page):
        script.append(
            f'echo "$SECONDS s: $" {shlex.quote(command)}\n{{ {form}\n}} || exit'
        )
    assert (
        subprocess.call(
            suites.dying_with_us(
                ["timeout", "-k", "10", str(LIMIT_S), "bash", "-c", "\n".join(script)]
            ),
            cwd=f"{home}/course",
            stdin=subprocess.DEVNULL,
            env=suites.environment(
                HOME=home,
                PLAIN=f"{scratch}/plain",
                FULL="",
                XDG_CACHE_HOME="",
                CI_CACHE="",
            ),
        )
        == 0
    )
    assert set(os.listdir(scratch)) <= {
        "Ann's labs",
        "plain",
    }, "a path was split at its blank"
    assert subprocess.call(["pgrep", "-af", scratch]) == 1, "a process is left"
