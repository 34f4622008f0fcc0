"""Checks values that were read from JSON against the annotations of a class.

The journal uses this module to refuse a damaged line as soon as it is read. For
example, DownloadWithdrawn has the field `download: int`, so this call raises TypeError:

    check_fields({"download": "two"}, DownloadWithdrawn)
"""
import functools
import math
import types
import typing
from collections.abc import Callable
from typing import Any

Check = Callable[[Any], bool]  # whether a value has a certain type


def check_fields(fields: dict[str, Any], record_class: type) -> None:
    """Checks each field against its annotation in `record_class`. Raises KeyError
    for a field that the class lacks, and TypeError for a value of another type."""
    checks = checks_of(record_class)
    for name, value in fields.items():
        if not checks[name](value):
            raise TypeError(name)


@functools.cache
def checks_of(record_class: type) -> dict[str, Check]:
    hints = typing.get_type_hints(record_class)
    return {name: check_of(hint) for name, hint in hints.items()}


def is_finite_number(value: Any) -> bool:
    return isinstance(value, (int, float)) and abs(value) < math.inf  # False for NaN


def check_of(expected: Any) -> Check:
    """Returns the check for an annotation. JSON has one type of number, and stores a
    tuple as a list."""
    if expected in (str, bool, types.NoneType):
        return lambda value: isinstance(value, expected)
    if expected in (int, float):
        return is_finite_number
    container, arguments = typing.get_origin(expected), typing.get_args(expected)
    if container in (types.UnionType, typing.Union):
        choices = [check_of(choice) for choice in arguments]
        return lambda value: any(check(value) for check in choices)
    if container is dict:
        _key_type, value_type = arguments
        fits = check_of(value_type)
        return lambda value: isinstance(value, dict) and all(map(fits, value.values()))
    is_variable_tuple = arguments[-1:] == (Ellipsis,)  # tuple[str, ...]
    if container is list or is_variable_tuple:
        fits = check_of(arguments[0])
        return lambda value: isinstance(value, (list, tuple)) and all(map(fits, value))
    return lambda value: True  # Any, or a type that its reader checks
