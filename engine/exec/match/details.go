package match

import (
	"iter"
	"math/bits"
)

// ColumnSet has a bit for each column of a Spec, and after them one for the event id. Columns beyond the 63rd share the last bit.
type ColumnSet uint64

// LastBit is the bit of a ColumnSet that several columns may share.
const LastBit = 63

// SetOf returns the set of one column.
func SetOf(column int) ColumnSet { return 1 << min(column, LastBit) }

// Has says whether a column is in the set.
func (s ColumnSet) Has(column int) bool { return s&SetOf(column) != 0 }

// Len returns how many bits are set.
func (s ColumnSet) Len() int { return bits.OnesCount64(uint64(s)) }

// All returns the numbers of the bits that are set.
func (s ColumnSet) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for s != 0 && yield(bits.TrailingZeros64(uint64(s))) {
			s &= s - 1
		}
	}
}

// Details say how rows differ from their Candidates. They stand apart, because the bytes of Candidates are those of earlier releases.
type Details struct {
	// Differing has for each row the columns in which it differs from the most similar event. It is nil if no row differs.
	Differing []ColumnSet
	// Added has for each row those of them in which that event is null. It is nil if Differing is.
	Added []ColumnSet
	// Unlabelled says for each stored event whether it lacks a value in a column of the scope.
	Unlabelled []bool
}

// Insert adds what one shard has found, as Candidates.Insert does. total is the number of all rows.
func (d *Details) Insert(shard *Details, rows []uint32, total int) {
	if d.Differing == nil && shard.Differing != nil {
		d.Differing = make([]ColumnSet, total)
		d.Added = make([]ColumnSet, total)
	}
	for i, columns := range shard.Differing {
		d.Differing[rows[i]] = columns
		d.Added[rows[i]] = shard.Added[i]
	}
	d.Unlabelled = append(d.Unlabelled, shard.Unlabelled...)
}
