"""prove_searches - what counts as a violation, and which test it costs."""
import types

import searches
from proving import expect
from runs import Test

VIOLATION = "violated, with 1 fault: stall s2/worker.unlock #3: it is '122'"
HARMLESS = ("violated without any fault: s1 does not start",
            "not finished: 8 of 20 runs with 1 fault",
            "not reached in any run: 'another view'",
            f"violated, with 1 fault: crash s1 #1: {searches.NOT_AGAIN}")


def test(part, name, kind="safety", points=0):
    return Test({"suite": "s", "name": name, "part": part, "points": points,
                 "kind": kind, "claim": "", "section": ""}, program=name)


TESTS = [test("a", "dear", points=5), test("a", "cheap", points=2),
         test("a", "quick", "progress", 1), test("b", "only", points=3)]
WORLDS = [test("a", "a1"), test("a", "a2"), test("a", "a3"), test("b", "b1")]


def lost(violated, failed=()):
    """(test -> the world that costs it, the worlds that were searched)"""
    searched = []

    def run(program, *_, **__):
        searched.append(program)
        return {"verdict": "fail", "message": VIOLATION} \
            if program in violated else {"verdict": "pass"}, ""
    check = searches.Searches(types.SimpleNamespace(
        lab=types.SimpleNamespace(number="2")), TESTS)
    check.worlds = lambda: WORLDS
    errors = check.errors(types.SimpleNamespace(builds=lambda: True, run=run),
                          {t.title for t in TESTS if t.name not in failed}, 1)
    return {title: e["world"] for title, e in errors.items()}, searched


def prove():
    for message in HARMLESS:
        expect(not searches.is_violation({"verdict": "fail",
                                          "message": message}),
               "only a violation with a fault counts", message)
    for violated, failed, want, claim in (
            ((), (), ({}, ["a1", "a2", "a3", "b1"]),
             "all worlds hold, and cost nothing"),
            (("a2", "a3"), (), ({"s: cheap": "s: a2"}, ["a1", "a2", "b1"]),
             "violations cost the cheapest safety test of their part, once"),
            (("a1", "b1"), ("dear",), ({"s: only": "s: b1"}, ["b1"]),
             "a part with a failed safety test is not searched"),
            (("a1",), ("quick",), ({"s: cheap": "s: a1"}, ["a1", "b1"]),
             "another failure does not spare the search")):
        found = lost(violated, failed)
        expect(found == want, claim, found)
