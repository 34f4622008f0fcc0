"""Grades a class, or with --dry-run shows what would be graded."""
import argparse
import collections
import dataclasses
import functools
import os
import tempfile
import time
import typing
from pathlib import Path

from grading.commands import merge, progress, receipt, regrade, report
from grading.commands.receipt import label_of
from grading.formats import submission_names
from grading.gradebook.ledger import decision_reader
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.gradebook.lists import roster_file
from grading.gradebook.records import grading_dir
from grading.gradebook.records.attempts import identity_of, placeholder_result
from grading.grader import recording
from grading.grader.intake import dry_run as table
from grading.grader.intake import intake
from grading.grader.intake.lab_releases import NO_RELEASE, Lab, Releases, commit_of
from grading.grader.judging import conditions, judge, runs, scheduler, trees
from grading.grader.judging.checker import CHECKS, Checker
from grading.grader.sandbox.bubblewrap import FALLBACK, Sandbox, reaches
from grading.results import results
from grading.results.results import HERE, INSTALLED
from grading.support import terminal
from grading.support.errors import Fatal
from grading.support.text import clean, plural
from handout.labs import OPEN


def select_submissions(
    option: str,
    whom: str,
    among: list[intake.Submission],
    books: typing.Callable[[], list[Book]],
) -> list[intake.Submission]:
    """Returns the submissions in `among` that --memory, --search or --skip selects.

    `whom` is the option's value. `books` returns the deadlines' grades, and is called
    only if a name is a student's rather than a submission's.
    """
    if not whom:
        raise Fatal(f"--{option} is empty: expected all, none or a list of names")
    if whom in ("all", "none"):
        return among if whom == "all" else []
    names = set(whom.split(","))
    students = sorted(names - {submission.name for submission in among})
    deadlines = books() if students else []
    labels = {
        rated.attempt.label
        for student in students
        for grade in decision_reader.grades_of(deadlines, f"--{option}", student)
        for rated in grade.attempts
    }
    return [
        submission
        for submission in among
        if submission.name in names or label_of(submission) in labels
    ]


class EarlierAttempt(typing.NamedTuple):
    """An attempt in a download that is not the student's latest."""

    attempt: intake.Submission
    next_label: str  # of the student's next attempt


def earlier_attempts(
    out: str, lab: str, submission: intake.Submission
) -> list[EarlierAttempt]:
    """Returns the student's earlier attempts in the download, newest first."""
    attempts = []
    while submission.has_earlier:
        next_label = label_of(submission)
        submission = submission.earlier()
        regrade.keep_old_labels(out, lab, [submission])
        attempts.append(EarlierAttempt(submission, next_label))
    return attempts


def undecided_attempts(book: Book) -> set[str]:
    """Returns the labels of the attempts whose predecessor may still count: either the
    attempt can earn no points, or the best attempt counts."""
    return {
        rated.attempt.label
        for grade in book.grades.values()
        for rated in grade.attempts
        if rated.why_barred or book.rules.attempt == "best"
    }


def adjusted_attempts(book: Book) -> set[str]:
    """Returns the hashes of the attempts whose authors have overrides of tests."""
    return {
        rated.attempt.result.hash
        for grade in book.grades.values()
        if any(line.kind == "override" and line.value.test for line in grade.decisions)
        for rated in grade.attempts
    }


def known_ids(out: str, roster: str | None) -> list[str]:
    """Returns the ids of all students in the stored rosters and in the new one."""
    people = list(Ledger(out).enrollment.registry.people.values())
    if roster:
        _, students = roster_file.parse_cached(roster, Path(roster).read_bytes())
        people += students
    return [key for person in people for key in person.keys]


def refuse_worksheet_of_another_deadline(ledger: Ledger) -> None:
    """Raises Fatal if a deadline's first Moodle worksheet is another deadline's. The
    ledger itself compares a later worksheet with the first one."""
    new = ledger.new_roster
    if new is None or any(
        roster.is_worksheet and roster is not new
        for roster in ledger.enrollment.rosters_of(new.directory)
    ):
        return
    places = set(ledger.enrollment.directories_of_assignment(new)) - {new.directory}
    for deadline in ledger.deadlines:
        if deadline.directory in places:
            raise Fatal(
                f"{new.path} is the worksheet of lab {deadline.name}: pass this "
                "deadline's own; if it is right, grade without --roster, and then pass "
                "it to `grading/grade report`"
            )


class Grading:
    """One invocation of the grader.

    A term passes `releases`, and a correction also passes `submissions`. A dry run
    passes `scratch`, a temporary directory that is used for builds instead of `out`.
    """

    def __init__(
        self,
        args: argparse.Namespace,
        out: str,
        releases: Releases | None = None,
        submissions: list[intake.Submission] | None = None,
        scratch: str = "",
    ) -> None:
        self.args, self.out = args, out
        self.in_term = releases is not None
        self.tree_cache = trees.place_for_trees(scratch or out)
        # The whole class's directory. A batch is graded in a directory below it.
        class_dir = os.path.dirname(out) if args.batch and not scratch else out
        self.class_dir = class_dir
        stored_options = grading_dir.read_options(class_dir)
        self.release = args.release or stored_options.get(f"release {args.lab}")
        if self.release == "manifest":
            self.release = None
        self.releases = releases or Releases(
            args.lab, self.tree_cache, self.release, args.form
        )
        self.parts = self.parts_in(
            args.parts or stored_options.get(f"parts {args.lab}", "all")
        )
        self.given = CommandInputs(args.roster, out, "grade")
        submission_names.describe(args.names, known_ids(class_dir, args.roster))
        self.submissions = submissions or intake.collect(
            args.submissions, self.releases.choose
        )
        regrade.check_lab(self.releases.here, self.submissions)
        regrade.keep_old_labels(class_dir, self.releases.here.number, self.submissions)
        # Cached, since finding earlier attempts unpacks them.
        self._history = functools.cache(
            functools.partial(earlier_attempts, class_dir, self.releases.here.number)
        )
        if not submissions:  # a correction has no download
            self.warn_of_unreadable_download()
            all_attempts = self.with_earlier(self.submissions)
            download = receipt.of_download(
                self.releases.here.number, args.submissions, all_attempts
            )
            self.given = self.given._replace(download=download)
        # For each check, the hashes of the selected submissions, so that
        # identical submissions get the same points.
        self.checked = {
            name: {
                submission.hash
                for submission in self.selected_by(name, getattr(args, name))
            }
            for name in CHECKS
            if getattr(args, name) != "none"
        }
        self.skipped = self.selected_by("skip", args.skip or "none")
        if args.batch:
            batch, batch_count = merge.parse(args.batch)
            self.submissions = self.submissions[batch - 1 :: batch_count]
        self.submissions = [
            submission
            for submission in self.submissions
            if submission not in self.skipped
        ]
        for submission in self.submissions:
            if not submission.lab:  # it could not be read
                submission.lab = self.releases.here
        self.courses: dict[str, trees.Course] = {}
        self._tests: dict[str, list[runs.Test] | Fatal] = {}
        self.adjusted: set[str] = set()  # see adjusted_attempts()

    def selected_by(self, option: str, whom: str) -> list[intake.Submission]:
        """Returns the submissions that an option with the value `whom` selects."""

        def books() -> list[Book]:
            return [
                self.book_of_class(
                    [placeholder_result(identity_of(s)) for s in self.submissions]
                )
            ]

        return select_submissions(option, whom, self.submissions, books)

    def book_of_class(self, pending: list[results.Result]) -> Book:
        """Returns the class's grades, with the ungraded attempts `pending`. A batch's
        directory lacks the instructor's files, so they are read in the class's
        directory."""
        ledger = Ledger(self.class_dir, self.given._replace(directory=self.class_dir))
        return ledger.compute_book(self.class_dir, self.releases.here.number, pending)

    def warn_of_unreadable_download(self) -> None:
        if len(self.submissions) == 1 and self.submissions[0].rejected:
            terminal.say(
                f"{self.args.submissions[0]} was read as one student's "
                "work; if it should hold a class, download it again"
            )

    def parts_in(self, option: str) -> list[str]:
        """Parses --parts; an empty list means all parts."""
        known = [*self.releases.here.parts, *self.releases.here.others]
        parts = [] if option == "all" else option.split(",")
        for part in parts:
            if part not in known:
                raise Fatal(
                    f'--parts {option}: there is no part "{part}"; '
                    f"choose from {', '.join(known)}"
                )
        return parts

    def keep_options(self) -> None:
        """Saves the options, so that regrading one student uses them too."""
        args, release = self.args, self.args.release
        if release not in (None, "manifest", "checkout", HERE):
            release = commit_of(release, trusted=True)  # a branch may move
        grading_dir.save_options(
            self.out,
            reveal=args.reveal,
            **{f"release {args.lab}": release, f"parts {args.lab}": args.parts},
        )

    def say_class(self, box: Sandbox) -> None:
        """Prints the number of submissions. Warns if the sandbox falls back, or if the
        class mixes the guided and open forms."""
        count, lab = len(self.submissions), self.releases.here.number
        headline = f"{plural(count, 'submission')} of lab {lab}"
        if not box.works:
            headline += f", {box.about}"
        print(headline, flush=True)
        if box.falls_back:
            terminal.say(f"{FALLBACK}; `grading/grade doctor` says why")
        open_count = sum(s.lab.form == OPEN for s in self.submissions)
        if open_count and any(
            not s.lab.form and not s.rejected for s in self.submissions
        ):
            print(
                f"warning: the class mixes both variants; {open_count} of {count} "
                f"are graded as {lab}-{OPEN}"
            )

    def say_releases(self) -> None:
        """Says which release grades, if that is not this checkout."""
        here = self.releases.here
        if self.release and not self.args.release:
            terminal.say(
                f"--release {self.release} is kept from an earlier "
                "run; --release manifest resets it"
            )
        counts: collections.Counter[str] = collections.Counter()
        for submission in self.submissions:
            if submission.rejected is not None:
                continue
            if submission.substitute == INSTALLED:
                counts[submission.release_why] += 1
            elif submission.lab.root != here.root:
                counts[
                    f"graded with release {submission.lab.release}; to use this "
                    "checkout's tests and code instead, use --release checkout"
                ] += 1
        for what, count in counts.items():
            terminal.say(f"{count} of {len(self.submissions)}: {what}")

    def course(self, lab: Lab) -> trees.Course:
        """Returns the trees of the lab's release, which are created once for each
        version."""
        if lab.version not in self.courses:
            self.courses[lab.version] = trees.Course(
                lab, self.tree_cache, scheduler.PROCESSORS
            )
        return self.courses[lab.version]

    def tests(self, lab: Lab) -> list[runs.Test]:
        """Returns the lab's graded tests. Raises Fatal if there are none, or
        if the release cannot be built."""
        if lab.version not in self._tests:
            try:
                self._tests[lab.version] = self.list_tests(lab)
            except (Fatal, OSError, ValueError, KeyError) as error:
                self._tests[lab.version] = Fatal(str(error))
        tests = self._tests[lab.version]
        if isinstance(tests, Fatal):
            raise tests
        return tests

    def list_tests(self, lab: Lab) -> list[runs.Test]:
        tests = runs.list_tests(self.course(lab))
        if self.parts:
            tests = [test for test in tests if test.part in self.parts]
        if not tests:
            raise Fatal(f"no test of lab {lab.number} has points")
        return tests

    def build_courses(self) -> None:
        """Builds each submission's release.

        A student can write any release into the MANIFEST, so a failed build rejects
        only that release's submissions. Raises Fatal if this checkout fails to build,
        or if --release is set.
        """
        for submission in self.submissions:
            try:
                self.tests(submission.lab)  # listing the tests builds the release
            except Fatal as why:
                if submission.lab is self.releases.here or self.release:
                    raise
                print(f"{clean(submission.student)}: {why}", flush=True)
                submission.rejected = f"{submission.release_why}, which cannot be built"
                submission.has_obstacle = True
                submission.lab = self.releases.here

    def checker(self, stored_runs: runs.Runs) -> Checker:
        """Returns the checker, after building the checks' trees while the machine is
        idle."""
        place = os.path.join(self.out, "work")
        checker = Checker(stored_runs, place, self.checked, self.adjusted)
        for submission in self.submissions:
            if submission.rejected is None:
                lab = submission.lab
                checker.prepare(self.course(lab), self.tests(lab), submission.hash)
        return checker

    def check_levels(self, box: Sandbox) -> None:
        """Raises Fatal if a submission's release cannot be isolated as --require
        demands."""
        for submission in self.submissions:
            level = runs.level_for(box, self.course(submission.lab))
            if not reaches(level, box.least):
                raise Fatal(
                    f"--require {box.least}: {clean(submission.student)} is "
                    f"graded with release {submission.lab.release[:7]}, "
                    f'whose highest sandbox level is "{level}"'
                )

    def earlier_of(self, submissions: list[intake.Submission]) -> list[EarlierAttempt]:
        """Returns the earlier attempts that the download has for these submissions."""
        return [pair for latest in submissions for pair in self._history(latest)]

    def with_earlier(self, latest: list[intake.Submission]) -> list[intake.Submission]:
        """Returns the submissions, followed by their earlier attempts."""
        return latest + [pair.attempt for pair in self.earlier_of(latest)]

    def begin(self, out: str) -> None:
        """Records the download and the roster in `out`. From now on, the download's
        attempts count as waiting to be graded. A batch's directory records only the
        batch's own attempts."""
        given = self.given._replace(directory=out)
        if given.download and out != self.class_dir:
            own = {
                label_of(s): identity_of(s) for s in self.with_earlier(self.submissions)
            }
            share = dataclasses.replace(given.download, attempts=own)
            given = given._replace(download=share)
        with grading_dir.lock_for_writing(out):
            ledger = Ledger(out, given)
            refuse_worksheet_of_another_deadline(ledger)
            report.keep(ledger)

    def book_before_build(self) -> Book:
        """Returns the grades as if the submissions had no tests. Also validates
        the instructor's files, as far as possible before a build."""
        here = self.releases.here
        graded = [judge.Graded(submission, []) for submission in self.submissions]
        book = report.check(Ledger(self.out, self.given), self.out, here, graded)
        if not self.args.batch:
            return book
        return self.book_of_class([recording.of_graded(here, one) for one in graded])

    def add_earlier(self) -> None:
        """Adds to the submissions those earlier attempts in the download that may
        count."""
        earlier = self.earlier_of(self.submissions)
        while True:  # ends: each round shortens `earlier`, or is the last
            book = self.book_before_build()
            undecided = undecided_attempts(book)
            self.adjusted = adjusted_attempts(book)
            waiting = {attempt.label for attempt in book.waiting}
            added = [pair.attempt for pair in earlier if pair.next_label in undecided]
            if not added:
                added = [
                    attempt for attempt, _ in earlier if label_of(attempt) in waiting
                ]
            if not added:
                return
            earlier = [pair for pair in earlier if pair.attempt not in added]
            self.submissions = self.submissions + added
            for name, hashes in self.checked.items():
                if getattr(self.args, name) == "all":
                    hashes.update(attempt.hash for attempt in added)

    def grade(self) -> int:
        """Grades the submissions and writes the reports. Returns 1 if a submission
        could not be read or its evidence is incomplete, or else 0."""
        here, out = self.releases.here, self.out
        release_errors = [
            s.rejected
            for s in self.submissions
            if s.rejected and NO_RELEASE in s.rejected
        ]
        if len(release_errors) == len(self.submissions) and not self.args.batch:
            raise Fatal(f"no submission can be graded: {release_errors[0]}")
        self.add_earlier()
        terminal.say(regrade.warning_about_other_lab(out, here.number))
        box = Sandbox(not self.args.no_sandbox, self.args.require)
        self.say_class(box)
        self.say_releases()
        self.begin(out)
        self.build_courses()
        self.check_levels(box)
        with grading_dir.lock_for_writing(out):
            with_tests = [judge.Graded(s, self.tests(s.lab)) for s in self.submissions]
            report.check(Ledger(out), out, here, with_tests)
            key = conditions.read_key(out, self.args.key)
        self.keep_options()
        first_lab = self.submissions[0].lab
        factor = conditions.time_factor(
            out, self.course(first_lab), self.tests(first_lab)[0]
        )
        display = progress.Progress(factor, bool(self.checked))
        stored_runs = runs.Runs(out, key, box, factor)
        bench = judge.Bench(
            out,
            stored_runs,
            box,
            self.course,
            self.tests,
            self.checker(stored_runs),
            self.args.jobs,
            display.look,
        )
        begun, processor_before = time.monotonic(), scheduler.Load.seconds()
        graded: list[judge.Graded] = []
        finished = bench.grade(self.submissions)
        try:
            for attempt in finished:
                attempt.checks = [
                    name
                    for name, hashes in self.checked.items()
                    if attempt.submission.hash in hashes
                ]
                graded.append(attempt)
                display.count(
                    len(graded), len(self.submissions), attempt.submission.student
                )
        finally:
            finished.close()  # stops the running tests
            effort = report.Effort(
                machine=factor,
                seconds=time.monotonic() - begun,
                processor=scheduler.Load.seconds() - processor_before,
            )
            if graded:
                book = report.write(out, here, graded, effort)
        report.show(book, graded)
        if not self.args.dry_run:
            print(f"{out}/index.html")
        return int(
            any(regrade.is_unjudged(recording.of_graded(here, g)) for g in graded)
        )


def grade(args: argparse.Namespace, out: str, releases: Releases | None = None) -> int:
    """Records the download, grades its submissions, and returns the exit status."""
    grading = Grading(args, out, releases)
    if args.batch:
        # The class's directory must know of the download if another batch never starts.
        grading.begin(grading.class_dir)
        merge.expect(out, [submission.name for submission in grading.submissions])
    elif not grading.submissions:
        print("the download is recorded; --skip leaves nothing to grade")
    if grading.submissions:
        return grading.grade()
    grading.begin(out)
    return 0


def preview(
    args: argparse.Namespace, out: str, releases: Releases | None = None
) -> int:
    """Prints what would be graded, and writes nothing."""
    with tempfile.TemporaryDirectory() as scratch:
        grading = Grading(args, out, releases, scratch=scratch)
        here, submissions = grading.releases.here, grading.submissions
        remarks, errors = report.people(out, here, submissions, grading.given)
        print(table.dry_run_table(grading.submissions))
        grading.say_releases()
    if not args.batch:
        terminal.say(remarks)
    if errors:
        raise Fatal("\n".join(errors))
    return int(any(submission.rejected for submission in grading.submissions))
