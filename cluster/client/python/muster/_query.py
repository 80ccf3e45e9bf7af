"""A statement as a request."""

import re
import secrets
from collections.abc import Mapping, Sequence
from urllib.parse import urlencode

from ._transport import Request
from ._values import encode

# Blanks, parentheses and comments, which do not nest.
BEFORE_FIRST_WORD = r"(?:[\s(]|--[^\n]*\n|/\*[^*]*\*+(?:[^*/][^*]*\*+)*/)*"
# The first word of a statement says whether it only reads. Any other statement is sent again only if it is known to have changed nothing.
READS = re.compile(BEFORE_FIRST_WORD + r"(COUNT|SELECT|WITH|OVERLAP|FUNNEL|AFFINITY|SHOW|DESCRIBE|EXPLAIN|REPORT)\b", re.IGNORECASE)
TAKES_KEY = re.compile(r"\s*(TRACK|(UPSERT|DELETE|MERGE)\s+(CONTACT|OBJECT))\b", re.IGNORECASE)

Params = Mapping[str, object] | Sequence[object]


def quote_name(name: str) -> str:
    """Returns a name as a statement writes it, whatever characters it has. Names cannot be parameters."""
    return '"' + name.replace('"', '""') + '"'


def statement_request(base: str, statement: str, params: Params | None, timeout: float) -> Request:
    reads = READS.match(statement) is not None
    key = secrets.token_hex(16) if TAKES_KEY.match(statement) else ""
    path = "/v1/query?" + urlencode({"base": base, "format": "json"})
    body = encode({"statement": statement, "params": params}).encode()
    return Request(path, timeout, body, "application/json", writes=not reads, repeatable=reads or key != "", key=key, is_statement=True, spreads=reads)
