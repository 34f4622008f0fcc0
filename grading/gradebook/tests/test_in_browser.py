"""Reads a term's pages in a browser, on a laptop and on a phone. The results and
handouts are stand-ins, so nothing is compiled."""
import gzip
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from grading.commands.term import course_sources, editions, website
from grading.gradebook.settings import term_settings
from grading.gradebook.tests import stored_term
from grading.gradebook.tests.overrides_csv import override
from grading.grader.intake.lab_releases import Lab
from grading.grader.tests.builders import a_handout, a_result, write
from grading.results import results
from grading.results.results import Outcome, Test, WrongAnswer
from grading.support import record
from handout import labs

pytestmark = [pytest.mark.slow, pytest.mark.browser]
TEXT = '<u>x</u> &amp; [a](b.md) *c* {{d}} "🙂"'  # as a user has typed it
SETTINGS = f"""format = 1
name = 'CS {TEXT}'
zone = "America/New_York"
start = "2020-09-07"
late.percent_a_day = 10
# An early week, since a search result shows only a section's first 320 characters.
week.2 = {{ topic = 'Quiz {TEXT}', reading = 'Notes {TEXT}' }}
lab.1.due = "2020-09-25"
lab.3.due = "2020-11-02"
lab.2 = {{ due = "2020-10-12", manual = {{ style = 10 }} }}
"""
TESTS = [
    Test("s", "tenth", "2b", 60, section="2.10"),
    Test("s", "slow", "2b", 4, section="2.9"),
    Test("s", "stale", "2b", 6, section="2.9"),
    Test("s", "views", "2a", 30, section="1.1"),
]
REPORT, INDEX = "grades/lab2/pages/zoe.html", "grades/lab2/index.html"
SHEETS, HOME = "grades/lab2/questions/staff.html", "site/index.html"
OTHER_KINDS = [
    "index.html",
    "site/handout/background/clocks.html",
    "site/lab1-mapreduce/assignment.html",
    "site/docs/learn/stepping.html",
    "site/common/rpc/rpc.h.html",
]


def grade(top, *words):
    command = [f"{labs.TOP}/grading/grade", *words, "--term", top]
    subprocess.run(command, check=True)


def hand_in(out, release, student, id_, day, *failed):
    result = a_result(student[:3].lower(), student, id_, hash=id_, tests=TESTS)
    result.uploaded = f"2020-10-{day}T16:00:00Z"
    result.release = release
    result.sections = {"2.9": "Backups"}
    result.code = {path: text.decode() for path, text in Lab("2").solved.items()}
    result.taken = list(result.code)
    run, result.runs, result.outcomes = result.runs[0], [], {}
    for at, test in enumerate(TESTS):
        word = "fail" if test.name in failed else "pass"
        block = f"output of {test.name} {TEXT} {'x' * 300}"
        result.runs.append(run | {"test": test.title, "verdict": word, "block": block})
        result.runs[-1]["rank"] = "1" if test.name == "stale" else "2"
        result.outcomes[test.title] = Outcome(word, "", at)
    if "stale" in failed:
        result.wrong_answer_cap = 75
        result.wrong_answers = [WrongAnswer("2b", "s: stale")]
    results.save(out, result)


def hand_out(top, course):
    """Records lab 1, with a hidden test, as made from the sources `course`."""
    term, edition = term_settings.read(top), stored_term.edition()
    edition.course = course
    edition.tests[0].update(name="unannounced", hidden=True)
    editions.save(term, edition)
    write(top / "handouts", "lab1.tar.gz", a_handout())
    write(top / "handouts", "gradescope-lab1.zip", "unannounced")


def record_lab2(top):
    tests = [vars(test) | {"title": test.title} for test in TESTS]
    points = {test.title: test.points for test in TESTS}
    lab2 = editions.Edition(
        "2", course_sources.installed_checksum(), {}, None, ["2a", "2b"], tests, points
    )
    editions.save(term_settings.read(top), lab2)
    return lab2.release


@pytest.fixture(scope="module")
def top(tmp_path_factory):
    """Zoe and Ann are a team, and Kim has handed in nothing. Lab 1 is published,
    lab 2 is withdrawn, and lab 3 is not handed out yet."""
    top = tmp_path_factory.mktemp("term")
    out, eva = f"{top}/grades/lab2", "Éva <u>x</u>"
    write(top, "course.toml", SETTINGS)
    write(
        top, "roster.csv", f"name,id,team\nZoe,1,a\nKim,2,\n{eva},3,\nbob,4,\nAnn,5,a"
    )
    release = record_lab2(top)
    hand_in(out, release, "Zoe", "1", 13, "slow", "stale")
    hand_in(out, release, eva, "3", 14, "slow")
    hand_in(out, release, "bob", "4", 12)
    write(out, "late.csv", "rule,value,student\ndue,2020-10-15,3\n")
    write(out, "manual.csv", "student,style\n1,8\n3,10\n4,10\n")
    override(out, f"3,set,3,slow,{TEXT}")
    hand_out(top, course_sources.installed_checksum())
    for command in "report 2", "term table", "questions 2", "term site":
        grade(top, *command.split())
    return top


@pytest.fixture
def visit(browser, screen, top):
    browser.get("about:blank")  # or a page would be reloaded, with its state
    return lambda page: browser.get((top / page).as_uri())


def texts(browser, selector):
    """Returns the rendered text of each element."""
    script = "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText)"
    return [" ".join(text.split()) for text in browser.execute_script(script, selector)]


@pytest.mark.parametrize("page", [REPORT, INDEX, SHEETS, HOME])
def test_pages_share_a_look_fit_the_screen_and_keep_text_as_text(browser, visit, page):
    visit(page)
    assert not browser.execute_script(
        "document.querySelectorAll('details').forEach(e => e.open = true);"
        "return document.documentElement.scrollWidth > innerWidth"
    )
    assert not browser.execute_script(
        "return [...document.querySelectorAll('pre, div')].filter(e =>"
        " getComputedStyle(e).overflowX == 'auto' && e.scrollWidth > e.clientWidth"
        " && !e.hasAttribute('tabindex') && !e.querySelector('a')).length"
    ), "a keyboard cannot scroll a box"
    assert "<u>x</u>" in texts(browser, "body")[0] and not texts(browser, "u")
    header = browser.find_element("tag name", "header")
    assert header.value_of_css_property("background-color") == "rgba(15, 61, 62, 1)"


def test_a_reports_first_screen_has_points_reasons_and_advice(browser, visit):
    visit(REPORT)
    assert texts(browser, "h1, .total") == ["Ann · Zoe", "81.45 of 110 points"]
    assert "13 October 2020, 12:00 EDT, late" in texts(browser, "header")[0]
    # Tests, the cap, style and the late day: 110 - 81.45.
    assert texts(browser, "#why .n") == ["−10", "−7.5", "−2", "−9.05"]
    advice = browser.find_element("id", "advice")
    assert "Start with the test stale. Reread section 2.9, “Backups”" in advice.text
    bottom = advice.rect["y"] + advice.rect["height"]
    assert bottom < browser.execute_script("return innerHeight")


def test_failures_lead_and_sections_are_folded_in_order(browser, visit):
    visit(REPORT)
    assert texts(browser, ".failure strong, .section") == [
        "stale",
        "slow",
        "30 Section 1.1 1 passed",
        "0 of 10 2.9 Backups 2 failed",
        "60 Section 2.10 1 passed",
    ]
    assert "output of slow" not in texts(browser, "body")[0]
    browser.find_elements("css selector", ".section summary")[1].click()
    browser.find_element("link text", "slow").click()
    assert "output of slow" in texts(browser, "body")[0]


def test_folded_failures_are_printed(browser, top):
    browser.get((top / REPORT).as_uri())
    browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
    printed = texts(browser, "body")[0]
    browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": ""})
    assert "output of slow" in printed and "#include" not in printed


def test_the_index_has_each_person_and_the_hard_tests(browser, visit):
    visit(INDEX)
    ann, bob, eva, kim, zoe = texts(browser, "#students td:first-child")
    assert ann.startswith("Ann late Team a, with Zoe")
    assert zoe.startswith("Zoe late Team a, with Ann")
    assert (bob, kim) == ("bob", "Kim Handed in nothing")
    assert "extension override Due Thursday, 15 October" in eva
    assert f"“s: slow” set to 3 points: {TEXT}" in eva
    assert texts(browser, "#hard td:is(:first-child, .n)") == ["slow", "1 of 3"]
    browser.find_element("css selector", "#students th:last-child button").click()
    assert texts(browser, "#students td")[0] == "bob"
    browser.find_element("link text", "Ann").click()
    assert browser.current_url.endswith(REPORT)


def test_the_index_shows_its_order_and_keeps_it(browser, visit):
    visit(INDEX)
    assert texts(browser, "#students [aria-sort=ascending]") == ["student"]
    button = browser.find_element("css selector", "#students th:last-child button")
    arrow = "return getComputedStyle(arguments[0], '::after').content"
    assert "↕" in browser.execute_script(arrow, button)
    button.click()
    assert "▼" in browser.execute_script(arrow, button)
    browser.find_element("link text", "Ann").click()
    browser.back()
    browser.refresh()  # also if the browser has kept the whole page
    assert texts(browser, "#students td")[0] == "bob"
    assert texts(browser, "#students [aria-sort]") == ["%"]


@pytest.mark.parametrize("page", [REPORT, INDEX, SHEETS, HOME, *OTHER_KINDS])
def test_axe_finds_no_violation(browser, visit, violations, page):
    visit(page)
    browser.execute_script(
        "document.querySelectorAll('details:not(.listing)').forEach(e => e.open = true)"
    )
    assert violations() == []


def test_the_home_page_has_the_name_the_schedule_and_the_handout(browser, visit, top):
    visit(HOME)
    assert texts(browser, "h1") == [f"CS {TEXT}"] and TEXT in browser.title
    weeks = texts(browser, ".schedule tbody tr")
    assert weeks[0].startswith("1 7 Sep Sockets and RPC Birrell and Nelson 1984")
    assert weeks[1] == f"2 14 Sep Quiz {TEXT} Notes {TEXT}"
    assert weeks[2].endswith(" Lab 1 due Fri, 25 Sep 2020, 23:59 EDT")
    assert "Lab 2 due" in weeks[5] and texts(browser, ".tag a") == ["Lab 1 due"]
    (download,) = browser.find_elements("css selector", "a[download]")
    archive = top / "site" / download.get_dom_attribute("href")
    assert archive.read_bytes() == (top / "handouts/lab1.tar.gz").read_bytes()
    browser.find_element("link text", "Lab 1 due").click()
    assert f"Course: CS {TEXT}" in texts(browser, "article")[0]


@pytest.mark.parametrize("screen", ["wide"], indirect=True)
def test_search_results_keep_text_as_text(browser, visit):
    visit(HOME)
    browser.find_element("name", "query").send_keys("quiz")
    browser.implicitly_wait(30)
    browser.find_element("xpath", "//mark[. = 'Quiz']")
    browser.implicitly_wait(0)
    assert not texts(browser, "u")


def test_a_lecture_is_readable_without_colors_or_pictures(browser, visit):
    visit("site/handout/background/clocks.html")
    link = browser.find_element("css selector", "article p a[href^=readings]")
    assert link.value_of_css_property("text-decoration-line") == "underline"
    assert "receives at t3" not in texts(browser, "article")[0]
    browser.find_elements("css selector", ".in-words summary")[1].send_keys("\n")
    assert "at client: receives at t3 = 122" in texts(browser, "article")[0]


@pytest.mark.parametrize("screen", ["narrow"], indirect=True)
def test_a_narrow_site_works_with_a_keyboard(browser, visit):
    visit("site/handout/background/processes.html")
    browser.find_element("tag name", "body").send_keys("n")  # Material: next page
    assert browser.current_url.endswith("processes.html")
    assert browser.find_elements("css selector", "pre[tabindex='0']")
    menu = browser.find_element("css selector", "[role=button][aria-label=Menu]")
    menu.send_keys("\n")
    drawer = browser.find_element("id", "__drawer")
    assert drawer.is_selected()
    assert browser.find_elements("css selector", ".md-nav--primary :focus")
    browser.find_element("css selector", "pre[tabindex='0']").send_keys("")
    assert not drawer.is_selected(), "the menu covers the focus"


def text_in(path):
    """Compressed bytes and embedded pictures spell short words by chance."""
    data = path.read_bytes()
    if path.suffix == ".gz":
        data = gzip.decompress(data)
    return re.sub(r"base64,[\w+/=\s]+", "", data.decode("latin-1"))


def everything_in(site):
    """Returns the names and contents of all files, the search index included."""
    files = filter(Path.is_file, site.rglob("*"))
    return "".join(f"{path}\n{text_in(path)}" for path in files)


def test_the_site_has_only_what_is_published(top, tmp_path):
    published = everything_in(top / "site")
    assert "Lab 1: MapReduce" in published
    assert not re.findall(
        "unannounced|Lab 2: a view|Lab 3: Paxos|site/lab[23]|Zoe", published
    )
    shutil.copytree(top, tmp_path, dirs_exist_ok=True)
    (tmp_path / "handouts/lab1.tar.gz").unlink()
    grade(tmp_path, "term", "site")
    left = everything_in(tmp_path / "site")
    assert "Schedule" in left and not re.findall("site/lab1|lab1.tar|Lab 1: ", left)


def test_a_solution_on_the_home_page_stops_the_site(tmp_path, capfd):
    lines = Lab("1").solved["lab1-mapreduce/app_wc.c"].decode()
    own_week = f"week.1.topic = '''{lines}'''"
    write(tmp_path, "course.toml", SETTINGS + own_week)
    hand_out(tmp_path, course_sources.installed_checksum())
    with pytest.raises(subprocess.CalledProcessError, match="status 2"):
        grade(tmp_path, "term", "site")
    assert "a line of a solution" in capfd.readouterr().err
    assert not (tmp_path / "site").exists()


def test_a_term_of_an_earlier_release_gets_the_home_page(tmp_path, scratch):
    commit = "442a6d0c"  # version 4, the first with terms
    write(tmp_path, "course.toml", SETTINGS)
    packed = subprocess.check_output(["git", "archive", "--format=tgz", "-1", commit])
    subprocess.run(["tar", "-xzC", scratch], input=packed, check=True)
    course = record.checksum(record.sources(scratch), scratch)
    write(tmp_path / "record", f"course-{course}.tar.gz", packed)
    hand_out(tmp_path, course)
    grade(tmp_path, "term", "site")
    assert "Download lab1.tar.gz" in (tmp_path / HOME).read_text("utf-8")


def test_a_link_to_a_renamed_heading_leads_to_its_page():
    files = {"a.md": b"[x](b.md#old) [y](b.md#new)", "b.md": b"# New"}
    assert website.without_lost_anchors("a.md", files) == b"[x](b.md) [y](b.md#new)"
