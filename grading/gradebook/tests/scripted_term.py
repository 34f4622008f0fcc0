"""Plays one ordinary term on Moodle: 13 students, a team lab, an individual lab and a
total, with late work, regrades, a student who joins and two who drop."""
import datetime
import typing
import zipfile
import zoneinfo

from grading.gradebook.tests.truth.lms import moodle_server as moodle

ZONE = zoneinfo.ZoneInfo("America/New_York")
SETTINGS = """format = 1
name = "T"
zone = "America/New_York"
[late]
percent_a_day = 10
[lab.1.deadline.a]
parts = ["I"]
due = "2020-10-05"
weight = 1
[lab.1.deadline.b]
parts = ["II"]
due = "2020-10-19"
weight = 2
"""
TEAMS = {
    "Red": ["Ann Ames", "Bob Birch", "Cy Cole"],
    "Blue": ["Dee Dunn", "Eva Eck", "Fay Fox"],
    "Green": ["Gus Gray", "Hal Hill", "Ida Ives"],
    "Gold": ["Jan Jones", "Kim King"],
    "Pink": ["Lou Lane"],
    "Teal": ["Max Moss"],
}
FILES = ["app_wc.c", "job.c", "job_private.h", "job_status.c", "master.c"]
OVERRIDES = "who,action,points,test,reason,by,date\n"


class Step(typing.NamedTuple):
    command: str
    output: str


def address(name):
    return f"{name.split()[0].lower()}@example.edu"


def moment(text):
    return datetime.datetime.fromisoformat(f"2020-{text}").replace(tzinfo=ZONE)


class ScriptedTerm:
    def __init__(self, term):
        self.term, self.steps, self.files = term, [], 0
        self.now = moment("10-01 09:00")
        self.assignments = {
            "1-a": moodle.Assignment([], moment("10-05 23:59"), 100, has_groups=True),
            "1-b": moodle.Assignment([], moment("10-19 23:59"), 100),
            "total": moodle.Assignment([], None, 100),
        }
        self.overrides = {"1-a": OVERRIDES, "1-b": OVERRIDES}
        self.enrolled = 0
        term.write("course.toml", SETTINGS)
        for team, names in TEAMS.items():
            for name in names:
                self.enroll(name, team)

    # --- in Moodle ---

    def enroll(self, name, team):
        self.enrolled += 1
        group = moodle.Group(team, 501 + [*TEAMS, team].index(team))
        for index, assignment in enumerate(self.assignments.values(), 1):
            number = 100 * index + self.enrolled
            identity = {"Email address": address(name)}
            who = moodle.Participant(number, name, identity, group)
            assignment.participants.append(who)

    def drop(self, name):
        for lab, assignment in self.assignments.items():
            assignment.participants.remove(self.who(lab, name))

    def who(self, lab, name):
        people = self.assignments[lab].participants
        return next(who for who in people if who.name.startswith(name))

    def upload(self, lab, name, time, passes):
        """passes: None for a damaged archive."""
        text, when = f"// {passes} {name} {time}\n", moment(time)
        files = [moodle.File(file, text, when) for file in FILES]
        if passes is None:
            files = [moodle.File("lab1.tar.gz", "damaged", when)]
        self.assignments[lab].save(self.who(lab, name), files, when)

    def type_in(self, lab, name, points):
        grade = self.who(lab, name).grade
        grade.points, grade.modified = points, self.now

    def import_points(self, lab):
        directory = "." if lab == "total" else f"grades/lab{lab}"
        for row in self.term.rows(f"{directory}/export/moodle.csv"):
            self.type_in(lab, row["Full name"], float(row["Grade"]))
            self.who(lab, row["Full name"]).grade.comment = row["Feedback comments"]

    def save(self, name):
        self.files += 1
        return self.term.place / f"{self.files}-{name}"

    def worksheet(self, lab):
        path = self.save(f"{lab}.csv")
        path.write_text(self.assignments[lab].worksheet(self.now, ZONE), "utf-8")
        return str(path)

    def download(self, lab):
        path = self.save(f"{lab}.zip")
        with zipfile.ZipFile(path, "w") as archive:
            for name, file in self.assignments[lab].download().items():
                date = file.time.timetuple()[:6]
                archive.writestr(zipfile.ZipInfo(name, date), file.text)
        return str(path)

    # --- at the terminal ---

    def run(self, *words):
        self.term.set_clock(self.now.timestamp())
        self.term.clock.stamp(self.term.place)
        output = self.term.run(*words)
        self.now += datetime.timedelta(minutes=5)
        command = " ".join(words).replace(f"{self.term.place}/", "")
        self.steps.append(Step(command, output))

    def grade(self, lab, time):
        self.now = moment(time)
        self.run(lab, self.download(lab), "--roster", self.worksheet(lab))

    def export(self, lab):
        self.run("export", lab, "moodle", "--roster", self.worksheet(lab))
        self.import_points(lab)

    def export_total(self):
        self.run("term", "export", "moodle", "--roster", self.worksheet("total"))
        self.import_points("total")

    def override(self, lab, entry):
        self.overrides[lab] += f"{entry},ta,\n"
        self.term.write(f"grades/lab{lab}/overrides.csv", self.overrides[lab])
        self.run("report", lab)

    # --- the story ---

    def team_lab(self):
        self.upload("1-a", "Ann", "10-04 20:00", "one two")
        self.upload("1-a", "Dee", "10-05 11:00", "two")
        self.upload("1-a", "Gus", "10-05 22:00", None)
        self.upload("1-a", "Lou", "10-05 23:00", "one")
        self.grade("1-a", "10-06 09:00")
        self.export("1-a")
        self.upload("1-a", "Jan", "10-06 15:00", "one two")
        self.upload("1-a", "Hal", "10-07 10:00", "one two")
        self.grade("1-a", "10-08 09:00")
        self.export("1-a")
        self.type_in("1-a", "Max", 0)
        self.override("1-a", "Blue,set,6,one,correct except for the order")
        self.export("1-a")
        self.run("term", "table")
        self.drop("Lou")
        self.enroll("Ned Nash", "Gray")
        self.override("1-a", "cy@example.edu,subtract,50%,,did not take part")
        self.export("1-a")
        self.override("1-a", "ned@example.edu,excuse,,,joined in week 5")
        self.export("1-a")

    def individual_lab(self):
        passes = ["one two", "two", "one two", "one"]
        for index, name in enumerate("Ann Bob Cy Dee Eva Fay Gus Hal Ned".split()):
            self.upload("1-b", name, f"10-19 {10 + index}:00", passes[index % 4])
        self.upload("1-b", "Ida", "10-19 23:00", None)
        self.grade("1-b", "10-20 09:00")
        self.export("1-b")
        self.upload("1-b", "Jan", "10-21 12:00", "one two")
        self.upload("1-b", "Dee", "10-20 18:00", "one two")
        self.drop("Kim")
        self.grade("1-b", "10-22 09:00")
        self.override("1-b", "ida@example.edu,set,20 of 40,,graded from the repository")
        self.export("1-b")
        self.type_in("1-b", "Max", 0)
        self.override("1-b", "bob@example.edu,set,5,one,a typo")
        self.export("1-b")
        self.run("term", "table")

    def total(self):
        self.type_in("1-b", "Fay", 90)
        self.export("1-a")
        self.export("1-b")
        self.export_total()
        self.override("1-b", "fay@example.edu,set,90 of 100,,regraded in Moodle")
        self.export("1-b")
        self.export_total()
        self.run("term", "table")

    def play(self):
        """Returns each command with its output."""
        self.team_lab()
        self.individual_lab()
        self.total()
        return self.steps
