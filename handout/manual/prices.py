"""Writes the table of findings (findings.def) into the manual."""
import collections
from pathlib import Path

from grading.support import findings
from grading.support.findings import Price, Rule, Step, Table, Whose

RULES = Path("docs/learn/points.md")
PAGES = RULES, Path("docs/reference/prices.md")
COLUMNS = [step for step in Step if step is not Step.TWIN]
# prices.md explains these words.
WORDS = {
    Price.TEST: "test",
    Price.REPEAT: "if repeated",
    Price.NOT_FULL: "not full",
    Price.CAP: "**cap**",
    Price.WITHHOLD: "withheld",
    Price.UNCHECKED: "not checked",
    Price.UNSAFE: "unsafe",
    Price.STOP: "stop",
}


def cell(price: Price) -> str:
    words = [WORDS[Price[name]] for name in price.names]
    return ", ".join(sorted(words, key=list(WORDS.values()).index))


def row(cells: list[str]) -> str:
    return f"| {' | '.join(cells)} |\n".replace("  ", " ")


def price_table(rules: list[Rule]) -> str:
    """Findings with the same prices share a row."""
    texts = collections.defaultdict(list)
    for rule in rules:
        texts[tuple(cell(rule.prices[step]) for step in COLUMNS)].append(rule.text)
    head = row(["finding", *(f"in {step.value}" for step in COLUMNS)])
    body = [row(["; ".join(same), *cells]) for cells, same in texts.items()]
    return head + "|---" * (len(COLUMNS) + 1) + "|\n" + "".join(body)


def repeats(table: Table) -> str:
    by_twin = [r.text for r in table.rules.values() if r.prices[Step.TWIN]]
    return (
        f"A repeated failure counts if {table.numbers['REPEATS_FAILING']} of "
        f"{table.numbers['REPEATS']} further runs with the same seed fail too.\n"
        "It counts at once if the simulated test fails too, and both findings are "
        f"among these: {', or '.join(by_twin)}.\n"
    )


def limits(table: Table) -> str:
    return """\
| limit | value |
|---|---|
| processor time of a node | {NODE_S} s, while no client gets an answer and the test \
takes no step; a test that fails then has found an endless loop |
| processor time of a unit test | {UNIT_TEST_PERCENT} % of the test's time limit |
| processor time, after {LOOPS_KNOWN} tests of the part have found an endless loop | \
{LOOPS_KNOWN_PERCENT} % of the two limits above, and a node is ended at once |
| time limits of searches, published seeds and the memory check | {SLOWER} times \
those of `make test` |
| tries of a run that a problem of the machine has interrupted | {TRIES} |
""".format_map(
        table.numbers
    )


def sizes(table: Table) -> str:
    return """\
A node or unit test may use {MEMORY_MIB} MiB of memory, and a simulation \
{SIMULATION_MIB} MiB. A unit test may print {OUTPUT_MIB} MiB.
""".format_map(
        table.numbers
    )


def blocks() -> dict[str, str]:
    table = findings.read(Path(findings.FILE))
    rules = [rule for rule in table.rules.values() if rule.whose is not Whose.NOBODY]
    return {
        "prices": price_table(rules),
        "repeats": repeats(table),
        "limits": limits(table),
        "sizes": sizes(table),
    }
