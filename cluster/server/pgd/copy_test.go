package pgd

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func TestCopyOut(t *testing.T) {
	const rows = "COPY (SELECT id, note, tags FROM contacts ORDER BY id) TO STDOUT "
	newServer(t, Config{}).connect().script(
		rows, `CopyOutResponse "a\ttab\\there\t{x,\"y z\"}\n" "b\t\\N\t\\N\n" CopyDone COPY 2 Z:I`,
		rows+"CSV HEADER", `CopyOutResponse "id,note,tags\n" "a,tab\there,\"{x,\"\"y z\"\"}\"\n" "b,,\n" CopyDone COPY 2 Z:I`,
		rows+"(FORMAT csv, NULL 'b', DELIMITER ';')", `… "\"b\";b;b\n" …`,
		"COPY segments.old (id) TO STDOUT (FORMAT binary)", `… "PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x01b" "\xff\xff" CopyDone COPY 1 Z:I`,
		rows+"(FORCE_QUOTE *)", "ERROR:0A000… Z:I",
		"COPY (UPSERT CONTACT 'c') TO STDOUT", "ERROR:22023… Z:I",
		"COPY contacts FROM 'a.csv'", "ERROR:22023@1(the server reads no files|) Z:I",
	)
}

// copyIn sends rows one byte to a message.
func (c *client) copyIn(statement, rows, want string) {
	c.Helper()
	c.script(statement, "CopyInResponse")
	for i := range len(rows) {
		c.Send(&pgproto3.CopyData{Data: []byte(rows[i : i+1])})
	}
	c.expect(want, &pgproto3.CopyDone{})
}

func TestCopyComesBackEqual(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE EVENT visit (page TEXT, n INT, price DECIMAL(2), ratio FLOAT, ok BOOL, day DATE, tags SET)")
	for i, page := range []string{"", `\.`, `\N`, "NULL", "Total", "''7", `="x"`, "a\\\"b\r\n\t,;", " page ", "żółć"} {
		s.local("TRACK visit FOR '007' AT '2026-01-02T03:04:05.25Z' (page = '" + page + "', n = " + string(rune('0'+i)) + ")")
	}
	s.local(`TRACK visit FOR 'a' AT '2026-07-02' (n = -11, price = -0.05, ratio = 1e-7, ok = TRUE, day = '1999-12-31', tags = ('a,b', 'null', '"', '{x}'))`)
	c := s.connect()
	const all = "SELECT *, page IS NULL FROM visit ORDER BY n"
	want := c.hear(query(all))
	for _, options := range []string{"", "CSV HEADER", `(FORMAT csv, DELIMITER '|', QUOTE '''', ESCAPE '\', NULL 'nil')`, "BINARY"} {
		var rows strings.Builder
		c.Send(query("COPY visit TO STDOUT " + options))
		c.Flush()
		for m, err := c.Receive(); err == nil && !strings.HasPrefix(shown(m), "Z:"); m, err = c.Receive() {
			if data, ok := m.(*pgproto3.CopyData); ok {
				rows.Write(data.Data)
			}
		}
		s.local("DELETE FROM visit WHERE TRUE")
		c.copyIn("COPY visit FROM STDIN "+options, rows.String(), "COPY 11 Z:I")
		c.script(all, want)
	}
}

func TestCopyIn(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	c.copyIn("COPY contacts FROM STDIN CSV HEADER", "visits,id\r\n7,c\r\n\\.\r\n", "NOTICE(new column visits INT) COPY 1 Z:I")
	c.copyIn("COPY contacts (id, age) FROM STDIN CSV HEADER", "x,y\nd,1\ne,old\n", "ERROR:22P04@0(1 of 2 rows were rejected, and the others are in; row 2…undone: this statement may have taken effect, whole or in part.) Z:I")
	c.copyIn("COPY contacts (id, age) FROM STDIN", "f\n", "ERROR:22023@0(row 1 of the COPY has 1 value for 2 columns… Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN", "f\rh\n", "ERROR:22023@0(row 1 of the COPY has a carriage return… Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN CSV", "\"f", "ERROR:22023@0(row 1 of the COPY has a quote that is not closed… Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN", "\\xff\n", "ERROR:22023@0(row 1 of the COPY is not UTF-8… Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN BINARY", binaryHeader+"\x00\x01\x7f\x00\x00\x00", "ERROR:54000… Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN", "", "COPY 0 Z:I")
	c.script("COPY contatcs FROM STDIN", "ERROR:42704… Z:I")

	c.script("COPY contacts (id) FROM STDIN", "CopyInResponse")
	c.expect("ERROR:57014… Z:I", &pgproto3.CopyData{Data: []byte("half a ro")}, &pgproto3.CopyFail{})
	c.expect("CopyInResponse", &pgproto3.Parse{Query: "COPY contacts (id) FROM STDIN"}, &pgproto3.Bind{}, &pgproto3.Execute{}, flushAll)
	c.expect("COPY 1 Z:I", &pgproto3.CopyData{Data: []byte("g")}, &pgproto3.CopyDone{}, flushAll)
	c.script("SELECT id FROM contacts ORDER BY id", `<id:25> ["a"] ["b"] ["c"] ["d"] ["g"] SELECT 5 Z:I`)
}

func TestFilterOfCopyHasOneMeaning(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE EVENT buy (n INT)")
	c := s.connect()
	const rows = "a,2026-01-01T20:00:00Z,31\nb,2026-01-01T10:00:00Z,30\nc,2026-01-01T20:00:00Z,40\n"
	const load = "COPY buy (contact, time, n) FROM STDIN (FORMAT csv, DRY_RUN) WHERE "
	c.script("SET muster.dialect = 'postgresql'; SET TIME ZONE 'Asia/Tokyo'", "… Z:I")
	c.copyIn(load+"time >= '2026-01-02' AND n < 40", rows, "…2 rows left out… Z:I")
	c.script(load+"n / 10 = 3", "ERROR:22023…write n * 1.0 / 10 to keep it, or div(n, 10) to drop it… Z:I")
	c.copyIn(load+"div(n, 10) = 3", rows, "…1 row left out… Z:I")
	c.copyIn(load+"n * 1.0 / 10 = 3", rows, "…2 rows left out… Z:I")
	c.script("SET muster.dialect = 'muster'", "… Z:I")
	c.copyIn(load+"n / 10 = 3", rows, "…2 rows left out… Z:I")
}

func TestCopyComparesWithWhatIsStored(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE EVENT buy (n INT)")
	copyNights(s.connect())
}

// copyNights needs an empty event type buy (n INT).
func copyNights(c *client) {
	const into, rows = "COPY buy (contact, time, n) FROM STDIN ", "a\t2026-01-01\t1\na\t2026-01-01\t1\nb\t2026-01-02\t2\n"
	c.copyIn(into, rows, "COPY 3 Z:I")
	c.copyIn(into, "c\t2026-01-03\t3\n"+rows, "NOTICE(1 new, 3 already in) COPY 1 Z:I")
	c.copyIn(into+"(ROWS repeat)", "b\t2026-01-02\t9\n", "NOTICE(0 new, 0 already in, 1 differs) NOTICE(line 1 differs… COPY 0 Z:I")
	c.copyIn(into+"(REPLACE_SINCE '2026-01-02', DRY_RUN, ALLOW_REMOVAL)", "b\t2026-01-02\t9\nb\t2026-01-02\tx\n",
		"NOTICE(0 new, 0 already in, 1 replaced, 1 stored event removed) NOTICE(column n: … NOTICE(nothing was written; 1 of 2 rows would be rejected) COPY 0 Z:I")
	c.copyIn(into+"(REPLACE_SINCE '2026-01-02')", "b\t2026-01-02\t9\n", "NOTICE(0 new, 0 already in, 1 replaced, 1 stored event removed) COPY 1 Z:I")
	c.copyIn(into+"(AGAIN)", "b\t2026-01-02\t9\n", "COPY 1 Z:I")
	c.copyIn(into, "c\t2026-01-01\t5\nshort\n", "ERROR:22023@0(row 2 of the COPY has 1 value for 3 columns… Z:I")
	c.script("SELECT count(*), sum(n) FROM buy", `… ["4" "20"] SELECT 1 Z:I`)
	c.copyIn(into+"(REPLACE_BY_ID)", "b\t2026-01-02\t9\n", "ERROR:22023@0(buy has no ID… Z:I")
	c.script("COPY buy TO STDOUT (AGAIN)", "ERROR:22023… Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN (ONLY_NEW)", "a\nfresh\n", "NOTICE(1 row named a contact that exists… COPY 1 Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN", "a\n", "NOTICE(0 updated, 1 unchanged) COPY 1 Z:I")
}

func TestCopyOfATableInParts(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE EVENT buy (no INT, sku TEXT)")
	c := s.connect()
	const into = "COPY buy (contact, time, no, sku) FROM STDIN "
	c.copyIn(into+"CSV", "a,2025-01-01 10:00,,p\n", "COPY 1 Z:I")
	c.copyIn(into+"(FORMAT csv, ROWS overlap)", "a,2025-01-01 10:00,,q\n", "COPY 1 Z:I")

	// The table has three equal rows now, of which one was stored before the transaction.
	c.script("SET muster.commit_each_write = on", "SET Z:I", "BEGIN", "BEGIN Z:T")
	c.copyIn(into+"CSV", "a,2025-01-01 10:00,,p\n", "NOTICE(0 new, 1 already in) COPY 0 Z:T")
	for range 2 {
		c.copyIn(into+"(FORMAT csv, ROWS overlap)", "a,2025-01-01 10:00,,p\n", "COPY 1 Z:T")
		c.copyIn(into+"CSV", "b,2025-02-01,7,p\n", "COPY 1 Z:T")
	}
	c.script("COMMIT", "COMMIT Z:I")
	c.copyIn(into+"CSV", "b,2025-02-01,7,p\n", "NOTICE(0 new, 1 already in) COPY 0 Z:I")

	c.copyIn(into+"CSV WHERE no > 7", "c,2025-03-01,8,p\nd,2025-03-01,1,p\n", "NOTICE(1 row left out by WHERE) COPY 1 Z:I")
	c.copyIn(into+"CSV", "c,2025-03-01,8,q\n", "ERROR:22023@0(1 row has the contact and the time of a stored event… Z:I")
	c.copyIn(into+"(FORMAT csv, KEY (no), ROWS 'corrected')", "c,2025-03-02,8,q\n", "NOTICE(0 new, 0 already in, 1 replaced) COPY 1 Z:I")
	c.copyIn(into+"(REPLACE_SINCE today() - 7d, ALLOW_EMPTY)", "", "NOTICE(0 new, 0 already in) COPY 0 Z:I")
	c.script("SELECT count(*) FROM buy", `… ["7"] SELECT 1 Z:I`)

	c.script("BEGIN", "BEGIN Z:T")
	c.copyIn(into+"CSV REPLACE_SINCE '2025-06-01'", "a,2025-06-01,9,p\n", "… COPY 1 Z:T")
	c.copyIn(into+"CSV REPLACE_SINCE '2025-06-01'", "b,2025-06-01,10,p\n", "ERROR:22023@0(…an earlier COPY of the transaction… Z:E")
}

func TestCopyFindsThePlainFormOfAnID(t *testing.T) {
	s := newServer(t, Config{})
	s.local("INSERT INTO contacts (id) VALUES ('7'), ('8')")
	c := s.connect()
	c.copyIn("COPY contacts (id) FROM STDIN", "a \n7.0\n8\n8.0\nnew \n", "NOTICE(0 updated, 3 unchanged) COPY 5 Z:I")
	c.copyIn("COPY contacts (id) FROM STDIN (IDS 'exact')", "b \n", "COPY 1 Z:I")
	const ids = "COPY (SELECT id FROM contacts ORDER BY id) TO STDOUT"
	c.script(ids, `CopyOutResponse "7\n" "8\n" "8.0\n" "a\n" "b\n" "b \n" "new \n" CopyDone COPY 7 Z:I`)
}

func TestCopyThatAsksCreatesNoColumn(t *testing.T) {
	s := newServer(t, Config{})
	s.local("TRACK sale FOR 'a' AT '2026-01-01' (amount = 5)")
	c := s.connect()
	const row = "a,2026-01-01,6,X\n"
	c.copyIn("COPY sale FROM STDIN CSV HEADER", "contact,time,amount,coupon\n"+row, "ERROR:… Z:I")
	c.copyIn("COPY sale (contact, time, amount, coupon) FROM STDIN CSV", row, "ERROR:… Z:I")
	c.script("SELECT coupon FROM sale", "ERROR:… Z:I")
	c.copyIn("COPY sale FROM STDIN CSV HEADER", "contact,time,amount,coupon\nb,2026-01-01,6,X\n", "… COPY 1 Z:I")
}
