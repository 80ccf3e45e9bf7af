"""Carries out the commands of the tests with the Python client. See harness.py."""

import json
import signal
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from datetime import UTC, date, datetime
from decimal import Decimal
from http.client import HTTPConnection
from typing import Any

import muster


def native(value: Any) -> Any:
    if isinstance(value, list):
        return [native(member) for member in value]
    if isinstance(value, dict):
        return {name: native(member) for name, member in value.items()}
    match str(value).split(":", 1):
        case ["object", text]:
            return text
        case ["int", digits]:
            return int(digits)
        case ["decimal", digits]:
            return Decimal(digits)
        case ["float", digits]:
            return float(digits)
        case ["time", ms]:
            return datetime.fromtimestamp(int(ms) / 1000, UTC)
    return value


def tagged(value: object) -> object:
    if isinstance(value, datetime):
        return f"time:{round(value.timestamp() * 1000)}"
    if type(value) in (int, float, Decimal):
        return f"{type(value).__name__.lower()}:{value}"
    return value.isoformat() if isinstance(value, date) else value


def described(result: muster.Result) -> dict[str, Any]:
    return asdict(result) | {"rows": [{name: tagged(cell) for name, cell in row.items()} for row in result.rows]}


class DeadlineError(Exception):
    pass


def end_call(*_: object) -> None:
    raise DeadlineError("the deadline has passed")


class Driver:
    client: muster.Client
    writer: muster.Writer
    lines: Iterator[muster.WatchLine]
    changes: Iterator[muster.ChangeLine]
    reported: list[muster.Rejection]
    notes: list[muster.Note]

    def run(self, do: str, **given: Any) -> dict[str, Any]:
        match do:
            case "client":
                self.client = muster.Client(**given)
            case "query":
                return described(self.client.query(given["statement"], native(given["params"])))
            case "queries":
                with ThreadPoolExecutor(given["count"]) as threads:
                    list(threads.map(self.client.query, [given["statement"]] * given["count"]))
            case "script":
                return {"results": [described(result) for result in self.client.script(given["script"], native(given["params"]))]}
            case "copy":
                return self.client.copy(given["statement"], given["file"].encode())
            case "quote":
                return {"quoted": muster.quote_name(given["name"])}
            case "writer":
                self.reported = []
                self.notes = []
                if given.pop("callback", False):
                    given |= {"on_rejected": self.reported.append, "on_note": self.notes.append}
                self.writer = self.client.writer(**given)
            case "add":
                for row in given["rows"]:
                    self.writer.add(native(row))
            case "flush":
                return {"totals": self.writer.flush()}
            case "close":
                return {"totals": self.writer.close(), "reported": self.reported, "notes": self.notes}
            case "watch":
                self.lines = self.client.watch(**given)
            case "watch_segments":
                self.lines = self.client.watch_segments(**given)
            case "watch_changes":
                self.changes = self.client.watch_changes(**given)
            case "next_change":
                change = next(self.changes)
                rows = [{name: tagged(v) for name, v in row.items()} for row in change.rows]
                return {name: tagged(value) for name, value in vars(change).items()} | {"rows": rows, "expired": sorted(change.expired)}
            case "next":
                line = next(self.lines)
                return {name: tagged(value) for name, value in vars(line).items()} | {"fields": {name: tagged(v) for name, v in line.fields.items()}}
        return {}


def main() -> None:
    tests, driver = HTTPConnection(sys.argv[1].removeprefix("http://")), Driver()
    reply: dict[str, Any] = {}
    signal.signal(signal.SIGALRM, end_call)
    while True:
        tests.request("POST", "/", json.dumps(reply, default=asdict))
        command = json.load(tests.getresponse())
        signal.setitimer(signal.ITIMER_REAL, command.pop("deadline", 0))
        try:
            reply = driver.run(**command)
        except muster.MusterError as error:
            reply = {"error": vars(error)}
        except (ValueError, TypeError, DeadlineError) as error:
            reply = {"error": {"code": "USAGE", "message": str(error)}}
        signal.setitimer(signal.ITIMER_REAL, 0)


if __name__ == "__main__":
    main()
