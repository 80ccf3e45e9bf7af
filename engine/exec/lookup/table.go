// Package lookup owns the form in which statements read a look-up: numbered rows, an Arrow array for each column, and the indexes
// from keys to row numbers. It does not store or change rows, and evaluates nothing.
//
// Each part is built when a statement first needs it, and lasts until a change of the look-up makes it wrong. Row 0 stands for a key
// without a row and is null in every column, so the loops over events need no branch for that.
package lookup

import (
	"iter"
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
	// Scan calls use with a column's value in each row. The order depends on nothing but the set of keys.
	Scan(column int, use func(schema.Value))
}

// Table is one state of a look-up in columns. It is safe for concurrent use.
type Table struct {
	source  Source
	types   []schema.Type
	index   *lazy[Index]
	columns []*lazy[Column]
	keySet  lazy[KeySet]
}

// New returns the table of a source whose columns have some types. It reads nothing yet.
func New(source Source, types []schema.Type) *Table {
	t := &Table{source: source, types: types, index: new(lazy[Index])}
	for range types {
		t.columns = append(t.columns, new(lazy[Column]))
	}
	return t
}

// Of returns the table of the rows in a plan, or nil if they have none.
func Of(rows plan.LookupRows) *Table {
	if columnar, ok := rows.(interface{ Columnar() *Table }); ok {
		return columnar.Columnar()
	}
	return nil
}

// Updated returns the table of a later state with the same keys. It shares the index, and the columns that have not changed.
func (t *Table) Updated(source Source, changed []bool) *Table {
	next := New(source, t.types)
	next.index = t.index
	for i, column := range t.columns {
		if !changed[i] {
			next.columns[i] = column
		}
	}
	return next
}

// Rows returns the number of rows, including row 0.
func (t *Table) Rows() int { return t.source.Len() + 1 }

// Type returns that of a column.
func (t *Table) Type(column int) schema.Type { return t.types[column] }

// Bytes returns the memory of the parts that are built.
func (t *Table) Bytes() (total int64) {
	if index := t.index.built.Load(); index != nil {
		total = index.bytes()
	}
	if set := t.keySet.built.Load(); set != nil {
		total += int64(len(set.slots)) * keySetBytesPerSlot
	}
	for _, column := range t.columns {
		if built := column.built.Load(); built != nil {
			total += built.bytes()
		}
	}
	return total
}

// Demand is why a part is asked for.
type Demand struct {
	Keys    int             // that the caller has to search one by one without the part
	Account reserve.Account // covers the memory while the part is built; may be nil
}

// Index returns the index of the keys. It is nil while building it does not pay, or there is no memory for that.
func (t *Table) Index(d Demand) *Index {
	return t.index.get(t.Rows(), d, func(lease *reserve.Lease) *Index { return newIndex(t.source, lease) })
}

// Column returns the KeyColumn or a column that is no SET. It is nil in the same cases as Index.
func (t *Table) Column(number int, d Demand) *Column {
	index := t.Index(d)
	if index == nil {
		return nil
	}
	if number == KeyColumn {
		return index.keys
	}
	return t.columns[number].get(t.Rows(), d, func(lease *reserve.Lease) *Column {
		return newColumn(t.source, number, t.types[number], index.numbers, lease)
	})
}

// Texts yields the distinct values of a TEXT column. It builds only a small one, and yields nothing of a large one that no statement has
// needed.
func (t *Table) Texts(number int) iter.Seq[string] {
	return func(yield func(string) bool) {
		if number >= len(t.types) || t.types[number].Kind != schema.KindText {
			return
		}
		c := t.columns[number].built.Load()
		if t.Rows() <= SmallRows {
			c = t.Column(number, Demand{Keys: SmallRows})
		}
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

func (l *lazy[T]) get(rows int, d Demand, build func(*reserve.Lease) *T) *T {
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
		lease := reserve.Lease{Account: d.Account}
		defer lease.Release()
		l.built.Store(build(&lease))
	}
	built := l.built.Load()
	if built == nil { // the next attempt waits until searches have cost more than this one
		l.searched.Store(-int64(rows))
	}
	return built
}
