"""The checks of postgres.py through Superset's REST API. Superset runs in this process, with a home folder that is thrown away."""

import logging
import os
import secrets
import shutil
import sys
from collections.abc import Callable
from importlib.metadata import version
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

Call = Callable[..., Any]


def start(home: str) -> Call:
    """Sets Superset up, and returns a function that calls its API as an administrator."""
    config = Path(home, "superset_config.py")
    config.write_text(f"SECRET_KEY = {secrets.token_hex(32)!r}\nWTF_CSRF_ENABLED = TALISMAN_ENABLED = RATELIMIT_ENABLED = False\n")
    os.environ.update(SUPERSET_HOME=home, SUPERSET_CONFIG_PATH=str(config), SCARF_ANALYTICS="false")
    logging.disable(logging.CRITICAL)
    from flask_migrate import upgrade
    from superset import appbuilder, security_manager
    from superset.app import create_app

    state, prepared = Path(home, "superset.db"), Path(sys.prefix, f"superset-{version('apache-superset')}.db")  # which takes a minute to make
    if prepared.exists():
        shutil.copy(prepared, state)
    app, password = create_app(), secrets.token_hex(12)
    with app.app_context():
        if not prepared.exists():
            upgrade()
            appbuilder.add_permissions(update_perms=True)
            security_manager.sync_role_definitions()
            shutil.copy(state, prepared)
        security_manager.add_user("checks", "Checks", "Checks", "checks@example.com", security_manager.find_role("Admin"), password)
    client = app.test_client()
    client.post("/login/", data={"username": "checks", "password": password})

    def call(path: str, **body: object) -> Any:
        answer = client.open(f"/api/v1/{path}", method="POST" if body else "GET", json=body or None)
        if answer.status_code >= 300:
            raise RuntimeError(f"{answer.status_code} {answer.text[:400]}")
        return answer.json

    return call


def check(name: str, ask: Callable[[], object]) -> None:
    try:
        seen = repr(ask())
    except Exception as error:
        seen = f"FAILED {error!r}"
    print(f"{name}: {seen}", flush=True)


def ordered(rows: list[dict[str, object]]) -> list[str]:
    return sorted(str({name: round(value, 4) if isinstance(value, float) else value for name, value in row.items()}) for row in rows)


def checks(call: Call) -> None:
    uri = "postgresql://{PGUSER}:{PGPASSWORD}@{PGHOST}:{PGPORT}/{PGDATABASE}".format_map(os.environ)
    database = call("database/", database_name="shop", sqlalchemy_uri=uri, expose_in_sqllab=True)["id"]
    datasets: dict[str, int] = {}

    def dataset(schema: str, table: str) -> object:
        datasets[table] = call("dataset/", database=database, schema=schema, table_name=table)["id"]
        return sorted((column["column_name"], column["type"]) for column in call(f"dataset/{datasets[table]}")["result"]["columns"])

    def chart(table: str, **query: object) -> list[str]:
        answer = call("chart/data", datasource={"id": datasets[table], "type": "table"}, queries=[{"row_limit": 1000, **query}])
        return ordered(answer["result"][0]["data"])

    def total(column: str) -> dict[str, object]:
        return {"expressionType": "SIMPLE", "aggregate": "SUM", "column": {"column_name": column}, "label": "total"}

    days = {"columnType": "BASE_AXIS", "expressionType": "SQL", "label": "day", "sqlExpression": "time", "timeGrain": "P1D"}
    june = {"col": "time", "op": "TEMPORAL_RANGE", "val": "2025-06-05 : 2025-06-20"}
    check("schemas", lambda: sorted(call(f"database/{database}/schemas/")["result"]))
    check("segments", lambda: call(f"database/{database}/tables/?q=(schema_name:segments)")["result"])
    check("dataset of a segment", lambda: dataset("segments", "big"))
    check("chart of a segment", lambda: chart("big", columns=["country"], metrics=["count", total("ltv")], filters=[{"col": "age", "op": ">", "val": 30}]))
    check("values of a filter", lambda: sorted(call(f"datasource/table/{datasets['big']}/column/country/values/")["result"]))
    check("dataset of events", lambda: dataset("public", "purchase"))
    # A day is a DATE in Muster and an instant in PostgreSQL, so only the sums are compared, in the order of their days.
    check("chart by day", lambda: [row.partition("total")[2] for row in chart("purchase", columns=[days], metrics=[total("amount")], filters=[june])])
    lab = "SELECT country, count(*) AS n FROM segments.big GROUP BY country"
    check("sql lab", lambda: ordered(call("sqllab/execute/", database_id=database, schema="public", sql=lab, runAsync=False, queryLimit=100)["data"]))


with TemporaryDirectory(prefix="muster-superset-") as folder:
    checks(start(folder))
