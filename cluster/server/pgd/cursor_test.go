package pgd

import (
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

// withFiveContacts adds c, d and e to the contacts a and b.
func withFiveContacts(t *testing.T, cfg Config) *testServer {
	s := newServer(t, cfg)
	for _, id := range []string{"c", "d", "e"} {
		s.local("UPSERT CONTACT '" + id + "' SET age = 1")
	}
	return s
}

const declareIDs = "DECLARE c CURSOR FOR SELECT id FROM contacts ORDER BY id"

func TestCursorsMoveForward(t *testing.T) {
	s := withFiveContacts(t, Config{})
	s.connect().script(
		"BEGIN", "BEGIN Z:T", declareIDs, "DECLARE CURSOR Z:T",
		"FETCH 0 FROM c", "<id:25> FETCH 0 Z:T", "MOVE 0 IN c", "MOVE 0 Z:T",
		"FETCH c", `<id:25> ["a"] FETCH 1 Z:T`, "MOVE 0 IN c", "MOVE 1 Z:T",
		"FETCH FORWARD 2 IN c", `<id:25> ["b"] ["c"] FETCH 2 Z:T`,
		"FETCH RELATIVE 2 c", `<id:25> ["e"] FETCH 1 Z:T`,
		"FETCH ALL c", "<id:25> FETCH 0 Z:T", "MOVE 0 IN c", "MOVE 0 Z:T",
		"MOVE ABSOLUTE 0 IN c", "MOVE 0 Z:T", "MOVE 2 c", "MOVE 2 Z:T",
		"FETCH ABSOLUTE 4 FROM c", `<id:25> ["d"] FETCH 1 Z:T`,
		"FETCH 100 FROM c", `<id:25> ["e"] FETCH 1 Z:T`,
		"MOVE BACKWARD ALL IN c", "MOVE 0 Z:T", "FETCH FIRST FROM c", `<id:25> ["a"] FETCH 1 Z:T`,
		"CLOSE c", "CLOSE CURSOR Z:T", "FETCH c", "ERROR:34000… Z:E",
	)
	s.awaitQueries(0)
}

func TestCursorsRefuse(t *testing.T) {
	c := withFiveContacts(t, Config{}).connect()
	for text, state := range map[string]string{
		"FETCH PRIOR FROM c": "55000", "FETCH -1 FROM c": "55000", "FETCH BACKWARD ALL FROM c": "55000", "FETCH FIRST FROM c": "55000", "FETCH 0 FROM c": "55000",
		"DECLARE d SCROLL CURSOR FOR COUNT": "55000", declareIDs: "42P03", "FETCH 1.5 FROM c": "42601", "FETCH FORWARD 1 c d": "42601", "FETCH": "42601",
		"DECLARE d CURSOR FOR SELECT nothing FROM contacts": "42703", "DECLARE d CURSOR FOR DELETE CONTACT 'a'": "22023", "DECLARE d CURSOR FOR": "22023",
		"DECLARE d CURSOR FOR FETCH c": "22023", "DECLARE d CURSOR FOR " + declareIDs: "22023", "COPY (FETCH c) TO STDOUT": "22023", "DECLARE d FOR COUNT": "42601",
	} {
		c.script("BEGIN; "+declareIDs+"; MOVE c", "… MOVE 1 Z:T", text, "ERROR:"+state+"… Z:E", "ROLLBACK", "ROLLBACK Z:I")
	}
	c.script("COUNT", `… ["5"] …`)
}

func TestCursorsEndWithTheirTransaction(t *testing.T) {
	const held = "DECLARE h CURSOR WITH HOLD FOR SELECT id FROM contacts ORDER BY id"
	s := withFiveContacts(t, Config{})
	s.connect().script(
		declareIDs, "ERROR:25P01… Z:I",
		declareIDs+"; FETCH c", `DECLARE CURSOR <id:25> ["a"] FETCH 1 Z:I`, "FETCH c", "ERROR:34000… Z:I",
		"BEGIN; "+held+"; FETCH h; ROLLBACK", "… Z:I", "FETCH h", "ERROR:34000… Z:I",
		held+"; FETCH nothing", "… ERROR:34000… Z:I", "FETCH h", "ERROR:34000… Z:I",
		"BEGIN; "+held+"; FETCH h; COMMIT; BEGIN; ROLLBACK", "… Z:I", "FETCH h", `<id:25> ["b"] FETCH 1 Z:I`,
		"BEGIN; SAVEPOINT s; "+declareIDs+"; ROLLBACK TO s; FETCH h", `… ["c"] FETCH 1 Z:T`, "FETCH c", "ERROR:34000… Z:E",
		"ROLLBACK; CLOSE ALL", "… Z:I",
	)
	s.awaitQueries(0)
}

func TestCursorsInTheExtendedProtocol(t *testing.T) {
	c := withFiveContacts(t, Config{}).connect()
	run := func(text string, bind *pgproto3.Bind, maxRows uint32) []pgproto3.FrontendMessage {
		return []pgproto3.FrontendMessage{&pgproto3.Parse{Query: text}, bind, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{MaxRows: maxRows}, flushAll}
	}
	const declare = "DECLARE c CURSOR FOR SELECT age FROM contacts WHERE age < $1::bigint ORDER BY id"
	binary := &pgproto3.Bind{ResultFormatCodes: []int16{1}}
	c.script("BEGIN", "BEGIN Z:T")
	c.expect("NoData DECLARE CURSOR Z:T", run(declare, &pgproto3.Bind{Parameters: [][]byte{[]byte("35")}}, 0)...)
	c.expect("<age:20> Z:T", &pgproto3.Describe{ObjectType: 'P', Name: "c"}, flushAll)
	c.expect("$[] <age:20> Z:T", &pgproto3.Parse{Name: "next", Query: "FETCH c"}, &pgproto3.Describe{ObjectType: 'S', Name: "next"}, flushAll)

	// Execute may take the rows of one FETCH in parts.
	c.expect(`<age:20> ["…\x00\x1f"] PortalSuspended Z:T`, run("FETCH 2 FROM c", binary, 1)...)
	c.expect(`["…\x00\x01"] FETCH 1 Z:T`, &pgproto3.Execute{MaxRows: 5}, flushAll)
	c.expect("ERROR:0A000…all text or all binary… Z:E", run("FETCH c", &pgproto3.Bind{}, 0)...)

	// The client would read the rows of another cursor by the columns of the first.
	c.script("ROLLBACK; BEGIN; "+declareIDs, "… Z:T")
	c.expect("ERROR:0A000…cached plan… Z:E", &pgproto3.Bind{PreparedStatement: "next"}, &pgproto3.Execute{}, flushAll)
	c.script("ROLLBACK; BEGIN; DECLARE b BINARY CURSOR FOR COUNT; FETCH b", `… ["…\x00\x05"] FETCH 1 Z:T`)
}

func TestCursorsFollowAccess(t *testing.T) {
	s := withFiveContacts(t, Config{})
	s.connect(s.token("counter ROLES count ON shop")).script("BEGIN; "+declareIDs, "BEGIN ERROR:42501… Z:E")
	for _, before := range []string{"MOVE 0 c", "MOVE 1 c"} {
		c := s.connect(s.token("reader ROLES read, count ON shop"))
		c.script("BEGIN; "+declareIDs+"; "+before, "… Z:T")
		s.local("REVOKE read ON shop FROM reader")
		c.script("FETCH c", "…ERROR:42501… Z:E")
		s.local("DROP TOKEN reader")
	}
}
