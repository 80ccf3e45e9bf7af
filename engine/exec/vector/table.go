package vector

import (
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// maxDomain is the most integers, or days, that a table is made for. The texts of a dictionary have no such bound.
const maxDomain = 1 << 17

// tabulated is a part of an expression that depends on one input alone, a TEXT, INT or DATE. It is evaluated once for each
// value that the input can have, and rows look their result up.
type tabulated struct {
	input input
	inner operation
	typ   plan.Type

	needsText bool // inner uses more of a TEXT than its length, so that packed ones are decoded for it

	asked  atomic.Int64 // rows that were evaluated without a table
	mu     sync.Mutex   // of those who add a table
	tables atomic.Pointer[[]*table]

	rowsWithoutMemo atomic.Int64
	memos           atomic.Pointer[[]*memo]
}

// table has the results for the integers from lo to hi, which may be the codes of a dictionary, and then that for null.
// It never changes.
type table struct {
	dict    Dictionary
	lo, hi  int64
	results *Vector // nil: the evaluation gave up, maybe for a value that no row has

	nullForNull           bool           // no other result is null
	trueCodes, validCodes *kernel.Table8 // of a BOOL with at most 256 results
}

func (t *tabulated) eval(b *batch) *Vector {
	x := t.input.eval(b)
	if out := t.byTable(b, x); out != nil {
		return out
	}
	if x.isPacked() {
		return t.evalPacked(b, x)
	}
	return t.inner.eval(b)
}

// byTable returns the results for some values of the input; nil if there is no table for them.
func (t *tabulated) byTable(b *batch, x *Vector) *Vector {
	found := t.find(x)
	if found == nil {
		found = t.make(b, x)
	}
	if found == nil || found.results == nil {
		return nil
	}
	return found.resultsOf(b, x)
}

// find returns the table that has all values of x, or nil.
func (t *tabulated) find(x *Vector) *table {
	if tables := t.tables.Load(); tables != nil {
		for _, found := range *tables {
			if x.Kind == schema.KindNull || found.dict == x.Dict && found.lo <= x.Lo && x.Hi <= found.hi {
				return found
			}
		}
	}
	return nil
}

// make builds a table for the values of x, or returns nil until enough rows have been evaluated to amortise it. It builds
// outside the lock, because shards have their own dictionaries and should not wait for each other.
func (t *tabulated) make(b *batch, x *Vector) *table {
	made := &table{dict: x.Dict, lo: x.Lo, hi: x.Hi}
	switch {
	case x.Kind == schema.KindNull:
		made.lo, made.hi = 0, -1
	case x.Kind == schema.KindText && x.Dict.Lasting():
		made.lo, made.hi = 0, int64(x.Dict.Len())-1
	case x.Kind == schema.KindText || uint64(x.Hi-x.Lo) >= maxDomain || !x.within(maxInstant):
		return nil
	default: // the next chunk's bounds will differ a little
		made.lo, made.hi = x.Lo-(x.Hi-x.Lo)/8, x.Hi+(x.Hi-x.Lo)/8
	}
	size := int(made.hi - made.lo + 1)
	cost := int64(size) // in rows without a table
	if t.usesMemo(x) && size <= maxCodeTable {
		cost *= lookupsPerText
	}
	if size > 64 && cost > t.asked.Add(int64(kernel.Count(b.wanted)))+int64(kernel.Count(b.all)) {
		return nil
	}
	t.asked.Store(0)
	made.fill(b, t, x.Kind, size)
	t.mu.Lock()
	defer t.mu.Unlock()
	tables := []*table{made}
	if old := t.tables.Load(); old != nil {
		tables = append(tables, (*old)[:min(len(*old), maxTables-1)]...)
	}
	t.tables.Store(&tables)
	return made
}

// maxTables bounds the tables that one operation keeps: a few for each shard that a statement reads at the same time.
const maxTables = 64

// fill evaluates the results, into memory of their own.
func (made *table) fill(b *batch, t *tabulated, kind schema.Kind, size int) {
	defer b.Release(b.Mark())
	values := Buffer[int64](b.Scratch, size+1)
	for i := range values {
		values[i] = made.lo + int64(i)
	}
	inputs := make([]*Vector, len(b.inputs))
	inputs[t.input] = b.Nulls(1)
	if size > 0 {
		domain := b.OfInts(kind, values, b.copyOfRows(size+1, nil), made.lo, made.hi)
		domain.Dict, domain.Valid[size>>6] = made.dict, domain.Valid[size>>6]&^(1<<(size&63))
		inputs[t.input] = domain
	}
	results := b.evalDomain(t.inner, t.typ, inputs, size+1)
	if results == nil {
		return
	}
	made.nullForNull = results.Null(size) && kernel.Count(results.Valid) == size
	made.results = b.asTable(results)
	if results.Kind == schema.KindBool && size <= 256 {
		made.trueCodes, made.validCodes = table8(results.Bits()), table8(results.Valid)
	}
}

// evalDomain evaluates an operation for n rows of other inputs, in the middle of a batch. A TEXT gets a lasting dictionary.
func (b *batch) evalDomain(op operation, t plan.Type, inputs []*Vector, n int) *Vector {
	outer := *b
	results := b.evalAll(b.ctx, op, t, inputs, n, b.copyOfRows(n, nil))
	*b = outer
	if results == nil || results.Kind != schema.KindText {
		return results
	}
	if _, ofLookup := results.Dict.(lookupTexts); ofLookup {
		return results
	}
	return b.distinctTexts(results)
}

// distinctTexts returns a TEXT with a lasting dictionary of its own.
func (s *Scratch) distinctTexts(v *Vector) *Vector {
	in, from, codes := &interner{}, s.Ints(v), zeros[int64](s, v.n)
	for i := range scan.RowsOf(s.copyOfRows(v.n, v.Valid)) {
		codes[i] = in.code(v.Dict.Text(int(from[i]), &s.spare[0]))
		if in.others.full() {
			return nil
		}
	}
	out := s.OfInts(schema.KindText, codes, v.Valid, 0, max(int64(in.Len())-1, 0))
	out.Dict = &Texts{bytes: in.others.bytes, ends: in.others.ends, lasting: true}
	return out
}

func table8(bits []uint64) *kernel.Table8 {
	t := new(kernel.Table8)
	for code := range scan.RowsOf(bits[:min(len(bits), 4)]) {
		t.Add(uint8(code))
	}
	return t
}

func (t *table) resultsOf(b *batch, x *Vector) *Vector {
	results, null := t.results, t.hi-t.lo+1
	if results.Kind == schema.KindNull || x.Kind == schema.KindNull && results.Null(int(null)) {
		return b.Nulls(b.n)
	}
	// A null input has a non-null result here, so null rows must read the table's last entry.
	if x.Valid != nil && !results.Null(int(null)) {
		at := Fill(Buffer[int64](b.Scratch, b.n), null)
		values := b.Ints(x)
		for i := range scan.RowsOf(x.Valid) {
			at[i] = values[i] - t.lo
		}
		return Take(b.Scratch, results, at)
	}
	results = b.alias(results)
	if t.nullForNull {
		results.Valid = nil
	}
	if x.width == 8 && t.trueCodes != nil {
		x = b.alias(x)
		x.width, x.base, x.data = 1, t.lo, lowBits[uint8](b.Scratch, x.I64(), -t.lo)
	}
	var out *Vector
	if x.width == 1 && x.base == t.lo && t.trueCodes != nil {
		out = b.OfBits(b.n, b.codesIn(x, t.trueCodes), nil)
		if results.Valid != nil {
			out.Valid = b.codesIn(x, t.validCodes)
		}
	} else {
		out = b.lookUp(results, t.lo, x)
	}
	out.Valid = b.Both(b.n, out.Valid, x.Valid)
	return out
}

func (b *batch) codesIn(codes *Vector, set *kernel.Table8) []uint64 {
	bits := Buffer[uint64](b.Scratch, kernel.Words(b.n))
	kernel.In8(bits, codes.U8(), set)
	return bits
}
