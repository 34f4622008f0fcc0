"""Generates a handout's page of the headers that its assignment needs."""
import os
import re
from collections.abc import Iterable, Mapping

NOT_CODE = re.compile(r'//.*|"(?:\\.|[^"\\\n])*"')
FUNCTION = re.compile(  # a declaration or a definition, or a macro
    r"(?m)^(?!typedef|_Static)(?:#define |\w[^;{}()#=]*?)\b(\w+)"
    r"\((?:[^()]|\([^()]*\))*\)"
)


def functions(source: bytes) -> dict[str, str]:
    """The name and the signature of each function in a C file."""
    return {
        match[1]: match[0]
        for match in FUNCTION.finditer(NOT_CODE.sub("", source.decode()))
    }


def page(path: str, name: str, headers: Mapping[str, bytes]) -> bytes:
    lines = [
        f"# Lab {name}: the headers that you need\n\nOur solution calls "
        "functions of these headers; yours may need fewer. The comments "
        "in each header explain its functions."
    ]
    for header, source in headers.items():
        link = os.path.relpath(header, os.path.dirname(path))
        about = re.findall(r"\A(?://.+\n)+", source.decode())
        lines += [
            f"## {header}",
            f"[Read the header]({link}).",
            "\n".join(["```c", *about, *functions(source).values(), "```"]),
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
