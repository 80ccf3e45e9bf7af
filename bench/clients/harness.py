"""Installs drivers, and runs a server with TLS and login on loopback."""

import os
import re
import secrets
import shutil
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
MUSTER = str(ROOT / "muster")
CACHE = Path(os.environ.get("MUSTER_CLIENTS_DIR") or Path.home() / ".cache" / "muster-clients")


class Skipped(Exception):
    """A tool or a driver cannot be had on this machine."""


def tool(*names: str) -> str:
    """Returns the first of some programs that is on the PATH."""
    for name in names:
        if path := shutil.which(name):
            return path
    raise Skipped(f"{names[0]} is not on the PATH")


def install(*command: str, cwd: Path = CACHE) -> None:
    cwd.mkdir(parents=True, exist_ok=True)
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True)
    if done.returncode != 0:
        raise Skipped(f"{' '.join(command)} failed: {(done.stderr or done.stdout)[-300:]}")


def python(requirements: str = "requirements.txt") -> str:
    """Returns an interpreter that has the packages of a file."""
    interpreter = CACHE / "python" / "bin" / "python"
    if not interpreter.exists():
        install(sys.executable, "-m", "venv", "python")
    install(str(interpreter), "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r", str(HERE / requirements))
    return str(interpreter)


@dataclass
class Server:
    url: str
    ca: str  # the file
    token: str  # of the administrator
    pid: int = 0

    def ask(self, statement: str) -> str:
        request = urllib.request.Request(f"{self.url}/v1/query?base=shop&format=csv", statement.encode(), {"Authorization": f"Bearer {self.token}"})
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca)))
        with direct.open(request) as answer:
            return str(answer.read().decode())

    def create_token(self, definition: str) -> str:
        return str(re.findall(r"mst_\w+", self.ask(f"CREATE TOKEN {definition}"))[0])


@contextmanager
def serve(*flags: str) -> Iterator[Server]:
    """Runs a server with a data folder of its own."""
    with TemporaryDirectory(prefix="muster-clients-") as name:
        folder = Path(name)
        subprocess.run([MUSTER, "admin", "certs", "--dir", "certs", "--host", "localhost", "--host", "127.0.0.1"], cwd=folder, check=True, capture_output=True)
        ca, token = str(folder / "certs" / "ca.crt"), "mst_" + secrets.token_hex(32)
        (folder / "token").write_text(token)
        flags += ("--certs", "certs", "--tls", "--login", "--admin-token-file", "token")
        log = folder / "log"
        with log.open("w") as stderr:
            process = subprocess.Popen([MUSTER, "serve", "--data", "data", "--http", "127.0.0.1:0", *flags], cwd=folder, stderr=stderr)
        try:
            while not (serves := re.search(r"serves (http\S+)", log.read_text())):
                if process.poll() is not None:
                    raise RuntimeError(log.read_text())
                time.sleep(0.05)
            yield Server(serves[1], ca, token, process.pid)
        finally:
            process.kill()
            process.wait()
