"""Supports the grading directories that the course's first release wrote.

That release differed from today's in three ways, with one function for each:

- It stored no upload times, so an attempt had another label (NAME@3fa2c1).
- It kept only the results of the last command, but overrides.csv may still name the
  students of earlier commands.
- It graded every lab into build/grade/. Today each lab has its own directory there,
  such as build/grade/lab2/.
"""
import dataclasses
import glob
import json
import os
import shutil
from pathlib import Path

from grading.results.results import Result
from grading.support.storage import read_json

# What the first release wrote. results.json names the lab, so it must be moved last.
FILES_TO_MOVE = (
    "pages",
    "index.html",
    "gradebook.csv",
    "overrides.csv",
    "key",
    "runs",
    "results.json",
)


def label_of(result: Result) -> str:
    """Returns the label that the first release gave to this attempt."""
    without_upload_time = dataclasses.replace(result, uploaded="")
    return without_upload_time.label


def graded_submissions(directory: str) -> set[str]:
    """Returns the names of all submissions that have a recorded test run."""
    names = set()
    # Each run has a file, in a subdirectory with a name of two characters.
    for path in glob.glob(os.path.join(glob.escape(directory), "runs", "??", "*.json")):
        with open(path, encoding="utf-8") as file:
            names.add(json.load(file).get("submission", ""))
    return names


def find_directory(lab: str, lab_dir: str, move: bool) -> str:
    """Returns the directory that has a lab's files.

    That is `lab_dir`, unless the first release graded this lab into the parent of
    `lab_dir`. With `move`, those files are moved into `lab_dir`. Without it, the
    parent is returned.
    """
    parent = Path(lab_dir).parent
    summary = read_json(f"{parent}/results.json")
    is_in_parent = summary is not None and summary["lab"] == lab
    if not is_in_parent or os.path.exists(lab_dir):
        return lab_dir
    if not move:
        return str(parent)
    # Collect the files under a temporary name, so that an interrupted move can resume.
    unfinished = Path(f"{lab_dir}.half")
    unfinished.mkdir(exist_ok=True)
    for name in FILES_TO_MOVE:
        if (parent / name).exists():
            shutil.move(parent / name, unfinished)
    unfinished.rename(lab_dir)
    return lab_dir
