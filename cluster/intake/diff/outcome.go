package diff

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
)

// This file turns a pass and its ruling into counts, notes and changes.

// ruling says which pairs by contact and time are one event. The zero ruling takes all rows for new events.
type ruling struct {
	equal       bool // those with the same instant and values
	rounded     bool // those with a rounded time count as if it were the same
	corrections map[pattern]bool
}

// settle makes the verdicts final: it unpairs what the ruling rejects, and fills the tally.
func (p *pass) settle(r ruling) (err error) {
	var otherEvents, leftOut occurrences
	if !r.equal {
		p.verdicts.unpairEqual()
		otherEvents = p.equal
	}
	var pairs []entry
	var roundedPairs int64
	var distinguishing differences
	p.overwritten = make([]differences, len(p.held.blocks))
	for block := range p.held.blocks {
		pairs, err = p.unequal.read(pairs[:0], block)
		if err != nil {
			return err
		}
		for i := range pairs {
			pair := &pairs[i]
			if !r.accepts(pair) {
				p.verdicts.set(pair.position, unpaired)
				otherEvents.add(1, pair)
				distinguishing.add(pair)
				continue
			}
			if pair.flags.has(rounded) {
				roundedPairs++
			}
			if p.verdicts.of(pair.position) == differs {
				leftOut.add(1, pair)
			}
			if p.verdicts.of(pair.position) == replaces {
				p.overwritten[block].add(pair)
			}
			if err := p.claim(pair); err != nil {
				return err
			}
		}
	}

	t := &p.tally
	counts, repeats := p.verdicts.count()
	t.New = p.passed + counts[unpaired]
	t.AlreadyIn = counts[alreadyIn]
	t.Differing = counts[differs]
	t.Replaced = counts[replaces]
	t.RepeatedIDs = repeats
	t.Distinguishing = distinguishing.namesAmong(p.columns)
	t.Counted = p.DryRun || p.Options.Replaces() || t.AlreadyIn+t.Differing+t.RepeatedIDs > 0
	if roundedPairs > 0 {
		t.note(counted(roundedPairs, "row was paired", "rows were paired") + " with stored events whose times differ only by seconds that one of the two has lost")
	}
	if p.outOfScope > 0 {
		t.noteOn(tabular.Outcome, counted(p.outOfScope, "row has", "rows have")+" the contact and the minute of a stored event with another value for a constant of the statement; counted as new")
	}
	if p.expired > 0 {
		t.noteOn(tabular.Outcome, counted(p.expired, "row is", "rows are")+" older than KEEP allows; no statement sees such events, and every load finds them new")
	}
	p.otherEvents = otherEvents.count
	return cmp.Or(p.noteOtherEvents(otherEvents, r), p.noteLeftOut(leftOut), p.noteTies())
}

// accepts says whether an unequal pair is one event.
func (r ruling) accepts(pair *entry) bool {
	how := patternOf(pair)
	switch {
	case pair.kind == rowByID:
		return true
	case how.flags.has(rounded) && !r.rounded:
		return false
	case how.isConflict():
		return r.corrections[how]
	}
	return r.equal
}

func (p *pass) noteOtherEvents(rows occurrences, r ruling) error {
	if rows.count == 0 || p.Options.rows == ast.RowsOverlap {
		return nil
	}
	where, err := p.where(rows.first.position)
	equal := ""
	if !r.equal {
		equal = fmt.Sprintf(", and %s also its values, as other rows of the file share theirs", phrase.Thousands(p.equal.count))
	}
	p.tally.noteOn(tabular.TopicSimilarEvents, fmt.Sprintf("%s the contact and the minute of another event%s; counted as new, first %s", counted(rows.count, "row has", "rows have"), equal, where))
	return err
}

func (p *pass) noteLeftOut(rows occurrences) error {
	if rows.count == 0 {
		return nil
	}
	first := &rows.first
	lines, err := p.held.linesOf(first.position.block())
	if err != nil {
		return err
	}
	p.tally.FirstDiffering = lines[first.position.row()]
	way := "WITH (rows = 'corrected') replaces such events, and WITH (rows = 'overlap') stores such rows as further events"
	switch {
	case p.Options.HasKey(), p.Options.rows == ast.RowsOverlap && first.kind != rowByID:
		way = "WITH (rows = 'corrected') replaces such events"
	case first.kind == rowByID:
		way = "WITH (replace_by_id) replaces such events"
	}
	where := p.lineOf(p.held.blocks[first.position.block()].firstRow, p.tally.FirstDiffering)
	topic := tabular.Outcome
	if p.Options.rows == "" {
		topic = tabular.Undeclared
	}
	p.tally.noteOn(topic, fmt.Sprintf("%s differs from its stored event in %s, and the stored event stays; %s", where, p.columnName(first), way))
	return nil
}

func (p *pass) noteTies() error {
	if p.rivalRows.count == 0 || p.tally.Differing == 0 || !p.Options.isDeclared() || p.Options.rows == ast.RowsOverlap {
		return nil
	}
	where, err := p.where(p.rivalRows.first.position)
	p.tally.noteOn(tabular.TopicSimilarEvents, counted(p.rivalRows.count, "new row has", "new rows have")+" the contact and the time of a row that was left out, first "+where+
		"; similarity broke the tie, so the wrong one may be stored; declare a key, or write rows = 'corrected'")
	return err
}

// columnName names the first column in which a pair differs.
func (e *events) columnName(pair *entry) string {
	switch {
	case pair.distance == 0 && pair.flags.has(loose):
		return "its values"
	case pair.distance == 0:
		return "time"
	case int(pair.column) < len(e.columns):
		return phrase.Name(e.columns[pair.column].Name)
	case e.Options.Replaces():
		return "a value that the file does not have"
	}
	return "event_id"
}

// writeRows emits the held rows that are new or replace an event, and reports the dropped ones, block by block.
func (p *pass) writeRows(ctx context.Context, write Write, leftOut LeftOut) (err error) {
	var pairs []entry
	for block := range p.held.blocks {
		pairs, err = p.unequal.read(pairs[:0], block)
		if err != nil {
			return err
		}
		if err := cmp.Or(ctx.Err(), p.listLeftOut(block, pairs, leftOut), p.rememberBlock(block)); err != nil {
			return err
		}
		if err := p.writeBlock(block, pairs, write); err != nil {
			return err
		}
	}
	return nil
}

// writeBlock emits a block's rows that are new or replace an event. It changes pairs, which are the block's unequal ones.
func (p *pass) writeBlock(block int, pairs []entry, write Write) error {
	added := p.verdicts.rowsWith(block, unpaired)
	victims := slices.DeleteFunc(pairs, func(pair entry) bool { return p.verdicts.of(pair.position) != replaces })
	if len(added)+len(victims) == 0 {
		return nil
	}
	ch, err := p.changeOf(block, victims, added)
	if err != nil {
		return err
	}
	return write(ch, len(added)+len(victims))
}

// listLeftOut reports a block's rows that are dropped as conflicts or as repeated ids.
func (p *pass) listLeftOut(block int, pairs []entry, leftOut LeftOut) error {
	repeats := p.verdicts.rowsWith(block, unpaired|repeatsID)
	if len(repeats) == 0 && (len(pairs) == 0 || leftOut == nil) {
		return nil
	}
	lines, err := p.held.linesOf(block)
	if err != nil {
		return err
	}
	firstRow := p.held.blocks[block].firstRow
	if len(repeats) > 0 && p.tally.firstRepeat == "" {
		p.tally.firstRepeat = p.lineOf(firstRow, lines[repeats[0]])
	}
	if leftOut == nil {
		return nil
	}
	var rows []tabular.RowError
	for _, row := range repeats {
		rows = append(rows, tabular.RowError{Row: firstRow, Line: lines[row], Reason: "left out: another row has its id"})
	}
	for i := range pairs {
		pair := &pairs[i]
		if p.verdicts.of(pair.position) == differs {
			rows = append(rows, tabular.RowError{Row: firstRow, Line: lines[pair.position.row()], Reason: "left out: it differs from its stored event in " + p.columnName(pair)})
		}
	}
	if len(rows) == 0 {
		return nil
	}
	slices.SortFunc(rows, func(a, b tabular.RowError) int { return cmp.Compare(a.Line, b.Line) })
	return leftOut(rows)
}
