"""Writes the report for one student: DIR/pages/NAME.html.

A page can be sent to the student as it is: it names no one outside the team, and
links to no other page.

A Book has the deadline's grades. A Result has the submission's test outcomes, and a
Score its points. `counted` is the attempt that counts, with its lateness. Start reading
at page_of(), which takes all that a page needs from the Book, and then at render().
"""
import dataclasses
import re
import typing
from pathlib import Path

from grading.formats import datetimes
from grading.formats.file_tree import first
from grading.formats.people import letters
from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import (
    check_findings,
    compiler_errors,
    derivation,
    outcomes,
    student_summary,
    student_view,
)
from grading.gradebook.reports.markup import (
    capitalize,
    escaped,
    format_time,
    page_header,
    render_page,
)
from grading.gradebook.scoring.overrides import AppliedOverrides
from grading.gradebook.scoring.points import Score
from grading.results import failure_pages
from grading.results.results import Result, complete
from grading.support import findings
from grading.support.findings import Step

LISTED_MAX = 20  # ignored files
NOTABLE_TIME_FACTOR = 1.05  # the page does not mention a smaller one
CODE_MAX = 200_000  # characters shown per file
STYLE = Path(__file__).with_suffix(".css").read_text("utf-8")


class Page(typing.NamedTuple):
    """Everything that a page is rendered from. An unchanged Page is not rendered again
    (page_files.py), so render() must use nothing else."""

    result: Result  # as stored: with the secrets of hidden tests, but without output
    reveal: str
    score: Score
    applied: AppliedOverrides
    derived: list[str]  # the steps of the grade's computation
    is_late: bool
    authors: str
    header: str  # HTML
    graded_at: str  # in this machine's time zone
    with_notes: Result | None  # the upload whose notes are shown
    notes_source: str  # HTML


def upload_phrase(book: Book, result: Result) -> str:
    """Returns a phrase on when the work was handed in, or "" if nothing is known."""
    if not result.date:
        return "handed in late" if result.late else ""
    late = ", late" if result.late else ""
    if time := book.counted_attempt(result).upload.time:
        return f"handed in {datetimes.said(time.astimezone(book.rules.zone))}{late}"
    has_upload_time = bool(result.uploaded)  # or else the date is that of the files
    event = "handed in" if has_upload_time else "files of"
    return f"{event} {format_time(result.date)}{late}"


def author_names(book: Book, result: Result) -> str:
    """Returns the names of everyone whose grade the page shows."""
    team = book.grades_by_submission[result.name]
    named_uids = book.counted_attempt(result).attempt.shown_owners  # by result.student
    if len(team) == 1 and team[0].person.uid in named_uids:
        return result.student
    return " · ".join(sorted((grade.person.name for grade in team), key=letters))


def student_header(book: Book, result: Result) -> str:
    """Renders the page's header: the lab, the authors, the deadline and the upload
    time."""
    counted = book.counted_attempt(result)
    facts = []
    if counted.due:
        extended = " (extended)" if counted.due != book.rules.due else ""
        facts.append(f"due {datetimes.said(counted.due)}{extended}")
    facts.append(upload_phrase(book, result))
    if counted.free_days_in_term:
        facts.append(
            f"late days left: {counted.free_days_left - counted.free_days_used}"
        )
    return page_header(
        [book.term_name, result.title], author_names(book, result), facts
    )


def omission_sentences(result: Result) -> list[str]:
    """Returns sentences on the checks that were left out, except those that the
    submission's notes already have."""
    not_needed = [
        f"{Step[omission.step].value} of part {omission.part}"
        for omission in result.omitted
        if omission.finding == findings.NOT_RUN
    ]
    sentences = [text for text in result.not_checked if text not in result.notes]
    if not_needed:
        sentences.append(f"not needed for these points: {', '.join(not_needed)}")
    return sentences


def not_run_section(result: Result) -> list[str]:
    """Renders why no test ran: the upload was rejected, or did not build. Returns []
    for any other submission."""
    if result.rejected is not None:
        return [
            "<h2>The submission could not be graded</h2>",
            f"<p>{escaped(result.rejected)}</p>",
        ]
    if result.built or not result.outcomes:
        return []
    why = next(iter(result.outcomes.values())).why or "it was not run"
    return [
        f"<h2>{escaped(capitalize(why))}</h2>",
        outcomes.code_block(
            compiler_errors.summarize_build_log(result.build_log), "source"
        ),
    ]


# --- files -------------------------------------------------------------------


def paths_as_code(paths: typing.Iterable[str]) -> str:
    """Renders file names, separated by commas."""
    return ", ".join(f"<code>{escaped(path)}</code>" for path in paths)


def files_section(result: Result) -> list[str]:
    """Renders which files were graded, renamed, missing or ignored."""
    notes = " ".join(result.notes)  # the page shows them already
    missing = [path for path in result.missing if path not in notes]
    items = [
        f"{paths_as_code([uploaded_name])} was graded as {paths_as_code([graded_name])}"
        for uploaded_name, graded_name in result.renamed.items()
        if uploaded_name not in notes
    ]
    if missing:
        items.append(f"Missing, so the handout's are used: {paths_as_code(missing)}")
    graded_paths, handout_file_count = result.taken, result.given
    items.append(f"Graded: {paths_as_code(graded_paths) or 'nothing'}")
    if handout_file_count:
        items.append(
            f"{handout_file_count} files come with the handout; their "
            "original versions were used"
        )
    if result.ignored:
        items.append(
            "Not used: "
            + first([paths_as_code([path]) for path in result.ignored], LISTED_MAX)
        )
    return [
        "<h2>Files</h2>",
        "<ul>" + "".join(f"<li>{item}</li>" for item in items) + "</ul>",
    ]


def code_listings(result: Result) -> typing.Iterator[str]:
    """Renders the graded code, with the line numbers that failures cite."""
    for path, text in result.code.items():
        lines = re.split(r"\r?\n", text[:CODE_MAX].rstrip())
        numbered = "\n".join(
            f"{line_number:4}  {line}" for line_number, line in enumerate(lines, 1)
        )
        rest = "\n(the rest is not shown)" if len(text) > CODE_MAX else ""
        yield (
            f'<details class="listing"><summary>{paths_as_code([path])}</summary>'
            f"{outcomes.code_block(numbered + rest, 'source')}</details>"
        )


def student_footer(result: Result, local_time: str) -> str:
    """Renders when and how the submission was graded."""
    graded = f"graded {local_time}"
    if result.release:
        graded += f", with the tests of {result.release_name}"
    sentences = [graded, *omission_sentences(result)]
    time_factor = result.machine  # by which the time limits were multiplied
    if time_factor is not None and time_factor >= NOTABLE_TIME_FACTOR:
        sentences.append(
            f"all time limits were {time_factor:.2g} times as long as usual, "
            "since the grading machine runs many tests at the same time"
        )
    text = "".join(f"<p>{escaped(capitalize(sentence))}.</p>" for sentence in sentences)
    return f"<footer>{text}</footer>"


def notes_section(result: Result) -> list[str]:
    """Renders the grader's notes; [] if there is none."""
    if not result.notes:
        return []
    return [
        "<h2>Notes</h2>",
        *(f"<p>{escaped(capitalize(note))}</p>" for note in result.notes),
    ]


def own_notes(book: Book, result: Result) -> tuple[Result | None, str]:
    """Returns the upload with the student's own notes, if any, and renders their
    source. An upload that changes only the notes may not be the one that counts, so the
    newest notes on the same code are shown."""
    uploads = [
        rated.attempt
        for rated in book.grades_by_submission[result.name][0].attempts
        if rated.attempt.result.notes_path and rated.attempt.result.hash == result.hash
    ]
    if not uploads:
        return None, ""
    newest = uploads[-1]
    source = paths_as_code([newest.result.notes_path])
    if newest is not book.counted_attempt(result).attempt:
        source += ", from another upload of the same code"
        if newest.time:
            source += f", on {datetimes.said(newest.time.astimezone(book.rules.zone))}"
    return newest.result, source


def own_notes_section(page: Page) -> list[str]:
    """Renders the student's own notes; [] if there are none."""
    if page.with_notes is None:
        return []
    return [
        "<h2>Notes that were handed in</h2>",
        f'<p class="dim">{page.notes_source}</p>',
        outcomes.code_block(complete(page.with_notes).notes_text),
    ]


def page_of(book: Book, result: Result, score: Score) -> Page:
    """Returns the inputs of a submission's page. Reads no file."""
    team = book.grades_by_submission[result.name]
    is_late = book.counted_attempt(result).is_late
    with_notes, notes_source = own_notes(book, result)
    return Page(
        result=result,
        reveal=book.reveal,
        score=student_view.visible_score(book, result, score),
        applied=team[0].applied,
        derived=derivation.explain_grade(book, team[0], team),
        is_late=is_late,
        authors=author_names(book, result),
        header=student_header(book, dataclasses.replace(result, late=is_late)),
        graded_at=format_time(result.graded),
        with_notes=with_notes,
        notes_source=notes_source,
    )


def render(page: Page) -> bytes:
    """Renders a submission's whole page."""
    score, applied = page.score, page.applied
    result = student_view.visible_result(complete(page.result), page.reveal)
    result = dataclasses.replace(result, late=page.is_late)
    observed = check_findings.observe(result, score)
    body = [
        page.header,
        student_summary.overview(observed, applied, page.derived),
        *not_run_section(result),
        *notes_section(result),
        *outcomes.failures_section(observed, applied),
        *outcomes.free_failures_section(observed, applied),
        *outcomes.all_tests_section(observed, applied),
        *own_notes_section(page),
        *files_section(result),
        *code_listings(result),
        student_footer(result, page.graded_at),
    ]
    # A failed run may embed a page that draws it. These are the hashes of its scripts.
    scripts = {run["page_script"] for run in result.runs if run.get("page")}
    return render_page(
        f"{page.authors}: {result.title}",
        body,
        STYLE + failure_pages.STYLE,
        failure_pages.OPEN if scripts else "",
        sorted(scripts),
    )
