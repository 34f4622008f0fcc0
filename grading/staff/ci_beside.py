"""Runs CI steps in parallel with a step that uses only one processor.

They run one after the other, in a copy of the tree, so that two makes never
write the same file.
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
stopping = threading.Event()  # tells running steps to stop at once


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
    """Runs the first step here and the others in the copy, in parallel; or one
    by one if no copy can be made. Each step is called with its tree."""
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
