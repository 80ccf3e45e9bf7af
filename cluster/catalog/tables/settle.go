package tables

import (
	"math/bits"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/storage/schema"
)

// Settling merges the overlay into new columns. It changes how a state is stored and nothing that can be read of it, so replicas need not
// agree on when it happens: when statements need the columns, or when the overlay has grown large.

// settlement is a state, and the same rows as columns.
type settlement struct {
	of      *Rows
	columns *lookup.Columns
}

func (s *settlement) rows() *Rows {
	return &Rows{base: &base{types: s.of.base.types, columns: s.columns}, n: s.of.n, integers: s.of.integers, decimals: s.of.decimals, bytes: s.of.bytes}
}

// Settle implements lookup.Source.
func (t *Table) Settle(memory *lookup.Budget) *lookup.Columns {
	r := t.rows().rebased()
	if !r.canSettle() {
		t.stored.Store(r)
		return r.project(memory)
	}
	if r.overlayRows > 0 || r.base.columns == nil {
		s := &settlement{r, r.merged(memory)}
		if s.columns == nil {
			return nil
		}
		r.base.next.Store(s)
		r = s.rows()
	}
	t.stored.Store(r)
	return r.base.columns
}

// SettleIfLarge settles a look-up whose overlay is a large part of it. A list has no columns to gain.
func (t *Table) SettleIfLarge() {
	if r := t.rows(); len(t.types) > 0 && r.canSettle() && r.overlayRows >= max(lookup.SmallRows, r.n/4) {
		t.columnar.Index(lookup.Always)
	}
}

// loadedRows is the number of new rows from which a change is taken for a part of a load.
const loadedRows = 1024

// settleAfter is SettleIfLarge once for each doubling of the overlay. A table that is being loaded waits until it has doubled
// itself, because each settlement copies all rows.
func (t *Table) settleAfter(before *Rows) {
	if r := t.rows(); r.n-before.n >= loadedRows && 2*r.overlayRows < r.n {
		return
	}
	if bits.Len(uint(t.rows().overlayRows)) > bits.Len(uint(before.overlayRows)) {
		t.SettleIfLarge()
	}
}

// rebased returns the same rows over the columns that another state has settled meanwhile. Without it, a stream of changes would overtake
// every settlement, and each statement would merge all of them again.
func (r *Rows) rebased() *Rows {
	s := r.base.next.Load()
	if s == nil {
		return r
	}
	e := s.rows().Edit()
	r.eachDifference(s.of, func(was, is row) { e.replace(max(was, is).key(), is) })
	return e.Done()
}

// What merging takes for each row of the overlay, and for each key of a new index.
const (
	bytesPerChange = 48
	bytesPerKey    = 44
)

// merged returns all rows as columns, or nil if there is no memory for that.
func (r *Rows) merged(memory *lookup.Budget) *lookup.Columns {
	if !memory.Take(r.overlayRows * bytesPerChange) {
		return nil
	}
	old := r.base.columns
	hasSameKeys := old != nil
	if old == nil {
		old = lookup.Empty(r.base.types)
	}
	readers, numbers := make([]reader, 0, r.overlayRows), make([]uint32, 0, r.overlayRows)
	for changed := range r.root.all {
		if changed.isTombstone() {
			hasSameKeys = false
			continue
		}
		number := old.FindText(changed.key())
		hasSameKeys = hasSameKeys && number != 0
		readers = append(readers, changed.cells())
		numbers = append(numbers, number)
	}
	cells := func(i, _ int) schema.Value { return readers[i].storedCell() }
	if hasSameKeys {
		return old.WithValues(numbers, cells, memory)
	}
	if !memory.Take(r.n * bytesPerKey) {
		return nil
	}
	keys, kept := make([]string, 0, r.n), make([]uint32, 0, r.n)
	for e := range r.all {
		keys = append(keys, r.key(e))
		kept = append(kept, e.settled)
	}
	return old.WithKeys(keys, kept, cells, memory)
}

// storedCell reads the next cell as a column stores it, where a SET keeps its bytes.
func (r *reader) storedCell() schema.Value {
	if schema.Kind(r.b[r.at]) != schema.KindSet {
		return r.cell()
	}
	return schema.Value{Kind: schema.KindSet, S: r.cellBytes()}
}

// cellBytes reads the next cell without decoding it.
func (r *reader) cellBytes() string {
	from := r.at
	r.skip()
	return r.b[from:r.at]
}
