"""Reads what earlier releases have stored."""
import glob
import json
import os


def names_in_runs(out: str) -> set[str]:
    """Returns all students with a recorded run. The first release kept only
    the last invocation's results, but everyone's overrides."""
    names = set()
    for path in glob.glob(os.path.join(glob.escape(out), "runs", "??", "*.json")):
        with open(path, encoding="utf-8") as file:
            names.add(json.load(file).get("submission", ""))
    return names
