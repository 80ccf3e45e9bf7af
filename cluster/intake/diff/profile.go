package diff

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// profile holds statistics on the selectivity of a file's columns. An order number singles out a row, and a
// country does not. It uses only values, never column names.
type profile struct {
	// These cover all rows.
	filled      match.ColumnSet // some row has a value
	varying     match.ColumnSet // the rows do not all have the same
	firstValues []schema.Value  // by column

	// These come from the sample.
	sample []sampledRow    // all different
	unique match.ColumnSet // texts, whole numbers and ids that are different in each row

	identifying map[match.ColumnSet]bool // memoises identifies
}

type sampledRow struct {
	contact uint64 // a hash of its id
	instant uint64 // a hash of its time
	cells   []uint64
}

// The sample is a bottom-k sample by the hash of the row's time. The lines of an order are thus sampled together, wherever they
// are in the file.
const (
	sampleRows  = 1 << 14
	sampleCells = 1 << 19
)

// profile returns the file's profile, scanning all held rows on the first call.
func (e *events) profile(ctx context.Context) (*profile, error) {
	if e.profiled != nil {
		return e.profiled, nil
	}
	spec := e.question().Spec()
	b := profiler{spec: &spec, zone: e.Options.zone, bound: math.MaxUint64}
	b.room = min(sampleRows, sampleCells/max(1, spec.Width()))
	b.firstValues = make([]schema.Value, len(e.columns))
	rowsInMemory := int(min(e.heldRows, tabular.BatchRows) + min(e.heldRows, 2*int64(b.room)))
	if err := e.memory.Take(rowsInMemory * (entryMemory + 8*spec.Width())); err != nil {
		return nil, err
	}
	for number, block := range e.held.blocks {
		if block.earlier {
			continue
		}
		track, err := e.held.track(number)
		if err != nil {
			return nil, err
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		b.add(comparedRows(track, block.columns))
	}
	e.profiled = b.finish()
	return e.profiled, nil
}

// profiler builds a profile.
type profiler struct {
	profile
	spec *match.Spec
	zone *calendar.Zone

	cells      []uint64 // of one block
	firstCells []uint64
	room       int    // the target sample size
	bound      uint64 // only time hashes below this are sampled
}

func (b *profiler) add(track *change.Track) {
	width := b.spec.Width()
	b.cells = cellsOf(b.cells, b.spec, track, b.zone)
	if b.firstCells == nil {
		b.firstCells = slices.Clone(b.cells[:width])
		for i := range track.Props {
			if column := &track.Props[i]; column.Op(0).Sets() {
				b.firstValues[column.ID] = column.Value(0).Clone()
			}
		}
	}
	for row, ms := range track.Times {
		cells := b.cells[row*width:][:width]
		for c, cell := range cells {
			if cell != 0 {
				b.filled |= match.SetOf(c)
			}
			if cell != b.firstCells[c] {
				b.varying |= match.SetOf(c)
			}
		}
		if instant := match.Fold(0, uint64(ms)); instant < b.bound {
			b.sample = append(b.sample, sampledRow{xxh3.Hash(track.Contact(row)), instant, slices.Clone(cells)})
		}
		// Trimming only at twice the target size amortises the sort.
		if len(b.sample) == 2*b.room {
			slices.SortStableFunc(b.sample, func(x, y sampledRow) int { return cmp.Compare(x.instant, y.instant) })
			b.bound = b.sample[b.room].instant
			b.sample = b.sample[:b.room]
		}
	}
}

func (b *profiler) finish() *profile {
	p := b.profile
	p.identifying = map[match.ColumnSet]bool{}
	seen := map[uint64]bool{}
	p.sample = slices.DeleteFunc(p.sample, func(row sampledRow) bool {
		digest := row.digest(match.Fold(row.contact, row.instant), p.varying)
		isRepeated := seen[digest]
		seen[digest] = true
		return isRepeated
	})

	for c := range (p.varying &^ match.SetOf(match.LastBit)).All() {
		kind := schema.KindKey // of the event id
		if c < len(b.spec.Columns) {
			kind = b.spec.Columns[c].Type.Kind
		}
		canName := kind == schema.KindInt || kind == schema.KindText || kind == schema.KindKey
		if canName && p.distinct(func(row *sampledRow) uint64 { return row.cells[c] }) == len(p.sample) {
			p.unique |= match.SetOf(c)
		}
	}
	return &p
}

func (r *sampledRow) digest(seed uint64, columns match.ColumnSet) uint64 {
	for c, cell := range r.cells {
		if columns.Has(c) {
			seed = match.Fold(seed, cell)
		}
	}
	return seed
}

func (p *profile) distinct(hash func(*sampledRow) uint64) int {
	seen := make(map[uint64]struct{}, len(p.sample))
	for i := range p.sample {
		seen[hash(&p.sample[i])] = struct{}{}
	}
	return len(seen)
}

// identifies says whether time and columns, without the contact, are nearly a key: at least 95% distinct in the sample.
func (p *profile) identifies(columns match.ColumnSet) bool {
	if columns&p.unique != 0 {
		return true
	}
	// A wide file may have as many patterns as rows. Past this limit new column sets count as not identifying.
	const mostSets = 1024
	if _, known := p.identifying[columns]; !known && len(p.identifying) < mostSets {
		told := p.distinct(func(row *sampledRow) uint64 { return row.digest(row.instant, columns) })
		p.identifying[columns] = p.areMostRows(told)
	}
	return p.identifying[columns]
}

func (p *profile) areMostRows(rows int) bool { return 20*rows >= 19*len(p.sample) }

// agreeing returns the informative columns outside differing: those that vary or, for a single row, all that have a value.
func (p *profile) agreeing(differing match.ColumnSet) match.ColumnSet {
	if len(p.sample) == 1 {
		return p.filled &^ differing
	}
	return p.varying &^ differing
}

// singlesOut says whether a row and an event that differ in only some columns still share values that no other row has.
func (p *profile) singlesOut(differing match.ColumnSet) bool {
	agreeing := p.agreeing(differing)
	return agreeing != 0 && p.identifies(agreeing)
}
