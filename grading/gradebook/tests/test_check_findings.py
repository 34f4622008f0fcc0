"""Tests that each report and export shows a finding of the checks as itself, once, and
that the advice on missing code names the right step."""
import dataclasses
import html
import json
import re

import pytest

from grading.gradebook.exports import feedback, github, gradescope, junit
from grading.gradebook.reports import (
    check_findings,
    class_failures,
    class_page,
    results_json,
    student_page,
    student_summary,
)
from grading.gradebook.scoring import points
from grading.gradebook.tests import export_validators
from grading.gradebook.tests.overrides_csv import override
from grading.grader import recording
from grading.grader.intake.lab_releases import Lab, named_lab
from grading.grader.judging import runs
from grading.grader.tests.builders import a_book, a_graded, a_result
from grading.migration import result_files
from grading.results import hidden_tests
from grading.results.results import CheckFailure, Omission, Outcome, Test, WrongAnswer

LARGE = Test("kv", "a Put is kept", "2b", 99.75, section="2.3")
SMALL = Test("kv", "memory is small", "2b", 0.25, section="2.7")
AGAIN = "make test LAB=2 T=clients SEED=1 SIM=1"
RACE_MESSAGE = (
    "the code has a data race: in s2, a handler writes at lab2-kv/given.c:9 (set) from "
    "lab2-kv/{}.c:45 (adopt), and a handler reads at lab2-kv/{}.c:111 (forward)"
)
REPORT = """==5==ERROR: AddressSanitizer: heap-buffer-overflow on address 0x60
    #0 0x7f in buf_append common/runtime/buf.c:40
    #1 0x7f in commit_batch lab2-kv/b.c:98
Shadow bytes around the buggy address:
==5==ABORTING"""
RACE = CheckFailure(
    "2b",
    "kv sim: clients",
    "the code has a data race",
    RACE_MESSAGE.format("a", "b"),
    AGAIN,
    finding="data_race",
    step="SEEDS",
)
MEMORY = CheckFailure(
    "2b",
    "kv sim: clients",
    "the code has a memory error",
    again=AGAIN,
    output=REPORT,
    finding="memory_error",
    step="MEMORY",
)
SEARCH = CheckFailure(
    "2b",
    "kv search sim: two servers",
    "something did not happen in time",
    "violated, with 1 fault: no reply",
    AGAIN,
    finding="waited",
    step="SEARCH",
)
TITLES = [
    (RACE, "data race at a.c:45 and b.c:111"),
    (MEMORY, "memory error (heap-buffer-overflow) at b.c:98"),
    (SEARCH, "fault search “two servers” failed: something did not happen in time"),
]


def a_run(test, **fields):
    run = dict(test=test.title, part=test.part, repetition=1, attempt="graded", seed=1)
    return run | dict(verdict="pass", message="", block="", seconds=0) | fields


def passing(**fields):
    tests = [dataclasses.replace(LARGE), dataclasses.replace(SMALL)]
    return a_result(
        "ann",
        "Ann",
        parts=["2b"],
        tests=tests,
        runs=[a_run(test) for test in tests],
        outcomes={test.title: Outcome("pass", "", at) for at, test in enumerate(tests)},
        taken=["lab2-kv/a.c", "lab2-kv/b.c", "lab2-kv/c.c", "lab2-kv/d.c"],
        sections={"2.7": "Limits", "2.3": "Backups"},
        steps={"2.7": 4, "2.3": 4},
        wrong_answer_cap=75,
        finding_cap=95,
        **fields,
    )


def fail(result, test, **fields):
    result.outcomes[test.title] = Outcome("fail", "", len(result.runs))
    result.runs.append(a_run(test, **{"verdict": "fail"} | fields))
    return result


def capped_by(*failures):
    priced = [dataclasses.replace(one, has_finding_cap=True) for one in failures]
    return passing(check_failures=priced)


def text_of(markup):
    return " ".join(html.unescape(re.sub(r"<[^>]+>", " ", markup)).split())


def section(page, name):
    return text_of(
        re.search(rf'(?s)<section[^>]* id="{name}">(.*?)</section>', page)[1]
    )


def report_of(place, result):
    book = a_book(place, [result])
    return student_page.render(student_page.page_of(book, *book.scored[0])).decode()


def summaries(result):
    findings = check_findings.observe(result, points.score(result)).findings
    return [finding.summary for finding in findings]


# --- reports and exports -----------------------------------------------------


@pytest.mark.parametrize("failure, title", TITLES)
def test_the_top_of_a_report_has_the_finding_and_no_failed_test(place, failure, title):
    page = report_of(place, capped_by(failure))
    assert section(page, "points") == "95 of 100 points"
    assert section(page, "why") == (
        f"Why not more Part 2b is capped at 95 points, since {failure.why} in "
        f'"{failure.test}" −5'
    )
    advice = section(page, "advice")
    assert title in advice and advice.endswith(AGAIN) and SMALL.name not in advice
    assert page.count('class="card failure') == 1 and ">failed<" not in page
    assert "Shadow" not in page
    all_tests = text_of(page.partition('id="tests"')[2])
    assert "0.25 Limits 1 passed" in all_tests and "at most 95 %" in all_tests


@pytest.mark.parametrize("failure, title", TITLES)
def test_the_overview_has_the_finding_and_no_failed_test(place, failure, title):
    page = class_page.render_class_page(a_book(place, [capped_by(failure)])).decode()
    assert "No test failed" in section(page, "hard") and "0 of 1" not in page
    assert section(page, "checks").endswith("Ann")
    assert text_of(page).count("capped at 95 points") == 1
    assert (title in text_of(page)) and "small" not in section(page, "hard")


@pytest.mark.parametrize("failure, title", TITLES)
def test_each_export_has_the_finding_and_no_failed_test(place, failure, title):
    book = a_book(place, [capped_by(failure)])
    result, score = book.scored[0]

    comment = feedback.worksheet_comment(book, result, score, replaces_report=True)
    assert comment.count("capped at 95 points") == 1
    assert AGAIN in comment and SMALL.name not in comment

    document = gradescope.results_json(result, score).decode()
    assert export_validators.gradescope(document) == 95
    entry, *tests = json.loads(document)["tests"]
    assert entry["name"].endswith(title) and AGAIN in entry["output"]
    assert (entry["score"], entry["status"]) == (0, "failed")
    assert [(test["score"], test["status"]) for test in tests] == [
        (99.75, "passed"),
        (0.25, "passed"),
    ]

    endings = export_validators.junit(junit.junit_xml(result, score).decode())
    [failed] = [name for name, ending in endings.items() if ending]
    assert failed.endswith(title)

    [(properties, _)] = map(
        export_validators.annotation, github.annotations((result, score))
    )
    assert properties["title"].endswith(title)
    table = github.markdown_summary((result, score))
    assert "caps part 2b at 95 % |" in table and "small | 0.25 of 0.25" in table


def test_one_race_has_one_card_however_many_runs_show_it(place):
    others = [dataclasses.replace(RACE, again=f"make {seed}") for seed in range(70)]
    others[0].message = RACE_MESSAGE.format("c", "b")  # the same read, another write
    page = report_of(place, capped_by(RACE, *others))
    assert page.count('class="card failure') == 1 and "70 other runs" in page
    assert "c.c:45" in page and "make 0" in page and "make 1" not in page
    assert 'id="free"' not in page


def test_races_at_other_places_are_other_findings():
    other = dataclasses.replace(RACE, message=RACE_MESSAGE.format("c", "d"), again="x")
    assert summaries(capped_by(RACE, other)) == [
        "a data race at a.c:45 and b.c:111; this caps part 2b at 95 %",
        "a data race at c.c:45 and d.c:111; this caps part 2b at 95 %",
    ]


def test_a_race_in_a_core_names_the_caller():
    message = RACE.message.replace("(forward)", "(get) from lab2-kv/c.c:7 (serve)")
    result = passing(check_failures=[dataclasses.replace(RACE, message=message)])
    title = "a data race at a.c:45 and b.c:111 (called from c.c:7)"
    assert summaries(result) == [f"{title}; this costs no extra points"]


def test_a_race_that_caps_two_parts_is_one_finding():
    result = capped_by(RACE, dataclasses.replace(RACE, part="2a"))
    result.tests[1].part = "2a"
    assert summaries(result) == [
        "a data race at a.c:45 and b.c:111; this caps part 2b at 95 % and part 2a "
        "at 95 %"
    ]


@pytest.mark.parametrize(
    "failed, total, price",
    [(SMALL, 95, "caps part 2b at 95 %"), (LARGE, 0.25, "costs no extra points")],
)
def test_the_finding_cap_does_not_add_to_lost_tests(failed, total, price):
    result = fail(capped_by(RACE), failed)
    assert points.score(result).total == total
    assert summaries(result) == [f"a data race at a.c:45 and b.c:111; this {price}"]


def test_a_race_beside_a_failed_test_is_shown_once_and_fails_no_export(place):
    result = fail(passing(), LARGE, message="no reply")
    twin = dict(attempt="twin", verdict="fail", finding="data_race", again=AGAIN)
    result.runs += [a_run(test, message=RACE.message, **twin) for test in result.tests]
    page = report_of(place, result)
    assert page.count("(forward)") == 1 and "Fix the data race" in section(
        page, "advice"
    )
    score = points.score(result)
    assert junit.junit_xml(result, score).count(b"<failure") == 1
    kinds = [line.split()[0] for line in github.annotations((result, score))]
    assert kinds == ["::error", "::warning"]


def test_a_cap_is_counted_once(place):
    result = passing(check_failures=[dataclasses.replace(SEARCH, caps=True)])
    result.wrong_answers = [WrongAnswer("2b", SEARCH.test, SEARCH.message, AGAIN)]
    page = report_of(place, result)
    assert re.findall("−[\\d.]+", page) == ["−25"] and "caps part 2b" in page
    assert section(page, "advice").endswith(AGAIN)
    document = gradescope.results_json(result, points.score(result)).decode()
    assert export_validators.gradescope(document) == 75 and AGAIN in document


def test_an_override_of_the_part_lifts_the_finding_cap(place):
    override(place, "ann,set,100,part 2b,why")
    page = report_of(place, capped_by(RACE))
    assert section(page, "points") == "100 of 100 points" and "caps part" not in page
    assert "a.c:45" in section(page, "advice")


@pytest.mark.parametrize("reveal", ["points", "names"])
def test_a_finding_reveals_no_hidden_test(reveal):
    secret = dataclasses.replace(MEMORY, test=f"kv sim: {LARGE.name}", message="input")
    result = capped_by(secret)
    for test in result.tests:
        test.hidden = True
    masked = hidden_tests.masked(result, reveal)
    document = gradescope.results_json(masked, points.score(result)).decode()
    assert "A memory error" in document
    assert not re.search(r"b\.c:98|SEED|\binput\n", document)
    assert masked.check_failures[0].message == hidden_tests.WITHHELD
    assert (LARGE.name in masked.check_failures[0].test) == (reveal == "names")


def test_rules_have_the_names_and_the_order_of_the_assignment(place):
    result = fail(passing(), SMALL)
    overview = class_page.render_class_page(a_book(place, [result])).decode()
    assert "part 2b, the rule “Limits”" in section(overview, "hard")
    assert "section 2." not in overview
    assert re.findall(r"</span>(Limits|Backups) ", report_of(place, result)) == [
        "Limits",
        "Backups",
    ]


def test_the_overview_tells_tests_of_the_same_name_apart():
    result = passing()
    result.tests.append(dataclasses.replace(LARGE, suite="core"))
    labels = [rate.label for rate in class_failures.pass_rates([result])]
    assert sorted(labels) == ["core: a Put is kept", "kv: a Put is kept", SMALL.name]


def test_the_advice_on_a_failed_test_has_its_command(place):
    block = f"  wrong\n  again  {AGAIN}\n  gdb    make gdb\n"
    page = report_of(place, fail(passing(), LARGE, block=block))
    assert section(page, "advice").endswith(f"Then repeat the failure: {AGAIN}")


# --- results of earlier releases ---------------------------------------------


def as_stored_up_to_version_10(result, **fields):
    row = json.loads(json.dumps(dataclasses.asdict(result))) | fields
    del row["check_failures"], row["stub_steps"], row["finding_cap"]
    return result_files.converted(row)


def as_stored_by_version_11(result):
    row = json.loads(json.dumps(dataclasses.asdict(result)))
    del row["finding_cap"]
    for failure in row["check_failures"]:
        del failure["has_finding_cap"], failure["check"], failure["seed"]
        failure["payer"] = SMALL.title
    return result_files.converted(row)


@pytest.mark.parametrize(
    "given, total", [(None, "99.75"), (0.25, "100"), (0.1, "99.85")]
)
def test_a_race_that_version_11_has_graded_keeps_its_price(place, given, total):
    if given:
        override(place, f"ann,set,{given},{SMALL.name},why")
    stored = fail(passing(check_failures=[RACE]), SMALL, attempt="search", again=AGAIN)
    page = report_of(place, as_stored_by_version_11(stored))
    assert section(page, "points") == f"{total} of 100 points"
    assert f'data race: that costs the test "{SMALL.title}"' in text_of(page)


@pytest.mark.parametrize("failed, total", [([], None), ([SMALL], 99.75)])
def test_a_memory_check_that_version_11_has_missed_keeps_its_stake(failed, total):
    """It could cost only the cheapest test, and only if no test had failed."""
    stored = passing(
        omitted=[Omission("MEMORY", "2b", "killed", "", True, ["NOT_FULL"])]
    )
    for test in failed:
        fail(stored, test)
    assert points.score(as_stored_by_version_11(stored)).total == total


def test_free_failures_and_caps_of_an_earlier_release_are_findings():
    def stored(failure):
        names = "part", "test", "message", "again", "why"
        return {name: getattr(failure, name) for name in names}

    result = as_stored_up_to_version_10(
        passing(), free_failures=[stored(RACE)] * 70, wrong_answers=[stored(SEARCH)]
    )
    assert summaries(result) == [
        f"the simulated test “two servers” failed: {SEARCH.why}; this caps part 2b at "
        "75 %",
        "a data race at a.c:45 and b.c:111; this costs no extra points",
    ]


# --- missing code ------------------------------------------------------------


def stopped_after_step_4(**fields):
    """The rules of both tests are in step 4. The tests need code of later steps."""
    result = passing(**fields)
    for test, function in (SMALL, "sync_backups"), (LARGE, "clerk_run"):
        fail(
            result, test, verdict="unsolved", message=f"not implemented: 2b {function}"
        )
    return result


@pytest.mark.parametrize("is_earlier", [False, True])
def test_the_advice_names_the_step_of_the_first_missing_function(place, is_earlier):
    lab = Lab("2")
    result = stopped_after_step_4(stub_steps=lab.stub_steps)
    if is_earlier:
        code = {path: text.decode() for path, text in lab.owned.items()}
        result = as_stored_up_to_version_10(result, code=code)
    page = report_of(place, result)
    advice = section(page, "advice")
    assert "starting with step 5." in advice and "clerk_run" in advice
    assert advice.endswith("make test LAB=2 STEP=5")
    assert "not written yet, in steps 5, 6" in section(page, "why")
    assert "Limits 1 stopped at step 6" in text_of(page)
    assert "Step 4" not in text_of(page)


def test_the_advice_names_no_step_that_it_does_not_know(place):
    page = report_of(place, stopped_after_step_4())
    assert "starting with part 2b." in section(page, "advice")
    assert "step" not in section(page, "why") + section(page, "advice")


def test_missing_code_comes_before_a_failed_test_of_a_later_step(place):
    """The failed test's rule is in step 4, which is done."""
    result = passing(
        stub_steps={"2b try": 5}, test_steps={LARGE.title: 6, SMALL.title: 5}
    )
    fail(result, LARGE)
    fail(result, SMALL, verdict="unsolved", message="not implemented: 2b try")
    page = report_of(place, result)
    advice = section(page, "advice")
    assert advice.startswith("What to do Write the missing code, starting with step 5.")
    assert "step 4" not in advice and "1 test failed, in step 6" in section(page, "why")

    result.stub_steps["2b try"] = 7
    advice = section(report_of(place, result), "advice")
    assert (
        advice.startswith("What to do Step 6 is the first") and "After that" in advice
    )


def test_a_step_without_stubs_is_named_by_its_failed_tests(place):
    result = passing(test_steps={LARGE.title: 7, SMALL.title: 8})
    fail(fail(result, LARGE, rank="2"), SMALL, rank="1")
    advice = section(report_of(place, result), "advice")
    assert "Step 7 is the first" in advice and LARGE.name in advice
    assert "Reread the rule “Backups”." in advice


@pytest.mark.parametrize("labels", [{"7": "step 7: replies"}, {}])  # {}: version 11.0
def test_a_report_lists_each_test_under_its_own_step(place, labels):
    result = passing(test_steps={LARGE.title: 7, SMALL.title: 5}, step_labels=labels)
    text = text_of(report_of(place, fail(result, LARGE)))
    heading = "Step 7: replies" if labels else "Step 7"
    assert "Step 5 1 passed" in text and f"{heading} 1 failed" in text
    assert "Part 2b, step 7, the rule “Backups”" in text
    assert "step 4" not in text.lower()


@pytest.mark.parametrize("steps, first", [((5, 7), LARGE), ((7, 7), SMALL)])
def test_a_cap_is_blamed_on_the_test_to_start_with(steps, first):
    result = passing(test_steps=dict(zip((LARGE.title, SMALL.title), steps)))
    fail(fail(result, LARGE, rank="2"), SMALL, rank="1")
    titles = ["kv search sim: a world", LARGE.title, SMALL.title]
    for order in titles, titles[::-1]:
        result.wrong_answers = [WrongAnswer("2b", title) for title in order]
        assert result.caps_of("2b", {})[0].test == first.title
    assert student_summary.next_work(result).test == first


@pytest.mark.parametrize(
    "run, note",
    [
        (
            dict(verdict="unsolved", message="not implemented: 2b try"),
            "Stopped at step 6, whose code is not finished",
        ),
        (dict(message="wrong"), "Stopped at step 7, the first with a failed test"),
        (None, ""),
    ],
)
def test_the_overview_says_where_a_student_has_stopped(place, run, note):
    result = passing(test_steps={LARGE.title: 7}, stub_steps={"2b try": 6})
    if run:
        fail(result, LARGE, **run)
    text = text_of(class_page.render_class_page(a_book(place, [result])).decode())
    assert note in text and ("Stopped" in text) == bool(note)


def test_an_untouched_stub_explains_the_failures_of_its_step(place):
    result = passing(test_steps={LARGE.title: 7, SMALL.title: 8})
    fail(fail(result, LARGE, message="wrong"), SMALL, message="wrong")
    result.untouched_stubs = {"2b later": 8, "2b forward": 7}
    page = report_of(place, result)
    advice = section(page, "advice")
    assert "starting with step 7. Its function forward is not" in advice
    assert "the code of step 7 is not finished" in section(page, "why")
    assert class_failures.render_similar_failures([result, result]) == []

    # A stub of a finished step may be dead code, and a later one explains nothing.
    result.untouched_stubs = {"2b earlier": 6, "2b later": 8}
    page = report_of(place, result)
    assert "Step 7 is the first" in section(page, "advice")
    assert "not finished" not in section(page, "why")
    assert class_failures.render_similar_failures([result, result]) != []


@pytest.mark.parametrize("name", ["1", "2", "3", "3-raft", "4", "4-transactions", "5"])
def test_a_result_has_the_untouched_stubs(name):
    lab = named_lab(name)
    graded = a_graded("ann", lab=lab)
    graded.submission.files = lab.owned
    assert recording.of_graded(lab, graded).untouched_stubs == lab.stub_steps != {}
    graded.submission.files = lab.solved
    assert recording.of_graded(lab, graded).untouched_stubs == {}


@pytest.mark.parametrize(
    "lab, name, step, last",
    [
        ("2", "a new backup gets the data", 6, 7),
        ("2-open", "a Get changes nothing", 5, 6),
    ],
)
def test_a_result_has_the_step_of_each_test(lab, name, step, last):
    graded = a_graded("ann", lab=named_lab(lab))
    names = name, "a test that no step names"
    about = dict(suite="lab2", part="2b", points=1, kind="", claim="", section="")
    graded.tests = [runs.Test(about | {"name": name}) for name in names]
    result = recording.of_graded(named_lab(lab), graded)
    assert result.test_steps == {f"lab2: {names[0]}": step, f"lab2: {names[1]}": last}
    assert ("the backup" in result.step_labels["5"]) == (lab == "2-open")


def test_results_json_lists_a_finding_and_not_a_failed_test(place):
    book = a_book(place, [capped_by(MEMORY)])
    ann = results_json.summary_of(book, *book.scored[0])
    assert set(ann["outcomes"].values()) == {"pass"}
    assert ann["points"] == 95
    assert ann["findings"] == [
        {
            "title": "a memory error (heap-buffer-overflow) at b.c:98",
            "part": "2b",
            "caps": {"2b": 95},
            "again": MEMORY.again,
        }
    ]
