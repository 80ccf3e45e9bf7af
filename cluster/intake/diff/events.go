package diff

import (
	"context"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// events is a load of events. The package comment has its steps.
type events struct {
	Config
	memory *reserve.Budget

	// These are known before the first row.
	stored      match.Span // the extent of the stored events
	afterCutOff bool       // a load into the type was cut off, and may have left any few rows of this file
	hasID       bool       // the type has an ID
	idName      string     // of that ID
	keptSince   int64      // ms: KEEP removes the events before; 0 without it

	// These grow while the file is read.
	columns  []Column   // of all held rows, each with the type that it had last
	ignored  []string   // their properties that are not compared
	hasIDs   bool       // a held row has an event id
	span     match.Span // of all rows
	passed   int64      // rows that were not held
	inExtent int64      // held rows that lie in the extent
	inRange  int64      // those in the range that is replaced
	expired  int64      // rows before keptSince
	held     held
	repeats  repeatFinder

	asking
	pairing
}

func (e *events) begin(ctx context.Context, sch *schema.Schema) error {
	event, exists := sch.Event(e.Stmt.Target.Name)
	if !exists {
		return nil
	}
	e.hasID, e.idName = event.HasID, "event_id"
	if id, ok := event.PropByID(event.IDProp); ok {
		e.idName = id.Name
	}
	if event.Keep > 0 {
		e.keptSince = time.Now().Add(-event.Keep).UnixMilli()
	}
	if e.Extent != nil {
		e.stored = *e.Extent
		return nil
	}
	answer, err := e.Ask(ctx, &Question{Kind: match.AskExtent, Target: event.Name})
	if err == nil {
		e.stored, e.afterCutOff = answer.Extent, answer.CutOff || e.AfterCutOff
	}
	return err
}

func (e *events) close() {
	e.asking.close()
	e.held.spool.close()
	e.pairing.close()
	e.memory.Lease.Release()
}

// add returns the rows of a batch that need no comparison, and holds the others back.
func (e *events) add(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, plan *write.MappingPlan) (change.Part, error) {
	track, ok := mapped.Part.(*change.Track)
	if !ok {
		return nil, diag.New(diag.Conflict, diag.Span{}, "the event type was dropped while the load ran").WithHint("run the COPY again")
	}
	inExtent := e.noteTimes(track.Times)

	// An id may be stored under any time. In a dry run no shard tells which ids repeat, so they are held for that.
	byID := e.hasID && track.EventIDs != nil
	holdsAll := e.Options.Replaces() || byID && (!e.stored.Empty() || e.DryRun) || inExtent == track.Rows()
	switch {
	case holdsAll:
		return nil, e.hold(ctx, track, e.linesOf(batch, mapped), plan)
	case inExtent == 0:
		if byID {
			e.repeats.search(track, func() []int64 { return e.linesOf(batch, mapped) })
		}
		e.passed += int64(track.Rows())
		return track, nil
	}

	var inside, outside []uint32
	var linesInside []int64
	for row, line := range e.linesOf(batch, mapped) {
		if e.stored.Has(track.Times[row]) {
			inside = append(inside, uint32(row))
			linesInside = append(linesInside, line)
		} else {
			outside = append(outside, uint32(row))
		}
	}
	e.passed += int64(len(outside))
	return change.Pick(track, outside), e.hold(ctx, change.Pick(track, inside).(*change.Track), linesInside, plan)
}

// noteTimes takes the times of some rows into what is known of the file, and returns how many lie in the extent.
func (e *events) noteTimes(times []int64) (inExtent int) {
	e.span = e.span.Union(match.Span{From: slices.Min(times), To: slices.Max(times) + 1})
	for _, ms := range times {
		if e.stored.Has(ms) {
			inExtent++
		}
		if e.Options.replaceRange.Has(ms) {
			e.inRange++
		}
		if ms < e.keptSince {
			e.expired++
		}
	}
	e.inExtent += int64(inExtent)
	return inExtent
}

// linesOf returns the line of each row that fits, or its number in a format without lines.
func (e *events) linesOf(batch *tabular.Batch, mapped *ingest.Result) []int64 {
	lines := make([]int64, 0, mapped.Rows)
	all := batch.Line
	if e.Stmt.File == nil { // the rows of a protocol are read from a text that their sender has never seen
		all = batch.Row
	}
	rejected := mapped.Rejected // in the order of rows
	for i, row := range batch.Row {
		for len(rejected) > 0 && rejected[0].Row < row {
			rejected = rejected[1:]
		}
		if len(rejected) == 0 || rejected[0].Row != row {
			lines = append(lines, all[i])
		}
	}
	return lines
}

func (e *events) hold(ctx context.Context, track *change.Track, lines []int64, plan *write.MappingPlan) error {
	e.hasIDs = e.hasIDs || slices.ContainsFunc(track.EventIDs, func(id uint64) bool { return id != 0 })
	names := namesOf(plan)
	columns := make([]int, len(track.Props))
	for i, prop := range track.Props {
		columns[i] = e.column(names[prop.ID], prop.Type)
	}
	if err := e.held.add(track, lines, columns, e.memory); err != nil {
		return err
	}
	return e.askAhead(ctx)
}

// column returns the index of a property among the compared ones, or NotCompared.
func (e *events) column(name string, typ schema.Type) int {
	from := originOf(e.Stmt, name)
	if from == fromLoad {
		if !slices.Contains(e.ignored, name) {
			e.ignored = append(e.ignored, name)
		}
		return NotCompared
	}
	i := slices.IndexFunc(e.columns, func(c Column) bool { return c.Name == name })
	if i < 0 {
		i = len(e.columns)
		e.columns = append(e.columns, Column{Name: name, Scope: from == fromConstant})
	}
	e.columns[i].Type = typ
	return i
}

func (e *events) finish(ctx context.Context, write Write) (Tally, error) {
	tally := Tally{events: true, dryRun: e.DryRun}
	if e.inRange == 0 && !e.Options.replaceRange.Empty() && !e.Options.allowEmpty {
		return tally, diag.New(diag.Invalid, diag.Span{}, "no row of the file that fits lies in the range, so all events of the range would be removed; nothing was changed").
			WithHint("if that is meant, add the option allow_empty")
	}
	if err := e.pairAll(ctx); err != nil {
		return tally, err
	}
	if err := e.decide(ctx, &tally); err != nil {
		return tally, err
	}
	if err := e.writeRows(ctx, write); err != nil {
		return tally, err
	}
	return tally, e.writeRemovals(ctx, write)
}

// writeRows hands out the held rows that are new or replace an event, block by block.
func (e *events) writeRows(ctx context.Context, write Write) error {
	var victims []entry
	for block := range e.held.blocks {
		added := e.held.rowsWith(block, unpaired)
		if e.victims != nil {
			var err error
			if victims, err = e.victims.read(victims[:0], block); err != nil {
				return err
			}
		}
		if len(added)+len(victims) == 0 {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		part, err := e.held.part(block)
		if err != nil {
			return err
		}
		ch := &change.Change{Parts: replacement(part.(*change.Track), victims)}
		if len(added) > 0 {
			ch.Parts = append(ch.Parts, change.Pick(part, added))
		}
		if err := write(ch, len(added)+len(victims)); err != nil {
			return err
		}
	}
	return nil
}

// repeatFinder looks for the first row whose id an earlier row of its block has, among rows that pass without a comparison. The
// shards count all such rows, also across blocks, but know no lines.
type repeatFinder struct {
	line  int64    // 0 until one is found
	slots []uint16 // a hash table of row + 1
}

func (f *repeatFinder) search(track *change.Track, lines func() []int64) {
	if f.line > 0 {
		return
	}
	const slots = 4 * tabular.BatchRows
	if f.slots == nil {
		f.slots = make([]uint16, slots)
	}
	clear(f.slots)
	for row, id := range track.EventIDs {
		if id == 0 {
			continue
		}
		at := (id ^ xxh3.Hash(track.Contact(row))) % slots
		for ; f.slots[at] != 0; at = (at + 1) % slots {
			earlier := int(f.slots[at] - 1)
			if track.EventIDs[earlier] == id && string(track.Contact(earlier)) == string(track.Contact(row)) {
				f.line = lines()[row]
				return
			}
		}
		f.slots[at] = uint16(row + 1)
	}
}
