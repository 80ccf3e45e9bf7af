package grouped

import (
	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/leaf"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Program is a grouped statement, compiled for one shard's view and valid as long as that. Many goroutines may use it at once.
type Program struct {
	*eval.Program
	groups *grouping
}

// compiler compiles the terms and the totals.
type compiler struct{ *eval.Builder }

// Compile prepares a bound statement for a shard. Arguments and errors are those of [eval.CompileKeeping].
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *leaf.Set) (*Program, error) {
	b, err := eval.NewBuilder(q, sch, v, known, leaves)
	if err != nil {
		return nil, err
	}
	groups, err := compiler{b}.grouping(q)
	if err != nil {
		return nil, answer.Failure(err)
	}
	return &Program{Program: b.Finish(), groups: groups}, nil
}

// RowByRow says whether the condition, a term or a total has no vector path, so that evaluation may take long.
func (p *Program) RowByRow() bool { return p.Program.RowByRow() || p.groups.slow(p.Query()) }

// Dense says whether groups are counted by small codes, not by hashing.
func (p *Program) Dense() bool { return p.groups.coders != nil }

// grouping is the expressions that a grouped statement asks of each row.
type grouping struct {
	keys   []rowExpr
	totals []rowExpr // of count(*) the zero rowExpr
	coders []*coder  // of each key, nil if they are not dense
	sets   *setCoder // of the key that is sets, if there is one
}

// rowExpr is one expression of a row.
type rowExpr struct {
	eval.Expr
	ints  eval.IntReader // of a total; nil if its values are no words
	float *eval.Column   // of a sum or avg: the FLOAT column that it is of
	// asStored says that a total takes values as the column, or the time of events, has them.
	asStored bool
	coder    *coder // of a total that asks only which values there are, or how often; nil if they may be many
}

func (c compiler) grouping(q *plan.Query) (*grouping, error) {
	g := &grouping{keys: make([]rowExpr, len(q.Group)), totals: make([]rowExpr, len(q.Totals))}
	var err error
	if g.sets, err = c.setCoder(q); err != nil {
		return nil, err
	}
	for i, x := range q.Group {
		if g.sets != nil && g.sets.key == i {
			g.keys[i].Type = x.Type()
			continue
		}
		if g.keys[i].Expr, err = c.Expr(x); err != nil {
			return nil, err
		}
	}
	for i, t := range q.Totals {
		if t.Fn == plan.TotalRows {
			continue
		}
		if g.totals[i].Expr, err = c.Expr(t.X); err != nil {
			return nil, err
		}
		if g.totals[i].ints, err = c.Ints(&q.Totals[i]); err != nil {
			return nil, err
		}
		if x := &g.totals[i]; x.Stored != nil && x.Stored.Type.Kind == schema.KindFloat && (t.Fn == plan.TotalSum || t.Fn == plan.TotalAvg) {
			x.float = x.Stored
		}
		g.totals[i].asStored = g.totals[i].takesStored(&q.Totals[i])
		g.totals[i].coder = c.coded(&q.Totals[i], &g.totals[i])
	}
	if g.coders, err = c.codersOf(q, g); err != nil {
		return nil, err
	}
	return g, nil
}

// slow says whether rows are looked at one by one, which may take long.
func (g *grouping) slow(q *plan.Query) bool {
	if g.coders == nil {
		return true
	}
	for i, x := range g.totals {
		if x.Scalar != nil && x.ints == nil && x.coder == nil && !group.ByContact(&q.Totals[i]) {
			return true
		}
	}
	return false
}
