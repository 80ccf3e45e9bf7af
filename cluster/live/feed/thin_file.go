package feed

import (
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

const (
	thinSuffix     = ".thin"
	thinMagic      = "MFT1"
	trailerBytes   = 4 + 8 + 4 // the table's length and checksum, and thinMagic
	maxThinnedSize = 64 << 20  // that a file may claim
)

// thinFile is a thinned file: what compaction has left of a run of blocks (thin.go). It describes itself in a table at its end, because
// it may be younger than the checkpoint that the feed is opened with. It is immutable but for erased ids: to drop more, another file
// takes its place.
type thinFile struct {
	generation uint64 // of two files for the same blocks, the higher counts
	from, to   int64  // the addresses of the blocks that it stands for
	first, end uint64 // their numbers
	since      int64  // ms: what CompleteSince is if no older file is kept
	parts      map[schema.SegmentID]part
	rows       []byte // see eachRow
	// deletionBytes are those of the records without moves that are the first of their rows.
	deletionBytes int64
	size          int64

	// Guarded by Feed.mu once the feed has the file.
	blocks  []block // their addresses are offsets in the file
	content []byte  // nil once it is on disk; replaced, never changed
}

// part is what a file has of one segment. Bytes that a record has for several segments are divided among them.
type part struct {
	bytes   int64
	end     uint64 // the number after its last transition
	expired expiry // of the transitions that were dropped from this file
}

// expiry is the point after the last transition that a segment has lost.
type expiry struct {
	number uint64 // 0 if it has lost none
	since  int64  // ms
}

func later(a, b expiry) expiry {
	if b.number > a.number {
		return b
	}
	return a
}

func (t *thinFile) name() string { return fmt.Sprintf("%016x-%x%s", t.from, t.generation, thinSuffix) }

// blockBytes returns the size without the table.
func (t *thinFile) blockBytes() int64 {
	if len(t.blocks) == 0 {
		return 0
	}
	return t.blocks[len(t.blocks)-1].end()
}

// rowState says how the records of one row in a file begin and end.
type rowState uint8

const (
	beginsDeleted rowState = 1 << iota // with a deletion that has no moves, and so only serves records in older files
	endsAlive                          // with a record that the row's next deletion must follow
	rowStateBits  = iota
)

// eachRow yields the rows that have records, ascending.
func (t *thinFile) eachRow() iter.Seq2[uint32, rowState] {
	return func(yield func(uint32, rowState) bool) {
		var row uint32
		for in := (varints{b: t.rows}); in.at < len(in.b) && !in.failed; {
			x := in.next()
			row += uint32(x >> rowStateBits)
			if !yield(row, rowState(x&(1<<rowStateBits-1))) {
				return
			}
		}
	}
}

func encodeRows(rows map[uint32]rowState) (encoded []byte) {
	var last uint32
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		encoded = binary.AppendUvarint(encoded, uint64(row-last)<<rowStateBits|uint64(rows[row]))
		last = row
	}
	return encoded
}

// appendTable appends the table that describes the file, and the trailer by which it is found, to the file's blocks.
func (t *thinFile) appendTable(blocks []byte) []byte {
	e := section.Encoder{B: blocks}
	for _, n := range []uint64{t.generation, uint64(t.from), uint64(t.to), t.first, t.end, uint64(t.deletionBytes)} {
		e.Uint(n)
	}
	e.Int(t.since)
	e.Bytes(t.rows)
	e.Uint(uint64(len(t.parts)))
	for _, s := range slices.Sorted(maps.Keys(t.parts)) {
		p := t.parts[s]
		for _, n := range []uint64{uint64(s), uint64(p.bytes), p.end, p.expired.number} {
			e.Uint(n)
		}
		e.Int(p.expired.since)
	}
	e.Uint(uint64(len(t.blocks)))
	for i := range t.blocks {
		e.Uint(t.blocks[i].first)
		e.Int(t.blocks[i].newest)
		e.Uint(uint64(t.blocks[i].size))
	}
	table := e.B[len(blocks):]
	e.B = binary.LittleEndian.AppendUint32(e.B, uint32(len(table)))
	e.Fixed64(xxh3.Hash(table))
	return append(e.B, thinMagic...)
}

// readTable reads and verifies the table at the end of a thinned file of some size.
func readTable(size int64, readAt func([]byte, int64) (int, error)) (*thinFile, error) {
	trailer := make([]byte, trailerBytes)
	if size < trailerBytes || size > maxThinnedSize {
		return nil, errDamaged
	}
	if _, err := readAt(trailer, size-trailerBytes); err != nil {
		return nil, err
	}
	begin := size - trailerBytes - int64(binary.LittleEndian.Uint32(trailer))
	if begin < 0 || string(trailer[trailerBytes-len(thinMagic):]) != thinMagic {
		return nil, errDamaged
	}
	table := make([]byte, size-trailerBytes-begin)
	if _, err := readAt(table, begin); err != nil {
		return nil, err
	}
	if xxh3.Hash(table) != binary.LittleEndian.Uint64(trailer[4:]) {
		return nil, errDamaged
	}
	d := section.NewDecoder(table)
	t := decodeTable(d)
	t.size = size
	if d.End() != nil || t.blockBytes() != begin || t.from >= t.to {
		return nil, errDamaged
	}
	return t, nil
}

func decodeTable(d *section.Decoder) *thinFile {
	t := &thinFile{
		generation: d.Uint(), from: int64(d.Count(maxAddress)), to: int64(d.Count(maxAddress)), first: d.Uint(), end: d.Uint(),
		deletionBytes: int64(d.Count(maxThinnedSize)), since: d.Int(), rows: slices.Clone(d.Bytes(math.MaxInt32)), parts: map[schema.SegmentID]part{},
	}
	for range d.Count(d.Left()) {
		s := schema.SegmentID(d.Uint32())
		t.parts[s] = part{int64(d.Count(math.MaxInt32)), d.Uint(), expiry{d.Uint(), d.Int()}}
	}
	for range d.Count(d.Left()) {
		t.blocks = append(t.blocks, block{address: t.blockBytes(), first: d.Uint(), newest: d.Int(), size: d.Count(maxRecordsBytes)})
	}
	return t
}

// A thinned record is an ordinary one with the moves that are kept, followed by their numbers. Its Number stays that of the record
// that it was made of.

// encodeThinned is cursor.encode for a record whose moves have some numbers.
func encodeThinned(at *cursor, records []byte, r *Record, numbers []uint64) []byte {
	before := at.number
	records = binary.AppendUvarint(at.encode(records, &r.Contact), r.Number-before)
	// The numbers are run-length encoded: the gap before each run, and its length.
	at.number = r.Number
	for len(numbers) > 0 {
		n := runLength(numbers)
		records = binary.AppendUvarint(binary.AppendUvarint(records, numbers[0]-at.number), uint64(n))
		at.number = numbers[n-1] + 1
		numbers = numbers[n:]
	}
	at.offset = len(records)
	return records
}

// runLength returns how many numbers at the front follow each other.
func runLength(numbers []uint64) int {
	n := 1
	for n < len(numbers) && numbers[n] == numbers[n-1]+1 {
		n++
	}
	return n
}

// decoder reads the records of whole and of thinned blocks.
type decoder struct {
	thinned bool
	numbers []uint64 // of the moves of the last thinned record
}

// decode is cursor.decode.
func (d *decoder) decode(at *cursor, records []byte, r *Record) error {
	if err := at.decode(records, r); err != nil || !d.thinned {
		return err
	}
	in := varints{b: records, at: at.offset}
	r.Number += in.next()
	at.number = r.Number
	d.numbers = d.numbers[:0]
	for len(d.numbers) < len(r.Moves) {
		at.number += in.next()
		n := in.next()
		if n == 0 || n > uint64(len(r.Moves)-len(d.numbers)) {
			return errDamaged
		}
		for range n {
			d.numbers = append(d.numbers, at.number)
			at.number++
		}
	}
	at.offset = in.at
	if in.failed {
		return errDamaged
	}
	return nil
}

// numberOf returns the number of a move of the last record.
func (d *decoder) numberOf(r *Record, move int) uint64 {
	if d.thinned {
		return d.numbers[move]
	}
	return r.Number + uint64(move)
}
