"""Derives from a stored dataclass whatever has to list its fields.

A field is declared once, in results.py. Its type says how it is read back from JSON,
and whether DIR/results.json has it:

    seen: Seen = Seen(0, 0)        # stored as a list, and read as a Seen
    release: Published[str] = ""   # also in results.json
"""
import dataclasses
import functools
import typing
from collections.abc import Callable
from typing import Annotated, Any, TypeVar

T = TypeVar("T")
Reader = Callable[[Any], Any]  # from a value of JSON to the declared type

PUBLISHED = "published"
Published = Annotated[T, PUBLISHED]


def values_of(record: object, declared: type) -> dict[str, Any]:
    """Returns the record's values for the fields of the dataclass `declared`."""
    names = (field.name for field in dataclasses.fields(declared))
    return {name: getattr(record, name) for name in names}


@functools.cache
def published_names(declared: type) -> list[str]:
    """Returns the names of the fields whose type is Published."""
    hints = typing.get_type_hints(declared, include_extras=True)
    return [name for name, hint in hints.items() if PUBLISHED in typing.get_args(hint)]


def published_values(record: object) -> dict[str, Any]:
    declared: type = type(record)
    return {name: getattr(record, name) for name in published_names(declared)}


def as_it_is(value: Any) -> Any:
    return value


def record_reader(declared: type) -> Reader:
    """Returns read() for a dataclass, with a shortcut: a class has 100,000 outcomes."""
    if conversions_of(declared):
        return functools.partial(read, declared)

    def read_plain(row: dict[str, Any]) -> Any:
        try:
            return declared(**row)
        except TypeError:  # it may have a field of a later release
            return read(declared, row)

    return read_plain


def reader_of(hint: Any) -> Reader:
    """Understands dataclasses and named tuples, also as the values of a list or a
    dictionary. JSON already has all other types."""
    if dataclasses.is_dataclass(hint):
        return record_reader(typing.cast(type, hint))
    if hasattr(hint, "_make"):  # a named tuple
        return typing.cast(Reader, hint._make)
    container = typing.get_origin(hint)
    if container not in (list, dict):
        return as_it_is
    read_item = reader_of(typing.get_args(hint)[-1])
    if read_item is as_it_is:
        return as_it_is
    if container is list:
        return lambda items: [read_item(item) for item in items]
    return lambda items: {key: read_item(item) for key, item in items.items()}


@functools.cache
def readers_of(declared: type) -> dict[str, Reader]:
    hints = typing.get_type_hints(declared)
    return {name: reader_of(hint) for name, hint in hints.items()}


@functools.cache
def conversions_of(declared: type) -> list[tuple[str, Reader]]:
    """Returns the readers of the fields whose types JSON does not have."""
    readers = readers_of(declared).items()
    return [(name, reader) for name, reader in readers if reader is not as_it_is]


def read_fields(declared: type, row: dict[str, Any]) -> dict[str, Any]:
    """Converts the JSON of some fields of a dataclass. A field that a later release has
    added is ignored."""
    # Unlike JSON's strings, the declared names are quick to match as keywords.
    fields = {name: row[name] for name in readers_of(declared) if name in row}
    for name, reader in conversions_of(declared):
        if name in fields:
            fields[name] = reader(fields[name])
    return fields


def read(declared: type[T], row: dict[str, Any]) -> T:
    """Builds a dataclass from its JSON. A field that is missing gets its default."""
    return declared(**read_fields(declared, row))
