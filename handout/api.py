"""Generates a handout's page of the headers that its assignment needs."""
import os
import re
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

INCLUDED = re.compile(r'(?m)^\s*(?:#\s*include|import)\s+"([^"]+)"')
NOT_CODE = re.compile(r'//.*|"(?:\\.|[^"\\\n])*"')
FUNCTION = re.compile(  # a declaration or a definition, or a macro
    r"(?m)^(?!typedef|_Static)(?:#define |\w[^;{}()#=]*?)\b(\w+)"
    r"\((?:[^()]|\([^()]*\))*\)"
)
STEPS = re.compile(r"(?ms)^## Steps$.*?(?=^## |\Z)")
NAMED = re.compile(r"`([\w./-]+\.(?:h|proto))`")
# A header's guard and its includes.
BOILERPLATE = re.compile(r"(?m)^#ifndef (\w+_H)\n#define \1$|^#include .*|^#endif\s*\Z")
WORD = re.compile(r"\w+")
LIBRARIES = ("common/kv/", "common/clerks/", "common/rpc/")  # the highest layer first


class Headers(NamedTuple):
    """The headers and .proto files of a page, in its order."""

    of_steps: list[str]  # as the assignment's steps name them
    of_labs: list[str]
    of_libraries: list[str]

    def paths(self) -> list[str]:
        return [*self.of_steps, *self.of_labs, *self.of_libraries]


def included(source: str) -> list[str]:
    """What a C or .proto file includes; a .proto file stands for its header."""
    return [name.replace(".pb-c.h", ".proto") for name in INCLUDED.findall(source)]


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


def included_files(path: str, source: bytes, files: Mapping[str, bytes]) -> list[str]:
    """The headers and .proto files among `files` that `source` includes."""
    paths = []
    for name in included(source.decode()):
        beside = os.path.normpath(os.path.join(os.path.dirname(path), name))
        paths.append(beside if beside in files else name)
    return [each for each in paths if each in files and each.endswith((".h", ".proto"))]


def distance(header: str, assignment: str) -> int:
    """0 for the assignment's directory, and more for each layer below it."""
    lab = assignment.partition("/")[0]
    places = [f"{os.path.dirname(assignment)}/", f"{lab}/", "lab", *LIBRARIES, ""]
    return next(i for i, place in enumerate(places) if header.startswith(place))


def choose(
    assignment: str,
    listed: Iterable[str],
    files: Mapping[str, bytes],
    solution: Mapping[str, bytes],
) -> Headers:
    """What the steps name, what lab.json has `listed`, what the solution's files
    include, and what the .proto files among all these import."""
    of_steps = list(dict.fromkeys(named_in_steps(assignment, files)))
    paths = [*of_steps, *listed]
    for path, source in solution.items():
        paths += included_files(path, source, files)
    for path in paths:  # the list grows during the loop
        if path.endswith(".proto"):
            imported = included_files(path, files[path], files)
            paths += [each for each in imported if each not in paths]
    others = [path for path in dict.fromkeys(paths) if path not in of_steps]
    others.sort(key=lambda path: distance(path, assignment))
    return Headers(
        of_steps,
        [path for path in others if path.startswith("lab")],
        [path for path in others if not path.startswith("lab")],
    )


def anchor(path: str) -> str:
    """That of a file's heading, on GitHub and on the site."""
    return re.sub(r"[./]", "", path.lower())


def contents(headers: Headers) -> str:
    titles = "Named in the steps, in their order", "From the labs", "From the libraries"
    lines = []
    for title, paths in zip(titles, headers):
        links = [f"[{path}](#{anchor(path)})" for path in paths]
        if links:
            lines.append(f"- **{title}:** {', '.join(links)}")
    return "\n".join(lines)


def about_imports(headers: Headers, written: Collection[str]) -> list[str]:
    """A paragraph for students who write a .proto file, and have one to import."""
    theirs = [path for path in written if path.endswith(".proto")]
    given = [p for p in headers.paths() if p.endswith(".proto") and p not in theirs]
    if not theirs or not given:
        return []
    return [
        f"`{theirs[0]}` may import other `.proto` files, by their paths from the top "
        f'directory: `import "{given[0]}";`. Write an imported message with its '
        "package, as in `package.Message`."
    ]


def abridged(text: str, used: Collection[str]) -> tuple[str, list[str]]:
    """A header without the paragraphs that only declare functions that are not
    `used`, and the names of those functions."""
    kept, omitted = [], []
    for paragraph in text.split("\n\n"):
        names = list(functions(paragraph.encode()))
        has_definitions = re.search(r"[{}#]", NOT_CODE.sub("", paragraph))
        if has_definitions or not names or any(name in used for name in names):
            kept.append(paragraph)
        else:
            omitted.extend(names)
    return "\n\n".join(kept), omitted


def is_shown_whole(header: str, lab: str, assignment: str) -> bool:
    """Students read their lab's headers and those that the assignment names, and
    a design of their own may need any of the runtime."""
    if header.startswith((f"{lab}/", "common/runtime/")) or header.endswith(".proto"):
        return True
    return any(f"/{header}".endswith(f"/{name}") for name in NAMED.findall(assignment))


def section(
    path: str, header: str, source: bytes, assignment: str, used: Collection[str]
) -> list[str]:
    link = os.path.relpath(header, os.path.dirname(path))
    language = "c" if header.endswith(".h") else "proto"
    text = BOILERPLATE.sub("", source.decode())
    text = re.sub(r"\n{3,}", "\n\n", text).strip()
    opening = f"[Open the file]({link})."
    if not is_shown_whole(header, path.partition("/")[0], assignment):
        text, omitted = abridged(text, used)
        if omitted:
            opening += f" It also declares `{'`, `'.join(omitted)}`."
    return [f"## {header}", opening, f"```{language}\n{text}\n```"]


def page(
    path: str,
    name: str,
    headers: Headers,
    files: Mapping[str, bytes],
    solution: Mapping[str, bytes],
) -> bytes:
    """solution: the files that students write, solved."""
    assignment = files.get(f"{os.path.dirname(path)}/assignment.md", b"")
    used = set(WORD.findall(b" ".join([assignment, *solution.values()]).decode()))
    lines = [
        f"# Lab {name}: the headers that you need",
        "These are the headers and messages that the assignment's steps name, and "
        "those that our solution includes or calls; yours may need fewer. Look each "
        "up when you need it. Some library functions that you can do without are "
        "only named. This page is a copy: edit the files themselves.",
        contents(headers),
        *about_imports(headers, solution),
    ]
    for header in headers.paths():
        lines += section(path, header, files[header], assignment.decode(), used)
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
