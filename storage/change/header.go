package change

import (
	"encoding/binary"
)

// Header orders a change against the merges and erasures of its contacts. Programs before data format 16 know only the zero value.
type Header struct {
	// Horizon, unless 0, is the shard's horizon from before the rows were given to their contacts. The shard refuses the change if one of
	// those has since been merged away or erased.
	Horizon int64
	// Leaves is the mark that each contact of its Deletes and Upserts gets, whether or not it exists.
	Leaves Mark
	// Writer needs version 15 of the cluster.
	Writer Writer
	// NotesAddresses has the shard remember the addresses that the change replaces. It needs version 15 of the cluster.
	NotesAddresses bool
}

// Writer is one whose values mean less than those of users, to whoever follows the changes of a shard.
type Writer uint8

// The writers. The values are stored in two bits.
const (
	ByProvider Writer = iota + 1 // it reports the choices in its rows itself, with better dates
	ByMerge                      // its values are not new
)

// These share a byte with the marks.
const (
	notesAddressesFlag = 1 << 5
	writerShift        = 6
)

// Mark says what has happened to an id. A shard numbers its marks in rising order, and its horizon is one more than the last number.
type Mark uint8

// The marks. Several can be combined into a set.
const (
	MergedAway Mark = 1 << iota
	Erased
	MergedInto

	// Departed is the set of marks after which an id no longer names the same person.
	Departed = MergedAway | Erased
)

// HorizonAt returns the least number of a mark that is stamped at an instant in ms, or later.
func HorizonAt(ms int64) int64 { return ms << 10 }

// headerTag stands in the place of the Version, which follows the header.
const headerTag = 0x80

// Append appends the bytes that precede those of a change without a header.
func (h Header) Append(dst []byte) []byte {
	if h == (Header{}) {
		return dst
	}
	packed := byte(h.Leaves) | byte(h.Writer)<<writerShift
	if h.NotesAddresses {
		packed |= notesAddressesFlag
	}
	return binary.AppendVarint(append(dst, headerTag, packed), h.Horizon)
}

// CutHeader splits an encoded change. A damaged header stays in rest, where Decode refuses it.
func CutHeader(b []byte) (_ Header, rest []byte) {
	if len(b) < 2 || b[0] != headerTag {
		return Header{}, b
	}
	horizon, n := binary.Varint(b[2:])
	if n <= 0 {
		return Header{}, b
	}
	packed := b[1]
	return Header{horizon, Mark(packed & (notesAddressesFlag - 1)), Writer(packed >> writerShift), packed&notesAddressesFlag != 0}, b[2+n:]
}
