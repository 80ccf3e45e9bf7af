package load

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/schema"
)

// The rows of a first load can conflict only with each other: by their ids, or because two files overlap. To find that out exactly, the
// load must hold them, and make a dry run before it creates a column. Nearly all files have no such rows, which the cells show at a
// fraction of that cost while their types are surveyed.

// repeatFinder hashes the cells that identify each row. A nil one looks for nothing, and has found nothing.
type repeatFinder struct {
	comparison *diff.Load
	memory     reserve.Budget

	columns   []int
	ofIDs     bool // the column has the ids; otherwise they have the contact and the time, and only rows of two files count
	isInteger bool // see ingest.Import.IDColumn
	inDoubt   bool // rows may repeat

	file   string
	files  uint64        // that have ended
	hashes [256][]uint64 // by their first byte; without ofIDs, the last bits number the file
}

// fileBits is how many bits of a hash number its file. Files that share a number are taken for one, so a load of more is in doubt.
const fileBits = 16

func newRepeatFinder(comparison *diff.Load, account reserve.Account) *repeatFinder {
	if !comparison.IsFirst() {
		return nil
	}
	return &repeatFinder{comparison: comparison, memory: reserve.Budget{Limit: math.MaxInt64, Lease: reserve.Lease{Account: account}}}
}

// begin chooses the columns, once the mapping has seen the first batch.
func (f *repeatFinder) begin(rows *ingest.Import, first *tabular.Batch, file *input) {
	if f == nil {
		return
	}
	column, isInteger, hasIDs := rows.IDColumn()
	switch {
	case hasIDs && (first.Full || len(file.parts) > 1): // a small file is compared in no time
		f.columns, f.ofIDs, f.isInteger = []int{column}, true, isInteger
	case len(file.parts) > 1:
		f.columns = rows.MomentColumns()
		f.inDoubt = len(f.columns) == 0 || len(file.parts) > 1<<fileBits
	}
}

func (f *repeatFinder) isLooking() bool { return f != nil && len(f.columns) > 0 && !f.inDoubt }

// filesMayOverlap says whether two files without ids have rows with the same cells for the contact and the time.
func (f *repeatFinder) filesMayOverlap() bool { return f != nil && !f.ofIDs && f.inDoubt }

// add takes a batch of the survey. fileOf is nil for a single file.
func (f *repeatFinder) add(b *tabular.Batch, fileOf func(row int64) string) {
	if !f.isLooking() {
		return
	}
	noRoom := f.memory.Take(2 * 8 * b.Rows) // append may double the slices
	if noRoom != nil || slices.Max(f.columns) >= len(b.Columns) {
		f.giveUp()
		return
	}
	if fileOf != nil && fileOf(b.First) != f.file {
		f.file = fileOf(b.First)
		f.files++
	}
	for row := range b.Rows {
		var hash uint64
		for _, c := range f.columns {
			hash = hashOfCell(&b.Columns[c], row, hash)
		}
		switch id := &b.Columns[f.columns[0]]; {
		case !f.ofIDs:
			hash = hash>>fileBits<<fileBits | f.files&(1<<fileBits-1)
		case id.Null(row):
			continue
		case !f.hasOneSpelling(id, row):
			f.giveUp()
			return
		}
		f.hashes[hash>>56] = append(f.hashes[hash>>56], hash)
	}
}

func hasTexts(c *tabular.Column) bool { return c.Untyped || c.Type.Kind == schema.KindText }

func hashOfCell(c *tabular.Column, row int, seed uint64) uint64 {
	var number [8]byte
	switch {
	case c.Null(row):
	case hasTexts(c):
		return xxh3.HashSeed(c.Texts.At(row), seed)
	case row < len(c.Ints):
		binary.LittleEndian.PutUint64(number[:], uint64(c.Ints[row]))
	}
	return xxh3.HashSeed(number[:], seed)
}

// hasOneSpelling says whether no other cell can be read as the id of a row, as 11.0 and 011 are read as 11.
func (f *repeatFinder) hasOneSpelling(c *tabular.Column, row int) bool {
	if !hasTexts(c) {
		return c.Type.Kind == schema.KindInt
	}
	text := c.Texts.At(row)
	isPlainInteger := len(text) > 0 && text[0] != '0' && !slices.ContainsFunc(text, func(b byte) bool { return b-'0' > 9 })
	return isPlainInteger || !f.isInteger && !c.IsNumber(row) && !tabular.MayMend(text)
}

func (f *repeatFinder) giveUp() {
	f.inDoubt = true
	f.close()
}

// close frees the hashes.
func (f *repeatFinder) close() {
	if f != nil {
		f.hashes = [len(f.hashes)][]uint64{}
		f.memory.Lease.Release()
	}
}

// end follows the last batch.
func (f *repeatFinder) end() {
	if !f.isLooking() {
		return
	}
	defer f.close()
	shift := fileBits
	if f.ofIDs {
		shift = 0
	}
	var table []uint64
	for _, hashes := range f.hashes {
		size := 2 << bits.Len(uint(len(hashes)))
		table = append(table[:0], make([]uint64, size)...)
		for _, hash := range hashes {
			at := int(hash>>fileBits) & (size - 1)
			for table[at] != 0 && table[at]>>shift != hash>>shift {
				at = (at + 1) & (size - 1)
			}
			if table[at] != 0 && (f.ofIDs || table[at] != hash) {
				f.inDoubt = true
				return
			}
			table[at] = hash
		}
	}
	if f.ofIDs {
		f.comparison.AssumeDistinctIDs()
	}
}
