package pgd

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
)

// Limits of a client that has not logged in.
const (
	maxStartup    = 10_000 // bytes, as in PostgreSQL
	maxPassword   = 2 << 10
	startupWithin = 5 * time.Second // for each of the two
)

// cancelCode stands in the place of the protocol's version in a request to cancel.
const cancelCode = 80877102

// noDatabase is where tools connect to list the databases. Unless a base has this name, it gives a connection without a base.
const noDatabase = "postgres"

var (
	errRecovering = diag.New(diag.Unavailable, diag.Span{}, "recovering: the server reads its data folder, or waits to join a cluster").
			WithHint("try again in a moment; GET /readyz on its port of HTTP says which")
	errCancelled = diag.New(diag.Canceled, diag.Span{}, "the statement was cancelled by its client")
	errOtherZone = diag.New(diag.Unavailable, diag.Span{}, "the base was replaced by one in another time zone").WithHint("connect again")
)

// startUp logs the client in, or carries out its request to cancel and returns io.EOF.
func (c *conn) startUp() error {
	parameters, err := c.readStartup()
	if err != nil {
		return err
	}
	if c.service = c.server.service.Load(); c.service == nil {
		listener.ProbationOf(c.conn).Lift() // nobody can log in yet
		return errRecovering
	}
	c.user = parameters["user"]
	if c.service.WantsCredentials(c.ctx) {
		if err := c.askPassword(); err != nil { // psql leaves here to ask its user
			return err
		}
	}
	err = c.logIn(parameters)
	if c.observe(c.ctx, "Startup", err); err != nil {
		c.holdBack()
		return err
	}
	c.send(&pgproto3.BackendKeyData{ProcessID: c.id, SecretKey: c.secret[:]})
	return c.ready()
}

func (c *conn) readStartup() (parameters map[string]string, _ error) {
	c.patience = min(c.stall, startupWithin)
	head, err := c.take(4)
	if err != nil {
		return nil, err
	}
	size := int(be.Uint32(head))
	if size < 8 || size > maxStartup {
		return nil, violation("a startup message has 8 to %d bytes", maxStartup)
	}
	body, err := c.take(size - len(head))
	if err != nil {
		return nil, err
	}
	version := be.Uint32(body)
	if version == cancelCode {
		c.cancelOther(body)
		return nil, io.EOF
	}
	if version>>16 != 3 {
		return nil, unsupported("the server speaks version 3 of PostgreSQL's protocol, not %d", version>>16)
	}
	var m pgproto3.StartupMessage
	if m.Decode(append(be.AppendUint32(nil, pgproto3.ProtocolVersion30), body[4:]...)) != nil {
		return nil, violation("the startup message cannot be read")
	}
	extensions := slices.DeleteFunc(slices.Sorted(maps.Keys(m.Parameters)), func(name string) bool { return !strings.HasPrefix(name, "_pq_.") })
	if version != pgproto3.ProtocolVersion30 || len(extensions) > 0 { // libpq wants the whole version in the field for the minor one
		c.send(&pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: extensions})
	}
	for _, name := range extensions {
		delete(m.Parameters, name)
	}
	return m.Parameters, nil
}

// askPassword asks for it in the clear. SCRAM needs another hash than the one that is stored.
func (c *conn) askPassword() error {
	c.send(&pgproto3.AuthenticationCleartextPassword{})
	c.patience, c.arrived = min(c.stall, startupWithin), 0
	if err := c.flush(); err != nil {
		return err
	}
	kind, err := c.header()
	switch {
	case err != nil:
		return err
	case kind == 'X':
		return io.EOF
	case kind != 'p' || c.unread > maxPassword:
		c.unread = 0 // so that close does not wait for it
		return violation("expected a password of at most %d bytes", maxPassword)
	}
	var m pgproto3.PasswordMessage
	err = c.decode("PasswordMessage", &m)
	c.credentials = auth.Credentials{User: c.user, Password: m.Password}
	if err == nil && c.credentials.IsEmpty() { // which a server without login would take for a caller who was not asked
		return auth.ErrWrongCredentials
	}
	return err
}

func (c *conn) logIn(parameters map[string]string) error {
	session, err := c.service.Login(c.ctx, c.credentials, c.client)
	if err != nil {
		return err
	}
	listener.ProbationOf(c.conn).Lift()
	c.session = session
	c.send(&pgproto3.AuthenticationOk{})
	if err := c.chooseBase(session, cmp.Or(parameters["database"], c.user)); err != nil {
		return err
	}
	c.account = session.ConnectionAccount(c.base)
	c.maxMemory = session.ConnectionQuota()
	return c.firstSettings(parameters)
}

// chooseBase needs no quorum for a base that the node knows, as the client may ask for reads that need none.
func (c *conn) chooseBase(session *api.Session, database string) error {
	local, _ := consistency.With(c.ctx, consistency.Demand{Level: consistency.Local})
	sch, err := session.SchemaAsAsked(local, database)
	if err != nil && database != noDatabase {
		sch, err = session.SchemaAsAsked(c.ctx, database)
	}
	switch known, _ := errors.AsType[*diag.Error](err); {
	case err == nil:
		c.base, c.zoneName = database, sch.ZoneName()
		c.baseZone, err = calendar.OfBase(c.zoneName)
	case database == noDatabase: // also without a quorum, for SHOW NODES
		return nil
	case known != nil && known.Code == diag.Name:
		return stateError{new(*known).WithHint("name a base as the database; the database %s has none, and answers SHOW BASES", noDatabase), stateNoDatabase}
	}
	return err
}

// identify logs in anew, as each request of HTTP does, so that a change of the roles or limits holds from the next statement on.
func (c *conn) identify(counts bool) (*api.Session, error) {
	session, err := c.service.Identify(c.ctx, c.credentials, c.client)
	if err != nil {
		return nil, err
	}
	if zone, exists := c.service.ZoneOf(c.base); exists && zone != c.zoneName {
		return nil, errOtherZone
	}
	if c.session = session; counts {
		err = session.CountRequest()
	}
	return session, err
}

// holdBack waits for the turn of an answer to a client without a valid login, or beyond its rate.
func (c *conn) holdBack() {
	if c.server.cfg.Exposed {
		c.server.strangers.HoldBack(c.server.stopping, c.client)
	}
}

// cancelOther ends the statement of the connection that a request names. The client is not told whether there was one.
func (c *conn) cancelOther(request []byte) {
	var m pgproto3.CancelRequest
	if m.Decode(request) != nil {
		return
	}
	c.server.mu.Lock()
	other := c.server.conns[m.ProcessID]
	c.server.mu.Unlock()
	if other == nil || subtle.ConstantTimeCompare(other.secret[:], m.SecretKey) != 1 {
		c.holdBack()
		return
	}
	other.mu.Lock()
	defer other.mu.Unlock()
	if other.cancel != nil {
		other.cancel(errCancelled)
	}
}

func (c *conn) setCancel(cancel context.CancelCauseFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancel = cancel
}
