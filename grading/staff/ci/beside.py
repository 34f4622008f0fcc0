"""Runs CI steps two at a time, since each alone would leave a processor idle.

One of the two runs in a copy of the tree, so that two makes never write the same
file.
"""
import concurrent.futures
import contextlib
import glob
from collections.abc import Callable, Sequence
from typing import TypeVar

from grading.staff.ci.process import stopping
from grading.support import record, workbench

TREE = "build/beside"
T = TypeVar("T")


def has_copy(stack: contextlib.ExitStack) -> bool:
    """Tries to make TREE, which stays until the stack is closed."""
    try:
        lock = record.lock(f"{TREE}.lock")
        if lock is None:  # another CI run is using it
            return False
        stack.enter_context(lock)
        stack.callback(workbench.remove, TREE)
        workbench.remove(TREE)  # left by a killed run
        workbench.copy(".", TREE, workbench.checkout() + glob.glob(".git"))
    except OSError as error:
        print(f"cannot copy the tree, so steps run sequentially: {error}")
        return False
    return True


def run(steps: Sequence[Callable[[str], T]]) -> list[T]:
    """Runs the first step here, and each other in the tree that is free first; or
    all here if no copy can be made. Each step is called with its tree."""
    first, *others = steps
    with contextlib.ExitStack() as stack:
        if not others or not has_copy(stack):
            return [step(".") for step in steps]
        pool = concurrent.futures.ThreadPoolExecutor(1)
        stack.callback(stopping.clear)
        stack.callback(pool.shutdown, cancel_futures=True)
        stack.callback(stopping.set)
        in_copy = {i: pool.submit(step, TREE) for i, step in enumerate(others, 1)}
        here = {0: first(".")}
        for i, future in in_copy.items():
            if future.cancel():  # it has not begun there
                here[i] = steps[i](".")
        there = {i: future.result() for i, future in in_copy.items() if i not in here}
    return [(here | there)[i] for i in range(len(steps))]
