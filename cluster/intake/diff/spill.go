package diff

import (
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/cluster/internal/spool"
	"github.com/musterdb/muster/engine/exec/match"
)

// entry is a join tuple: a row of the file or a stored event.
type entry struct {
	// contact and at are the join key.
	contact uint64 // a hash of its id
	at      uint64 // the event's id or key, or its minute

	time      int64
	class     uint64          // see match.Candidates
	position  rowPosition     // of a row among the held ones
	differing match.ColumnSet // from the most similar event
	// answer numbers the answer that produced the entry. An answer with any row of a group has all the group's stored events.
	answer   uint32
	content  uint32 // a hash of the time and the values of a row with an id or a key; 0 if the load has no use for it
	column   uint16 // the first that differs
	distance uint8
	emptied  uint8 // how many of the differing cells are empty in the row
	kind     entryKind
	flags    entryFlags
}

type entryFlags uint8

// The flags of entries. They leave the lowest two bits to the kind.
const (
	twin       entryFlags = 4 << iota // the row also stands for a stored event with its time and its class
	unlabelled                        // the stored event lacks a constant of the statement
	// These are of pairs.
	rowRounded   // the row's time is the event's without seconds or milliseconds
	eventRounded // the other way round
	loose        // the event is not the one that is most similar to the row, so they may differ in more columns than is known
	// This is of rows.
	otherID // the most similar event has another event id

	rounded  = rowRounded | eventRounded
	kindBits = 3
)

func (f entryFlags) has(some entryFlags) bool { return f&some != 0 }

type entryKind uint8

// The kinds of entries. Pairing relies on this order.
const (
	storedEvent entryKind = iota
	rowByMinute           // a row with candidates in its minute
	rowByID               // a row with an id or a key, whether or not that is stored
)

// rowPosition packs a held block's number into the upper 32 bits and a row index into the lower.
type rowPosition uint64

func positionOf(block, row int) rowPosition { return rowPosition(block)<<32 | rowPosition(row) }
func (p rowPosition) block() int            { return int(p >> 32) }
func (p rowPosition) row() int              { return int(uint32(p)) }

// entrySize is the bytes of an entry in a spill, and entryMemory those in a slice.
const (
	entrySize   = 61
	entryMemory = 64
)

func (e *entry) append(dst []byte) []byte {
	var b [entrySize]byte
	le := binary.LittleEndian
	le.PutUint64(b[0:], e.contact)
	le.PutUint64(b[8:], e.at)
	le.PutUint64(b[16:], uint64(e.time))
	le.PutUint64(b[24:], e.class)
	le.PutUint64(b[32:], uint64(e.position))
	le.PutUint32(b[40:], e.answer)
	le.PutUint16(b[44:], e.column)
	b[46] = e.distance
	b[47] = byte(e.kind) | byte(e.flags)
	le.PutUint64(b[48:], uint64(e.differing))
	b[56] = e.emptied
	le.PutUint32(b[57:], e.content)
	return append(dst, b[:]...)
}

func (e *entry) read(b *[entrySize]byte) {
	le := binary.LittleEndian
	e.contact = le.Uint64(b[0:])
	e.at = le.Uint64(b[8:])
	e.time = int64(le.Uint64(b[16:]))
	e.class = le.Uint64(b[24:])
	e.position = rowPosition(le.Uint64(b[32:]))
	e.answer = le.Uint32(b[40:])
	e.column = le.Uint16(b[44:])
	e.distance = b[46]
	e.kind = entryKind(b[47] & kindBits)
	e.flags = entryFlags(b[47] &^ kindBits)
	e.differing = match.ColumnSet(le.Uint64(b[48:]))
	e.emptied = b[56]
	e.content = le.Uint32(b[57:])
}

// spillMemory is how many bytes of entries a spill buffers before it moves them to its spool.
const spillMemory = 4 << 20

// spill distributes entries over partitions, which are read back one at a time.
type spill struct {
	spool      spool.Spool
	partitions []partition
	buffered   int // bytes, in all partitions
	scratch    []byte
}

type partition struct {
	extents []spool.Extent
	buffer  []byte // the entries after those of the extents
	entries int
}

func newSpill(partitions int) *spill { return &spill{partitions: make([]partition, partitions)} }

func (s *spill) add(number int, e *entry) error {
	p := &s.partitions[number]
	p.buffer = e.append(p.buffer)
	p.entries++
	s.buffered += entrySize
	if s.buffered < spillMemory {
		return nil
	}
	return s.flush()
}

// addByKey adds an entry to the partition for its join key.
func (s *spill) addByKey(e *entry) error {
	return s.add(int((e.hash()>>32)*uint64(len(s.partitions))>>32), e)
}

// hash hashes the join key.
func (e *entry) hash() uint64 { return (e.contact ^ e.at*0x9E3779B97F4A7C15) * 0xD6E8FEB86659FD93 }

// flush moves all buffers to the spool, in one write.
func (s *spill) flush() error {
	s.scratch = slices.Grow(s.scratch[:0], s.buffered)
	for i := range s.partitions {
		s.scratch = append(s.scratch, s.partitions[i].buffer...)
	}
	at, err := s.spool.Append(s.scratch)
	if err != nil {
		return err
	}
	fairShare := 2 * spillMemory / len(s.partitions)
	for i := range s.partitions {
		p := &s.partitions[i]
		if len(p.buffer) == 0 {
			continue
		}
		at.Size = len(p.buffer)
		p.extents = append(p.extents, at)
		at.Offset += int64(at.Size)
		p.buffer = p.buffer[:0]
		if cap(p.buffer) > fairShare { // else each partition could come to keep all of spillMemory
			p.buffer = nil
		}
	}
	s.buffered = 0
	return nil
}

// read appends the entries of a partition to dst, in the order in which they were added.
func (s *spill) read(dst []entry, number int) (_ []entry, err error) {
	p := &s.partitions[number]
	dst = slices.Grow(dst, p.entries)
	for _, at := range p.extents {
		s.scratch, err = s.spool.Read(s.scratch[:0], at)
		if err != nil {
			return nil, err
		}
		dst = appendEntries(dst, s.scratch)
	}
	return appendEntries(dst, p.buffer), nil
}

func appendEntries(dst []entry, encoded []byte) []entry {
	for ; len(encoded) > 0; encoded = encoded[entrySize:] {
		dst = append(dst, entry{})
		dst[len(dst)-1].read((*[entrySize]byte)(encoded))
	}
	return dst
}

func (s *spill) close() {
	if s != nil {
		s.spool.Close()
	}
}
