"""What each small client must do. .ci/small-clients builds the drivers, and runs: cases.py python|node|browser|go [TEST…]."""

import base64
import json
import queue
import socket
import sys
import threading
import time
import unittest
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from harness import HERE, Driver, Server, drive, drive_beside, serve
from proxy import (
    PATIENCE,
    Exchange,
    Handler,
    Listener,
    Proxy,
    after_lines,
    cut,
    delayed,
    drop,
    freeze,
    freeze_after,
    hang_up,
    held,
    refuse,
    relay,
    stall,
    truncate,
)

LANGUAGE = sys.argv[1]
TREE_SCHEMA = Path("docs/reference/tree.schema.json")  # the cases run in the root of the repository
BUSY = '{"error": {"code": "UNAVAILABLE", "reason": "BUSY", "message": "busy"}}'
UNKNOWN = '{"error": {"code": "UNAVAILABLE", "reason": "OUTCOME_UNKNOWN", "message": "the leader has changed"}}'
OVERLOADED = '{"error": {"code": "UNAVAILABLE", "reason": "OVERLOADED", "message": "too many writes"}}'
NEVER = 3600  # seconds, of linger
GOES_ON_WITHIN = 15  # seconds after a node has fallen silent
COPY = {"statement": "COPY contacts FROM 'n.csv'", "file": "id,n\na,1\n"}
ADD_ONE = "UPDATE contacts SET n = n + 1 WHERE id = 'a'"
VALUES = {
    "n": "int:9007199254740993",
    "price": "decimal:123456789012.123450",
    "ratio": "float:0.00012345678901234567",
    "seen": "time:1767323045123",
    "born": "1990-02-03",
    "tags": ["x", "y"],
    "vip": True,
    "note": 'é😀 "1.50" \\ 12345678901234567890\n',
}
# A type, a value of another type as a program has it, and what is stored. Null stands for a refusal.
CELLS = [
    ("INT", "31", "int:31"),
    ("INT", "31.5", None),
    ("DECIMAL(2)", "19.90", "decimal:19.90"),
    ("DECIMAL(2)", "19.999", None),
    ("FLOAT", "2.5", "float:2.5"),
    ("BOOL", "true", True),
    ("BOOL", "int:0", False),
    ("BOOL", "int:2", None),
    ("TEXT", "int:10115", "10115"),
    ("TEXT", "decimal:1.50", "1.50"),
    ("TEXT", True, "true"),
    ("DATE", "time:641520000000", "1990-05-01"),
    ("DATE", "time:641556000000", None),
    ("TIMESTAMP", "int:1767323045", "time:1767323045000"),
    ("TIMESTAMP", "object:2026-01-02T03:04:05Z", "time:1767323045000"),
    ("SET", "int:7", ["7"]),
    ("SET", ["int:7", True], ["7", "true"]),
]
not_in_a_browser = unittest.skipIf(LANGUAGE == "browser", "a browser chooses its authorities, and hides or repeats what fails on a connection")


def events(count: int) -> list[dict[str, object]]:
    return [{"contact": "a", "time": f"time:{1767323045000 + i}", "n": f"int:{i}"} for i in range(count)]


def session_token(*varints: bytes) -> str:
    return base64.urlsafe_b64encode(b"\x01" + b"".join(varints)).decode().rstrip("=")


class Case(unittest.TestCase):
    """Each test has a base, a proxy, and a client that goes through it."""

    server: Server
    driver: Driver
    receiver: str  # a URL that the server may post to

    def setUp(self) -> None:
        self.base = self._testMethodName[:60]
        self.server.ask("", f"CREATE BASE {self.base}")
        self.ask("CREATE ATTRIBUTE n INT", "CREATE EVENT tick (n INT)")
        self.proxy = self.new_proxy()
        self.connect()

    def new_proxy(self) -> Proxy:
        proxy = Proxy(self.server.connect)
        self.addCleanup(proxy.stop)
        return proxy

    def connect_to_three(self, **options: object) -> list[Proxy]:
        proxies = [self.proxy, self.new_proxy(), self.new_proxy()]
        self.connect(urls=[proxy.url for proxy in proxies], **options)
        return proxies

    def spread(self, proxies: list[Proxy], count: int, statement: str = "COUNT") -> list[int]:
        """Sends a statement some times, and returns how many requests each proxy has got meanwhile."""
        before = [len(proxy.seen) for proxy in proxies]
        for _ in range(count):
            self.query(statement)
        return [len(proxy.seen) - seen for proxy, seen in zip(proxies, before, strict=True)]

    def refusing_address(self) -> str:
        unused = socket.socket()
        self.addCleanup(unused.close)
        unused.bind(("127.0.0.1", 0))
        return f"http://127.0.0.1:{unused.getsockname()[1]}"

    def ask(self, *statements: str) -> Any:
        return [self.server.ask(self.base, statement) for statement in statements][-1]

    def do(self, command: str, **given: object) -> dict[str, Any]:
        self.driver.send(command, **given)
        reply = self.driver.reply()
        self.assertNotIn("error", reply)
        return reply

    def fails(self, code: str, command: str, **given: object) -> dict[str, Any]:
        self.driver.send(command, **given)
        reply = self.driver.reply()
        self.assertEqual(reply.get("error", {}).get("code"), code, reply)
        return dict(reply["error"])

    def connect(self, **options: object) -> None:
        self.do("client", **{"urls": [self.proxy.url], "base": self.base, "token": self.server.token, **options})

    def query(self, statement: str, params: object = None) -> dict[str, Any]:
        return self.do("query", statement=statement, params=params)

    def query_fails(self, code: str, statement: str = "SHOW BASES", params: object = None) -> dict[str, Any]:
        return self.fails(code, "query", statement=statement, params=params)

    def transition(self) -> dict[str, Any]:
        deadline = time.monotonic() + PATIENCE
        while (line := self.do("next"))["transition"] == "progress":
            self.assertLess(time.monotonic(), deadline, "only progress marks come")
        return line

    def assert_ticks(self, count: int) -> None:
        self.assertEqual(self.ask("SELECT n FROM tick ORDER BY n"), [[i] for i in range(count)])


class Query(Case):
    def test_parameter_is_read_as_a_cell(self) -> None:
        self.do("writer", table="contacts", linger=NEVER, callback=True)
        for i, (kind, value, stored) in enumerate(CELLS):
            with self.subTest(kind=kind, value=value):
                self.ask(f"CREATE ATTRIBUTE a{i} {kind}")
                self.do("add", rows=[{"id": "int:1", f"a{i}": value}])
                self.do("flush")
                upsert = f"UPSERT CONTACT $1 SET a{i} = $2"
                if stored is None:
                    self.query_fails("TYPE_MISMATCH", upsert, ["int:2", value])
                else:
                    self.query(upsert, ["int:2", value])
                self.assertEqual(self.query(f"SELECT a{i} AS a FROM contacts ORDER BY id")["rows"], [{"a": stored}] * 2)
                if stored is not None and kind != "SET":
                    self.assertEqual(self.query(f"COUNT a{i} = $1", [value])["rows"], [{"count": "int:2"}])
        self.do("close")

    def test_list_without_elements_excludes_nobody(self) -> None:
        self.ask("UPSERT CONTACT 'a'")
        self.assertEqual(self.query("COUNT id NOT IN $1", [[]])["rows"], [{"count": "int:1"}])

    def test_values_keep_their_digits(self) -> None:
        for attribute in ("price DECIMAL(6)", "ratio FLOAT", "seen TIMESTAMP", "born DATE", "tags SET", "vip BOOL", "note TEXT"):
            self.ask(f"CREATE ATTRIBUTE {attribute}")
        upsert = self.query("UPSERT CONTACT 'a' SET " + ", ".join(f"{name} = ${name}" for name in VALUES), VALUES)
        self.assertEqual(upsert["message"], "1 contact created")
        self.do("writer", table="contacts", linger=NEVER)
        self.do("add", rows=[{"id": "b", **VALUES}, {"id": "c", "n": "int:-7"}])
        self.do("close")
        self.assertEqual(self.ask("COUNT n = 9007199254740993 AND price = 123456789012.12345"), [[2]])
        result = self.query(f"SELECT {', '.join(VALUES)} FROM contacts WHERE id IN $1 ORDER BY id", [["a", "b", "c"]])
        self.assertEqual(result["rows"], [VALUES, VALUES, dict.fromkeys(VALUES) | {"n": "int:-7"}])
        self.assertEqual(result["columns"][1], {"name": "price", "type": "DECIMAL(6)"})

    def test_name_of_a_column_may_have_a_percent_sign(self) -> None:
        self.ask('CREATE ATTRIBUTE "%s off" INT')
        self.do("writer", table="contacts", linger=NEVER)
        self.do("add", rows=[{"id": "a", "%s off": "int:20"}, {"%s off": "int:30", "id": "b"}])
        self.do("close")
        self.assertEqual(self.ask('SELECT sum("%s off") FROM contacts'), [[50]])

    def test_nan_is_not_sent_as_null(self) -> None:
        self.query_fails("USAGE", "UPSERT CONTACT 'a' SET n = $1", ["float:NaN"])
        self.assertEqual(self.proxy.seen, [])

    def test_errors_have_code_position_and_hint(self) -> None:
        error = self.query_fails("UNKNOWN_NAME", "SELECT id,\n  nope FROM contacts")
        self.assertEqual((error["line"], error["column"], error["status"]), (2, 3, 404))
        self.assertIn("nope", error["message"])
        self.assertIn("the attributes are", error["hint"])

    def test_a_script_runs_with_its_values_and_its_base(self) -> None:
        name = self.do("quote", name='a "b"; c')["quoted"]
        script = f"""CREATE BASE scripted WITH (timezone = $zone); -- a comment; with $nothing
            USE scripted; CREATE SEGMENT {name} AS id = 'x;$y' OR id = $id;
            CREATE SOURCE web TRACKING"""
        self.assertIn("$id, $zone", self.fails("INVALID", "script", script=script, params={})["message"])
        results = self.do("script", script=script, params={"zone": "Asia/Tokyo", "id": "a"})["results"]
        self.assertEqual([result["message"] for result in results[:3]], ["base scripted created", "", 'segment a "b"; c created'])
        self.assertEqual(results[3]["message"].split()[-1], results[3]["secret"])
        self.assertEqual(self.query("SHOW SEGMENTS")["rows"], [])

    def test_a_script_stops_at_its_first_error(self) -> None:
        error = self.fails("SYNTAX", "script", script="UPSERT CONTACT 'a';\nCOUNT n >;", params={})
        self.assertEqual((error["line"], self.ask("COUNT")), (2, [[0]]))
        error = self.fails("UNKNOWN_NAME", "script", script="\nUPSERT CONTACT 'é'; COUNT nope;\nUPSERT CONTACT 'b'", params={})
        self.assertEqual((error["line"], error["column"], self.ask("COUNT")), (2, 27, [[1]]))
        self.assertEqual([result["message"] for result in error["results"]], ["1 contact created"])

    def test_copy_sends_a_file(self) -> None:
        file = "id,n\na,1\nb,many\n"
        self.assertIn("copy(statement, file)", self.query_fails("INVALID", "COPY contacts FROM 'n.csv'")["hint"])
        self.fails("SYNTAX", "copy", statement="COPY contacts", file=file)
        self.driver.send("copy", statement="COPY contacts FROM 'n.csv'", file=file)
        self.assertIn("many", self.driver.reply()["error"]["message"])
        copied = self.do("copy", statement="COPY contacts FROM 'n.csv' ON ERROR SKIP", file=file)
        self.assertEqual((copied["rejected"], self.ask("SELECT id, n FROM contacts")), (1, [["a", 1]]))

    def test_warnings_are_passed_on(self) -> None:
        self.assertEqual(self.query("COUNT n = NULL")["warnings"], ["a comparison with NULL is never true"])

    def test_warnings_of_statements_without_rows_are_passed_on(self) -> None:
        for statement, warning in (
            ("CREATE SOURCE esp WEBHOOK INTO tick (contact = c, time = t)", "stored twice"),
            ("CREATE SEGMENT nobody AS n = NULL", "never true"),
        ):
            self.assertIn(warning, " ".join(self.query(statement)["warnings"]))
        self.assertFalse(self.query("TRACK tick FOR 'a'")["warnings"])

    def test_answer_without_its_end_is_an_error(self) -> None:
        for fault in (cut, truncate):
            self.proxy.faults = [fault]
            self.query_fails("INCOMPLETE")

    def test_watch_is_no_query(self) -> None:
        self.ask("CREATE LIVE SEGMENT s AS n > 0")
        self.query_fails("INVALID", "WATCH SEGMENT s")

    def test_session_is_carried_along(self) -> None:
        self.connect(consistency="session")
        self.do("writer", table="events/tick", linger=NEVER)
        self.do("add", rows=events(1))
        self.do("close")
        self.assertEqual(self.query("COUNT DID tick")["rows"], [{"count": "int:1"}])
        self.assertTrue(self.proxy.header("Muster-Session")[1])
        self.assertEqual(self.proxy.header("Muster-Consistency")[1], "session")

    def test_older_session_token_loses_nothing(self) -> None:
        tokens = session_token(b"\x80\x02", b"\x05", b"\x80\x01"), session_token(b"\xff\x01", b"\x07", b"\x7f")
        self.proxy.faults = [refuse(200, '{"message": ""}', {"Muster-Session": token}) for token in (*tokens, "")]
        for _ in range(3):
            self.query("SHOW BASES")
        self.assertEqual(self.proxy.header("Muster-Session")[2], session_token(b"\x80\x02", b"\x07", b"\x80\x01"))

    def test_read_is_sent_again(self) -> None:
        for read in ("select count(*) AS c FROM contacts", "WITH counted AS (SELECT n FROM contacts) SELECT count(*) AS c FROM counted"):
            self.proxy.faults = [drop, refuse(502, "<html>"), refuse(503, BUSY)]
            self.assertEqual(self.query(read)["rows"], [{"c": "int:0"}])

    def test_track_counts_once(self) -> None:
        self.proxy.faults = [drop, cut]
        self.query("TRACK tick FOR 'a' (n = 0)")
        self.assert_ticks(1)

    def test_send_counts_once(self) -> None:
        self.ask("UPSERT CONTACT 'a'")
        self.proxy.faults = [drop, cut]
        self.query("TRACK mailed FOR contacts WHERE TRUE ID 'w1'")
        self.assertEqual(self.ask("SELECT contact FROM mailed"), [["a"]])

    def test_statement_whose_key_is_refused_is_sent_once_without_it(self) -> None:
        again = "TRACK mailed FOR contacts WHERE TRUE ID 'w1' AGAIN"
        self.ask("UPSERT CONTACT 'a'")
        self.assertEqual(self.query(again)["message"], "1 event stored")
        self.assertEqual([bool(key) for key in self.proxy.header("Idempotency-Key")], [True, False])
        self.do("script", script=again, params={})
        self.proxy.faults = [relay, refuse(503, UNKNOWN)]
        self.assertEqual(self.query_fails("UNAVAILABLE", again)["reason"], "OUTCOME_UNKNOWN")

    def test_every_kind_of_statement_runs(self) -> None:
        script = (HERE / "statements.sql").read_text()
        self.do("script", script=script, params={"url": self.receiver})
        self.assertIn("no statement with number", self.query_fails("UNKNOWN_NAME", "KILL 999999999")["message"])
        self.assertIn("writes no files", self.query_fails("INVALID", "COPY (SELECT id FROM contacts) TO 'a.csv'")["message"])
        kinds = {"kill", "copy_to", "copy_from", "watch"}  # the last two have calls and cases of their own
        for statement in self.server.post("/v1/split", script)["statements"]:
            kinds.add(self.server.post(f"/v1/check?base={self.base}", statement["text"])["tree"]["type"])
        schema = json.loads(TREE_SCHEMA.read_text())
        self.assertEqual(kinds, {kind["if"]["properties"]["type"]["const"] for kind in schema["$defs"]["statement"]["allOf"]})

    def test_update_is_sent_again_only_if_it_changed_nothing(self) -> None:
        self.ask("UPSERT CONTACT 'a' SET n = 0")
        for fault in (refuse(503, UNKNOWN), refuse(504, "<html>", {"Retry-After": "0"})):
            self.proxy.faults = [fault]
            self.assertEqual(self.query_fails("UNAVAILABLE", ADD_ONE)["reason"], "OUTCOME_UNKNOWN")
        self.proxy.faults = [refuse(503, BUSY, {"Retry-After": "0"})]
        self.query(ADD_ONE)
        self.assertEqual(self.ask("SELECT n FROM contacts"), [[1]])

    @not_in_a_browser
    def test_update_whose_answer_is_lost_is_not_repeated(self) -> None:
        self.ask("UPSERT CONTACT 'a' SET n = 0")
        self.connect(urls=[self.refusing_address(), self.proxy.url])
        self.proxy.faults = [drop]
        self.assertEqual(self.query_fails("UNAVAILABLE", ADD_ONE)["reason"], "OUTCOME_UNKNOWN")
        self.assertEqual(self.ask("SELECT n FROM contacts"), [[1]])


class Connection(Case):
    def test_next_address_is_tried_and_kept(self) -> None:
        second = self.new_proxy()
        self.proxy.otherwise = refuse(503, BUSY)
        self.connect(urls=[self.refusing_address(), self.proxy.url, second.url])
        self.query("SHOW BASES")
        self.query("SHOW BASES")
        self.assertEqual((len(self.proxy.seen), len(second.seen)), (1, 2))

    @not_in_a_browser
    def test_wrong_address_fails_at_once(self) -> None:
        self.connect(urls=[self.refusing_address()], retry_for=NEVER)
        self.assertIn("cannot connect", self.query_fails("UNAVAILABLE")["message"])

    @not_in_a_browser
    def test_tls_needs_the_authority(self) -> None:
        self.connect(urls=[self.server.url])
        self.assertIn("ca.crt", self.query_fails("UNAVAILABLE")["hint"])
        self.connect(urls=[self.server.url], ca=self.server.ca)
        self.query("CREATE LIVE SEGMENT s AS DID tick")
        self.do("writer", table="events/tick", linger=NEVER, batch_rows=2)
        self.do("add", rows=events(5))
        self.do("close")
        self.assert_ticks(5)
        self.do("watch", segments=["s"], position="start", fields=[])
        self.assertEqual(self.transition()["contact"], "a")

    def test_user_logs_in(self) -> None:
        self.ask(f"CREATE USER maria PASSWORD 'zażółć: gęślą jaźń' ROLES read ON {self.base}")
        self.connect(token="", user="maria", password="zażółć: gęślą jaźń")
        self.query("COUNT n = 1")
        self.connect(token="")
        self.query_fails("UNAUTHENTICATED")

    def test_redirect_is_not_followed(self) -> None:
        elsewhere = self.new_proxy()
        self.proxy.faults = [refuse(status, "", {"Location": elsewhere.url + "/v1/query"}) for status in (302, 307)]
        for _ in range(2):
            self.assertIn("redirect", self.query_fails("BAD_ANSWER")["hint"])
        self.assertEqual(elsewhere.seen, [])

    def test_mistakes_are_refused_before_any_request(self) -> None:
        self.assertIn("without TLS", self.fails("USAGE", "client", urls=["http://db.invalid"], token="t")["message"])
        self.assertNotIn("secret", self.fails("USAGE", "client", urls=["http://u:secret@127.0.0.1"])["message"])
        self.assertNotIn("secret", self.fails("USAGE", "client", urls=[self.proxy.url], token="secret\n")["message"])
        self.fails("USAGE", "client", urls=["127.0.0.1:7070"])
        self.fails("USAGE", "client", urls=[])
        self.fails("USAGE", "client", urls=[self.server.url], ca="certs/ca.crt")
        self.connect()
        self.fails("USAGE", "writer", table="tick", linger=NEVER)


class Overload(Case):
    def test_refused_writes_wait_and_are_applied_once(self) -> None:
        self.ask("UPSERT CONTACT 'a' SET n = 0")
        proxies = self.connect_to_three()
        for statement in (ADD_ONE, "INSERT INTO contacts (id, n) VALUES ('b', 7)", "TRACK tick FOR 'a' (n = 0)"):
            self.proxy.faults = [refuse(429, OVERLOADED, {"Retry-After": "1" if statement == ADD_ONE else "0"})]
            self.assertEqual(self.spread(proxies, 1, statement), [2, 0, 0])
        self.assertGreater(self.proxy.seen[1].at - self.proxy.seen[0].at, 0.95)
        self.assertEqual(self.ask("SELECT n FROM contacts ORDER BY id"), [[1], [7]])
        self.assert_ticks(1)

    def test_write_that_stays_refused_has_a_known_outcome(self) -> None:
        self.connect(retry_for=0.1)
        self.proxy.otherwise = refuse(429, OVERLOADED, {"Retry-After": "0"})
        self.assertEqual(self.query_fails("UNAVAILABLE", ADD_ONE)["reason"], "OVERLOADED")
        self.assertEqual(self.fails("UNAVAILABLE", "copy", **COPY)["reason"], "OVERLOADED")

    @not_in_a_browser
    def test_copy_that_is_refused_unread_is_sent_again(self) -> None:
        def refuse_unread(exchange: Exchange) -> None:
            refuse(429, OVERLOADED, {"Retry-After": "0"})(exchange)
            exchange.connection.shutdown(socket.SHUT_WR)
            time.sleep(0.5)  # as the server does before it resets the connection

        self.connect_to_three()
        self.proxy.unread = [refuse_unread]
        self.proxy.faults = [refuse(200, '{"result": {"stored": 1}}')]
        file = "x" * (12 << 20)  # more than the sockets hold
        self.assertEqual(self.do("copy", statement=COPY["statement"], file=file)["stored"], 1)
        self.assertEqual([len(request.body) for request in self.proxy.seen], [len(file)])


class Spreading(Case):
    def test_reads_are_spread_and_writes_are_not(self) -> None:
        proxies = self.connect_to_three()
        self.assertEqual(self.spread(proxies, 3, "TRACK tick FOR 'a'"), [3, 0, 0])
        self.assertEqual(self.spread(proxies, 12), [4, 4, 4])
        self.assertEqual([proxy.probes for proxy in proxies], [[], [], []])

    def test_every_third_read_is_spread_too(self) -> None:
        proxies = self.connect_to_three()
        for proxy in proxies:
            proxy.otherwise = refuse(200, '{"message": ""}')
        for _ in range(16):
            self.query("COUNT")
            self.spread(proxies, 2, "SHOW BASES")
        counts = [sum(b"COUNT" in request.body for request in proxy.seen) for proxy in proxies]
        self.assertLess(max(counts), 16)  # by chance, this fails in one of 14 million runs

    def test_the_server_agrees_on_what_is_a_read(self) -> None:
        proxies = self.connect_to_three()
        for proxy in proxies:
            proxy.otherwise = refuse(200, '{"message": ""}')
        for statement in (
            "-- for the preview\n/* of * a / form **/ count",
            "(SELECT id FROM contacts) UNION (SELECT id FROM contacts)",
            "WITH a AS (SELECT n FROM contacts) SELECT n FROM a",
            "REPORT CAMPAIGN spring",
            f"-- SELECT\n{ADD_ONE}",
            f"/* a */ {ADD_ONE} AND n IN /* b */ (SELECT n FROM contacts)",
            f"/*/ SELECT */ {ADD_ONE}",
        ):
            checked = self.server.post(f"/v1/check?base={self.base}", statement)
            self.assertTrue(checked["canonical"], checked)
            self.assertEqual(self.spread(proxies, 3, statement), [1, 1, 1] if checked["read_only"] else [3, 0, 0], statement)

    def test_with_is_a_read_only_before_a_query(self) -> None:
        proxies = self.connect_to_three()
        for proxy in proxies:
            proxy.otherwise = refuse(200, '{"message": ""}')
        for read in (
            "with a (n) as (select (1)), b as (select ') UPDATE' from a) /* ) DELETE */ select n from a",
            '(WITH "a) update" AS (SELECT 1) -- ) INSERT\n SELECT 1)',
            "WITH a AS (SELECT n FROM contacts) (SELECT n FROM a) UNION (SELECT n FROM a)",
            "WITH updated AS (SELECT count(*) FROM contacts) COUNT",
        ):
            self.assertEqual(self.spread(proxies, 3, read), [1, 1, 1], read)
        for write in (
            f"WITH a AS (SELECT 1) {ADD_ONE}",
            "with a (n) as (select 1), b as (select 'it''s ) SELECT') insert into tick (n) select n from a",
            'WITH "a) SELECT" AS (WITH b AS (SELECT 1) SELECT 1) /* SELECT */ -- SELECT\nDELETE FROM tick WHERE n IN (SELECT 1)',
            "WITH a AS (DELETE FROM tick RETURNING n) SELECT n FROM a",
            "WITH a AS (SELECT 1) TRACK tick FOR contacts WHERE n IN (SELECT 1) ID 'x' AGAIN",
            "WITH a AS (SELECT 1",
        ):
            self.assertEqual(self.spread(proxies, 3, write), [3, 0, 0], write)
        self.proxy.faults = [refuse(503, UNKNOWN)]
        self.assertEqual(self.query_fails("UNAVAILABLE", f"WITH a AS (SELECT 1) {ADD_ONE}")["reason"], "OUTCOME_UNKNOWN")

    def test_prefer_first_keeps_reads_at_the_first_that_works(self) -> None:
        proxies = self.connect_to_three(prefer_first=True)
        self.assertEqual(self.spread(proxies, 3), [3, 0, 0])
        self.proxy.otherwise = self.proxy.on_probe = refuse(503, BUSY)
        self.assertEqual(self.spread(proxies, 3), [1, 3, 0])

    def test_every_node_gets_the_token_of_the_last_write(self) -> None:
        proxies = self.connect_to_three(consistency="session")
        token = session_token(b"\x07")
        self.proxy.faults = [refuse(200, '{"message": ""}', {"Muster-Session": token})]
        self.query(ADD_ONE)
        for proxy in proxies:
            proxy.otherwise = refuse(200, '{"message": ""}')
        self.assertEqual(self.spread(proxies, 3), [1, 1, 1])
        for proxy in proxies:
            self.assertEqual((proxy.header("Muster-Session")[-1], proxy.header("Muster-Consistency")[-1]), (token, "session"))

    def test_session_sees_a_copy_which_has_no_token(self) -> None:
        self.connect(consistency="session")
        self.do("copy", **COPY)
        self.query("COUNT")
        self.assertEqual(self.proxy.header("Muster-Consistency")[-1], "linearizable")

    @unittest.skipIf(LANGUAGE == "go", "it reads trailers")
    def test_session_sees_a_write_whose_token_is_in_a_trailer(self) -> None:
        self.connect(consistency="session")
        for rows, level in ((1, "session"), (20_000, "linearizable")):
            self.query(f"INSERT INTO contacts (id) SELECT concat('c{rows}-', i) FROM generate_series(1, {rows}) g (i) RETURNING id")
            self.query("COUNT")
            self.assertEqual(self.proxy.header("Muster-Consistency")[-1], level)


class Waiting(Case):
    """These cases wait for the clients' default times, so they run side by side, each with a driver of its own."""

    def setUp(self) -> None:
        stack = ExitStack()
        self.addCleanup(stack.close)
        self.driver = stack.enter_context(drive_beside(Case.driver, LANGUAGE))
        super().setUp()
        self.ask("UPSERT CONTACT 'a' SET n = 0")
        self.proxies = self.connect_to_three()

    @contextmanager
    def in_time(self) -> Iterator[None]:
        began = time.monotonic()
        yield
        self.assertLess(time.monotonic() - began, GOES_ON_WITHIN)

    def assert_first_is_left(self) -> None:
        self.assertEqual(self.spread(self.proxies, 1, "TRACK tick FOR 'other'"), [0, 1, 0])
        self.assertEqual(self.spread(self.proxies, 4)[0], 0)

    def assert_n(self, n: int) -> None:
        self.assertEqual(self.ask("SELECT n FROM contacts WHERE id = 'a'"), [[n]])

    def count_until_first_gets_one(self) -> None:
        with self.in_time():
            for _ in range(GOES_ON_WITHIN * 10):
                if self.spread(self.proxies, 1)[0]:
                    return
                time.sleep(0.1)

    def test_read_leaves_a_silent_node(self) -> None:
        self.proxy.freeze()
        with self.in_time():
            self.assertEqual(self.query("COUNT")["rows"], [{"count": "int:1"}])
        self.assert_first_is_left()

    def test_script_leaves_a_silent_node(self) -> None:
        self.proxy.freeze()
        with self.in_time():
            self.do("script", script=f"{ADD_ONE}; COUNT", params={})
        self.assert_n(1)

    def test_read_leaves_a_node_that_falls_silent_in_the_answer(self) -> None:
        self.proxy.faults = [freeze_after(cut)]
        with self.in_time():
            self.assertEqual(self.query("SELECT id FROM contacts")["rows"], [{"id": "a"}])

    def test_track_leaves_a_silent_node_and_counts_once(self) -> None:
        self.proxy.faults = [freeze_after(drop)]
        with self.in_time():
            self.query("TRACK tick FOR 'a' (n = 0)")
        self.assert_ticks(1)

    def test_batch_leaves_a_silent_node_and_counts_once(self) -> None:
        self.proxy.faults = [freeze_after(drop)]
        self.do("writer", table="events/tick", linger=NEVER, batch_rows=2)
        with self.in_time():
            self.do("add", rows=events(5))
            self.do("close")
        self.assert_ticks(5)

    def test_update_on_a_silent_node_is_not_repeated(self) -> None:
        self.proxy.faults = [freeze_after(drop)]
        with self.in_time():
            self.assertEqual(self.query_fails("UNAVAILABLE", ADD_ONE)["reason"], "OUTCOME_UNKNOWN")
        self.assert_n(1)
        self.assert_first_is_left()

    def test_copy_on_a_silent_node_is_not_repeated(self) -> None:
        self.proxy.faults = [freeze_after(cut)]
        with self.in_time():
            self.driver.send("copy", **COPY)
            self.assertEqual(self.driver.reply()["error"]["reason"], "OUTCOME_UNKNOWN")
        self.assert_first_is_left()

    def test_upload_that_a_silent_node_does_not_read_ends(self) -> None:
        self.proxy.freeze()
        self.proxy.unread = [lambda _: time.sleep(PATIENCE)]
        with self.in_time():
            error = self.fails("UNAVAILABLE", "copy", statement=COPY["statement"], file="x" * (12 << 20))
        self.assertEqual(error["reason"], "OUTCOME_UNKNOWN")

    def test_watch_leaves_a_silent_node(self) -> None:
        self.ask("CREATE LIVE SEGMENT s AS n > 0")
        self.proxy.faults = [after_lines(1, b" ", then=freeze)]
        self.do("watch", segments=["s"], position=None, fields=[])
        self.do("next")
        self.ask(ADD_ONE)
        with self.in_time():
            self.assertEqual(self.transition()["contact"], "a")

    def update_past(self, scheme: str, packets_are_dropped: bool) -> None:
        listener = socket.create_server(("127.0.0.1", 0), backlog=0 if packets_are_dropped else 8)
        self.addCleanup(listener.close)
        if packets_are_dropped:  # as Linux does once the backlog is full
            self.addCleanup(socket.create_connection(listener.getsockname()).close)
        self.connect(urls=[f"{scheme}://127.0.0.1:{listener.getsockname()[1]}", self.proxy.url])
        with self.in_time():
            self.query(ADD_ONE)
        self.assert_n(1)

    @not_in_a_browser
    @unittest.skipUnless(sys.platform == "linux", "other systems refuse the connection")
    def test_update_goes_on_if_its_connection_hangs(self) -> None:
        self.update_past("http", packets_are_dropped=True)

    @not_in_a_browser
    def test_update_goes_on_if_its_handshake_hangs(self) -> None:
        self.update_past("https", packets_are_dropped=False)

    def test_node_is_left_when_the_deadline_passes(self) -> None:
        self.proxy.freeze()
        self.fails("USAGE", "query", statement="COUNT", params=None, deadline=1)
        self.assert_first_is_left()

    def test_healthy_node_is_back_after_a_deadline(self) -> None:
        self.proxy.faults = [stall]
        self.fails("USAGE", "query", statement="COUNT", params=None, deadline=1)
        self.count_until_first_gets_one()
        self.assertEqual(self.proxy.probes, ["/readyz"])

    def test_slow_statement_is_not_interrupted(self) -> None:
        self.proxy.faults = [delayed(8)]
        self.assertEqual(self.spread(self.proxies, 1, ADD_ONE), [1, 0, 0])
        self.assert_n(1)
        self.assertIn("/healthz", self.proxy.probes)

    def test_node_that_refuses_probes_may_finish(self) -> None:
        self.proxy.faults, self.proxy.on_probe = [delayed(8)], hang_up
        self.assertEqual(self.spread(self.proxies, 1), [1, 0, 0])
        self.assertIn("/healthz", self.proxy.probes)

    def test_slow_statements_share_their_probes(self) -> None:
        self.connect_to_three(prefer_first=True)
        self.proxy.otherwise, self.proxy.on_probe = delayed(5), delayed(1)
        self.do("queries", statement="COUNT", count=5)  # a browser has six connections to an address
        self.assertIn(len(self.proxy.probes), (1, 2))

    def test_only_node_is_waited_for(self) -> None:
        self.connect()
        self.proxy.faults, self.proxy.on_probe = [delayed(8)], stall
        self.query(ADD_ONE)
        self.assertEqual(self.proxy.probes, [])

    def test_timeout_on_a_healthy_node_fails_once(self) -> None:
        self.proxy.otherwise = stall
        for urls in ([self.proxy.url], [proxy.url for proxy in self.proxies]):
            self.connect(urls=urls, timeout=0.5, retry_for=5)
            self.assertIn("timed out", self.query_fails("UNAVAILABLE", "COUNT")["message"])
            self.assertEqual(self.query_fails("UNAVAILABLE", "TRACK tick FOR 'a'")["reason"], "OUTCOME_UNKNOWN")
        self.assertEqual([len(proxy.seen) for proxy in self.proxies], [4, 0, 0])

    def test_timeout_on_a_silent_node_fails_over(self) -> None:
        self.connect(urls=[proxy.url for proxy in self.proxies], timeout=2)
        self.proxy.freeze()
        self.query("COUNT")
        self.assert_first_is_left()

    def test_retries_count_from_the_first_failure(self) -> None:
        self.connect(urls=[proxy.url for proxy in self.proxies], retry_for=3)
        self.proxy.freeze()
        with self.in_time():
            self.query("COUNT")

    def test_silent_node_is_tried_last(self) -> None:
        self.proxy.freeze()
        for proxy in self.proxies[1:]:
            proxy.faults = [refuse(503, BUSY)] * 2
        self.assertEqual(self.spread(self.proxies, 1)[0], 1)

    def test_node_gets_reads_again_once_it_is_ready(self) -> None:
        self.proxy.faults, self.proxy.on_probe = [refuse(503, BUSY)], refuse(503, "{}")
        self.query("COUNT")
        with self.in_time():
            for _ in range(GOES_ON_WITHIN * 10):
                self.assertEqual(self.spread(self.proxies, 1)[0], 0)
                if self.proxy.probes:
                    break
                time.sleep(0.1)
        self.assertEqual(self.spread(self.proxies, 6)[0], 0)
        self.proxy.on_probe = relay
        self.count_until_first_gets_one()
        self.assertEqual(self.proxy.probes, ["/readyz"] * 2)

    def test_weak_reads_follow_a_write_for_a_while(self) -> None:
        for level in ("local", "bounded 5s"):
            self.connect(urls=[proxy.url for proxy in self.proxies], consistency=level)
            self.assertEqual(self.spread(self.proxies, 1), [1, 0, 0])
            self.query(ADD_ONE)
            self.assertEqual(self.spread(self.proxies, 1), [1, 0, 0])
            time.sleep(2)
            self.assertEqual(self.spread(self.proxies, 2), [0, 1, 1])


class Writer(Case):
    def test_totals_are_returned(self) -> None:
        self.ask("ALTER EVENT tick ID n")
        self.do("writer", table="events/tick", linger=NEVER, batch_rows=2, callback=True)
        self.do("add", rows=events(3))
        self.assertEqual(self.do("flush")["totals"]["events"], 3)
        self.do("add", rows=[*events(1), {**events(1)[0], "n": "many"}])
        totals = {name: count for name, count in self.do("close")["totals"].items() if count}
        self.assertEqual(totals, {"rows": 5, "created": 1, "events": 3, "duplicates": 1, "rejected": 1})

    def test_notes_are_reported_once_each(self) -> None:
        self.do("writer", table="events/tick", linger=NEVER, batch_rows=1, callback=True)
        self.do("add", rows=[{**events(1)[0], "nothing": None, "campain": value} for value in ("int:1", "decimal:1.5", "int:2")])
        notes = self.do("close")["notes"]
        self.assertEqual([(n["kind"], n["column"]) for n in notes], [("new", "campain"), ("left_out", "nothing"), ("note", ""), ("widened", "campain")])
        self.assertEqual(notes[0]["message"], "the column campain is new, of the type INT")
        self.assertIn("left out: nothing", notes[2]["message"])

    def writer(self, **options: object) -> None:
        self.do("writer", **{"table": "events/tick", "linger": NEVER, **options})

    def test_each_row_is_stored_once_through_faults(self) -> None:
        self.proxy.faults = [drop, cut, relay, refuse(503, UNKNOWN), drop, relay, refuse(502, "<html>"), refuse(408, BUSY)]
        self.writer(batch_rows=4)
        self.do("add", rows=events(10))
        self.do("close")
        self.assert_ticks(10)
        self.assertEqual(len(set(self.proxy.header("Idempotency-Key"))), 3)
        self.fails("USAGE", "add", rows=events(1))

    def test_late_rows_follow_merges_and_erasures(self) -> None:
        self.ask("UPSERT CONTACT 'a'", "UPSERT CONTACT 'u'", "UPSERT CONTACT 'gone'")
        self.writer(callback=True)
        self.do("add", rows=[*events(1), events(1)[0] | {"contact": "gone"}])
        self.ask("MERGE CONTACT 'a' INTO 'u'", "DELETE CONTACT 'gone' NOW")
        closed = self.do("close")
        self.assertEqual((self.ask("SELECT id FROM contacts"), self.ask("SELECT contact FROM tick")), ([["u"]], [["u"]]))
        self.assertEqual({name: count for name, count in closed["totals"].items() if count}, {"rows": 2, "events": 1, "erased": 1})
        self.assertRegex(" ".join(note["message"] for note in closed["notes"]), "merged contact.* 1 row left out: the contact was erased")
        self.writer(callback=True, params={"reuse_ids": "true"})
        self.do("add", rows=events(1))
        self.assertEqual((self.do("close")["notes"], self.ask("COUNT id = 'a'")), ([], [[1]]))

    def test_undeclared_key_rejects_its_row_only_for_a_callback(self) -> None:
        self.ask(f"DROP BASE {self.base}", f"CREATE BASE {self.base} WITH (schema = strict)", "CREATE EVENT tick (n INT)")
        rows = [*events(3), events(1)[0] | {"coupon": "x"}]
        self.writer()
        self.do("add", rows=rows)
        self.assertEqual(len(self.fails("UNKNOWN_NAME", "close")["unconfirmed"]), 4)
        self.writer(callback=True)
        self.do("add", rows=rows)
        (rejection,) = self.do("close")["reported"]
        self.assertEqual(json.loads(rejection["row"])["coupon"], "x")
        self.assertRegex(rejection["reason"], "coupon.*strict")
        self.assert_ticks(3)

    def test_batch_leaves_a_silent_server(self) -> None:
        self.proxy.otherwise = stall
        self.connect(urls=[self.proxy.url, self.new_proxy().url], silence=0.5)
        self.writer()
        self.do("add", rows=events(2))
        self.do("close")
        self.assert_ticks(2)

    def test_retry_after_is_obeyed(self) -> None:
        self.proxy.faults = [refuse(429, BUSY, {"Retry-After": "1"})]
        self.writer()
        self.do("add", rows=events(1))
        self.do("close")
        self.assertGreater(self.proxy.seen[1].at - self.proxy.seen[0].at, 0.95)

    def test_full_writer_blocks_behind_one_batch(self) -> None:
        release = threading.Event()
        self.proxy.faults = [held(release)]
        self.writer(batch_rows=2)
        self.do("add", rows=events(4))
        self.proxy.wait_for(1)
        self.driver.send("add", rows=events(5)[4:])
        with self.assertRaises(queue.Empty):
            self.driver.replies.get(timeout=0.2)
        under_way = len(self.proxy.seen)
        release.set()
        self.assertEqual((self.driver.reply(), under_way), ({}, 1))
        self.do("close")
        self.assert_ticks(5)

    def test_rows_leave_without_a_flush(self) -> None:
        self.writer(linger=0.05)
        self.do("add", rows=events(1))
        self.proxy.wait_for(1)
        self.do("close")

    def test_large_rows_make_small_batches(self) -> None:
        self.proxy.otherwise = refuse(200, '{"rejected": 0}')
        self.writer()
        self.do("add", rows=[{"text": "x" * (2 << 20)}] * 3)
        self.do("close")
        self.assertEqual([request.body.count(b"\n") for request in self.proxy.seen], [2, 1])

    def test_rejected_rows_are_raised(self) -> None:
        self.proxy.faults = [drop]
        self.writer(table="contacts", batch_rows=2)
        self.do("add", rows=[{"id": "a", "n": 1}, {"id": "b", "n": "x"}, {"id": "c", "n": "y"}])
        error = self.fails("REJECTED", "flush")
        self.assertEqual([(json.loads(r["row"])["id"], r["column"]) for r in error["rejected"]], [("b", "n"), ("c", "n")])
        self.assertEqual(error["unconfirmed"], [])
        self.do("add", rows=[{"id": "d", "n": "z"}, {"id": "e"}])
        self.assertEqual(len(self.fails("REJECTED", "close")["rejected"]), 1)
        self.assertEqual(self.ask("SELECT id FROM contacts ORDER BY id"), [["a"], ["e"]])

    @unittest.skipIf(LANGUAGE == "browser", "its console is not in the log")
    def test_rejections_that_no_callback_takes_are_logged(self) -> None:
        self.writer(table="contacts", callback=True)
        self.do("add", rows=[{"id": "a", "n": "for the callback"}])
        self.do("close")
        self.writer(table="contacts")
        self.do("add", rows=[{"id": "a", "n": "for the log"}])
        self.fails("REJECTED", "close")
        self.assertRegex(self.driver.log.read_text(), "rejected rows: 1; .*for the log")
        self.assertNotIn("for the callback", self.driver.log.read_text())

    def test_every_rejected_row_reaches_the_callback(self) -> None:
        self.writer(table="contacts", batch_rows=2000, callback=True)
        self.do("add", rows=[{"id": f"c{i}", "n": "x"} for i in range(1002)])
        self.assertEqual([bool(rejection["row"]) for rejection in self.do("close")["reported"]], [True] * 1000 + [False] * 2)

    def test_unreadable_batch_holds_up_no_other(self) -> None:
        self.writer(batch_rows=1)
        self.do("add", rows=[{"contact": "a"}, *events(1)])
        self.assertIn("time", self.fails("REJECTED", "close")["rejected"][0]["reason"])
        self.assert_ticks(1)

    def test_close_hands_back_what_is_unconfirmed(self) -> None:
        self.connect(retry_for=0.1)
        self.proxy.faults, self.proxy.otherwise = [drop], refuse(503, BUSY)
        self.writer()
        self.do("add", rows=events(3))
        error = self.fails("UNAVAILABLE", "close")
        self.assertEqual(([json.loads(row)["n"] for row in error["unconfirmed"]], error["reason"]), ([0, 1, 2], "OUTCOME_UNKNOWN"))
        self.proxy.otherwise = relay
        self.do("close")
        self.assert_ticks(3)

    def test_failure_wakes_a_blocked_add_and_sending_goes_on(self) -> None:
        release = threading.Event()
        forbid = refuse(403, '{"error": {"code": "FORBIDDEN", "message": "no"}}')
        self.proxy.faults = [lambda exchange: forbid(exchange) if release.wait() else None]
        self.writer(batch_rows=1)
        self.do("add", rows=events(2))
        release.set()
        self.assertEqual(len(self.fails("FORBIDDEN", "add", rows=events(3)[2:])["unconfirmed"]), 2)
        self.do("add", rows=events(3)[2:])
        self.do("close")
        self.assert_ticks(3)

    @unittest.skipUnless(LANGUAGE == "go", "only there Close takes a context")
    def test_close_whose_context_ends_hands_back_its_rows(self) -> None:
        self.proxy.faults = [stall]
        self.writer(batch_rows=2)
        self.do("add", rows=events(3))
        self.proxy.wait_for(1)
        self.assertEqual(len(self.fails("USAGE", "close in a hurry")["unconfirmed"]), 3)
        self.do("close")
        self.assert_ticks(3)

    def test_names_and_parameters_reach_the_server(self) -> None:
        self.ask('CREATE EVENT "a/b ?" (n INT)', "UPSERT CONTACT 'a' SET email = 'a@example.com'")
        self.writer(table="events/a/b ?", params={"by": "email"})
        self.do("add", rows=[events(1)[0] | {"contact": "a@example.com"}])
        self.do("close")
        self.assertEqual(self.ask('SELECT id FROM contacts WHERE DID "a/b ?"'), [["a"]])


class Watch(Case):
    def setUp(self) -> None:
        super().setUp()
        self.ask("CREATE LIVE SEGMENT s AS n > 0")

    def watch(self, position: str | None, *fields: str) -> None:
        self.do("watch", segments=["s"], position=position, fields=fields)

    def test_members_marks_and_transitions(self) -> None:
        self.ask("CREATE ATTRIBUTE price DECIMAL(2)", "UPSERT CONTACT 'é' SET n = 9007199254740993, price = 1.50")
        self.watch("start", "n", "price")
        first, member, caught_up = self.do("next"), self.transition(), self.do("next")
        self.assertEqual((first["transition"], first["at"], caught_up["transition"]), ("progress", None, "progress"))
        self.assertEqual((member["segment"], member["contact"], member["transition"], member["initial"]), ("s", "é", "entered", True))
        self.assertEqual(member["fields"], {"n": "int:9007199254740993", "price": "decimal:1.50"})
        self.assertRegex(member["at"], r"^time:\d{13}$")
        self.ask("UPSERT CONTACT 'é' SET n = 0")
        self.watch(caught_up["position"])
        left = self.transition()
        self.assertEqual((left["transition"], left["cause"], left["initial"]), ("left", "write", False))

    def test_later_segment_joins(self) -> None:
        self.ask("UPSERT CONTACT 'a' SET n = 0")
        self.do("watch_segments", position=None, fields=["n"])
        self.assertEqual(list(self.do("next")["segments"].values()), ["s"])
        self.ask("CREATE LIVE SEGMENT later AS n = 0")
        member = self.transition()
        self.assertEqual((member["segment"], member["contact"], member["initial"], member["fields"]), ("later", "a", True, {"n": "int:0"}))
        self.assertEqual(self.do("next")["segments"][member["segment_key"]], "later")

    def change(self) -> dict[str, Any]:
        while (line := self.do("next_change"))["change"] == "progress":
            pass
        return line

    def test_changes_through_faults(self) -> None:
        self.ask(f"ALTER BASE {self.base} WITH (changes = 1d)", "CREATE EVENT sale (price DECIMAL(2)) KEEP 9d", "UPSERT CONTACT 'a' SET n = 1")
        self.proxy.faults = [after_lines(2), refuse(503, BUSY), after_lines(2)]
        self.do("watch_changes", tables=["contacts", "sale"], position="start")
        first = self.change()
        self.assertEqual((first["table"], first["contact"], first["initial"], first["rows"][0]["n"]), ("contacts", "a", True, "int:1"))
        while not (mark := self.do("next_change"))["at"]:
            pass
        self.assertEqual(mark["expired"], ["sale"])
        self.ask("TRACK sale FOR 'a' (price = 1.50)")
        sale = self.change()
        self.assertEqual((sale["change"], sale["key"], sale["rows"][0]["price"]), ("stored", first["key"], "decimal:1.50"))
        self.assertRegex(sale["time"], r"^time:\d{13}$")
        self.ask("MERGE CONTACT 'a' INTO 'b'")
        while (line := self.change())["change"] != "merged":
            pass
        self.assertEqual((line["key"], line["into"], line["rows"]), (first["key"], "b", []))

    def test_no_line_is_lost_or_repeated_through_faults(self) -> None:
        self.ask(*(f"UPSERT CONTACT 'c{i}' SET n = 1" for i in range(8)))
        stopping = b'{"@error": {"code": "UNAVAILABLE", "message": "the server stops"}}\n'
        self.proxy.faults = [after_lines(3), refuse(503, BUSY), refuse(502, "<html>"), after_lines(2, stopping), after_lines(2)]
        self.watch("start")
        self.assertEqual(sorted(self.transition()["contact"] for _ in range(8)), [f"c{i}" for i in range(8)])
        self.ask("UPSERT CONTACT 'last' SET n = 1")
        self.assertEqual(self.transition()["contact"], "last")

    def test_silent_watch_resumes_from_its_mark_elsewhere(self) -> None:
        self.proxy.faults = [after_lines(1, b" ", then=stall)]
        self.connect(urls=[self.proxy.url, self.new_proxy().url], silence=0.5)
        self.watch(None)
        self.assertEqual(self.do("next")["transition"], "progress")
        self.ask("UPSERT CONTACT 'meanwhile' SET n = 1")
        self.assertEqual(self.transition()["contact"], "meanwhile")

    def test_watch_that_has_begun_never_gives_up(self) -> None:
        self.connect(retry_for=0.001)
        begun = threading.Event()
        self.proxy.faults = [after_lines(1, b" ", then=held(begun, hang_up)), refuse(503, BUSY)]
        self.ask("UPSERT CONTACT 'a' SET n = 1")
        self.watch("start")
        self.do("next")
        begun.set()  # not before: a browser discards what it has received but not handed out when the connection breaks
        self.assertEqual(self.transition()["contact"], "a")

    def test_expired_position_is_raised(self) -> None:
        self.watch(None)
        position = self.do("next")["position"]
        self.ask(f"DROP BASE {self.base}", f"CREATE BASE {self.base}", "CREATE ATTRIBUTE n INT", "CREATE LIVE SEGMENT s AS n > 0")
        self.watch(position)
        self.fails("POSITION_EXPIRED", "next")

    def test_expiry_under_way_is_raised(self) -> None:
        self.proxy.faults = [after_lines(1, b'{"@error": {"code": "POSITION_EXPIRED", "message": "too slow"}}\n', then=stall)]
        self.watch(None)
        self.do("next")
        self.fails("POSITION_EXPIRED", "next")


class SideBySide(unittest.TestSuite):
    def run(self, result: unittest.TestResult, debug: bool = False) -> unittest.TestResult:
        threads = [threading.Thread(target=test.run, args=(result,)) for test in self]
        for thread in threads:
            thread.start()
            time.sleep(0.1)  # so that the drivers do not all start at once on few cores
        for thread in threads:
            thread.join()
        return result


class Loader(unittest.TestLoader):
    def loadTestsFromTestCase(self, testCaseClass: type[unittest.TestCase]) -> unittest.TestSuite:
        tests = super().loadTestsFromTestCase(testCaseClass)
        return SideBySide(tests) if testCaseClass is Waiting else tests


if __name__ == "__main__":
    Case.receiver = Listener(("127.0.0.1", 0), Handler).start()
    with drive(LANGUAGE) as Case.driver, serve("--cors", Case.driver.url, "--trigger-hosts", Case.receiver.removeprefix("http://")) as Case.server:
        unittest.main(argv=sys.argv[1:], testLoader=Loader())
