"""Checks values that were read from JSON against the annotations of a class.

The journal uses this module to refuse a damaged line as soon as it is read. For
example, DownloadWithdrawn has the field `download: int`, so this call raises TypeError:

    check_fields({"download": "two"}, DownloadWithdrawn)
"""
import functools
import math
import types
import typing
from collections.abc import Iterable
from typing import Any

annotations_of = functools.cache(typing.get_type_hints)


def check_fields(fields: dict[str, Any], record_class: type) -> None:
    """Checks each field against its annotation in `record_class`. Raises KeyError
    for a field that the class lacks, and TypeError for a value of another type."""
    for name, value in fields.items():
        if not has_type(value, annotations_of(record_class)[name]):
            raise TypeError(name)


def has_type(value: Any, expected: Any) -> bool:
    """Returns whether a value fits an annotation. JSON has one type of number, and
    stores a tuple as a list."""
    if expected in (str, bool, types.NoneType):
        return isinstance(value, expected)
    if expected in (int, float):
        is_number = isinstance(value, (int, float))
        return is_number and abs(value) < math.inf  # also False for NaN
    container, arguments = typing.get_origin(expected), typing.get_args(expected)
    if container in (types.UnionType, typing.Union):
        return any(has_type(value, choice) for choice in arguments)
    if container is dict:
        _key_type, value_type = arguments
        return isinstance(value, dict) and all_have_type(value.values(), value_type)
    is_variable_tuple = arguments[-1:] == (Ellipsis,)  # tuple[str, ...]
    if container is list or is_variable_tuple:
        item_type = arguments[0]
        return isinstance(value, (list, tuple)) and all_have_type(value, item_type)
    return True  # Any, or a type that its reader checks


def all_have_type(values: Iterable[Any], expected: Any) -> bool:
    """Returns whether each of the values fits the annotation."""
    return all(has_type(value, expected) for value in values)
