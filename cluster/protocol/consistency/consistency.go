// Package consistency owns what a request says about how fresh its reads must be, and the session token that it gets back. A
// protocol puts a [Request] into the context; cluster/node follows it.
package consistency

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/query/diag"
)

// The headers of HTTP and of Flight.
const (
	LevelHeader = "Muster-Consistency"
	TokenHeader = "Muster-Session"
)

// Level says which writes a read must see.
type Level uint8

// The levels. Their numbers travel between nodes.
const (
	Linearizable Level = iota // all that were acknowledged before it began
	Session                   // all that its token covers
	Bounded                   // all that were acknowledged MaxAge before it began
	Local                     // those that a replica has applied
)

// Demand is a level with its argument. The zero value is linearizable.
type Demand struct {
	Level  Level
	MaxAge time.Duration // of Bounded
	Token  Token         // of Session
}

var plainLevels = map[string]Level{"": Linearizable, "linearizable": Linearizable, "session": Session, "local": Local}

// Parse reads a level, such as "bounded 5s", and a session token. Either may be empty.
func Parse(level, token string) (d Demand, err error) {
	if d.Token, err = ParseToken(token); err != nil {
		return d, err
	}
	lower := strings.ToLower(strings.TrimSpace(level))
	var ok bool
	if d.Level, ok = plainLevels[lower]; ok {
		return d, nil
	}
	if age, ok := strings.CutPrefix(lower, "bounded "); ok {
		if d.MaxAge, err = time.ParseDuration(strings.TrimSpace(age)); err == nil && d.MaxAge > 0 {
			d.Level = Bounded
			return d, nil
		}
	}
	return d, diag.New(diag.Invalid, diag.Span{}, "%.40q is no consistency", level).
		WithHint("write linearizable, session, local, or bounded with an age above zero, such as bounded 5s")
}

// Request is the demand of one request, and how far it has read or written each group. A nil Request is linearizable and notes
// nothing. Its methods are safe for concurrent use.
type Request struct {
	mu     sync.Mutex
	demand Demand
	seen   Token
}

type key struct{}

// With returns a context whose reads follow a demand.
func With(ctx context.Context, d Demand) (context.Context, *Request) {
	r := &Request{demand: d, seen: d.Token}
	return context.WithValue(ctx, key{}, r), r
}

// Of returns the request of a context, or nil.
func Of(ctx context.Context) *Request {
	r, _ := ctx.Value(key{}).(*Request)
	return r
}

// Demand returns what the request's reads must see.
func (r *Request) Demand() Demand {
	if r == nil {
		return Demand{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.demand
}

// Raise makes the rest of the request linearizable, and says whether it was not.
func (r *Request) Raise() bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	was := r.demand.Level
	r.demand = Demand{}
	return was != Linearizable
}

// Note records that the request has read or written a group up to a log index.
func (r *Request) Note(group int, index uint64) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen[group] = max(r.seen[group], index)
}

// Token returns a token that covers the request's own, and all that the request has read and written.
func (r *Request) Token() Token {
	if r == nil {
		return Token{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seen
}

type statementKey struct{}

// BeforeStatement returns the context for the login of a request that does nothing but run or describe statements. These synchronise
// the catalog, so the login need not.
func BeforeStatement(ctx context.Context) context.Context {
	return context.WithValue(ctx, statementKey{}, true)
}

// StatementFollows says whether a context is from BeforeStatement.
func StatementFollows(ctx context.Context) bool { return ctx.Value(statementKey{}) != nil }
