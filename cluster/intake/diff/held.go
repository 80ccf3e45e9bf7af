package diff

import (
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/cluster/internal/spool"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// held buffers encoded blocks in a spool.
type held struct {
	spool  spool.Spool
	blocks []heldBlock

	encoded []byte
	decoded change.Memory
}

type heldBlock struct {
	change  spool.Extent
	lines   spool.Extent // the rows' line numbers, as delta-encoded varints
	columns []int        // see Block
	folders []int        // like columns, for events.folders
	absent  []int        // see absentColumns
	rows    int
	span    match.Span // of the rows' times

	idProp  schema.PropID // the ID of the type, or 0
	idTexts spool.Extent  // see holdIDTexts; may be empty

	firstRow int64 // the number of the first row of the batch, which tells the file
	outside  bool  // the rows lie outside the extent of the stored events, so the shards need not be asked
	earlier  bool  // see ofEarlierPart
}

// add spools a block's rows and line numbers.
func (h *held) add(block heldBlock, part change.Part, lines []int64, memory *reserve.Budget) (err error) {
	const blockBytes = 128
	if err := memory.Take(blockBytes + 8*(len(block.columns)+len(block.folders)+len(block.absent))); err != nil {
		return err
	}
	block.rows = change.PartRowCount(part)
	h.encoded = encode(h.encoded[:0], part)
	block.change, err = h.spool.Append(h.encoded)
	if err != nil {
		return err
	}
	h.encoded = h.encoded[:0]
	previous := int64(0)
	for _, line := range lines {
		h.encoded = binary.AppendVarint(h.encoded, line-previous)
		previous = line
	}
	block.lines, err = h.spool.Append(h.encoded)
	if err != nil {
		return err
	}
	h.blocks = append(h.blocks, block)
	return nil
}

// part reads a block back. It is valid until the next call of a method.
func (h *held) part(block int) (_ change.Part, err error) {
	h.encoded, err = h.spool.Read(h.encoded[:0], h.blocks[block].change)
	if err != nil {
		return nil, err
	}
	return decodePart(&h.decoded, h.encoded)
}

// decodePart returns the part of a block's bytes. It is valid until the memory is used again.
func decodePart(memory *change.Memory, encoded []byte) (change.Part, error) {
	memory.Reset()
	ch, err := change.DecodeIn(memory, encoded)
	if err != nil {
		return nil, err
	}
	return ch.Parts[0], nil
}

// track is part for a block of events.
func (h *held) track(block int) (*change.Track, error) {
	part, err := h.part(block)
	if err != nil {
		return nil, err
	}
	return part.(*change.Track), nil
}

// linesOf returns the line numbers of a block's rows.
func (h *held) linesOf(block int) (lines []int64, _ error) {
	steps, err := h.spool.Read(nil, h.blocks[block].lines)
	for line := int64(0); len(steps) > 0; {
		step, size := binary.Varint(steps)
		line += step
		lines = append(lines, line)
		steps = steps[size:]
	}
	return lines, err
}

// comparedRows returns some rows as a shard sees them: with only the compared columns, by their indexes.
func comparedRows(track *change.Track, columns []int) *change.Track {
	compared := *track
	compared.Props = Block{Columns: columns}.Compared(track.Props)
	return &compared
}

// cellsOf returns the cells of compared rows, in the memory of dst.
func cellsOf(dst []uint64, spec *match.Spec, compared *change.Track, zone *calendar.Zone) []uint64 {
	size := spec.Width() * compared.Rows()
	dst = slices.Grow(dst[:0], size)[:size]
	clear(dst)
	spec.FillCells(dst, compared, zone)
	return dst
}

// emptyCells returns the compared columns in which a row has no value. columns is as in a Block.
func emptyCells(track *change.Track, columns []int, row int) (empty match.ColumnSet) {
	for i, c := range columns {
		if c != NotCompared && !track.Props[i].Op(row).Sets() {
			empty |= match.SetOf(c)
		}
	}
	return empty
}
