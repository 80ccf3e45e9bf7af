package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Program is a grouped statement, compiled for one shard's view and valid as long as that. Many goroutines may use it at once.
type Program struct {
	*eval.Program
	terms  []rowExpr
	totals []rowExpr // of count(*) the zero rowExpr
	coders []*coder  // of the terms that have one
	sets   *setCoder // of the term that is sets, if there is one
	unnest int       // the term that is a plan.Unnest, whose expression is the SET; −1 without
	rows   int       // about how many the statement reads
}

// rowExpr is one expression of a row.
type rowExpr struct {
	eval.Expr
	values *eval.Values // nil if it has no vector, or needs none
	// coder gives the rows codes on which the value depends alone. A total has one only if it asks which values there are, or how often.
	coder    *coder
	function *textFunction   // of a term without a coder that is computed from one stored TEXT
	ofCodes  *vector.Expr    // of a term with a coder of many integers: its value for what they stand for. May be nil
	counted  *eval.Condition // of a total that counts the rows which satisfy it. May be nil
}

// compiler compiles the terms and the totals.
type compiler struct {
	*eval.Builder
	prog *Program
}

// Compile prepares a bound statement for a shard. Arguments and errors are those of [eval.CompileKeeping].
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *cache.Set) (*Program, error) {
	b, err := eval.NewBuilder(q, sch, v, known, leaves)
	if err != nil {
		return nil, err
	}
	p := &Program{terms: make([]rowExpr, len(q.Group)), totals: make([]rowExpr, len(q.Totals)), unnest: -1, rows: rowsRead(b.Program)}
	c := compiler{b, p}
	if err = c.terms(); err == nil {
		err = c.totals()
	}
	if err != nil {
		return nil, answer.Failure(err)
	}
	p.Program = b.Finish()
	return p, nil
}

// rowsRead returns the number of contacts, or of events in the blocks that a statement reads.
func rowsRead(p *eval.Program) (n int) {
	if p.Query().From == 0 {
		return p.View().LiveCount()
	}
	p.EachTile(func(blocks []tile.Block) bool {
		for _, b := range blocks {
			n += b.Len()
		}
		return true
	})
	return n
}

func (c compiler) terms() (err error) {
	p, q := c.prog, c.Query()
	if p.sets, err = c.setCoder(q); err != nil {
		return err
	}
	for i, x := range q.Group {
		if each, ok := x.(*plan.Unnest); ok {
			p.unnest, x = i, each.X
		}
		if p.sets != nil && p.sets.key == i {
			p.terms[i].Type = x.Type()
		} else if p.terms[i].Expr, err = c.Expr(x); err != nil {
			return err
		}
	}
	if err := c.termCoders(); err != nil {
		return err
	}
	for i, x := range q.Group {
		if t := &p.terms[i]; t.coder == nil && i != p.unnest && !t.IsID {
			if t.values, err = c.Values(x); err != nil {
				return err
			}
			if t.function, err = c.textFunction(x); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c compiler) totals() (err error) {
	for i := range c.Query().Totals {
		t, x := &c.Query().Totals[i], &c.prog.totals[i]
		if t.Fn == plan.TotalRows || aggregate.ByContact(t) {
			continue
		}
		if x.Expr, err = c.Expr(t.X); err != nil {
			return err
		}
		if x.values, err = c.Values(t.X); err != nil {
			return err
		}
		if x.counted, err = c.countedRows(t); err != nil {
			return err
		}
		x.coder = c.totalCoder(t)
	}
	return nil
}

// Dense says whether groups are counted by small codes, not by hashing.
func (p *Program) Dense() bool {
	codes := 1
	for _, k := range p.coders {
		if codes *= k.codes; codes > maxCodes {
			return false
		}
	}
	return p.coded()
}

// coded says whether every term has a coder.
func (p *Program) coded() bool {
	for i := range p.terms {
		if p.terms[i].coder == nil {
			return false
		}
	}
	return true
}

// MayTakeLong says whether the condition may, or a term or a total has no fast path.
func (p *Program) MayTakeLong() bool {
	for _, x := range p.totals {
		if x.Scalar != nil && x.values == nil && x.coder == nil {
			return true
		}
	}
	return p.Program.MayTakeLong() || !p.Dense()
}
