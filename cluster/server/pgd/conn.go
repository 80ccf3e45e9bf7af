package pgd

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// maxMessage has room for the longest statement, or for as many bytes of parameters. The rows of a COPY are not bound by it.
const maxMessage = 8 << 20

// conn is a client's connection. All of it belongs to its goroutine, but for what mu guards.
type conn struct {
	*socket
	server *Server
	id     uint32
	secret [4]byte // that a request to cancel must show
	client string

	// These are settled by the startup.
	service     *api.Service
	credentials auth.Credentials
	account     reserve.Account
	maxMemory   int64 // bytes that the account grants at most
	user, base  string
	baseZone    *calendar.Zone
	zoneName    string // of the base, as the schema has it

	session *api.Session    // of the last statement
	ctx     context.Context // of the message in hand
	text    string          // that errors have their places in
	textAt  int             // where the statement in hand begins in it
	skips   bool            // an error has ended the messages up to the next Sync
	held    int64           // bytes; see hold
	seen    consistency.Token
	tx      transaction
	initial settings // what RESET goes back to
	before  settings // what ROLLBACK goes back to
	layers
	reported map[string]string

	statements map[string]*statement
	portals    map[string]*portal
	lastPortal uint64 // the serial of the newest

	mu     sync.Mutex
	idle   *idleState              // while it waits for a message
	cancel context.CancelCauseFunc // of the statement that runs, or nil
}

// idleState is what other goroutines may know of a connection that waits for a message.
type idleState struct {
	session   *api.Session
	suspended bool // an answer is under way
}

func newConn(s *Server, socket net.Conn, id uint32) *conn {
	c := &conn{
		socket: newSocket(socket, s.cfg.Stall), server: s, id: id, client: socket.RemoteAddr().String(), ctx: s.working, baseZone: calendar.UTC,
		reported: map[string]string{}, statements: map[string]*statement{}, portals: map[string]*portal{},
	}
	_, _ = rand.Read(c.secret[:]) // never fails
	return c
}

func (c *conn) serve() {
	defer c.close()
	if err := c.converse(); !errors.Is(err, io.EOF) && !errors.Is(err, errLeft) {
		c.sendError("FATAL", err)
	}
	c.closePortals()
	c.tx.parts.Close()
	c.release(c.held)
}

// converse returns why the connection ends: io.EOF if the client has nothing more to say.
func (c *conn) converse() (err error) {
	defer c.server.survive(&err)
	for err = c.startUp(); err == nil; {
		var kind byte
		if kind, err = c.nextMessage(); err == nil {
			err = c.handle(kind)
		}
	}
	return err
}

func (c *conn) nextMessage() (kind byte, _ error) {
	c.text, c.textAt = "", 0
	if err := c.skipBody(); err != nil {
		return 0, err
	}
	for c.in.Buffered() == 0 {
		if err := c.flush(); err != nil {
			return 0, err
		}
		if err := c.awaitMessage(); err != nil {
			return 0, err
		}
	}
	return c.header()
}

// awaitMessage returns when a message has begun or the connection was woken. It returns an error if the connection must end.
func (c *conn) awaitMessage() error {
	idle := &idleState{c.session, c.hasSuspended()}
	if c.setIdle(idle); c.mustStop(idle) {
		return errStopping
	}
	woken, err := c.await()
	switch c.setIdle(nil); {
	case c.mustStop(idle):
		return errStopping
	case !woken:
		return err
	}
	if err = c.session.LoginHolds(c.server.working); err == nil { // it has only lost a role
		_, err = c.identify(false)
	}
	if endsConnection(err) {
		return err
	}
	return nil
}

func (c *conn) mustStop(idle *idleState) bool {
	return !idle.suspended && c.server.stopping.Err() != nil
}

func (c *conn) setIdle(idle *idleState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle = idle; idle == nil {
		_ = c.conn.SetReadDeadline(time.Time{}) // it may have been woken just as a message came
	}
}

// wakeIfDue has an idle connection look whether it must end.
func (c *conn) wakeIfDue() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle != nil && (c.mustStop(c.idle) || c.idle.session.StillValid() != nil) {
		_ = c.conn.SetReadDeadline(longAgo)
	}
}

// handle returns an error only if the connection must end.
func (c *conn) handle(kind byte) error {
	c.ctx = telemetry.WithBlame(c.server.working)
	switch kind {
	case 'X':
		return io.EOF
	case 'S':
		c.skips = false
		return c.ready()
	case 'H':
		return c.flush()
	case 'd', 'c', 'f': // the rest of a COPY that has failed
		return nil
	case 'Q':
		return c.thenReady(receive(c, "Query", c.simpleQuery))
	case 'F':
		return c.thenReady(receive(c, "FunctionCall", func(*pgproto3.FunctionCall) error { return unsupported("Muster has no functions to call by number") }))
	case 'P':
		return receive(c, "Parse", c.parse)
	case 'B':
		return receive(c, "Bind", c.bind)
	case 'D':
		return receive(c, "Describe", c.describe)
	case 'E':
		return receive(c, "Execute", c.executePortal)
	case 'C':
		return receive(c, "Close", c.closeNamed)
	}
	return violation("there is no message of the type %q", kind)
}

// receive reads a message, has it carried out, and tells the client if that fails. It returns an error only if the connection must end.
func receive[M any, P interface {
	*M
	pgproto3.FrontendMessage
}](c *conn, name string, carryOut func(P) error) error {
	size := int64(c.unread)
	if size > maxMessage {
		return diag.New(diag.Limit, diag.Span{}, "a message has at most %d MiB", maxMessage>>20).WithHint("send many rows with COPY, and keep many values in a list")
	}
	if c.skips {
		return nil
	}
	err := c.hold(size)
	if err == nil {
		defer c.release(size)
		message := P(new(M))
		if err := c.decode(name, message); err != nil {
			return err
		}
		err = carryOut(message)
	}
	if err != nil || name == "Query" || name == "Execute" {
		c.observe(c.ctx, name, err)
	}
	if err == nil || c.broken != nil {
		return c.broken
	}
	return c.fail(err, name != "Query" && name != "FunctionCall")
}

func (c *conn) decode(name string, message pgproto3.FrontendMessage) error {
	body, err := c.body()
	if err == nil && message.Decode(body) != nil {
		return violation("the message %s cannot be read", name)
	}
	return err
}

func endsConnection(err error) bool {
	return hasCode(err, diag.Unauthenticated) || errors.Is(err, errOtherZone)
}

// fail tells the client of an error, or returns it if the connection must end.
func (c *conn) fail(err error, untilSync bool) error {
	if endsConnection(err) || c.server.working.Err() != nil {
		return err
	}
	if hasCode(err, diag.RateLimited) {
		c.holdBack()
	}
	c.sendError("ERROR", err)
	c.skips = untilSync
	c.failTransaction()
	return c.flush()
}

func (c *conn) thenReady(err error) error {
	if err != nil || c.skips {
		return err
	}
	return c.ready()
}

// ready ends what belongs to one exchange, unless a transaction is open.
func (c *conn) ready() error {
	if !c.tx.open {
		c.endTransaction()
	}
	c.reportSettings()
	c.send(&pgproto3.ReadyForQuery{TxStatus: c.tx.status()})
	return c.flush()
}

// simpleQuery carries out the statements of a text, up to the first that fails. None runs if one cannot be parsed.
func (c *conn) simpleQuery(m *pgproto3.Query) error {
	c.text = pglex.PlainStrings(m.String)
	c.closePortal("")
	var rolledBack []bool // by statement
	began := 0            // the first statement of the transaction
	_ = c.eachStatement(func(text string) error {
		rolledBack = append(rolledBack, false)
		switch pglex.New(text).Token.Text {
		case "rollback", "abort":
			for ; began < len(rolledBack); began++ {
				rolledBack[began] = true
			}
		case "commit", "end":
			began = len(rolledBack)
		}
		return nil
	})
	count := len(rolledBack)
	if count == 0 {
		c.send(&pgproto3.EmptyQueryResponse{})
	} else if count > 1 {
		if err := c.checkSyntax(); err != nil {
			return err
		}
	}
	return c.eachStatement(func(text string) error {
		st, err := c.read(text, false)
		if err != nil {
			return err
		}
		p := &portal{statement: st, describes: true, isSimple: true, amongOthers: count > 1, precedesRollback: rolledBack[0]}
		rolledBack = rolledBack[1:]
		if p.session, err = c.admit(st); err != nil {
			return err
		}
		return c.execute(p, 0)
	})
}

// checkSyntax reads the statements of c.text. After one that may change the dialect, either dialect will do.
func (c *conn) checkSyntax() error {
	own := c.settings.dialect
	other := map[ast.Dialect]ast.Dialect{ast.Muster: ast.PostgreSQL, ast.PostgreSQL: ast.Muster}[own]
	mayHaveChanged := false
	return c.eachStatement(func(text string) error {
		st, err := c.read(text, true)
		if err != nil && mayHaveChanged {
			c.settings.dialect = other
			second, secondErr := c.read(text, true)
			c.settings.dialect = own
			if secondErr == nil {
				st, err = second, nil
			}
		}
		if err == nil && (st.command != nil && st.verb != "begin" || st.catalog != nil) { // set_config is a function of the catalog
			mayHaveChanged = true
		}
		return err
	})
}

// eachStatement visits the statements of c.text that are not empty.
func (c *conn) eachStatement(visit func(text string) error) error {
	for from := 0; from < len(c.text); {
		var span diag.Span
		if span, from, _ = lex.Split(c.text, from); span.Start == span.End {
			continue
		}
		c.textAt = span.Start
		if err := visit(c.text[span.Start:span.End]); err != nil {
			return err
		}
	}
	return nil
}
