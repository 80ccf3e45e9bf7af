"""Runs real clients against a server with TLS and login, and prints what each can do. Arguments choose clients by a word of their names.

A client is a program that prints one line "check: what it saw" for each check. This script judges the lines.
"""

import base64
import hashlib
import json
import os
import queue
import re
import secrets
import signal
import subprocess
import sys
import threading
from collections.abc import Callable
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import CACHE, HERE, Server, Skipped, install, python, serve, tool

JDBC_VERSION = "18.3.0"
TIMEOUT = 120  # seconds for one client
Settings = dict[str, str]

EXPECTED = {
    "connect": r"^3$",  # COUNT, with a password
    "list": r"\bpurchase\b",
    "query": r"^anna 19\.99$",  # with a token, as all below
    "parameters": r"^ben$",  # a list, a duration and a limit
    "cancel": r"^1 0$",  # statements under way before and after a WATCH is cancelled
    "ingest": r"^2$",
    "wrong password": r"UNAUTHENTICATED",
    "expired token": r"UNAUTHENTICATED.*expired|expired.*UNAUTHENTICATED",
}

# What only one client is asked. A failure is in the notes under the table.
EXPECTED_OF = {
    "Flight SQL JDBC": {"timestamps": r"^2026-06-01T12:00:00Z true$", "scale": r"^38 2$"},
}

SHOP = [
    "CREATE BASE shop WITH (spread = 1)",
    "CREATE ATTRIBUTE ltv DECIMAL(2)",
    "CREATE ATTRIBUTE seen TIMESTAMP",
    "UPSERT CONTACT 'anna' SET country = 'PL', ltv = 19.99",
    "UPSERT CONTACT 'ben' SET country = 'DE'",
    "UPSERT CONTACT 'cleo' SET country = 'FR'",
    "TRACK purchase FOR 'anna' AT now() - 60d",
    "TRACK purchase FOR 'ben'",
    "TRACK purchase FOR 'cleo'",
    "CREATE EVENT visit (pages INT)",
    "CREATE LIVE SEGMENT poles AS country = 'PL'",
]


def run(settings: Settings, *command: str) -> str:
    done = subprocess.run(command, env=os.environ | settings, cwd=HERE, capture_output=True, text=True, timeout=TIMEOUT)
    if done.returncode != 0:
        print(done.stderr[-3000:], file=sys.stderr)
    return done.stdout


def jdbc_driver() -> Path:
    jar = CACHE / f"flight-sql-jdbc-driver-{JDBC_VERSION}.jar"
    if not jar.exists():
        install(tool("mvn"), "-q", "dependency:copy", f"-Dartifact=org.apache.arrow:flight-sql-jdbc-driver:{JDBC_VERSION}", "-DoutputDirectory=.")
    return jar


def jdbc(settings: Settings) -> str:
    options = ["--add-opens=java.base/java.nio=ALL-UNNAMED", "-Duser.timezone=Europe/Warsaw"]
    return run(settings, tool("java"), *options, "-cp", str(jdbc_driver()), "Jdbc.java")


def adbc_go(settings: Settings) -> str:
    install(tool("go"), "mod", "download", cwd=HERE / "adbcgo")
    subprocess.run(["go", "build", "-o", CACHE / "adbcgo", "."], cwd=HERE / "adbcgo", check=True)
    return run(settings, str(CACHE / "adbcgo"))


def node(settings: Settings) -> str:
    program = "import { check } from './fetch.mjs'; console.log(await check(process.env))"
    return run(settings | {"NODE_EXTRA_CA_CERTS": settings["MUSTER_CA"]}, tool("node"), "--input-type=module", "-e", program)


class Site(BaseHTTPRequestHandler):
    """Another origin than the server's. Its page runs fetch.mjs and posts the lines back."""

    reports: queue.Queue[str] = queue.Queue()
    page = b"""<script type="module">import { check } from './fetch.mjs';
        fetch('/', { method: 'POST', body: await check(JSON.parse(atob(location.hash.slice(1)))) })</script>"""

    def do_GET(self) -> None:
        script = self.path == "/fetch.mjs"
        self.send_response(200)
        self.send_header("Content-Type", "text/javascript" if script else "text/html")
        self.end_headers()
        self.wfile.write((HERE / "fetch.mjs").read_bytes() if script else self.page)

    def do_POST(self) -> None:
        self.reports.put(self.rfile.read(int(self.headers["Content-Length"])).decode())

    def log_message(self, format: str, *args: object) -> None:
        """Keeps requests out of the table."""


def browser(origin: str, settings: Settings) -> str:
    chromium = tool("chromium", "chromium-browser", "google-chrome")
    key = run({}, tool("openssl"), "x509", "-pubkey", "-noout", "-in", str(Path(settings["MUSTER_CA"]).with_name("server.crt")))
    pin = base64.b64encode(hashlib.sha256(base64.b64decode(key.split("-----")[2])).digest()).decode()
    with TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        flags = [
            "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
            "--disable-sync", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", f"--user-data-dir={profile}",
            f"--ignore-certificate-errors-spki-list={pin}", *(["--no-sandbox"] if os.geteuid() == 0 else []),
        ]
        page = f"{origin}/#{base64.b64encode(json.dumps(settings).encode()).decode()}"
        with subprocess.Popen([chromium, *flags, page], stderr=subprocess.DEVNULL, start_new_session=True) as process:
            try:
                return Site.reports.get(timeout=TIMEOUT)
            finally:
                os.killpg(process.pid, signal.SIGKILL)


def set_up(server: Server) -> Settings:
    expired, password = server.create_token("old ROLES read ON * WITH (expires = 1ms)"), secrets.token_hex(12)
    for statement in [*SHOP, f"CREATE USER ann PASSWORD '{password}' ROLES count ON shop"]:
        server.ask(statement)
    return {
        "MUSTER_URL": server.url, "MUSTER_FLIGHT_URL": server.url.replace("https", "grpc+tls"),
        "MUSTER_CA": server.ca, "PASSWORD": password, "EXPIRED_TOKEN": expired,
        "MUSTER_TOKEN": server.create_token("app ROLES count, read, export, ingest ON shop"),
    }


def failures(client: Callable[[Settings], str], origin: str, expected: dict[str, str]) -> dict[str, str]:
    """Runs a client against a server of its own, and returns what it saw in the checks that failed."""
    with serve("--cors", origin) as server:
        try:
            seen = dict(re.findall(r"(?m)^([a-z ]+): (.*)$", client(set_up(server))))
        except (subprocess.TimeoutExpired, queue.Empty):
            seen = {}
        if (stored := server.ask("SELECT count(*), sum(pages) FROM visit").split()[-1]) != "2,7":
            seen["ingest"] = f"{seen.get('ingest')}, and the server has {stored}"
    return {check: seen.get(check, "nothing") for check, pattern in expected.items() if not re.search(pattern, seen.get(check, ""))}


def main() -> int:
    CACHE.mkdir(parents=True, exist_ok=True)
    site = ThreadingHTTPServer(("127.0.0.1", 0), Site)
    threading.Thread(target=site.serve_forever, daemon=True).start()
    origin = f"http://127.0.0.1:{site.server_port}"
    clients: dict[str, Callable[[Settings], str]] = {
        "ADBC for Python, pandas": lambda settings: run(settings, python(), "drivers.py", "pandas"),
        "ADBC for Python, polars": lambda settings: run(settings, python(), "drivers.py", "polars"),
        "pyarrow.flight": lambda settings: run(settings, python(), "drivers.py", "pyarrow"),
        "Flight SQL JDBC": jdbc,
        "ADBC for Go": adbc_go,
        "Node's fetch": node,
        "Chromium's fetch": partial(browser, origin),
        "curl": lambda settings: run(settings, "bash", "curl.sh", tool("curl")),
    }
    print(f"| {'client':23} | {' | '.join(EXPECTED)} |\n" + "|---" * (len(EXPECTED) + 1) + "|")
    notes = []
    for name, client in clients.items():
        if sys.argv[1:] and not any(word in name for word in sys.argv[1:]):
            continue
        try:
            failed = failures(client, origin, EXPECTED | EXPECTED_OF.get(name, {}))
            cells = [("FAILED" if check in failed else "ok").ljust(len(check)) for check in EXPECTED]
            notes += [f"FAILED {name}, {check}: {seen}" for check, seen in failed.items()]
        except Skipped as why:
            cells = ["SKIPPED"] * len(EXPECTED)
            notes.append(f"SKIPPED {name}: {why}")
        print(f"| {name:23} | {' | '.join(cells)} |", flush=True)
    print("", *notes, sep="\n")
    return int(any(note.startswith("FAILED") for note in notes))


if __name__ == "__main__":
    sys.exit(main())
