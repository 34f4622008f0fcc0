"""Runs CI steps beside one that keeps only one processor busy.

They run one after the other, in a copy of the tree, so that two calls of make
never write the same file. Unlike work ahead, their results count.
"""
import concurrent.futures
import contextlib
import glob
import threading
from collections.abc import Callable, Sequence
from typing import TypeVar

from grading.support import record, workbench

TREE = "build/beside"
T = TypeVar("T")
stopping = threading.Event()  # a step that sees this must end at once


def has_copy(stack: contextlib.ExitStack) -> bool:
    """Tries to make TREE, which stays until the stack is closed."""
    try:
        lock = record.lock(f"{TREE}.lock")
        if lock is None:  # another call uses it
            return False
        stack.enter_context(lock)
        stack.callback(workbench.remove, TREE)
        workbench.remove(TREE)  # of a killed call
        workbench.copy(".", TREE, workbench.checkout() + glob.glob(".git"))
    except OSError as error:
        print(f"steps run one after the other: {error}")
        return False
    return True


def run(steps: Sequence[Callable[[str], T]]) -> list[T]:
    """Runs the first step in this tree, and the others meanwhile, or after it
    if there is no copy. Each is called with its tree."""
    first, *others = steps
    with contextlib.ExitStack() as stack:
        if others and has_copy(stack):
            pool = concurrent.futures.ThreadPoolExecutor(1)
            stack.callback(stopping.clear)
            stack.callback(pool.shutdown, cancel_futures=True)
            stack.callback(stopping.set)
            results = pool.map(lambda step: step(TREE), others)
            return [first("."), *results]
    return [step(".") for step in steps]
