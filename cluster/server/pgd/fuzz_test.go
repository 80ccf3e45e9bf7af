package pgd

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/calendar"
)

// replayedConn is a connection whose client has sent some bytes and reads nothing back.
type replayedConn struct {
	net.Conn
	sent io.Reader
}

func (r replayedConn) Read(p []byte) (int, error)     { return r.sent.Read(p) }
func (replayedConn) Write(p []byte) (int, error)      { return len(p), nil }
func (replayedConn) Close() error                     { return nil }
func (replayedConn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (replayedConn) SetReadDeadline(time.Time) error  { return nil }
func (replayedConn) SetWriteDeadline(time.Time) error { return nil }

func encoded(messages ...pgproto3.FrontendMessage) (wire []byte) {
	for _, m := range messages {
		wire, _ = m.Encode(wire)
	}
	return wire
}

// fuzzServer returns a function that serves one connection. Its token can change nothing, so each input meets the same server.
func fuzzServer(f *testing.F) (serve func(*testing.T, []byte), login []byte) {
	var log bytes.Buffer
	s := newLockedServer(f, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	return func(t *testing.T, sent []byte) {
		log.Reset()
		newConn(s.Server, replayedConn{sent: bytes.NewReader(sent)}, 1).serve()
		if strings.Contains(log.String(), "panicked") || s.svc.ReservedMemory() != 0 {
			t.Fatalf("%d bytes are held: %s", s.svc.ReservedMemory(), &log)
		}
	}, encoded(startup(), &pgproto3.PasswordMessage{Password: s.token("app ROLES read ON shop")})
}

func FuzzStartup(f *testing.F) {
	serve, _ := fuzzServer(f)
	f.Add(encoded(startup("options", "-c a=b"), &pgproto3.PasswordMessage{Password: "mst_x"}))
	f.Add(encoded(&pgproto3.CancelRequest{ProcessID: 1, SecretKey: []byte("abcd")}))
	f.Fuzz(serve)
}

func FuzzMessages(f *testing.F) {
	serve, login := fuzzServer(f)
	f.Add(encoded(
		&pgproto3.Parse{Name: "s", Query: "SELECT * FROM contacts WHERE age > $1 AND id = ANY($2)", ParameterOIDs: []uint32{21}}, &pgproto3.Describe{ObjectType: 'S', Name: "s"},
		&pgproto3.Bind{PreparedStatement: "s", ParameterFormatCodes: []int16{1, 0}, Parameters: [][]byte{{0, 7}, []byte("{a,b}")}, ResultFormatCodes: []int16{1}},
		&pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{MaxRows: 1}, &pgproto3.Close{ObjectType: 'P'}, flushAll,
	))
	f.Add(encoded(&pgproto3.Parse{Query: "SELECT now() - CAST($1 AS interval), $2::float8 FROM contacts LIMIT $3::int"}, &pgproto3.Describe{ObjectType: 'S'}, flushAll))
	f.Add(encoded(query("BEGIN"), &pgproto3.Parse{Query: "SELECT relname, $1 FROM pg_class"}, &pgproto3.Bind{Parameters: [][]byte{nil}}, &pgproto3.Execute{MaxRows: 1}, query("CLOSE ALL")))
	f.Fuzz(func(t *testing.T, sent []byte) { serve(t, append(bytes.Clone(login), sent...)) })
}

func FuzzStatements(f *testing.F) {
	serve, login := fuzzServer(f)
	for _, text := range []string{
		"BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY; SAVEPOINT a; SET LOCAL search_path TO a, 'b'; ROLLBACK TO a; SHOW ALL; DISCARD ALL",
		`COPY (SELECT E'\u00e9\x41' FROM contacts) TO STDOUT WITH (FORMAT csv, HEADER, QUOTE '''')`, "COPY public.contacts (id) FROM STDIN BINARY",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { serve(t, append(bytes.Clone(login), encoded(query(text))...)) })
}

func FuzzCopyRows(f *testing.F) {
	f.Add("", []byte("a\t1\t{x}\n\\N\t\\x41\t\\\n\n\\.\n"))
	f.Add("CSV HEADER", []byte("id,n\n\"a\"\"\n\",1\r\n"))
	f.Add("BINARY", []byte(binaryHeader+"\x00\x03\x00\x00\x00\x01a\xff\xff\xff\xff\x00\x00\x00\x0c\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x19"+binaryTrailer))
	table := []pgvalue.Column{{Name: "id", Type: pgvalue.Text}, {Name: "n", Type: pgvalue.Numeric}, {Name: "tags", Type: pgvalue.TextArray}}
	f.Fuzz(func(t *testing.T, options string, sent []byte) {
		st, err := readCopy("COPY t FROM STDIN " + options)
		if err != nil {
			return
		}
		rows, err := newCopyReader(bytes.NewReader(sent), st, table, calendar.UTC)
		if err != nil {
			t.Fatal(err)
		}
		if n, _ := io.Copy(io.Discard, &csvBody{rows: rows}); n > 64+32*int64(len(sent)) {
			t.Errorf("%d bytes became %d", len(sent), n)
		}
	})
}
