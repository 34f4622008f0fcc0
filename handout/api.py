"""Generates a handout's page of the headers that its assignment needs."""
import os
import re
from collections.abc import Iterable, Mapping

NOT_CODE = re.compile(r'//.*|"(?:\\.|[^"\\\n])*"')
FUNCTION = re.compile(  # a declaration or a definition, or a macro
    r"(?m)^(?!typedef|_Static)(?:#define |\w[^;{}()#=]*?)\b(\w+)"
    r"\((?:[^()]|\([^()]*\))*\)"
)
STEPS = re.compile(r"(?ms)^## Steps$.*?(?=^## |\Z)")
NAMED = re.compile(r"`([\w./-]+\.(?:h|proto))`")
# A header's guard and its includes.
BOILERPLATE = re.compile(r"(?m)^#ifndef (\w+_H)\n#define \1$|^#include .*|^#endif\s*\Z")


def functions(source: bytes) -> dict[str, str]:
    """The name and the signature of each function in a C file."""
    return {
        match[1]: match[0]
        for match in FUNCTION.finditer(NOT_CODE.sub("", source.decode()))
    }


def named_in_steps(path: str, files: Mapping[str, bytes]) -> list[str]:
    """The headers and .proto files that the steps of the assignment at `path`
    name. A name is relative to the assignment, to its lab or to the root; or
    else it is the end of exactly one path."""
    steps = STEPS.search(files.get(path, b"").decode())
    if steps is None:
        return []
    places = [os.path.dirname(path), path.partition("/")[0], ""]
    paths = []
    for name in NAMED.findall(steps[0]):
        nearby = [os.path.normpath(os.path.join(place, name)) for place in places]
        nearby = [candidate for candidate in nearby if candidate in files]
        elsewhere = [candidate for candidate in files if candidate.endswith(f"/{name}")]
        if nearby:
            paths.append(nearby[0])
        elif len(elsewhere) == 1:
            paths.append(elsewhere[0])
    return paths


def page(path: str, name: str, headers: Mapping[str, bytes]) -> bytes:
    lines = [
        f"# Lab {name}: the headers that you need",
        "These are the headers and messages that the assignment's steps name, and "
        "the headers whose functions our solution calls; yours may need fewer. "
        "This page shows them as they were handed out: edit the files themselves.",
    ]
    for header, source in headers.items():
        link = os.path.relpath(header, os.path.dirname(path))
        language = "c" if header.endswith(".h") else "proto"
        text = BOILERPLATE.sub("", source.decode())
        text = re.sub(r"\n{3,}", "\n\n", text).strip()
        lines += [
            f"## {header}",
            f"[Open the file]({link}).",
            f"```{language}\n{text}\n```",
        ]
    return "\n\n".join(lines).encode() + b"\n"


def unlisted(
    solution: str, files: Mapping[str, bytes], known: Iterable[str]
) -> dict[str, list[str]]:
    """The functions that `solution` calls and no `known` file has, by the
    headers among `files` that declare them."""
    called = set(re.findall(r"(?<![\w.>])(\w+)\(", NOT_CODE.sub("", solution)))
    called -= {name for path in known for name in functions(files[path])}
    return {
        path: sorted(names)
        for path, source in files.items()
        if re.fullmatch(r"(?!.*/tests/)(common|lab).*\.h", path)
        and (names := called & functions(source).keys())
    }
