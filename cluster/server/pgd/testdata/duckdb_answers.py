"""Answers statements with DuckDB, for peers_test.go.

Each line of the input is a JSON object with "sql", and "setup" if later statements depend on it. Each line of the output has "error", or
"types" and "rows". A value is its text, and that of an interval its milliseconds.
"""
import json
import sys

import duckdb


def connect(setup):
    db = duckdb.connect(":memory:", config={"threads": 1, "memory_limit": "1GB", "temp_directory": "", "autoinstall_known_extensions": False})
    for sql in setup:
        db.execute(sql)
    return db


def answer(db, sql):
    rows = db.sql(sql)
    if rows is None:
        return {}
    types = [str(t) for t in rows.types]
    texts = [f"(epoch(#{i}) * 1000)::VARCHAR" if t == "INTERVAL" else f"#{i}::VARCHAR" for i, t in enumerate(types, 1)]
    return {"types": types, "rows": rows.project(", ".join(texts)).fetchall()}


def main():
    setup = []
    db = connect(setup)
    for line in sys.stdin:
        question = json.loads(line)
        try:
            out = answer(db, question["sql"])
            if question["setup"]:
                setup.append(question["sql"])
        except duckdb.Error as error:
            out = {"error": str(error)}
            if isinstance(error, (duckdb.InternalException, duckdb.FatalException)):  # the database refuses all further statements
                db = connect(setup)
        print(json.dumps(out), flush=True)


main()
