"""Defines the messages that tell the instructor why a grade is withheld.

A *doubt* is a reason why a grade may be wrong. Each message states the doubt, and then
its remedy. In a remedy, `confirm` is the command `grade confirm`, which declares the
grade correct as it is. doubt_finder.py chooses the messages, and
docs/reference/doubts.md explains those that need more than a sentence.
"""

from grading.gradebook.scoring import points

# --- work that may have no grade yet: work_doubts.py -------------------------

# The grader has received the work, but has not tested it.
NOT_GRADED_YET = "not graded yet"

# The LMS may have an upload that the grader has not received.
MISSING_UPLOAD = (
    "{}: grade a new download that has it, with a fresh --roster, or `confirm` if it "
    "is gone"
)
UPLOAD_IN_ROSTER = MISSING_UPLOAD.format("a roster shows an upload that is not graded")
UPLOAD_IN_HISTORY = MISSING_UPLOAD.format(
    "Gradescope's history shows an upload to activate"
)
CAME_AGAIN = MISSING_UPLOAD.format("the files of an earlier attempt came again")
# The student has usually dropped the course. An export has no row for such a student,
# so commands mention this doubt once, and do not ask for its remedy.
NOT_IN_WORKSHEET = "no worksheet lists the student: grade that section, or `confirm`"
REOPENED = MISSING_UPLOAD.format("the attempt was reopened before it was graded")

# The grader has a submission that may be this student's.
AMBIGUOUS_AUTHOR = "may own a submission: see who.csv"
POSSIBLE_GROUP = "may be in a group: pass the list of groups with --roster"
UNMATCHED_SUBMISSION = "a submission matches no student: name its author in who.csv"

# --- lateness: lateness_doubts.py --------------------------------------------

# The student has no work yet, but may still hand in on time.
EXTENSION_RUNNING = "the extension has not ended"

# The student may have an extension that late.csv lacks.
EXTENSION = "{}: add the extension to late.csv, or `confirm` if there is none"
EXTENSION_SHORTENED = EXTENSION.format("an earlier roster showed a longer extension")
EXTENSION_IMPLIED = EXTENSION.format(
    "the roster shows less lateness than the due date gives"
)
EXTENSION_UNKNOWN = EXTENSION.format("the roster's extension is not understood")

# An upload's time is missing or wrong.
ORDER_UNKNOWN = "it is unknown which attempt came last: pick one in late.csv"
DAYS_UNKNOWN = "days late are unknown: enter the upload's time in late.csv"
# The next texts may be appended to DAYS_UNKNOWN.
OR_ALL_ON_TIME = (
    "; or, if the rest of its download is on time as well, `confirm` one student"
)
WHICH_UPLOAD = ", for {attempt}, whose files were uploaded before {limit:%F %R}"
PUSHED_LATER = ", since the commit of {time:%F %R} was submitted at {pushed:%F %R}"
KEEP_DAYS = ", above {entry}, since the last entry counts"
WRONG_TIME = "{entry} has a time {when}: correct it, or use `confirm`"

# The order of two entries of late.csv would decide the grade.
CONTRADICTION = "{entries} contradict each other: remove one"

# {earlier} is a doubt of an earlier deadline.
FREE_DAYS_UNKNOWN = "its late days depend on {earlier}"

# --- decisions and totals: doubt_finder.py -----------------------------------

ONLY_DRAFT = (
    "the work is a draft that was never submitted: accept it with `confirm`, or set "
    "its total to 0"
)
# An entry was written for other work than today's: see outdated.py.
OUTDATED = "{entries} may be outdated, since {changes}: correct it, or use `confirm`"
# The rows of overrides.csv have several meanings: see row_order.py.
AMBIGUOUS_ROWS = "{entries} may mean {totals} points: add a row that sets the total"
MANUAL_DIFFERS = points.MANUAL_MISSING.format(
    "a row for a member whose teammates have different points"
)

# The LMS has a grade that the grader must not overwrite.
LOCKED = (
    "Moodle's gradebook locks or overrides the grade: enter that total or excuse in "
    "overrides.csv; once both agree, `confirm`"
)
ALL_LOCKED = "all locked"  # the evidence's id if the whole assignment is locked
