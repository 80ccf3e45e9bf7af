"""What the Python client must do with data frames. .ci/small-clients runs it with pyarrow and pandas."""

import unittest
from datetime import UTC, datetime
from decimal import Decimal

import muster
import pandas
from harness import Server, serve
from proxy import Exchange, Proxy, cut

ROWS = 70_000  # more than one record batch has
SELECT = "SELECT id, age, ltv, seen FROM contacts WHERE age >= $1 ORDER BY age"


def drop_end_mark(exchange: Exchange) -> None:
    """The answer is whole for HTTP, and ends between two messages of Arrow."""
    response, headers = exchange.forward()
    exchange.answer(response.status, headers, response.read()[:-8])


class Frames(unittest.TestCase):
    server: Server
    client: muster.Client

    @classmethod
    def setUpClass(cls) -> None:
        cls.server.ask("", "CREATE BASE shop")
        cls.client = cls.enterClassContext(muster.Client(cls.server.url, base="shop", token=cls.server.token, ca=cls.server.ca))
        with cls.client.writer("contacts", batch_rows=ROWS) as writer:
            for i in range(ROWS):
                writer.add({"id": f"c{i}", "age": i, "ltv": Decimal(i).scaleb(-2) if i % 7 else None, "seen": datetime.fromtimestamp(1.7e9 + i, UTC)})

    def test_has_the_rows_of_query(self) -> None:
        rows = self.client.query_arrow(SELECT, [5]).to_pylist()
        self.assertEqual(len(rows), ROWS - 5)
        self.assertEqual(rows, self.client.query(SELECT, [5]).rows)

    def test_no_rows_keep_their_columns(self) -> None:
        table = self.client.query_arrow(SELECT, [ROWS])
        self.assertEqual((table.num_rows, table.column_names), (0, ["id", "age", "ltv", "seen"]))

    def test_cells_of_a_frame_are_sent(self) -> None:
        age = pandas.Series([7]).iloc[0]
        self.assertEqual(self.client.query("SELECT id FROM contacts WHERE age = $1", [age]).rows, [{"id": "c7"}])
        with self.assertRaisesRegex(ValueError, "write None"):
            self.client.query("COUNT seen = $1", [pandas.NaT])

    def test_mistake_is_an_error(self) -> None:
        with self.assertRaisesRegex(muster.MusterError, "agee"):
            self.client.query_arrow("SELECT agee FROM contacts")

    def test_write_is_not_sent(self) -> None:
        with self.assertRaisesRegex(ValueError, "only reads"):
            self.client.query_arrow("DELETE FROM contacts WHERE age = 1")
        self.assertEqual(self.server.ask("shop", "COUNT TRUE"), [[ROWS]])

    def test_warning_is_logged(self) -> None:
        with self.assertLogs("muster", "WARNING"):
            self.client.query_arrow("SELECT id FROM contacts WHERE age > 5 AND age < 3")

    def test_cut_answer_is_an_error(self) -> None:
        with Proxy(self.server.connect) as proxy, muster.Client(proxy.url, base="shop", token=self.server.token) as client:
            for fault in cut, drop_end_mark:
                proxy.faults.append(fault)
                with self.subTest(fault.__name__), self.assertRaises(muster.MusterError) as raised:
                    client.query_arrow(SELECT, [0])
                self.assertEqual(raised.exception.code, "INCOMPLETE")


if __name__ == "__main__":
    with serve() as Frames.server:
        unittest.main()
