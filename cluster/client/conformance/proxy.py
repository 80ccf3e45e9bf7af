"""A proxy on loopback between a client and a real server, which spoils the requests that a test names."""

import socket
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from email.message import Message
from http.client import HTTPConnection, HTTPException, HTTPResponse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

PATIENCE = 60  # seconds after which something that must happen counts as failed


class Listener(ThreadingHTTPServer):
    """Serves on a free port of loopback until it is stopped."""

    request_queue_size = 64  # for requests that come together

    def start(self) -> str:
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return f"http://127.0.0.1:{self.server_port}"

    def stop(self) -> None:
        self.shutdown()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with suppress(OSError, HTTPException):  # either side may hang up
            super().handle()

    def log_message(self, *_: Any) -> None:
        pass

    def read_body(self) -> bytes:
        return self.rfile.read(int(self.headers.get("Content-Length", 0)))

    def begin(self, status: int, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def answer(self, status: int, headers: dict[str, str], body: bytes) -> None:
        self.begin(status, headers | {"Content-Length": str(len(body))})
        self.wfile.write(body)


@dataclass
class Seen:
    path: str
    headers: Message
    body: bytes
    at: float


class Exchange(Handler):
    """One request. Each has a connection of its own, because libraries send again by themselves on one that was used before."""

    server: Proxy
    body: bytes

    def do_OPTIONS(self) -> None:
        self.body = b""
        relay(self)

    def do_POST(self) -> None:
        if self.server.unread:
            return self.server.unread.pop(0)(self)
        self.body = self.read_body()
        return self.server.note(Seen(self.path, self.headers, self.body, time.monotonic()))(self)

    def do_GET(self) -> None:
        if self.path not in ("/healthz", "/readyz"):
            return self.do_POST()
        self.body = b""
        self.server.probes.append(self.path)
        return self.server.on_probe(self)

    def forward(self) -> tuple[HTTPResponse, dict[str, str]]:
        """Returns the server's answer, and the headers to pass on."""
        headers = {name: value for name, value in self.headers.items() if name.lower() not in ("accept-encoding", "connection")}
        upstream = self.server.connect()
        upstream.request(self.command, self.path, self.body, headers | {"Connection": "close"})
        response = upstream.getresponse()
        return response, {name: value for name, value in response.getheaders() if name not in ("Content-Length", "Transfer-Encoding", "Trailer")}

    def stream(self, headers: dict[str, str], status: int, chunks: Iterator[bytes]) -> None:
        """Sends chunks without the last, empty one that says that the answer is whole."""
        self.begin(status, headers | {"Transfer-Encoding": "chunked"})
        for chunk in chunks:
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))


Fault = Callable[[Exchange], None]


class Proxy(Listener):
    def __init__(self, connect: Callable[[], HTTPConnection]) -> None:
        super().__init__(("127.0.0.1", 0), Exchange)
        self.connect = connect
        self.faults: list[Fault] = []  # for the next requests
        self.otherwise: Fault = relay
        self.unread: list[Fault] = []  # for the next requests, before their bodies are read
        self.seen: list[Seen] = []  # without probes
        self.probes: list[str] = []  # their paths
        self.on_probe: Fault = relay
        self._changed = threading.Condition()
        self.url = self.start()

    def note(self, request: Seen) -> Fault:
        with self._changed:
            self.seen.append(request)
            self._changed.notify_all()
            return self.faults.pop(0) if self.faults else self.otherwise

    def freeze(self) -> None:
        """From now on nothing is answered, as by a process that is stopped."""
        self.otherwise = self.on_probe = stall

    def wait_for(self, requests: int) -> None:
        with self._changed:
            if not self._changed.wait_for(lambda: len(self.seen) >= requests, PATIENCE):
                raise TimeoutError(f"{len(self.seen)} of {requests} requests have come")

    def header(self, name: str) -> list[str | None]:
        return [request.headers[name] for request in self.seen]


def relay(exchange: Exchange) -> None:
    response, headers = exchange.forward()
    with response:
        if response.length is not None:
            exchange.answer(response.status, headers, response.read())
        else:
            exchange.stream(headers, response.status, iter(response.read1, b""))
            exchange.wfile.write(b"0\r\n\r\n")


def hang_up(exchange: Exchange) -> None:
    exchange.close_connection = True


def drop(exchange: Exchange) -> None:
    """The server carries the request out, and the client hears nothing."""
    exchange.forward()[0].read()
    hang_up(exchange)


def cut(exchange: Exchange) -> None:
    """The connection ends in the middle of the answer."""
    response, headers = exchange.forward()
    body = response.read()
    exchange.stream(headers, response.status, iter([body[: len(body) // 2]]))


def truncate(exchange: Exchange) -> None:
    """The answer is whole for HTTP and for JSON, but lacks its end mark."""
    response, headers = exchange.forward()
    exchange.answer(response.status, headers, response.read().partition(b',"stats"')[0] + b"}")


def stall(exchange: Exchange) -> None:
    """Nothing more is sent until the client hangs up."""
    exchange.connection.recv(1, socket.MSG_PEEK)
    hang_up(exchange)


def freeze(exchange: Exchange) -> None:
    exchange.server.freeze()
    stall(exchange)


def freeze_after(fault: Fault) -> Fault:
    """The node falls silent after it has carried the request out, and has sent what the fault sends."""

    def both(exchange: Exchange) -> None:
        fault(exchange)
        freeze(exchange)

    return both


def delayed(seconds: float) -> Fault:
    def fault(exchange: Exchange) -> None:
        time.sleep(seconds)
        relay(exchange)

    return fault


def refuse(status: int, body: str, headers: dict[str, str] | None = None) -> Fault:
    shared = {"Connection": "close", "Access-Control-Allow-Origin": "*", "Access-Control-Expose-Headers": "*"}
    return lambda exchange: exchange.answer(status, shared | (headers or {}), body.encode())


def held(until: threading.Event, then: Fault = relay) -> Fault:
    def fault(exchange: Exchange) -> None:
        until.wait(PATIENCE)
        then(exchange)

    return fault


def after_lines(count: int, last: bytes | None = None, then: Fault | None = None) -> Fault:
    """A watch gets some lines, and then the given one or else the next without its line break."""

    def fault(exchange: Exchange) -> None:
        response, headers = exchange.forward()
        with response:
            lines = (response.readline() if i < count else last or response.readline()[:-1] for i in range(count + 1))
            exchange.stream(headers, response.status, lines)
        if then:
            then(exchange)

    return fault
