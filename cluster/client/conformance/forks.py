"""What the Python client must do in forked workers, as under gunicorn --preload. .ci/small-clients runs it."""

import multiprocessing
import threading
import unittest

import muster
from harness import Server, serve
from proxy import PATIENCE

WORKERS = 3
NEVER = 3600  # seconds, of linger


def view(contact: str) -> dict[str, object]:
    return {"contact": contact, "time": "2026-01-05T09:00:00Z"}


class Forks(unittest.TestCase):
    server: Server

    def setUp(self) -> None:
        self.base = self._testMethodName
        self.server.ask("", f"CREATE BASE {self.base}")
        self.client = muster.Client(self.server.url, base=self.base, token=self.server.token, ca=self.server.ca)
        self.addCleanup(self.client.close)
        self.writer = self.client.writer("events/view", linger=NEVER)
        self.addCleanup(self.writer.close)

    def work(self, number: int) -> None:
        self.writer.add(view(f"worker {number}"))
        self.assertEqual(self.writer.close().rows, 1)

    def run_workers(self) -> None:
        for number in range(WORKERS):
            worker = multiprocessing.get_context("fork").Process(target=self.work, args=(number,))
            worker.start()
            self.addCleanup(worker.kill)
            worker.join(PATIENCE)
            self.assertEqual(worker.exitcode, 0)

    def assert_each_once(self, rows: int) -> None:
        self.writer.close()
        self.assertEqual(self.server.ask(self.base, "SELECT count(*), count(DISTINCT contact) FROM view"), [[rows, rows]])

    def test_workers_have_their_own_keys(self) -> None:
        self.run_workers()
        self.writer.add(view("parent"))
        self.assert_each_once(WORKERS + 1)

    def test_rows_and_totals_stay_with_the_parent(self) -> None:
        self.writer.add(view("sent"))
        self.writer.flush()
        self.writer.add(view("waiting"))
        self.run_workers()
        self.assert_each_once(WORKERS + 2)

    def test_locks_of_the_parent_block_no_worker(self) -> None:
        steps = threading.Barrier(2)
        transport = self.client._transport

        def hold_locks() -> None:
            with self.writer._changed, transport.session._lock, transport.nodes._lock, transport.nodes.all[0].server._lock:
                steps.wait()
                steps.wait()

        threading.Thread(target=hold_locks).start()
        steps.wait(PATIENCE)
        try:
            self.run_workers()
        finally:
            steps.wait()
        self.assert_each_once(WORKERS)


if __name__ == "__main__":
    with serve() as Forks.server:
        unittest.main()
