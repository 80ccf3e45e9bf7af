package diff

import (
	"slices"

	"github.com/musterdb/muster/engine/reserve"
)

// verdict is what becomes of a held row, or of a stored event in a range that is replaced.
type verdict uint8

const (
	unpaired      verdict = iota // a row is stored; a stored event is removed
	alreadyIn                    // it has an equal counterpart
	differs                      // its counterpart has other values, and stays
	replaces                     // its counterpart has other values, and gives way
	hasMoved                     // it is rejected, because another contact has its event
	ofEarlierPart                // it is no row of this COPY; see Parts
	verdicts

	// repeatsID is added to the verdict of a row that gives way to another row with its id or its key.
	repeatsID verdict = 1 << 7
)

// verdictTable has a verdict for each row of some held blocks.
type verdictTable [][]verdict

func newVerdictTable(h *held, memory *reserve.Budget) (verdictTable, error) {
	table := make(verdictTable, len(h.blocks))
	for i := range h.blocks {
		block := &h.blocks[i]
		if err := memory.Take(block.rows); err != nil {
			return nil, err
		}
		initial := unpaired
		if block.earlier {
			initial = ofEarlierPart
		}
		table[i] = slices.Repeat([]verdict{initial}, block.rows)
	}
	return table, nil
}

func (t verdictTable) of(at rowPosition) verdict { return t[at.block()][at.row()] &^ repeatsID }

// set keeps repeatsID.
func (t verdictTable) set(at rowPosition, v verdict) {
	slot := &t[at.block()][at.row()]
	*slot = *slot&repeatsID | v
}

func (t verdictTable) markRepeats(rows []entry) {
	for _, row := range rows {
		t[row.position.block()][row.position.row()] |= repeatsID
	}
}

// rowsWith returns the rows of a block that have one of some verdicts.
func (t verdictTable) rowsWith(block int, wanted ...verdict) (rows []uint32) {
	for row, v := range t[block] {
		if slices.Contains(wanted, v) {
			rows = append(rows, uint32(row))
		}
	}
	return rows
}

// count returns how many rows have each verdict. Rows that would be stored, but for repeatsID, are counted apart.
func (t verdictTable) count() (counts [verdicts]int64, repeats int64) {
	for _, block := range t {
		for _, v := range block {
			if v == unpaired|repeatsID {
				repeats++
			} else {
				counts[v&^repeatsID]++
			}
		}
	}
	return counts, repeats
}
