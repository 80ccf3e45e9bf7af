package vector

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// lookedUp is a subexpression that depends only on one look-up row. It maps keys to row numbers, and gathers results by these.
type lookedUp struct {
	key    operation
	search operation // the same from the key as its one input, while the look-up has no columns
	own    *rowFunction
	name   functionName

	evaluated atomic.Pointer[rowFunction] // its own or the shared one, once that has results
}

// rowFunction is an expression over the columns of a look-up. It is evaluated for the rows that keys point to, until that has cost
// about as much as evaluating it for all rows once.
type rowFunction struct {
	table   *lookup.Table
	columns []int // of the look-up, by input of op
	op      operation
	expr    plan.Expr

	asked   atomic.Int64 // keys
	begun   atomic.Bool
	lease   reserve.Lease                // covers results
	results atomic.Pointer[Vector]       // by row; stays nil if the evaluation gave up, maybe for a row that no key points to
	filters [2]atomic.Pointer[rowFilter] // of a condition with results: its false and its true rows
}

// index returns that of the look-up, which is built if a column is.
func (f *rowFunction) index() *lookup.Index { return f.table.Index(lookup.Demand{}) }

// functionName identifies the same expression in the programs of different shards.
type functionName struct {
	expr  plan.Expr
	terms string // the addresses of those of AND or OR, which rowFunction.expr keeps in use
	clock int64
	zone  *calendar.Zone
	row   *plan.Look // product[also.partner].name is a function of a row of also, and within that of one of product
}

// SharedLookups is a context under which the shards of a statement evaluate each expression over a look-up once for all of them.
type SharedLookups struct {
	context.Context
	mu        sync.Mutex
	functions map[functionName]*rowFunction
	values    sync.Map // of Shared
}

type sharedLookupsKey struct{}

// Value implements context.Context.
func (s *SharedLookups) Value(key any) any {
	if key == (sharedLookupsKey{}) {
		return s
	}
	return s.Context.Value(key)
}

// Release gives the memory of the results back to the statement's account. No shard may be evaluating.
func (s *SharedLookups) Release() {
	for _, f := range s.functions {
		f.lease.Release()
	}
	s.functions = nil
}

// function returns the function that all shards under a context use.
func (o *lookedUp) function(ctx context.Context) *rowFunction {
	if f := o.evaluated.Load(); f != nil {
		return f
	}
	s, ok := ctx.Value(sharedLookupsKey{}).(*SharedLookups)
	if !ok {
		return o.own
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.functions[o.name]
	if f == nil {
		if s.functions == nil {
			s.functions = map[functionName]*rowFunction{}
		}
		f = &rowFunction{table: o.own.table, columns: o.own.columns, op: o.own.op, expr: o.own.expr}
		s.functions[o.name] = f
	}
	return f
}

func (o *lookedUp) eval(b *batch) *Vector {
	keys := o.key.eval(b)
	if keys == nil || keys.wide != nil {
		return nil
	}
	f := o.function(b.ctx)
	if results := f.results.Load(); results != nil {
		if o.evaluated.Load() == nil {
			o.evaluated.Store(f)
		}
		return b.takeRows(results, b.rowsOfKeys(f.index(), keys))
	}
	demand := lookup.Demand{Keys: kernel.Count(b.wanted), Account: reserve.From(b.ctx)}
	columns := f.readColumns(b.Scratch, demand)
	if columns == nil || keys.Kind == schema.KindKey && f.table.Column(lookup.KeyColumn, demand) == nil { // hashes are those of texts
		return b.withInputs([]*Vector{keys}, o.search)
	}
	rows := b.rowsOfKeys(f.index(), keys)
	if results := f.evalAllRows(b, columns, demand); results != nil {
		return b.takeRows(results, rows)
	}
	// Without results for the whole look-up, only the rows that this batch refers to are evaluated.
	for i := range columns {
		columns[i] = b.takeRows(columns[i], rows)
	}
	return b.withInputs(columns, f.op)
}

// withInputs evaluates an operation whose inputs are other vectors, each with the rows of the batch.
func (b *batch) withInputs(inputs []*Vector, op operation) *Vector {
	outer := b.inputs
	b.inputs = inputs
	v := op.eval(b)
	b.inputs = outer
	return v
}

// readColumns returns the inputs for all rows of the look-up, or nil if one is not built.
func (f *rowFunction) readColumns(s *Scratch, demand lookup.Demand) []*Vector {
	columns := make([]*Vector, 0, len(f.columns))
	for _, number := range f.columns {
		if c := f.table.Column(number, demand); c != nil {
			columns = append(columns, s.OfLookupColumn(c))
		}
	}
	if len(columns) < len(f.columns) {
		return nil
	}
	return columns
}

// rowsPerKey is roughly how many rows can be evaluated sequentially for the cost of one random access by key.
const rowsPerKey = 8

// evalAllRows returns the results by row, or nil if that does not pay yet. Only one goroutine tries. The others do not wait for it,
// because it may give its turn to another statement.
func (f *rowFunction) evalAllRows(b *batch, columns []*Vector, demand lookup.Demand) *Vector {
	if _, isColumn := f.op.(input); isColumn {
		whole := *columns[0]
		f.results.Store(&whole)
		return &whole
	}
	n := f.table.Rows()
	asked := f.asked.Add(int64(demand.Keys))
	if asked*rowsPerKey < int64(n) {
		return nil
	}
	begun := f.begun.Swap(true)
	if begun {
		return nil
	}
	f.lease.Account = demand.Account
	if f.lease.Cover(int64(n)*resultBytes(f.expr.Type())) != nil {
		return nil
	}
	defer b.Release(b.Mark())
	results := b.evalDomain(f.op, f.expr.Type(), columns, n)
	if results == nil {
		return nil
	}
	results = b.asTable(results)
	f.results.Store(results)
	return results
}

// resultBytes is about what the result of one row takes while those of all rows are computed.
func resultBytes(t plan.Type) int64 {
	switch t.Kind {
	case schema.KindBool:
		return 3 // with its filters
	case schema.KindText:
		return 128
	}
	return 32
}

// takeRows is Take of rows of a look-up. Row 0 is usually null, but seldom taken, and later loops are faster without a bitmap.
func (b *batch) takeRows(v *Vector, rows []uint32) *Vector {
	if v.Kind == schema.KindNull {
		return b.Nulls(b.n)
	}
	out := Take(b.Scratch, v, rows)
	if out.Valid != nil && kernel.Count(out.Valid) == b.n {
		out.Valid = nil
	}
	return out
}

// LookupRows returns the row of each of some INT or TEXT keys in a look-up. One that is not wanted gets any row.
func (s *Scratch) LookupRows(ctx context.Context, index *lookup.Index, keys *Vector, wanted []uint64) []uint32 {
	b := s.begin(ctx, nil, wanted)
	b.n = keys.n
	b.wanted = wanted
	return b.rowsOfKeys(index, keys)
}

// rowsOfKeys returns the row of each key. One that is not wanted gets any row.
func (b *batch) rowsOfKeys(index *lookup.Index, keys *Vector) []uint32 {
	rows := Buffer[uint32](b.Scratch, b.n)
	switch {
	case keys.Kind == schema.KindNull:
	case keys.Kind == schema.KindText:
		b.rowsOfTexts(index, rows, keys)
	case keys.Kind == schema.KindKey:
		index.FindHashes(rows, b.Ints(keys))
	case kernel.Count(b.wanted) < b.n/2: // each key may be a cache miss
		clear(rows)
		places, found := b.rowsOfIntegers(index, keys, b.wanted)
		for k, i := range places {
			rows[i] = found[k]
		}
	case keys.width == 2:
		lookup.FindIntegers(index, rows, keys.U16(), keys.base, keys.Lo, keys.Hi)
	case keys.width == 4:
		lookup.FindIntegers(index, rows, keys.U32(), keys.base, keys.Lo, keys.Hi)
	default:
		lookup.FindIntegers(index, rows, b.Ints(keys), 0, keys.Lo, keys.Hi)
	}
	if keys.Valid != nil {
		nulls := b.copyOfRows(b.n, nil)
		kernel.AndNot(nulls, keys.Valid)
		for i := range scan.RowsOf(nulls) {
			rows[i] = 0
		}
	}
	return rows
}

// rowsOfIntegers lists the places of some INT keys, and their rows.
func (b *batch) rowsOfIntegers(index *lookup.Index, keys *Vector, some []uint64) (places, rows []uint32) {
	places = kernel.AppendRowsFrom(Buffer[uint32](b.Scratch, b.n+64)[:0], some, 0)
	integers := b.Ints(Take(b.Scratch, keys, places))
	rows = Buffer[uint32](b.Scratch, len(places))
	lookup.FindIntegers(index, rows, integers, 0, keys.Lo, keys.Hi)
	return places, rows
}

// rowsOfTexts searches the index only for the texts whose codes are not mapped yet.
func (b *batch) rowsOfTexts(index *lookup.Index, rows []uint32, keys *Vector) {
	var mapping lookup.Mapping
	if stored := keys.Stored(); stored != nil {
		mapping = index.Mapping(b.ctx, stored)
	}
	var complete bool
	switch keys.width {
	case 2:
		complete = lookup.FindCodes(mapping, rows, keys.U16(), keys.base)
	case 4:
		complete = lookup.FindCodes(mapping, rows, keys.U32(), keys.base)
	default:
		complete = lookup.FindCodes(mapping, rows, b.Ints(keys), 0)
	}
	if complete {
		return
	}
	unmapped := Buffer[uint64](b.Scratch, kernel.Words(b.n))
	kernel.Range32(unmapped, rows, lookup.Unmapped, lookup.Unmapped)
	for i := range scan.RowsOf(unmapped) {
		rows[i] = 0
	}
	kernel.And(unmapped, b.known(keys))
	for i := range scan.RowsOf(unmapped) {
		code := int(keys.Int(i))
		rows[i] = index.FindText(text.String(b.wholeText(keys.Dict, code)))
		mapping.Set(code, rows[i])
	}
}

// OfLookupColumn returns a vector that refers to the Arrow buffers of a column.
func (s *Scratch) OfLookupColumn(c *lookup.Column) *Vector {
	n, buffers := c.Values.Len(), c.Values.Buffers()
	v := s.vector(schema.KindNull, n)
	v.Valid = view[uint64](buffers[0].Bytes(), kernel.Words(n))
	if c.Values.NullN() == n {
		return v
	}
	v.Kind, v.Scale = c.Type.Kind, c.Type.Scale
	v.Lo, v.Hi = c.Lo, c.Hi
	v.adoptValues(c.Values.(*array.Data))
	if arrow.IsUnsignedInteger(c.Values.DataType().ID()) {
		v.base = c.Lo
	}
	if c.Texts != nil {
		v.Dict = lookupTexts{c.Texts}
	}
	return v
}

// lookupTexts is the dictionary of a look-up's column, which is the same for all shards.
type lookupTexts struct{ texts *array.Binary }

func (d lookupTexts) Len() int                                   { return d.texts.Len() }
func (d lookupTexts) Lasting() bool                              { return true }
func (d lookupTexts) Text(code int, _ *column.TextBuffer) []byte { return d.texts.Value(code) }
