package groupby

import (
	"slices"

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
	terms      []rowExpr
	aggregates []rowExpr   // the arguments; the zero rowExpr for count(*)
	encoders   []*encoder  // of the terms that have one
	sets       *setEncoder // for a plan.InSets term, or nil
	unnest     int         // the term that is a plan.Unnest, whose expression is the SET; -1 without
	rows       int         // an estimate of the rows that the statement reads

	determinants *eval.Determinants // nil unless repeats may be dropped
	common       *Common            // may be nil
}

// rowExpr is a compiled GROUP BY term or aggregate argument, with the fast paths that apply to it.
type rowExpr struct {
	eval.Expr
	values *eval.Values // nil if it has no vector, or needs none
	// encoder maps rows to codes that determine the value. An aggregate has one only if it depends just on the distinct
	// values or their frequencies.
	encoder  *encoder
	function *textFunction   // of a term without an encoder that is computed from one stored TEXT
	ofCodes  *vector.Expr    // evaluates the term over a batch of integer codes; may be nil
	counted  *eval.Condition // the condition of count(*) FILTER; may be nil
}

// compiler compiles the terms and the aggregates.
type compiler struct {
	*eval.Builder
	prog *Program
}

// Compile prepares a bound statement for a shard. Arguments and errors are those of [eval.CompileWithCache].
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *cache.Set) (*Program, error) {
	b, err := eval.NewBuilder(q, sch, v, known, leaves)
	if err != nil {
		return nil, err
	}
	return compileWith(b, nil)
}

func compileWith(b *eval.Builder, common *Common) (*Program, error) {
	q := b.Query()
	p := &Program{terms: make([]rowExpr, len(q.Group)), aggregates: make([]rowExpr, len(q.Totals)), unnest: -1, rows: rowsRead(b.Program), common: common}
	c := compiler{b, p}
	err := c.compileTerms()
	if err == nil {
		err = c.compileAggregates()
	}
	if err != nil {
		return nil, answer.Failure(err)
	}
	p.Program = b.Finish()
	p.determinants = p.findDeterminants()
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

func (c compiler) compileTerms() (err error) {
	p := c.prog
	q := c.Query()
	p.sets, err = c.setEncoder(q)
	if err != nil {
		return err
	}
	for i, x := range q.Group {
		if each, ok := x.(*plan.Unnest); ok {
			p.unnest = i
			x = each.X
		}
		if p.sets != nil && p.sets.key == i {
			p.terms[i].Type = x.Type()
			continue
		}
		p.terms[i].Expr, err = c.Expr(x)
		if err != nil {
			return err
		}
	}
	if err := c.assignTermEncoders(); err != nil {
		return err
	}

	// Terms without an encoder are evaluated as vectors where possible.
	for i, x := range q.Group {
		if t := &p.terms[i]; t.encoder == nil && i != p.unnest && !t.IsID {
			t.values, err = c.Values(x)
			if err != nil {
				return err
			}
			if t.values != nil && t.values.OnlyMatches() {
				continue
			}
			t.function, err = c.textFunction(x)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (c compiler) compileAggregates() (err error) {
	for i := range c.Query().Totals {
		t := &c.Query().Totals[i]
		x := &c.prog.aggregates[i]
		if t.Fn == plan.TotalRows || aggregate.IsDistinctContacts(t) {
			continue
		}
		x.Expr, err = c.Expr(t.X)
		if err != nil {
			return err
		}
		x.values, err = c.Values(t.X)
		if err != nil {
			return err
		}
		x.counted, err = c.compileCountFilter(t)
		if err != nil {
			return err
		}
		x.encoder = c.aggregateEncoder(t)
	}
	return nil
}

// Dense reports whether groups are counted by small codes, not by hashing.
func (p *Program) Dense() bool {
	codes := 1
	for _, k := range p.encoders {
		codes *= k.codes
		if codes > maxCodes {
			return false
		}
	}
	return p.allTermsEncoded()
}

// allTermsEncoded reports whether every term has an encoder.
func (p *Program) allTermsEncoded() bool {
	for i := range p.terms {
		if p.terms[i].encoder == nil {
			return false
		}
	}
	return true
}

// MayTakeLong reports whether the condition may be slow, or a term or aggregate has no fast path.
func (p *Program) MayTakeLong() bool {
	for _, x := range p.aggregates {
		if x.Scalar != nil && x.values == nil && x.encoder == nil {
			return true
		}
	}
	looksUp := slices.ContainsFunc(p.encoders, func(k *encoder) bool { return k.lookup != nil })
	return p.Program.MayTakeLong() || !p.Dense() || looksUp
}
