"""The checks of postgres.py through Superset's REST API, and of a chart in Chromium. The arguments are the command of pie.mjs up to its URL.

Superset runs in this process, with a home folder that is thrown away.
"""

import json
import logging
import os
import secrets
import shutil
import subprocess
import sys
import threading
from collections.abc import Callable
from importlib.metadata import version
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

Call = Callable[..., Any]
Draw = Callable[[int, list[float]], None]


def start(home: str) -> tuple[Call, Draw]:
    """Sets Superset up. Returns functions of an administrator: one calls the API, and one fails unless a pie is drawn with some shares."""
    config = Path(home, "superset_config.py")
    config.write_text(f"SECRET_KEY = {secrets.token_hex(32)!r}\nWTF_CSRF_ENABLED = TALISMAN_ENABLED = RATELIMIT_ENABLED = False\n")
    os.environ.update(SUPERSET_HOME=home, SUPERSET_CONFIG_PATH=str(config), SCARF_ANALYTICS="false")
    logging.disable(logging.CRITICAL)
    from flask_migrate import upgrade
    from superset import appbuilder, security_manager
    from superset.app import create_app
    from werkzeug.serving import make_server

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

    def draw(chart: int, shares: list[float]) -> None:
        site = make_server("127.0.0.1", 0, app, threaded=True)
        threading.Thread(target=site.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{site.server_port}/explore/?slice_id={chart}"
        if subprocess.run([*sys.argv[1:], url, client.get_cookie("session").value, json.dumps(shares)]).returncode != 0:
            raise RuntimeError(f"no pie with the shares {shares} was drawn")

    return call, draw


def check(name: str, ask: Callable[[], object]) -> None:
    try:
        seen = repr(ask())
    except Exception as error:
        seen = f"FAILED {error!r}"
    print(f"{name}: {seen}", flush=True)


def ordered(rows: list[dict[str, object]]) -> list[str]:
    return sorted(str({name: round(value, 4) if isinstance(value, float) else value for name, value in row.items()}) for row in rows)


def checks(call: Call, draw: Draw) -> None:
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

    def pie() -> str:
        """Has Chromium open a saved chart, whose slices must be as large as SQL Lab says."""
        sums = sorted(float(row["total"]) for row in lab("SELECT country, sum(ltv) AS total FROM segments.big WHERE age > 70 GROUP BY country"))
        old = {"expressionType": "SIMPLE", "clause": "WHERE", "subject": "age", "operator": ">", "comparator": 70}
        form = {"viz_type": "pie", "groupby": ["country"], "metric": total("ltv"), "adhoc_filters": [old]}
        saved = call("chart/", slice_name="Value by country", viz_type="pie", datasource_type="table", datasource_id=datasets["big"], params=json.dumps(form))
        draw(saved["id"], [part / sum(sums) for part in sums])
        return f"slices of {sums}"

    def lab(sql: str) -> Any:
        return call("sqllab/execute/", database_id=database, schema="public", sql=sql, runAsync=False, queryLimit=100)["data"]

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
    check("sql lab", lambda: ordered(lab("SELECT country, count(*) AS n FROM segments.big GROUP BY country")))
    check("chart in chromium", pie)


with TemporaryDirectory(prefix="muster-superset-") as folder:
    checks(*start(folder))
