"""Declares the grader's commands, their options and their help, and parses a
command line."""
import argparse
import difflib
import os
import textwrap
from collections.abc import Iterator
from typing import Any, NamedTuple, NoReturn

from grading.grader.base.errors import Fatal
from grading.grader.formats import term_settings
from grading.grader.judging import judge
from grading.grader.sandbox.bubblewrap import LEVELS
from grading.support import version
from handout import assignments

COMMAND = os.environ.get("GRADE_COMMAND", "grading/grade")  # as the user types it
WIDTH = 80  # of the help, whatever the terminal's: the manual has a copy


class Argument:
    """An option or an operand, with the parameters of add_argument()."""

    def __init__(self, *names: str, **settings: Any) -> None:
        self.names, self.settings = names, settings

    @property
    def is_option(self) -> bool:
        return self.names[0].startswith("-")

    def but(self, **settings: Any) -> "Argument":
        return Argument(*self.names, **{**self.settings, **settings})


class Command(NamedTuple):
    summary: str  # one line, for the list of commands
    arguments: tuple[Argument, ...]
    details: str = ""

    @property
    def operands(self) -> list[Argument]:
        return [argument for argument in self.arguments if not argument.is_option]


# --- options -----------------------------------------------------------------

OUT = Argument(
    "--out",
    metavar="DIR",
    help="the grading directory (default: build/grade/labN of this checkout, or "
    "labN below $GRADE_OUT)",
)
TERM = Argument(
    "--term", metavar="DIR", help="the term's directory, if you are not in it"
)
RELEASE = Argument(
    "--release",
    metavar="NAME",
    help='use the tests of this version or commit, or of "checkout", for everyone, as '
    'after correcting a test; kept in DIR. With "manifest", the default, each '
    "submission's MANIFEST or files decide",
)
PARTS = Argument(
    "--parts",
    metavar="I,II",
    help='grade only these parts, out of their own maximum, or "all"; kept in DIR. '
    "Use one DIR for each due date",
)
REVEAL = Argument(
    "--reveal",
    metavar="WHAT",
    choices=term_settings.REVEAL,
    help="what reports show of hidden tests: points, names (the default) or all; "
    "kept in DIR",
)
KEY = Argument(
    "--key",
    metavar="FILE",
    help="the secret for seeds, kept in DIR (default: a random key)",
)
NAMES = Argument(
    "--names",
    metavar="PATTERN",
    default="",
    help="filename pattern for submissions, such as '{last}_{first}_{login}/' "
    "(docs/teach/course-systems.md)",
)
ROSTER = Argument(
    "--roster",
    metavar="FILE",
    help="the class list, as the course system exports it: reports list missing "
    "submissions; kept for later commands. Its teams are adopted when you grade or "
    "`report` with it",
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
    default="none",
    help="grade only in sandboxes of this level: run, node or user (`doctor` says "
    "which this machine has)",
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
    help="run the simulated tests of these submissions once with AddressSanitizer, "
    "too: NAME,..., all or none. A memory error costs one test in each part",
)
SEARCH = Argument(
    "--search",
    metavar="WHOM",
    help="search the lab's small worlds and run its published seeds with these "
    "submissions, too: NAME,..., all or none. A violation in a search fails one "
    "safety test, unless one in that part has failed already. A wrong answer caps "
    "its part",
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
    default=judge.MOST,
    help="run at most N tests at a time (default: %(default)s)",
)
DRY_RUN = Argument("--dry-run", action="store_true")
COLUMN = Argument(
    "--column",
    metavar="NAME",
    default="",
    help="the column for the points, if several fit",
)
UPGRADE = Argument(
    "--upgrade",
    action="store_true",
    help="move the lab to the installed version of the course",
)
FROM = Argument(
    "--from", metavar="TERM", help="copy this term's settings and tests, but no grades"
)

# --- commands ----------------------------------------------------------------

LAB = Argument(
    "lab",
    metavar="LAB",
    help="a lab's number, for all of its assignments, or one of them: 3-raft. In a "
    "term, a deadline of course.toml, such as 2 or 1-a",
)
STUDENT = Argument("student", metavar="STUDENT", help="a student's name or id")
GRADED = (LAB, OUT, TERM)  # names a grading directory

GRADE = Command(
    "Grades submissions of a lab, with the harness that students have.",
    (
        LAB,
        Argument(
            "submissions",
            metavar="SUBMISSION",
            nargs="+",
            help="a course system's export (Canvas, Moodle, Gradescope, Blackboard, "
            "Brightspace, Classroom 50), packed or not; a directory of submissions; "
            "or one student's directory, zip or tar (any compression)",
        ),
        DRY_RUN.but(help="list what would be graded, and write nothing"),
        *(OUT, TERM, RELEASE, PARTS, REVEAL, KEY, NAMES, ROSTER, BATCH, REQUIRE, SKIP),
        MEMORY.but(default=os.environ.get("GRADE_MEMORY") or "all"),
        SEARCH.but(default=os.environ.get("GRADE_SEARCH") or "all"),
        NO_SANDBOX,
        JOBS,
    ),
    """
    The grader uses the files that students must write and added files that
    `make test` builds, and lists the rest. It writes into DIR:

      index.html, gradebook.csv  the class overview
      pages/NAME.html            a report for each student
      changes.log                each change of a grade, with its cause
      results.json               all results, for programs

    It applies these files of yours in DIR, and never writes them:

      overrides.csv              student,test,points,reason,by,date
      late.csv                   extensions, and days late
      manual.csv                 student,style (10),comment

    A safety failure counts at once. After a timeout or another failure, the test
    is repeated while the machine is idle. The failure counts if two of three
    repetitions fail and the reference passes with the same seed. If the reference
    fails too, the test is not judged, and its cell stays blank.

    The defaults of --memory and --search are $GRADE_MEMORY and $GRADE_SEARCH, or
    all. Identical submissions share both checks. When a submission fails one, its
    release's reference runs that check too. A check that the reference fails on
    this machine costs no points, and the index says so.

    Finished runs are kept in DIR/runs. After Ctrl-C or a crash, the same command
    resumes the work. Every attempt is kept, and the latest that can earn points
    counts.

    Exit status: 0, all graded; 1, a submission could not be read, or a cell is
    blank; 2, invalid arguments, or another grader is using DIR.
    """,
)

COMMANDS = {
    "report": Command(
        "Writes all pages again, after you edit a CSV file.",
        (*GRADED, REVEAL, ROSTER),
    ),
    "explain": Command(
        "Shows a student's attempts, your decisions and the arithmetic.",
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
            *GRADED,
            Argument(
                "what",
                metavar="WHAT",
                help="canvas, moodle, brightspace, blackboard or ilias (points in "
                "the class list that --roster gives, and all reports, to be imported "
                "there); gradescope, junit, github; or similar (for JPlag and Dolos)",
            ),
            *(COLUMN, ROSTER, REVEAL),
        ),
    ),
    "confirm": Command(
        "Confirms your decisions that may be outdated.",
        (
            *GRADED,
            Argument(
                "students",
                metavar="STUDENT",
                nargs="+",
                help="a student's name or id; '*' confirms all students' lines",
            ),
        ),
        """
        Declares that a student's lines that may be outdated still hold, or that an
        ungraded upload is gone.
        """,
    ),
    "withdraw": Command(
        "Undoes the grading of a wrong download.",
        (
            *GRADED,
            Argument(
                "download",
                metavar="DOWNLOAD",
                nargs="?",
                help="its number, or a path or file name that only one download had; "
                "without it, the downloads are listed with numbers",
            ),
            DRY_RUN.but(help="show what would change, and change nothing"),
        ),
        "The attempts that came with no other download move to DIR/withdrawn.",
    ),
    "merge": Command(
        "Joins the batches that were graded with --batch.",
        (
            *GRADED,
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
            *GRADED,
            Argument(
                "--round",
                metavar="N",
                type=int,
                default=1,
                help="draw other questions, into DIR/questions-N",
            ),
            COLUMN.but(
                help="the item of manual.csv that gets the points, unless one item "
                'has "oral" in its name'
            ),
        ),
        """
        Each student gets a sheet with three questions on their own code, and the
        assistant a copy with the answers. The same command gives the same sheets.
        """,
    ),
    "doctor": Command(
        "Checks that this machine can grade.",
        (
            LAB.but(
                nargs="?",
                default="",
                help="the lab to try (default: 2; in a term, the first deadline)",
            ),
            RELEASE.but(help="try the reference of this version or commit"),
            TERM,
        ),
        """
        Tries the sandbox, and then the memory check and the searches with the lab's
        reference, which takes minutes. The exit status is 1 if it finds a fault.
        """,
    ),
}

ASSIGNMENT = Argument(
    "assignment", metavar="LAB", help="a lab of course.toml, such as 1 or 3-raft"
)
TERM_SUMMARY = "Runs a term: a directory with your dates, tests and grades."
TERM_COMMANDS = {
    "new": Command(
        "Creates a term, with a course.toml to edit.",
        (Argument("directory", metavar="DIR", help="a new or empty directory"), FROM),
    ),
    "check": Command("Checks the settings, and shows the deadlines.", (TERM,)),
    "tests": Command(
        "Lists a lab's tests, or copies a file of tests to edit.",
        (
            ASSIGNMENT,
            Argument(
                "file",
                metavar="FILE",
                nargs="?",
                default="",
                help="a file of the course's tests, to be copied to tests/LAB/",
            ),
            TERM,
        ),
    ),
    "handout": Command(
        "Writes a lab's handout, and records what was handed out.",
        (ASSIGNMENT, UPGRADE, TERM),
    ),
    "correct": Command(
        "Applies changed tests or points: hands out again, and regrades.",
        (
            ASSIGNMENT,
            DRY_RUN.but(
                help="show whose points would change, and with --upgrade which tests, "
                "points and texts; no grade and no handout changes"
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
        "Writes an import file for each deadline, and one for the total.",
        (
            Argument(
                "system",
                metavar="WHAT",
                help="canvas, moodle, brightspace or blackboard",
            ),
            COLUMN.but(help='the column for the total (default: "Lab total")'),
            *(ROSTER, TERM),
        ),
    ),
    "gradescope": Command(
        "Writes a deadline's autograder for Gradescope.",
        (ASSIGNMENT.but(help="a deadline of course.toml, such as 2 or 1-a"), TERM),
    ),
    "site": Command("Writes the site of the labs handed out so far.", (TERM,)),
}
# Each command of a term accepts these, so that a script may always pass them.
FOR_ANY_TERM = (TERM, REQUIRE, NO_SANDBOX, JOBS)


# --- parsing -----------------------------------------------------------------


class Formatter(argparse.RawDescriptionHelpFormatter):
    def __init__(self, prog: str) -> None:
        super().__init__(prog, width=WIDTH, max_help_position=22)


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise Fatal(f"{message} (see {self.prog} --help)")

    def add(self, argument: Argument) -> None:
        self.add_argument(*argument.names, **argument.settings)


class ShowVersion(argparse.Action):
    def __call__(self, parser: argparse.ArgumentParser, *_: Any, **__: Any) -> None:
        print(os.path.basename(COMMAND), version.current())
        parser.exit()


class ShowFullHelp(argparse.Action):
    def __call__(self, parser: argparse.ArgumentParser, *_: Any, **__: Any) -> None:
        print("\n".join([parser.format_help(), *helps_of_commands()]), end="")
        parser.exit()


def synopsis(prog: str, command: Command) -> str:
    forms = {None: "{}", "?": "[{}]", "+": "{}...", "*": "[{}...]"}
    operands = [
        forms[argument.settings.get("nargs")].format(argument.settings["metavar"])
        for argument in command.operands
    ]
    return " ".join([prog, *operands, "[OPTION...]"])


def parser_of(prog: str, command: Command, *hidden: Argument) -> Parser:
    """hidden: further arguments, which come first and are not in the help."""
    parser = Parser(
        prog=prog,
        usage=synopsis(prog, command),
        description=command.summary,
        epilog=textwrap.dedent(command.details).strip(),
        formatter_class=Formatter,
    )
    for argument in hidden:
        parser.add(argument.but(help=argparse.SUPPRESS))
    for argument in command.arguments:
        parser.add(argument)
    return parser


def listing(prog: str, summaries: dict[str, str]) -> str:
    rows = "".join(f"  {name:<11} {text}\n" for name, text in summaries.items())
    return f"commands:\n{rows}\n`{prog} COMMAND --help` explains each."


def summaries_of(commands: dict[str, Command]) -> dict[str, str]:
    return {name: command.summary for name, command in commands.items()}


def main_parser() -> Parser:
    """Grading has no command word, so its help also lists the commands."""
    parser = parser_of(COMMAND, GRADE)
    parser.usage = f"{parser.usage}\n       {COMMAND} COMMAND ..."
    commands = listing(COMMAND, {**summaries_of(COMMANDS), "term": TERM_SUMMARY})
    parser.description = f"{GRADE.summary}\n\n{commands}"
    for name, action, text in (
        ("--full-help", ShowFullHelp, "show the help of all commands and exit"),
        ("--version", ShowVersion, "show the course's version and exit"),
    ):
        parser.add_argument(
            name, action=action, nargs=0, default=argparse.SUPPRESS, help=text
        )
    return parser


def term_help() -> str:
    prog = f"{COMMAND} term"
    return (
        f"usage: {prog} COMMAND ...\n\n{TERM_SUMMARY}\n"
        "docs/teach/term.md describes it.\n\n"
        f"{listing(prog, summaries_of(TERM_COMMANDS))}\n"
    )


def helps_of_commands() -> Iterator[str]:
    for name, command in COMMANDS.items():
        yield parser_of(f"{COMMAND} {name}", command).format_help()
    yield term_help()
    for name, command in TERM_COMMANDS.items():
        yield parser_of(f"{COMMAND} term {name}", command).format_help()


def term_command_in(words: list[str]) -> str:
    """Finds the command among a term's options, which may stand before it."""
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
    found, _unknown = parser.parse_known_intermixed_args(words)
    if found.help and not found.operands:
        print(term_help(), end="")
        parser.exit()
    choices = f"choose from {', '.join(TERM_COMMANDS)}"
    if not found.operands:
        parser.error(f"term needs a command: {choices}")
    if found.operands[0] not in TERM_COMMANDS:
        parser.error(f"term {found.operands[0]}: {choices}")
    return str(found.operands[0])


def parse_term(words: list[str]) -> argparse.Namespace:
    """Returns the command as `what`, and its operands as `words`."""
    name = term_command_in(words)
    command = TERM_COMMANDS[name]
    hidden = [Argument("what")]
    hidden += [option for option in FOR_ANY_TERM if option not in command.arguments]
    parser = parser_of(f"{COMMAND} term {name}", command, *hidden)
    args = parser.parse_intermixed_args(words)
    args.words = [getattr(args, operand.names[0]) for operand in command.operands]
    return args


def refuse_misspelled(word: str) -> None:
    """A first word that is nearly a command is not meant as a lab, whose name
    begins with a digit."""
    if not word[:1].isalpha():
        return
    close = difflib.get_close_matches(word, [*COMMANDS, "term", "--help"], 1, 0.8)
    if close:
        raise Fatal(f"there is no command {word}: did you mean `{COMMAND} {close[0]}`?")


def parse_command(words: list[str]) -> tuple[str, argparse.Namespace]:
    action, rest = words[0] if words else "", words[1:]
    if action == "term":
        return action, parse_term(rest)
    if action not in COMMANDS:
        refuse_misspelled(action)
        return "grade", main_parser().parse_args(words)
    parser = parser_of(f"{COMMAND} {action}", COMMANDS[action])
    if action == "withdraw":  # its optional operand may follow an option
        return action, parser.parse_intermixed_args(rest)
    return action, parser.parse_args(rest)


def arguments(words: list[str]) -> argparse.Namespace:
    """Parses a command line. Exits after it has printed a help or the version."""
    action, args = parse_command(words)
    args.action, args.name = action, getattr(args, "lab", "")
    args.lab, args.form = assignments.split(args.name)
    if "jobs" in args and args.jobs < 1:
        raise Fatal(f"-j {args.jobs}: expected a positive number")
    return args
