"""Uses the page of a run in a browser: alone, under make steer, and in a report."""
import re
import shutil
import time
import urllib.parse
from pathlib import Path

import pytest

from grading.gradebook.reports import markup
from grading.results import failure_pages
from grading.staff.tests import lab2_runs
from grading.staff.tests.builders import run, show
from grading.staff.tests.lab2_runs import PAUSE, TAKEOVER, WORLD
from grading.support.text import digest
from handout.manual import website

pytestmark = [pytest.mark.slow, pytest.mark.browser]
ESCAPE, ENTER = "\ue00c", "\ue007"  # WebDriver's keys
IS_IN_VIEW = """
const row = document.querySelector('.sel .time').getBoundingClientRect();
const box = byId('views').getBoundingClientRect();
return box.top <= row.top && row.bottom <= box.bottom;
"""
NEXT_FRAME = (
    "return new Promise(f => requestAnimationFrame(() => requestAnimationFrame(f)))"
)


@pytest.fixture(scope="module")
def address():
    yield from lab2_runs.steered(WORLD)


@pytest.fixture(scope="module")
def failure(tmp_path_factory):
    """The page of a stale read. As in grading, it has no states."""
    saved = tmp_path_factory.mktemp("failure")
    for tree in lab2_runs.broken_tree(tmp_path_factory.mktemp("broken")):
        shutil.copytree(lab2_runs.stale_read(tree).parent, saved, dirs_exist_ok=True)
    (saved / "log/.states").unlink()
    page = saved / "page.html"
    run("build/debug/bin/trace", saved, "--page", page).check_returncode()
    return page


@pytest.fixture(scope="module")
def report(failure):
    """A report that has only this page, between two screens of other things."""
    with failure.open("rb") as page:
        packed = failure_pages.pack(page, lambda path: Path(path).read_bytes())
    filler = '<div style="height: 100vh"></div>'
    body = [filler, failure_pages.show(packed), filler]
    path = failure.with_name("report.html")
    path.write_bytes(
        markup.render_page(
            "t", body, failure_pages.STYLE, failure_pages.OPEN, [packed["page_script"]]
        )
    )
    return path


def text_of(browser, selector):
    return browser.find_element("css selector", selector).get_property("innerText")


def select(browser, words):
    browser.find_element(
        "xpath",
        f"//section[@class='view v1']//*[@class='what']"
        f"[contains(., '{words}')]/../*[@class='time']",
    ).click()


# --- Steering ----------------------------------------------------------------


def follow(browser, words):
    link = browser.find_element("partial link text", words)
    browser.get(link.get_attribute("href"))


# The offers that leave a trace at once, each with the call at which it is shown.
OFFERS = """
return offers.filter(o => /^lose-|^crash .*before-the-handler/.test(o.text))
    .map(o => [o.text, o.event.call]);
"""
STRUCK = """
const hit = data.events.find(e => /^lost_|^crash/.test(e.kind));
return data.events.findLast(e => e.node === hit.node && e.method && e.i <= hit.i).call;
"""


def test_a_fault_strikes_the_call_at_which_it_is_offered(browser, address):
    browser.get(address)
    offered = browser.execute_script(OFFERS)
    crashes = [offer for offer in offered if offer[0].startswith("crash")]
    assert len(crashes) > 5
    for fault, call in crashes[:4] + offered[:5]:
        browser.get(address + urllib.parse.quote(fault))
        assert browser.execute_script(STRUCK) == call, fault


def test_undo_keeps_the_place_and_names_what_else_it_removes(browser, address):
    browser.get(address)
    select(browser, "c2 asks s1: Append")
    place = text_of(browser, "#panel h2"), browser.execute_script("return selected")
    follow(browser, "lose the reply")
    select(browser, "c1 asks s1: Get")
    follow(browser, "lose the request")
    first, second = browser.find_elements("css selector", ".chosen .fault")
    assert "also removes the later fault" in first.text and "also" not in second.text
    assert "again  make show LAB=2" in browser.page_source
    assert "/steer-" not in browser.execute_script(
        "return document.querySelector('header').textContent"
    )
    follow(browser, "undo lose-reply")
    assert "undo" not in text_of(browser, ".chosen")
    assert place == (
        text_of(browser, "#panel h2"),
        browser.execute_script("return selected"),
    )


def test_a_saved_run_names_its_own_file_and_lab(browser, address, tmp_path):
    browser.get(address + urllib.parse.quote(PAUSE))
    browser.execute_cdp_cmd(
        "Browser.setDownloadBehavior",
        {"behavior": "allow", "downloadPath": str(tmp_path)},
    )
    browser.find_element("link text", "save this run").click()
    saved = tmp_path / "run.trace"
    deadline = time.monotonic() + 30
    while not (saved.exists() and saved.read_text()) and time.monotonic() < deadline:
        time.sleep(0.05)
    command = "make replay FILE=run.trace LAB=2"
    assert command in text_of(browser, ".chosen") and command in saved.read_text()
    assert (
        "\nthe same run" in "\n" + run("build/debug/bin/sim", "--replay", saved).stdout
    )


def test_a_user_can_select_an_event_add_a_fault_and_go_back(browser, address):
    browser.get(address)
    select(browser, "c2 asks s1: Append")
    assert "PRIMARY\tBACKUP\tIDLE" in text_of(browser, ".states")
    browser.find_element("partial link text", "pause s1 for 300 ms b").click()
    assert "undo pause s1" in text_of(browser, ".chosen")
    select(browser, "stale: true")
    assert re.search(r"state\t\w+\tPRIMARY\t", text_of(browser, ".states"))
    assert browser.find_elements("css selector", "[data-role='primary 3']")
    browser.back()
    assert "undo" not in text_of(browser, ".chosen")
    assert "stale: true" not in text_of(browser, ".v1")
    assert "c2 asks s1" in text_of(browser, "#panel h2")


# --- In a report -------------------------------------------------------------


def open_diagram(browser, report, style=""):
    """Unfolds the report's diagram, and returns its frame once that has loaded. Until
    then, the frame has this style."""
    browser.get(report.as_uri())
    browser.execute_script(
        "const sheet = document.head.appendChild(document.createElement('style'));"
        f"sheet.textContent = '.drawn iframe {{ {style} }}';"
        "const place = document.querySelector('.drawn');"
        "place.open = true;"
        "return new Promise(f => place.addEventListener('load', () => f(), true))"
        ".then(() => sheet.remove())"
    )
    return browser.find_element("tag name", "iframe")


def test_a_click_in_a_reports_diagram_does_not_move_the_report(browser, screen, report):
    frame = open_diagram(browser, report)
    position = browser.execute_script("return scrollY")
    browser.switch_to.frame(frame)
    browser.find_element("css selector", ".sel .time").click()
    browser.execute_script(NEXT_FRAME)
    assert browser.execute_script(IS_IN_VIEW)
    browser.switch_to.default_content()
    assert browser.execute_script("return scrollY") == position


def test_a_frame_that_gets_its_size_late_opens_at_the_failure(browser, screen, report):
    frame = open_diagram(browser, report, "display: none")
    browser.execute_script("arguments[0].scrollIntoView()", frame)
    browser.switch_to.frame(frame)
    browser.execute_script(NEXT_FRAME)
    assert browser.execute_script("return byId('views').scrollTop") > 0
    assert browser.execute_script(IS_IN_VIEW)


def test_a_reports_policy_allows_all_scripts_of_its_diagram(browser, report):
    browser.switch_to.frame(open_diagram(browser, report))
    scripts = browser.find_elements("css selector", "script:not([type])")
    hashes = [digest(script.get_property("text").encode()) for script in scripts]
    assert hashes and all(f"'{each}'" in report.read_text() for each in hashes)


def test_the_history_gets_the_whole_page(browser, screen, report):
    browser.switch_to.frame(open_diagram(browser, report))
    browser.find_element("xpath", "//*[text()[contains(., 'why the history')]]").click()
    history = browser.find_element("tag name", "iframe")
    assert history.rect["height"] > 0.9 * browser.execute_script("return innerHeight")
    browser.switch_to.active_element.send_keys(ENTER)
    assert not history.is_displayed() and browser.execute_script(IS_IN_VIEW)


# --- Alone -------------------------------------------------------------------


@pytest.mark.parametrize("kind", ["steered", "failure", "history"])
def test_axe_finds_no_violation(browser, violations, address, failure, kind):
    browser.get(
        {
            "steered": f"{address}{urllib.parse.quote(PAUSE)}",
            "failure": failure.as_uri(),
            "history": (failure.parent / "log/history.html").as_uri(),
        }[kind]
    )
    if kind == "steered":
        select(browser, "c2 asks s1: Append")
    assert violations() == []


def test_the_filter_is_kept_by_enter_and_cleared_by_escape(browser):
    browser.get(show(2, TAKEOVER, "SIM=1").as_uri())
    views, box = browser.find_element("id", "views"), browser.find_element("id", "text")
    box.send_keys("Put")
    views.send_keys("n")
    assert text_of(browser, "#panel h2") == "c1 asks s1: Put"
    box.send_keys(ENTER)
    assert browser.find_elements("css selector", ".off")
    box.send_keys(ESCAPE)
    assert not box.get_property("value")
    assert not browser.find_elements("css selector", ".off")


def test_shortcuts_can_be_turned_off_and_leave_enter_to_controls(browser):
    browser.get(show(2, WORLD).as_uri())
    views, selected = browser.find_element("id", "views"), "return selected"
    first = browser.execute_script(selected)
    views.send_keys("n")
    second = browser.execute_script(selected)
    assert second > first and " ms: " in text_of(browser, "[role=status]")
    browser.find_element("id", "letters").send_keys(" ")
    views.send_keys("n")
    assert browser.execute_script(selected) == second
    browser.find_element("css selector", "header summary").send_keys("\n")
    assert browser.find_elements("css selector", "header details[open]")


def test_a_narrow_toolbar_scrolls_to_the_chosen_view(browser):
    browser.get(show(2, WORLD).as_uri())
    right_edge = browser.execute_script(
        "document.querySelector('.bar').style = 'width: 200px; flex-wrap: nowrap;"
        " overflow-x: auto; white-space: nowrap; box-sizing: border-box';"
        "byId('w2').click();"
        "return byId('w2').labels[0].getBoundingClientRect().right"
    )
    assert right_edge < 201


@pytest.mark.parametrize(
    "scenario",
    [(2, WORLD, f"FAULTS={PAUSE}"), (4, "txn sim: an abandoned transaction releases")],
    ids=["few nodes", "many nodes"],
)
def test_the_side_panel_hides_no_line_on_a_laptop(browser, scenario):
    browser.execute_cdp_cmd(
        "Emulation.setDeviceMetricsOverride",
        {"width": 1280, "height": 900, "deviceScaleFactor": 1, "mobile": False},
    )
    browser.get(show(*scenario, "SEED=1").as_uri())
    hidden = browser.execute_script(
        "const lines = [...document.querySelectorAll('.v1 .what')];"
        "const svg = lines[0].ownerSVGElement;"
        "const room = Math.min(svg.clientWidth, byId('views').clientWidth);"
        "return lines.filter(e => e.getBBox().x + e.getBBox().width > room)"
        ".map(e => e.textContent)"
    )
    browser.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})
    assert hidden == []


def test_the_page_shows_two_raft_leaders_and_their_logs(browser):
    browser.get(show("3-raft", "the leader is cut off").as_uri())
    select(browser, "replies to c2")
    assert "leader\tfollower\tleader" in text_of(browser, ".states")
    assert "s1\t1\t1\t1\t\ns2\t1\t1\t2\t2" in text_of(browser, ".log-boxes")


def test_html_in_states_is_escaped(browser, out):
    shutil.copytree(show(2, WORLD).parent, out)
    name = b"</script><img src=x>"
    view = b"\x12%c\x12%c%s" % (len(name) + 2, len(name), name)
    Path(out, "log/.states").write_bytes(
        b"0 <img> pb ServerInspect %d\n%s" % (len(view), view)
    )
    run("build/debug/bin/trace", out, "--page", f"{out}/page.html")
    browser.get(f"file://{out}/page.html")
    assert name.decode() in text_of(browser, ".states")
    assert not browser.find_elements("tag name", "img")


def test_the_page_of_a_long_run_stays_usable(browser):
    browser.get(show(4, "txn sim: transfers while servers crash").as_uri())
    assert "earlier events are left out" in text_of(browser, ".v1")
    browser.execute_cdp_cmd("Performance.enable", {"timeDomain": "threadTicks"})
    browser.find_element("tag name", "body").send_keys("n" * 5)
    assert browser.execute_script("return itemOf(rows()[5]) === selected")
    used = {
        each["name"]: each["value"]
        for each in browser.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
    }
    print("seconds of processor time for a key:", used["TaskDuration"] / 5)
    assert used["TaskDuration"] / 5 < 0.5


def test_the_site_is_searched_without_a_server(browser, scratch):
    site = website.render(
        {"README.md": b"# A\n", "docs/learn/b.md": b"# B\n\nA quorum.\n"},
        "t",
        Path(scratch),
    )
    browser.get((site / "index.html").as_uri())
    browser.implicitly_wait(30)
    browser.find_element("name", "query").send_keys("quorum")
    assert "learn/b.html" in browser.find_element(
        "css selector", ".md-search-result__link"
    ).get_attribute("href")
    browser.implicitly_wait(0)
