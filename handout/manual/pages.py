"""Checks the pages of this tree and of each handout: `make pages-check`.

Links, named files and printed commands must resolve, README.md must lead to
every page, and generated text must be current. Nothing is built.
"""
import re
import sys
from collections.abc import Callable, Iterable, Iterator

from grading.support import terminal
from handout import api, assignments, labs, owned, regions, texts, tree
from handout.manual import commands, markdown, reference
from handout.manual.markdown import Files

WORD = re.compile(r"[\w./*<>{}$~@-]+")
FILE = re.compile(
    r"(\.\./)*(\w[\w./-]*\.(c|h|md|proto|py|sh|mk)"
    r"|(common|docs|grading|handout|lab\d+-[a-z]+)/[\w./-]*)"
)
NOT_A_SOURCE = re.compile(r"^build/|\.pb-c\.|labN|NAME|\.\.\.")


def names_of(files: Iterable[str]) -> set[str]:
    """Every name by which a page may refer to these files or directories."""
    return {
        "/".join(parts[begin:end])
        for path in files
        for parts in [path.split("/")]
        for begin in range(len(parts))
        for end in range(begin + 1, len(parts) + 1)
    }


def dead_links(page: str, text: str, files: Files) -> Iterator[str]:
    for path, anchor in markdown.links(page, text):
        if path not in files:
            yield f"links to {path}, which is missing"
        elif anchor and anchor not in markdown.anchors(files[path].decode()):
            yield f"links to #{anchor}, which is not a heading of {path}"


def missing_files(text: str, names: set[str]) -> Iterator[str]:
    words = {
        word.rstrip("./") if not NOT_A_SOURCE.search(word) else ""
        for word in WORD.findall(markdown.LINK.sub(r" \2 ", text))
    }
    for word in sorted(words - markdown.examples(text)):
        if (match := FILE.fullmatch(word)) and match[2] not in names:
            yield f"names {word}, which is missing"


def faults(files: Files, compiled: Iterable[str] = ()) -> Iterator[str]:
    """Describes each link, file and command that does not resolve. Pages may
    also name the `compiled` sources."""
    names = names_of([*files, *compiled, *labs.THIRD_PARTY, api.PAGE])
    for page, text in markdown.pages_of(files).items():
        if page == labs.WELCOME:  # a template: checked in each handout
            continue
        if page.endswith(f"/{api.PAGE}"):
            # It quotes headers, whose comments may name another form's files.
            text = markdown.BLOCK.sub("", text)
        for why in (
            *dead_links(page, text, files),
            *missing_files(text, names),
            *commands.unresolved(text, files),
        ):
            yield f"{page}: {why}"


def reachable(pages: dict[str, str]) -> list[str]:
    """The pages that README.md leads to, nearest first."""
    found = ["README.md"]
    for page in found:  # the list grows during the loop
        for path, _ in markdown.links(page, pages[page]):
            if path in pages and path not in found:
                found.append(path)
    return found


def manual_faults(files: Files) -> Iterator[str]:
    """Describes pages that are unreachable."""
    pages = markdown.pages_of(files)
    for page in sorted(set(pages) - set(reachable(pages))):
        yield f"{page}: no chain of links leads here from README.md"


def unlisted(handout: tree.Handout) -> Iterator[str]:
    """Describes the headers whose functions the solution calls, and that the page
    of headers lacks. Functions in the students' own .c files need none."""
    lab, parts = labs.LABS[handout.number], tree.parts(handout.number)
    solution = "".join(
        line
        for path in handout.owned
        for piece in handout.reference.pieces[path]
        if piece.part in parts
        for line in piece.lines
    )
    known = [*handout.headers, *(p for p in handout.owned if p.endswith(".c"))]
    for path, names in api.unlisted(solution, handout.files, known).items():
        if lab.headers:
            yield (
                f"{lab.folder}/lab.json: add {path} to headers: the "
                f"solution calls {', '.join(names)}"
            )


def not_on_page(handout: tree.Handout) -> Iterator[str]:
    """Describes the files that the solution includes, and the text of the page of
    headers lacks."""
    if not handout.api:
        return
    page = handout.files[handout.api].decode()
    parts = tree.parts(handout.number)
    for path, source in tree.solved_files(handout, parts).items():
        if set(parts).isdisjoint(handout.owned[path]):
            continue  # an earlier lab's
        for header in api.included_files(path, source, handout.files):
            if f"\n- [{header}](" not in page:
                yield f"{handout.api}: lacks {header}, which {path} includes"


def out_of_sight(handout: tree.Handout) -> Iterator[str]:
    """Describes the hidden files that the README, the assignment or the page of
    headers links to."""
    for page in "README.md", tree.text_path(handout.number), handout.api:
        text = handout.files.get(page, b"").decode()
        for path, _ in markdown.links(page, text):
            if path in handout.hidden:
                yield f"{page}: links to {path}, which handout/visibility.py hides"


def handout_faults(handout: tree.Handout) -> list[str]:
    return [
        *faults(handout.files),
        *unlisted(handout),
        *not_on_page(handout),
        *out_of_sight(handout),
    ]


def handouts(
    whole: tree.Reference, names: list[str]
) -> Iterator[tuple[str, tree.Handout]]:
    """Cuts these assignments without their prebuilt archives. Each remains its
    lab's chosen form until the next one is cut."""
    for name in names:
        if name not in assignments.NAMES:
            raise tree.Unusable(
                f'unknown LAB "{name}"; expected one of ' + ", ".join(assignments.NAMES)
            )
        number, log = assignments.NAMES[name]
        tree.choose(int(number), log)
        try:
            yield name, tree.Handout(whole, int(number), compiled=False)
        finally:
            tree.choose(int(number), "")


def main() -> int:
    files = {path: tree.page_or_file(path) for path in owned.sources()}
    found = {"tree": [*faults(files), *manual_faults(files), *reference.stale()]}
    for name, handout in handouts(tree.Reference(), list(assignments.NAMES)):
        path = tree.text_path(handout.number)
        found[f"handout {name}"] = [
            *handout_faults(handout),
            *(
                f"{path}: {why}"
                for why in texts.stale(tree.text_of(path), texts.blocks_of(handout))
            ),
        ]
    places: dict[str, list[str]] = {}
    for place, some in found.items():
        for fault in dict.fromkeys(some):
            places.setdefault(fault, []).append(place)
    for fault, where in places.items():
        print(f"{fault} ({', '.join(where)})")
    pages = markdown.pages_of(files).values()
    failed = sum(map(bool, found.values()))
    print(
        f"{len(pages)} pages, {sum(len(p.split()) for p in pages)} words\n"
        f"{len(found) - failed} passed, {failed} failed"
    )
    return 1 if failed else 0


def status_of(command: Callable[[], int]) -> int:
    try:
        with terminal.working(sys.stderr):
            return command()
    except (regions.MarkError, tree.Unusable, OSError) as problem:
        print(problem, file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(status_of(main))
