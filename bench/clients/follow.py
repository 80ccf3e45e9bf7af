"""Follows docs/how-to/follow-a-database.md for ten nights, and compares the cost of many rows with that of the same CSV.

The argument is the number of these rows.
"""

import json
import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread
from typing import ClassVar

from harness import MUSTER, ROOT, Server, serve
from postgres import Settings, environment, postgresql, psql

NIGHTS, BROKEN_NIGHT = 10, 6
MAX_RATIO, MAX_MIB = 1.5, 400
# While the table broken has a row, the connection that reads customers ends in the middle of them.
SCHEMA = """
    CREATE TABLE people (id serial PRIMARY KEY, created_at timestamptz(3), email text, unsubscribed bool, born date, credit numeric(10, 2), tags text[]);
    CREATE TABLE orders (id serial, customer_id int REFERENCES people ON DELETE CASCADE, placed_at timestamptz(3), amount numeric(10, 2));
    CREATE INDEX ON orders (customer_id);
    CREATE TABLE broken (after int);
    CREATE VIEW customers AS SELECT * FROM people
        WHERE CASE WHEN id > (SELECT after FROM broken) THEN pg_terminate_backend(pg_backend_pid()) ELSE true END"""
SIGN_UP = """
    INSERT INTO people (created_at, email, unsubscribed, born, credit, tags)
    SELECT now() - n * interval '1 s', 'p' || n || '@example.com', false, date '1960-01-01' + n % 15000, n % 9000 / 100.0, ARRAY['a b', 't' || n % 5]
    FROM generate_series(1, {}) n"""
ORDER = "INSERT INTO orders (customer_id, placed_at, amount) SELECT id, now() - random() * interval '9 days', random() * 99 FROM people WHERE random() < {}"
CHANGES = """
    UPDATE people SET unsubscribed = NOT unsubscribed, born = NULL, credit = credit - 1, tags = '{vip}' WHERE random() < 0.01;
    UPDATE people SET email = (ARRAY[NULL, 'Zoë', 'NULL', '007'])[id % 4 + 1], tags = NULL WHERE random() < 0.01;
    UPDATE orders SET amount = 0 WHERE random() < 0.01;
    UPDATE orders SET placed_at = placed_at - interval '1 h', customer_id = (SELECT max(id) FROM people) WHERE random() < 0.001;
    DELETE FROM orders WHERE random() < 0.01;
    DELETE FROM people WHERE random() < 0.005"""
RECENT_ORDER = "INSERT INTO orders (customer_id, placed_at, amount) SELECT id, now() - interval '1 h', 20 FROM people WHERE {}"
MAILING = [
    "CREATE CHANNEL mail ADDRESS email CONSENT (NOT unsubscribed)",
    "CREATE LIVE SEGMENT idle AS NEVER DID purchase",
    "CREATE TRIGGER nudge ON SEGMENT idle ENTERED POST 'http://{}/nudge' WITH (channel = mail)",
    "CREATE TRIGGER thanks ON EVENT purchase POST 'http://{}/thanks' WITH (channel = mail, causes = (write, load))",
]
GUARDED = """
    CREATE TABLE visits AS SELECT n % 10 AS contact, localtimestamp(0) - n * interval '6 h' AS time FROM generate_series(1, 200) n;
    CREATE USER reader PASSWORD '{PGPASSWORD}';
    GRANT SELECT ON visits TO reader;
    ALTER TABLE visits ENABLE ROW LEVEL SECURITY;
    CREATE POLICY most ON visits USING (contact < 7)"""
# An expression of PostgreSQL, and the type and the value that it must get.
TYPES = [
    ("false", "boolean", "f"), ("NULL::bool", "boolean", ""), ("-2::int2", "bigint", "-2"), ("'007'::varchar", "text", "007"), ("'12'::char(4)", "text", "12"),
    ("''::text", "text", ""), ("0.1::float4", "double precision", "0.1"), ("-0.05", "numeric", "-0.05"), ("1 / 3.0", "double precision", "0.3333333333333333"),
    ("'2025-01-01 10:00'::timestamp", "timestamp with time zone", "2025-01-01 10:00:00+01"), ("ARRAY[1, 2]", "ARRAY", "{1,2}"),
    ("12.5::numeric(38, 18)", "numeric", "12.5"), ("1.50", "numeric", "1.50"), ("'NaN'::numeric(9, 2)", "numeric", ""),
    ("'[1]'::jsonb", "text", "[1]"), ("md5('')::uuid", "text", "d41d8cd9-8f00-b204-e980-0998ecf8427e"),
]


@dataclass
class Run:
    failed: bool
    output: str
    seconds: float  # of the processor, in the command and in the server
    mib: float  # the command's peak


@dataclass
class Setup:
    database: Settings
    server: Server
    folder: Path

    @property
    def url(self) -> str:
        return "postgresql://{PGUSER}:{PGPASSWORD}@{PGHOST}:{PGPORT}/shop".format(**self.database)

    def server_seconds(self) -> float:
        return sum(map(int, Path(f"/proc/{self.server.pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")

    def create_base(self, name: str) -> str:
        """Returns a token with the roles that the page names."""
        self.server.ask(f"CREATE BASE {name} WITH (timezone = 'Europe/Warsaw')")
        return self.server.create_token(f"{name} ROLES ingest, export, erase ON {name}")

    def run(self, base: str, token: str, script: str) -> Run:
        (self.folder / "sync.sql").write_text(script)
        login = environment({"MUSTER_URL": self.server.url, "MUSTER_CA": self.server.ca, "MUSTER_TOKEN": token, "HOME": str(self.folder)})
        before = self.server_seconds()
        with (self.folder / "output").open("w") as to:
            command = subprocess.Popen([MUSTER, "query", "--base", base, "-f", "sync.sql"], cwd=self.folder, env=login, stdout=to, stderr=to)
            _, status, usage = os.wait4(command.pid, 0)
        output = (self.folder / "output").read_text()
        assert self.database["PGPASSWORD"][:8] not in output, output
        return Run(status != 0, output, usage.ru_utime + usage.ru_stime + self.server_seconds() - before, usage.ru_maxrss / 1024)

    def ask(self, base: str, query: str) -> list[str]:
        login = {"PGHOST": "127.0.0.1", "PGPORT": self.server.url.rpartition(":")[2], "PGDATABASE": base, "PGPASSWORD": self.server.token}
        return psql(login, query, check=True).split("¶")


def nights(setup: Setup, script: str) -> None:
    token = setup.create_base("shop")
    queries = re.findall(r"query = '(.*?)(?: WHERE .*)?'", script)
    copies = [queries[0].replace("customers", "contacts"), "SELECT contact, time, order_no, amount FROM purchase"]
    psql(setup.database, SIGN_UP.format(20_000), ORDER.format(1), check=True)
    expected: list[list[str]] = []
    for night in range(1, NIGHTS + 1):
        if night == BROKEN_NIGHT:
            psql(setup.database, "INSERT INTO broken VALUES (10000)", check=True)
        else:
            expected = [sorted(psql(setup.database, query, check=True).split("¶")) for query in queries]
        done = setup.run("shop", token, script)
        print(f"night {night}:\n{done.output}", flush=True)
        assert done.failed == (night == BROKEN_NIGHT)
        for copy, rows in zip(copies, expected, strict=True):
            stored = sorted(setup.ask("shop", copy))
            assert stored == rows, sorted(set(stored) ^ set(rows))[:6]
        psql(setup.database, "DELETE FROM broken", SIGN_UP.format(300), ORDER.format(0.05), CHANGES, check=True)


class Mailbox(BaseHTTPRequestHandler):
    """Collects what triggers post, as "path contact"."""

    mails: ClassVar[list[str]] = []

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.mails.extend(f"{self.path} {transition['contact']}" for transition in body["data"]["transitions"])
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def mails(setup: Setup, script: str, mailbox: str) -> None:
    """Each night has sign-ups, orders, opt-outs, corrections and a merge, and erases people while the script runs."""
    def database(*statements: str) -> list[str]:
        return [row for row in psql(setup.database, *statements, check=True).split("¶") if row]

    token = setup.create_base("mails")
    script = script.replace("'1970-01-02'", "today() - 5d")
    database("TRUNCATE people RESTART IDENTITY CASCADE", SIGN_UP.format(3000), ORDER.format(1), RECENT_ORDER.format("true"))
    assert not setup.run("mails", token, script).failed
    for statement in MAILING:
        setup.ask("mails", statement.format(mailbox))
    expected: list[str] = []
    erased: list[str] = []
    for night in range(1, NIGHTS + 1):
        (last_person,), (last_order,) = database("SELECT max(id) FROM people"), database("SELECT max(id) FROM orders")
        setup.ask("mails", f"MERGE CONTACT '{night}' INTO '{night + NIGHTS}'")
        database(
            SIGN_UP.format(40), "UPDATE people SET email = id || '@example.com', credit = credit + 1",
            "UPDATE people SET unsubscribed = true WHERE id > 1000 AND random() < 0.05",
            "UPDATE orders SET placed_at = placed_at + interval '1 min', amount = 1 WHERE placed_at > now() - interval '1 day' AND random() < 0.1",
            RECENT_ORDER.format(f"id > {last_person} AND id % 2 = 0 OR id = {night} OR id > 1000 AND random() < 0.01"),
        )
        expected += database(
            f"SELECT '/nudge ' || id FROM people WHERE id > {last_person} AND NOT unsubscribed AND id NOT IN (SELECT customer_id FROM orders)",
            f"""SELECT '/thanks ' || CASE WHEN p.id <= {night} THEN p.id + {NIGHTS} ELSE p.id END
                FROM orders o JOIN people p ON p.id = customer_id WHERE o.id > {last_order} AND NOT unsubscribed""",
        )
        with ThreadPoolExecutor() as pool:
            running = pool.submit(setup.run, "mails", token, script)
            while not running.done() and len(erased) < 50 * night:
                erased.append(str(100 + len(erased)))
                setup.ask("mails", f"DELETE CONTACT '{erased[-1]}' NOW")
        assert not running.result().failed, running.result().output
        assert not set(setup.ask("mails", "SELECT id FROM contacts")) & {*erased, *map(str, range(1, night + 1))}
        deadline = time.monotonic() + 60
        while len(Mailbox.mails) < len(expected) and time.monotonic() < deadline:
            time.sleep(0.1)
        assert sorted(Mailbox.mails) == sorted(expected), (set(Mailbox.mails) ^ set(expected), len(Mailbox.mails), len(expected), running.result().output)
    print(f"{len(expected)} mails for the real changes of {NIGHTS} nights; {len(erased)} erasures during loads", flush=True)


def guards(setup: Setup) -> None:
    """Neither a moving bound nor a policy deletes what the database has."""
    token = setup.create_base("guards")
    psql(setup.database, GUARDED.format(**setup.database), check=True)
    load = f"COPY visit FROM '{setup.url}' WITH (query = 'SELECT * FROM visits"
    moving = "', replace_since = today() - 30d, accept = 'short_range')"
    for rest in "')", " WHERE time >= $1" + moving, " WHERE time >= now() - interval ''29 days 18 hours''" + moving:
        done = setup.run("guards", token, load + rest)
        assert not done.failed and setup.ask("guards", "SELECT count(*) FROM visit") == ["200"], done.output
    for setting, contacts in ("", "10"), ("?row_security=on", "7"):
        reader = setup.url.replace(setup.database["PGUSER"], "reader", 1) + setting
        done = setup.run("guards", token, f"COPY contacts FROM '{reader}' WITH (query = 'SELECT contact AS id FROM visits', delete_missing = 500)")
        assert ("BYPASSRLS" in done.output) == (not setting) and setup.ask("guards", "COUNT") == [contacts], done.output


def types(setup: Setup) -> None:
    query = "SELECT 1 AS id, " + ", ".join(f"{value} AS c{i}" for i, (value, _, _) in enumerate(TYPES)).replace("'", "''")
    token = setup.create_base("types")
    done = setup.run("types", token, f"COPY contacts FROM '{setup.url}?timezone=UTC&keepalives_idle=30' WITH (query = '{query}')")
    assert not done.failed and "column c9 has no time zone" in done.output, done.output
    for i, (value, *wanted) in enumerate(TYPES):
        seen = setup.ask("types", f"SELECT data_type FROM information_schema.columns WHERE column_name = 'c{i}'")
        seen += setup.ask("types", f"SELECT c{i} FROM contacts")
        assert seen == wanted, (value, seen)
    assert "read-only" in setup.run("types", token, f"COPY contacts FROM '{setup.url}' WITH (query = 'DELETE FROM people RETURNING id')").output


def cost(setup: Setup, script: str, rows: int) -> None:
    query = re.findall(r"query = '(.*?)'", script)[0]
    psql(setup.database, "TRUNCATE people CASCADE", SIGN_UP.format(rows), f"\\copy ({query}) TO '{setup.folder}/rows.csv' CSV HEADER", check=True)
    runs = []
    for base, statement in ("from_csv", "COPY contacts FROM 'rows.csv'"), ("from_database", script.partition(";")[0]):
        token = setup.create_base(base)
        for load in "first", "repeated":
            done = setup.run(base, token, statement)
            assert not done.failed and setup.ask(base, "COUNT") == [str(rows)], done.output
            print(f"{rows} rows {base}, {load} load: {done.seconds:.2f} s of processor time, {done.mib:.0f} MiB in the command", flush=True)
            runs.append(done)
    for of_csv, of_database in zip(runs[:2], runs[2:], strict=True):
        assert of_database.seconds <= MAX_RATIO * of_csv.seconds and of_database.mib <= MAX_MIB


def main() -> None:
    page = (ROOT / "docs/how-to/follow-a-database.md").read_text()
    receiver = ThreadingHTTPServer(("127.0.0.1", 0), Mailbox)
    Thread(target=receiver.serve_forever, daemon=True).start()
    mailbox = f"127.0.0.1:{receiver.server_port}"
    with postgresql() as database, serve("--trigger-hosts", mailbox) as server, TemporaryDirectory(prefix="muster-follow-") as folder:
        setup = Setup(database, server, Path(folder))
        script = re.sub(r"postgresql://[^']*", setup.url, re.findall(r"(?s)```sql\n(.*?)```", page)[0])
        psql(database, SCHEMA, check=True)
        nights(setup, script)
        types(setup)
        guards(setup)
        mails(setup, script, mailbox)
        cost(setup, script, int(sys.argv[1]))


if __name__ == "__main__":
    main()
