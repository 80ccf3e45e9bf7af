"""Runs a server with TLS and login, and a driver for a client.

A driver is a small program in the client's language. It posts the reply to its last command, and gets the next one as the answer.
Values that JSON cannot tell apart are tagged texts in both directions: int:7, decimal:1.50, float:2.5, and time: with milliseconds.
object: is a text that TypeScript has as an object with toJSON.
"""

import json
import os
import queue
import re
import secrets
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from proxy import PATIENCE, Handler, Listener

HERE = Path(__file__).resolve().parent
PAGE = b'<script type="module">import { serve } from "/conformance/driver.js"; serve("/");</script>'
CHROMIUM_FLAGS = "--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync"


@dataclass
class Server:
    port: int
    ca: str
    token: str  # of the administrator

    def __post_init__(self) -> None:
        self.url = f"https://127.0.0.1:{self.port}"
        self._tls = ssl.create_default_context(cadata=self.ca)

    def connect(self) -> HTTPConnection:
        return HTTPSConnection("127.0.0.1", self.port, context=self._tls)

    def post(self, path: str, body: str) -> Any:
        with closing(self.connect()) as connection:
            connection.request("POST", path, body.encode(), {"Authorization": f"Bearer {self.token}"})
            return json.load(connection.getresponse())

    def ask(self, base: str, statement: str) -> Any:
        """Returns the rows of a statement, or its message."""
        answer = self.post(f"/v1/query?base={base}", statement)
        if "error" in answer:
            raise RuntimeError(answer["error"]["rendered"])
        return answer.get("rows", answer.get("message"))


@contextmanager
def running(command: list[str], folder: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a program with its output in the file log, and ends it together with its children."""
    with (folder / "log").open("w") as log, subprocess.Popen(command, cwd=folder, stdout=log, stderr=log, start_new_session=True) as process:
        try:
            yield process
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)


@contextmanager
def serve(*flags: str) -> Iterator[Server]:
    muster = os.environ["MUSTER_BIN"]
    with TemporaryDirectory() as name:
        folder, token = Path(name), "mst_" + secrets.token_hex(32)
        subprocess.run([muster, "admin", "certs", "--dir", "certs", "--host", "127.0.0.1"], cwd=folder, check=True, capture_output=True)
        (folder / "token").write_text(token)
        flags += ("--certs", "certs", "--tls", "--login", "--admin-token-file", "token")
        with running([muster, "serve", "--ephemeral", "--http", "127.0.0.1:0", *flags], folder) as process:
            while not (serves := re.search(r"serves https://127\.0\.0\.1:(\d+)\D", (folder / "log").read_text())):
                if process.poll() is not None:
                    raise RuntimeError((folder / "log").read_text())
                time.sleep(0.02)
            yield Server(int(serves[1]), (folder / "certs" / "ca.crt").read_text(), token)


class Mailbox(Handler):
    server: Driver

    def do_GET(self) -> None:
        """Gives a browser its page, and the compiled client and driver."""
        if re.fullmatch(r"/(conformance|ts/src)/\w+\.js", path := self.path.partition("?")[0]):
            self.answer(200, {"Content-Type": "text/javascript"}, (HERE.parent / path[1:]).read_bytes())
        else:
            self.answer(200, {"Content-Type": "text/html"}, PAGE)

    def do_POST(self) -> None:
        self.server.replies.put(json.loads(self.read_body()) or {})
        self.answer(200, {"Access-Control-Allow-Origin": "*"}, json.dumps(self.server.commands.get()).encode())


class Driver(Listener):
    log: Path  # has what the program prints

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Mailbox)
        self.commands: queue.Queue[dict[str, Any]] = queue.Queue()
        self.replies: queue.Queue[dict[str, Any]] = queue.Queue()
        self.url = self.start()
        self.stuck = False
        self.lock = threading.Lock()  # for cases that run side by side

    def send(self, do: str, **given: object) -> None:
        self.commands.put({"do": do, **given})

    def reply(self) -> dict[str, Any]:
        try:
            return self.replies.get(timeout=0 if self.stuck else PATIENCE)
        except queue.Empty:
            self.stuck = True
            raise TimeoutError("the driver does not reply") from None


def command_of(language: str, url: str) -> list[str]:
    if language == "browser":
        sandbox = ["--no-sandbox"] if os.geteuid() == 0 else []
        only_loopback = "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
        return [shutil.which("chromium") or "chromium", *CHROMIUM_FLAGS.split(), *sandbox, only_loopback, "--no-proxy-server", "--user-data-dir=profile", url]
    script = f"import {{ serve }} from '{(HERE / 'driver.js').as_uri()}'; await serve('{url}')"
    return {
        "python": [sys.executable, str(HERE / "driver.py"), url],
        "node": ["node", "--input-type=module", "--eval", script],
        "go": [str(HERE / "driver"), url],
    }[language]


@contextmanager
def drive(language: str) -> Iterator[Driver]:
    driver = Driver()
    with TemporaryDirectory(ignore_cleanup_errors=True) as name, running(command_of(language, driver.url), Path(name)):
        driver.log = Path(name) / "log"
        try:
            driver.reply()
            yield driver
        finally:
            if driver.stuck:
                print(driver.log.read_text(), file=sys.stderr)
            driver.stop()


@contextmanager
def drive_beside(first: Driver, language: str) -> Iterator[Driver]:
    """Runs a further driver. That of TypeScript shares the program of the first, because a browser is costly to start."""
    if language not in ("node", "browser"):
        with drive(language) as driver:
            yield driver
        return
    driver = Driver()
    try:
        with first.lock:
            first.send("another", url=driver.url)
            first.reply()
        driver.reply()
        yield driver
    finally:
        driver.stop()
