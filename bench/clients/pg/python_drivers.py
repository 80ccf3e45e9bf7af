"""The checks of postgres.py through the driver of Python that the argument names."""

import asyncio
import os
import sys
from collections.abc import Callable
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from functools import partial
from typing import Any

ROWS = "SELECT * FROM contacts ORDER BY id LIMIT 6"
FILTERED = (
    "SELECT count(*) AS n FROM contacts WHERE country = {} AND age > {} AND ltv > {} AND created_at > {} AND born < {} AND vip = {} AND score < {}"
    " AND age = ANY({}) AND id = ANY({})"
)
VALUES = (
    "PL", 20, Decimal("10.50"), datetime(2025, 6, 1, tzinfo=UTC), date(1990, 1, 1), True, 0.5, list(range(20, 60)), [f"c{i:03}" for i in range(300)],
)
VISITS = "SELECT contact, time, pages, page FROM visit ORDER BY pages"
NEW_VISITS = [(f"c00{i}", datetime(2025, 7, i, 12, tzinfo=UTC), i, page) for i, page in enumerate(['a\t"b"\\\n', "", None], start=1)]
IS_MUSTER = "IS_MUSTER" in os.environ


def check(name: str, ask: Callable[[], object]) -> None:
    try:
        seen = str(ask())
    except Exception as error:
        seen = f"FAILED {error!r}"
    print(f"{name}: {seen}".replace("\n", "¶"), flush=True)


def refusal(ask: Callable[[], object]) -> str:
    try:
        return f"no error, but {ask()}"
    except Exception as error:
        return str(error)


def with_psycopg() -> None:
    import psycopg

    def copied(options: str) -> object:
        with db.cursor().copy(f"COPY visit (contact, time, pages, page) FROM STDIN {options}") as copy:
            copy.set_types(["text", "timestamptz", "int8", "text"])
            for row in NEW_VISITS:
                copy.write_row(row)
        with db.cursor().copy(f"COPY ({VISITS}) TO STDOUT {options}") as copy:
            copy.set_types(["text", "timestamptz", "int8", "text"])
            rows = list(copy.rows())
        return rows, db.execute("DELETE FROM visit WHERE pages > 0").rowcount

    def filtered(mark: str) -> object:
        return [db.execute(FILTERED.format(*[mark] * len(VALUES)), VALUES).fetchone() for _ in range(7)]  # the sixth is prepared

    def paged(binary: bool) -> object:
        with db.transaction(), db.cursor("pages", binary=binary) as cursor:
            cursor.execute("SELECT id, ltv FROM contacts WHERE age > %s ORDER BY id", [20])
            first = cursor.fetchmany(2)
            cursor.scroll(3)
            return first, cursor.fetchone(), len(list(cursor))

    def without_autocommit() -> object:
        with psycopg.connect() as other:
            return refusal(lambda: other.execute("DELETE FROM contacts WHERE TRUE"))

    def rolled_back() -> object:
        with psycopg.connect(options="-c muster.commit_each_write=on") as other:
            other.execute("UPSERT CONTACT 'c000' SET vip = %s", [True])
            return refusal(other.rollback)

    db = psycopg.connect(autocommit=True, sslnegotiation="direct" if IS_MUSTER else "postgres", max_protocol_version="latest")
    check("rows", lambda: db.execute(ROWS).fetchall())
    check("binary rows", lambda: db.execute(ROWS, binary=True).fetchall())
    for name, mark in ("parameters", "%s"), ("text parameters", "%t"), ("binary parameters", "%b"):
        check(name, partial(filtered, mark))
    check("interval", lambda: db.execute("SELECT count(*) FROM contacts WHERE created_at > now() - %s", [timedelta(days=36500, hours=1)]).fetchone())
    check("floats", lambda: db.execute("SELECT count(*) FROM contacts WHERE score = %s OR ltv = %s", [0.1, 4.01]).fetchone())
    check("stream", lambda: len(list(db.cursor().stream("SELECT id FROM contacts"))))
    check("cursor", lambda: paged(binary=False))
    check("binary cursor", lambda: paged(binary=True))
    check("cancel", db.cancel_safe)
    check("copy", lambda: copied(""))
    check("binary copy", lambda: copied("(FORMAT binary)"))
    if IS_MUSTER:
        check("own language", lambda: db.execute("COUNT DID purchase WITHIN %s", [timedelta(days=36500)]).fetchall()[0][0])
        check("write in a transaction", without_autocommit)
        check("rollback", rolled_back)


def with_psycopg2() -> None:
    import psycopg2

    def ask(text: str, values: object = None) -> object:
        cursor.execute(text, values)
        return cursor.fetchall()

    cursor = psycopg2.connect("").cursor()
    check("rows", lambda: ask(ROWS))
    check("parameters", lambda: ask(FILTERED.format(*["%s"] * len(VALUES)), VALUES))
    check("backslash", lambda: ask("SELECT count(*) FROM contacts WHERE note IN (%s, %s)", ["back\\slash\ttab", "\\'; --"]))


def with_sqlalchemy() -> None:
    import pandas
    import sqlalchemy

    def shown(frame: Any) -> object:
        return [str(t) for t in frame.dtypes], frame.sort_values(frame.columns[0]).head(6).to_dict("list"), len(frame)

    def through(driver: str, word: str) -> None:
        engine = sqlalchemy.create_engine(f"postgresql+{driver}://")
        catalog = sqlalchemy.inspect(engine)
        check(f"{word} frame", lambda: shown(pandas.read_sql(ROWS, engine)))
        check(f"{word} parameters", lambda: shown(pandas.read_sql(sqlalchemy.text("SELECT id FROM contacts WHERE age > :age"), engine, params={"age": 70})))
        contacts = sqlalchemy.Table("contacts", sqlalchemy.MetaData(), autoload_with=engine)
        score = 0.1 if driver == "psycopg" else 1e20  # psycopg2 writes it into the text, where 0.1 is exact
        page = sqlalchemy.select(contacts.c.id).where(contacts.c.score == score).order_by(contacts.c.id).limit(3).offset(2)
        check(f"{word} select", lambda: shown(pandas.read_sql(page, engine)))
        streaming = engine.execution_options(stream_results=True)
        check(f"{word} stream", lambda: [len(part) for part in pandas.read_sql("SELECT id FROM contacts", streaming, chunksize=200)])
        check(f"{word} tables", lambda: (catalog.get_schema_names(), sorted(catalog.get_table_names()), catalog.get_view_names("segments")))
        check(f"{word} columns", lambda: [(c["name"], repr(c["type"]), c["nullable"]) for c in catalog.get_columns("contacts")])
        check(f"{word} table", lambda: shown(pandas.read_sql_table("purchase", engine)))
        check(f"{word} segment", lambda: shown(pandas.read_sql_table("big", engine, schema="segments")))

    def copy(table: Any, connection: Any, columns: list[str], rows: Any) -> None:
        options = "(ROWS 'new')" if IS_MUSTER else ""
        with connection.connection.cursor().copy(f"COPY {table.name} ({', '.join(columns)}) FROM STDIN {options}") as sent:
            for row in rows:
                sent.write_row(row)

    def appended() -> object:
        engine = sqlalchemy.create_engine("postgresql+psycopg://", isolation_level="AUTOCOMMIT")
        pandas.DataFrame(NEW_VISITS, columns=["contact", "time", "pages", "page"]).to_sql("visit", engine, if_exists="append", index=False, method=copy)
        with engine.connect() as db:
            return db.exec_driver_sql(VISITS).all(), db.exec_driver_sql("DELETE FROM visit WHERE pages > 0").rowcount

    through("psycopg", "new")
    through("psycopg2", "old")
    check("to sql", appended)


def with_asyncpg() -> None:
    import asyncpg

    async def pooled(_: Any) -> object:
        async with asyncpg.create_pool(min_size=1, max_size=1) as pool:
            return [await pool.fetchval("SELECT count(*) FROM contacts") for _ in range(2)]

    async def cursor(db: Any) -> object:
        async with db.transaction(readonly=True):
            return len({row["id"] async for row in db.cursor("SELECT id FROM contacts", prefetch=70)})

    async def copied(db: Any) -> object:
        tag = await db.copy_records_to_table("visit", records=NEW_VISITS, columns=["contact", "time", "pages", "page"])
        return tag, await db.fetch(VISITS), await db.execute("DELETE FROM visit WHERE pages > $1", 0)

    async def connected(ask: Callable[[Any], Any]) -> object:
        db = await asyncpg.connect()
        try:
            return await ask(db)
        finally:
            await db.close()

    checks: dict[str, Callable[[Any], Any]] = {
        "rows": lambda db: db.fetch(ROWS),
        "parameters": lambda db: db.fetchval(FILTERED.format(*[f"${i + 1}" for i in range(len(VALUES))]), *VALUES),
        "cast": lambda db: db.fetchval("SELECT count(*) FROM contacts WHERE age + $1::int > 70", 5),
        "interval": lambda db: db.fetchval("SELECT count(*) FROM contacts c WHERE created_at > now() - $1::interval AND age > $2", timedelta(days=36500), 70),
        "pool": pooled, "cursor": cursor, "copy": copied,
    }
    for name, ask in checks.items():
        check(name, partial(asyncio.run, connected(ask)))


def with_adbc() -> None:
    from adbc_driver_postgresql import dbapi

    def rows() -> object:
        cursor.execute(ROWS)
        return cursor.fetch_arrow_table().to_pylist()

    with dbapi.connect("postgresql://") as db, db.cursor() as cursor:
        check("rows", rows)
        check("columns", lambda: db.adbc_get_table_schema("contacts").types)


if __name__ == "__main__":
    {"psycopg": with_psycopg, "psycopg2": with_psycopg2, "SQLAlchemy": with_sqlalchemy, "asyncpg": with_asyncpg, "ADBC": with_adbc}[sys.argv[1]]()
