// Package pgd owns PostgreSQL's protocol: it turns the messages of a connection into requests of an api.Session, and answers into rows. It
// decides no rights. TLS and the limits of connections are package listener's.
//
// Statements are Muster's own. The package answers by itself only what is about the connection: settings, transactions, COPY, and
// queries of the catalog. There are no transactions, so each statement takes effect at once. Wherever PostgreSQL would do something else
// than what happens here, the client gets an error or a notice.
//
// pgproto3 encodes and decodes the messages. Its Backend is not used: it allocates a message as soon as it has read its length.
package pgd

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/listener"
)

// Config describes the server of the protocol.
type Config struct {
	Version string
	// Exposed says that other machines may reach the port, so that answers to clients without a valid login are paced.
	Exposed bool
	// Dialect names the ast.Dialect with which a connection begins, unless it or its token or user chooses one. Empty chooses none.
	Dialect string
	// Stall is how long a client may send next to nothing of a message, or take nothing of an answer; default 1 minute.
	Stall time.Duration
	// Slow is the time from which a statement is logged; 0 logs none.
	Slow time.Duration
	// CurrentSlow, if not nil, is asked in place of Slow, which can then change while the server runs.
	CurrentSlow func() time.Duration
	Logger      *slog.Logger
}

func (c *Config) slow() time.Duration {
	if c.CurrentSlow != nil {
		return c.CurrentSlow()
	}
	return c.Slow
}

// Server serves connections. Until Open it tells each that the server recovers.
type Server struct {
	cfg       Config
	service   atomic.Pointer[api.Service]
	failures  *telemetry.FailureLog
	strangers listener.Strangers

	stopping context.Context // ends when Stop begins
	stop     context.CancelFunc
	working  context.Context // ends when the grace of Stop is over
	abort    context.CancelCauseFunc
	serving  sync.WaitGroup

	mu     sync.Mutex
	conns  map[uint32]*conn // by the process id that their clients are told
	lastID uint32
}

// New returns a server that does not listen yet.
func New(cfg Config) *Server {
	cfg.Stall, cfg.Logger = cmp.Or(cfg.Stall, time.Minute), cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	s := &Server{cfg: cfg, failures: telemetry.NewFailureLog(cfg.Logger), conns: map[uint32]*conn{}}
	s.stopping, s.stop = context.WithCancel(context.Background())
	s.working, s.abort = context.WithCancelCause(context.Background())
	return s
}

// Open lets clients through to a service.
func (s *Server) Open(svc *api.Service) { s.service.Store(svc) }

// Serve takes connections, whose encryption is settled as by listener.Listener.Postgres, until Stop.
func (s *Server) Serve(l net.Listener) error {
	defer context.AfterFunc(s.stopping, func() { l.Close() })()
	go s.checkLogins()
	for {
		socket, err := l.Accept()
		if err != nil {
			return err
		}
		s.start(socket)
	}
}

// checkLogins ends the idle connections whose logins have ended, until Stop. They would keep their places and their memory.
func (s *Server) checkLogins() {
	const every = 10 * time.Second
	for {
		select {
		case <-time.After(every):
			s.eachConn((*conn).wakeIfDue)
		case <-s.stopping.Done():
			return
		}
	}
}

func (s *Server) start(socket net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping.Err() != nil {
		_ = socket.Close()
		return
	}
	const idMask = 1<<31 - 1 // clients read an id as signed
	for s.lastID = (s.lastID + 1) & idMask; s.lastID == 0 || s.conns[s.lastID] != nil; {
		s.lastID = (s.lastID + 1) & idMask
	}
	c := newConn(s, socket, s.lastID)
	s.conns[c.id] = c
	s.serving.Go(func() {
		c.serve()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.conns, c.id)
	})
}

// Stop takes no more connections and ends those that are idle. It gives statements that run some time, cancels the rest, and waits for them.
func (s *Server) Stop(grace time.Duration) {
	s.stop()
	s.eachConn((*conn).wakeIfDue)
	defer time.AfterFunc(grace, func() {
		s.abort(errStopping)
		time.Sleep(lastWords) // so that clients who read are told why
		s.eachConn(func(c *conn) { _ = c.conn.Close() })
	}).Stop()
	s.serving.Wait()
}

func (s *Server) eachConn(visit func(*conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conns {
		visit(c)
	}
}
