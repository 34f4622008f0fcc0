"""Extracts the errors from the log of a failed build, for a student's report.

The log has the output of make, the compiler and the linker. The student should see each
error once, with its notes and quoted code, but without warnings, progress lines, or the
grading machine's paths.
"""
import re

# A directory at the top of the course's tree, such as "common/" or "lab3-paxos/".
TOP_DIRECTORY = r"(?:common|grading|handout|build|lab\d[\w-]*)/"
PATH_CHAR = r"[^\n:'\"`]"
# Matches an absolute path up to one of the course's top directories. That includes the
# build directory, which the course's own objects name. Any other absolute path is
# matched as the group "kept"; otherwise the search would restart at each slash in it.
# For example, "/srv/grades/lab2-pbservice/x.c" becomes "lab2-pbservice/x.c", and
# "/usr/include/stdio.h" stays. half.*/ is the name of a tree while it is being built.
HOST_PATH = re.compile(
    rf"(?m)(^|(?<=[\s'\"`(]))(/{PATH_CHAR}*?/"
    rf"(build/{PATH_CHAR}{{0,200}}/half\.\w+/(base/)?)?(?={TOP_DIRECTORY})"
    rf"|(?P<kept>/{PATH_CHAR}*))"
)
TIME_LIMITS_NOTE = re.compile(r"(?m)^time limits are .* times the usual.*\n?")
# The start of a compiler's message, such as "x.c:3:1: error: "; the group is its kind.
DIAGNOSTIC = re.compile(r"\S.*?:\d+(?::\d+)?: (fatal error|error|warning|note): ")
# The line that gcc prints above an error, such as "x.c: In function 'main':".
IN_FUNCTION = re.compile(r"(?=.*:$)\S.*?: [Ii]n function .+")
LINKER_ERROR = re.compile(
    r".*(undefined reference to|multiple definition of) |"
    r".*\bld(\.\w+)?: (cannot find|error:) "
)
PROGRESS_LINE = re.compile(r"(?m)^  [A-Z]{2,} .*\n?")  # "  CC    build/debug/x.o"
ERRORS_MAX = 20


def without_host_details(text: str) -> str:
    """Removes the grading machine's paths and its note on time limits."""
    return TIME_LIMITS_NOTE.sub("", HOST_PATH.sub(r"\g<kept>", text))


def starts_error(line: str) -> bool:
    """Returns whether a line is an error of the compiler or the linker."""
    diagnostic = DIAGNOSTIC.match(line)
    if diagnostic and "error" in diagnostic[1]:
        return True
    return LINKER_ERROR.match(line) is not None


def continues_error(line: str) -> bool:
    """Returns whether the line is a note or quoted code, which belongs to the error
    above."""
    diagnostic = DIAGNOSTIC.match(line)
    if PROGRESS_LINE.match(line) or (diagnostic and diagnostic[1] == "warning"):
        return False
    return diagnostic is not None or line.startswith(" ")


def extract_errors(log: str) -> list[str]:
    """Returns each distinct error with its context lines, in order."""
    blocks: dict[str, list[str]] = {}  # by the error's own line
    function_line = ""  # "In function ...", which belongs to the next error
    current_block: list[str] | None = None
    for line in without_host_details(log).splitlines():
        if IN_FUNCTION.fullmatch(line):
            function_line, current_block = line, None
        elif line.endswith(": At top level:"):
            function_line, current_block = "", None
        elif starts_error(line):
            current_block = [function_line, line] if function_line else [line]
            blocks.setdefault(line, current_block)  # ignores a repeated error
            function_line = ""
        elif current_block is not None and continues_error(line):
            current_block.append(line)
        else:
            current_block = None
    return ["\n".join(lines) for lines in blocks.values()]


def summarize_build_log(log: str) -> str:
    """Returns the first ERRORS_MAX errors. If there are none, returns the log without
    make's progress lines."""
    messages = extract_errors(log)
    omitted_count = len(messages) - ERRORS_MAX
    if omitted_count > 0:
        messages = messages[:ERRORS_MAX] + [f"and {omitted_count} more errors"]
    return (
        "\n\n".join(messages)
        or PROGRESS_LINE.sub("", without_host_details(log)).strip()
        or "make and the compiler printed no error"
    )
