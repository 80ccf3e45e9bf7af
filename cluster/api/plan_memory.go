package api

import (
	"context"
	"runtime"
	"strings"
	"sync"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Parsing takes up to 200 times the text, and a plan can be large even if the text is short: a name of WITH or a segment is
// bound wherever it is used. So a statement reserves memory for its tokens before it is parsed, and for its nodes while it is bound.

// Estimates in bytes, from the growth of the process under long VALUES, IN lists and conditions.
const (
	parsedTokenBytes = 256
	editedTokenBytes = 512 // a check or a completion also prints the tree, or keeps all tokens
	listedPerToken   = 4   // so many tokens of IN (1, 2, …) count as one, since the parser reads plain lists without keeping their tokens
	planNodeBytes    = 256
	// unreservedPlanBytes is what a statement may take without asking, so that usual ones run on a node whose memory is full.
	unreservedPlanBytes = 4 << 20
)

// planMemory is what one statement has reserved for its tree and its plan. It is a bind.Budget.
type planMemory struct {
	ctx  context.Context
	node *node.Node
	base string

	mu         sync.Mutex
	counted    int64 // bytes
	unreserved int64 // of those; negative if more is reserved
	account    reserve.Account
	release    func() // nil until the account is opened
	refusal    error  // it stays, since the planner takes some errors as a reason to try another way
	closed     bool
}

type planMemoryKey struct{}

// reserveForPlan reserves memory for parsing a text, and returns the context under which binding reserves more. The caller must
// close the planMemory, even after an error.
func (s *Service) reserveForPlan(ctx context.Context, base, text string, tokenBytes int64) (context.Context, *planMemory, error) {
	m := &planMemory{ctx: ctx, node: s.node, base: base}
	ctx = context.WithValue(ctx, planMemoryKey{}, m)
	if int64(len(text))*tokenBytes < unreservedPlanBytes {
		return ctx, m, nil
	}
	return ctx, m, m.add(int64(len(text)) + countTokens(text)*tokenBytes)
}

// ReserveForParsing reserves the memory for the syntax tree of a statement, for a caller that parses it by itself.
func (s *Service) ReserveForParsing(ctx context.Context, text string) (release func(), _ error) {
	_, m, err := s.reserveForPlan(ctx, "", text, parsedTokenBytes)
	if err != nil {
		m.close()
		return nil, err
	}
	return m.close, nil
}

// budgetOf returns the planMemory of a context, or nil.
func budgetOf(ctx context.Context) bind.Budget {
	if ctx == nil {
		return nil
	}
	budget, _ := ctx.Value(planMemoryKey{}).(bind.Budget)
	return budget
}

// reserveForPrograms counts what the shards compile from a plan. Each worker has one program at a time, of about the plan's size.
func reserveForPrograms(budget bind.Budget, q *plan.Query, sch *schema.Schema) error {
	if budget == nil {
		return nil
	}
	nodes := 0
	plan.Visit(q, func(plan.Expr) { nodes++ })
	return budget.Grow(nodes * min(runtime.GOMAXPROCS(0), sch.Options.Spread))
}

func countTokens(text string) int64 {
	var tokens, listed int64
	var previous string
	for at := 0; at < len(text); {
		lexeme := lex.LexemeAt(text, at)
		at = max(at+1, lexeme.End)
		if lexeme.Kind == lex.EOF {
			continue
		}
		token := text[lexeme.Start:lexeme.End]
		tokens++
		if token == "(" && strings.EqualFold(previous, "in") {
			for value := range lex.PlainValues(text[lexeme.End:]) {
				listed += 2 // with its comma
				at = lexeme.End + value.End
			}
		}
		previous = token
	}
	return tokens + listed/listedPerToken
}

// Grow implements bind.Budget.
func (m *planMemory) Grow(nodes int) error { return m.add(int64(nodes) * planNodeBytes) }

// add counts bytes. Whenever they are enough to be reserved, it also notices KILL and the time limit.
func (m *planMemory) add(bytes int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counted += bytes
	m.unreserved += bytes
	if m.closed || m.refusal != nil || m.unreserved < unreservedPlanBytes {
		return m.refusal
	}
	m.refusal = context.Cause(m.ctx)
	if m.refusal == nil {
		m.refusal = m.reserve(m.unreserved)
	}
	m.unreserved = 0
	return m.refusal
}

func (m *planMemory) reserve(bytes int64) error {
	if m.release == nil {
		base := admission.NoBase
		if sch, found := m.node.FindSchema(m.base); found {
			base = sch.Base
		}
		m.account, m.release = m.node.NewAccountOf(base)
	}
	if m.account == nil {
		return nil
	}
	err := m.account.Reserve(bytes)
	reservation, _ := m.account.(*admission.Reservation)
	// A statement that has outgrown the node by itself would do so again, so its caller must not be told to retry.
	if err != nil && reservation.Outgrown() {
		return diag.New(diag.Limit, diag.Span{}, "the statement is too large to be planned in what the node has free of its memory (serve --memory)").
			WithHint("keep many values in a list or a look-up, or ask in several statements")
	}
	return err
}

// cause returns the refusal, if there was one, in place of the error that it has led to.
func (m *planMemory) cause(err error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil && m.refusal != nil {
		return m.refusal
	}
	return err
}

// close releases all. It may be called again.
func (m *planMemory) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	if m.release != nil {
		m.release()
	}
}

// reusing runs a step whose plans and rows are dropped afterwards, so that the next one reserves their memory only once.
func (m *planMemory) reusing(step func()) {
	m.mu.Lock()
	before := m.counted
	m.mu.Unlock()
	step()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unreserved -= m.counted - before
	m.counted = before
}
