"""Provides the HTML helpers that all reports share: escaping, the page's frame, and
small elements.

All text from a submission goes through escaped(). A page loads no resources, and runs
only the scripts whose hashes it lists, so a submission cannot inject code.

Jinja2 templates of these pages are no shorter, and would be a dependency.
"""
import datetime
import html
import re
from collections.abc import Sequence
from pathlib import Path

from grading import support
from grading.support.text import clean, digest

COURSE_STYLE = Path(support.__file__).with_name("look.css").read_text("utf-8")
STYLE = COURSE_STYLE + Path(__file__).with_suffix(".css").read_text("utf-8")
PAGE_TEMPLATE = """<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; \
style-src 'unsafe-inline'{scripts}">
<meta name="viewport" content="width=device-width">
<title>{title}</title><style>{style}</style></head>
<body>{body}</body></html>
"""


def escaped(text: object) -> str:
    """Escapes text for HTML, including characters that could mislead a reader."""
    return html.escape(clean(text))


def escaped_name(text: object) -> str:
    """Escapes a name, and isolates it from the text around it, since it may be written
    from right to left."""
    return f"<bdi>{escaped(text)}</bdi>"


def capitalize(text: str) -> str:
    """Capitalizes a sentence, unless it begins with a file name."""
    if re.match(r"[a-z]+[ ,:]", text):
        return text[:1].upper() + text[1:]
    return text


def badge(text: str, tone: str = "") -> str:
    """Renders a small label. `tone` is "bad", "warn", or "" for good and neutral
    news."""
    return f'<span class="tag {tone}">{escaped(text)}</span>'


def page_header(above: Sequence[str], title: str, below: Sequence[str] = ()) -> str:
    """Renders the band at the top of a page: the title, with a line of phrases above it
    and one below it. Empty phrases are left out."""

    def join(phrases: Sequence[str]) -> str:
        return " · ".join(escaped_name(phrase) for phrase in phrases if phrase)

    return (
        f'<header><p class="course">{join(above)}</p><h1>{escaped_name(title)}</h1>'
        f"<p>{join(below)}</p></header>"
    )


def render_page(
    title: str,
    body: list[str],
    style: str = "",
    script: str = "",
    others: Sequence[str] = (),
) -> bytes:
    """Renders a whole page from the pieces of its body.

    style: CSS to add to the common style.
    script: JavaScript that runs at the end of the page.
    others: the hashes of further scripts, which may run in the page's frames.
    """
    scripts = ""
    if script:
        # The page's Content-Security-Policy allows only the scripts with these hashes.
        hashes = [digest(script.encode()), *others]
        allowed = " ".join(f"'{script_hash}'" for script_hash in hashes)
        scripts = f"; script-src {allowed}"
        body = body + [f"<script>{script}</script>"]
    return PAGE_TEMPLATE.format(
        title=escaped(title), scripts=scripts, style=STYLE + style, body="\n".join(body)
    ).encode()


def progress_bar(part: float | None, whole: float) -> str:
    """Renders a bar that is filled to part / whole."""
    share = 100 * part / whole if part and whole else 0
    return f'<span class="bar"><span style="width:{share:.0f}%"></span></span>'


def format_time(text: str) -> str:
    """Formats an ISO time in this machine's time zone. A plain date, or text that is
    not a time, is returned unchanged."""
    try:
        when = datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))
    except ValueError:
        return text
    if len(text) <= len("2026-01-09"):  # a date without a time
        return text
    return when.astimezone().strftime("%Y-%m-%d %H:%M %Z")


def format_duration(seconds: float) -> str:
    """Formats a duration, such as "45 s", "12 min" or "1.7 h"."""
    if seconds < 100:
        return f"{seconds:.0f} s"
    if seconds < 6000:
        return f"{seconds / 60:.0f} min"
    return f"{seconds / 3600:.1f} h"
