package diff

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
)

// This file turns a pass and its ruling into counts, notes and changes.

// changedRows are the rows that differ from their events, and do not replace them.
type changedRows struct {
	rows  rowSample
	first entry // a pair
	differences
	inTime bool // some differ only in their time
}

func (c *changedRows) add(pair *entry) {
	if c.rows.count == 0 || pair.position < c.first.position {
		c.first = *pair
	}
	c.rows.add(pair.position)
	c.differences.add(pair)
	c.inTime = c.inTime || !patternOf(pair).isConflict()
}

// unpairRejected makes new rows of the unequal pairs that a ruling takes for two events. visit, unless nil, gets each pair afterwards.
func (p *pass) unpairRejected(r ruling, visit func(pair *entry) error) (err error) {
	var pairs []entry
	for block := range p.held.blocks {
		pairs, err = p.unequal.read(pairs[:0], block)
		if err != nil {
			return err
		}
		for i := range pairs {
			pair := &pairs[i]
			if !r.accepts(pair) {
				p.verdicts.set(pair.position, unpaired)
			}
			if visit == nil {
				continue
			}
			if err := visit(pair); err != nil {
				return err
			}
		}
	}
	return nil
}

// settle makes the verdicts final, and fills the tally.
func (p *pass) settle(r ruling) error {
	var otherEvents occurrences
	p.ruling = r
	p.overwritten = make([]differences, len(p.held.blocks))
	p.leftOutByColumns = map[match.ColumnSet]*rowSample{}
	scoped := p.scopeColumns()
	err := p.unpairRejected(r, func(pair *entry) error {
		v := p.verdicts.of(pair.position)
		if v == unpaired {
			otherEvents.add(1, pair)
			return nil
		}
		if pair.flags.has(rounded) {
			p.roundedRows.add(pair.position)
		}
		// A range alone does not say whether events without its constants are of its source.
		isDoubtful := v == replaces && pair.kind == rowByMinute && pair.flags.has(unlabelled) && p.Options.rows == ""
		if v == differs || isDoubtful {
			p.leftOut.add(pair)
		}
		if v == differs && pair.differing != 0 && pair.differing&^scoped == 0 {
			if p.leftOutByColumns[pair.differing] == nil {
				p.leftOutByColumns[pair.differing] = &rowSample{}
			}
			p.leftOutByColumns[pair.differing].add(pair.position)
		}
		if v == replaces {
			p.overwritten[pair.position.block()].add(pair)
		}
		return p.claim(pair)
	})
	if err != nil {
		return err
	}

	t := &p.tally
	counts, repeats := p.verdicts.count()
	t.New = p.passed + counts[unpaired]
	t.AlreadyIn = counts[alreadyIn]
	t.Differing = counts[differs]
	t.Replaced = counts[replaces]
	t.RepeatedIDs = repeats
	t.Counted = p.DryRun || p.Options.Replaces() || t.AlreadyIn+t.Differing+t.RepeatedIDs > 0
	if rows := p.roundedRows.count; rows > 0 {
		t.note(counted(rows, "row was paired", "rows were paired") + " with stored events whose times differ only by seconds that one of the two has lost")
	}
	if p.expired > 0 {
		t.note(counted(p.expired, "row is", "rows are") + " older than KEEP allows; no statement sees such events, and every load finds them new")
	}
	return cmp.Or(p.noteOtherEvents(otherEvents), p.noteLeftOut())
}

func (p *pass) noteOtherEvents(rows occurrences) error {
	if rows.count == 0 || p.Options.rows == ast.RowsOverlap {
		return nil
	}
	where, err := p.where(rows.first.position)
	p.tally.note(fmt.Sprintf("%s the contact and the minute of another event; counted as new, first %s", counted(rows.count, "row has", "rows have"), where))
	return err
}

func (p *pass) noteLeftOut() error {
	if p.leftOut.rows.count == 0 {
		return nil
	}
	first := &p.leftOut.first
	lines, err := p.held.linesOf(first.position.block())
	if err != nil {
		return err
	}
	p.tally.FirstDiffering = lines[first.position.row()]
	where := p.lineOf(p.held.blocks[first.position.block()].firstRow, p.tally.FirstDiffering)
	p.tally.note(fmt.Sprintf("%s differs from its stored event in %s, and the stored event stays, as rows = 'repeat' says", where, p.columnName(first)))
	return nil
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
