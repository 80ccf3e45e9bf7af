"""The answer to a statement."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ._values import decode_column


@dataclass(frozen=True)
class Column:
    name: str
    type: str  # such as DECIMAL(2)


@dataclass(frozen=True)
class Result:
    """A whole answer. A statement without rows has only a message."""

    columns: list[Column]
    rows: list[dict[str, Any]]
    message: str
    warnings: list[str]
    secret: str = ""  # a new token, key or signing secret, which is shown only once


def result_of(answer: Mapping[str, Any]) -> Result:
    columns = [Column(column["name"], column["type"]) for column in answer.get("columns", [])]
    cells = answer.get("rows", [])
    for i, column in enumerate(columns):
        decode_column(cells, i, column.type)
    names = [column.name for column in columns]
    rows = [dict(zip(names, row, strict=True)) for row in cells]
    warnings = [warning["message"] for warning in answer.get("stats", answer).get("warnings", [])]
    return Result(columns, rows, answer.get("message", ""), warnings, answer.get("secret", ""))
