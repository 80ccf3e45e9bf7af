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

// statementRegistry has the running statements of this node, for SHOW QUERIES and KILL.
type statementRegistry struct {
	mu   sync.Mutex
	last uint64
	all  map[uint64]*runningStatement
}

// runningStatement is the part of a statement's state that other goroutines can see.
type runningStatement struct {
	number       uint64
	session      *Session
	req          Request
	begin        time.Time
	rowsAnswered atomic.Int64 // so far
	rowsChanged  atomic.Int64 // so far, by a statement that writes
	cancel       context.CancelCauseFunc

	answered bool // the sink has been told of an answer; only the statement's own goroutine uses this
}

// register adds a statement. KILL with its number cancels the returned context.
func (r *statementRegistry) register(ctx context.Context, session *Session, req Request) (context.Context, *runningStatement) {
	ctx, cancel := context.WithCancelCause(ctx)
	q := &runningStatement{session: session, req: req, begin: time.Now(), cancel: cancel}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	q.number = statementNumber(r.last, q.session.node.Name())
	if r.all == nil {
		r.all = map[uint64]*runningStatement{}
	}
	r.all[q.number] = q
	return ctx, q
}

func (r *statementRegistry) unregister(q *runningStatement) {
	q.cancel(nil)
	r.mu.Lock()
	delete(r.all, q.number)
	r.mu.Unlock()
}

// interruptOnCancel calls call if ctx ends before stop is called. call may be nil.
func interruptOnCancel(ctx context.Context, call func()) (stop func() bool) {
	if call == nil {
		return func() bool { return false }
	}
	return context.AfterFunc(ctx, call)
}

// list returns the running statements, the oldest first.
func (r *statementRegistry) list() []*runningStatement {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.all), func(a, b *runningStatement) int {
		if a.number < b.number {
			return -1
		}
		return 1
	})
}

// kill cancels a statement. It returns false if there is none with the number, or if by may not see it.
func (r *statementRegistry) kill(number uint64, by overseer) bool {
	r.mu.Lock()
	q, ok := r.all[number]
	r.mu.Unlock()
	ok = ok && by.oversees(q)
	if ok {
		q.cancel(diag.New(diag.Canceled, diag.Span{}, "killed by KILL %d", number))
	}
	return ok
}

// checkedSink wraps the frontend's sink. It checks and counts each batch of rows, and notes that an answer has begun.
type checkedSink struct {
	Sink
	x *execution
}

// Begin notes that there is an answer.
func (w checkedSink) Begin(sch *arrow.Schema) error {
	w.beginAnswer()
	if to, ok := w.Sink.(ZoneSink); ok && hasTimestamps(sch) {
		if base, found := w.x.node.FindSchema(w.x.req.Base); found {
			tellZone(to, base)
		}
	}
	return w.Sink.Begin(sch)
}

// Message notes it too.
func (w checkedSink) Message(text string) error {
	w.beginAnswer()
	return w.Sink.Message(text)
}

// beginAnswer also ends the statement's turn. Its client may be slow to read, and a sink may write itself.
func (w checkedSink) beginAnswer() {
	w.x.status.answered = true
	leavePlaces(w.x)
}

// Record passes rows on, if the caller may have them.
func (w checkedSink) Record(r arrow.Record) error {
	if err := w.x.releaseRows(r.NumRows()); err != nil {
		return err
	}
	return w.Sink.Record(r)
}

// kill runs KILL.
func (x *execution) kill(ctx context.Context, stmt *ast.Kill) error {
	number, err := strconv.ParseUint(stmt.Query.Text, 10, 64)
	other := err == nil && number != x.status.number
	killed := other && x.running.kill(number, x.overseer())
	if other && !killed {
		killed, err = x.killElsewhere(ctx, number)
		if err != nil {
			return err
		}
	}
	if !killed {
		// Another caller's statement gets the same error as one that does not exist.
		return diag.New(diag.Name, stmt.Query.At, "no statement with number %s runs", stmt.Query.Text).
			WithHint("SHOW QUERIES lists those that run; one that has ended is not among them")
	}
	return x.to.Message("statement " + stmt.Query.Text + " killed")
}

// shortened returns a statement in one line of at most 200 characters, without secrets.
func shortened(text string) string {
	const maxRunes = 200
	if len(text) > 16*maxRunes {
		text = text[:16*maxRunes] // this bounds the work; the rest is not shown, however much of this is blank
	}
	text = strings.ToValidUTF8(strings.Join(strings.Fields(complete.WithoutSecrets(text)), " "), "")
	if runes := []rune(text); len(runes) > maxRunes {
		return string(runes[:maxRunes-1]) + "…"
	}
	return text
}

// overseer is what a node needs to know of a caller for SHOW QUERIES and KILL. It travels between nodes.
type overseer struct {
	Principal   string
	Administers bool
}

func (s *Session) overseer() overseer { return overseer{s.Principal(), s.administers()} }

// oversees says whether the caller may see and kill a statement: its own, or any if it administers the server.
func (o overseer) oversees(q *runningStatement) bool {
	return o.Administers || q.session.Principal() == o.Principal
}

// overseen returns this node's statements that a caller may see.
func (s *Service) overseen(by overseer, except *runningStatement) []describe.Running {
	var all []describe.Running
	for _, q := range s.running.list() {
		if q != except && by.oversees(q) {
			all = append(all, describe.Running{
				Number: q.number, Base: q.req.Base, Text: shortened(q.req.Text), Client: q.session.caller.Client, Who: q.session.name(),
				Node: s.node.Name(), Elapsed: time.Since(q.begin), Rows: q.rowsAnswered.Load() + q.rowsChanged.Load(),
			})
		}
	}
	return all
}
