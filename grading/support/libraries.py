"""Imports a library that apt has installed, whichever Python is running.

The first python3 in PATH may be pyenv's or conda's, which does not look among
Debian's packages. A library in pure Python works with it anyway.
"""
import sys
from importlib import import_module, machinery, util
from types import ModuleType

from grading.support.errors import Fatal

DEBIAN = "/usr/lib/python3/dist-packages"


def is_installed(name: str) -> bool:
    return bool(util.find_spec(name) or machinery.PathFinder.find_spec(name, [DEBIAN]))


def load(name: str, purpose: str) -> ModuleType:
    if not util.find_spec(name):
        spec = machinery.PathFinder.find_spec(name, [DEBIAN])
        if spec is None or spec.loader is None:
            raise Fatal(
                f"{purpose} needs a library: install the package python3-{name}"
            )
        sys.modules[name] = util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules[name])
    return import_module(name)
