"""Turns a C header or a .proto file into a page, with an anchor per rule."""
import itertools
import re
from collections.abc import Iterator

from handout.manual import markdown

# "//  V1  A view ends ...", and the indented lines that continue it.
RULE = re.compile(r"(?m)^// +([A-Z]\d+) {2,}(.*\n(?:// {5,}.*\n)*)")


def rules_of(source: str) -> list[str]:
    return [name for name, _ in RULE.findall(source)]


def prose(comment: str) -> str:
    """A comment as a paragraph, in which only backquotes are markup."""
    text = " ".join(re.sub(r"(?m)^//", "", comment).split())
    return re.sub(
        markdown.SPAN.pattern + r"|[\\*_<>&#\[\]]",
        lambda match: match[0] if match[1] else "\\" + match[0],
        text,
    )


def kind_of(line: str) -> str:
    if line == "//":
        return "break"
    if line.startswith(("//  ", "// - ")):
        return "layout"  # a table, a list or an example
    return "prose" if line.startswith("//") else "code"


def blocks(source: str) -> Iterator[str]:
    for kind, lines in itertools.groupby(source.splitlines(), kind_of):
        text = "\n".join(lines).strip("\n")
        if kind == "prose":
            yield prose(text)
        elif kind == "layout":
            yield "```\n" + re.sub(r"(?m)^// ", "", text) + "\n```"
        elif kind == "code" and text:
            yield f"```c\n{text}\n```"


def page(path: str, source: str) -> str:
    parts, done = [f"# {path}"], 0
    for rule in RULE.finditer(source):
        parts += [
            *blocks(source[done : rule.start()]),
            f"### {rule[1]}",
            "> " + prose(rule[2]),
        ]
        done = rule.end()
    return "\n\n".join([*parts, *blocks(source[done:])]) + "\n"
