package tables

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/storage/schema"
)

// Rows is one state of a table's rows: settled columns, and an overlay with the rows that have changed since. It never changes.
type Rows struct {
	base *base
	root node // of the overlay, which has a tombstone for each settled row that is deleted

	n        int
	integers int   // rows whose key is a plan.IntegerKey
	decimals int   // keys such as 1.0
	bytes    int64 // the sizes of all rows

	changes      int // of single rows, since the last settlement
	overlayRows  int
	overlayBytes int64
}

// base is what all states between two settlements share.
type base struct {
	types     []schema.Type
	columns   *lookup.Columns            // with the keys in the order of their hashes; nil before the first settlement
	next      atomic.Pointer[settlement] // of one of these states
	projected atomic.Pointer[settlement] // the last projection of any of them
}

// Hash is the hash by which rows are found, the one of KEY values.
func Hash(key string) uint64 { return xxh3.HashString(key) }

// entry is a row of the overlay or of the columns. The zero value is none.
type entry struct {
	changed row
	settled uint32
}

func (e entry) exists() bool { return e != entry{} }

// entryOf returns what a row of the overlay stands for.
func entryOf(changed row) entry {
	if changed == "" || changed.isTombstone() {
		return entry{}
	}
	return entry{changed: changed}
}

func (b *base) find(key string) entry {
	if b.columns == nil {
		return entry{}
	}
	return entry{settled: b.columns.FindText(key)}
}

func (r *Rows) get(key string) entry {
	if changed := r.root.get(key); changed != "" {
		return entryOf(changed)
	}
	return r.base.find(key)
}

// getByHash returns a row whose key has a hash.
func (r *Rows) getByHash(hash uint64) entry {
	if changed := r.root.getByHash(hash); changed != "" {
		return entryOf(changed)
	}
	var settled [1]uint32
	if r.base.columns != nil {
		r.base.columns.FindHashes(settled[:], []int64{int64(hash)})
	}
	return entry{settled: settled[0]}
}

func (r *Rows) key(e entry) string {
	if e.settled != 0 {
		return r.base.columns.Key(e.settled)
	}
	return e.changed.key()
}

// cell is null where there is no such row or column.
func (r *Rows) cell(e entry, column int) schema.Value {
	switch {
	case !e.exists() || column < 0 || column >= len(r.base.types):
		return schema.Value{}
	case e.settled == 0:
		return e.changed.cell(column, r.base.types[column])
	}
	v := r.base.columns.Value(e.settled, column)
	if v.Kind == schema.KindSet {
		return (&reader{b: v.S}).cell()
	}
	return v
}

// readCells sets the value of each column.
func (r *Rows) readCells(e entry, values []schema.Value) {
	if e.changed != "" {
		e.changed.readCells(values, r.base.types)
		return
	}
	for column := range r.base.types {
		values[column] = r.cell(e, column)
	}
}

// encoded returns the bytes of a row, which are empty if there is none.
func (r *Rows) encoded(e entry) row {
	if e.settled == 0 {
		return e.changed
	}
	var room [usualRowBytes]byte
	return row(r.appendEncoded(room[:0], e))
}

func (r *Rows) appendEncoded(b []byte, e entry) []byte {
	if e.settled == 0 {
		return append(b, e.changed...)
	}
	b = appendRowHead(b, r.key(e), len(r.base.types))
	for column := range r.base.types {
		v := r.cell(e, column)
		b = appendCell(b, &v)
	}
	return b
}

// all yields the rows in the order of their hashes, then keys.
func (r *Rows) all(yield func(entry) bool) {
	var settled []uint32
	if r.base.columns != nil {
		settled = r.base.columns.Order()
	}
	keys := settledKeys{columns: r.base.columns}
	for changed := range r.root.all {
		before, isReplaced := keys.search(settled, changed)
		if !yieldSettled(settled[:before], yield) {
			return
		}
		settled = settled[before:]
		if isReplaced {
			settled = settled[1:]
		}
		if e := entryOf(changed); e.exists() && !yield(e) {
			return
		}
	}
	yieldSettled(settled, yield)
}

func yieldSettled(rows []uint32, yield func(entry) bool) bool {
	for _, number := range rows {
		if !yield(entry{settled: number}) {
			return false
		}
	}
	return true
}

// settledKeys keeps the last hashes of settled keys, because the searches for neighbouring changed rows look at the same ones.
type settledKeys struct {
	columns *lookup.Columns
	numbers [16]uint32 // 0 is no row
	hashes  [16]uint64
}

func (s *settledKeys) hash(number uint32) uint64 {
	slot := int(number) % len(s.numbers)
	if s.numbers[slot] != number {
		s.numbers[slot] = number
		s.hashes[slot] = Hash(s.columns.Key(number))
	}
	return s.hashes[slot]
}

// search returns how many of some settled rows come before a changed one, and whether the next has its key. It gallops from the first.
func (s *settledKeys) search(settled []uint32, changed row) (before int, found bool) {
	if len(settled) == 0 {
		return 0, false
	}
	key := changed.key()
	compare := func(number uint32, hash uint64) int {
		if own := s.hash(number); own != hash {
			return cmp.Compare(own, hash)
		}
		return strings.Compare(s.columns.Key(number), key)
	}
	hash, end := Hash(key), 1
	for end < len(settled) && compare(settled[end-1], hash) < 0 {
		end *= 2
	}
	before, found = slices.BinarySearchFunc(settled[end/2:min(end, len(settled))], hash, compare)
	return end/2 + before, found
}
