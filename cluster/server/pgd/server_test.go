package pgd

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// testServer is a server on loopback with the base shop.
type testServer struct {
	testing.TB
	*Server
	svc  *api.Service
	addr string
}

// testMemory is the limit of a node, of which none is resident. The connections of one login may have 32 MiB of it.
const testMemory = 256 << 20

func newServer(t testing.TB, cfg Config) *testServer {
	return newServerWith(t, cfg, func() int64 { return 0 })
}

// newLockedServer requires a login.
func newLockedServer(t testing.TB, cfg Config) *testServer {
	n := fixture.Node(t, node.Config{Memory: testMemory, Resident: func() int64 { return 0 }})
	return withShop(serve(t, cfg, api.New(n, api.Config{RequireLogin: true})))
}

func newServerWith(t testing.TB, cfg Config, resident func() int64) *testServer {
	n := fixture.Node(t, node.Config{Memory: testMemory, Resident: resident})
	return withShop(serve(t, cfg, api.New(n, api.Config{})))
}

func withShop(s *testServer) *testServer {
	s.local("CREATE BASE shop WITH (spread = 1, timezone = 'Europe/Warsaw')")
	s.local("CREATE ATTRIBUTE ltv DECIMAL(2)")
	s.local("UPSERT CONTACT 'a' SET age = 31, ltv = 19.99, born = '1990-05-01', tags = ('x', 'y z'), note = 'tab\there'")
	s.local("UPSERT CONTACT 'b' SET age = 40")
	s.local("CREATE SEGMENT old AS age > 35")
	return s
}

func serve(t testing.TB, cfg Config, svc *api.Service) *testServer {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &testServer{t, New(cfg), svc, socket.Addr().String()}
	s.Open(svc)
	go s.Serve(socket)
	t.Cleanup(func() {
		if s.Stop(0); svc.ReservedMemory() != 0 {
			t.Errorf("%d bytes were not given back to the pool", svc.ReservedMemory())
		}
	})
	return s
}

// keepText is a sink that keeps a message and the first column.
type keepText struct{ firstColumn }

func (k *keepText) Message(text string) error {
	k.firstColumn = append(k.firstColumn, text)
	return nil
}

// local runs a statement past the protocol.
func (s *testServer) local(text string) string {
	s.Helper()
	var to keepText
	if _, err := s.svc.Local().Query(context.Background(), api.Request{Base: "shop", Text: text}, &to); err != nil {
		s.Fatal(err)
	}
	return strings.Join(to.firstColumn, " ")
}

func (s *testServer) token(definition string) string {
	_, secret, _ := strings.Cut(s.local("CREATE TOKEN "+definition), "now: ")
	return secret
}

// awaitQueries waits until the statements under way are so many.
func (s *testServer) awaitQueries(count int) []string {
	for {
		if numbers := strings.Fields(s.local("SHOW QUERIES")); len(numbers) == count {
			return numbers
		}
		time.Sleep(time.Millisecond)
	}
}

// client speaks the protocol message by message.
type client struct {
	testing.TB
	*pgproto3.Frontend
	conn net.Conn
	key  pgproto3.BackendKeyData
}

func (s *testServer) dial() *client {
	conn, err := net.Dial("tcp", s.addr)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { conn.Close() })
	return &client{TB: s.TB, Frontend: pgproto3.NewFrontend(conn, conn), conn: conn}
}

func startup(parameters ...string) *pgproto3.StartupMessage {
	m := &pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "ann", "database": "shop"}}
	for i := 0; i < len(parameters); i += 2 {
		m.Parameters[parameters[i]] = parameters[i+1]
	}
	return m
}

func (s *testServer) connect(password ...string) *client {
	c := s.dial()
	c.Send(startup())
	for _, p := range password {
		c.Send(&pgproto3.PasswordMessage{Password: p})
	}
	c.expect("… Z:I")
	return c
}

// hear sends messages, and returns a line for each answer, up to ReadyForQuery, a request for rows, or the end of the connection.
func (c *client) hear(messages ...pgproto3.FrontendMessage) string {
	for _, m := range messages {
		c.Send(m)
	}
	c.Flush()
	var heard []string
	for {
		m, err := c.Receive()
		if err != nil {
			return strings.Join(append(heard, "closed"), " ")
		}
		if key, ok := m.(*pgproto3.BackendKeyData); ok {
			c.key = *key
		}
		if heard = append(heard, shown(m)); heard[len(heard)-1] == "" {
			heard = heard[:len(heard)-1]
		}
		switch m.(type) {
		case *pgproto3.ReadyForQuery, *pgproto3.CopyInResponse:
			return strings.Join(heard, " ")
		}
	}
}

func shown(m pgproto3.BackendMessage) string {
	switch m := m.(type) {
	case *pgproto3.ReadyForQuery:
		return "Z:" + string(m.TxStatus)
	case *pgproto3.ErrorResponse:
		return fmt.Sprintf("%s:%s@%d(%s|%s)", m.Severity, m.Code, m.Position, m.Message, m.Detail)
	case *pgproto3.NoticeResponse:
		return fmt.Sprintf("%s(%s)", m.Severity, m.Message)
	case *pgproto3.RowDescription:
		var columns []string
		for _, f := range m.Fields {
			columns = append(columns, fmt.Sprint(string(f.Name), ":", f.DataTypeOID))
		}
		return "<" + strings.Join(columns, ",") + ">"
	case *pgproto3.ParameterDescription:
		return fmt.Sprint("$", m.ParameterOIDs)
	case *pgproto3.DataRow:
		return fmt.Sprintf("%q", m.Values)
	case *pgproto3.CopyData:
		return fmt.Sprintf("%q", m.Data)
	case *pgproto3.CommandComplete:
		return string(m.CommandTag)
	case *pgproto3.ParameterStatus:
		return m.Name + "=" + m.Value
	case *pgproto3.ParseComplete, *pgproto3.BindComplete, *pgproto3.CloseComplete, *pgproto3.BackendKeyData:
		return ""
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", m), "*pgproto3.")
}

// expect compares what is heard with a text in which … stands for anything.
func (c *client) expect(want string, messages ...pgproto3.FrontendMessage) {
	c.Helper()
	got := c.hear(messages...)
	parts := strings.Split(want, "…")
	rest, ok := strings.CutPrefix(got, parts[0])
	for i, part := range parts[1:] {
		if i == len(parts)-2 {
			ok, rest = ok && strings.HasSuffix(rest, part), ""
		} else if ok {
			_, rest, ok = strings.Cut(rest, part)
		}
	}
	if !ok || rest != "" {
		c.Errorf("\n got %.600s\nwant %s", got, want)
	}
}

// script sends simple queries, each followed by what it expects.
func (c *client) script(pairs ...string) {
	c.Helper()
	for i := 0; i < len(pairs); i += 2 {
		c.expect(pairs[i+1], query(pairs[i]))
	}
}

func query(text string) *pgproto3.Query { return &pgproto3.Query{String: text} }

var flushAll = &pgproto3.Sync{}

func TestStartup(t *testing.T) {
	s := newServer(t, Config{})
	s.dial().expect("AuthenticationOk …TimeZone=Europe/Warsaw Z:I", startup())
	s.dial().expect("… FATAL:3D000… closed", startup("database", "shops"))
	s.dial().expect("AuthenticationOk …TimeZone=UTC Z:I", startup("TimeZone", "UTC"))
	s.dial().expect("… FATAL:0A000… closed", startup("options", "-c role=admin"))
	s.dial().expect("… FATAL:0A000… closed", startup("client_encoding", "LATIN2"))
	s.dial().expect("… FATAL:42704… closed", startup("replication", "database"))
	s.dial().expect("… application_name=my tool … Z:I", startup("options", `--application-name=my\ tool`))
	newer := startup("_pq_.extension", "on")
	newer.ProtocolVersion = pgproto3.ProtocolVersion32
	s.dial().expect("NegotiateProtocolVersion AuthenticationOk … Z:I", newer)

	c := s.dial()
	c.expect("… Z:I", startup("database", "postgres"))
	c.script("SELECT datname FROM pg_database", `… ["shop"] SELECT 1 Z:I`, "COUNT", "ERROR:3D000… Z:I")

	s.service.Store(nil)
	s.dial().expect("FATAL:57P03… closed", startup())
}

func TestLogin(t *testing.T) {
	s := newLockedServer(t, Config{})
	s.local("CREATE USER ann PASSWORD 'correct horse' ROLES count ON shop")
	s.dial().expect("AuthenticationCleartextPassword FATAL:28P01… closed", startup(), &pgproto3.PasswordMessage{Password: "wrong"})
	s.dial().expect("AuthenticationCleartextPassword FATAL:08P01… closed", startup(), query("COUNT"))
	s.connect("correct horse").script("COUNT", `<count:20> ["2"] SELECT 1 Z:I`)

	c := s.connect(s.token("app ROLES count ON shop"))
	const ids = "SELECT id FROM contacts ORDER BY id"
	c.script(ids, "ERROR:42501… Z:I", "COPY contacts FROM STDIN", "ERROR:42501… Z:I")
	s.local("GRANT read ON shop TO app")
	c.script("BEGIN", "BEGIN Z:T")
	c.expect(`["a"] PortalSuspended Z:T`, &pgproto3.Parse{Query: ids}, &pgproto3.Bind{}, &pgproto3.Execute{MaxRows: 1}, flushAll)
	s.local("REVOKE read ON shop FROM app")
	c.expect("ERROR:42501… Z:E", &pgproto3.Execute{}, flushAll)

	c = s.connect(s.token("other ROLES count ON shop"))
	s.local("DROP TOKEN other")
	c.script("COUNT", "FATAL:28P01… closed")
}

// wakeUntil has the connections check their logins until something holds for each that is left.
func (s *testServer) wakeUntil(holds func(*conn) bool) {
	for waits := true; waits; time.Sleep(time.Millisecond) {
		waits = false
		s.eachConn(func(c *conn) {
			c.wakeIfDue()
			c.mu.Lock()
			defer c.mu.Unlock()
			waits = waits || !holds(c)
		})
	}
}

func noneIsLeft(*conn) bool { return false }

func TestIdleConnectionEndsWithItsLogin(t *testing.T) {
	s := newLockedServer(t, Config{})
	c := s.connect(s.token("app ROLES count, read ON shop"))
	var first *api.Session
	s.wakeUntil(func(c *conn) bool {
		if c.idle != nil {
			first = c.idle.session
		}
		return first != nil
	})
	s.local("REVOKE read ON shop FROM app")
	s.wakeUntil(func(c *conn) bool { return c.idle != nil && c.idle.session != first })
	c.script("COUNT", `… ["2"] SELECT 1 Z:I`)
	s.local("DROP TOKEN app")
	s.wakeUntil(noneIsLeft)
	c.expect("FATAL:28P01… closed")
}

func TestOldPasswordOfAPoolIsNoGuess(t *testing.T) {
	if testing.Short() {
		t.Skip("it hashes four passwords")
	}
	s := newLockedServer(t, Config{})
	s.local("CREATE USER ann PASSWORD 'correct horse' ROLES count ON shop")
	for range 30 {
		s.connect("correct horse")
	}
	s.local("ALTER USER ann PASSWORD 'battery staple'")
	s.wakeUntil(noneIsLeft)
	s.connect("battery staple")
}

func TestBaseIsReplaced(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	s.local("DROP BASE shop")
	s.local("CREATE BASE shop WITH (spread = 1, timezone = 'Europe/Warsaw')")
	c.script("COUNT", `… ["0"] SELECT 1 Z:I`)
	s.local("DROP BASE shop")
	s.local("CREATE BASE shop WITH (spread = 1)")
	c.script("COUNT", "FATAL:…another time zone… closed")
}

func TestMemoryComesFromThePool(t *testing.T) {
	long := "COUNT" + strings.Repeat(" ", 1<<20)
	s := newLockedServer(t, Config{})
	token := s.token("app ROLES count, ingest ON shop")
	c := s.connect(token)
	c.expect("Z:I", &pgproto3.Parse{Name: "s", Query: long}, flushAll)
	if reserved := s.svc.ReservedMemory(); reserved < 1<<20-freeBytes {
		t.Errorf("a statement of 1 MiB has reserved %d bytes", reserved)
	}
	const copyIn = "COPY contacts (id) FROM STDIN"
	s.connect(token).script(copyIn, "CopyInResponse")
	c.script(copyIn, "ERROR:53000@0(the connections of one token or user to a base may take 32 MiB… Z:I")
	s.connect(s.token("other ROLES ingest ON shop")).script(copyIn, "CopyInResponse")
	c.script("DEALLOCATE s", "DEALLOCATE Z:I", copyIn, "CopyInResponse")

	const noRoom = "ERROR:…the statement needs at least… Z:I"
	c = newServerWith(t, Config{}, func() int64 { return testMemory * 79 / 100 }).connect() // which leaves a pool of 23 MiB
	c.script("SELECT count(*), current_user FROM generate_series(1, 1000000)", noRoom, "COUNT", "… SELECT 1 Z:I")
}

func TestRateIsCounted(t *testing.T) {
	s := newLockedServer(t, Config{})
	for name, messages := range map[string][]pgproto3.FrontendMessage{
		"simple": {query("COUNT")}, "parse": {&pgproto3.Parse{Query: "COUNT"}, flushAll}, "bind": {&pgproto3.Bind{}, flushAll},
		"describe": {&pgproto3.Describe{ObjectType: 'S'}, flushAll},
	} {
		c := s.connect(s.token(name + "_app ROLES count ON shop"))
		c.expect("Z:I", &pgproto3.Parse{Query: "COUNT"}, flushAll)
		s.local("ALTER TOKEN " + name + "_app WITH (rate = 1)")
		c.hear(query("COUNT")) // the login that follows knows the limit
		refused := false
		for i := 0; i < 100 && !refused; i++ {
			refused = strings.Contains(c.hear(messages...), "53400")
		}
		if c.script("ROLLBACK", "ROLLBACK Z:I"); !refused {
			t.Errorf("%s is never refused", name)
		}
	}
}

func TestStop(t *testing.T) {
	s := newServer(t, Config{})
	idle, copying := s.connect(), s.connect()
	copying.script("COPY contacts (id) FROM STDIN", "CopyInResponse")
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		s.Stop(time.Hour)
	}()
	idle.expect("FATAL:57P01… closed")
	copying.expect("COPY 1 Z:I", &pgproto3.CopyData{Data: []byte("c\n")}, &pgproto3.CopyDone{})
	copying.expect("FATAL:57P01… closed")
	<-stopped
}

func TestLimitsRefuseAtOnce(t *testing.T) {
	s := newServer(t, Config{})
	raw := func(c *client, bytes, want string) {
		t.Helper()
		c.conn.Write([]byte(bytes))
		c.conn.(*net.TCPConn).CloseWrite()
		c.expect(want)
	}
	raw(s.dial(), "\x00\x00\x27\x11", "FATAL:08P01… closed")
	raw(s.dial(), "\x00\x00\x00\x08\x00\x02\x00\x00", "FATAL:0A000… closed")
	raw(s.connect(), "Q\x00\x80\x00\x05", "FATAL:54000… closed")
	raw(s.connect(), "Q\x00\x00\x00\x03", "FATAL:08P01… closed")
	raw(s.connect(), "B\x00\x00\x00\x05x", "FATAL:08P01… closed")
	raw(s.connect(), "?\x00\x00\x00\x04", "FATAL:08P01… closed")

	c := s.connect()
	c.expect("ERROR:54000… Z:I", &pgproto3.Parse{Query: "COUNT age = $65536"}, flushAll)
	c.Send(&pgproto3.Parse{Query: "COUNT"})
	for i := range maxPortals + 1 {
		c.Send(&pgproto3.Bind{DestinationPortal: fmt.Sprint(i)})
	}
	c.expect("ERROR:54000… Z:I", flushAll)
}

// halfClosing notes that its sending side was closed, as that of TLS is with an alert.
type halfClosing struct {
	replayedConn
	closed bool
}

func (h *halfClosing) CloseWrite() error {
	h.closed = true
	return nil
}

func TestTLSEndsInOrder(t *testing.T) {
	socket := &halfClosing{replayedConn: replayedConn{sent: bytes.NewReader(encoded(&pgproto3.CancelRequest{ProcessID: 7, SecretKey: []byte("abcd")}))}}
	if newConn(New(Config{}), socket, 1).serve(); !socket.closed {
		t.Error("libpq takes this request to cancel for one that has failed")
	}
}

func TestStalledClientsAreCutOff(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	s.eachConn(func(c *conn) { c.stall = time.Millisecond }) // the connection is idle, and has had all the time for its startup
	c.conn.Write([]byte("Q\x00\x00\x00\x10COU"))
	for range 2 { // its last words may not get through within the time
		if _, err := c.Receive(); err != nil {
			return
		}
	}
	t.Error("the connection stays open")
}
