"""Values to and from JSON, with all their digits."""

import json
import math
from collections.abc import Callable, Mapping
from datetime import date, datetime
from decimal import Decimal
from typing import Any
from uuid import UUID

MAX_EXACT_DIGITS = 18  # of an INT or DECIMAL; the server reads a number with an exponent as a FLOAT
MAX_EXPONENT = 400  # a Decimal beyond it fits no type, and is not written out


def encode(value: object) -> str:
    if value is None or isinstance(value, (str, int)):
        return json.dumps(value)
    if isinstance(value, (float, Decimal)):
        return encode_fraction(value)
    if isinstance(value, datetime) and value.utcoffset() is None:
        raise ValueError(f"the time {value} has no zone; give it one, as datetime.now(timezone.utc) does")
    if isinstance(value, date):
        return f'"{value.isoformat()}"'
    if isinstance(value, UUID):
        return f'"{value}"'
    if isinstance(value, Mapping):
        return "{" + ",".join(f"{json.dumps(str(name))}:{encode(member)}" for name, member in value.items()) + "}"
    if isinstance(value, (list, tuple, set, frozenset)):
        return "[" + ",".join(map(encode, value)) + "]"
    raise TypeError(f"a {type(value).__name__} cannot be sent; convert it to str, int, float, Decimal, bool, date, datetime, list or dict")


def encode_fraction(value: float | Decimal) -> str:
    if not (value.is_finite() if isinstance(value, Decimal) else math.isfinite(value)):
        raise ValueError(f"{value} cannot be sent; write None for no value")
    if isinstance(value, Decimal):
        return format(value, "f" if abs(value.adjusted()) < MAX_EXPONENT else "e")
    text = repr(float(value))
    return text + "e0" if "e" not in text and sum(map(str.isdigit, text)) > MAX_EXACT_DIGITS else text


def decode_object(text: bytes) -> dict[str, Any] | None:
    """Returns None unless the text is one whole object."""
    try:
        document = json.loads(text, parse_float=Decimal)
    except ValueError:
        return None
    return document if isinstance(document, dict) else None


CONVERSIONS: dict[str, Callable[[Any], object]] = {"FLOAT": float, "DECIMAL": Decimal, "TIMESTAMP": datetime.fromisoformat, "DATE": date.fromisoformat}


def decode_cell(cell: object, column_type: str) -> object:
    convert = CONVERSIONS.get(column_type.partition("(")[0])
    try:
        return cell if convert is None or cell is None else convert(cell)
    except ValueError:  # a year that Python cannot hold stays a text
        return cell
