"""Asks three nodes by psql, on ports of --postgres, while one after the other is killed: in a COPY FROM, in an answer, and to end the quorum."""

import signal
import socket
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import MUSTER, Skipped, tool
from postgres import environment, psql

NODES = range(3)
ROWS = 200_000
PATIENCE = 180  # seconds


class Cluster:
    def __init__(self, folder: Path, stops: ExitStack) -> None:
        with ExitStack() as sockets:
            free = [f"127.0.0.1:{sockets.enter_context(socket.create_server(('127.0.0.1', 0))).getsockname()[1]}" for _ in range(3 * len(NODES))]
        self.folder, self.stops, self.http, self.peer, self.postgres = folder, stops, free[::3], free[1::3], free[2::3]
        self.admin("certs", "--dir", "certs", "--host", "127.0.0.1")
        self.nodes = [self.start(i) for i in NODES]
        self.await_answer(0, "SHOW NODES", "recovering")
        self.admin("init", "--url", f"http://{self.http[0]}")
        self.await_answer(0, "SHOW NODES", "n2", "n3")
        self.settle()

    def admin(self, *words: str) -> None:
        subprocess.run([MUSTER, "admin", *words], cwd=self.folder, check=True, stdout=subprocess.DEVNULL)

    def settle(self) -> None:
        self.admin("status", "--url", f"http://{self.http[0]}", "--wait", "--timeout", f"{PATIENCE}s")

    def start(self, i: int) -> subprocess.Popen[bytes]:
        ports = ["--http", self.http[i], "--postgres", self.postgres[i], "--peer", self.peer[i], "--join", ",".join(self.peer)]
        command = [MUSTER, "serve", "--name", f"n{i + 1}", "--data", f"data{i}", "--certs", "certs", *ports]
        node = self.stops.enter_context(subprocess.Popen(command, cwd=self.folder, stderr=subprocess.DEVNULL))
        self.stops.callback(node.kill)
        return node

    def kill(self, i: int) -> None:
        self.nodes[i].kill()
        self.nodes[i].wait()

    def settings(self, i: int, base: str = "shop") -> dict[str, str]:
        return {"PGHOST": "127.0.0.1", "PGPORT": self.postgres[i].partition(":")[2], "PGDATABASE": base, "PGUSER": "ann"}

    def await_answer(self, i: int, statement: str, *parts: str) -> None:
        deadline = time.monotonic() + PATIENCE
        while not all(part in psql(self.settings(i, "postgres"), statement) for part in parts):
            if time.monotonic() > deadline:
                raise TimeoutError(f"{statement} never had {parts}")
            time.sleep(0.2)

    def begin(self, statement: str) -> subprocess.Popen[str]:
        """Returns a psql that is asking the first node."""
        command, pipe = [tool("psql"), "-XAt", "-c", statement], subprocess.PIPE
        return subprocess.Popen(command, env=environment(self.settings(0)), stdin=pipe, stdout=pipe, stderr=pipe, text=True)


def check(name: str, holds: bool, seen: str) -> bool:
    print(f"{name}: {'ok' if holds else 'FAILED'}: {seen.strip()[:160]!r}", flush=True)
    return holds


def copy_through_a_kill(cluster: Cluster) -> bool:
    client = cluster.begin("COPY visit (contact, time) FROM STDIN")
    assert client.stdin
    rows = [f"c{i}\t2026-01-02 03:04:05+00\n" for i in range(ROWS)]
    client.stdin.writelines(rows[: ROWS // 2])
    cluster.kill(1)
    said = "".join(client.communicate("".join(rows[ROWS // 2 :])))
    stored = psql(cluster.settings(2), "SELECT count(*), count(DISTINCT contact) FROM visit")
    cluster.nodes[1] = cluster.start(1)
    cluster.await_answer(1, "SHOW BASES", "shop")
    cluster.settle()
    return check("a COPY stores each row once", (said.strip(), stored) == (f"COPY {ROWS}", f"{ROWS}|{ROWS}"), f"{said} {stored}")


def answer_through_a_kill(cluster: Cluster) -> bool:
    client = cluster.begin(f"COPY (SELECT id, id || '{'x' * 400}' FROM contacts) TO STDOUT")  # more than the buffers on its way hold
    assert client.stdout and client.stderr
    client.stdout.readline()
    cluster.kill(2)
    rows, said = 1 + sum(1 for _ in client.stdout), client.stderr.read()
    return check("an answer is whole or says that it is not", "not complete" in said if client.wait() else rows == ROWS, f"{rows} rows {said}")


def without_a_quorum(cluster: Cluster) -> bool:
    cluster.kill(1)
    local = psql(cluster.settings(0) | {"PGOPTIONS": "-c muster.consistency=local"}, "COUNT")
    client = cluster.begin("COUNT")
    cluster.await_answer(0, "SHOW QUERIES", "COUNT")
    client.send_signal(signal.SIGINT)
    said = client.communicate()[1]
    return check("without a quorum, a local read answers and a cancel ends another", local == str(ROWS) and "cancelled" in said, f"{local} {said}")


def main() -> int:
    tool("psql")
    with TemporaryDirectory(prefix="muster-failover-") as folder, ExitStack() as stops:
        cluster = Cluster(Path(folder), stops)
        psql(cluster.settings(1, "postgres"), "CREATE BASE shop", check=True)
        psql(cluster.settings(2), "CREATE EVENT visit (pages INT)", check=True)
        return int(not all(story(cluster) for story in (copy_through_a_kill, answer_through_a_kill, without_a_quorum)))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Skipped as missing:
        print(f"SKIPPED PostgreSQL's protocol on a cluster: {missing}")
