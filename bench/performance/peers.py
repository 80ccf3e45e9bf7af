"""Runs DuckDB or ClickHouse for bench/performance: python3 peers.py PEER FILES THREADS.

Each line of JSON that comes in is answered by one that goes out; python.go describes their fields.
The first loads the tables. Times are the processor time of this process.
"""

import datetime
import decimal
import json
import os
import shutil
import sys
import time
from pathlib import Path


def plain(value: object) -> object:
    """Returns a value as JSON has it, instants as "2006-01-02 15:04:05.000"."""
    if isinstance(value, decimal.Decimal):
        return float(value)
    if isinstance(value, datetime.datetime):
        return value.isoformat(" ", "milliseconds")
    if isinstance(value, datetime.date):
        return value.strftime("%Y-%m-%d 00:00:00.000")
    if isinstance(value, list | tuple):
        return [plain(v) for v in value]
    return value


class ClickHouse:
    """ClickHouse's engine in this process. Its tables lie beside the files, and serve again while the statements that load are the same."""

    def __init__(self, statements: list[str], files: str, threads: int) -> None:
        import chdb
        from chdb import session

        self.version = "ClickHouse " + chdb.engine_version
        folder = files + "-clickhouse"
        made = json.dumps([self.version, statements])
        note = Path(folder, "loaded.json")
        loaded = note.exists() and note.read_text() == made
        if not loaded:
            shutil.rmtree(folder, ignore_errors=True)
        self.session = session.Session(folder)
        for statement in ["CREATE DATABASE IF NOT EXISTS bench", "USE bench", "SET session_timezone = 'UTC', max_query_size = 10000000"]:
            self.session.query(statement)
        if not loaded:
            for statement in statements:
                self.session.query(statement)
            note.write_text(made)
        self.session.query(f"SET max_threads = {threads}, use_query_condition_cache = 0")
        # Muster compresses these formats in the same way.
        self.session.query("SET output_format_arrow_compression_method = 'none', output_format_parquet_compression_method = 'snappy'")

    def ask(self, ask: dict[str, str]) -> tuple[object, float]:
        formats = {"": "JSONCompactEachRow", "arrow": "ArrowStream", "csv": "CSVWithNames", "ndjson": "JSONEachRow", "parquet": "Parquet"}
        begin = time.process_time()
        got = self.session.query(ask["sql"], formats[ask["export"]])
        seconds = time.process_time() - begin
        if ask["file"]:
            Path(ask["file"]).write_bytes(got.bytes())
        if ask["export"]:
            got = self.session.query(f"SELECT count(*) FROM ({ask['sql']})", formats[""])
        return [json.loads(line) for line in str(got).splitlines() if line], seconds


class DuckDB:
    """DuckDB in this process, with its tables in memory."""

    def __init__(self, statements: list[str], files: str, threads: int) -> None:
        import duckdb

        self.version = "DuckDB " + duckdb.__version__
        self.db = duckdb.connect(config={"autoinstall_known_extensions": False, "temp_directory": files + "-duckdb"})
        for statement in ["SET TimeZone = 'UTC'", "SET enable_progress_bar = false", *statements, f"SET threads = {threads}"]:
            self.db.execute(statement)

    def ask(self, ask: dict[str, str]) -> tuple[object, float]:
        from pyarrow import ipc

        if ask["arrow"]:
            self.db.register("arrow_file", ipc.open_stream(ask["arrow"]).read_all())
        begin = time.process_time()
        if ask["export"] == "arrow":
            table = self.db.sql(ask["sql"]).to_arrow_table()
            if ask["file"]:
                with ipc.new_stream(ask["file"], table.schema) as stream:
                    stream.write_table(table)
            return [[table.num_rows]], time.process_time() - begin
        sql = ask["sql"]
        if ask["export"]:
            options = {"csv": "csv", "ndjson": "json", "parquet": "parquet, COMPRESSION snappy"}[ask["export"]]
            file = (ask["file"] or os.devnull).replace("'", "''")
            sql = f"COPY ({sql}) TO '{file}' (FORMAT {options}, USE_TMP_FILE false)"
        rows = self.db.execute(sql).fetchall()
        return rows, time.process_time() - begin


def main() -> None:
    out = os.fdopen(os.dup(1), "w", buffering=1)
    os.dup2(2, 1)  # what a library prints does not get between the answers
    which, files, threads = sys.argv[1:]
    try:
        database = ClickHouse if which == "clickhouse" else DuckDB
        peer = database(json.loads(sys.stdin.readline())["load"], files, int(threads))
        print(json.dumps({"version": peer.version}), file=out)
        for line in sys.stdin:
            rows, seconds = peer.ask(json.loads(line))
            print(json.dumps({"rows": plain(rows), "seconds": seconds}), file=out)
    except Exception as failed:  # the other side stops the run and says why
        print(json.dumps({"error": str(failed)}), file=out)


main()
