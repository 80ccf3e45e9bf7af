package diff

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// events is a load of events. The package comment has its steps.
type events struct {
	Config
	memory *reserve.Budget
	schema *schema.Schema // as the load began

	// These are known before the first row.
	stored          match.Span          // the extent of the stored events
	afterCutOff     bool                // an interrupted load may have stored any subset of this file
	hasID           bool                // the type declares an ID
	checksIDs       bool                // it declares none, and the load no key, but an event_id names one event of a contact
	storedNow       match.Span          // the extent with the events of earlier parts
	idName          string              // of that ID
	keptSince       int64               // ms: KEEP removes the events before; 0 without it
	declared        schema.CopyDefaults // by the type
	sources         []string            // those that the type declares, and the folders that are no batch labels
	undeclared      []string            // the constants and folders that count as sources only for lack of a declaration
	storedProps     []schema.Property
	hasDistinctIDs  bool          // see Load.AssumeDistinctIDs
	part            *earlierParts // nil unless the COPY is one of several
	comparesDigests bool          // see Answer
	knowsHolders    bool          // see Answer

	// These grow while the file is read.
	columns     []Column   // of all held rows, each with the type that it had last
	ignored     []string   // their properties that are not compared
	folders     []Column   // the partition columns among those
	hasIDs      bool       // a held row has an event id
	span        match.Span // of all rows
	hasUTCTimes bool       // some are written in UTC; only known if Options.inUTC is set
	passed      int64      // rows that were not held
	heldRows    int64
	inExtent    int64                    // held rows that may share a minute with a stored event
	nearExtent  int64                    // held rows within probeReach of one
	inRange     int64                    // rows in the range that is replaced
	expired     int64                    // rows before keptSince
	rejected    rejectedRows             // only if a range is replaced
	propIDs     map[string]schema.PropID // as the last rows had them
	held        held
	digests     *heldDigests // nil unless the first pass is still to compare them
	overlap     fileOverlap

	passes     []*pass         // the first begins while the file is read
	profiled   *profile        // nil until it is needed
	labels     match.ColumnSet // the compared columns that are batch labels
	byFolder   folderPairs
	rowSources []scope // see collectSources
	listing
	tally Tally
}

func (e *events) begin(ctx context.Context, sch *schema.Schema) error {
	e.tally = Tally{events: true, dryRun: e.DryRun}
	e.rowSources = []scope{{}}
	e.propIDs = map[string]schema.PropID{}
	e.newPass()
	e.schema = sch
	event, exists := sch.Event(e.Stmt.Target.Name)
	if !exists {
		event = &schema.EventType{}
	}
	e.hasID = event.HasID
	e.idName = "event_id"
	if id, ok := event.PropByID(event.IDProp); ok {
		e.idName = id.Name
	}
	e.applyDeclarations(event)
	if event.Keep > 0 {
		e.keptSince = time.Now().Add(-event.Keep).UnixMilli()
	}
	if e.Extent != nil {
		e.stored = *e.Extent
		return nil
	}
	answer, err := e.Ask(ctx, &Question{Kind: match.AskExtent, Target: e.Stmt.Target.Name, AsksOfIDs: !e.hasID && !e.Options.HasKey()})
	if err != nil {
		return err
	}
	e.checksIDs = answer.ChecksIDs
	e.comparesDigests = answer.ComparesDigests
	e.knowsHolders = answer.KnowsHolders
	if !exists {
		return nil
	}
	e.stored = answer.Extent
	e.storedNow = answer.Extent
	e.afterCutOff = answer.CutOff && !e.InsideRun || e.AfterCutOff
	e.part = e.Parts.into(typeOfBase{sch.Base, event.ID}, e.stored)
	// An id or a key means the same event in whichever part, and a range is listed as it is now.
	if e.part != nil && !e.hasID && len(e.Options.key) == 0 && e.Options.replaceRange.Empty() {
		e.stored = e.part.extent
	}
	return nil
}

func (e *events) close() {
	for _, p := range e.passes {
		p.close()
	}
	e.held.spool.Close()
	e.listed.spool.Close()
	e.memory.Lease.Release()
}

// add returns the rows of a batch if they need no comparison, and otherwise holds them back.
func (e *events) add(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, plan *write.MappingPlan) (change.Part, error) {
	track, ok := mapped.Part.(*change.Track)
	if !ok {
		return nil, diag.New(diag.Conflict, diag.Span{}, "the event type was dropped while the load ran").WithHint("run the COPY again")
	}
	e.noteTimes(track.Times)
	if !e.hasUTCTimes && !e.Options.inUTC.Empty() {
		kept := mapped.Kept(batch)
		e.hasUTCTimes = len(kept) > 0 && isWrittenInUTC(plan.Time, batch, kept[0])
	}
	block := heldBlock{firstRow: batch.First, columns: e.columnsOf(track, plan)}
	block.folders = e.foldersOf(track, plan)

	// Even the last row may contradict an earlier one with its id or key, so none of them may be written yet.
	byID := (e.hasID || e.checksIDs) && track.EventIDs != nil
	if byID && e.checksIDs {
		track.IDCheck = plan.IDCheck // for a write that comes between the comparison and the rows
		if e.heldRows == 0 {
			e.stored = e.storedNow
		}
	}
	byKey := len(e.Options.key) > 0
	if e.FileOf != nil && !byID && !byKey {
		e.sampleFile(track, &block)
	}
	mustHold := !e.stored.Empty() || e.Options.Replaces() || byKey || byID || e.FileOf != nil // and the last file may overlap the first
	if e.Options.AllNew() || !mustHold || byID && e.hasDistinctIDs {
		e.passed += int64(track.Rows())
		if e.part != nil {
			return track, e.remember(track, block.columns)
		}
		return track, nil
	}

	if err := e.keepOwners(ctx, batch, mapped, block.columns, byID); err != nil {
		return nil, err
	}
	block.absent = absentColumns(batch, track, plan, block.columns)
	lines := e.linesOf(batch, mapped)
	if byKey {
		if err := e.checkKeys(track, &block, lines); err != nil {
			return nil, err
		}
	}
	if err := e.holdIDTexts(&block, batch, mapped, plan); err != nil {
		return nil, err
	}
	if err := e.hold(block, track, lines, byID || byKey); err != nil {
		return nil, err
	}
	return nil, e.passes[0].prefetch(ctx)
}

func spanOf(times []int64) match.Span {
	first, last := kernel.Bounds(times)
	return match.Span{From: first, To: last + 1}
}

// noteTimes updates the file's time statistics.
func (e *events) noteTimes(times []int64) {
	span := spanOf(times)
	e.span = e.span.Union(span)
	if e.Options.replaceRange.Empty() && span.From >= e.keptSince {
		return
	}
	for _, ms := range times {
		if e.Options.replaceRange.Has(ms) {
			e.inRange++
		}
		if ms < e.keptSince {
			e.expired++
		}
	}
}

// linesOf returns the line of each row that fits, or its number in a format without lines. They may be the batch's own.
func (e *events) linesOf(batch *tabular.Batch, mapped *ingest.Result) []int64 {
	all := batch.Line
	if e.Stmt.File == nil { // the rows of a protocol are read from a text that their sender has never seen
		all = batch.Row
	}
	if mapped.Rows == batch.Rows {
		return all
	}
	lines := make([]int64, 0, mapped.Rows)
	for _, i := range mapped.Kept(batch) {
		lines = append(lines, all[i])
	}
	return lines
}

// lineOf names a line of the file that has some row.
func (e *events) lineOf(row, line int64) string {
	if e.FileOf == nil {
		return fmt.Sprintf("line %d", line)
	}
	return fmt.Sprintf("line %d of %s", line, e.FileOf(row))
}

// where names the line of a held row.
func (e *events) where(at rowPosition) (string, error) {
	lines, err := e.held.linesOf(at.block())
	if err != nil {
		return "", err
	}
	return e.lineOf(e.held.blocks[at.block()].firstRow, lines[at.row()]), nil
}

// hold buffers rows, separating those that may have candidates from those outside the extent. With anyTime all may have
// candidates, because an id or key matches at any time.
func (e *events) hold(block heldBlock, track *change.Track, lines []int64, anyTime bool) error {
	e.hasIDs = e.hasIDs || slices.ContainsFunc(track.EventIDs, func(id uint64) bool { return id != 0 })
	if e.heldRows == 0 {
		e.beginDigests()
	}
	e.heldRows += int64(track.Rows())
	// A time that is rounded up may lie in the minute after its counterpart's.
	extent := e.stored.Widened(match.Minute / 2)
	near := e.stored.Widened(probeReach)
	if span := spanOf(track.Times); extent.Has(span.From) && extent.Has(span.To-1) {
		e.nearExtent += int64(track.Rows())
		e.inExtent += int64(track.Rows())
		return e.holdBlock(block, track, lines)
	}
	var inside, outside []uint32
	for row, ms := range track.Times {
		if near.Has(ms) {
			e.nearExtent++
		}
		if anyTime || extent.Has(ms) {
			inside = append(inside, uint32(row))
		} else {
			outside = append(outside, uint32(row))
		}
	}
	e.inExtent += int64(len(inside))
	if err := e.holdRows(block, track, lines, inside); err != nil {
		return err
	}
	block.outside = true
	return e.holdRows(block, track, lines, outside)
}

func (e *events) holdRows(block heldBlock, track *change.Track, lines []int64, rows []uint32) error {
	if len(rows) == 0 {
		return nil
	}
	if len(rows) < track.Rows() {
		track = change.Pick(track, rows).(*change.Track)
		all := lines
		lines = make([]int64, len(rows))
		for i, row := range rows {
			lines[i] = all[row]
		}
	}
	return e.holdBlock(block, track, lines)
}

func (e *events) holdBlock(block heldBlock, track *change.Track, lines []int64) error {
	if !block.outside {
		e.digest(track, block.columns)
	}
	block.span = spanOf(track.Times)
	return e.held.add(block, track, lines, e.memory)
}

// columnsOf returns Block.Columns for some rows.
func (e *events) columnsOf(track *change.Track, plan *write.MappingPlan) []int {
	names := namesOf(plan)
	columns := make([]int, len(track.Props))
	for i, prop := range track.Props {
		columns[i] = e.column(names[prop.ID], prop.Type)
		e.propIDs[names[prop.ID]] = schema.PropID(prop.ID)
	}
	return columns
}

// column returns the index of a property among the compared ones, or NotCompared.
func (e *events) column(name string, typ schema.Type) int {
	from := e.originOfColumn(name)
	if from == fromLoad {
		if !slices.Contains(e.ignored, name) {
			e.ignored = append(e.ignored, name)
		}
		return NotCompared
	}
	i := slices.IndexFunc(e.columns, func(c Column) bool { return c.Name == name })
	if i < 0 {
		i = len(e.columns)
		e.columns = append(e.columns, Column{Name: name, Scope: from == fromConstant, Key: slices.Contains(e.Options.key, name)})
	}
	if e.isDeclaredLabel(name) && i < match.LastBit { // other columns share the last bit
		e.labels |= match.SetOf(i)
	}
	e.columns[i].Type = typ
	e.columns[i].IsID = e.hasID && name == e.idName
	return i
}

func (e *events) finish(ctx context.Context, write Write, leftOut LeftOut) error {
	o := &e.Options
	if e.inRange == 0 && !o.replaceRange.Empty() && !o.allowEmpty {
		return diag.New(diag.Invalid, diag.Span{}, "no row of the file that fits lies in the range, so all events of the range would be removed; nothing was changed").
			WithHint("if that is meant, add the option allow_empty")
	}
	if o.replaceByID && !e.hasID && !e.findsByID() && e.heldRows > 0 {
		return unclear{noIDToReplaceBy(diag.Span{}, e.Stmt)}
	}
	if err := e.respell(ctx); err != nil {
		return err
	}
	if err := e.collectSources(); err != nil {
		return err
	}
	edges, err := e.spareEdges(ctx)
	if err != nil {
		return err
	}
	p, err := e.compare(ctx)
	if err != nil {
		return err
	}
	if err := e.checkOverlappingFiles(ctx); err != nil {
		return err
	}
	if !o.replaceRange.Empty() {
		if err := e.checkZoneEdges(ctx, edges); err != nil {
			return err
		}
		if err := p.pairRange(ctx); err != nil {
			return err
		}
		if err := p.checkRemovals(ctx); err != nil {
			return err
		}
	}
	if err := p.checkCleared(ctx); err != nil {
		return err
	}
	if err := p.checkLeftOutFolders(ctx); err != nil {
		return err
	}
	if err := p.checkSharedIDs(ctx); err != nil {
		return err
	}
	if err := p.checkChangedHolders(ctx); err != nil {
		return err
	}
	if err := p.checkMerges(ctx); err != nil {
		return err
	}
	// Every check that can refuse the load is above, so a refusal leaves the held rows unwritten.
	isAllNew := e.heldRows > 0 && e.tally.New == e.heldRows && !o.Replaces()
	if isAllNew && e.CanRestart && e.Stmt.By != nil {
		return ErrAllNew
	}
	if err := p.writeRows(ctx, write, leftOut); err != nil {
		return err
	}
	if err := e.writeRemovals(ctx, write); err != nil {
		return err
	}
	return p.writeOvertaken(ctx, write)
}

// compare returns the pass that has the final verdict of each held row.
func (e *events) compare(ctx context.Context) (*pass, error) {
	if err := e.holdEarlierRows(); err != nil {
		return nil, err
	}
	if err := e.pairByFolder(ctx); err != nil {
		return nil, err
	}
	if err := e.passes[0].run(ctx); err != nil {
		return nil, err
	}
	return e.passes[0].finalPass(ctx)
}
