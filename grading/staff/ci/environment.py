"""Opens the cache, and sets the environment variables of all steps."""
import os
import subprocess

from grading.support import record, suites


def set_environment(place: str, again: bool) -> None:
    """Sets the steps' environment, without variables that select tests."""
    path = os.environ.get("PATH", os.defpath)
    settings = {
        "COURSE_CI": "1",  # a warning is an error
        "CI_CACHE": "" if again else place,
        # The checkout may belong to another user.
        "GIT_CONFIG_COUNT": "1",
        "GIT_CONFIG_KEY_0": "safe.directory",
        "GIT_CONFIG_VALUE_0": "*",
        "PATH": f"/usr/lib/ccache:{path}",
        "CCACHE_PATH": path,
        "CCACHE_NOHASHDIR": "1",  # share objects between directories
        "CCACHE_SLOPPINESS": "locale",  # which changes only the language of warnings
        # Depend mode avoids preprocessing a miss twice, but ignores system
        # headers. So their packages' versions go into the key.
        "CCACHE_DEPEND": "1",
        "CCACHE_NAMESPACE": subprocess.getoutput(
            "dpkg-query -W '*-dev*' valgrind check | cksum"
        ).split()[0],
        "CCACHE_DIR": os.path.abspath(f"{place or 'build'}/ccache"),
    }
    left = suites.environment(**settings)
    for name in "ONLY", "HOURS", "SHARD", "BRIEF", "RECORD", "BASE":
        left.pop(name, None)
    # make exports its defaults. Without them, all tables share the record of passes.
    for name in "ASAN_OPTIONS", "UBSAN_OPTIONS":
        left.pop(name, None)
    os.environ.clear()
    os.environ.update(left)


def open_cache() -> tuple[record.Passed, str]:
    """The record of passes, and its directory: "" if it cannot be used."""
    base = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    place = os.environ.get("CI_CACHE", os.path.join(base, "course-ci"))
    try:
        return record.Passed(place), place
    except OSError as error:
        print(f"cannot cache passing steps: {error} (see CI_CACHE)")
        return record.Passed(""), ""
