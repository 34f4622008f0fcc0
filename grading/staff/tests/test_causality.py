"""Compares lab 5's checker with a brute-force search of all views.

ALL_HISTORIES=1 tries 204,592 histories instead of a few thousand.
"""
import collections
import ctypes as C
import itertools
import os
import random
import subprocess

import pytest

from grading.support import compiler

pytestmark = pytest.mark.slow
LENGTH, DRAWN = (4, 30000) if os.environ.get("ALL_HISTORIES") else (3, 1000)
UNKNOWN, DONE, BEHIND = range(3)
Op = collections.namedtuple(
    "Op",
    "begun ended put settled outcome client "
    "server key previous context values ms tie",
)


class COp(C.Structure):
    _fields_ = list(
        zip(
            (*Op._fields[:10], "count", *Op._fields[10:], "restarted"),
            (
                *[C.c_int64] * 2,
                *[C.c_bool] * 2,
                *[C.c_int] * 7,
                C.POINTER(C.c_int),
                *[C.c_int64] * 2,
                C.c_bool,
            ),
        )
    )


class Anomaly(C.Structure):
    _fields_ = [
        ("sentence", C.c_char * 200),
        ("section", C.c_char_p),
        ("rest", C.c_char * 4096),
    ]


@pytest.fixture
def library(scratch):
    subprocess.run(
        [
            compiler.path(),
            "-shared",
            "-fPIC",
            "-D_GNU_SOURCE",
            "-I.",
            "-o",
            f"{scratch}/c.so",
            "lab5-causal/tests/causality.c",
            "common/runtime/alloc.c",
        ],
        check=True,
    )
    library = C.CDLL(f"{scratch}/c.so")
    op_size = C.c_size_t.in_dll(library, "causality")  # its first field
    assert op_size.value == C.sizeof(COp)
    library.stamps_are_causal.restype = C.c_bool
    return library


@pytest.mark.parametrize("restarted, section", [(False, b"2.1"), (True, b"2.3")])
def test_a_lost_write_cites_crashes_only_after_a_restart(library, restarted, section):
    shared = {"outcome": DONE, "previous": -1, "context": -1}
    put = COp(begun=1, ended=2, put=True, **shared)
    get = COp(begun=3, ended=4, restarted=restarted, **shared)
    why = Anomaly()
    assert not library.stamps_are_causal((COp * 2)(put, get), 2, C.byref(why))
    assert why.section == section


@pytest.fixture
def judge(library):
    """Returns "legal", or the name of a history's anomaly."""

    def verdict(h):
        ops = [
            COp(*o[:10], len(o.values), (C.c_int * len(o.values))(*o.values), *o[11:])
            for o in h
        ]
        why = C.create_string_buffer(4096)
        if library.stamps_are_causal((COp * len(h))(*ops), len(h), why):
            return "legal"
        return why.value.decode().split(":")[0]

    return verdict


def subsets(items):
    return [
        frozenset(s)
        for n in range(len(items) + 1)
        for s in itertools.combinations(items, n)
    ]


class Views:
    """The definition in causality.h: tries all sets of Puts as views."""

    def __init__(self, h):
        self.h = h
        done = {i for i, o in enumerate(h) if o.outcome == DONE}
        self.acked = {i for i in done if h[i].put}
        self.gets = done - self.acked
        self.view = {p: {p} for p in self.acked}

    def of_key(self, ops, i):
        return {p for p in ops if self.h[p].key == self.h[i].key}

    def past(self, i):
        before = self.h[i].previous
        return set() if before < 0 else self.view[before] | self.past(before)

    def replaces(self, p):
        return self.of_key(self.view.get(self.h[p].context, ()), p)

    def keeps(self, g):
        h = self.h
        return all(
            self.of_key(self.view[e], g) <= self.view[g]
            for e in self.of_key(self.view, g)
            if h[g].settled or h[e].server == h[g].server and h[e].ended < h[g].begun
        )

    def stamps_follow_sessions(self):
        h = self.h
        return all(
            (h[q].ms, h[q].tie) < (h[p].ms, h[p].tie)
            for p in self.acked
            for q in self.past(p) & self.acked
        )

    def explains(self, v, g):
        """Whether the set of Puts `v` is a possible view of the Get `g`."""
        shown = self.of_key(v, g).difference(*map(self.replaces, v))
        return (
            sorted(shown) == sorted(self.h[g].values)
            and self.past(g) <= v
            and all(self.past(p) | self.replaces(p) <= v for p in v)
        )

    def search(self, g=None, *later):
        """Whether the Gets `g` and `later` have views that make the history legal."""
        if g is None:
            return all(map(self.keeps, self.gets)) and self.stamps_follow_sessions()
        visible = [
            p
            for p, o in enumerate(self.h)
            if o.put and o.outcome != BEHIND and o.begun < self.h[g].ended
        ]
        for v in subsets(visible):
            if self.explains(v, g):
                self.view[g] = v
                if self.search(*later):
                    return True
        return False


def legal(h):
    views = Views(h)
    return views.search(*sorted(views.gets, key=lambda g: h[g].ended))


def last(h, client, key=None):
    """A client's last answered operation; with a key, its last such Get."""
    return max(
        (
            i
            for i, o in enumerate(h)
            if o.client == client
            and o.outcome == DONE
            and (key is None or o.key == key and not o.put)
        ),
        default=-1,
    )


def puts_of(h, key):
    return [p for p, o in enumerate(h) if o.put and o.key == key]


def every(sessions, h=()):
    """Sequential histories of two clients, servers and keys."""
    i, final = len(h), len(h) == LENGTH - 1
    for c, s, k in itertools.product(range(2 if h else 1), repeat=3):
        op = Op(
            2 * i,
            2 * i + 1,
            False,
            False,
            DONE,
            c,
            s,
            k,
            last(h, c) if sessions else -1,
            -1,
            (),
            i,
            0,
        )
        more = [
            op._replace(values=tuple(v), settled=settled)
            for v in subsets(puts_of(h, k))
            for settled in {False, final}
        ]
        more += [
            op._replace(put=True, outcome=o, context=last(h, c, k))
            for o in (DONE, UNKNOWN)
            if not final
        ]
        for o in more:
            yield from [(*h, o)] if final else every(sessions, (*h, o))


def answered(r, judge, h, get, length):
    """Draws the values of a Get that follows `h`. Tries for legal ones, unless
    the Get completes the history's `length`."""
    tries = 1 if len(h) == length - 1 else 9
    for _ in range(tries):
        get = get._replace(values=[p for p in puts_of(h, get.key) if r.random() < 0.6])
        if r.random() < 0.01:
            get.values.append(r.randrange(-1, length))
            break
        if judge(h + [get]) == "legal":
            break
    return get


def drawn(r, judge):
    """A random history, mostly legal, so that anomalies come late in it."""
    h, free, sessions, n = [], [0] * 3, r.random() < 0.7, r.randint(5, 12)
    for i in range(n):
        c, k = r.randrange(3), r.randrange(2)
        begun = max(free[c], 2 * i)
        free[c] = begun + r.choice((2, 2, 2, 7))
        put = i < n - 1 and r.random() < 0.5 and sum(o.put for o in h) < 6
        op = Op(
            16 * begun + i,
            16 * (free[c] - 1) + i,
            put,
            not put and r.random() < 0.05,
            r.choice([DONE] * 9 + [UNKNOWN] * 2 + [BEHIND]),
            c,
            r.randrange(5),
            k,
            last(h, c) if sessions else -1,
            last(h, c, k) if put and r.random() < 0.9 else -1,
            (),
            *divmod(r.randrange(i + 1) if r.random() < 0.05 else i, 3),
        )
        if not put and op.outcome == DONE:
            op = answered(r, judge, h, op, n)
        h.append(op)
    return h


def test_the_checker_agrees_with_brute_force(judge):
    r, seen = random.Random(1), collections.Counter()
    for h in itertools.chain(
        every(True), every(False), (drawn(r, judge) for _ in range(DRAWN))
    ):
        verdict = judge(h)
        seen[verdict] += 1
        assert (verdict == "legal") == legal(h), (verdict, h)
    print(seen.total(), "histories:", seen)
    assert len(seen) == 11, "each of the ten anomalies occurs"
