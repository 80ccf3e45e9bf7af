package api

import (
	"context"
	"encoding/hex"
	"errors"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/api/internal/lenient"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of the cache of prepared statements. Beyond them the owner with the largest share loses its least recently used statement.
const (
	maxPrepared      = 10_000
	maxPreparedBytes = 256 << 20 // as weight counts them
	maxPreparedTree  = 256 << 10 // of a longer statement only the text is kept, and parsed for each execution
)

// weight is an upper estimate of the memory of a cached statement in bytes. A syntax tree takes up to sixty times its text, as in a list
// of one-digit numbers.
func weight(text string) int { return 64 * len(text) }

// Prepared is a statement that is parsed once and run often. Its id is a hash of its owner, base, dialect and text. So preparing it again,
// after an eviction or on another connection, gives the same id.
type Prepared struct {
	ID     string   `json:"id"`
	Base   string   `json:"base,omitempty"`
	Text   string   `json:"statement"`
	Params []string `json:"params"` // in the order of their first use, without $
	Uses   uint64   `json:"uses"`
	// Schema is that of the answer, as far as it is known before the parameters are: nil if a type depends on them, or if there
	// are no rows.
	Schema *arrow.Schema `json:"-"`

	tree    *parsed     // nil if the text is too long
	secret  bool        // the text may have a password
	owner   string      // Session.Principal; no other caller can see the statement
	dialect ast.Dialect // of the request that prepared it
}

// preparedCache holds the prepared statements of all callers. It is safe for concurrent use.
type preparedCache struct {
	mu   sync.Mutex
	byID lruCache[preparedKey, *Prepared]
}

type preparedKey struct{ owner, id string }

func newPreparedCache() *preparedCache {
	return &preparedCache{byID: lruCache[preparedKey, *Prepared]{maxEntries: maxPrepared, maxBytes: maxPreparedBytes}}
}

// Prepare parses a statement and binds it, as far as that can be done without the values of its parameters.
func (s *Session) Prepare(base, text string) (Prepared, error) {
	return s.PrepareContext(context.Background(), base, text)
}

// PrepareContext is Prepare that ends with its context.
func (s *Session) PrepareContext(ctx context.Context, base, text string) (Prepared, error) {
	return s.PrepareIn(ctx, base, text, ast.Muster)
}

// PrepareIn is PrepareContext in a dialect, which the statement keeps.
func (s *Session) PrepareIn(ctx context.Context, base, text string, dialect ast.Dialect) (Prepared, error) {
	ctx, memory, err := s.reserveForPlan(ctx, base, text, parsedTokenBytes)
	defer memory.close()
	if err != nil {
		return Prepared{}, err
	}
	stmt, own, err := parse.StatementIn(text, dialect)
	if err != nil {
		return Prepared{}, err
	}
	tree := &parsed{stmt: stmt, dialect: own}
	names := append([]string{}, bind.Parameters(stmt)...) // an empty list, not null
	// Only the syntax tree is cached. Each execution binds and authorises the statement again.
	answers, err := s.tryBind(ctx, base, tree, names)
	if err != nil {
		return Prepared{}, s.userError(ctx, Request{Text: text}, err)
	}
	owner := s.Principal()
	sum := xxh3.HashString128(owner + base + string(rune(dialect)) + text).Bytes()
	made := &Prepared{ID: hex.EncodeToString(sum[:]), Base: base, Text: text, Params: names, secret: changesPrincipal(stmt), owner: owner, dialect: dialect}
	if len(text) <= maxPreparedTree {
		made.tree = tree
	}
	p, err := s.prepared.put(s.quotaOwner(base), made)
	if err != nil {
		return Prepared{}, err
	}
	// The schema is the current one, also if the statement was in the cache already.
	p.Schema = answers
	return p, nil
}

// tryBind binds a statement with null for each parameter, and returns the schema of its answer, or nil if that is not known.
func (s *Session) tryBind(ctx context.Context, base string, t *parsed, params []string) (*arrow.Schema, error) {
	stmt := t.stmt
	x := &execution{Session: s, planning: ctx, req: Request{Base: base}}
	if err := x.syncCatalog(ctx, stmt); err != nil {
		return nil, err
	}
	if err := x.admit(stmt); err != nil {
		s.recordAudit(s.auditEvent(x.rule, base), 0, 0, err)
		return nil, err
	}
	if base == "" || x.rule.Scope != policy.OnBase && !s.anonymous() {
		return nil, nil
	}
	sch, err := x.schema()
	if err != nil {
		return nil, err
	}
	opt := bind.Options{Clock: s.node.Clock(sch), Params: map[string]schema.Value{}, Tables: s.node.Tables(sch), Budget: budgetOf(ctx)}
	opt.Dialect = t.dialect
	opt.Unnamed = lenient.Unnamed(stmt, sch)
	for _, name := range params {
		opt.Params[name] = schema.Value{}
	}
	var planned relational.Statement
	if ast.TraitsOf(stmt).Query {
		planned, _, err = s.planQuery(ctx, stmt, stmt, sch, opt)
	} else if h := handlerOf(stmt); h.checkAtPrepare {
		err = h.check(x, stmt, sch, opt)
	}
	var known *diag.Error
	switch {
	case err == nil && planned.Query != nil:
		return answerSchemaOf(t.flat(sch), planned.Query, params), nil
	case err == nil && planned.Tree != nil && len(params) == 0:
		return operator.AnswerSchema(planned.Tree), nil
	// An unknown name and a refusal hold whatever the values are. Other errors may be caused by the nulls, and are left to the execution.
	case len(params) > 0 && errors.As(err, &known) && known.Code != diag.Name && known.Code != diag.Forbidden:
		return nil, nil
	}
	return nil, err
}

// answerSchemaOf returns the schema of a plan's answer. It is nil if it depends on parameters, which were bound as nulls.
func answerSchemaOf(stmt ast.Stmt, q *plan.Query, params []string) *arrow.Schema {
	if q.Count {
		return countAnswers.Schema()
	}
	if q.Affinity != nil {
		return answer.AnswerSchema(q)
	}
	if funnel, ok := stmt.(*ast.Funnel); ok {
		stmt = &ast.Select{Group: funnel.Group}
	}
	// Parameters in WHERE cannot change a column's type, but those in the select list and in GROUP BY can.
	if sel, ok := stmt.(*ast.Select); len(params) > 0 && (!ok || len(ast.Selects(sel)) > 1 || len(bind.Parameters(&ast.Select{Items: sel.Items, From: sel.From, Group: sel.Group})) > 0) {
		return nil
	}
	return answer.AnswerSchema(q)
}

// Execute runs a prepared statement with values for its parameters, under the current schema.
func (s *Session) Execute(ctx context.Context, id string, req Request, to Sink) (Stats, error) {
	p, err := s.prepared.use(id, s.Principal())
	if err != nil {
		return Stats{}, err
	}
	if req.Dialect == ast.PostgreSQL && p.dialect != ast.PostgreSQL {
		return Stats{}, diag.New(diag.Invalid, diag.Span{}, "the statement was prepared in the dialect muster, and keeps it").
			WithHint("prepare it with dialect=postgresql")
	}
	req.Dialect = p.dialect
	req.Base = p.Base
	req.Text = p.Text
	if p.tree == nil {
		return s.run(ctx, req, nil, to)
	}
	// A point query that has run before has a plan, and can take the fast path.
	if cached := p.tree.pointQuery.Load(); cached != nil {
		if id, ok := cached.idAmong(req.Params); ok {
			if stats, done, err := s.runPointQuery(ctx, &req, cached, id, to); done {
				return stats, err
			}
		}
	}
	return s.run(ctx, req, p.tree, to)
}

// PreparedStatements returns the statements that the caller has prepared, the most recently used first.
func (s *Session) PreparedStatements() []Prepared {
	all := s.prepared.list(s.Principal())
	for i := range all {
		if all[i].secret {
			all[i].Text = complete.WithoutSecrets(all[i].Text)
		}
	}
	return all
}

// Unprepare forgets a prepared statement.
func (s *Session) Unprepare(id string) error { return s.prepared.drop(id, s.Principal()) }

// put adds a statement to its owner's share. If the cache has it already, put returns that one.
func (p *preparedCache) put(h quotaOwner, st *Prepared) (Prepared, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if old, ok := p.byID.get(preparedKey{st.owner, st.ID}); ok {
		return *old, nil
	}
	const nameBytes = 32
	bytes := weight(st.Text)
	if st.tree == nil {
		bytes = len(st.Text) + nameBytes*len(st.Params)
	}
	if !p.byID.putFor(h, preparedKey{st.owner, st.ID}, st, bytes) {
		return Prepared{}, diag.New(diag.Unavailable, diag.Span{}, "the server has no capacity for a prepared statement of %d bytes beside those of other callers", len(st.Text)).
			WithHint("send it to /v1/query, or pass its values as parameters").Because(diag.Busy)
	}
	return *st, nil
}

func (p *preparedCache) use(id, owner string) (Prepared, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	st, ok := p.byID.get(preparedKey{owner, id})
	if !ok {
		return Prepared{}, noPrepared(id)
	}
	st.Uses++
	return *st, nil
}

func (p *preparedCache) drop(id, owner string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.byID.drop(preparedKey{owner, id}) {
		return noPrepared(id)
	}
	return nil
}

func (p *preparedCache) list(owner string) []Prepared {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := []Prepared{}
	for _, st := range p.byID.all() {
		if st.owner == owner {
			all = append(all, *st)
		}
	}
	return all
}

func noPrepared(id string) error {
	const maxShown = 64
	return diag.New(diag.Name, diag.Span{}, "there is no prepared statement %q", id[:min(len(id), maxShown)]).
		WithHint("prepare it again with POST /v1/statements: the server forgets statements at its stop, and those that were not used for long")
}
