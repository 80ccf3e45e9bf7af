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

// maxCodes is the largest number of group codes in dense grouping.
const maxCodes = 1 << 16

// Every code costs time even if no row has it. Above cheapCodes, the statement must therefore read rowsPerCode rows for each
// group code, and rowsPerBucket for each time bucket.
const (
	cheapCodes    = 1 << 12
	rowsPerCode   = 8
	rowsPerBucket = 8
	rowsPerValue  = 32 // see prefersVectors
)

// encoder assigns each row a small integer code, without evaluating an expression for the row. A code represents a value of
// one column, also of a look-up, a time bucket, the truth value of a condition, or a set that contains the row.
//
// All GROUP BY terms that depend only on the same column share its encoder, and are evaluated once for each code. Different
// codes may therefore belong to the same group.
type encoder struct {
	terms []int // the GROUP BY terms that use it; empty if it encodes an aggregate's input
	col   eval.Column
	time  bool // the column is the pseudo-property time of an event
	// contact is set for a contact attribute in a statement over events.
	contact bool

	dict    *column.Dict   // of a TEXT
	lo      int64          // of a column of integers: the value of code 0
	buckets *timeBuckets   // of instants
	codes   int            // the number of codes; null, if possible, is the last
	cond    *condEncoder   // of a condition, which has no column
	sets    *setEncoder    // for plan.InSets, which has no column either
	lookup  *lookupEncoder // of a column of a look-up, whose key is col
}

// nullCode returns the code of null, or -1 if no row can be null.
func (k *encoder) nullCode() int {
	if k.sets != nil || k.cond != nil && k.cond.whenFalse == nil {
		return -1
	}
	return k.codes - 1
}

// assignTermEncoders gives an encoder to each term that can have one.
func (c compiler) assignTermEncoders() error {
	p := c.prog
	terms := c.Query().Group
	type column struct {
		x     plan.Expr
		terms []int
	}
	var columns []column

	// Conditions, sets and look-ups get their own encoders. Other terms are collected by the single column that they read.
	for i, x := range terms {
		if i == p.unnest {
			continue
		}
		k, err := c.predicateEncoder(x)
		if err != nil {
			return err
		}
		if k == nil {
			k = c.lookupEncoder(x)
		}
		if k != nil {
			p.addEncoder(k, []int{i})
			continue
		}
		col, ok := eval.OnlyColumn(x)
		if !ok || !canEncode(x, col) {
			continue
		}
		at := slices.IndexFunc(columns, func(o column) bool { return plan.SameColumn(o.x, col) })
		if at < 0 {
			at = len(columns)
			columns = append(columns, column{x: col})
		}
		columns[at].terms = append(columns[at].terms, i)
	}
	for _, col := range columns {
		var xs []plan.Expr
		for _, i := range col.terms {
			xs = append(xs, terms[i])
		}
		isComputed := slices.ContainsFunc(xs, func(x plan.Expr) bool { return !plan.SameColumn(x, col.x) })
		if k := c.columnEncoder(col.x, xs); k != nil && !c.prefersVectors(k, isComputed) {
			p.addEncoder(k, col.terms)
			c.compileOfCodes(k, col.x)
		}
	}
	return nil
}

// prefersVectors reports whether an encoder has too many codes for the number of rows. Without it, integers are interned
// directly and texts go through a codeCache, which touches only the codes that occur. A function of texts is then computed
// in batches, so its threshold is lower. A function of integers always keeps the encoder.
func (c compiler) prefersVectors(k *encoder, isComputed bool) bool {
	least := cheapCodes
	if isComputed {
		least = minVectorCodes
	}
	return (k.dict != nil || !isComputed) && k.codes > max(least, c.prog.rows/rowsPerValue)
}

func (p *Program) addEncoder(k *encoder, terms []int) {
	k.terms = terms
	p.encoders = append(p.encoders, k)
	for _, i := range terms {
		p.terms[i].encoder = k
	}
}

// predicateEncoder returns the encoder for a plan.InSets, a condition, or a function of one segment membership. It returns
// nil for other terms.
func (c compiler) predicateEncoder(x plan.Expr) (*encoder, error) {
	if _, ok := x.(*plan.InSets); ok {
		return &encoder{lo: 1, codes: len(c.prog.sets.conds), sets: c.prog.sets}, nil
	}
	// A condition needs two or three codes, however many values its column has.
	if k, err := c.condEncoder(x); k != nil || err != nil {
		return k, err
	}
	if col, ok := eval.OnlyColumn(x); ok {
		if m, ok := col.(*plan.Member); ok {
			return &encoder{codes: 2, cond: &condEncoder{whenTrue: c.Member(m), member: m}}, nil
		}
	}
	return nil, nil
}

// columnEncoder returns the encoder of a column for some expressions of it, or nil if it has too many values.
func (c compiler) columnEncoder(col plan.Expr, xs []plan.Expr) *encoder {
	k := &encoder{time: plan.IsPseudo(col, schema.PropTime)}
	var ok bool
	if !k.time {
		k.col, ok = c.Column(col)
		if !ok || c.Query().From == 0 && k.col.Props != nil {
			return nil
		}
		k.contact = c.Query().From != 0 && k.col.Props == nil
	}
	switch col.Type().Kind {
	case schema.KindTimestamp:
		repaid := c.prog.rows / rowsPerBucket
		if k.time && c.prog.common != nil && len(c.Query().Group) > 1 { // all shards share the buckets and their folding
			repaid = c.prog.rows
		}
		ok = k.initTimeBuckets(xs, col, c, max(cheapCodes, repaid))
	case schema.KindText:
		ok = k.initDictionary(c.Program)
	case schema.KindBool, schema.KindInt, schema.KindDate, schema.KindDecimal:
		ok = k.initRange(c.Program)
	default:
		ok = false
	}
	if !ok {
		return nil
	}
	return k
}

// eachChunk calls f with each chunk of the encoder's column until f returns false. Chunks may be sparse or empty, so f may use their
// encodings and bounds but not their row numbers.
func (k *encoder) eachChunk(p *eval.Program, f func(*column.Chunk) bool) bool {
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
			if b.PropHeader(id, &values) && !f(&values) {
				return false
			}
		}
		return true
	})
}

// initDictionary uses the dictionary's codes. It returns false if there are too many, or a chunk has plain texts.
func (k *encoder) initDictionary(p *eval.Program) bool {
	if k.col.Props == nil {
		k.dict = p.View().Dict(k.col.Attr)
		if !k.eachChunk(p, func(c *column.Chunk) bool {
			return c.Enc() == column.AllNull || k.dict != nil && c.Enc() != column.Plain
		}) {
			return false
		}
	} else {
		k.eachChunk(p, func(c *column.Chunk) bool { // event texts are always dictionary-encoded
			k.dict = c.Dict()
			return k.dict == nil
		})
	}
	if k.dict == nil {
		return k.setCardinality(0)
	}
	return k.setCardinality(k.dict.Len())
}

// setCardinality sets the number of codes, with one extra for null, and reports whether they fit.
func (k *encoder) setCardinality(values int) bool {
	k.codes = values + 1
	return values < maxCodes
}

// initRange uses each value's distance from the minimum. It returns false if the range is too wide.
func (k *encoder) initRange(p *eval.Program) bool {
	lo := int64(0)
	hi := int64(-1)
	found := false
	ok := k.eachChunk(p, func(c *column.Chunk) bool {
		from, to, ok := c.MinMax()
		switch {
		case !ok:
			return c.Enc() == column.AllNull
		case !found:
			lo = from
			hi = to
			found = true
		}
		if c.Enc() == column.Narrow && c.Width() <= 2 {
			from = min(from, c.Base()) // so that a stored offset becomes a code by adding a non-negative constant
		}
		lo, hi = min(lo, from), max(hi, to)
		return uint64(hi)-uint64(lo) < maxCodes
	})
	k.lo = lo
	return ok && k.setCardinality(int(hi-lo)+1)
}

// appendKey appends the key of an expression's value for a code.
func (k *encoder) appendKey(dst []byte, x *rowExpr, code int) ([]byte, error) {
	switch {
	case k.needsEvaluation(x):
		v, err := x.Scalar.Value(eval.OneValue{Value: k.value(code)})
		return aggregate.AppendValue(dst, v, x.Type), err
	case code == k.nullCode():
		return aggregate.AppendNull(dst), nil
	case k.lookup != nil && k.lookup.values.Texts != nil:
		return aggregate.AppendText(dst, k.lookup.values.Texts.Value(int(k.lo)+code)), nil
	case k.dict != nil:
		return aggregate.AppendText(dst, k.dict.Text(uint32(code))), nil
	}
	return aggregate.AppendWord(dst, k.lo+int64(code)), nil
}

// needsEvaluation reports whether x is a function of the encoded value, rather than that value itself.
func (k *encoder) needsEvaluation(x *rowExpr) bool {
	if k.cond != nil || k.sets != nil {
		return k.cond != nil && k.cond.member != nil
	}
	return x.Stored == nil && k.lookup == nil
}

// value returns the column's value that a code represents.
func (k *encoder) value(code int) schema.Value {
	switch t := k.col.Type; {
	case k.cond != nil && code == 0: // no member
		return schema.Value{}
	case k.cond != nil: // an instant at which the member had been added
		return schema.Value{Kind: schema.KindTimestamp, I: k.cond.member.Until}
	case code == k.nullCode():
		return schema.Value{}
	case k.buckets != nil:
		return schema.Value{Kind: schema.KindTimestamp, I: k.integer(code)}
	case k.dict != nil:
		return schema.Value{Kind: schema.KindText, S: k.dict.Text(uint32(code))}
	default:
		return schema.Value{Kind: t.Kind, Scale: t.Scale, I: k.integer(code)}
	}
}

// integer returns the integer or instant that a non-null code represents.
func (k *encoder) integer(code int) int64 {
	if k.buckets != nil {
		return k.buckets.start[code]
	}
	return k.lo + int64(code)
}

// sharedSource returns what defines the codes if other shards may have the same ones, and else nil.
func (k *encoder) sharedSource() any {
	switch {
	case k.lookup != nil:
		return k.lookup.values
	case k.buckets != nil && k.buckets.isShared:
		return k.buckets
	}
	return nil
}
