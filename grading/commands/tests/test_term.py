"""A term from its handout to its export, with the manual's own example."""
import csv
import errno
import itertools
import json
import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from grading.commands import doctor
from grading.commands.term import course_sources, publish
from grading.gradebook.tests.stored_term import NOT_IMPORTED
from grading.results import results
from grading.support import suites, workbench
from grading.support.errors import Fatal
from handout.labs import TOP

MANUAL = Path(TOP, "docs/teach/term.md").read_text("utf-8")
SETTINGS, HIDDEN = re.findall(r"(?s)```\w+\n(.*?)```", MANUAL)
WC = "lab1-mapreduce/app_wc.c"


def grade(*words, status=0):
    run = subprocess.run(
        [sys.executable, f"{TOP}/grading/grade", *words],
        text=True,
        env={**os.environ, "GRADE_MEMORY": "none"},
        capture_output=True,
    )
    assert run.returncode == status, run.stdout + run.stderr
    return run.stdout + run.stderr


def edit(path, old, new):
    assert old in Path(path).read_text()
    Path(path).write_text(Path(path).read_text().replace(old, new))


def rows(path):
    with open(path, encoding="utf-8-sig") as file:
        return list(csv.reader(file))


def hand_in(directory, login, day, files):
    workbench.lay(
        {
            f"L_{login}_attempt_2026-10-{day}-12-00-00_{Path(path).name}": data
            for path, data in files.items()
        },
        directory,
    )


def runs():
    return set(Path().glob("grades/*/runs/*/*.json"))


def hand_out():
    Path("course.toml").write_text(
        SETTINGS.partition("[lab.2]")[0]
        + '[lab.1]\ndrop = ["part III"]\n[late]\npercent_a_day = 10\nfree_days = 1\n'
    )
    workbench.lay({"hidden/1/tilde_test.c": HIDDEN.encode()}, ".")
    grade("term", "handout", "1")
    assert "Late work loses 10 %" in grade("term", "check")
    shutil.unpack_archive("handouts/lab1.tar.gz", "..")
    text = Path("../lab1/lab1-mapreduce/assignment.md").read_text()
    tests = Path("../lab1/lab1-mapreduce/graded-tests.md").read_text()
    assert "| each word is counted | safety | 18 |" in tests
    assert "Part III" not in tests and "| hidden tests | 3 | 33 |" in text
    assert "| step 1: map and reduce | 30 | 30 |" in text
    assert "40 (tests 30, hidden tests 3, style 7)" in text
    assert "All parts: 73 points, 3 of them for hidden" in text
    assert subprocess.run(["grep", "-rq", "a tilde", "../lab1"]).returncode
    assert "LAB=1" in Path("../lab1/.github/workflows/test.yml").read_text()


def grade_class(lab):
    """Bob fails only the hidden test. He is 2 days late, and then 1 day."""
    wrong = lab.solution[WC].replace(
        b"is_word_byte(*at)",
        b"(is_word_byte(*at) || (*at == '~' && at - word == 3 && word[1] == 'n'))",
    )
    hand_in("../a", "ann", "05", {WC: lab.solution[WC]})
    hand_in("../a", "bob", "07", {WC: wrong})
    hand_in("../b", "ann", "19", lab.solution)
    hand_in("../b", "bob", "20", lab.solution)
    Path("roster.csv").write_text(
        "Student,ID,SIS Login ID,Section,Lab 1a (7),Lab 1b (8)\n"
        "Points Possible,,,,40,20\nAnn A,1,ann,s,,\nBob B,2,bob,s,,\n"
    )
    grade("1-b", "../b", "--skip", "bob")
    grade("1-b", *Path("../b").glob("L_ann*"))
    assert "lab 1-b: not graded yet" in grade("term", "table")
    grade("1-b", "../b")
    assert "lab 1-b: points changed: Bob B 40 to 36" in grade("1-a", "../a")
    assert "manual.csv lacks style" in grade("export", "1-a", "canvas")
    Path("grades/lab1-a/manual.csv").write_text("student;style\n1;7\nbob;5\n")
    grade("term", "table")
    assert rows("term.csv")[2][2:4] == ["31.5", "36"]
    page = Path("grades/lab1-a/pages/bob.html").read_text()
    assert "a tilde ends a word" in page and "one~two" not in page


def other_entry_points(monkeypatch):
    """The fake sbatch runs each job at once, as task 1 of its array."""
    workbench.lay(
        {
            "sbatch": b"""#!/bin/sh
for word; do case $word in --output=*) log=${word#*=} ;; esac; done
echo 7; SLURM_ARRAY_TASK_ID=1 sh -c "$word" >"$log" 2>&1"""
        },
        "../bin",
    )
    os.chmod("../bin/sbatch", 0o755)
    hand_in("../c", "cy", "05", {"junk.7z": b"7z\xbc\xaf\x27\x1c"})
    shutil.copytree(".", "../Ann's term")
    run = subprocess.run(
        [f"{TOP}/grading/slurm", "1-a", "../c", "--batches", "1"],
        cwd="../Ann's term",
        capture_output=True,
        text=True,
        env={**os.environ, "PATH": f"{Path('../bin').resolve()}:{os.defpath}"},
    )
    assert run.returncode == 1 and "31.5" in run.stdout, run
    assert "cy" in results.load_brief("../Ann's term/grades/lab1-a", "1")
    script = runpy.run_path(f"{TOP}/grading/grade")
    monkeypatch.setattr(doctor, "run_doctor", lambda *_, **kw: kw["term_lab"])
    assert script["run"](script["arguments"](["doctor", "1-b"])).hidden


def correct():
    edit("hidden/1/tilde_test.c", "one~two", "one two")
    assert "term correct 1" in grade("1-a", "../a", status=2)
    before = runs(), rows("grades/lab1-a/gradebook.csv")
    assert "Bob B 31.5 to 34.2" in grade("term", "correct", "1", "--dry-run")
    assert rows("grades/lab1-a/gradebook.csv") == before[1]
    assert '"cy"' in grade("term", "correct", "1", "--memory=cy", status=2)
    assert "Bob B 31.5 to 34.2" in grade("term", "correct", "1", "--search=bob")
    assert [
        result.checks
        for _, result in sorted(results.load_brief("grades/lab1-a", "1").items())
    ] == [[], ["search"]]
    assert "points changed" not in grade("1-a", "../a")
    added = [json.loads(path.read_text()) for path in runs() - before[0]]
    tested = [run for run in added if run["attempt"] != "search"]
    assert 2 == len(tested) < len(added), "only the corrected test, and Bob's search"
    grade("term", "export", "canvas")
    assert rows("term.csv")[1:] == [
        ["Ann A", "1", "40", "40", "100", "1", ""],
        ["Bob B", "2", "34.2", "36", "87.75", "0", ""],
    ]
    assert [
        rows(f"{place}/export/canvas.csv")[-1][-1]
        for place in ("grades/lab1-a", "grades/lab1-b", ".")
    ] == ["34.2", "18", "87.75"]


def correct_on_a_full_disk(monkeypatch):
    """Corrects after an upgrade; each try writes more files than the last."""
    script, sync = runpy.run_path(f"{TOP}/grading/grade"), os.fsync
    edit("course.toml", "= 18", "= 28")
    before, handout = runs(), Path("handouts/lab1.tar.gz").read_bytes()
    with monkeypatch.context() as patch:
        patch.setattr(course_sources, "installed_checksum", lambda: "a newer release")
        patch.setattr(publish, "build_handout", lambda *_: handout)  # takes seconds
        for room in 0, 1, 2, 3, 5:
            written = itertools.count()

            def fsync(fd):
                if next(written) >= room:
                    raise OSError(errno.ENOSPC, "full")
                sync(fd)

            patch.setattr(os, "fsync", fsync)
            with pytest.raises(OSError, match="full"):
                script["run"](script["arguments"](["term", "correct", "1"]))
            if room < 3:
                with pytest.raises(Fatal, match="term correct 1"):
                    script["run"](script["arguments"](["term", "table"]))
    grade("term", "correct", "1")
    grade("term", "table")
    assert rows("term.csv")[2][2:5] == ["43.2", "36", "88"]
    assert runs() == before and not list(Path().rglob("*.tmp"))


def unusable_tests(lab):
    """Tries a helper that fails the reference, one that needs a hidden file,
    and a hidden helper that defines one of Ann's symbols."""
    grade("term", "tests", "1", "count.c")
    edit("tests/1/count.c", "c >= 0x80", "c == 0x7f")
    refusal = grade("term", "correct", "1", status=2)
    assert "the reference solution fails" in refusal and "count.c replaces" in refusal
    Path("hidden/1/words.c").write_text("int words = 0, more_words;\n")
    edit("tests/1/count.c", "c == 0x7f", "c >= 0x80 + more_words")
    edit(
        "tests/1/count.c",
        "#include <stdio.h>",
        "#include <stdio.h>\nextern int more_words;",
    )
    assert "needs a file in hidden/" in grade("term", "correct", "1", status=2)
    os.remove("tests/1/count.c")
    edit("hidden/1/tilde_test.c", "static int words;", "extern int words, more_words;")
    edit("hidden/1/tilde_test.c", "words++", "words += 1 + more_words")
    grade("term", "correct", "1")
    hand_in("../d", "ann", "06", {WC: lab.solution[WC] + b"int words = 1;\n"})
    grade("1-a", "../d", status=1)
    out = Path("grades/lab1-a")
    assert "words.c" in (out / "index.html").read_text()
    assert "words.c" not in (out / "pages/ann.html").read_text()
    download = shutil.copy("roster.csv", "../canvas.csv")
    output = grade("export", "1-a", "canvas", "--roster", download, NOT_IMPORTED)
    assert "a hidden test does not build" in output
    (out / "overrides.csv").write_text(
        "student,test,points,reason,by,date\nann,a tilde ends a word,3,r,,\n"
    )
    assert "Ann A unknown to 50" in grade("report", "1-a")


def update(lab):
    workbench.lay({WC: lab.solution[WC]}, "../lab1")
    for goal in (
        ["update", "FROM=../fall/handouts/lab1.tar.gz"],
        ["test", "LAB=1", "T=each word is counted", "WITHOUT=%-sim"],
    ):
        assert suites.make(goal, "../log", 2, "../lab1")
    assert re.search(
        r"28 of 28\n.*3 for hidden tests, 7 for style", Path("../log").read_text()
    )


@pytest.mark.slow
@pytest.mark.long
def test_a_term_works_from_its_creation_to_its_update(scratch, lab, monkeypatch):
    grade("term", "new", f"{scratch}/fall")
    monkeypatch.chdir(f"{scratch}/fall")
    hand_out()
    grade_class(lab)
    other_entry_points(monkeypatch)
    correct()
    correct_on_a_full_disk(monkeypatch)
    update(lab)
    unusable_tests(lab)
