"""Builds the course's web site: `make site`.

build/site/students has all lectures, and the handouts that LAB lists (default:
all but the open forms). It is written only if it contains no solution.
build/site/staff has all pages and headers of this tree, and the reference solutions.

Exit status: 0; 1, a leak or a dead link; 2, an invalid LAB, or MkDocs failed.
"""
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from pathlib import Path

from grading.support import generated, suites, terminal, workbench
from handout import assignments, labs, leaks, owned, regions, tree
from handout.manual import gallery, headers, home, lectures, markdown, pages
from handout.manual.markdown import Files

PLACE = Path("build/site")
HERE = Path(__file__).resolve().parent
LOOK = Path(labs.TOP, "grading/support/look.css")
HEADER = re.compile(
    r"(?!.*/tests/)(common/(runtime|rpc|kv|clerks)|grading" r"|lab\d.*)/\w+\.(h|proto)"
)
SOLUTIONS = "solutions/"  # on the staff's site; the paths of the sources follow it
# A page is in the first tab whose pattern it matches.
TABS = {
    "Course": r"README\.md",
    "Lectures": tree.BACKGROUND + ".*",
    "Assignments": r"lab\d.*/(?!README)[^/]*\.md",
    "Learn": "docs/learn/.*",
    "Gallery": gallery.PLACE + ".*",
    "Teach": "docs/teach/.*",
    "Reference": "docs/reference/.*",
    "Maintain": "docs/maintain/.*",
    "Code": r".*\.md",
}
# Matches text that must stay unlinked, then the names that become links.
LINKABLE = re.compile(
    markdown.BLOCK.pattern + r"|^#[^\n]*|\[[^]]*\]\([^)]*\)"
    r"|`(?P<file>[^`]+)`|\b(?P<rule>[A-Z]\d+)\b"
)


def students_files(whole: tree.Reference, names: list[str]) -> Files:
    """The files of these handouts. Handouts omit different paragraphs of a
    shared file: the longest version stays."""
    files: Files = {}
    for _, handout in pages.handouts(whole, names):
        for path, content in handout.files.items():
            files[path] = max(files.get(path, b""), content, key=len)
    return files


def staff_files(whole: tree.Reference) -> Files:
    """The tree's files, and a copy of each solution below SOLUTIONS. The marks of parts
    and steps are left out, since they cut through functions."""
    files = {path: tree.page_or_file(path) for path in whole.files}
    for path, pieces in whole.pieces.items():
        files[path] = regions.without_marks(pieces).encode()
        if regions.parts_of(pieces) and not owned.matches(path, labs.STAFF):
            files[SOLUTIONS + path] = files[path]
    return files


def with_links(page: str, shown: dict[str, str]) -> str:
    """Turns a page's names of headers, rules and neighboring pages into links, and its
    links to files outside of the site into plain text."""
    here = os.path.dirname(page) or "."
    sources = list(filter(HEADER.fullmatch, shown))
    rules = {
        rule: path
        for path in sources
        if os.path.dirname(path) == here
        for rule in headers.rules_of(shown[path])
    }

    def existing(link: re.Match[str]) -> str:
        path = markdown.target(page, link[3])
        if path in sources:
            return f"[{link[2]}]({link[3]}.md)"
        return link[0] if path in shown else link[2]

    def added(match: re.Match[str]) -> str:
        if name := match["file"]:
            near = markdown.target(page, name)
            if near.endswith(".md") and near in shown and near != page:
                return f"[{match[0]}]({name})"
            fits = (
                [near]
                if near in sources
                else [p for p in sources if f"/{p}".endswith(f"/{name}")]
            )
            if len(fits) == 1:
                return f"[{match[0]}]({os.path.relpath(fits[0], here)}.md)"
        elif (name := match["rule"]) in rules:
            return (
                f"[{name}]({os.path.basename(rules[name])}.md"
                f"#{markdown.slug(name)})"
            )
        return match[0]

    return LINKABLE.sub(added, markdown.LINK.sub(existing, shown[page]))


def by_assignment(paths: list[str], shown: dict[str, str]) -> list[object]:
    """Groups the labs' pages by directory, each with its assignment first."""
    groups: dict[str, list[str]] = {}
    for path in sorted(paths, key=lambda p: (not p.endswith(tree.ASSIGNMENT), p)):
        groups.setdefault(os.path.dirname(path), []).append(path)
    entries: list[object] = []
    for directory, (first, *others) in sorted(groups.items()):
        title = markdown.title(shown[first]).partition(":")[0]
        if form := directory.partition("/")[2]:
            title += f" ({form})"
        entries.append({title: [first, *others]} if others else first)
    return entries


def navigation(shown: dict[str, str]) -> list[dict[str, object]]:
    """Tabs, with their pages in the order in which a reader meets them."""
    tabs: dict[str, list[object]] = {name: [] for name in TABS}
    directories: dict[str, list[object]] = {}
    solutions: dict[str, list[object]] = {}
    index = markdown.links(lectures.INDEX, shown.get(lectures.INDEX, ""))
    taught = [lectures.INDEX, *(path for path, _ in index)] if index else []
    for path in dict.fromkeys([*taught, *pages.reachable(shown), *sorted(shown)]):
        if path.endswith(".md"):
            tabs[
                next(
                    name
                    for name, pattern in TABS.items()
                    if re.fullmatch(pattern, path)
                )
            ].append(path)
        elif HEADER.fullmatch(path):
            directory, name = os.path.split(path)
            directories.setdefault(directory, []).append({name: path + ".md"})
        elif path.startswith(SOLUTIONS):
            directory, name = os.path.split(path.removeprefix(SOLUTIONS))
            solutions.setdefault(directory, []).append({name: path + ".md"})
    tabs["Assignments"] = by_assignment(list(map(str, tabs["Assignments"])), shown)
    tabs["Code"].sort(key=str)
    tabs["Headers"] = [dict([entry]) for entry in sorted(directories.items())]
    tabs["Solutions"] = [dict([entry]) for entry in sorted(solutions.items())]
    return [{name: entries} for name, entries in tabs.items() if entries]


def render(files: Files, title: str, work: Path) -> Path:
    """Runs MkDocs in the directory `work`, and returns the site."""
    shown = {
        path: content.decode()
        for path, content in files.items()
        if path.startswith((gallery.PLACE, SOLUTIONS))
        or HEADER.fullmatch(path)
        or path.startswith(tree.FIGURES)
        and path.endswith(".svg")
        or path.endswith(".md")
        and path != labs.WELCOME
    }
    for path, text in shown.items():
        if HEADER.fullmatch(path):
            path, text = path + ".md", headers.page(path, text)
        elif path.startswith(SOLUTIONS):
            heading = path.removeprefix(SOLUTIONS)
            path, text = path + ".md", f"# {heading}\n\n```c\n{text}```\n"
        elif path.endswith(".md"):
            text = with_links(path, shown)
        workbench.lay({path: text.encode()}, str(work / "docs"))
    shutil.copytree(HERE / "theme", work / "theme")
    downloads = {p: data for p, data in files.items() if p.startswith(home.DOWNLOADS)}
    workbench.lay({LOOK.name: LOOK.read_bytes(), **downloads}, str(work / "docs"))
    (work / "mkdocs.yml").write_text(
        json.dumps(
            {
                "INHERIT": str(HERE / "mkdocs.yml"),
                "hooks": [str(HERE / "hooks.py")],
                "site_name": html.escape(title),  # the theme does not escape it
                "nav": navigation(shown),
            },
            ensure_ascii=False,  # YAML has no surrogate pairs
        ),
        "utf-8",
    )
    run = subprocess.run(
        ["mkdocs", "build"],
        cwd=work,
        capture_output=True,
        text=True,
        env={
            **suites.environment(),
            "PYTHONPATH": labs.TOP,
            "PYTHONDONTWRITEBYTECODE": "1",
        },
        check=False,
    )
    if run.returncode != 0:
        raise tree.Unusable(f"MkDocs (1.4 or later) failed:\n{run.stderr}")
    (work / "site/404.html").unlink()  # its links assume a server's root
    return work / "site"


def secrets_of(whole: tree.Reference) -> leaks.Secrets:
    """The solution text that appears in no assignment's given code, and the
    answers to exercises."""
    pieces = [
        piece
        for path, some in whole.pieces.items()
        for piece in some
        if not owned.matches(path, labs.STAFF)
    ]
    return leaks.Secrets(
        ["".join(p.lines[1:-1]) for p in pieces if p.kind == "solution"],
        [
            "".join(p.lines)
            for p in pieces
            if p.kind in ("text", "lab") or p.kind == "staff" and p.part
        ],
        whole.files,
    )


def faults(site: Path, secrets: leaks.Secrets) -> Iterator[str]:
    """Describes the leaks, dead links and network requests of a built site. The
    instructor's own files are searched only for sheets of the oral check."""
    texts = {
        str(path.relative_to(site)): path.read_text("utf-8")
        for path in (*site.rglob("*.html"), *site.rglob("*.svg"))
        if not path.is_relative_to(site / home.OWN_FILES)
    }
    if secrets.answers:  # the staff's site has no secrets
        for path in filter(Path.is_file, sorted(site.rglob("*"))):
            yield from leaks.sheet_in(str(path.relative_to(site)), path.read_bytes())
    for page, text in sorted(texts.items()):
        for address in re.findall(
            r'(?:src|<link[^>]*href)="((?:https?:)?//[^"]*)', text
        ):
            yield f"{page}: loads {address}"
        body = text.split("<article")[-1].split("</article>")[0]
        # Highlighting puts tags into the lines of code.
        yield from leaks.in_text(
            page, html.unescape(re.sub(r"<[^>]+>", "", body)), secrets
        )
        for link, anchor in re.findall(r'(?:href|src)="([^"#:]*)#?([^":]*)"', body):
            target = markdown.target(page, urllib.parse.unquote(link))
            needs_anchor = anchor and not target.startswith(home.OWN_FILES)
            has_anchor = not needs_anchor or f'id="{anchor}"' in texts.get(target, "")
            if not (has_anchor and (site / target).is_file()):
                yield f"{page}: dead link to {link}#{anchor}"


def replace(out: Path, site: Path) -> None:
    """Keeps the old site until the new one is whole, and people's own files."""
    if out.is_symlink():
        raise tree.Unusable(
            f"{out} is a symbolic link: remove it, and copy the site to your web server"
        )
    with generated.replacing(out) as draft:
        workbench.copy(str(site), str(draft))


def publish(
    files: Files,
    title: str,
    secrets: leaks.Secrets,
    out: Path,
    attachments: Files | None = None,
) -> bool:
    """Replaces `out` with the site for these files, unless it has a fault. The
    `attachments` are published as they are."""
    with tempfile.TemporaryDirectory(prefix="site-") as work:
        site = render(files, title, Path(work))
        workbench.lay(attachments or {}, str(site))
        if found := list(faults(site, secrets)):
            print(*found, f"{out} was not written", sep="\n", file=sys.stderr)
            return False
        replace(out, site)
    return True


def main() -> int:
    whole = tree.Reference()
    names = os.environ.get("LAB", "").replace(",", " ").split()
    title = "Distributed systems, in C"
    names = names or [n for n in assignments.NAMES if n not in assignments.OPEN]
    for name, why in assignments.given_away(names).items():
        raise tree.Unusable(f"LAB includes {name}, but {why}")
    notes = lectures.files()
    students = home.with_page(home.Course(title), students_files(whole, names) | notes)
    staff = staff_files(whole) | notes
    scenes = gallery.files(names)
    for directory, files, name, secrets in (
        ("students", students, title, secrets_of(whole)),
        ("staff", staff, f"{title} (private: has solutions)", leaks.Secrets([], [])),
    ):
        if not publish(files | scenes, name, secrets, PLACE / directory):
            return 1
        print(f"{terminal.shown_path(PLACE / directory)}/index.html: {name}")
    return 0


if __name__ == "__main__":
    sys.exit(pages.status_of(main))
