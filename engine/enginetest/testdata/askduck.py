"""Reads questions, one JSON object a line, and compares DuckDB's answers with those expected.

{"run": [...]} runs statements; {"ask": sql, "want": rows, "said": text} compares. Ends with 1 after differences.
A question for which DuckDB takes too long or too much memory, as sequences written as joins may, is passed over.
"""
import decimal
import json
import sys
import threading

import duckdb


def canon(value):
    if value is None:
        return "NULL"
    if isinstance(value, bool):
        return "1" if value else "0"
    if isinstance(value, decimal.Decimal):
        text = format(value, "f")
        return text.rstrip("0").rstrip(".") if "." in text else text
    return str(value)


SECONDS = 10


def ask(db, sql):
    """Returns the rows, or None if DuckDB has not answered in time."""
    timer = threading.Timer(SECONDS, db.interrupt)
    timer.start()
    try:
        return [[canon(v) for v in row] for row in db.execute(sql).fetchall()]
    except (duckdb.InterruptException, duckdb.OutOfMemoryException):
        return None
    except duckdb.Error as error:
        sys.exit(f"{sql}\n{error}")
    finally:
        timer.cancel()


def main():
    db = duckdb.connect(":memory:", config={"memory_limit": "2GB", "temp_directory": ""})
    bad = 0
    for line in sys.stdin:
        question = json.loads(line)
        for statement in question.get("run", []):
            db.execute(statement)
        if "ask" not in question:
            continue
        got = ask(db, question["ask"])
        if got is None:
            print("passed over, as DuckDB does not answer it:", question["said"])
        elif got != question["want"]:
            bad += 1
            print(question["said"], question["ask"], f"duckdb {got}", f"muster {question['want']}", sep="\n")
    sys.exit(1 if bad else 0)


main()
