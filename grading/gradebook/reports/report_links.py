"""Renders the links from the instructor's index.html to the students' reports."""
from grading.gradebook.reports.markup import escaped, escaped_name
from grading.results.results import Result

LINKS_MAX = 12  # longer lists are collapsed


def report_link(result: Result, text: str = "") -> str:
    """Renders a link to a submission's report; `text` defaults to its authors'
    names."""
    authors = result.shown  # with an id if the name is ambiguous
    label = escaped_name(text or authors)
    return f'<a href="pages/{escaped(result.name)}.html">{label}</a>'


def report_links(results: list[Result], with_upload_times: bool = False) -> str:
    """Renders links to the submissions' reports, collapsed if there are many.

    with_upload_times: add each upload's time, as the LMS wrote it.
    """
    if with_upload_times:
        # `uploaded` is the upload's time, as text.
        items = [
            f"{report_link(result)} ({escaped(result.uploaded)})" for result in results
        ]
    else:
        items = [report_link(result) for result in results]
    text = "; ".join(items)
    if len(results) <= LINKS_MAX:
        return text
    title = f"<summary>{len(results)} submissions</summary>"
    return f'<details class="printed">{title}{text}</details>'
