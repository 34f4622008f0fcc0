"""Describes a download of submissions for the journal, since the file is not kept.

The journal is the grading directory's log of events. When the instructor grades a zip
from the course system (LMS), the journal records which attempts were in it, when it was
saved, and any upload times that it reveals. The gradebook later computes lateness from
this record.

An attempt is one upload. Its label is the submission's name and a hash of its files,
such as ann@3fa2c1.
"""
import datetime
import functools
import os
import re
import zipfile
from pathlib import Path

from grading.formats.file_tree import JOIN
from grading.gradebook.records import attempts
from grading.gradebook.records.events import DownloadReceived
from grading.grader.intake.intake import Submission

# Matches the submission's id in the name of a file in Moodle's zip.
MOODLE_ID = re.compile(r"_(\d+)_assignsubmission_file")
# The longest time that Moodle is assumed to need for writing a zip.
ZIP_DURATION_MAX = datetime.timedelta(minutes=20)


def label_of(submission: Submission) -> str:
    """Returns the label of a submission's attempt, such as ann@3fa2c1."""
    return attempts.placeholder_result(attempts.identity_of(submission)).label


def archive_of(submission: Submission) -> Path | None:
    """Returns the downloaded archive that contains a submission, or None."""
    # A submission may consist of several files. Each has a path like all.zip/ann.zip.
    first_path = submission.path.split(JOIN)[0]
    parents = Path(first_path).parents
    return next((parent for parent in parents if os.path.isfile(parent)), None)


def moodle_upload_times(archive: Path) -> dict[str, datetime.datetime]:
    """Returns the upload times in Moodle's zip, by the submission's id.

    An upload's time is the date of its newest file, in the server's time zone. Earlier
    versions of Moodle give all files the time of the download instead. So if all dates
    lie within ZIP_DURATION_MAX, the result is empty, as it is for an unreadable zip.
    """
    try:
        with zipfile.ZipFile(archive) as download:
            # Oldest first, so that a submission's newest file sets its date.
            entries = sorted(download.infolist(), key=lambda entry: entry.date_time)
            dates = {
                match[1]: datetime.datetime(*entry.date_time)
                for entry in entries
                if (match := MOODLE_ID.search(entry.filename))
            }
    except (zipfile.BadZipFile, ValueError):
        return {}
    if not dates or max(dates.values()) - min(dates.values()) <= ZIP_DURATION_MAX:
        return {}
    return dates


def describe_download(
    lab: str, paths: list[str], submissions: list[Submission]
) -> DownloadReceived:
    """Returns the journal's event for a download. `paths` are the files and directories
    that the command line names."""
    by_label = {label_of(submission): submission for submission in submissions}
    # When the grader read the download; it is the same for all submissions.
    read_at, _ = submissions[0].seen
    download = DownloadReceived(lab, labels=sorted(by_label), seen=read_at)
    download.paths = [os.path.realpath(path) for path in paths]
    upload_times_in = functools.cache(moodle_upload_times)
    for label, submission in by_label.items():
        download.attempts[label] = attempts.identity_of(submission)
        if archive := archive_of(submission):
            download.saved[label] = os.path.getmtime(archive)
            if date := upload_times_in(archive).get(submission.id):
                download.file_dates[label] = date.isoformat()
    return download
