package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// maxCodes is the number of codes that dense groups are counted by.
const maxCodes = 1 << 16

// Codes cost time whether or not rows have them. Beyond fewCodes, there must be rowsForCode for each code of dense groups, which
// each shard hands to the table, and rowsForPiece for each piece of time, for which the calendar is asked.
const (
	fewCodes     = 1 << 12
	rowsForCode  = 8
	rowsForPiece = 8
	rowsForValue = 32 // see prefersVectors
)

// coder gives rows small codes without evaluating anything for each. A code is a value of one column, a stretch of time, the
// truth of a condition, or a set that the row is in. All terms that look at nothing but one column share its coder, and each is
// evaluated once for each code. Two codes may stand for the same values of the terms.
type coder struct {
	terms []int // of GROUP BY; none if it is that of a total
	col   eval.Column
	time  bool // the column is the pseudo-property time of an event
	// contact says that the column is of the contacts in a statement over an event type.
	contact bool

	dict   *column.Dict // of a TEXT
	lo     int64        // of a column of integers: the value of code 0
	pieces *pieces      // of instants
	codes  int          // null, the last one, included if there is one
	cond   *condCoder   // of a condition, which has no column
	sets   *setCoder    // of sets, which have no column either
}

// null returns the code of null, −1 if no row is null.
func (k *coder) null() int {
	if k.sets != nil || k.cond != nil && k.cond.no == nil {
		return -1
	}
	return k.codes - 1
}

// termCoders gives a coder to each term that can have one.
func (c compiler) termCoders() error {
	p, terms := c.prog, c.Query().Group
	type column struct {
		x     plan.Expr
		terms []int
	}
	var columns []column
	for i, x := range terms {
		if i == p.unnest {
			continue
		}
		k, err := c.ownCoder(x)
		if err != nil {
			return err
		}
		if k != nil {
			p.addCoder(k, []int{i})
			continue
		}
		col, ok := eval.OnlyColumn(x)
		if !ok || !cutsInto(x, col) {
			continue
		}
		at := slices.IndexFunc(columns, func(o column) bool { return plan.SameColumn(o.x, col) })
		if at < 0 {
			at, columns = len(columns), append(columns, column{x: col})
		}
		columns[at].terms = append(columns[at].terms, i)
	}
	for _, col := range columns {
		var xs []plan.Expr
		for _, i := range col.terms {
			xs = append(xs, terms[i])
		}
		isComputed := slices.ContainsFunc(xs, func(x plan.Expr) bool { return !plan.SameColumn(x, col.x) })
		if k := c.columnCoder(col.x, xs); k != nil && !c.prefersVectors(k, isComputed) {
			p.addCoder(k, col.terms)
			c.compileOfCodes(k, col.x)
		}
	}
	return nil
}

// prefersVectors says whether a coder has so many values for the rows that are read that it is faster to do without. The table then gets
// integers as they are, and texts in batches through a codeCache, which looks at no code that the rows do not have.
// A function of texts is then computed in batches too, which pays from fewer codes on. One of integers always needs the coder.
func (c compiler) prefersVectors(k *coder, isComputed bool) bool {
	least := fewCodes
	if isComputed {
		least = manyCodes
	}
	return (k.dict != nil || !isComputed) && k.codes > max(least, c.prog.rows/rowsForValue)
}

func (p *Program) addCoder(k *coder, terms []int) {
	k.terms, p.coders = terms, append(p.coders, k)
	for _, i := range terms {
		p.terms[i].coder = k
	}
}

// ownCoder returns the coder of a term that is sets, a condition, or a function of one membership; nil for another.
func (c compiler) ownCoder(x plan.Expr) (*coder, error) {
	if _, ok := x.(*plan.InSets); ok {
		return &coder{lo: 1, codes: len(c.prog.sets.conds), sets: c.prog.sets}, nil
	}
	// A condition has two or three codes, where by its column it would have those of all the column's values.
	if k, err := c.condCoder(x); k != nil || err != nil {
		return k, err
	}
	if col, ok := eval.OnlyColumn(x); ok {
		if m, ok := col.(*plan.Member); ok {
			return &coder{codes: 2, cond: &condCoder{yes: c.Member(m), member: m}}, nil
		}
	}
	return nil, nil
}

// columnCoder returns the coder of a column for some expressions of it, or nil if it has too many values.
func (c compiler) columnCoder(col plan.Expr, xs []plan.Expr) *coder {
	k := &coder{time: plan.IsPseudo(col, schema.PropTime)}
	var ok bool
	if !k.time {
		if k.col, ok = c.Column(col); !ok || c.Query().From == 0 && k.col.Props != nil {
			return nil
		}
		k.contact = c.Query().From != 0 && k.col.Props == nil
	}
	switch col.Type().Kind {
	case schema.KindTimestamp:
		ok = k.cutTime(xs, col, c.Program, max(fewCodes, c.prog.rows/rowsForPiece))
	case schema.KindText:
		ok = k.byDict(c.Program)
	case schema.KindBool, schema.KindInt, schema.KindDate, schema.KindDecimal:
		ok = k.byValue(c.Program)
	default:
		ok = false
	}
	if !ok {
		return nil
	}
	return k
}

// eachChunk calls f with the chunks of the coder's column that the program reads, until f says false. They tell encodings and bounds, not rows.
func (k *coder) eachChunk(p *eval.Program, f func(*column.Chunk) bool) bool {
	if k.col.Props == nil {
		for chunk := range p.View().Chunks() {
			if c := p.View().AttrChunk(k.col.Attr, chunk).Values(); c != nil && !f(c) {
				return false
			}
		}
		return true
	}
	var values column.Chunk
	id, ok := k.col.Props[p.Query().From]
	if !ok {
		return true
	}
	return p.EachTile(func(blocks []tile.Block) bool {
		for _, b := range blocks {
			if b.PropInto(id, &values) && !f(&values) {
				return false
			}
		}
		return true
	})
}

// byDict takes the codes of the dictionary.
func (k *coder) byDict(p *eval.Program) bool {
	if k.col.Props == nil {
		k.dict = p.View().Dict(k.col.Attr)
		if !k.eachChunk(p, func(c *column.Chunk) bool {
			return c.Enc() == column.AllNull || k.dict != nil && c.Enc() != column.Plain
		}) {
			return false
		}
	} else {
		k.eachChunk(p, func(c *column.Chunk) bool { // the blocks of events have nothing but codes
			k.dict = c.Dict()
			return k.dict == nil
		})
	}
	if k.dict == nil {
		return k.of(0)
	}
	return k.of(k.dict.Len())
}

func (k *coder) of(values int) bool {
	k.codes = values + 1
	return values < maxCodes
}

// byValue takes the distance from the smallest value.
func (k *coder) byValue(p *eval.Program) bool {
	lo, hi, any := int64(0), int64(-1), false
	ok := k.eachChunk(p, func(c *column.Chunk) bool {
		from, to, ok := c.MinMax()
		switch {
		case !ok:
			return c.Enc() == column.AllNull
		case !any:
			lo, hi, any = from, to, true
		}
		if c.Enc() == column.Narrow && c.Width() <= 2 {
			from = min(from, c.Base()) // raw values become codes by adding a distance that is not negative
		}
		lo, hi = min(lo, from), max(hi, to)
		return uint64(hi)-uint64(lo) < maxCodes
	})
	k.lo = lo
	return ok && k.of(int(hi-lo)+1)
}

// appendKey appends the key of an expression's value for a code.
func (k *coder) appendKey(dst []byte, x *rowExpr, code int) ([]byte, error) {
	switch {
	case k.evaluates(x):
		v, err := x.Scalar.Value(eval.OneValue{Value: k.value(code)})
		return aggregate.AppendValue(dst, v, x.Type), err
	case code == k.null():
		return aggregate.AppendNull(dst), nil
	case k.dict != nil:
		return aggregate.AppendText(dst, k.dict.Text(uint32(code))), nil
	}
	return aggregate.AppendWord(dst, k.lo+int64(code)), nil
}

// evaluates says whether an expression is a function of what the codes stand for, and not that itself.
func (k *coder) evaluates(x *rowExpr) bool {
	if k.cond != nil || k.sets != nil {
		return k.cond != nil && k.cond.member != nil
	}
	return x.Stored == nil
}

// value returns the column's value that a code stands for.
func (k *coder) value(code int) schema.Value {
	switch t := k.col.Type; {
	case k.cond != nil && code == 0: // no member
		return schema.Value{}
	case k.cond != nil: // an instant at which the member had been added
		return schema.Value{Kind: schema.KindTimestamp, I: k.cond.member.Until}
	case code == k.null():
		return schema.Value{}
	case k.pieces != nil:
		return schema.Value{Kind: schema.KindTimestamp, I: k.integer(code)}
	case k.dict != nil:
		return schema.Value{Kind: schema.KindText, S: k.dict.Text(uint32(code))}
	default:
		return schema.Value{Kind: t.Kind, Scale: t.Scale, I: k.integer(code)}
	}
}

// integer returns what a code stands for in a column of integers or instants. It is not that of null.
func (k *coder) integer(code int) int64 {
	if k.pieces != nil {
		return k.pieces.start[code]
	}
	return k.lo + int64(code)
}
