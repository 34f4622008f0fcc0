"""Runs the commands of one deadline of a StoredTerm."""
import os
import shutil

from grading.gradebook.tests.stored_term import CANVAS, NOT_IMPORTED
from grading.support import workbench

CLASS = CANVAS + "Ann Ames,1,901,s,,,,\nBob Birch,2,902,s,,,,\n"
HEADERS = {
    "late": "rule,value,student",
    "overrides": "who,action,points,test,reason",
    "manual": "student,style",
}


class Course:
    """Deadline 1-a, due on 24 October 2020. The tests `one` and `two` have 10 and
    30 points."""

    def __init__(self, term):
        self.term = term
        self.output = ""

    def run(self, *words, refused=False):
        self.output = " ".join(self.term.run(*words, refused=refused).split())
        return self.output

    def roster(self, text):
        return ["--roster", self.term.write("../list.csv", text)] if text else []

    def download(self, files):
        workbench.remove(f"{self.term.place}/in")
        for path, text in files.items():
            self.term.write(f"../in/{path}", text)
        return f"{self.term.place}/in"

    def canvas(self, number, passes, mark="", listed=CLASS):
        files = {f"amesann{mark}_1_{number}_app_wc.c": passes}
        self.run("1-a", self.download(files), *self.roster(listed))

    def moodle(self, passes, sheet, packed=False):
        path = self.download({"Ann Ames_7_assignsubmission_file/app_wc.c": passes})
        if packed:
            path = shutil.make_archive(path, "zip", path)
            os.utime(path, (1603500000, 1603500000))  # saved on 23 October
        self.run("1-a", path, *self.roster(sheet))

    def decide(self, file, *lines):
        self.term.write(f"grades/lab1-a/{file}.csv", "\n".join([HEADERS[file], *lines]))

    def exported(self, listed=CLASS, deadline="a"):
        """Returns the points that an export gives, by first name."""
        system = "moodle" if listed.startswith("Identifier") else "canvas"
        self.run("export", f"1-{deadline}", system, *self.roster(listed), NOT_IMPORTED)
        rows = self.term.rows(f"grades/lab1-{deadline}/export/{system}.csv")
        if system == "moodle":
            return {row["Full name"].split()[0]: row["Grade"] for row in rows}
        return {row["Student"].split()[0]: [*row.values()][-1] for row in rows[1:]}

    def label(self):
        """Returns the attempt that late.csv asks a time for."""
        rows = self.term.rows("grades/lab1-a/late.csv")
        (label,) = (row["student"] for row in rows if not row["value"])
        return label
