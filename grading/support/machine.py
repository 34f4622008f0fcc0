"""Asks the kernel what has happened on this machine."""


def oom_kills() -> int:
    """Counts the processes that were killed for lack of memory, also within a
    control group; 0 if the kernel does not say (before Linux 4.13)."""
    try:
        with open("/proc/vmstat", encoding="ascii") as file:
            counters = dict(line.split() for line in file)
    except OSError:
        return 0
    return int(counters.get("oom_kill", 0))
