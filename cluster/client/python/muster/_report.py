"""What the answer to a batch says beside its rejections: totals, and notes about columns."""

from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass
from typing import Any


@dataclass(frozen=True)
class Totals:
    """The sums over the batches that the server has answered."""

    rows: int = 0  # rejected ones included
    created: int = 0
    updated: int = 0
    events: int = 0
    duplicates: int = 0  # events whose id was stored already
    objects: int = 0
    repeated: int = 0  # rows that an attempt whose answer was lost had stored
    missing: int = 0  # rows of contacts that do not exist and were not to be created
    skipped: int = 0  # rows of contacts that exist and were only to be created
    rejected: int = 0
    erased: int = 0  # rows of erased contacts, which were left out

    def plus(self, answer: Mapping[str, Any]) -> Totals:
        return Totals(**{name: count + answer.get(name, 0) for name, count in asdict(self).items()})


@dataclass(frozen=True)
class Note:
    """What the server did with the columns of a batch that the sender may not expect."""

    kind: str  # new, widened, renamed, left_out or note
    column: str  # empty for the kind note
    message: str


def notes_of(answer: Mapping[str, Any]) -> Iterator[Note]:
    for kind, verb in (("new", "is new, of the type"), ("widened", "is now")):
        for column in answer.get(kind, []):
            reason = f": {column['reason']}" if column.get("reason") else ""
            yield Note(kind, column["name"], f"the column {column['name']} {verb} {column['type']}{reason}")
    for name, to in answer.get("renamed", {}).items():
        yield Note("renamed", name, f"the column {name} went to {to}")
    for name in answer.get("left_out", []):
        yield Note("left_out", name, f"the column {name} is left out")
    for text in answer.get("notes", []):
        yield Note("note", "", text)
