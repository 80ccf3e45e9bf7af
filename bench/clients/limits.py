"""Gives each reader input just below a limit and ten times past it, on a server with --memory 512.

It fails if a process takes more than that memory, if the server stops, if an answer takes ten seconds, or if the larger input is accepted.
Arguments select cases by parts of their names. MUSTER names another program than ./muster.
"""

import contextlib
import gzip
import http.client
import io
import json
import os
import re
import socket
import subprocess
import sys
import time
import zipfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

import harness

MIB = 1 << 20
MEMORY_MIB = 512
SECONDS = 10
MUSTER = os.environ.get("MUSTER", harness.MUSTER)


def peak_mib(pid: int) -> int:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) >> 10


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


@dataclass
class Server:
    """Each of its ways in returns why the input was refused, or the empty text."""

    folder: Path
    port: int
    postgres_port: int
    began: float = 0  # when the last input was ready
    client_mib: int = 0

    def request(self, path: str, body: bytes, headers: dict[str, str]) -> tuple[int, str]:
        self.began = time.monotonic()
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=3 * SECONDS)
        with contextlib.closing(connection):
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # a refusal may come before the body has gone
                connection.request("POST", path, body, headers)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def post(self, path: str, body: bytes, kind: str, headers: dict[str, str] | None = None) -> str:
        try:
            status, text = self.request(path, body, {"Content-Type": kind, **(headers or {})})
        except (ConnectionError, TimeoutError) as closed:
            return str(closed)
        return text if status != 200 or re.search(r'"rejected":\s*[1-9]', text) else ""

    def ask(self, statement: str) -> str:
        status, text = self.request("/v1/query?base=shop&format=csv", statement.encode(), {})
        if status != 200:
            raise RuntimeError(text)
        return text

    def statement(self, text: str) -> str:
        return self.post("/v1/query?base=shop", text.encode(), "text/plain")

    def batch(self, body: bytes, kind: str) -> str:
        return self.post("/v1/bases/shop/contacts", body, kind)

    def source(self, definition: str, path: str, body: bytes, kind: str = "application/json") -> str:
        key = re.findall(r"msk_\w+", self.ask(f"CREATE SOURCE feed {definition}"))[0]
        refusal = self.post(path, body, kind, {"Authorization": f"Bearer {key}"})
        return refusal or "".join(self.ask("SHOW PARKED OF SOURCE feed").splitlines()[1:2])

    def run(self, *command: str) -> str:
        """Runs a client under GNU time, whose child does not start with the memory of this process."""
        self.began = time.monotonic()
        usage = self.folder / "usage"
        timed = [str(harness.tool("time")), "-o", str(usage), "-f", "%M", "timeout", str(3 * SECONDS), *command]
        done = subprocess.run(timed, capture_output=True, text=True, errors="replace", cwd=self.folder)
        self.client_mib = int(usage.read_text().split()[-1]) >> 10
        return done.stderr if done.returncode != 0 else ""

    def copy(self, name: str, content: bytes, clauses: str = "") -> str:
        (self.folder / name).write_bytes(content)
        return self.run(MUSTER, "query", "--url", f"http://127.0.0.1:{self.port}", "--base", "shop", "-c", f"COPY contacts FROM '{name}' {clauses}")

    def psql(self, script: str) -> str:
        (self.folder / "script.sql").write_text(script)
        refusal = self.run(harness.tool("psql"), f"host=127.0.0.1 port={self.postgres_port} dbname=shop", "-qX", "-v", "ON_ERROR_STOP=1", "-f", "script.sql")
        self.client_mib = 0  # it is not Muster's
        return refusal

    def flight(self, rows: int) -> str:
        from adbc_driver_flightsql import DatabaseOptions, dbapi

        table = large_texts(rows)
        options = {DatabaseOptions.WITH_MAX_MSG_SIZE.value: str(1 << 30), DatabaseOptions.RPC_CALL_HEADER_PREFIX.value + "base": "shop"}
        self.began = time.monotonic()
        with dbapi.connect(f"grpc://127.0.0.1:{self.port}", db_kwargs=options, autocommit=True) as connection, connection.cursor() as cursor:
            try:
                cursor.adbc_ingest("contacts", table, mode="append")
            except dbapi.Error as refusal:
                return str(refusal)
        return ""


@contextlib.contextmanager
def serve() -> Iterator[tuple[Server, int]]:
    with TemporaryDirectory(prefix="muster-limits-") as name:
        server = Server(Path(name), free_port(), free_port())
        addresses = ["--http", f"127.0.0.1:{server.port}", "--postgres", f"127.0.0.1:{server.postgres_port}"]
        with subprocess.Popen([MUSTER, "serve", "--data", f"{name}/data", "--memory", str(MEMORY_MIB), *addresses], stderr=subprocess.DEVNULL) as process:
            try:
                while process.poll() is None and not create_base(server):
                    time.sleep(0.05)
                server.ask("CREATE ATTRIBUTE t TEXT")
                yield server, process.pid
            finally:
                process.kill()


def create_base(server: Server) -> bool:
    try:
        return server.request("/v1/query", b"CREATE BASE shop", {})[0] == 200
    except ConnectionError:
        return False


def large_texts(rows: int) -> object:
    """Returns a table of contacts whose texts have a million bytes each."""
    import pyarrow

    return pyarrow.table({"id": [f"c{i}" for i in range(rows)], "t": ["x" * 1_000_000] * rows})


def columnar(rows: int, as_parquet: bool) -> bytes:
    import pyarrow.ipc
    import pyarrow.parquet

    table, out = pyarrow.table(large_texts(rows)), io.BytesIO()
    if as_parquet:
        pyarrow.parquet.write_table(table, out, compression="zstd")
    else:
        with pyarrow.ipc.new_stream(out, table.schema) as stream:
            stream.write_table(table)
    return out.getvalue()


def workbook(markup: str) -> bytes:
    """Returns a workbook with one contact, and some markup after its rows."""
    main, relations = "http://schemas.openxmlformats.org/spreadsheetml/2006/main", "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    rows = "".join(f'<row r="{i}"><c r="A{i}" t="inlineStr"><is><t>{text}</t></is></c></row>' for i, text in [(1, "id"), (2, "a")])

    def leads_to(kind: str, target: str) -> str:
        package = "http://schemas.openxmlformats.org/package/2006/relationships"
        return f'<Relationships xmlns="{package}"><Relationship Id="r1" Type="{relations}/{kind}" Target="{target}"/></Relationships>'

    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("[Content_Types].xml", '<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>')
        archive.writestr("_rels/.rels", leads_to("officeDocument", "xl/workbook.xml"))
        archive.writestr("xl/_rels/workbook.xml.rels", leads_to("worksheet", "worksheets/sheet1.xml"))
        sheets = '<sheets><sheet name="s" sheetId="1" r:id="r1"/></sheets>'
        archive.writestr("xl/workbook.xml", f'<workbook xmlns="{main}" xmlns:r="{relations}">{sheets}</workbook>')
        archive.writestr("xl/worksheets/sheet1.xml", f'<worksheet xmlns="{main}"><sheetData>{rows}</sheetData>{markup}</worksheet>')
    return out.getvalue()


def contact_rows(size: int) -> bytes:
    """Returns a CSV of about so many bytes, which updates a thousand contacts again and again."""
    page = "".join(f"c{i},{i * 7919**9:x}{'x' * 170}\n" for i in range(1000)).encode()
    return b"id,t\n" + page * (size // len(page))


def wide_csv(columns: int) -> bytes:
    return ("id," + ",".join(f"a{i}" for i in range(columns)) + "\nc" + ",1" * columns + "\n").encode()


def numbers(size: int) -> bytes:
    """Returns a JSON object of about so many bytes, with as many values as fit."""
    return b'{"id":"a","list":[' + b"1," * (size // 2) + b"1]}\n"


def nested(levels: int) -> str:
    return '{"a":' * levels + "1" + "}" * levels


def tracked(properties: str, messages: int = 1) -> bytes:
    return ('{"batch":[' + ",".join(f'{{"type":"track","userId":"u{i}","event":"e","properties":{properties}}}' for i in range(messages)) + "]}").encode()


CSV, NDJSON, JSON = "text/csv", "application/x-ndjson", "application/json"
WEBHOOK = ("WEBHOOK INTO contacts (id = id)", "/v1/sources/feed")
TRACKING = ("TRACKING", "/v1/batch")

# Each case has a limit from the manual, and sends input of a size in the limit's unit.
CASES: list[tuple[str, int, Callable[[Server, int], str]]] = [
    ("statement: bytes", 4 * MIB, lambda s, n: s.statement("SELECT 1" + ",1" * (n // 2))),
    ("statement: bytes of a text", 4 * MIB, lambda s, n: s.statement("COUNT TRUE -- " + "x" * n)),
    ("statement: parentheses", 200, lambda s, n: s.statement("COUNT " + "(" * n + "TRUE" + ")" * n)),
    ("statement: values in a list", 100_000, lambda s, n: s.statement("COUNT t IN (" + "''," * n + "'')")),
    ("statement: script", 16 * MIB, lambda s, n: s.post("/v1/split", b"COUNT;" * (n // 6), "text/plain")),
    ("batch: body", 64 * MIB, lambda s, n: s.batch(contact_rows(n), CSV)),
    ("batch: body after gzip", 256 * MIB, lambda s, n: s.batch(gzip.compress(contact_rows(n // 20), 1) * 20, CSV)),
    ("batch: CSV line of commas", 16 * MIB, lambda s, n: s.batch(gzip.compress(b"id,t\n" + b"," * n + b"a\n", 0 if n < 64 * MIB else 1), CSV)),
    ("batch: CSV field", MIB, lambda s, n: s.batch(b"id,t\na," + b"x" * n + b"\n", CSV)),
    ("batch: CSV columns", 2000, lambda s, n: s.batch(wide_csv(n), CSV)),
    ("batch: JSON object", 16 * MIB, lambda s, n: s.batch(numbers(n), NDJSON)),
    ("batch: JSON array's object", 16 * MIB, lambda s, n: s.batch(b"[" + numbers(n) + b"]", JSON)),
    ("batch: JSON nesting", 16 * MIB, lambda s, n: s.batch(nested(n // 6).encode(), NDJSON)),
    ("batch: Arrow", 64, lambda s, n: s.batch(columnar(n, False), "application/vnd.apache.arrow.stream")),
    ("batch: Parquet", 64, lambda s, n: s.batch(columnar(n, True), "application/vnd.apache.parquet")),
    ("COPY: CSV line of commas", 16 * MIB, lambda s, n: s.copy("f.csv", b"id,t\n" + (b"," * n + b"a\n") * max(1, 64 * MIB // n))),
    ("COPY: CSV field", MIB, lambda s, n: s.copy("f.csv", b"id,t\na," + b"x" * n + b"\n")),
    ("COPY: CSV columns", 4096, lambda s, n: s.copy("f.csv", wide_csv(n), "(id = id)")),
    ("COPY: JSON line", 16 * MIB, lambda s, n: s.copy("f.ndjson", numbers(n), "(id = id)")),
    ("COPY: elements under each", MIB, lambda s, n: s.copy("f.ndjson", b'{"list":[' + b'{"id":"a"},' * n + b"null]}", "(id = list.id) WITH (each = 'list')")),
    ("COPY: workbook's levels", 128, lambda s, n: s.copy("f.xlsx", workbook("<a>" * n + "</a>" * n))),
    ("COPY: workbook's attributes", 65_536, lambda s, n: s.copy("f.xlsx", workbook("<a " + " ".join(f'a{i}=""' for i in range(n)) + "/>"))),
    ("PostgreSQL: message", 8 * MIB, lambda s, n: s.psql("SELECT 1" + ",1" * (n // 2))),
    ("PostgreSQL: array", 100_000, lambda s, n: s.psql("SELECT count(*) FROM contacts WHERE t = ANY('{" + "a," * n + "a}')")),
    ("PostgreSQL: row of COPY", 8 * MIB, lambda s, n: s.psql("COPY contacts (id, t) FROM STDIN;\na" + "\t" * n + "\n\\.\n")),
    ("PostgreSQL: catalog query", 100, lambda s, n: s.psql("SELECT " + "(" * n + "1" + ")" * n + " FROM pg_class")),
    ("Flight: record batch", 64, lambda s, n: s.flight(n)),
    ("webhook: body", 8 * MIB, lambda s, n: s.source(*WEBHOOK, numbers(n))),
    ("webhook: messages", 50_000, lambda s, n: s.source(*WEBHOOK, json.dumps([{"id": "a"}] * n).encode())),
    ("webhook: form", 8 * MIB, lambda s, n: s.source(*WEBHOOK, b"id=a" + b"&a=" * (n // 3), "application/x-www-form-urlencoded")),
    ("tracking: messages", 50_000, lambda s, n: s.source(*TRACKING, tracked("{}", n))),
    ("tracking: values", 10_000, lambda s, n: s.source(*TRACKING, tracked('{"a":[' + "1," * n + "1]}"))),
    ("tracking: nesting", 14, lambda s, n: s.source(*TRACKING, tracked(nested(n)))),
]


def attempt(name: str, size: int, is_past: bool, send: Callable[[Server, int], str]) -> bool:
    with serve() as (server, pid):
        refusal = send(server, size)
        seconds = time.monotonic() - server.began
        server.ask("COUNT")
        peak = max(peak_mib(pid), server.client_mib)
    holds = peak <= MEMORY_MIB and seconds <= SECONDS and (bool(refusal) or not is_past)
    print(f"{'ok  ' if holds else 'FAIL'} {name:32} {size:13,} {peak:4} MiB {seconds:5.1f} s  {' '.join(refusal.split())[:130] or 'accepted'}", flush=True)
    return holds


def main() -> int:
    interpreter = harness.python()
    if sys.executable != interpreter:
        return subprocess.run([interpreter, "-B", *sys.argv]).returncode
    chosen = [case for case in CASES if not sys.argv[1:] or any(part in case[0] for part in sys.argv[1:])]
    results = [attempt(name, size, size > limit, send) for name, limit, send in chosen for size in (limit * 95 // 100, limit * 10)]
    print(f"{sum(results)} of {len(results)} hold")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
