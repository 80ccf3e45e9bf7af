"""Compares an export by Flight with Arrow over HTTP, both with TLS and read by pyarrow. bench/doors does so with Go's clients."""

import http.client
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

from harness import CACHE, Server, Skipped, python, serve

ROWS, TURNS = 600_000, 15
EXPORT = "SELECT id, created_at, age, country FROM contacts"


def measure(server: Server) -> None:
    import pyarrow  # only the interpreter of harness.python has it
    from pyarrow import flight

    server.ask("CREATE BASE shop")
    address, bearer = server.url.removeprefix("https://"), f"Bearer {server.token}"
    client = flight.connect(f"grpc+tls://{address}", tls_root_certs=Path(server.ca).read_text())
    options = flight.FlightCallOptions(headers=[(b"base", b"shop"), (b"authorization", bearer.encode())])
    contacts = pyarrow.Table.from_pylist([{"id": f"contact-{i}", "age": i % 83, "country": f"K{i % 31}"} for i in range(ROWS)])
    with client.do_put(flight.FlightDescriptor.for_path("contacts"), contacts.schema, options)[0] as writer:
        writer.write_table(contacts, max_chunksize=65536)
    connection = http.client.HTTPSConnection(address, context=ssl.create_default_context(cafile=server.ca))

    def over_flight() -> pyarrow.Table:
        return client.do_get(flight.Ticket(EXPORT), options).read_all()

    def over_http() -> pyarrow.Table:
        connection.request("POST", "/v1/query?base=shop&format=arrow", EXPORT, {"Authorization": bearer})
        answer = connection.getresponse()
        table = pyarrow.ipc.open_stream(answer).read_all()
        answer.read()
        return table

    def rate(export: Callable[[], pyarrow.Table]) -> float:
        begin = time.perf_counter()
        if (rows := export().num_rows) != ROWS:
            raise RuntimeError(f"{rows} of {ROWS} rows came")
        return ROWS / (time.perf_counter() - begin)

    a, b = map(median, zip(*[(rate(over_flight), rate(over_http)) for _ in range(TURNS)]))
    print(f"export with TLS to pyarrow, rows/s, medians of {TURNS} turns: Flight {a:.0f}, Arrow over HTTP {b:.0f}, ratio {a / b:.2f}")


if __name__ == "__main__":
    if sys.argv[1:] == ["measure"]:
        with serve() as started:
            measure(started)
    else:
        try:
            CACHE.mkdir(parents=True, exist_ok=True)
            sys.exit(subprocess.call([python(), "-B", __file__, "measure"]))
        except Skipped as why:
            print(f"SKIPPED the export to pyarrow: {why}")
