package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// input reads one of the inputs of a vector.Expr.
type input interface {
	// read returns a vector that is valid at least for the given rows, or nil if the source needs the row-by-row path.
	read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error)
	// cost is on the scale of node.cost.
	cost() int
}

// selectionInput is an input that may support sources with a selection vector.
type selectionInput interface {
	supportsSelection(w *Worker, s *Source) bool
}

// input compiles an expression for which vector.IsInput is true. It returns nil if there is no vector form.
func (c *compiler) input(x plan.Expr, in scope) (input, error) {
	switch x := x.(type) {
	case *plan.Prop:
		return c.property(x, in), nil
	case *plan.Attr:
		if col, ok := c.column(x); ok {
			return c.contactInput(&columnInput{col}, in), nil
		}
		return c.contactInput(idInput{}, in), nil
	case *plan.Match:
		return c.matchInput(x), nil
	case *plan.Related:
		if isAggregate(x) {
			return c.related(x)
		}
	case *plan.Agg:
		if x.Rank != nil {
			return c.ranked(x, in)
		}
		a, err := c.aggregate(x)
		if a == nil || err != nil {
			return nil, err
		}
		return c.contactInput(a, in), nil
	case *plan.Call:
		return c.callInput(x, in), nil
	case *plan.FunnelStep:
		f, err := c.funnelOf(x)
		if x.Prop != nil {
			return c.contactInput(&funnelPropertyInput{f, x}, in), err
		}
		return &funnelInput{f, x.Step}, err
	case *plan.RelRef:
		if x.Index < len(c.known) && c.known[x.Index].Codes != nil {
			return c.contactInput(&codesInput{c.known[x.Index].Codes}, in), nil
		}
	case *plan.StepProp, *plan.GroupRef, *plan.TotalRef, *plan.InSets:
		return nil, nil
	}
	return c.conditionInput(x, in)
}

// isPlainText reports whether an input is text without a dictionary, judging by the first chunk.
func (c *compiler) isPlainText(x plan.Expr) bool {
	if plan.IsContact(x) {
		return true
	}
	a, ok := x.(*plan.Attr)
	if !ok {
		return false
	}
	first := c.view.AttrChunk(a.ID, 0).Values()
	return first != nil && first.Enc() == column.Plain
}

func (c *compiler) property(x *plan.Prop, in scope) input {
	switch col, stored := c.column(x); {
	case in != eventScope:
	case stored:
		return &columnInput{col}
	case plan.IsPseudo(x, schema.PropTime):
		return timeInput{}
	case plan.IsPseudo(x, schema.PropContact):
		return c.contactInput(idInput{}, in)
	case plan.IsPseudo(x, schema.PropEventID):
		return eventIDInput{}
	}
	return nil
}

// columnInput is a stored attribute or property.
type columnInput struct{ Column }

func (*columnInput) cost() int { return 30 }

func (in *columnInput) read(w *Worker, s *Source, _ []uint64) (*vector.Vector, error) {
	v := w.OfColumn(w.ColumnOnStack(s, &in.Column), s.n)
	if s.rows != nil { // gathered values are overwritten when the next column is read
		v = w.Clone(v)
	}
	return v, nil
}

// idInput is the id of a contact.
type idInput struct{}

func (idInput) cost() int { return 1000 }

func (idInput) read(w *Worker, s *Source, _ []uint64) (*vector.Vector, error) {
	return w.OfIDs(w.view.IDColumn(s.chunk), s.n), nil
}

// timeInput is the time of an event.
type timeInput struct{}

func (timeInput) cost() int { return 50 }

func (timeInput) read(w *Worker, s *Source, _ []uint64) (*vector.Vector, error) {
	return w.OfTimes(s.block), nil
}

// eventIDInput is the hash of an event's id. 0 is no id, which is null.
type eventIDInput struct{}

func (eventIDInput) cost() int { return 50 }

func (eventIDInput) read(w *Worker, s *Source, _ []uint64) (*vector.Vector, error) {
	ids := s.block.IDs()
	if ids == nil {
		return w.Nulls(s.n), nil
	}
	hashes := vector.Buffer[int64](&w.Scratch, s.n)
	valid := w.Words(s.n)
	for i, id := range ids {
		hashes[i] = int64(id)
	}
	kernel.Range64(valid, ids, 1, math.MaxUint64)
	return w.OfInts(schema.KindKey, hashes, valid, math.MinInt64, math.MaxInt64), nil
}

// callInput compiles size() of a stored SET, or bucket() of a constant.
func (c *compiler) callInput(x *plan.Call, in scope) input {
	if x.Fn == plan.FnBucket {
		if salt, ok := c.constant(x.Args[0]); ok && !salt.Null() {
			c.slow = true
			return c.contactInput(&bucketInput{salt.S}, in)
		}
		return nil
	}
	switch col, ok := c.column(x.Args[0]); {
	case !ok:
		return nil
	case col.Props == nil:
		return c.contactInput(&sizeInput{col}, in)
	default:
		return &sizeInput{col}
	}
}

// sizeInput is the number of values of a stored SET.
type sizeInput struct{ set Column }

func (*sizeInput) cost() int { return 400 }

func (in *sizeInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	c := w.Column(s, &in.set)
	if c == nil || c.Enc() == column.AllNull {
		return w.Nulls(s.n), nil
	}
	sizes := vector.Buffer[uint32](&w.Scratch, s.n)
	valid := w.Both(s.n, rows, c.Valid())
	for i := range scan.RowsOf(valid) {
		sizes[i] = uint32(c.SetLen(i))
	}
	return w.Restrict(vector.OfCounts(&w.Scratch, sizes, math.MaxInt32), valid), nil
}

// bucketInput is bucket(salt).
type bucketInput struct{ salt string }

func (*bucketInput) cost() int { return 2500 }

func (in *bucketInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	buckets := vector.Buffer[uint16](&w.Scratch, s.n)
	ids := w.view.IDColumn(s.chunk)
	var id []byte
	for i := range scan.RowsOf(rows) {
		id = ids.Append(id[:0], i)
		buckets[i] = uint16(scalar.Bucket(in.salt, id))
	}
	return w.Restrict(vector.OfCounts(&w.Scratch, buckets, math.MaxUint16), rows), nil
}

// codesInput is a precomputed integer for each contact, such as a rank.
type codesInput struct{ codes []scan.Codes }

func (*codesInput) cost() int { return 30 }

func (in *codesInput) read(w *Worker, s *Source, _ []uint64) (*vector.Vector, error) {
	var v *vector.Vector
	c := &in.codes[s.chunk]
	switch {
	case c.U8 != nil:
		v = vector.OfCounts(&w.Scratch, c.U8, math.MaxUint8)
	case c.U16 != nil:
		v = vector.OfCounts(&w.Scratch, c.U16, math.MaxUint16)
	case c.U32 != nil:
		v = vector.OfCounts(&w.Scratch, c.U32, math.MaxUint32)
	default:
		return w.Nulls(s.n), nil
	}
	valid := w.Words(s.n)
	c.Within(valid, math.MinInt64, math.MaxInt64)
	return w.Restrict(w.Plus(v, -c.Less), valid), nil
}

// conditionInput turns the result of a node into a BOOL vector.
type conditionInput struct {
	isTrue  node
	isFalse node // nil if the condition is never unknown
}

func (c *compiler) conditionInput(x plan.Expr, in scope) (input, error) {
	var err error
	out := &conditionInput{}
	out.isTrue, err = c.condition(x, in, false)
	if err == nil && !c.neverUnknown(x) {
		out.isFalse, err = c.condition(x, in, true)
	}
	return out, err
}

func (in *conditionInput) cost() int { return in.isTrue.cost() }

func (in *conditionInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	bits := w.Words(s.n)
	if err := in.isTrue.eval(w, s, rows, bits); err != nil || in.isFalse == nil {
		return w.OfBits(s.n, bits, nil), err
	}
	known := w.Words(s.n)
	err := in.isFalse.eval(w, s, rows, known)
	kernel.Or(known, bits)
	return w.OfBits(s.n, bits, known), err
}
