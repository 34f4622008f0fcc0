"""Tests make show, make steer, the states of nodes and the quiet terminal."""
import contextlib
import glob
import html
import http.client
import os
import random
import re
import runpy
import shutil
import subprocess
import urllib.parse
from pathlib import Path

import pytest

from grading.staff.tests import lab2_runs
from grading.staff.tests.builders import changes_of, on_terminal, run, show
from grading.staff.tests.lab2_runs import PAUSE, TAKEOVER, WORLD, edited
from grading.support import suites
from handout import texts

pytestmark = pytest.mark.slow


def again_of(page):
    return html.unescape(re.search(r"\n  again +(.*)", page)[1])


# --- States ------------------------------------------------------------------


@pytest.mark.parametrize("source", sorted(glob.glob("lab*/tests/*cluster_test.c")))
def test_states_leave_the_hash_alone(source, out):
    """One run of each program; with ALL_STATES, each test under 3 seeds."""
    program = f"build/debug/tests/{source.replace('/tests', '')[:-2]}-sim"
    assert run("make", program).returncode == 0
    run(program, UNIT_LIST=out)
    tests, seeds = (
        (len(Path(out).read_text().splitlines()), 3)
        if os.environ.get("ALL_STATES")
        else (1, 1)
    )
    for index in range(tests):
        plain, read = (
            run(program, SIM_RUN=f"{index} 1 1 {seeds}", SIM_STATES_TO=to).stdout
            for to in ("", out)
        )
        assert plain.count('"hash"') == seeds and plain == read
        assert re.match(rb"\d+ ", Path(out).read_bytes())


@pytest.mark.parametrize("where", [".", "lab2-pbservice"])
def test_a_shown_run_has_states_commands_and_times_in_order(where):
    page = show(2, TAKEOVER, "SIM=1", "SEED=1", cwd=where)
    assert "PRIMARY" in str(changes_of(page))
    text = page.read_text()
    times = re.findall(r"class=time[^>]*>([\d.]+)", text.split('"view v2"')[1])
    assert len(times) > 20 and times == sorted(times, key=float)
    page.unlink()
    run("sh", "-c", again_of(text), cwd=where).check_returncode()
    assert page.exists()


def test_a_page_whose_states_cannot_be_written_is_an_error(tmp_path):
    show(2, TAKEOVER, "SIM=1")
    program = f"{suites.OUT}/tests/lab2-pbservice/pb_cluster_test-sim"
    script = f'ln -s missing/file "$SIM_KEPT/.states-$$" && exec {program}'
    done = run("sh", "-c", script, SIM_SHOW="0", SIM_KEPT=str(tmp_path))
    assert done.returncode == 1 and "cannot write the nodes' states" in done.stderr


def test_fault_pages_of_the_first_releases_open(out):
    shutil.copytree(show(2, WORLD).parent, out)
    today = run("build/debug/bin/trace", out).stdout
    for path in Path(out).glob("ctl/[a-z]*"):
        os.truncate(path, 8520)
    assert "asks" in today == run("build/debug/bin/trace", out).stdout


def test_damaged_records_still_give_a_page(out):
    shutil.copytree(show(2, WORLD).parent, out)
    whole = {path: path.read_bytes() for path in Path(out).glob("log/.*")}
    assert len(whole) == 4
    rng = random.Random(1)
    for _ in range(40):
        for path, content in whole.items():
            damaged = bytearray(content[: rng.randint(1, len(content))])
            for _ in range(5):
                damaged[rng.randrange(len(damaged))] = rng.randrange(256)
            path.write_bytes(damaged)
        page = Path(out, "page.html")
        run("build/debug/bin/trace", out, "--page", page).check_returncode()
        assert isinstance(changes_of(page), list)


@pytest.mark.parametrize(
    "test, faults, words",
    [
        (WORLD, "lose it", "got 'lose it'"),
        (WORLD, PAUSE + "ms", "expected a fault"),
        (WORLD, "lose-reply a>b:No.Such #1", "no place for"),
        (WORLD, f"{PAUSE};" * 33, "at most 32"),
        (TAKEOVER, PAUSE, "takes no FAULTS"),
        ("lab2 search", "", "One test is needed"),
    ],
)
def test_bad_requests_are_refused(test, faults, words):
    done = run("make", "show", "LAB=2", f"T={test}", f"FAULTS={faults}")
    assert "Error 2" in done.stderr and words in done.stderr


# --- Failures ----------------------------------------------------------------


@pytest.fixture(scope="module")
def broken(tmp_path_factory):
    yield from lab2_runs.broken_tree(tmp_path_factory.mktemp("broken"))


def test_the_first_view_shows_a_lost_put(broken):
    said = run(
        "make", "test", "LAB=2", "SIM=1", "SEED=1", f"T={TAKEOVER}", cwd=broken
    ).stdout
    page = broken / re.search(r"\S+/page.html", said)[0]
    first = page.read_text().split("</section>")[0]
    assert "c1 asks s1: Put" in first
    assert "server 0 0 s2" in (page.parent / "log/.focus").read_text()
    assert re.search(
        r"Forward.*operations: \[{kind: PUT", re.sub("<[^>]*> *", "", first)
    )
    assert re.search(r'class="r fail".*NO_KEY', first)
    time = re.search(r"(\d+) ms test: kill s1", said)[1]
    assert abs(float(re.search(r">([\d.]+)</text>.*kill s1", first)[1]) - int(time)) < 1
    cited = re.search(r'\(step \d; see "(.*?)"\) (\S+)', " ".join(said.split()))
    assert cited[1] in texts.headings(Path(cited[2]).read_text()).values()
    assert f'"{cited[1]}"</summary>' in html.unescape(first)
    assert ["s2", "ServerInspect", "state", "PRIMARY"] in [
        [*change[1:4], change[4][0]["text"]] for change in changes_of(page) if change[4]
    ]
    assert re.search(r'"places":.*forward.c:\d+ \(handle_forward\)', page.read_text())


def test_history_and_diagram_use_the_same_clock(broken):
    said = run(
        "make", "test", "LAB=2", "SIM=1", "SEED=1", "T=lab2 load sim", cwd=broken
    ).stdout
    history, page = re.search(
        r"(?s)not linearizable(.*?) (\S+/page.html)", said
    ).groups()
    time = re.findall(r"from \d+ to (\d+) ms: ", history)[-1]
    failed = re.search(
        r'class="r fail".*?>([\d.]+)</text>.*(repl|answered)',
        (broken / page).read_text(),
    )
    assert abs(float(failed[1]) - int(time)) < 2


def test_only_an_operations_own_calls_have_its_label(broken):
    page = lab2_runs.stale_read(broken).read_text()
    labeled = set(re.findall(r"c\d+ asks (\w+): \w+ [A-Z]\b", page))
    assert "asks views: Get" in page and labeled and "views" not in labeled


def lead_of(tree, test, *more):
    """What the terminal says, and the page up to its diagram."""
    said = run("make", "test", "LAB=2", "SEED=1", f"T={test}", *more, cwd=tree).stdout
    page = (tree / re.search(r"\S+/page.html", said)[0]).read_text()
    return said, page.split("id=views>")[0], page


@pytest.mark.parametrize(
    "suite", [pytest.param("lab2", marks=pytest.mark.long), "lab2 sim"]
)
@pytest.mark.parametrize(
    "code, words",
    [
        ("*(volatile int *)0 = 0", "a NULL pointer was dereferenced"),
        ("mutex_lock(&v->lock)", "a mutex was locked a second time"),
        ("for (;;) clock_sleep_ms(100000)", "keeps a mutex locked in view_ping"),
        (
            "mutex_unlock(&v->lock); clock_sleep_ms(100000)",
            "after its caller's deadline",
        ),
        (
            "static const Pb__PingRequest *old; if (old) (void)*(volatile int *)"
            "old->base.descriptor; old = request",
            "after it had been released",
        ),
    ],
)
def test_a_failure_leads_to_the_line(broken, suite, code, words):
    path = broken / "lab2-pbservice/viewd.c"
    with edited(
        path,
        r"(#include .common.*?void view_ping.*?mutex_lock\S*)",
        rf'#include "common/runtime/clock.h"\n\1\n{code};',
    ):
        line = path.read_text().splitlines().index(f"{code};") + 1
        said, top, page = lead_of(broken, f"{suite}: the backup takes over")
    for text in said, top:
        assert words in " ".join(html.unescape(text).split())  # lines wrap
        assert f"lab2-pbservice/viewd.c:{line} (view_ping)" in text
        assert code[:20] in html.unescape(text)
    if "crashes" in said:
        assert re.search(r'class="r bad fail".*views CRASH', page)


def test_a_report_for_the_grader_quotes_no_source(broken, out):
    program = "build/debug/tests/lab2-pbservice/pb_cluster_test-sim"
    with edited(
        broken / "lab2-pbservice/viewd.c",
        r"(void view_ping.*?mutex_lock\S*)",
        r"\1 abort(); // secret\n",
    ), open(out, "w+") as page:
        run("make", program, "all", "LAB=2", cwd=broken)
        said = subprocess.run(
            [program],
            cwd=broken,
            pass_fds=[page.fileno()],
            text=True,
            capture_output=True,
            check=False,
            env=suites.environment(UNIT_RUN="0", UNIT_PAGE=f"fd:{page.fileno()}"),
        ).stdout
    for text in said, Path(out).read_text():
        assert "(view_ping)" in text and "secret" not in text


def test_a_call_without_progress_is_named(broken):
    with edited(
        broken / "lab2-pbservice/transfer.c",
        r"(void handle_transfer.*?)(reply\(&(\w+))",
        r"\1\3.done = false; \2",
    ):
        said, top, _ = lead_of(broken, TAKEOVER)
    assert "s1 to s2: Transfer(" in said
    assert "answered by handle_transfer" in " ".join(said.split())
    assert "s1 asks s2: Transfer(" in top


def test_the_page_is_of_the_repetition_that_is_shown(broken):
    said, top, _ = lead_of(broken, "lab2 load sim: anything happens")
    assert "it failed also with SEED=" in said
    assert (
        re.findall(r"again .*SEED=(\d+)", said)[-1]  # after the race check's
        == re.search(r"again .*SEED=(\d+)", top)[1]
    )


def test_a_chosen_failure_is_repeated_after_another_run(broken):
    page = show(2, WORLD, f"FAULTS={PAUSE}", cwd=broken)
    first, trace = page.read_text(), (page.parent / "run.trace").read_text()
    assert "<h1 class=passes>" not in first
    assert show(2, WORLD, cwd=broken) == page and page.read_text() != first
    run("sh", "-c", again_of(first), cwd=broken).check_returncode()
    assert (page.parent / "run.trace").read_text() == trace


def test_a_search_keeps_what_the_nodes_printed(broken):
    said = run("make", "search", "LAB=2", f"T={WORLD}", cwd=broken).stdout
    trace = broken / re.search(r"FILE=(\S+)", said)[1]
    assert "primary" in (trace.parent / "log/nodes").read_text()


def test_a_test_keeps_what_a_search_has_saved(broken):
    said = run("make", "search", "LAB=2", f"T={WORLD}", cwd=broken).stdout
    trace = broken / re.search(r"FILE=(\S+)", said)[1]
    said = run("make", "test", "LAB=2", f"T={WORLD}", cwd=broken).stdout
    assert trace.exists()
    assert changes_of(broken / re.search(r"\S+/page.html", said)[0])


@pytest.mark.parametrize(
    "code", ["for (int i = 0; i < 20; i++) views_tick(v->views);", "abort();"]
)
def test_a_faulty_status_handler_only_loses_the_states(broken, code):
    with edited(
        broken / "lab2-pbservice/viewd.c",
        r"(?=answer.ticks =)",
        f"if (request->base.n_unknown_fields > 0) {{ {code} }}",
    ):
        page = show(2, "views sim: the second server is backup", cwd=broken)
    assert "This run passes" in page.read_text() and not changes_of(page)


def test_a_terminal_is_quiet(broken):
    words = ["make", "test", "LAB=2", "SIM=1", "T=lab2 sim: the", "SEED=1"]
    quiet = on_terminal(broken, *words, NO_COLOR="1")
    failed = int(re.search(r"passed, (\d+) failed", quiet)[1])
    assert 1 <= quiet.count(". FAILED") <= 2 < failed  # a more basic one may follow
    assert "(V=1 shows all)" in quiet and not re.search(r"\033\[\d+m", quiet)
    loud = on_terminal(broken, *words, "V=1", NO_COLOR="")
    assert loud.count(". FAILED") == failed and "\033[31m" in loud


# --- Steering ----------------------------------------------------------------


@pytest.fixture(scope="module")
def address():
    yield from lab2_runs.steered(WORLD)


@pytest.mark.parametrize(
    "path, status",
    [
        ("{}", 200),
        ("/", 403),
        ("{}x", 403),
        ("{}/../Makefile", 403),
        ("{}?<b>", 400),
        ("{}?%00", 400),
    ],
)
def test_the_server_serves_only_its_run(address, path, status):
    url = urllib.parse.urlsplit(address)
    with contextlib.closing(http.client.HTTPConnection(url.netloc)) as link:
        link.request("GET", path.format(url.path))
        reply = link.getresponse()
        assert reply.status == status
        assert ("html" in reply.headers["Content-Type"]) == (status == 200)


@pytest.mark.parametrize(
    "marker, published, listens",
    (
        (False, "", "127.0.0.1"),
        (True, "", "127.0.0.1"),
        (True, "8642", "0.0.0.0"),
        (False, "8642", None),
        (True, "0", None),
    ),
)
def test_steer_listens_on_loopback_unless_a_port_is_published(
    marker, published, listens, monkeypatch
):
    steer = runpy.run_path("grading/harness/seeds/steer")
    monkeypatch.setenv("STEER_PUBLISHED", published)
    monkeypatch.setattr(os.path, "exists", lambda _: marker)
    with contextlib.nullcontext() if listens else pytest.raises(SystemExit):
        assert steer["address"]()[0] == listens


def test_a_killed_server_leaves_no_directory(tmp_path):
    sim = f"{suites.OUT}/bin/sim"
    program = f"{suites.OUT}/tests/lab2-pbservice/search_cluster_test-sim"
    subprocess.run(["make", sim, program], env=suites.environment(), check=True)
    scripts = {
        "server": f"exec grading/harness/seeds/steer {tmp_path}/run",
        "run": f'printf %s "$SIM_KEPT" >{tmp_path}/kept; kill -KILL $PPID',
    }
    for name, line in scripts.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{line}\n")
        (tmp_path / name).chmod(0o755)
    command = [sim, f"--show={tmp_path}/server", program]
    assert subprocess.call(command, env=suites.environment(T=WORLD)) == 1
    kept = Path((tmp_path / "kept").read_text())
    assert kept.is_absolute() and not kept.exists()
