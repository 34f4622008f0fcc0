"""Declares the commands and options of grading/grade, and parses a command line.

    grade LAB SUBMISSION...   GRADE: grading itself has no command word
    grade COMMAND ...         COMMANDS, such as report and export
    grade term COMMAND ...    TERM_COMMANDS, such as new and handout

The first half of the file is data: each option is declared once, and the commands list
the options that they take. The second half builds argparse's parsers and the help from
that data. Start reading there at arguments().
"""
import argparse
import difflib
import os
import sys
import textwrap
from collections.abc import Iterator
from typing import Any, NamedTuple, NoReturn

from grading.gradebook.settings import term_settings
from grading.results.results import LEVELS
from grading.support import processors, version
from grading.support.errors import Fatal
from handout import assignments

SCRIPT = "grading/grade"
ON_THE_PATH = "course-grade"  # the installed program, or a link to the script
IS_LINKED = os.path.basename(sys.argv[0]) == ON_THE_PATH
# The program's name in the help, and in the commands that it prints.
COMMAND = os.environ.get("GRADE_COMMAND", ON_THE_PATH if IS_LINKED else SCRIPT)
WIDTH = 80  # of the help; it ignores the terminal, since the manual has a copy


class Argument:
    """An option or an operand, with the parameters of add_argument()."""

    def __init__(self, *names: str, **settings: Any) -> None:
        self.names, self.settings = names, settings

    @property
    def is_option(self) -> bool:
        return self.names[0].startswith("-")

    def with_settings(self, **settings: Any) -> "Argument":
        """Returns a copy of the argument with some settings replaced."""
        return Argument(*self.names, **{**self.settings, **settings})

    def with_default_from(self, variable: str) -> "Argument":
        """Returns a copy whose default is an environment variable, or else "all"."""
        return self.with_settings(
            default=os.environ.get(variable) or "all",
            help=f"{self.settings['help']} (default: ${variable}, or all)",
        )


class Command(NamedTuple):
    """A command's help and arguments."""

    summary: str  # one line, for the list of commands
    arguments: tuple[Argument, ...]
    details: str = ""  # the text below the options in its help

    @property
    def operands(self) -> list[Argument]:
        return [argument for argument in self.arguments if not argument.is_option]


# --- options -----------------------------------------------------------------

OUT = Argument(
    "--out",
    metavar="DIR",
    help="the grading directory (default: grades/labN in this checkout, or "
    "$GRADE_OUT/labN)",
)
TERM = Argument(
    "--term", metavar="DIR", help="the term's directory, if you are not in it"
)
RELEASE = Argument(
    "--release",
    metavar="NAME",
    help='grade everyone with the tests of this version or commit. "checkout" uses '
    "the tests in this checkout, for example after you have corrected one. By "
    "default, the handout's version is used, which must be the same for the whole "
    'class; "manifest" accepts different ones. Later commands reuse this setting',
)
PARTS = Argument(
    "--parts",
    metavar="I,II",
    help='grade only these parts of the lab, or "all". The maximum is the sum of '
    "these parts. Later commands reuse this setting, so use a separate --out for "
    "each due date",
)
REVEAL = Argument(
    "--reveal",
    metavar="WHAT",
    choices=term_settings.REVEAL_CHOICES,
    help="what students' reports show of hidden tests: points, names (the default) or "
    "all. Later commands reuse this setting",
)
KEY = Argument(
    "--key",
    metavar="FILE",
    help="the secret key from which the tests' random seeds are derived (default: a "
    "random key). Later commands reuse the key",
)
NAMES = Argument(
    "--names",
    metavar="PATTERN",
    default="",
    help="filename pattern for submissions, such as '{last}_{first}_{login}/' "
    "(docs/reference/lms.md)",
)
ROSTER = Argument(
    "--roster",
    metavar="FILE",
    help="the class roster, as your LMS exports it. With a roster, the grader lists "
    "students who handed in nothing. Later commands reuse the roster. Grading "
    "and `report` also read the teams from it",
)
BATCH = Argument(
    "--batch",
    "--part",
    metavar="K/N",
    help="grade every Nth submission, beginning with the Kth; `merge` joins the "
    "batches. See grading/slurm",
)
REQUIRE = Argument(
    "--require",
    metavar="LEVEL",
    choices=list(LEVELS),
    help="refuse to grade unless the sandbox has at least this isolation level: run, "
    "node (the default) or user. `doctor` shows the level of this machine",
)
SKIP = Argument(
    "--skip",
    metavar="NAME,...",
    help="skip these students' submissions, or `all`, and keep their earlier results; "
    "a grade is withheld if its new attempt is skipped",
)
MEMORY = Argument(
    "--memory",
    metavar="WHOM",
    help="whose code to check for memory errors: NAME,..., all or none. The check "
    "runs the simulated tests once with AddressSanitizer. A memory error caps "
    "its part",
)
SEARCH = Argument(
    "--search",
    metavar="WHOM",
    help="whose code to check with the tests without points, the fault searches and "
    "the published seeds: NAME,..., all or none. Any failure there costs points",
)
NO_SANDBOX = Argument(
    "--no-sandbox",
    action="store_true",
    help="run without bubblewrap: submissions can then read and change your files",
)
JOBS = Argument(
    "-j",
    metavar="N",
    dest="jobs",
    type=int,
    default=processors.RUNS_MAX,
    help="run at most N tests at a time (default: %(default)s)",
)
DRY_RUN = Argument("--dry-run", action="store_true")
COLUMN = Argument(
    "--column",
    metavar="NAME",
    default="",
    help="the gradebook column that gets the points, if it lacks the lab's name",
)
ANSWER = Argument(
    "--answer",
    action="append",
    default=[],
    help="answer a question of the last export: imported, not-imported, keep=STUDENT "
    "or replace=STUDENT, with '*' for all. You may repeat this option",
)
UPGRADE = Argument(
    "--upgrade",
    action="store_true",
    help="move the lab to the installed version of the course",
)
FROM = Argument(
    "--from",
    metavar="TERM",
    help="copy this term's settings, pages and tests, and keep its submissions for "
    "the export similar",
)
WEEKS = Argument(
    "--weeks",
    type=int,
    choices=(10, 14),
    help="the length of the schedule in home.md (default: 14)",
)

# --- commands ----------------------------------------------------------------

LAB = Argument(
    "lab",
    metavar="LAB",
    help="in a term, a deadline from course.toml, such as 2 or 1-a. Without a term, "
    "an assignment such as 3-raft, or a number for all assignments of that lab",
)
STUDENT = Argument("student", metavar="STUDENT", help="a student's name or id")
DIRECTORY_ARGUMENTS = (LAB, OUT, TERM)  # the arguments that name a grading directory

GRADE = Command(
    "Grades submissions of a lab, with the same test harness that students use.",
    (
        LAB,
        Argument(
            "submissions",
            metavar="SUBMISSION",
            nargs="+",
            help="a download from an LMS (Canvas, Moodle, Gradescope, Blackboard, "
            "Brightspace, Classroom 50), packed or unpacked; a directory of "
            "submissions; or one student's directory, zip or tar file",
        ),
        DRY_RUN.with_settings(help="list what would be graded, and write nothing"),
        *(ROSTER, TERM, SKIP),
    ),
    """
    From each submission, the grader takes the files that students must write, and
    added files that `make test` builds. The report lists all other files as
    ignored. The grader writes these files into the grading directory, DIR:

      index.html, gradebook.csv  the class overview
      pages/NAME.html            a report for each student
      changes.log                each change of a grade, with its cause
      results.json               all results, for programs

    You enter your decisions in four files in DIR. The grader may add entries for
    you to fill in, but it never overwrites yours:

      overrides.csv              who,action,points,test,reason
      late.csv                   extensions, and upload times
      manual.csv                 student,style (10),comment
      who.csv                    the authors of unmatched submissions

    A safety violation costs points the first time that it occurs. If a busy
    machine may have caused a failure, such as a timeout, the grader repeats the
    test. docs/learn/points.md has the exact rules.

    Identical submissions are checked only once. When a submission fails a test, the
    memory check or a search, the grader makes the same run with the reference
    solution. If the reference solution fails too, the grade is withheld.

    Finished test runs are kept in DIR/runs. After Ctrl-C or a crash, run the same
    command again to resume. The grader keeps all of a student's uploads, and counts
    the latest one that can earn points.

    Exit status: 0, all graded; 1, a submission could not be read, or some points
    are unknown; 2, invalid arguments, or another grader is using DIR.
    """,
)
# The further options of grading. Few classes need them, so only --full-help shows them.
RARE_OPTIONS = (
    *(OUT, RELEASE, PARTS, REVEAL, KEY, NAMES, BATCH, REQUIRE),
    MEMORY.with_default_from("GRADE_MEMORY"),
    SEARCH.with_default_from("GRADE_SEARCH"),
    *(NO_SANDBOX, JOBS),
)

COMMANDS = {
    "report": Command(
        "Regenerates the reports, after you edit a CSV file.",
        (*DIRECTORY_ARGUMENTS, REVEAL, ROSTER),
    ),
    "explain": Command(
        "Shows how a student's grade was computed.",
        (STUDENT, OUT, TERM),
    ),
    "replay": Command(
        "Repeats a student's run of a test, and shows its output.",
        (
            STUDENT,
            Argument("test", metavar="TEST", help="the test's name, or a part of it"),
            *(OUT, TERM, NO_SANDBOX),
        ),
    ),
    "export": Command(
        "Writes the results for other programs, into DIR/export.",
        (
            *DIRECTORY_ARGUMENTS,
            Argument(
                "format",
                metavar="WHAT",
                help="the format. canvas, moodle, brightspace, blackboard and ilias "
                "write points and reports to import into that LMS, and need its "
                "roster. gradescope, junit and github write test results. "
                "similar writes the code for the similarity checker Dolos",
            ),
            *(COLUMN, ROSTER, ANSWER, REVEAL),
        ),
    ),
    "confirm": Command(
        "Confirms that your decisions about a student still apply.",
        (
            *DIRECTORY_ARGUMENTS,
            Argument(
                "students",
                metavar="STUDENT",
                nargs="+",
                help="a student's name or id, or '*' for all students",
            ),
        ),
        """
        A new upload or due date can make your entries in the CSV files outdated, so the
        grader withholds the grade until you confirm them. docs/reference/doubts.md
        has an example. In other cases, the grader tells you when to use `confirm`.
        """,
    ),
    "withdraw": Command(
        "Undoes the grading of a wrong download.",
        (
            *DIRECTORY_ARGUMENTS,
            Argument(
                "download",
                metavar="DOWNLOAD",
                nargs="?",
                help="the download's number, path or file name. Omit DOWNLOAD to list "
                "the downloads with their numbers",
            ),
            DRY_RUN.with_settings(help="show what would change, and change nothing"),
        ),
        "Submissions that were only in this download no longer count, and neither does "
        "the roster that you passed with it.",
    ),
    "merge": Command(
        "Joins the batches that were graded with --batch.",
        (
            *DIRECTORY_ARGUMENTS,
            Argument(
                "batches",
                metavar="BATCH_DIR",
                nargs="*",
                help="a batch's directory (default: the batches in DIR)",
            ),
            ROSTER,
        ),
    ),
    "questions": Command(
        "Prepares an oral check of a graded class, in DIR/questions.",
        (
            *DIRECTORY_ARGUMENTS,
            Argument(
                "--round",
                metavar="N",
                type=int,
                default=1,
                help="choose different questions for round N, and write them to "
                "DIR/questions-N",
            ),
            COLUMN.with_settings(
                help="the column of manual.csv that gets the points (default: the "
                'column with "oral" in its name)'
            ),
        ),
        """
        Each student gets a sheet with three questions on their own code. The teaching
        assistant gets a copy with the answers. Repeating the command gives the same
        sheets.
        """,
    ),
    "doctor": Command(
        "Checks that this machine can grade.",
        (
            LAB.with_settings(
                nargs="?",
                default="",
                help="the lab to try (default: 2; in a term, the first deadline)",
            ),
            RELEASE.with_settings(
                help="check with the reference solution of this version or commit"
            ),
            TERM,
        ),
        """
        Tests the sandbox. Then runs the memory check and the fault searches on the
        lab's reference solution, which takes minutes. The exit status is 1 if there is
        a problem.
        """,
    ),
}

ASSIGNMENT = Argument(
    "assignment", metavar="LAB", help="a lab of course.toml, such as 1 or 3-raft"
)
TERM_SUMMARY = "Manages a term: a directory with your dates, tests and grades."
TERM_COMMANDS = {
    "new": Command(
        "Creates a term, with a course.toml and a home.md to edit.",
        (
            Argument("directory", metavar="DIR", help="a new or empty directory"),
            WEEKS,
            FROM,
        ),
    ),
    "check": Command("Checks the settings, and shows the deadlines.", (TERM,)),
    "tests": Command(
        "Lists a lab's tests, or copies a file of tests or the assignment to edit.",
        (
            ASSIGNMENT,
            Argument(
                "file",
                metavar="FILE",
                nargs="?",
                default="",
                help="a file of the course's tests, to be copied to tests/LAB/; or "
                "assignment.md, to be copied to texts/LAB/",
            ),
            TERM,
        ),
    ),
    "handout": Command(
        "Writes a lab's handout, and records what was handed out.",
        (ASSIGNMENT, UPGRADE, TERM),
    ),
    "correct": Command(
        "Updates the handout and grades after you change tests or points.",
        (
            ASSIGNMENT,
            DRY_RUN.with_settings(
                help="show whose points would change, without changing any grade or "
                "handout. With --upgrade, also show which tests and texts would "
                "change"
            ),
            *(UPGRADE, MEMORY, SEARCH, REQUIRE, NO_SANDBOX, JOBS, TERM),
        ),
        "Without --memory and --search, submissions get the same checks as before.",
    ),
    "table": Command(
        "Writes all points and the totals to index.html and term.csv.",
        (ROSTER, TERM),
    ),
    "export": Command(
        "Writes an LMS import file for each deadline and for the total.",
        (
            Argument(
                "system",
                metavar="WHAT",
                help="canvas, moodle, brightspace or blackboard",
            ),
            COLUMN.with_settings(
                help='the column for the total (default: "Lab total")'
            ),
            *(ROSTER, ANSWER, TERM),
        ),
    ),
    "gradescope": Command(
        "Writes a deadline's autograder for Gradescope.",
        (
            ASSIGNMENT.with_settings(
                help="a deadline of course.toml, such as 2 or 1-a"
            ),
            TERM,
        ),
    ),
    "site": Command(
        "Writes the course's web site, with the schedule and handouts.", (TERM,)
    ),
}
# Each command of a term accepts these, so that a script may always pass them.
COMMON_TERM_OPTIONS = (TERM, REQUIRE, NO_SANDBOX, JOBS)


# --- parsing -----------------------------------------------------------------


class Formatter(argparse.RawDescriptionHelpFormatter):
    """Formats the help with a fixed width, and keeps the line breaks of its texts."""

    def __init__(self, prog: str) -> None:
        super().__init__(prog, width=WIDTH, max_help_position=22)


class Parser(argparse.ArgumentParser):
    """A parser that raises Fatal for a wrong command line, instead of exiting."""

    def error(self, message: str) -> NoReturn:
        raise Fatal(f"{message} (see {self.prog} --help)")

    def add(self, argument: Argument) -> None:
        self.add_argument(*argument.names, **argument.settings)


class ShowVersion(argparse.Action):
    """The action of --version."""

    def __call__(self, parser: argparse.ArgumentParser, *_: Any, **__: Any) -> None:
        print(os.path.basename(COMMAND), version.current())
        parser.exit()


class ShowFullHelp(argparse.Action):
    """The action of --full-help."""

    def __call__(self, parser: argparse.ArgumentParser, *_: Any, **__: Any) -> None:
        grading = main_parser(shows_all=True).format_help()
        print("\n".join([grading, *helps_of_commands()]), end="")
        parser.exit()


def usage_line(prog: str, command: Command) -> str:
    """Returns a command's usage line."""
    form_by_nargs = {None: "{}", "?": "[{}]", "+": "{}...", "*": "[{}...]"}
    operands = [
        form_by_nargs[argument.settings.get("nargs")].format(
            argument.settings["metavar"]
        )
        for argument in command.operands
    ]
    return " ".join([prog, *operands, "[OPTION...]"])


def build_parser(prog: str, command: Command, *hidden: Argument) -> Parser:
    """Builds a command's parser. `hidden` are further arguments, which come first and
    are not shown in the help."""
    parser = Parser(
        prog=prog,
        usage=usage_line(prog, command),
        description=command.summary,
        epilog=textwrap.dedent(command.details).strip(),
        formatter_class=Formatter,
    )
    for argument in hidden:
        parser.add(argument.with_settings(help=argparse.SUPPRESS))
    for argument in command.arguments:
        parser.add(argument)
    return parser


def command_listing(prog: str, summaries: dict[str, str]) -> str:
    """Formats the list of commands for the help. `summaries` is by the command's
    name."""
    rows = "".join(f"  {name:<11} {text}\n" for name, text in summaries.items())
    return f"commands:\n{rows}\n`{prog} COMMAND --help` explains each command."


def summaries_of(commands: dict[str, Command]) -> dict[str, str]:
    """Returns each command's summary, by its name."""
    return {name: command.summary for name, command in commands.items()}


def main_parser(shows_all: bool = False) -> Parser:
    """Builds the parser for grading. Grading has no command word, so its help also
    lists the commands."""
    parser = build_parser(COMMAND, GRADE)
    for option in RARE_OPTIONS:
        parser.add(
            option if shows_all else option.with_settings(help=argparse.SUPPRESS)
        )
    parser.usage = f"{parser.usage}\n       {COMMAND} COMMAND ..."
    commands = command_listing(
        COMMAND, {**summaries_of(COMMANDS), "term": TERM_SUMMARY}
    )
    parser.description = f"{GRADE.summary}\n\n{commands}"
    for name, action, text in (
        ("--full-help", ShowFullHelp, "show all options and commands, and exit"),
        ("--version", ShowVersion, "show the course's version and exit"),
    ):
        parser.add_argument(
            name, action=action, nargs=0, default=argparse.SUPPRESS, help=text
        )
    return parser


def term_help() -> str:
    """Returns the help of `grade term`."""
    prog = f"{COMMAND} term"
    return (
        f"usage: {prog} COMMAND ...\n\n{TERM_SUMMARY}\n"
        "docs/teach/start.md leads through a first term.\n\n"
        f"{command_listing(prog, summaries_of(TERM_COMMANDS))}\n"
    )


def helps_of_commands() -> Iterator[str]:
    """Yields the help of each command, for --full-help."""
    for name, command in COMMANDS.items():
        yield build_parser(f"{COMMAND} {name}", command).format_help()
    yield term_help()
    for name, command in TERM_COMMANDS.items():
        yield build_parser(f"{COMMAND} term {name}", command).format_help()


def find_term_command(words: list[str]) -> str:
    """Returns the command's name from the words after `term`. Options may precede the
    name, so all commands' options are parsed to find it."""
    parser = Parser(prog=f"{COMMAND} term", add_help=False)
    options = {
        argument.names: argument
        for command in TERM_COMMANDS.values()
        for argument in command.arguments
        if argument.is_option
    }
    for option in options.values():
        parser.add(option)
    parser.add_argument("-h", "--help", action="store_true")
    parser.add_argument("operands", nargs="*")
    args, _unknown = parser.parse_known_intermixed_args(words)
    if args.help and not args.operands:
        print(term_help(), end="")
        parser.exit()
    choices = f"choose from {', '.join(TERM_COMMANDS)}"
    if not args.operands:
        parser.error(f"term needs a command: {choices}")
    if args.operands[0] not in TERM_COMMANDS:
        parser.error(f"term {args.operands[0]}: {choices}")
    return str(args.operands[0])


def parse_term(words: list[str]) -> argparse.Namespace:
    """Parses the words after `term`. The result has the command's name in
    `term_command`, and the values of its operands in `operands`."""
    name = find_term_command(words)
    command = TERM_COMMANDS[name]
    hidden = [Argument("term_command")]
    hidden += [
        option for option in COMMON_TERM_OPTIONS if option not in command.arguments
    ]
    parser = build_parser(f"{COMMAND} term {name}", command, *hidden)
    args = parser.parse_intermixed_args(words)
    args.operands = [getattr(args, operand.names[0]) for operand in command.operands]
    return args


def refuse_misspelled(word: str) -> None:
    """Raises Fatal if the first word looks like a misspelled command. A lab's name
    begins with a digit, so it is never refused."""
    if not word[:1].isalpha():
        return
    similar = difflib.get_close_matches(
        word, [*COMMANDS, "term", "--help"], n=1, cutoff=0.8
    )
    if similar:
        raise Fatal(
            f"there is no command {word}: did you mean `{COMMAND} {similar[0]}`?"
        )


def parse_command(words: list[str]) -> tuple[str, argparse.Namespace]:
    """Returns the command's name and its arguments. The name is "grade" if the line has
    no command word."""
    action = words[0] if words else ""
    rest = words[1:]
    if action == "term":
        return action, parse_term(rest)
    if action not in COMMANDS:
        refuse_misspelled(action)
        return "grade", main_parser().parse_args(words)
    parser = build_parser(f"{COMMAND} {action}", COMMANDS[action])
    if action == "withdraw":  # its optional operand may follow an option
        return action, parser.parse_intermixed_args(rest)
    return action, parser.parse_args(rest)


def arguments(words: list[str]) -> argparse.Namespace:
    """Parses a command line, or exits after printing a help or the version.

    Besides the options, the result has the command's name in `action`. If the LAB
    operand is "3-raft", then `name` is "3-raft", `lab` is "3" and `form` is "raft".
    """
    action, args = parse_command(words)
    args.action, args.name = action, getattr(args, "lab", "")
    args.lab, args.form = assignments.split(args.name)
    if "jobs" in args and args.jobs < 1:
        raise Fatal(f"-j {args.jobs}: expected a positive number")
    return args
