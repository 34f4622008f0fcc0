"""Runs a command in a new user namespace, where every id means what it did.

    python3 -I user_namespace.py COMMAND...

Root in a container often may change its user, but not create mounts or
networks. In a user namespace of its own it may do both. Unlike in the
namespace that `bwrap --unshare-user` creates, it can also still become another
user, as the sandbox requires.

This file runs as a script, so it imports only the standard library.
"""
import ctypes
import os
import signal
import sys

CLONE_NEWUSER = 0x10000000
MAPS = ("uid_map", "gid_map")


def command() -> list[str]:
    """Returns the command prefix. The working directory will be a submission's:
    -I keeps Python from importing modules there."""
    return [sys.executable, "-I", "-S", os.path.abspath(__file__)]


def existing_ids(name: str) -> list[range]:
    """Returns the ids that exist in our namespace. name: one of MAPS."""
    try:
        with open(f"/proc/self/{name}", "rb") as file:
            rows = [map(int, line.split()) for line in file]
    except FileNotFoundError:  # a kernel without user namespaces
        return [range(2**32 - 1)]
    return [range(first, first + count) for first, _, count in rows]


def write_maps(pid: int, ids: dict[str, list[range]]) -> None:
    for name, spans in ids.items():
        text = "".join(f"{span.start} {span.start} {len(span)}\n" for span in spans)
        with open(f"/proc/{pid}/{name}", "wb", buffering=0) as file:
            file.write(text.encode())


def enter(ids: dict[str, list[range]]) -> None:
    """Moves this process to a new user namespace. ids: those that it gets, for
    each of MAPS. Only a process outside may map them, so a child stays there."""
    pid, (wait, proceed) = os.getpid(), os.pipe()
    child = os.fork()
    if child == 0:
        os.close(proceed)
        try:
            if os.read(wait, 1):
                write_maps(pid, ids)
        except OSError as error:
            os._exit(error.errno or 1)
        os._exit(0)
    failure = 0
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWUSER) == 0:
        os.write(proceed, b".")
    else:
        failure = ctypes.get_errno()
    os.close(proceed)
    os.close(wait)
    status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    if failure or status:
        raise OSError(failure or status, os.strerror(failure or status))


def main(words: list[str]) -> None:
    try:
        enter({name: existing_ids(name) for name in MAPS})
    except OSError as error:
        sys.exit(f"cannot create a user namespace: {error.strerror}")
    for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores them
        signal.signal(number, signal.SIG_DFL)
    os.execvp(words[0], words)


if __name__ == "__main__":
    main(sys.argv[1:])
