package api

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
)

// running is the list of statements under way, for SHOW QUERIES and KILL.
type running struct {
	mu   sync.Mutex
	last uint64
	all  map[uint64]*query
}

// query is one statement under way.
type query struct {
	number uint64
	of     *Session
	req    Request
	begin  time.Time
	rows   atomic.Int64 // answered so far
	done   atomic.Int64 // changed so far, by a statement that writes
	cancel context.CancelCauseFunc

	answered bool // the sink knows of an answer; the statement's own goroutine asks
}

// enter adds a statement. The context ends when KILL is told its number.
func (r *running) enter(ctx context.Context, of *Session, req Request) (context.Context, *query) {
	ctx, cancel := context.WithCancelCause(ctx)
	q := &query{of: of, req: req, begin: time.Now(), cancel: cancel}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	q.number = statementNumber(r.last, q.of.node.Name())
	if r.all == nil {
		r.all = map[uint64]*query{}
	}
	r.all[q.number] = q
	return ctx, q
}

func (r *running) leave(q *query) {
	q.cancel(nil)
	r.mu.Lock()
	delete(r.all, q.number)
	r.mu.Unlock()
}

// interrupted has call called if ctx ends before the function that it returns is called. call may be nil.
func interrupted(ctx context.Context, call func()) (stop func() bool) {
	if call == nil {
		return func() bool { return false }
	}
	return context.AfterFunc(ctx, call)
}

// list returns the statements under way, the oldest first.
func (r *running) list() []*query {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.all), func(a, b *query) int {
		if a.number < b.number {
			return -1
		}
		return 1
	})
}

// kill ends a statement, which answers why. It says whether the statement runs and by oversees it.
func (r *running) kill(number uint64, by overseer) bool {
	r.mu.Lock()
	q, ok := r.all[number]
	r.mu.Unlock()
	ok = ok && by.oversees(q)
	if ok {
		q.cancel(diag.New(diag.Canceled, diag.Span{}, "killed by KILL %d", number))
	}
	return ok
}

// watched is a sink that counts the rows that pass and knows whether there is an answer.
type watched struct {
	Sink
	x *execution
}

// Begin notes that there is an answer.
func (w watched) Begin(sch *arrow.Schema) error {
	w.x.query.answered = true
	return w.Sink.Begin(sch)
}

// Message notes it too.
func (w watched) Message(text string) error {
	w.x.query.answered = true
	return w.Sink.Message(text)
}

// Record passes rows on, if the caller may have them.
func (w watched) Record(r arrow.Record) error {
	if err := w.x.release(r.NumRows()); err != nil {
		return err
	}
	return w.Sink.Record(r)
}

// kill carries out KILL.
func (x *execution) kill(ctx context.Context, stmt *ast.Kill) error {
	number, err := strconv.ParseUint(stmt.Query.Text, 10, 64)
	other := err == nil && number != x.query.number
	killed := other && x.running.kill(number, x.overseer())
	if other && !killed {
		killed, err = x.killElsewhere(ctx, number)
		if err != nil {
			return err
		}
	}
	if !killed {
		return diag.New(diag.Name, stmt.Query.At, "no statement with number %s runs", stmt.Query.Text).
			WithHint("SHOW QUERIES lists those that run; one that has ended is not among them")
	}
	return x.to.Message("statement " + stmt.Query.Text + " killed")
}

// shortened returns a statement in one line of at most 200 characters, without secrets.
func shortened(text string) string {
	const most = 200
	if len(text) > 16*most {
		text = text[:16*most] // what follows is not shown, however much of this is blank
	}
	text = strings.ToValidUTF8(strings.Join(strings.Fields(complete.WithoutSecrets(text)), " "), "")
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most-1]) + "…"
	}
	return text
}

// overseer is a caller as any node needs to know it for SHOW QUERIES and KILL.
type overseer struct {
	Principal   string
	Administers bool
}

func (s *Session) overseer() overseer { return overseer{s.Principal(), s.administers()} }

// oversees says whether the caller may see and kill a statement: its own, or any if it administers the server.
func (o overseer) oversees(q *query) bool { return o.Administers || q.of.Principal() == o.Principal }

// overseen returns this node's statements that a caller oversees.
func (s *Service) overseen(by overseer, except *query) []describe.Running {
	var all []describe.Running
	for _, q := range s.running.list() {
		if q != except && by.oversees(q) {
			all = append(all, describe.Running{
				Number: q.number, Base: q.req.Base, Text: shortened(q.req.Text), Client: q.of.caller.Client, Who: q.of.name(),
				Node: s.node.Name(), Elapsed: time.Since(q.begin), Rows: q.rows.Load() + q.done.Load(),
			})
		}
	}
	return all
}
