"""The errors that callers see."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ._result import Result


class MusterError(Exception):
    """An error of the server, or of the way to it. Programs decide by code and reason, which never change."""

    def __init__(self, code: str, message: str = "", hint: str = "", status: int = 0) -> None:
        super().__init__(code, message)
        self.code = code
        self.reason = ""
        self.message = message
        self.hint = hint
        self.status = status  # of HTTP; 0 without an answer
        self.line = 0  # in the statement or the script, from 1; 0 if the error has no position
        self.column = 0
        self.question: Mapping[str, Any] | None = None  # as the server writes it, if the input can be read in several ways
        self.results: list[Result] = []  # of the statements of a script that ran before

    def __str__(self) -> str:
        position = f" at line {self.line}, column {self.column}" if self.line else ""
        hint = f"; {self.hint}" if self.hint else ""
        lines = [f"{self.code}{position}: {self.message}{hint}"]
        for answer in self.question["answers"] if self.question else ():
            lines.append(f"-- {answer['meaning']}")
            if "statement" in answer:
                lines.append(f"{answer['statement']};")
            if "options" in answer:
                lines.append(f"add to the load: WITH ({answer['options']})")
        return "\n  ".join(lines)


def server_error(problem: Mapping[str, Any], status: int) -> MusterError:
    error = MusterError(problem["code"], problem.get("message", ""), problem.get("hint", ""), status)
    error.reason, error.line, error.column = problem.get("reason", ""), problem.get("line", 0), problem.get("column", 0)
    error.question = problem.get("question")
    return error


@dataclass(frozen=True)
class Rejection:
    """A row that the server refused."""

    row: str  # its JSON as it was sent; empty if the server does not say which row it was
    column: str
    reason: str


class WriteError(MusterError):
    """A writer's rows were rejected, or a batch failed."""

    def __init__(self, code: str, message: str = "", hint: str = "", status: int = 0) -> None:
        super().__init__(code, message, hint, status)
        self.rejected: list[Rejection] = []  # since the last error
        self.unconfirmed: list[str] = []  # the JSON of the rows that the writer still holds; its first batch may be stored
