"""Writes the site's front page: the course's name, its labs and its schedule.

The page links only to files that the site has.
"""
import dataclasses
import datetime
import re
from typing import NamedTuple

from handout import tree
from handout.manual import markdown
from handout.manual.markdown import Files

SETUP = "docs/learn/setup.md"
DOWNLOADS = "handouts/"
OWN_FILES = "public/"  # the instructor's; the same path in a term and on its site


class Topic(NamedTuple):
    title: str
    reading: str = ""
    page: str = ""  # a path in the course, perhaps with an anchor
    is_markdown: bool = False  # the title and the reading; otherwise plain text


class Due(NamedTuple):
    name: str  # "Lab 1-a"
    when: datetime.datetime
    page: str  # the assignment's path


class Week(NamedTuple):
    number: int
    monday: datetime.date | None  # None: the term has no dates yet
    topics: list[Topic]
    due: list[Due]


@dataclasses.dataclass
class Course:
    name: str
    weeks: list[Week] = dataclasses.field(default_factory=list)
    rules: list[str] = dataclasses.field(default_factory=list)  # about late work
    # The path of each handout in the site, by the path of its assignment.
    downloads: dict[str, str] = dataclasses.field(default_factory=dict)
    # The instructor's Markdown around the schedule. None: only a heading is above.
    above: str | None = None
    below: str = ""


def literal(text: str) -> str:
    """Escapes text, so that neither HTML nor Markdown finds markup in it."""
    return re.sub(r"""[&<>"'`\[\]\\*_#\n]""", lambda m: f"&#{ord(m[0])};", text)


def link(text: str, target: str, files: Files) -> str:
    path, _, anchor = target.partition("#")
    if path not in files:
        return literal(text)
    if anchor not in markdown.anchors(files[path].decode()):
        target = path  # an earlier release has other headings
    return f'<a href="{target}">{literal(text)}</a>'


def title_of(path: str, files: Files) -> str:
    return markdown.title(files[path].decode())


def day(date: datetime.date) -> str:
    return f"{date.day} {date:%b}"


def moment(when: datetime.datetime) -> str:
    return f"{when:%a}, {day(when)} {when:%Y, %H:%M %Z}"


def banner(course: Course, files: Files) -> str:
    text = "No lab has been handed out yet."
    if SETUP in files:
        text = (
            f"{link('Set up your machine', SETUP, files)}, take the tour in lab 0, "
            "and then open your assignment."
        )
    return f'<div class="banner"><h1>{literal(course.name)}</h1><p>{text}</p></div>'


def lab_card(course: Course, page: str, files: Files) -> str:
    dates = [due for week in course.weeks for due in week.due if due.page == page]
    lines = [f"{due.name} is due {moment(due.when)}" for due in dates]
    if course.downloads and page not in course.downloads:
        lines.append("Comes with your handout")
    buttons = f'<a class="button" href="{page}">Assignment</a>'
    if archive := course.downloads.get(page):
        buttons += (
            f' <a class="button filled" href="{archive}" download>'
            f"Download {archive.removeprefix(DOWNLOADS)}</a>"
        )
    return (
        f'<div class="card"><b>{literal(title_of(page, files))}</b> '
        f'<p class="dim">{"<br> ".join(lines)}</p> <div>{buttons}</div></div>'
    )


def labs(course: Course, files: Files) -> list[str]:
    pages = [path for path in sorted(files) if path.endswith(f"/{tree.ASSIGNMENT}")]
    if not pages:
        return []
    cards = "\n".join(lab_card(course, page, files) for page in pages)
    return ["## Labs", f'<div class="labs">{cards}</div>']


def topic_entry(topic: Topic, files: Files) -> str:
    spans = '<span>{}</span> <span class="dim">{}</span>'
    if topic.is_markdown:  # within HTML, it is rendered only between blank lines
        text = f"\n\n{spans.format(topic.title, topic.reading)}\n\n"
    else:
        title = link(topic.title, topic.page, files)
        text = spans.format(title, literal(topic.reading))
    return f'<div class="topic">{text}</div>'


def week_row(week: Week, files: Files) -> str:
    monday = day(week.monday) if week.monday else ""
    topics = [topic_entry(topic, files) for topic in week.topics]
    dates = [
        f'<div><span class="tag">{link(f"{due.name} due", due.page, files)}</span> '
        f"<time>{moment(due.when)}</time></div>"
        for due in week.due
    ]
    return (
        f'<tr><th scope="row">{week.number} <span class="dim">{monday}</span>'
        f"</th> <td>{' '.join(topics)}</td> <td>{' '.join(dates)}</td></tr>"
    )


def schedule(course: Course, files: Files) -> list[str]:
    if not course.weeks:
        return [course.above] if course.above else []
    rows = "\n".join(week_row(week, files) for week in course.weeks)
    return [
        "## Schedule" if course.above is None else course.above,
        '<table class="schedule"><thead><tr><th>Week</th> <th><div class="topic">'
        "<span>Topic</span> <span>Reading</span></div></th> <th>Deadline</th></tr>"
        f"</thead>\n<tbody>{rows}</tbody></table>",
        f"<p>{literal(' '.join(course.rules))}</p>",
    ]


def guides(files: Files) -> list[str]:
    pages = [
        path for path in markdown.pages_of(files) if path.startswith("docs/learn/")
    ]
    if not pages:
        return []
    pages.sort(key=lambda path: path != SETUP)
    items = [f"- [{title_of(path, files)}]({path})" for path in pages]
    return ["## Guides", "\n".join(items)]


def with_page(course: Course, files: Files) -> Files:
    """Returns the site's files with their front page."""
    blocks = [
        "---\ntitle: Home\nhide: [navigation, toc]\n---",
        banner(course, files),
        *labs(course, files),
        *schedule(course, files),
        course.below,
        *guides(files),
    ]
    return files | {"README.md": "\n\n".join(blocks).encode() + b"\n"}
