package eval

import (
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Builder holds a program whose WHERE condition is compiled. Packages rows and groupby add the expressions that they
// evaluate on the matching rows. All of these share the workers' memo slots, so no Worker may be created before Finish.
type Builder struct {
	*Program
	c compiler

	parts     []compiledPart // those added so far; if reuses is set, those of the first shard that are yet to come
	reuses    bool           // the program is a copy of the first shard's, so nothing can be added to it; see Common
	lacksPart bool           // it was asked for a part that the first shard does not have
}

// NewBuilder compiles the condition of a statement. Arguments and errors are those of CompileWithCache.
func NewBuilder(q *plan.Query, sch *schema.Schema, v *storage.View, known Known, resultCache *cache.Set) (*Builder, error) {
	zone, err := calendar.OfBase(q.Zone)
	if err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "%v", err)
	}
	if err := CheckSchema(q, v.Schema()); err != nil {
		return nil, err
	}
	p := &Program{
		query:       q,
		schema:      sch,
		view:        v,
		budget:      answer.BudgetOf(q),
		from:        [1]schema.EventID{q.From},
		env:         scalar.Env{Clock: q.Clock, Zone: zone, Overall: known.Overall()},
		known:       known,
		resultCache: resultCache,
	}
	b := &Builder{Program: p, c: compiler{
		view:   v,
		env:    p.env,
		known:  known,
		cache:  newCacheFinder(resultCache, p),
		shared: findCommonSubexprs(p),
	}}
	if err := p.compileWhere(&b.c); err != nil {
		return nil, answer.Failure(err)
	}
	return b, nil
}

// Finish returns the program. The builder must not be used afterwards.
func (b *Builder) Finish() *Program {
	if b.reuses {
		// A probe counts as a request for an entry, so a program that is dropped must make none.
		if !b.lacksPart {
			b.repeatCacheProbes()
		}
		return b.Program
	}
	b.memos = b.c.memos
	b.slow = b.c.slow
	b.viewSpecific = b.c.viewSpecific
	b.distinctCounts = b.c.distinctCounts
	b.relations = b.c.relations
	return b.Program
}

// Condition is a compiled condition other than WHERE, such as a term of GROUP BY.
type Condition struct{ root node }

// Eval sets out to the rows of alive of which the condition is true. Both have kernel.Words(s.Len()) words and do not overlap.
func (c *Condition) Eval(w *Worker, s *Source, alive, out []uint64) error {
	return c.root.eval(w, s, alive, out)
}

// Condition compiles x, or NOT x if negated, for the statement's rows.
func (b *Builder) Condition(x plan.Expr, negated bool) (*Condition, error) {
	form := asCondition
	if negated {
		form = asNegatedCondition
	}
	return part(b, form, x, func() (*Condition, error) {
		n, err := b.c.condition(x, b.scope(), negated)
		if err != nil {
			return nil, err
		}
		return &Condition{n}, nil
	})
}

// Member compiles membership of a static segment, which cannot fail.
func (b *Builder) Member(x *plan.Member) *Condition {
	// Build learns of a missing part from lacksPart.
	member, _ := part(b, asMember, x, func() (*Condition, error) { return &Condition{b.c.member(x, b.scope(), false)}, nil })
	return member
}

// Column returns what x names, if it is a stored column.
func (b *Builder) Column(x plan.Expr) (Column, bool) { return b.c.column(x) }
