package operator

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// batch is some rows, at least one. Its consumer must not change it.
type batch struct {
	rows    int
	columns []values
}

// values is one column of a batch. Exactly one of the fields is set.
type values struct {
	vector *vector.Vector
	boxed  []scalar.Value
}

const (
	// maxBatchRows keeps the columns of a batch in the processor's cache.
	maxBatchRows = 2048
	// minVectorRows is the number of rows from which an expression is faster on vectors than row by row.
	minVectorRows = 8
	// noRow stands in a list of rows for one that is all null.
	noRow = math.MaxUint32
)

// allRows lists the rows of a batch, and some more, so that few lists of rows need counting.
var allRows = func() (rows [4 * maxBatchRows]uint32) {
	for i := range rows {
		rows[i] = uint32(i)
	}
	return rows
}()

func (v values) isNull(row int) bool {
	if v.vector == nil {
		return v.boxed[row].Null()
	}
	return v.vector.Null(row)
}

// isWords says whether the values that are not null are plain integers of a type: its own kind and scale, and no quotients.
func (v values) isWords(t plan.Type) bool {
	x := v.vector
	return x != nil && x.Kind == t.Kind && x.Scale == t.Scale && x.Den == nil && x.Kind != schema.KindNull
}

// valueAt returns the value of a row, in memory of its own.
func (e *execution) valueAt(v values, row int) scalar.Value {
	switch {
	case v.vector == nil:
		return v.boxed[row]
	case v.vector.Kind == schema.KindText && !v.vector.Null(row):
		return scalar.Text(string(v.vector.Text(row, &e.textBuffer)))
	}
	return v.vector.Value(row)
}

// wordOf returns the integer that a vector of a type has for a value, which is neither null nor a text. It is false if there is none.
func wordOf(v *scalar.Value, t plan.Type) (int64, bool) {
	switch {
	case v.IsNumber() && t.Kind == schema.KindFloat:
		return int64(math.Float64bits(v.Num.Float64() + 0)), true // −0 + 0 is 0
	case v.IsNumber() && (v.Num.Float() || !t.Numeric() || t.Scale > schema.MaxScale):
		return 0, false
	case v.IsNumber():
		return v.Num.Fits(t.Scale)
	}
	return v.I, v.Kind == t.Kind && v.Kind != schema.KindSet
}

func (e *execution) nulls(rows int) values { return values{vector: e.scratch.Nulls(rows)} }

// allBits returns a set of so many rows.
func (e *execution) allBits(rows int) []uint64 {
	bits := vector.Buffer[uint64](&e.scratch, kernel.Words(rows))
	kernel.Fill(bits, rows)
	return bits
}

// noBits returns an empty set with room for so many rows.
func noBits(e *execution, rows int) []uint64 {
	bits := vector.Buffer[uint64](&e.scratch, kernel.Words(rows))
	clear(bits)
	return bits
}

// rowList returns an empty list with room for so many rows.
func (e *execution) rowList(rows int) []uint32 {
	return vector.Buffer[uint32](&e.scratch, rows+64)[:0] // kernel.AppendRowsFrom needs room for a word more
}

// knownRows lists the rows of a column that are not null. The list is read only.
func (e *execution) knownRows(v values, rows int) []uint32 {
	nulls := e.nullBits(v, rows)
	if !kernel.Any(nulls) {
		return allRows[:rows]
	}
	known := e.allBits(rows)
	kernel.AndNot(known, nulls)
	return kernel.AppendRowsFrom(e.rowList(rows), known, 0)
}

// nullBits returns the set of the rows of a column that are null. It may be nil if there is none.
func (e *execution) nullBits(v values, rows int) []uint64 {
	if v.vector != nil && v.vector.Valid == nil {
		return nil
	}
	nulls := e.allBits(rows)
	if v.vector != nil {
		kernel.AndNot(nulls, v.vector.Valid)
	}
	for row := range v.boxed {
		if !v.boxed[row].Null() {
			clearBit(nulls, row)
		}
	}
	return nulls
}

// ofWords returns a column that refers to some integers of a type. valid is nil if none is null.
func (e *execution) ofWords(t plan.Type, words []int64, valid []uint64) values {
	if t.Kind == schema.KindBool {
		bits := noBits(e, len(words))
		for i, word := range words {
			bits[i>>6] |= uint64(word&1) << (i & 63)
		}
		return values{vector: e.scratch.OfBits(len(words), bits, valid)}
	}
	// The words of null rows only make the bounds wider than they need be.
	lo, hi := kernel.Bounds(words)
	v := e.scratch.OfInts(t.Kind, words, valid, lo, hi)
	v.Scale = t.Scale
	return values{vector: v}
}

// ofBoxed returns some values as a vector, if that pays and has a place for them all.
func (e *execution) ofBoxed(t plan.Type, boxed []scalar.Value) values {
	if len(boxed) < minVectorRows || t.Kind == schema.KindSet || t.Kind == schema.KindNull {
		return values{boxed: boxed}
	}
	if t.Kind == schema.KindText {
		return e.ofBoxedTexts(boxed)
	}
	builder := e.scratch.NewBuilder(t, len(boxed))
	for row := range boxed {
		builder.Set(row, boxed[row])
	}
	if v := builder.Vector(); v != nil {
		return values{vector: v}
	}
	return values{boxed: boxed}
}

func (e *execution) ofBoxedTexts(boxed []scalar.Value) values {
	valid := e.allBits(len(boxed))
	for row := range boxed {
		if boxed[row].Null() {
			clearBit(valid, row)
		} else if boxed[row].Kind != schema.KindText { // PostgreSQL's catalog has types of its own
			return values{boxed: boxed}
		}
	}
	return e.ofTexts(&boxedTexts{boxed}, allRows[:len(boxed)], valid)
}

func (e *execution) ofTexts(dict vector.Dictionary, codes []uint32, valid []uint64) values {
	v := vector.OfCounts(&e.scratch, codes, uint64(dict.Len()-1))
	v.Kind = schema.KindText
	v.Dict = dict
	v.Valid = valid
	return values{vector: v}
}

// take returns some rows of a column, none of which is noRow.
func (e *execution) take(v values, rows []uint32) values {
	if v.vector != nil {
		return values{vector: vector.Take(&e.scratch, v.vector, rows)}
	}
	boxed := make([]scalar.Value, len(rows))
	for i, row := range rows {
		boxed[i] = v.boxed[row]
	}
	return values{boxed: boxed}
}

// takeAll appends some rows of each of some columns to dst.
func (e *execution) takeAll(dst, columns []values, rows []uint32) []values {
	for _, v := range columns {
		dst = append(dst, e.take(v, rows))
	}
	return dst
}

// slice returns so many rows of a batch from one on.
func (e *execution) slice(b batch, from, rows int) batch {
	if rows == b.rows {
		return b
	}
	part := batch{rows: rows, columns: make([]values, len(b.columns))}
	for i, v := range b.columns {
		if v.vector != nil {
			part.columns[i].vector = e.scratch.Slice(v.vector, from, rows)
		} else {
			part.columns[i].boxed = v.boxed[from : from+rows]
		}
	}
	return part
}

// repeated returns a column that has one value in all rows.
func (e *execution) repeated(t plan.Type, v scalar.Value, rows int) values {
	few := e.ofBoxed(t, slices.Repeat([]scalar.Value{v}, min(rows, minVectorRows)))
	if rows <= minVectorRows {
		return few
	}
	return e.take(few, vector.Fill(e.rowList(rows)[:rows], 0))
}

// inBatches calls use for each batch of so many rows, and frees what it has computed. The first batch has at most first rows, and each
// further one twice as many, so that a consumer who needs few rows causes little work.
func (e *execution) inBatches(rows, first int, use func(from, rows int) error) error {
	for from, size := 0, first; from < rows; size *= 2 {
		size = min(size, e.batchRows, rows-from)
		mark := e.mark()
		err := use(from, size)
		e.release(mark)
		if err != nil {
			return err
		}
		if err := e.ctx.Err(); err != nil {
			return err
		}
		from += size
	}
	return nil
}

// layout says which columns of a statement some batches have, in which order.
type layout struct {
	ids    []relational.ColumnID
	places map[relational.ColumnID]int
}

// layoutOf returns the layout of some lists of columns, one after the other. Of a column that occurs twice the later place counts.
func layoutOf(lists ...[]relational.ColumnID) layout {
	l := layout{places: map[relational.ColumnID]int{}}
	for _, id := range slices.Concat(lists...) {
		l.add(id)
	}
	return l
}

func (l *layout) add(id relational.ColumnID) {
	l.places[id] = len(l.ids)
	l.ids = append(l.ids, id)
}

func (l *layout) has(id relational.ColumnID) bool {
	_, has := l.places[id]
	return has
}

// inputLayout returns those columns of an operator that are wanted, and then the others that some expressions read, each once.
func (e *execution) inputLayout(input relational.Operator, wanted []relational.ColumnID, exprs ...plan.Expr) layout {
	l := layoutOf()
	written := relational.Written(input)
	for _, id := range slices.Concat(wanted, e.plan.Reads(exprs...)) {
		if written[id] && !l.has(id) {
			l.add(id)
		}
	}
	return l
}

// arranged returns a producer of the wanted columns of one that has a layout. Those that it lacks are null.
func (e *execution) arranged(produce producer, has layout, wanted []relational.ColumnID) producer {
	e.width += len(has.ids)
	if slices.Equal(has.ids, wanted) && len(has.places) == len(wanted) {
		return produce
	}
	columns := make([]values, len(wanted))
	return func(next consumer) error {
		return produce(func(b batch) error {
			defer e.release(e.mark())
			for i, id := range wanted {
				if place, ok := has.places[id]; ok {
					columns[i] = b.columns[place]
				} else {
					columns[i] = e.nulls(b.rows)
				}
			}
			return next(batch{b.rows, columns})
		})
	}
}
