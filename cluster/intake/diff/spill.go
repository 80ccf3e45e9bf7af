package diff

import (
	"encoding/binary"
	"os"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/diag"
)

// spoolMemory is how many bytes a spool keeps in memory. Only a larger one needs a temporary folder.
const spoolMemory = 4 << 20

// spool is an append-only byte store. It overflows from memory to an unlinked file, which not even a crash leaves behind.
type spool struct {
	memory []byte
	file   *os.File
	size   int64 // of file
}

// extent is the place of some bytes in a spool.
type extent struct {
	offset int64
	size   int
	inFile bool
}

func (s *spool) append(content []byte) (extent, error) {
	if len(s.memory)+len(content) <= spoolMemory {
		s.memory = append(s.memory, content...)
		return extent{offset: int64(len(s.memory) - len(content)), size: len(content)}, nil
	}
	if s.file == nil {
		file, err := os.CreateTemp("", "muster-")
		if err != nil {
			return extent{}, noRoom(err)
		}
		s.file = file
		if err := os.Remove(file.Name()); err != nil {
			return extent{}, noRoom(err)
		}
	}
	if _, err := s.file.Write(content); err != nil {
		return extent{}, noRoom(err)
	}
	s.size += int64(len(content))
	return extent{offset: s.size - int64(len(content)), size: len(content), inFile: true}, nil
}

// read appends the bytes of an extent to dst.
func (s *spool) read(dst []byte, at extent) ([]byte, error) {
	if !at.inFile {
		return append(dst, s.memory[at.offset:][:at.size]...), nil
	}
	from := len(dst)
	dst = slices.Grow(dst, at.size)[:from+at.size]
	if _, err := s.file.ReadAt(dst[from:], at.offset); err != nil {
		return nil, noRoom(err)
	}
	return dst, nil
}

func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
	}
	*s = spool{}
}

func noRoom(cause error) error {
	return diag.New(diag.Unavailable, diag.Span{}, "the rows cannot be kept in a temporary file while they are compared with the stored events: %v", cause).
		WithHint("name a folder that has room for them in TMPDIR, and run the statement again")
}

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
	onlyAside    // the two differ only in columns that the pass does not compare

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
	entrySize   = 57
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
}

// spillMemory is how many bytes of entries a spill buffers before it moves them to its spool.
const spillMemory = 4 << 20

// spill distributes entries over partitions, which are read back one at a time.
type spill struct {
	spool      spool
	partitions []partition
	buffered   int // bytes, in all partitions
	scratch    []byte
}

type partition struct {
	extents []extent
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
	at, err := s.spool.append(s.scratch)
	if err != nil {
		return err
	}
	fairShare := 2 * spillMemory / len(s.partitions)
	for i := range s.partitions {
		p := &s.partitions[i]
		if len(p.buffer) == 0 {
			continue
		}
		at.size = len(p.buffer)
		p.extents = append(p.extents, at)
		at.offset += int64(at.size)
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
		s.scratch, err = s.spool.read(s.scratch[:0], at)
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
		s.spool.close()
	}
}
