"""Runs PostgreSQL's real clients against Muster, with TLS and login, and against a real PostgreSQL with the same data.

A client is a program that finds its server in libpq's variables, and prints one line "check: what it saw" for each check. The lines
must be equal on both servers, but for the checks of ONLY_MUSTER. Arguments choose clients by a word of their names.
"""

import csv
import io
import json
import os
import re
import secrets
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import CACHE, HERE, Skipped, install, serve, tool

CLIENTS = HERE / "pg"
OLDEST_JDBC, NEWEST_JDBC = "42.2.29", "42.7.15"
NODE_PACKAGES = ["pg@8.23.1", "playwright-core@1.66.1"]
NODE_ORMS = ["pg@8.23.1", "prisma@7.10.1", "@prisma/client@7.10.1", "@prisma/adapter-pg@7.10.1", "sequelize@6.37.8", "typeorm@1.1.4"]
# connectorx and the pandas that Superset needs have no build for Python 3.15, and dbt does not start on it.
OLDER_PYTHONS = {"python-frames": "python3.14", "superset": "python3.11", "dbt": "python3.11"}
TIMEOUT = 900  # seconds for one client; Superset takes minutes to set itself up
CONTACTS = 500
Settings = dict[str, str]

# What PostgreSQL does otherwise, or cannot be asked.
ONLY_MUSTER = {
    "own language": r"^250$",
    "write in a transaction": r"inside BEGIN is refused",
    "rollback": r"nothing was rolled back",
    "division in a count": r"div\(age, 10\)",
    "wrong password": r"are wrong",
    "without tls": r"requires TLS",
}

MUSTER_SCHEMA = [
    "CREATE BASE shop WITH (timezone = 'Europe/Warsaw')",
    *(f"CREATE ATTRIBUTE {column}" for column in ["country TEXT", "age INT", "ltv DECIMAL(2)", "score FLOAT", "vip BOOL", "born DATE", "tags SET"]),
    "CREATE ATTRIBUTE note TEXT",
    "CREATE EVENT purchase (amount DECIMAL(2), category TEXT)",
    "CREATE EVENT visit (pages INT, page TEXT)",
    "CREATE OBJECT pet (kind TEXT)",
    "CREATE LOOKUP product (cost DECIMAL(2)) KEY category",
    "CREATE SEGMENT big AS ltv > 500",
]
POSTGRES_SCHEMA = """
    CREATE TABLE contacts (
        id text PRIMARY KEY, created_at timestamptz, country text, age int8, ltv numeric(38, 2), score float8, vip bool, born date, tags text[], note text);
    CREATE TABLE purchase (contact text NOT NULL REFERENCES contacts ON DELETE CASCADE, time timestamptz, amount numeric(38, 2), category text);
    CREATE TABLE visit (contact text NOT NULL REFERENCES contacts ON DELETE CASCADE, time timestamptz, pages int8, page text);
    CREATE TABLE pet (contact text REFERENCES contacts ON DELETE CASCADE, id text, kind text, PRIMARY KEY (contact, id));
    CREATE TABLE product (category text PRIMARY KEY, cost numeric(38, 2));
    CREATE SCHEMA segments;
    CREATE VIEW segments.big AS SELECT * FROM contacts WHERE ltv > 500;
    ALTER DATABASE shop SET timezone = 'Europe/Warsaw';"""


def tables() -> dict[str, str]:
    """Returns the rows of each table as CSV."""
    notes = ['say "hi", Zoë', "back\\slash\ttab", "two\nlines", "Total", "'7", None]
    contacts: list[list[object]] = [["id", "created_at", "country", "age", "ltv", "score", "vip", "born", "tags", "note"]]
    purchases: list[list[object]] = [["contact", "time", "amount", "category"]]
    for i in range(CONTACTS):
        contacts.append([
            f"c{i:03}", f"2025-{i % 12 + 1:02}-02 03:04:05.25+00", ["PL", "DE", "FR"][i % 3], 18 + i % 60, f"{i * 7 % 1000 - 3}.{i % 100:02}",
            [0.1, -2.5e-7, 1e20][i % 3], i % 2 == 0, f"19{50 + i % 50}-05-01", ['{a,"b c"}', "{x}"][i % 2], notes[i % 6],
        ])
        if i % 2 == 0:
            purchases.append([f"c{i:03}", f"2025-06-{i % 28 + 1:02} 23:30:00+00", f"{i}.50", ["hats", "shoes"][i // 2 % 2]])
    texts = {}
    for name, rows in ("contacts", contacts), ("purchase", purchases):
        csv.writer(text := io.StringIO(), lineterminator="\n").writerows(rows)
        texts[name] = text.getvalue()
    return texts


def environment(settings: Settings) -> Settings:
    return {name: value for name, value in os.environ.items() if not name.startswith("PG")} | settings


def run(settings: Settings, *command: str) -> str:
    done = subprocess.run(command, env=environment(settings), cwd=CLIENTS, capture_output=True, text=True, timeout=TIMEOUT)
    if done.returncode != 0:
        print(done.stderr[-3000:], file=sys.stderr)
    return done.stdout


def psql(settings: Settings, *commands: str, rows: str = "", check: bool = False) -> str:
    line = [tool("psql"), "-XAtq", *(word for command in commands for word in ("-c", command))]
    done = subprocess.run(line, env=environment(settings), input=rows, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if check and done.returncode != 0:
        raise RuntimeError(done.stdout)
    return done.stdout.strip().replace("\n", "¶")


def load(settings: Settings) -> None:
    for name, rows in tables().items():
        psql(settings, f"\\copy {name} FROM pstdin CSV HEADER", rows=rows, check=True)


@contextmanager
def muster() -> Iterator[Settings]:
    with serve() as server:
        password = secrets.token_hex(12)
        users = [
            f"CREATE USER ann PASSWORD '{password}' ROLES export, ingest, erase ON shop",
            f"CREATE USER orm PASSWORD '{password}' ROLES export, ingest, erase ON shop WITH (commit_each_write = true, ignore_locks = true)",
            f"CREATE USER dbt PASSWORD '{password}' ROLES read, define ON shop",
        ]
        for statement in [*MUSTER_SCHEMA, *users]:
            server.ask(statement)
        settings = {
            "PGHOST": "127.0.0.1", "PGPORT": server.url.rpartition(":")[2], "PGDATABASE": "shop", "PGUSER": "ann", "PGPASSWORD": password,
            "PGSSLMODE": "verify-full", "PGSSLROOTCERT": server.ca, "IS_MUSTER": "1",
        }
        load(settings)
        yield settings


@contextmanager
def postgresql() -> Iterator[Settings]:
    programs = Path(subprocess.run([tool("pg_config"), "--bindir"], capture_output=True, text=True, check=True).stdout.strip())
    if not (programs / "initdb").exists():
        raise Skipped(f"{programs} has no server of PostgreSQL")
    user = "nobody" if os.geteuid() == 0 else None  # it refuses to run as root
    with TemporaryDirectory(prefix="muster-postgresql-") as folder, socket.create_server(("127.0.0.1", 0)) as free:
        settings = {
            "PGHOST": "127.0.0.1", "PGPORT": str(free.getsockname()[1]), "PGDATABASE": "shop", "PGUSER": "ann", "PGPASSWORD": secrets.token_hex(12),
            "PGSSLMODE": "disable",
        }
        free.close()
        Path(folder, "password").write_text(settings["PGPASSWORD"])
        if user:
            shutil.chown(folder, user)
        initdb = [str(programs / "initdb"), "-D", "data", "-U", "ann", "--pwfile", "password", "-A", "scram-sha-256", "--no-sync"]
        initdb += ["-E", "UTF8", "--locale", "C", "--lc-ctype", "C.UTF-8"]  # as in Muster, texts are ordered by bytes and all letters have a case
        subprocess.run(initdb, cwd=folder, user=user, check=True, stdout=subprocess.DEVNULL)
        command = [str(programs / "postgres"), "-D", "data", "-h", "127.0.0.1", "-p", settings["PGPORT"], "-k", folder, "-F"]
        with subprocess.Popen(command, cwd=folder, user=user, stderr=subprocess.DEVNULL) as process:
            try:
                while psql(settings | {"PGDATABASE": "postgres"}, "CREATE DATABASE shop") and process.poll() is None:
                    time.sleep(0.2)
                psql(settings, POSTGRES_SCHEMA, check=True)
                load(settings)
                yield settings
            finally:
                process.terminate()


def check_psql(settings: Settings) -> str:
    every_type = "SELECT * FROM contacts ORDER BY id LIMIT 6"
    checks = {
        "rows": psql(settings, every_type),
        "tables": psql(settings, r"\d", r"\dt", r"\dv segments.*"),
        "schemas": re.sub(r"\|\w+", "", psql(settings, r"\dn")),
        "columns": psql(settings, r"\d contacts", r"\d pet", r"\d segments.big"),
        "indexes": psql(settings, r"\di"),
        "nothing": psql(settings, r"\df", r"\ds"),
        "databases": psql(settings, r"\l+ shop").split("|")[0],
        "copy out": psql(settings, f"COPY ({every_type}) TO STDOUT", f"\\copy ({every_type}) TO STDOUT CSV HEADER"),
        "segment": psql(settings, "SELECT country, count(*), sum(ltv) FROM segments.big GROUP BY 1 ORDER BY 1"),
        "other zone": psql(settings, "SET TIME ZONE 'Asia/Tokyo'", "SELECT time, time::date FROM purchase ORDER BY contact LIMIT 2"),
        "division": psql(settings, "SELECT age / 10 * 10, count(*) FROM contacts GROUP BY 1 ORDER BY 1"),
        "fetch count": psql(settings, r"\set FETCH_COUNT 4", every_type),
        "caret": psql(settings, "SELECT 'ż'; SELECT nothing FROM contacts").partition("LINE")[2].partition("^")[0],
    }
    if "IS_MUSTER" in settings:
        checks |= {
            "own language": psql(settings, "COUNT DID purchase SINCE '2025-01-01'::date"),
            "division in a count": psql(settings, "COUNT age / 10 = 3"),
            "wrong password": psql(settings | {"PGPASSWORD": "not the one"}, "COUNT"),
            "without tls": psql(settings | {"PGSSLMODE": "disable"}, "COUNT"),
        }
    return "".join(f"{name}: {seen}\n" for name, seen in checks.items())


@cache
def python(name: str) -> str:
    """Returns an interpreter that has pg/NAME.txt."""
    interpreter = CACHE / name / "bin" / "python"
    if not interpreter.exists():
        install(tool(OLDER_PYTHONS[name]) if name in OLDER_PYTHONS else sys.executable, "-m", "venv", name)
    install(str(interpreter), "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r", str(CLIENTS / f"{name}.txt"))
    return str(interpreter)


def check_jdbc(version: str, settings: Settings) -> str:
    jar = CACHE / "jars" / f"postgresql-{version}.jar"
    if not jar.exists():
        install(tool("mvn"), "-q", "dependency:copy", f"-Dartifact=org.postgresql:postgresql:{version}", "-DoutputDirectory=jars")
    return run(settings, tool("java"), "-XX:TieredStopAtLevel=1", "-Duser.timezone=America/New_York", "-Dfile.encoding=UTF-8", "-cp", str(jar), "Jdbc.java")


@cache
def node_packages() -> Settings:
    """Returns the variable by which Node finds them."""
    install(tool("npm"), "install", "--no-audit", "--no-fund", "--prefer-offline", "--prefix", "node-postgres", *NODE_PACKAGES)
    return {"NODE_PATH": str(CACHE / "node-postgres" / "node_modules")}


def check_node(settings: Settings) -> str:
    return run(settings | node_packages() | {"NODE_EXTRA_CA_CERTS": settings.get("PGSSLROOTCERT", "")}, tool("node"), "node.cjs")


def check_superset(settings: Settings) -> str:
    browser = [tool("node"), "pie.mjs", tool("chromium", "chromium-browser")]
    return run(settings | node_packages(), python("superset"), "charts.py", *browser)


def check_pgx(settings: Settings) -> str:
    install(tool("go"), "mod", "download", cwd=CLIENTS / "pgxgo")
    subprocess.run(["go", "build", "-o", CACHE / "pgxgo", "."], cwd=CLIENTS / "pgxgo", check=True)
    return run(settings, str(CACHE / "pgxgo"))


def check_python(driver: str, settings: Settings) -> str:
    return run(settings, python("python-postgres"), "python_drivers.py", driver)


def check_writes(library: str, settings: Settings) -> str:
    return run(as_orm(settings), python("python-postgres"), "orms.py", *library.split())


def as_orm(settings: Settings) -> Settings:
    """Returns the settings of a user who may write inside BEGIN."""
    return settings | {"PGUSER": "orm"} if "IS_MUSTER" in settings else settings


def check_frames(library: str, settings: Settings) -> str:
    return run(settings, python("python-frames"), "frames.py", library)


@cache
def node_orms() -> Settings:
    """Installs them, generates Prisma's client, and returns the variable by which Node finds them."""
    folder = CACHE / "node-orms"
    install(tool("npm"), "install", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline", "--prefix", folder.name, *NODE_ORMS)
    shutil.copy(CLIENTS / "schema.prisma", folder)
    # Prisma would report its use, and download an engine that only migrations need.
    offline = {"CHECKPOINT_DISABLE": "1", "PRISMA_SCHEMA_ENGINE_BINARY": tool("false"), "PRISMA_ENGINES_MIRROR": "http://127.0.0.1:0"}
    subprocess.run(["node_modules/.bin/prisma", "generate", "--no-hints"], cwd=folder, env=environment(offline), check=True, stdout=subprocess.DEVNULL)
    return {"NODE_PATH": str(folder / "node_modules")}


def check_node_orm(library: str, settings: Settings) -> str:
    return run(as_orm(settings) | node_orms() | {"NODE_EXTRA_CA_CERTS": settings.get("PGSSLROOTCERT", "")}, tool("node"), "orms.cjs", library)


def check_dbt(settings: Settings) -> str:
    if "IS_MUSTER" in settings:
        settings = settings | {"PGUSER": "dbt"}
    with TemporaryDirectory(prefix="muster-dbt-") as folder:
        shutil.copytree(CLIENTS / "dbt", folder, dirs_exist_ok=True)
        own = settings | {"DBT_PROJECT_DIR": folder, "DBT_PROFILES_DIR": folder, "DO_NOT_TRACK": "1"}
        dbt = partial(run, own, str(Path(python("dbt")).with_name("dbt")), "--quiet")
        report = Path(folder, "target", "run_results.json")
        for _ in range(2):  # the second run replaces the views
            said = dbt("run")
            if not report.exists() or any(result["status"] != "success" for result in json.loads(report.read_text())["results"]):
                return f"run: FAILED {said!r}\n"
        models = dbt("show", "--output", "json", "--inline", "select id, country, pairs from {{ ref('customers') }} order by id")
        said = dbt("test")
        results = json.loads(report.read_text())["results"] if report.exists() else []
        if not results or any(result["failures"] is None for result in results):
            return f"test: FAILED {said!r}\n"
        found = sorted((result["unique_id"], result["failures"]) for result in results)
        shown = dbt("show", "--output", "json", "--inline", "select * from {{ source('segments', 'big') }} order by id")
    psql(settings, "DROP VIEW totals CASCADE", check=True)
    return f"run: {models!r}\ntest: {found}\nshow: {'' if shown.startswith('{') else 'FAILED '}{shown!r}\n"


# What PostgreSQL asks of foreign tables. It must send each of PUSHED_DOWN whole, and leave itself nothing to filter, join or add.
PUSHED_DOWN = {
    "rows": "SELECT * FROM contacts ORDER BY id LIMIT 6",
    "conditions": r"SELECT id FROM contacts WHERE score >= 0.1 AND age / 10 = 3 AND note NOT LIKE 'T\_%' AND country IN ('PL', 'DE') "
    "AND created_at > '2025-06-01' AND born < '1990-01-01' ORDER BY id",
    "sets": "SELECT count(*) FROM contacts WHERE tags @> '{a}' OR tags && '{y,z}' OR 'w' = ANY(tags)",
    "aggregates": "SELECT country, count(*), count(DISTINCT age), sum(ltv), max(created_at), bool_or(vip) FROM contacts "
    "GROUP BY 1 HAVING count(*) > 1 ORDER BY 1",
    "join": "SELECT c.country, sum(p.amount) FROM purchase p JOIN contacts c ON c.id = p.contact WHERE c.vip GROUP BY 1 ORDER BY 1",
    "outer join": "SELECT count(*), count(c.id), count(p.contact) FROM contacts c FULL JOIN purchase p ON p.amount = c.ltv",
}
COMPUTED_THERE = {
    "all rows": "SELECT count(DISTINCT md5(c::text)) FROM contacts c",
    "days": "SELECT time::date, count(*) FROM purchase GROUP BY 1 ORDER BY 1 LIMIT 3",
    "local table": "SELECT name, (SELECT count(*) FROM contacts WHERE country = code) FROM (VALUES ('PL', 'Poland'), ('DE', 'Germany')) AS names (code, name)",
    "segment": "SELECT count(*), sum(ltv) FROM big",
    "analyze": "ANALYZE purchase; SELECT reltuples FROM pg_class WHERE oid = 'purchase'::regclass",
}


def check_fdw(host: Settings, settings: Settings) -> str:
    """Lets the PostgreSQL of host read the server of settings through foreign tables."""
    remote = as_orm(settings)
    with TemporaryDirectory(prefix="muster-fdw-") as folder:
        os.chmod(folder, 0o755)  # PostgreSQL may run as another user
        options = {"host": remote["PGHOST"], "port": remote["PGPORT"], "dbname": "shop", "sslmode": remote["PGSSLMODE"], "sslcert": f"{folder}/none"}
        if "PGSSLROOTCERT" in remote:
            options["sslrootcert"] = shutil.copy(remote["PGSSLROOTCERT"], folder)
            os.chmod(options["sslrootcert"], 0o644)
        written = ", ".join(f"{name} '{value}'" for name, value in options.items())
        psql(host, "DROP DATABASE IF EXISTS reader", "CREATE DATABASE reader", check=True)
        # It has no statistics of the tables, and would rather join them itself.
        reader = host | {"PGDATABASE": "reader", "PGTZ": "Europe/Warsaw", "PGOPTIONS": "-c enable_hashjoin=off -c enable_mergejoin=off -c enable_nestloop=off"}
        checks = {
            "import": psql(
                reader, "CREATE EXTENSION postgres_fdw", f"CREATE SERVER shop FOREIGN DATA WRAPPER postgres_fdw OPTIONS ({written})",
                f"CREATE USER MAPPING FOR ann SERVER shop OPTIONS (user '{remote['PGUSER']}', password '{remote['PGPASSWORD']}')",
                *(f"IMPORT FOREIGN SCHEMA {schema} FROM SERVER shop INTO public" for schema in ("public", "segments")), r"\det",
            )
        }
        for name, text in (PUSHED_DOWN | COMPUTED_THERE).items():
            seen = psql(reader, text)
            checks[name] = f"FAILED {seen}" if "ERROR" in seen else seen
        writes = ["INSERT INTO contacts (id, age, tags) VALUES ('w', 1, '{a,b}')", "UPDATE contacts SET age = age + 1 WHERE id = 'w'"]
        writes += ["DELETE FROM contacts WHERE id = 'w' RETURNING id, age, tags"]
        checks["writes"] = psql(reader, "SET client_min_messages = error", *writes)
        for name, text in PUSHED_DOWN.items():
            plan = psql(reader, f"EXPLAIN (COSTS OFF) {text}")
            if "Foreign Scan" not in plan or re.search(r"Filter|Aggregate¶|Hash|Merge|Nested Loop", plan):
                checks[name] = f"FAILED to push it down: {plan}"
    return "".join(f"{name}: {seen}\n" for name, seen in checks.items())


def differences(client: Callable[[Settings], str], ours: Settings, theirs: Settings) -> tuple[int, list[str]]:
    """Returns how many checks a client has, and what it saw in those that failed."""
    expected, seen = (dict(re.findall(r"(?m)^([a-z ]+): (.*)$", client(settings))) for settings in (theirs, ours))
    failed = [] if expected else ["it printed nothing"]
    for check in seen | expected:
        got, wanted = seen.get(check, "nothing"), ONLY_MUSTER.get(check) or expected.get(check, "nothing")
        if got.startswith("FAILED") or not (re.search(wanted, got) if check in ONLY_MUSTER else got == wanted):
            failed.append(f"{check}\n  saw:      {got[:1500]}\n  expected: {wanted[:1500]}")
    return len(seen | expected), failed


def main() -> int:
    CACHE.mkdir(parents=True, exist_ok=True)
    clients: dict[str, Callable[[Settings], str]] = {
        "psql": check_psql,
        **{driver: partial(check_python, driver) for driver in ["psycopg", "psycopg2", "SQLAlchemy", "asyncpg", "ADBC"]},
        **{library: partial(check_writes, library) for library in ["Django", "ORM psycopg", "ORM psycopg2", "to_sql psycopg", "to_sql psycopg2"]},
        "node-postgres": check_node,
        **{library: partial(check_node_orm, library) for library in ["Prisma", "Sequelize", "TypeORM"]},
        "dbt": check_dbt,
        "pgx": check_pgx,
        **{f"pgJDBC {version}": partial(check_jdbc, version) for version in (OLDEST_JDBC, NEWEST_JDBC)},
        **{library: partial(check_frames, library) for library in ["connectorx", "Ibis"]},
        "Superset": check_superset,
    }
    notes = []
    with postgresql() as theirs, muster() as ours:
        clients["postgres_fdw"] = partial(check_fdw, theirs)
        print(f"| {'client':14} | checks | as expected |\n|---|---|---|")
        for name, client in clients.items():
            if sys.argv[1:] and not any(word in name for word in sys.argv[1:]):
                continue
            try:
                checks, failed = differences(client, ours, theirs)
                print(f"| {name:14} | {checks:6} | {checks - len(failed):11} |", flush=True)
                notes += [f"FAILED {name}, {what}" for what in failed]
            except Skipped as why:
                notes.append(f"SKIPPED {name}: {why}")
    print("", *notes, sep="\n")
    return int(any(note.startswith("FAILED") for note in notes))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Skipped as missing:
        print(f"SKIPPED all clients of PostgreSQL: {missing}")
