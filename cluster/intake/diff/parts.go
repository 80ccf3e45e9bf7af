package diff

import (
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Parts treats several COPYs, such as those of a transaction, as one load. Each is compared with the events stored before the
// first, minus those that earlier parts matched. It serves one COPY at a time, and must be closed.
//
// Each COPY commits immediately, so the shards cannot tell earlier parts from older events. Their rows are therefore kept and
// compared again, and claim their events first.
type Parts struct {
	memory *reserve.Budget
	rows   held
	names  [][]string // of the properties of each held block
	byType map[typeOfBase]*earlierParts
}

type typeOfBase struct {
	base  schema.BaseID
	event schema.EventID
}

// earlierParts is what the COPYs into one event type have left. Its methods take nil for a COPY that stands alone.
type earlierParts struct {
	*Parts
	extent match.Span // of the stored events before the first
	span   match.Span // of their rows
	// byContact has the rows that lie in the extent. No others can meet a row that is compared.
	byContact map[uint64][]earlierRow
}

type earlierRow struct {
	time     int64
	position rowPosition
}

// NewParts begins a load whose memory counts against an account.
func NewParts(account reserve.Account) *Parts {
	return &Parts{memory: newBudget(account), byType: map[typeOfBase]*earlierParts{}}
}

// Close gives back memory and temporary files. p may be nil.
func (p *Parts) Close() {
	if p != nil {
		p.rows.spool.Close()
		p.memory.Lease.Release()
	}
}

// into returns the state for an event type, creating it with extent on first use.
func (p *Parts) into(of typeOfBase, extent match.Span) *earlierParts {
	if p == nil {
		return nil
	}
	if p.byType[of] == nil {
		p.byType[of] = &earlierParts{Parts: p, extent: extent, byContact: map[uint64][]earlierRow{}}
	}
	return p.byType[of]
}

func (p *earlierParts) isLater() bool { return p != nil && !p.span.Empty() }

func (p *earlierParts) overlaps(span match.Span) bool { return p != nil && p.span.Overlaps(span) }

// remember keeps rows that now have an equal stored event. columns is as in a Block.
func (e *events) remember(track *change.Track, columns []int) error {
	if e.DryRun {
		return nil
	}
	p := e.part
	p.span = p.span.Union(spanOf(track.Times))
	reach := p.extent.Widened(2 * match.Minute)
	inReach, _ := change.Filter(track, func(row int) bool { return reach.Has(track.Times[row]) }).(*change.Track)
	if inReach == nil || inReach.Rows() == 0 {
		return nil
	}
	const rowBytes = 64
	if err := p.memory.Take(inReach.Rows()*rowBytes + 16*len(columns)); err != nil {
		return err
	}
	number := len(p.rows.blocks)
	if err := p.rows.add(heldBlock{}, inReach, nil, p.memory); err != nil {
		return err
	}
	names := make([]string, len(columns))
	for i, c := range columns {
		if c != NotCompared {
			names[i] = e.columns[c].Name
		}
	}
	p.names = append(p.names, names)
	for row, ms := range inReach.Times {
		contact := xxh3.Hash(inReach.Contact(row))
		p.byContact[contact] = append(p.byContact[contact], earlierRow{ms, positionOf(number, row)})
	}
	return nil
}

// rememberBlock is remember for a held block whose verdicts are final.
func (p *pass) rememberBlock(block int) error {
	if p.part == nil {
		return nil
	}
	rows := p.verdicts.rowsWith(block, unpaired, alreadyIn, replaces)
	if len(rows) == 0 {
		return nil
	}
	track, err := p.held.track(block)
	if err != nil {
		return err
	}
	return p.remember(change.Pick(track, rows).(*change.Track), p.held.blocks[block].columns)
}

// holdEarlierRows adds the rows of earlier parts that may share a group with a held row.
func (e *events) holdEarlierRows() error {
	if !e.part.isLater() || e.isIdentified() {
		return nil
	}
	rowsOf, err := e.earlierRowsByBlock()
	if err != nil {
		return err
	}
	for _, number := range slices.Sorted(maps.Keys(rowsOf)) {
		track, err := e.part.rows.track(number)
		if err != nil {
			return err
		}
		block := heldBlock{earlier: true}
		for _, name := range e.part.names[number] {
			// IndexFunc gives NotCompared for a property that this part lacks.
			block.columns = append(block.columns, slices.IndexFunc(e.columns, func(c Column) bool { return c.Name == name }))
		}
		if err := e.held.add(block, change.Pick(track, rowsOf[number]), nil, e.memory); err != nil {
			return err
		}
	}
	return nil
}

func (e *events) earlierRowsByBlock() (map[int][]uint32, error) {
	spans := map[uint64]match.Span{} // of the held rows of each contact that earlier parts have
	for number, block := range e.held.blocks {
		if block.outside {
			continue
		}
		track, err := e.held.track(number)
		if err != nil {
			return nil, err
		}
		for row, ms := range track.Times {
			if contact := xxh3.Hash(track.Contact(row)); e.part.byContact[contact] != nil {
				spans[contact] = spans[contact].Union(match.Span{From: ms - match.Minute, To: ms + match.Minute})
			}
		}
	}
	rowsOf := map[int][]uint32{}
	for contact, span := range spans {
		for _, row := range e.part.byContact[contact] {
			if span.Has(row.time) {
				rowsOf[row.position.block()] = append(rowsOf[row.position.block()], uint32(row.position.row()))
			}
		}
	}
	for _, rows := range rowsOf {
		slices.Sort(rows)
	}
	return rowsOf, nil
}
