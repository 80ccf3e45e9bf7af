"""Scripts, which the server splits and the client runs statement by statement."""

from collections.abc import Mapping
from typing import Any

from ._errors import MusterError
from ._query import run_statement, statement_request
from ._result import Result, result_of
from ._transport import Request, Transport


def run_script(transport: Transport, base: str, script: str, params: Mapping[str, object], timeout: float) -> list[Result]:
    statements = transport.call(Request("/v1/split", timeout, script.encode(), "text/plain", is_statement=True))["statements"]
    missing = sorted({name for statement in statements for name in statement["parameters"]} - params.keys())
    if missing:
        raise MusterError("INVALID", f"the script has no value for ${', $'.join(missing)}; nothing was run", "give each in params")
    results: list[Result] = []
    for statement in statements:
        if "use" in statement:
            base = statement["use"]
            results.append(Result([], [], "", []))
            continue
        own = {name: params[name] for name in statement["parameters"]}
        try:
            results.append(result_of(run_statement(transport, statement_request(base, statement["text"], own, timeout))))
        except MusterError as error:
            error.results = results
            place_in_script(error, statement)
            raise
    return results


def place_in_script(error: MusterError, statement: Mapping[str, Any]) -> None:
    """An error without a position gets that of its statement."""
    if error.line <= 1:
        error.column = max(error.column, 1) + statement["column"] - 1
    error.line = max(error.line, 1) + statement["line"] - 1
