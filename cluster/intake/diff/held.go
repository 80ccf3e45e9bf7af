package diff

import (
	"encoding/binary"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/change"
)

// verdict is what becomes of a held row, or of a stored event in a range that is replaced.
type verdict uint8

const (
	unpaired  verdict = iota // a row is stored; a stored event is removed
	alreadyIn                // it has an equal counterpart
	differs                  // its counterpart has other values, and stays
	replaces                 // its counterpart has other values, and gives way
	// These two are alreadyIn and differs for a counterpart whose time is the same only without seconds or milliseconds.
	roughlyIn
	roughlyDiffers
	verdicts

	// repeatsID is added to the verdict of a row whose id an earlier row has. A shard would drop it.
	repeatsID verdict = 1 << 7
)

// held is parts of changes that wait in a spool, with a verdict for each row. The verdicts are all that it keeps in memory.
type held struct {
	spool  spool
	blocks []heldBlock
	rows   int64

	encoded []byte
	decoded change.Memory
}

type heldBlock struct {
	change   extent
	lines    extent // the steps from one row's line in the file to the next, as varints
	columns  []int  // see Block
	verdicts []verdict
}

func (h *held) add(part change.Part, lines []int64, columns []int, memory *reserve.Budget) (err error) {
	rows := change.PartRowCount(part)
	if err := memory.Take(rows + 8*len(columns)); err != nil {
		return err
	}
	block := heldBlock{columns: columns, verdicts: make([]verdict, rows)}
	h.encoded = encode(h.encoded[:0], part)
	if block.change, err = h.spool.append(h.encoded); err != nil {
		return err
	}
	h.encoded = h.encoded[:0]
	previous := int64(0)
	for _, line := range lines {
		h.encoded = binary.AppendVarint(h.encoded, line-previous)
		previous = line
	}
	if block.lines, err = h.spool.append(h.encoded); err != nil {
		return err
	}
	h.blocks = append(h.blocks, block)
	h.rows += int64(rows)
	return nil
}

// part reads a block back. It is valid until the next call of a method.
func (h *held) part(block int) (_ change.Part, err error) {
	if h.encoded, err = h.spool.read(h.encoded[:0], h.blocks[block].change); err != nil {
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

// line returns where a row stands in the file.
func (h *held) line(at place) (line int64, _ error) {
	steps, err := h.spool.read(nil, h.blocks[at.block()].lines)
	for i := 0; i <= at.row() && err == nil; i++ {
		step, size := binary.Varint(steps)
		line += step
		steps = steps[size:]
	}
	return line, err
}

func (h *held) verdict(at place) *verdict { return &h.blocks[at.block()].verdicts[at.row()] }

// first returns the places of the first rows whose verdict is wanted, at most so many.
func (h *held) first(most int, wanted func(verdict) bool) (places []place) {
	for block := range h.blocks {
		for row, v := range h.blocks[block].verdicts {
			if len(places) == most {
				return places
			}
			if wanted(v) {
				places = append(places, placeOf(block, row))
			}
		}
	}
	return places
}

// rowsWith returns the rows of a block that have a verdict.
func (h *held) rowsWith(block int, wanted verdict) (rows []uint32) {
	for row, v := range h.blocks[block].verdicts {
		if v == wanted {
			rows = append(rows, uint32(row))
		}
	}
	return rows
}

// count returns how many rows have each verdict. Rows that would be stored, but for repeatsID, are counted apart.
func (h *held) count() (counts [verdicts]int64, repeats int64) {
	for block := range h.blocks {
		for _, v := range h.blocks[block].verdicts {
			if v == unpaired|repeatsID {
				repeats++
			} else {
				counts[v&^repeatsID]++
			}
		}
	}
	return counts, repeats
}

// unpair takes two verdicts back.
func (h *held) unpair(one, other verdict) {
	for block := range h.blocks {
		all := h.blocks[block].verdicts
		for row, v := range all {
			if v&^repeatsID == one || v&^repeatsID == other {
				all[row] = v & repeatsID
			}
		}
	}
}
