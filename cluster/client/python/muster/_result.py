"""The answer to a statement."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ._values import decode_cell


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
    rows = [{column.name: decode_cell(cell, column.type) for column, cell in zip(columns, row, strict=True)} for row in answer.get("rows", [])]
    warnings = [warning["message"] for warning in answer.get("stats", answer).get("warnings", [])]
    return Result(columns, rows, answer.get("message", ""), warnings, answer.get("secret", ""))
