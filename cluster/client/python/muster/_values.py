"""Values to and from JSON, with all their digits."""

import json
import math
from collections.abc import Callable, Iterable, Mapping
from datetime import date, datetime
from decimal import Decimal
from functools import lru_cache
from json.encoder import encode_basestring_ascii as encode_text
from numbers import Integral
from types import NoneType
from typing import Any
from uuid import UUID

MAX_EXACT_DIGITS = 18  # of an INT or DECIMAL; the server reads a number with an exponent as a FLOAT
MAX_EXPONENT = 400  # a Decimal beyond it fits no type, and is not written out


def encode(value: object) -> str:
    return ENCODERS[type(value)](value)


def encode_object(value: Mapping[Any, object]) -> str:
    return template_of(*value) % tuple([ENCODERS[type(member)](member) for member in value.values()])


@lru_cache(maxsize=256, typed=True)
def template_of(*names: object) -> str:
    """Returns an object with a %s for each value. The rows of a program have few sets of columns."""
    return "{" + ",".join([encode_text(str(name)).replace("%", "%%") + ":%s" for name in names]) + "}"


def encode_array(values: Iterable[object]) -> str:
    return "[" + ",".join(map(encode, values)) + "]"


def encode_time(value: datetime) -> str:
    if value != value:  # the NaT of pandas
        raise not_finite(value)
    if value.utcoffset() is None:
        raise ValueError(f"the time {value} has no zone; give it one, as datetime.now(timezone.utc) does")
    return f'"{value.isoformat()}"'


def encode_float(value: float) -> str:
    if not math.isfinite(value):
        raise not_finite(value)
    text = float.__repr__(value)
    is_inexact = len(text) > MAX_EXACT_DIGITS and "e" not in text and sum(map(str.isdigit, text)) > MAX_EXACT_DIGITS
    return text + "e0" if is_inexact else text


def encode_decimal(value: Decimal) -> str:
    if not value.is_finite():
        raise not_finite(value)
    return format(value, "f" if abs(value.adjusted()) < MAX_EXPONENT else "e")


def not_finite(value: float | Decimal | datetime) -> ValueError:
    return ValueError(f"{value} cannot be sent; write None for no value")


class Encoders(dict[type, Callable[[Any], str]]):
    """The function for each type. A subclass, such as an Enum of texts, takes that of the first type which it belongs to."""

    def __missing__(self, subclass: type) -> Callable[[Any], str]:
        for known, encoder in self.items():
            if issubclass(subclass, known):
                return encoder
        raise TypeError(f"a {subclass.__name__} cannot be sent; convert it to str, int, float, Decimal, bool, date, datetime, list or dict")


ENCODERS = Encoders(
    {
        str: encode_text,
        bool: lambda value: "true" if value else "false",
        int: int.__repr__,
        Integral: lambda value: str(int(value)),  # of NumPy
        float: encode_float,
        NoneType: lambda _: "null",
        Decimal: encode_decimal,
        datetime: encode_time,
        date: lambda value: f'"{value.isoformat()}"',
        UUID: lambda value: f'"{value}"',
        dict: encode_object,
        Mapping: encode_object,
        list: encode_array,
        tuple: encode_array,
        set: encode_array,
        frozenset: encode_array,
    }
)


def decode_object(text: bytes) -> dict[str, Any] | None:
    """Returns None unless the text is one whole object."""
    try:
        document = json.loads(text, parse_float=Decimal)
    except ValueError:
        return None
    return document if isinstance(document, dict) else None


CONVERSIONS: dict[str, Callable[[Any], object]] = {"FLOAT": float, "DECIMAL": Decimal, "TIMESTAMP": datetime.fromisoformat, "DATE": date.fromisoformat}


def decode_column(rows: list[list[Any]], column: int, column_type: str) -> None:
    """Replaces the cells of a column by Python's values."""
    convert = CONVERSIONS.get(column_type.partition("(")[0])
    if convert is None:
        return
    for row in rows:
        try:
            if row[column] is not None:
                row[column] = convert(row[column])
        except ValueError:  # a year that Python cannot hold stays a text
            continue
