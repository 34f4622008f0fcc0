"""Embeds the trace page of a failed run in a student's report.

The test process writes the page (grading/harness/trace). The report stores it
compressed in an attribute, and opens it in a sandboxed frame that cannot reach
the report. Only the release's own script can run there, because the report's
security policy lists its hash.
"""
import base64
import gzip
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any

from grading.support.text import digest

PAGE_BYTES = 6_000_000  # a limit; grading/harness/trace/page.h stays below it
SCRIPT = "grading/harness/trace/page.js"

STYLE = Path(__file__).with_suffix(".css").read_text("utf-8")
OPEN = Path(__file__).with_suffix(".js").read_text("utf-8")


def pack(page: IO[bytes], read: Callable[[str], bytes]) -> dict[str, str]:
    """Returns a page's record fields; none if it is empty or too large.
    read: reads a file of the release."""
    page.seek(0)
    html = page.read(PAGE_BYTES + 1)
    if not html or len(html) > PAGE_BYTES:
        return {}
    return {
        "page": base64.b64encode(gzip.compress(html, mtime=0)).decode(),
        "page_script": digest(b"\n" + read(SCRIPT)),
    }


def without(run: dict[str, Any]) -> dict[str, Any]:
    """Strips the page from a record that no report will show."""
    return {k: v for k, v in run.items() if k not in ("page", "page_script")}


def show(run: dict[str, Any]) -> str:
    """Returns the HTML for a run's page, collapsed."""
    if not run.get("page"):
        return ""
    return (
        f'<details class="drawn" data-page="{run["page"]}"><summary>What '
        "the nodes did: a diagram of the messages</summary></details>"
    )
