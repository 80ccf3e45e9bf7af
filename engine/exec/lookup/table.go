// Package lookup owns the form in which a look-up is stored and read: numbered rows, an Arrow array for each column, and the indexes
// from keys to row numbers. It evaluates nothing.
//
// [Columns] never change. Their owner keeps later changes aside, and merges them in when a [Table] finds that this pays. Row 0 stands
// for a key without a row and is null in every column, so the loops over events need no branch for that.
package lookup

import (
	"iter"
	"math"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// KeyColumn is the number of the column that has the keys, as TEXT.
const KeyColumn = -1

// SmallRows is the most rows of a look-up for which some work on each row does not count.
const SmallRows = 1 << 10

// Source is one state of the stored rows.
type Source interface {
	Len() int
	// Settle returns all rows as columns, or nil if there is no memory for that.
	Settle(memory *Budget) *Columns
}

// Table is one state of a look-up in columns. It is safe for concurrent use.
type Table struct {
	source  Source
	types   []schema.Type
	columns lazy[Columns]
	keySet  lazy[KeySet]
}

// New returns the table of a source whose columns have some types. It reads nothing yet.
func New(source Source, types []schema.Type) *Table {
	return &Table{source: source, types: types}
}

// Of returns the table of the rows in a plan, or nil if they have none.
func Of(rows plan.LookupRows) *Table {
	if columnar, ok := rows.(interface{ Columnar() *Table }); ok {
		return columnar.Columnar()
	}
	return nil
}

// Rows returns the number of rows, including row 0.
func (t *Table) Rows() int { return t.source.Len() + 1 }

// Type returns that of a column.
func (t *Table) Type(column int) schema.Type { return t.types[column] }

// KeySetBytes returns the memory of the KeySet, if that is built.
func (t *Table) KeySetBytes() int64 {
	if set := t.keySet.built.Load(); set != nil {
		return int64(len(set.slots)) * keySetBytesPerSlot
	}
	return 0
}

// Demand is why a part is asked for.
type Demand struct {
	Keys    int             // that the caller has to search one by one without the part
	Account reserve.Account // covers the memory while the part is built; may be nil
}

// Always is a demand for which any part pays, and that no statement's memory limits.
var Always = Demand{Keys: math.MaxInt32}

// Index returns the index of the keys. It is nil while building it does not pay, or there is no memory for that.
func (t *Table) Index(d Demand) *Index {
	if all := t.columns.get(t.Rows(), d, t.source.Settle); all != nil {
		return all.Index
	}
	return nil
}

// Column returns the KeyColumn or a column that is no SET. It may be nil for the same reasons as Index.
func (t *Table) Column(number int, d Demand) *Column {
	index := t.Index(d)
	if index == nil {
		return nil
	}
	if number != KeyColumn {
		return t.columns.built.Load().column(number, t.types[number], d)
	}
	if keys := index.textKeys(d); keys != nil {
		return keys.column
	}
	return nil
}

// BuiltColumn is Column that neither builds nor waits. number must not be KeyColumn.
func (t *Table) BuiltColumn(number int) *Column {
	switch all := t.columns.built.Load(); {
	case all == nil:
		return nil
	case all.scan == nil:
		return all.columns[number]
	default:
		return all.projected[number].built.Load()
	}
}

// Texts yields the distinct values of a TEXT column. It yields nothing of a large look-up whose last changes no statement has needed.
func (t *Table) Texts(number int) iter.Seq[string] {
	return func(yield func(string) bool) {
		if number >= len(t.types) || t.types[number].Kind != schema.KindText {
			return
		}
		var demand Demand
		if t.Rows() <= SmallRows {
			demand = Always
		}
		c := t.Column(number, demand)
		for code := 0; c != nil && code < c.Texts.Len(); code++ {
			if !yield(c.Texts.ValueString(code)) {
				return
			}
		}
	}
}

// rowsPerSearch is how many rows may be built for each key that was searched in the source. A statement about one contact therefore
// builds nothing of a large look-up that has just changed.
const rowsPerSearch = 32

// lazy is a part that is built once it pays.
type lazy[T any] struct {
	built    atomic.Pointer[T]
	searched atomic.Int64
	building sync.Mutex
}

func (l *lazy[T]) get(rows int, d Demand, build func(*Budget) *T) *T {
	if built := l.built.Load(); built != nil {
		return built
	}
	searched := l.searched.Add(int64(d.Keys))
	if searched*rowsPerSearch < int64(rows) {
		return nil
	}
	l.building.Lock()
	defer l.building.Unlock()
	if l.built.Load() == nil {
		memory := Budget{lease: reserve.Lease{Account: d.Account}}
		defer memory.lease.Release()
		l.built.Store(build(&memory))
	}
	built := l.built.Load()
	if built == nil { // the next attempt waits until searches have cost more than this one
		l.searched.Store(-int64(rows))
	}
	return built
}
