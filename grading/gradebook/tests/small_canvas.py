"""A mock of Canvas's gradebook for one deadline of a StoredTerm."""
import re
import shlex

from grading.support import workbench

OUT = "grades/lab1-a"
SETTINGS = """\
format = 1
name = "T"
zone = "America/New_York"
[late]
{rules}
[lab.1.deadline.a]
parts = ["I"]
due = "{due}"
"""


class Canvas:
    """A lab of 40 points. The late policy takes 8 from each late student."""

    def __init__(self, term, rules="", due="2020-10-24", size=2):
        self.term, self.output = term, ""
        self.cells = {f"s{number}": "" for number in range(1, size + 1)}
        self.title, self.maximum = "Lab 1a (1)", 40
        self.late = set()
        self.uploads = 1000
        term.write("course.toml", SETTINGS.format(rules=rules, due=due))

    def gradebook(self):
        text = f"Student,ID,SIS Login ID,Section,{self.title},Lab total (9)\n"
        text += f"    Points Possible,,,,{self.maximum},100\n"
        for login, cell in self.cells.items():
            text += f"{login},{login[1:]},{login},A,{cell},\n"
        return text

    def run(self, *words, gradebook=None, refused=False):
        """Passes a new download, unless `gradebook` has the text of an older one."""
        path = self.term.write("../list.csv", gradebook or self.gradebook())
        self.output = self.term.run(*words, "--roster", path, refused=refused)
        return self.output

    def grade(self, late=(), **passes):
        self.late |= set(late)
        workbench.remove(f"{self.term.place}/in")
        for login, text in passes.items():
            self.uploads += 1
            name = f"{login}_LATE" if login in late else login
            self.term.write(f"../in/{name}_{login[1:]}_{self.uploads}_app_wc.c", text)
        self.run("1-a", f"{self.term.place}/in")

    def rows(self, out=OUT):
        rows = self.term.rows(f"{out}/export/canvas.csv")[1:]
        return {row["Student"]: float([*row.values()][-1]) for row in rows}

    def exported(self, *answers, gradebook=None):
        options = [f"--answer={answer}" for answer in answers]
        self.run("export", "1-a", "canvas", *options, gradebook=gradebook)
        return self.rows()

    def refusal(self, *answers, gradebook=None):
        options = [f"--answer={answer}" for answer in answers]
        words = "export", "1-a", "canvas", *options
        return self.run(*words, gradebook=gradebook, refused=True)

    def paste(self, answer, student=""):
        """Runs the printed command that ends with this answer; returns the rows."""
        [line] = re.findall(f"    .* --answer {answer} --term.*", self.output)
        words = shlex.split(line.replace("STUDENT", shlex.quote(student)))[1:-2]
        self.output = self.term.run(*words)
        return self.rows()

    def take(self, rows):
        """Imports the rows, and returns them."""
        for login, points in rows.items():
            self.cells[login] = f"{max(0, points - 8 * (login in self.late)):.2f}"
        return rows

    def export_and_import(self, *answers):
        return self.take(self.exported(*answers))

    def totals(self, *answers):
        self.run("term", "export", "canvas", *(f"--answer={one}" for one in answers))
        return self.rows(".")

    def override(self, *lines):
        header = "who,action,points,test,reason\n"
        text = header + "".join(f"{line},agreed\n" for line in lines)
        self.term.write(f"{OUT}/overrides.csv", text)
