"""Compares an export by Flight with Arrow over HTTP, both with TLS and read by pyarrow. bench/performance does so with Go's clients."""

import http.client
import os
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

from harness import CACHE, Server, Skipped, python, serve

ROWS, TURNS = 600_000, 41
EXPORT = "SELECT id, created_at, age, country FROM contacts"
# By default glibc gives the buffers of gRPC back to the system after each message, and pays for their pages again.
KEEP_MEMORY = {"MALLOC_TRIM_THRESHOLD_": "268435456", "MALLOC_MMAP_THRESHOLD_": "16777216"}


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

    Reading = Callable[[pyarrow.RecordBatchReader], int]

    def over_flight(read: Reading) -> int:
        return read(client.do_get(flight.Ticket(EXPORT), options).to_reader())

    def over_http(read: Reading) -> int:
        connection.request("POST", "/v1/query?base=shop&format=arrow", EXPORT, {"Authorization": bearer})
        answer = connection.getresponse()
        rows = read(pyarrow.ipc.open_stream(answer))
        answer.read()
        return rows

    def timed(export: Callable[[Reading], int], read: Reading) -> tuple[float, float]:
        """Returns the rows a second, and the client's processor time in ms."""
        begin, processor = time.perf_counter(), time.process_time()
        if (rows := export(read)) != ROWS:
            raise RuntimeError(f"{rows} of {ROWS} rows came")
        return ROWS / (time.perf_counter() - begin), 1000 * (time.process_time() - processor)

    readings: dict[str, Reading] = {
        "batch by batch": lambda reader: sum(batch.num_rows for batch in reader),
        "into one table": lambda reader: reader.read_all().num_rows,
    }
    for how, read in readings.items():
        turns = [timed(over_flight, read) + timed(over_http, read) for _ in range(TURNS)]
        a, a_ms, b, b_ms = map(median, zip(*turns, strict=True))
        ratio = median(turn[0] / turn[2] for turn in turns)  # within each turn, since the speed of a shared machine drifts
        print(
            f"export with TLS to pyarrow, {how}, rows/s, medians of {TURNS} turns: Flight {a:.0f}, Arrow over HTTP {b:.0f}, "
            f"ratio {ratio:.2f}; the client computes for {a_ms:.0f} and {b_ms:.0f} ms"
        )


if __name__ == "__main__":
    if sys.argv[1:] == ["measure"]:
        with serve() as started:
            measure(started)
    else:
        try:
            CACHE.mkdir(parents=True, exist_ok=True)
            for settings in ({}, KEEP_MEMORY):
                print(f"\nclient's settings: {settings or 'none'}", flush=True)
                subprocess.check_call([python(), "-B", __file__, "measure"], env=os.environ | settings)
        except Skipped as why:
            print(f"SKIPPED the export to pyarrow: {why}")
