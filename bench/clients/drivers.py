"""The checks of table.py through ADBC with pandas or polars, or through pyarrow.flight."""

import json
import os
import sys
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pandas
import polars
import pyarrow
from adbc_driver_flightsql import dbapi
from pyarrow import flight

URL, CA = os.environ["MUSTER_FLIGHT_URL"], Path(os.environ["MUSTER_CA"]).read_text()
QUERY = "SELECT id, ltv FROM contacts WHERE country = 'PL'"
WITH_PARAMETERS = "SELECT id FROM contacts WHERE country IN $countries AND DID purchase WITHIN $period ORDER BY id LIMIT $n"
VALUES = {"countries": ["PL", "DE", "FR"], "period": timedelta(days=30), "n": 1}
VISITS = {"contact": ["anna", "ben"], "time": [datetime.now(UTC)] * 2, "pages": [3, 4]}
Checks = dict[str, Callable[[], object]]


def cancelled(running: Callable[[], int], cancel: Callable[[], None]) -> str:
    before, deadline = running(), time.monotonic() + 5
    cancel()
    while running() and time.monotonic() < deadline:
        time.sleep(0.05)
    return f"{before} {running()}"


def adbc(with_pandas: bool) -> Checks:
    def connect(login: dict[str, str]) -> dbapi.Connection:
        options = {"adbc.flight.sql.client_option.tls_root_certs": CA, "adbc.flight.sql.rpc.call_header.base": "shop"}
        return dbapi.connect(URL, db_kwargs=options | login, autocommit=True)

    def with_token(name: str) -> dbapi.Connection:
        return connect({"adbc.flight.sql.authorization_header": f"Bearer {os.environ[name]}"})

    def cells(db: dbapi.Connection, statement: str, values: list[Any] | None = None) -> str:
        if with_pandas and values:  # read_sql passes no parameters to ADBC
            with db.cursor() as cursor:
                rows = cursor.execute(statement, values).fetch_df().values.tolist()
        elif with_pandas:
            rows = pandas.read_sql(statement, db).values.tolist()
        else:
            rows = polars.read_database(statement, db, execute_options={"parameters": values}).rows()
        return " ".join(str(cell) for row in rows for cell in row)

    db = with_token("MUSTER_TOKEN")

    def cancel() -> str:
        with db.cursor() as watch:
            watch.execute("WATCH SEGMENT poles").fetchone()
            return cancelled(lambda: cells(db, "SHOW QUERIES").count("WATCH"), watch.adbc_cancel)

    def ingest() -> object:
        with db.cursor() as cursor:
            cursor.adbc_ingest("visit", pyarrow.table(VISITS).slice(0, 0), mode="append")
        if with_pandas:
            return pandas.DataFrame(VISITS).to_sql("visit", db, if_exists="append", index=False)
        return polars.DataFrame(VISITS).write_database("visit", db, if_table_exists="append", engine="adbc")

    return {
        "connect": lambda: cells(connect({"username": "ann", "password": os.environ["PASSWORD"]}), "COUNT"),
        "list": lambda: (db.adbc_get_info(), db.adbc_get_table_schema("contacts").names, db.adbc_get_objects().read_all().to_pylist()),
        "query": lambda: cells(db, QUERY),
        "parameters": lambda: cells(db, WITH_PARAMETERS, list(VALUES.values())),
        "cancel": cancel,
        "ingest": ingest,
        "wrong password": lambda: cells(connect({"username": "ann", "password": "wrong"}), "COUNT"),
        "expired token": lambda: cells(with_token("EXPIRED_TOKEN"), "COUNT"),
    }


def plain_flight() -> Checks:
    client = flight.connect(URL, tls_root_certs=CA)

    def options(login: tuple[bytes, bytes]) -> flight.FlightCallOptions:
        return flight.FlightCallOptions(headers=[login, (b"base", b"shop")])

    def with_token(name: str) -> flight.FlightCallOptions:
        return options((b"authorization", f"Bearer {os.environ[name]}".encode()))

    def cells(login: flight.FlightCallOptions, statement: str) -> str:
        info = client.get_flight_info(flight.FlightDescriptor.for_command(statement), login)
        rows = client.do_get(info.endpoints[0].ticket, login).read_all().to_pylist()
        return " ".join(str(cell) for row in rows for cell in row.values())

    app = with_token("MUSTER_TOKEN")

    def parameters() -> str:
        values = pyarrow.Table.from_pylist([VALUES])
        writer, reader = client.do_exchange(flight.FlightDescriptor.for_command(WITH_PARAMETERS), app)
        writer.begin(values.schema)
        writer.write_table(values)
        writer.done_writing()
        return " ".join(reader.read_all()["id"].to_pylist())

    def cancel() -> str:
        watch = client.do_get(flight.Ticket("WATCH SEGMENT poles"), app)
        watch.read_chunk()
        return cancelled(lambda: cells(app, "SHOW QUERIES").count("WATCH"), watch.cancel)

    def ingest() -> object:
        rows = pyarrow.table(VISITS)
        writer, results = client.do_put(flight.FlightDescriptor.for_path("visit"), rows.schema, app)
        with writer:
            writer.write_table(rows)
            writer.done_writing()
            return json.loads(results.read().to_pybytes())["events"]

    return {
        "connect": lambda: cells(options(client.authenticate_basic_token("ann", os.environ["PASSWORD"])), "COUNT"),
        "list": lambda: [info.descriptor.path for info in client.list_flights(options=app)],
        "query": lambda: cells(app, QUERY),
        "parameters": parameters,
        "cancel": cancel,
        "ingest": ingest,
        "wrong password": lambda: client.authenticate_basic_token("ann", "wrong"),
        "expired token": lambda: cells(with_token("EXPIRED_TOKEN"), "COUNT"),
    }


if __name__ == "__main__":
    for name, check in (plain_flight() if sys.argv[1] == "pyarrow" else adbc(sys.argv[1] == "pandas")).items():
        try:
            print(f"{name}: {check()}", flush=True)
        except Exception as error:  # table.py judges it
            print(f"{name}: {error!r} {error.__cause__!r}", flush=True)
