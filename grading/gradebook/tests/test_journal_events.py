"""Tests how a Journal numbers, withdraws and stores events, without any command."""
import os
from pathlib import Path

from grading.gradebook.records import events
from grading.gradebook.records.events import (
    DownloadReceived,
    DownloadWithdrawn,
    RosterReceived,
)
from grading.gradebook.records.journal import PLACEHOLDER, Journal
from grading.grader.tests.builders import error_of, write


def download(*labels, lab="1"):
    return DownloadReceived(lab, list(labels), seen=0)


def roster(data, download=0):
    return RosterReceived(events.checksum(data), "list.csv", 0, "report", download)


def test_a_download_keeps_its_number_within_its_lab(scratch):
    journal = Journal(scratch)
    journal.add(download("a"))  # as an old version has left it, without a number
    received = download("a"), download("b"), download("a"), download("a", lab="2")
    assert list(map(journal.add_download, received)) == [1, 2, 1, 3]
    assert list(journal.downloads("1")) == [1, 2]


def test_a_withdrawal_cancels_a_download_and_its_roster_until_it_returns(scratch):
    journal = Journal(scratch)
    separate = roster(b"separate")
    journal.add_roster(separate, b"separate")
    number = journal.add_download(download("a"))
    journal.add_roster(roster(b"with it", number), b"with it")
    journal.add(DownloadWithdrawn(number))
    assert journal.valid_events(RosterReceived) == [separate]
    assert journal.withdrawn_downloads() == {number}
    journal.add_download(download("a"))
    assert journal.withdrawn_downloads() == set()


def test_events_are_saved_once_and_up_to_a_given_one(scratch):
    journal = Journal(scratch)
    journal.save()
    assert os.listdir(scratch) == []
    for time in 1, 2, 3:
        journal.add(DownloadWithdrawn(1), at=time)
    journal.save(until=1)
    assert [event.time for event in Journal(scratch).events] == [1]
    journal.save()
    assert [event.time for event in Journal(scratch).events] == [1, 2, 3]


def test_a_new_event_follows_one_from_the_future_by_a_millisecond(scratch):
    journal = Journal(scratch)
    journal.add(DownloadWithdrawn(1), at=2**32)
    assert journal.next_time() == 2**32 + 0.001


def test_a_journal_without_events_is_new(scratch):
    for text in b"\n", PLACEHOLDER:
        write(scratch, "journal.jsonl", text)
        assert not Journal(scratch).exists


def test_a_damaged_event_is_named_by_its_line(scratch):
    line = '{"kind": "withdrawn", "time": 1, "download": 1}\n'
    write(scratch, "journal.jsonl", f"{line}\n{line}")
    journal = Journal(scratch)
    assert ".jsonl:3 is damaged" in str(journal.damage_error(journal.events[1]))
    assert ".jsonl:1 is damaged" in str(journal.damage_error(download()))


def test_a_deleted_roster_is_named(scratch):
    journal, event = Journal(scratch), roster(b"ann")
    journal.add_roster(event, b"ann")
    journal.save()
    assert Journal(scratch).read_roster(event) == b"ann"
    Path(scratch, "rosters", f"{event.checksum}.csv").unlink()
    assert "is missing or edited" in error_of(Journal(scratch).read_roster, event)
