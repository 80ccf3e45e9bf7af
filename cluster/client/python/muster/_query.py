"""A statement as a request."""

import re
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import urlencode

from ._errors import MusterError
from ._transport import Request, Transport
from ._values import encode

# Blanks, parentheses and comments, which do not nest.
BEFORE_FIRST_WORD = r"(?:[\s(]|--[^\n]*\n|/\*[^*]*\*+(?:[^*/][^*]*\*+)*/)*"
# The first word of a statement says whether it only reads. Any other statement is sent again only if it is known to have changed nothing.
READS = re.compile(BEFORE_FIRST_WORD + r"(COUNT|SELECT|OVERLAP|FUNNEL|AFFINITY|SHOW|DESCRIBE|EXPLAIN|REPORT)\b", re.IGNORECASE)
TAKES_KEY = re.compile(r"\s*(TRACK|(UPSERT|DELETE|MERGE)\s+(CONTACT|OBJECT))\b", re.IGNORECASE)
KEY_REFUSED = "this statement cannot have an idempotency key"

WITH = re.compile(BEFORE_FIRST_WORD + r"WITH\b", re.IGNORECASE)
# A comment, or in the group a text, a quoted name, a word or another character.
TOKEN = re.compile(r"""--[^\n]*|/\*.*?(?:\*/|\Z)|('[^']*'|"[^"]*"|\w+|\S)""", re.DOTALL)

Params = Mapping[str, object] | Sequence[object]


def quote_name(name: str) -> str:
    """Returns a name as a statement writes it, whatever characters it has. Names cannot be parameters."""
    return '"' + name.replace('"', '""') + '"'


def only_reads(statement: str) -> bool:
    if first := WITH.match(statement):
        return ends_in_query(statement[first.end() :])
    return READS.match(statement) is not None


def ends_in_query(after_with: str) -> bool:
    """Says whether a query follows the definitions of a WITH, and none of them writes."""
    depth, before = 0, ""
    for match in TOKEN.finditer(after_with):
        if not match[1]:
            continue
        token = match[1].upper()
        if before in ("(", ")") and token in ("INSERT", "UPDATE", "DELETE"):
            return False
        if depth == 0 and before == ")" and token not in (",", "AS"):  # AS follows the names of columns
            return token in ("SELECT", "COUNT", "(")
        depth += {"(": 1, ")": -1}.get(token, 0)
        before = token
    return False


def run_statement(transport: Transport, request: Request) -> dict[str, Any]:
    """The first words only suggest that a statement takes a key. The server knows, and refuses one before it changes anything."""
    try:
        return transport.call(request)
    except MusterError as error:
        if not request.key or not error.message.startswith(KEY_REFUSED):
            raise
    return transport.call(replace(request, key="", repeatable=False))


def statement_request(base: str, statement: str, params: Params | None, timeout: float, answer_format: str = "json") -> Request:
    reads = only_reads(statement)
    key = secrets.token_hex(16) if TAKES_KEY.match(statement) else ""
    path = "/v1/query?" + urlencode({"base": base, "format": answer_format})
    body = encode({"statement": statement, "params": params}).encode()
    return Request(path, timeout, body, "application/json", writes=not reads, repeatable=reads or key != "", key=key, is_statement=True, spreads=reads)
