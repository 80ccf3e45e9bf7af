package feed

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/incremental/transition"
)

const (
	blockMagic  = "MFD1"
	headerBytes = 32
)

// The low bits of the first byte of a record.
const (
	flagDeleted = 1 << iota
	flagErased
	flagBits = iota
)

// A record with a cause begins with a zero, as no id is empty, and a byte that has its transition.Origin and some of these flags.
const (
	causeMark  = 0
	causeBytes = 2
	oneDue     = 1 << transition.OriginBits // a due instant follows the moves, that of them all
	eachDue    = 2 * oneDue                 // one for each move follows
	hasEpoch   = 4 * oneDue                 // the record ends with its transition.Contact.Epoch, or with 0 and its KeyOffset
)

var errDamaged = errors.New("a block is damaged")

// block is a run of records under one checksum. An address is an offset in the concatenation of all blocks that the feed ever had.
type block struct {
	file    int64  // the address at which its file begins
	address int64  // of its header
	size    int    // of its records
	first   uint64 // the number of its first transition
	hash    uint64 // of the transitions before it
	newest  int64  // its largest stamp
	records []byte // nil once they are in the file; appended to, never changed
	ids     idFilter
}

func (b *block) end() int64 { return b.address + headerBytes + int64(b.size) }

func (b *block) start() cursor { return cursor{number: b.first, hash: b.hash} }

// header returns what stands before the block's records in its file.
func (b *block) header(records []byte) []byte {
	h := binary.LittleEndian.AppendUint32(append(make([]byte, 0, headerBytes), blockMagic...), uint32(len(records)))
	h = binary.LittleEndian.AppendUint64(h, b.first)
	h = binary.LittleEndian.AppendUint64(h, b.hash)
	return binary.LittleEndian.AppendUint64(h, xxh3.Hash(records))
}

// verify returns the records in what was read from the block's place.
func (b *block) verify(stored []byte) ([]byte, error) {
	records := stored[headerBytes:]
	if !bytes.Equal(stored[:headerBytes], b.header(records)) {
		return nil, errDamaged
	}
	return records, nil
}

// Record is the transitions of one contact at one instant, as a reader gets them. ID is empty if it was erased. Only the
// record of a deleted contact may have no moves.
type Record struct {
	transition.Contact
	Number uint64 // of Moves[0]; the others follow
}

// cursor is a position between two records of a block, with the state that is needed to encode or decode the next one.
type cursor struct {
	offset int
	number uint64 // of the next transition
	hash   uint64 // of the transitions before
	stamp  int64  // of the record before, 0 at the start of a block
}

// encode appends a record to the records at whose end the cursor is, and moves after it.
func (at *cursor) encode(records []byte, c *transition.Contact) []byte {
	head := uint64(len(c.ID)) << flagBits
	if c.Deleted {
		head |= flagDeleted
	}
	// The prefix with the cause is optional, unless the head would itself read as causeMark.
	dues := duesOf(c)
	cause := byte(transition.OriginOf(c.Cause, c.Silent)) | dues
	if c.Epoch != 0 || c.KeyOffset != 0 {
		cause |= hasEpoch
	}
	if cause != 0 || head == causeMark {
		records = append(records, causeMark, cause)
	}
	records = append(binary.AppendUvarint(records, head), c.ID...)
	records = binary.AppendVarint(records, c.Stamp-at.stamp)
	// The running hash covers the row and the moves. The moves ascend, and are stored as differences.
	hashed := len(records)
	records = binary.AppendUvarint(records, uint64(c.Row))
	records = binary.AppendUvarint(records, uint64(len(c.Moves)))
	var last transition.Move
	for _, m := range c.Moves {
		records = binary.AppendUvarint(records, uint64(m-last))
		last = m
	}
	end := len(records)
	switch dues {
	case oneDue:
		records = binary.AppendVarint(records, c.Stamp-c.DueOf(0))
	case eachDue:
		for i := range c.Moves {
			records = binary.AppendVarint(records, c.Stamp-c.DueOf(i))
		}
	}
	if c.Epoch != 0 {
		records = binary.AppendUvarint(records, uint64(c.Epoch))
	} else if c.KeyOffset != 0 {
		records = binary.AppendVarint(append(records, 0), c.KeyOffset)
	}
	if c.IsEvent() {
		records = append(binary.AppendUvarint(records, uint64(len(c.Event))), c.Event...)
	}
	at.pass(c, records[hashed:end], len(records))
	return records
}

// duesOf says how many due instants a record needs: oneDue, eachDue, or 0 if all equal its stamp.
func duesOf(c *transition.Contact) (dues byte) {
	for i := 0; i < len(c.Moves) && len(c.Due) > 0; i++ {
		if c.DueOf(i) != c.DueOf(0) {
			return eachDue
		} else if c.DueOf(i) != c.Stamp {
			dues = oneDue
		}
	}
	return dues
}

// headOf returns where the head of a record stands, given where the record begins.
func headOf(records []byte, offset int) int {
	if offset+causeBytes <= len(records) && records[offset] == causeMark {
		return offset + causeBytes
	}
	return offset
}

// pass moves the cursor past a record. The running hash leaves out causes, ids (which may be erased), and records without moves (which
// have no number).
func (at *cursor) pass(c *transition.Contact, rowAndMoves []byte, end int) {
	at.offset = end
	at.stamp = c.Stamp
	if len(c.Moves) > 0 {
		at.number += uint64(len(c.Moves))
		at.hash = xxh3.HashSeed(rowAndMoves, at.hash+uint64(c.Stamp))
	}
}

// decode reads the record at the cursor and moves after it. r.ID and r.Event alias records; r.Moves and r.Due are reused.
func (at *cursor) decode(records []byte, r *Record) error {
	in := varints{b: records, at: headOf(records, at.offset)}
	cause := byte(0)
	if in.at > at.offset {
		cause = records[in.at-1]
	}
	origin := transition.Origin(cause % oneDue)
	r.Cause = origin.Cause()
	r.Silent = origin.Silent()
	head := in.next()
	if head>>flagBits > uint64(len(records)-in.at) {
		return errDamaged
	}
	r.ID = records[in.at:][:head>>flagBits]
	in.at += len(r.ID)
	if head&flagErased != 0 {
		r.ID = nil
	}
	r.Stamp = at.stamp + in.signed()
	hashed := in.at
	row := in.next()
	moves := in.next()
	if row > math.MaxUint32 || moves > uint64(len(records)-in.at) {
		return errDamaged
	}
	r.Row = uint32(row)
	r.Deleted = head&flagDeleted != 0
	r.Number = at.number
	r.Moves = slices.Grow(r.Moves[:0], int(moves))[:moves]
	var last transition.Move
	for i := range r.Moves {
		// Most differences take one byte, which is read inline.
		if in.at < len(records) && records[in.at] < 0x80 {
			last += transition.Move(records[in.at])
			in.at++
		} else {
			last += transition.Move(in.next())
		}
		r.Moves[i] = last
	}
	end := in.at
	r.Due = r.Due[:0]
	for i := 0; cause&(oneDue|eachDue) != 0 && i < len(r.Moves); i++ {
		if i == 0 || cause&eachDue != 0 {
			r.Due = append(r.Due, r.Stamp-in.signed())
		} else {
			r.Due = append(r.Due, r.Due[0])
		}
	}
	r.Epoch = 0
	r.KeyOffset = 0
	if cause&hasEpoch != 0 {
		r.Epoch = uint32(in.next())
		if r.Epoch == 0 {
			r.KeyOffset = in.signed()
		}
	}
	r.Event = nil
	if r.IsEvent() {
		r.Event = in.bytes()
	}
	if in.failed {
		return errDamaged
	}
	at.pass(&r.Contact, records[hashed:end], in.at)
	return nil
}

// varints reads numbers of variable length. One that is cut off reads as 0.
type varints struct {
	b      []byte
	at     int
	failed bool
}

func (v *varints) next() uint64 {
	x, n := binary.Uvarint(v.b[v.at:])
	if n <= 0 {
		v.failed = true
		return 0
	}
	v.at += n
	return x
}

// bytes reads a length and so many bytes.
func (v *varints) bytes() []byte {
	n := v.next()
	if n > uint64(len(v.b)-v.at) {
		v.failed = true
		return nil
	}
	v.at += int(n)
	return v.b[v.at-int(n) : v.at]
}

func (v *varints) signed() int64 {
	x := v.next()
	return int64(x>>1) ^ -int64(x&1)
}
