"""Generates a handout's api.md: the declarations that each step needs.

A step of an assignment names functions, types, constants and messages in
backquotes. The page shows each of them with its comment, copied from its header,
under the first step that names it. So students need not read whole headers.
A function that the assignment itself shows, in a block of C, is left out.
To show only a part of a type, a step writes "`struct b` (fields `x` and `y`)".
"""
import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

from handout import c_text, outline

PAGE = "api.md"  # beside the assignment, in handouts only
INCLUDED = re.compile(r'(?m)^\s*(?:#\s*include|import)\s+"([^"]+)"')
FUNCTION = re.compile(  # or a macro
    rf"(?m)(?:^#define |{c_text.BEFORE_NAME})(\w+){c_text.PARENTHESES}"
)
C_BLOCK = re.compile(r"(?ms)^```c$(.*?)^```$")
CODE = r"[A-Z]\d+"  # of a header's rule
CITED_CODES = re.compile(rf"(?:\s*//)? \({CODE}(?:(?:,| and| to) {CODE})*\)")
NAMED_FILE = re.compile(r"`([\w./-]+\.(?:h|proto))`")
NAMED_DECLARATION = re.compile(r"`((?:struct |enum )?\w+)`(?: \(fields? ([^)]*)\))?")
FIELD = re.compile(  # with the comments above it and beside it
    r"(?m)^\n?(?:    //.*\n)*    [\w[][^;]*;.*\n(?: {5,}//.*\n)*"
)
FIELD_NAME = re.compile(r"\(\*(\w+)\)\(|(\w+)(?:\[\w+\]| = \d+)?[,;]")
TYPE = re.compile(r"(?m)^((?:struct|enum) \w+)(?: : [\w ]+)? \{")
PROTO_TYPE = re.compile(r"(?m)^(?:message|enum|service) (\w+) \{")
CONSTANT = re.compile(r"(?m)^    ([A-Z][A-Z0-9_]+)\b")
TYPED_CONSTANT = re.compile(r"(?m)^(?:static )?constexpr [^=]*?(\w+)(?:\[\w*\])* =")
PACKAGE = re.compile(r"(?m)^package (\w+);")
HOW_TO_READ = (
    "In C, a message `Ask` of the package `pb` is `Pb__Ask`, and starts as "
    "`PB__ASK__INIT`. A `bytes` field is a `ProtobufCBinaryData`, with `.data` and "
    "`.len`. A value `OK` of an enum `Status` is `PB__STATUS__OK`. A service `Echo` is "
    "`pb__echo__descriptor`.\n\n"
    "`pb__ask__pack(&ask, bytes)` writes `pb__ask__get_packed_size(&ask)` bytes. "
    "`pb__ask__unpack(NULL, size, bytes)` returns a new message, or NULL if the bytes "
    "are malformed. Free it with `pb__ask__free_unpacked(ask, NULL)`, which also "
    "accepts a NULL message."
)
LIBRARIES = ("common/kv/", "common/clerks/", "common/rpc/")  # the highest layer first


class Declaration(NamedTuple):
    """A comment in a header, and the code below it."""

    header: str
    text: str


def included(source: str) -> list[str]:
    """What a C or .proto file includes; a .proto file stands for its header."""
    return [name.replace(".pb-c.h", ".proto") for name in INCLUDED.findall(source)]


def code_of(text: str) -> str:
    """Leaves out comments, literals and attributes."""
    return c_text.ATTRIBUTE.sub("", c_text.NOT_CODE.sub("", text))


def functions(source: bytes) -> dict[str, str]:
    """The name and the signature of each function in a C file."""
    return {match[1]: match[0] for match in FUNCTION.finditer(code_of(source.decode()))}


def named_headers(path: str, files: Mapping[str, bytes]) -> list[str]:
    """The headers and .proto files that the assignment at `path` names. A name is
    relative to the assignment, to its lab or to the root; or else it is the end
    of exactly one path."""
    places = [os.path.dirname(path), path.partition("/")[0], ""]
    paths = []
    for name in NAMED_FILE.findall(files.get(path, b"").decode()):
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
) -> list[str]:
    """Returns the headers and .proto files of the page, the nearest first: those
    that the assignment names, that lab.json has `listed`, that the solution's files
    include, and the .proto files that any of these include."""
    paths = [*named_headers(assignment, files), *listed]
    for path, source in solution.items():
        paths += included_files(path, source, files)
    for path in paths:  # the list grows during the loop
        for each in included_files(path, files[path], files):
            if each.endswith(".proto") and each not in paths:
                paths.append(each)
    return sorted(dict.fromkeys(paths), key=lambda path: distance(path, assignment))


def about_imports(headers: list[str], written: Collection[str]) -> list[str]:
    """A paragraph for students who write a .proto file, and have one to import."""
    theirs = [path for path in written if path.endswith(".proto")]
    given = [p for p in headers if p.endswith(".proto") and p not in theirs]
    if not theirs or not given:
        return []
    return [
        f"`{theirs[0]}` may import other `.proto` files, by their paths from the top "
        f'directory: `import "{given[0]}";`. Write an imported message with its '
        "package, as in `package.Message`."
    ]


def split_header(header: str, text: str) -> Iterator[Declaration]:
    """Splits a header at each empty line and each comment that stands outside of
    all braces. Leaves out the preprocessor's lines."""
    lines: list[str] = []
    depth = 0
    for line in [*re.sub(r"(?m)^#(?:.*\\\n)*.*", "", text).splitlines(), ""]:
        follows_code = bool(lines) and not lines[-1].startswith("//")
        if depth == 0 and (not line or (line.startswith("//") and follows_code)):
            yield Declaration(header, "\n".join(lines))
            lines = []
        if line or depth > 0:
            lines.append(line)
        code = code_of(line)
        depth += code.count("{") - code.count("}")


def declared_names(declaration: Declaration) -> list[str]:
    """The names by which a step can ask for a declaration."""
    code = code_of(declaration.text)
    if declaration.header.endswith(".proto"):
        return PROTO_TYPE.findall(code)
    constants = [*CONSTANT.findall(code), *TYPED_CONSTANT.findall(code)]
    return [*functions(code.encode()), *TYPE.findall(code), *constants]


def index(headers: list[str], files: Mapping[str, bytes]) -> dict[str, Declaration]:
    """Maps each name to its declaration in the first header that has one."""
    by_name: dict[str, Declaration] = {}
    for header in headers:
        for declaration in split_header(header, files[header].decode()):
            for name in declared_names(declaration):
                by_name.setdefault(name, declaration)
    return by_name


def field_name(field: str) -> str:
    match = FIELD_NAME.search(code_of(field))
    if match is None:
        return ""
    return match[1] or match[2]


def with_fields(declaration: Declaration, wanted: set[str]) -> Declaration:
    """Leaves out the other fields of a struct or message. Returns all of it if no
    field is wanted, or one that it lacks."""
    present = set(map(field_name, FIELD.findall(declaration.text)))
    if not wanted or not wanted < present:
        return declaration
    text = FIELD.sub(
        lambda field: field[0] if field_name(field[0]) in wanted else "",
        declaration.text,
    )
    text = text.replace("{\n\n", "{\n").replace("\n}", "\n    ...\n}")
    return declaration._replace(text=text)


def without_codes(declaration: Declaration) -> Declaration:
    """Drops citations such as "(R4)", which only the whole header explains."""
    return declaration._replace(text=CITED_CODES.sub("", declaration.text))


def shown_functions(assignment: str) -> dict[str, str]:
    """The name and the signature of each function in the assignment's blocks of C."""
    return functions("\n".join(C_BLOCK.findall(assignment)).encode())


def named_in(step: str, known: Mapping[str, Declaration]) -> Iterator[Declaration]:
    for name, fields in NAMED_DECLARATION.findall(" ".join(step.split())):
        if name in known:
            yield with_fields(known[name], set(re.findall(r"`(\w+)`", fields)))


def link(page_path: str, header: str) -> str:
    return f"[{header}]({os.path.relpath(header, os.path.dirname(page_path))})"


def excerpts(
    page_path: str, declarations: list[Declaration], files: Mapping[str, bytes]
) -> Iterator[str]:
    """Yields a link and a block of code for each header of these declarations."""
    for header in dict.fromkeys(each.header for each in declarations):
        language = "c" if header.endswith(".h") else "proto"
        code = "\n\n".join(each.text for each in declarations if each.header == header)
        package = PACKAGE.search(files[header].decode())
        in_package = f", package `{package[1]}`" if package else ""
        yield f"{link(page_path, header)}{in_package}:"
        yield f"```{language}\n{code}\n```"


def page(
    path: str,
    name: str,
    headers: list[str],
    files: Mapping[str, bytes],
    written: Collection[str],
) -> bytes:
    """Returns the page at `path`. Students write the files `written`, so the page
    does not repeat them."""
    assignment = files.get(f"{os.path.dirname(path)}/assignment.md", b"").decode()
    known = index([header for header in headers if header not in written], files)
    paragraphs = [f"# Lab {name}: declarations", HOW_TO_READ]
    for function in shown_functions(assignment):
        known.pop(function, None)
    shown: set[Declaration] = set()
    for step, text in outline.steps(assignment).items():
        named = [without_codes(each) for each in named_in(text, known)]
        new = [each for each in dict.fromkeys(named) if each not in shown]
        shown.update(new)
        if new:
            paragraphs += [f"## Step {step}", *excerpts(path, new, files)]
    paragraphs += [
        "## Whole headers",
        "For look-up, if your design needs more than the steps name.",
        "\n".join(f"- {link(path, header)}" for header in headers),
        *about_imports(headers, written),
    ]
    return "\n\n".join(paragraphs).encode() + b"\n"


def unlisted(
    solution: str, files: Mapping[str, bytes], known: Iterable[str]
) -> dict[str, list[str]]:
    """The functions that `solution` calls and no `known` file has, by the
    headers among `files` that declare them."""
    called = set(re.findall(r"(?<![\w.>])(\w+)\(", code_of(solution)))
    called -= {name for path in known for name in functions(files[path])}
    return {
        path: sorted(names)
        for path, source in files.items()
        if re.fullmatch(r"(?!.*/tests/)(common|lab).*\.h", path)
        and (names := called & functions(source).keys())
    }
