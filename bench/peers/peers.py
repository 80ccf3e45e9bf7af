"""Answers the questions of bench/peers with what has a Python package: python3 peers.py PEER FILES THREADS.

It says in a line of JSON what it is, or why it cannot be asked. Then each line that comes in is answered by one that goes
out: {"sql", "question", "constants", "export"} by {"rows", "seconds"}, or by {"unknown": true}; {"load"} by {}.
Times are the processor time of this process.
"""

import datetime
import decimal
import json
import os
import shutil
import sys
import time


def plain(value):
    """Returns a value as JSON has it, instants as "2006-01-02 15:04:05.000"."""
    if isinstance(value, decimal.Decimal):
        return float(value)
    if isinstance(value, datetime.datetime):
        return value.strftime("%Y-%m-%d %H:%M:%S.") + "%03d" % (value.microsecond // 1000)
    if isinstance(value, datetime.date):
        return value.strftime("%Y-%m-%d 00:00:00.000")
    if isinstance(value, (list, tuple)):
        return [plain(v) for v in value]
    return value


class ClickHouse:
    """ClickHouse's engine in this process. Its tables lie beside the files, and serve again while the statements that load are the same."""

    def __init__(self, files, threads):
        import chdb
        from chdb import session

        self.open, self.folder, self.threads = session.Session, files + "-clickhouse", threads
        self.version = "ClickHouse " + chdb.engine_version

    def load(self, statements):
        made, note = json.dumps([self.version, statements]), os.path.join(self.folder, "loaded.json")
        loaded = os.path.exists(note) and open(note).read() == made
        if not loaded:
            shutil.rmtree(self.folder, ignore_errors=True)
        self.session = self.open(self.folder)
        for statement in ["CREATE DATABASE IF NOT EXISTS bench", "USE bench", "SET session_timezone = 'UTC', max_query_size = 10000000"]:
            self.session.query(statement)
        if not loaded:
            for statement in statements:
                self.session.query(statement)
            with open(note, "w") as out:
                out.write(made)
        self.session.query(f"SET max_threads = {self.threads}, use_query_condition_cache = 0")

    def ask(self, ask):
        form = {"arrow": "ArrowStream", "csv": "CSV"}.get(ask["export"], "JSONCompactEachRow")
        begin = time.process_time()
        got = self.session.query(ask["sql"], form)
        seconds = time.process_time() - begin
        if ask["export"]:
            got = self.session.query(f"SELECT count(*) FROM ({ask['sql']})", "JSONCompactEachRow")
        return [json.loads(line) for line in str(got).splitlines() if line], seconds


class DuckDB:
    """The same DuckDB as in Go, through the driver for Python."""

    def __init__(self, files, threads):
        import duckdb

        self.db = duckdb.connect(":memory:")
        self.threads = threads
        self.db.execute("SET TimeZone = 'UTC'")
        self.version = "DuckDB " + duckdb.__version__ + " for Python"

    def load(self, statements):
        for statement in statements + [f"SET threads = {self.threads}"]:
            self.db.execute(statement)

    def ask(self, ask):
        begin = time.process_time()
        if ask["export"] == "csv":
            rows = self.db.execute(f"COPY ({ask['sql']}) TO '/dev/null' (FORMAT csv)").fetchall()
        elif ask["export"]:
            rows = [[self.db.sql(ask["sql"]).to_arrow_table().num_rows]]
        else:
            rows = self.db.execute(ask["sql"]).fetchall()
        return rows, time.process_time() - begin


class Polars:
    """Polars has questions in its own words: it reads no SQL here."""

    def __init__(self, files, threads):
        os.environ["POLARS_MAX_THREADS"] = str(threads)
        import polars

        global pl
        pl = polars
        self.version = "Polars " + pl.__version__
        read = lambda name: pl.read_parquet(os.path.join(files, name + ".parquet"))
        names = [pl.col(c).cast(pl.Categorical) for c in ("country", "city", "plan", "gender")]
        self.contacts = read("contacts").with_columns(pl.col("id").cast(pl.Int64), pl.col("age").cast(pl.UInt8), *names).lazy()
        self.tags = self.contacts.select(contact="id", tag="tags").explode("tag").drop_nulls().with_columns(pl.col("tag").cast(pl.Categorical)).collect().lazy()
        for event in ("open", "add_to_cart", "purchase"):
            table = read(event).with_columns(pl.col("contact").cast(pl.Int64)).sort("time")
            setattr(self, event, table.with_columns(pl.col("time").set_sorted()).lazy())

    def ask(self, ask):
        constants = ask["constants"]
        constants["now"] = datetime.datetime.fromisoformat(constants["Clock"].replace("Z", "+00:00"))
        question = getattr(self, ask["question"].replace(" ", "_"), None)
        if question is None or ask["question"].startswith("Q12") and not ask["export"]:  # it only counts their rows
            return None, 0
        begin = time.process_time()
        rows = question(constants)
        return rows, time.process_time() - begin

    def within(self, event, c, **window):
        return getattr(self, event).filter(rolls("time", c, **window))

    def q2(self, c):
        return pl.col("country").is_in(c["Five"]) & pl.col("age").is_between(c["Age"], c["Age"] + 15) & pl.col("email_opt_in")

    def q8(self, c):
        few = self.contacts.filter(pl.col("country").is_in(c["Three"]))
        opened = few.join(self.within("open", c, days=30), left_on="id", right_on="contact", how="semi")
        return opened.join(self.within("purchase", c, days=90), left_on="id", right_on="contact", how="anti")

    def Q1(self, c):
        return count(self.contacts.filter(pl.col("country") == c["Country"]))

    def Q2(self, c):
        return count(self.contacts.filter(self.q2(c)))

    def Q3(self, c):
        return count(self.contacts.filter((pl.col("ltv") > c["LTV"]) & (pl.col("orders") >= 3)))

    def Q4(self, c):
        return count(self.tags.filter(pl.col("tag").is_in(c["Tags"])).select("contact").unique())

    def Q5(self, c):
        return count(self.within("purchase", c, days=30).select("contact").unique())

    def Q6(self, c):
        return count(self.within("purchase", c, days=90).group_by("contact").len().filter(pl.col("len") >= 2))

    def Q7(self, c):
        return count(self.within("purchase", c, days=90).group_by("contact").agg(pl.col("amount").sum()).filter(pl.col("amount") > c["Spend"]))

    def Q8(self, c):
        return count(self.q8(c))

    def Q9(self, c):
        carts, bought = (self.within(e, c, hours=2).group_by("contact").agg(pl.col("time").max()) for e in ("add_to_cart", "purchase"))
        both = carts.join(bought, on="contact", how="left")
        return count(both.filter(pl.col("time_right").is_null() | (pl.col("time_right") < pl.col("time"))))

    def Q10(self, c):
        return self.q8(c).group_by("country").len().collect().rows()

    def Q12(self, c):
        return [[self.contacts.filter(self.q2(c)).select("id", "country", "age", "ltv").collect().height]]

    def Q12_csv(self, c):
        rows = self.contacts.filter(self.q2(c)).select("id", "country", "age", "ltv").collect()
        rows.write_csv(os.devnull)
        return [[rows.height]]

    def Q14(self, c):
        return self.contacts.filter(pl.col("id") == int(c["Contact"])).collect().rows()

    def Q18(self, c):
        return count(self.contacts.filter(pl.col("city").cast(pl.String).str.contains(c["Digits"], literal=True)))

    def Q18_plain(self, c):
        return count(self.contacts.filter(pl.col("email").str.ends_with(c["Domain"])))


def rolls(column, c, **window):
    return (pl.col(column) > c["now"] - datetime.timedelta(**window)) & (pl.col(column) <= c["now"])


def count(frame):
    return frame.select(pl.len()).collect().rows()


def main():
    peers = {"clickhouse": ClickHouse, "duckdb-python": DuckDB, "polars": Polars}
    out = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)  # what a library prints does not get between the answers
    say = lambda line: print(json.dumps(line), file=out, flush=True)
    try:
        peer = peers[sys.argv[1]](sys.argv[2], int(sys.argv[3]))
    except ImportError as absent:
        return say({"absent": str(absent)})
    say({"version": peer.version})
    for line in sys.stdin:
        try:
            ask = json.loads(line)
            if "load" in ask:
                peer.load(ask["load"])
                say({})
                continue
            rows, seconds = peer.ask(ask)
            say({"unknown": True} if rows is None else {"rows": plain(rows), "seconds": seconds})
        except Exception as failed:  # the other side stops the run and says why
            say({"error": str(failed)})


main()
