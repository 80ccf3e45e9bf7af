package diff

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A row replaces its whole event, so an export that has lost a column clears that property. The load asks before it does.

// absentColumns returns the compared columns that are null because the file of a batch lacks what other files of the COPY have. An
// omitted key of JSON is only an empty cell. columns is as in a Block.
func absentColumns(batch *tabular.Batch, track *change.Track, mapping *write.MappingPlan, columns []int) (absent []int) {
	isAbsent := func(column tabular.Column) bool { return column.Kinds == nil && column.Missing(0) }
	if !slices.ContainsFunc(batch.Columns, isAbsent) {
		return nil
	}
	readsAbsent := map[schema.PropID]bool{}
	for _, mapped := range mapping.Props {
		plan.Walk(mapped.X, func(x plan.Expr) {
			read, isColumn := x.(*plan.Prop)
			if isColumn && ingest.ColumnOf(read) < len(batch.Columns) && isAbsent(batch.Columns[ingest.ColumnOf(read)]) {
				readsAbsent[mapped.Prop.ID] = true
			}
		})
	}
	for i, c := range columns {
		values := &track.Props[i]
		isEmpty := !values.Op(0).Sets() && !slices.ContainsFunc(values.Ops, change.Op.Sets)
		if c != NotCompared && readsAbsent[schema.PropID(values.ID)] && isEmpty {
			absent = append(absent, c)
		}
	}
	return absent
}

// differences says how some stored events differ from the rows that they are paired with.
type differences struct {
	columns  match.ColumnSet
	hasLoose bool // some may differ in further columns
}

func (d *differences) add(pair *entry) {
	if pair.flags.has(loose) {
		d.hasLoose = true
	} else {
		d.columns |= pair.differing
	}
}

// namesAmong returns the names of the compared columns that may differ.
func (d *differences) namesAmong(columns []Column) (names []string) {
	for c, column := range columns {
		if d.hasLoose || d.columns.Has(c) {
			names = append(names, column.Name)
		}
	}
	return names
}

// checkCleared asks about the properties in which a replaced event has a value, and its row has no column. It fails for those of
// Config.Lost.
func (p *pass) checkCleared(ctx context.Context) (err error) {
	if p.tally.Replaced == 0 {
		return nil
	}
	var cleared, lost []string
	if p.Lost != nil {
		lost = p.Lost()
	}
	for c, column := range p.withUnsetProperties() {
		isLost := slices.Contains(lost, column.Name)
		var lacking differences
		for block, o := range p.overwritten {
			if isLost || c >= len(p.columns) || slices.Contains(p.held.blocks[block].absent, c) {
				lacking.columns |= o.columns
				lacking.hasLoose = lacking.hasLoose || o.hasLoose
			}
		}
		isCleared := lacking.columns.Has(c)
		// Where the comparison cannot tell, any value in the time of the pairs counts.
		if isCleared && c >= match.LastBit || !isCleared && lacking.hasLoose {
			isCleared, err = p.hasValues(ctx, column)
			if err != nil {
				return err
			}
		}
		if isCleared && isLost {
			const problem = "no row has the key that fills %s, so the replaced events would lose these values; nothing was loaded"
			return diag.New(diag.Invalid, diag.Span{}, problem, phrase.Name(column.Name)).
				WithHint("if the key was renamed, write its new name in the mapping; if it is optional, add accept = 'empty_columns'")
		}
		if isCleared && !p.isDeclaredLabel(column.Name) {
			cleared = append(cleared, column.Name)
		}
	}
	if len(cleared) == 0 {
		return nil
	}
	problem := "a file has no column for " + phrase.List(cleared) + ", so the events that it replaces "
	isAnswered := p.Options.Accepted.Settles(QuestionMissingColumns, phrase.List(cleared), tabular.TopicMissingColumns)
	if isAnswered {
		p.tally.note(problem + "lose these values")
		return nil
	}
	d := doubt{
		code: QuestionMissingColumns, problem: problem + "would lose these values", columns: cleared,
		hint:    "to keep them, load an export that has them, or map a renamed column with (*, old = new)",
		answers: []diag.Answer{tabular.TopicMissingColumns.Answer("clear", "these values are to be cleared")},
	}
	for block := range p.held.blocks {
		for _, row := range p.verdicts.rowsWith(block, replaces) {
			d.rows.add(positionOf(block, int(row)))
		}
	}
	return p.stop(ctx, d)
}

// withUnsetProperties returns the columns that the server compares for a replacement, in its order.
func (e *events) withUnsetProperties() []Column {
	set := slices.Concat(namesOfColumns(e.columns), e.ignored)
	columns := slices.Clone(e.columns)
	for _, prop := range e.storedProps {
		if !slices.Contains(set, prop.Name) {
			columns = append(columns, Column{Name: prop.Name, Type: prop.Type})
		}
	}
	return columns
}

// hasValues says whether an event in the scope and in the time of the pairs has a property.
func (p *pass) hasValues(ctx context.Context, prop Column) (bool, error) {
	all, err := p.count(ctx, p.Options.scope, p.pairedSpan)
	if err != nil {
		return false, err
	}
	isNull := scope{[]Column{{Name: prop.Name, Type: prop.Type}}, []schema.Value{{}}}
	nulls, err := p.count(ctx, p.Options.scope.and(isNull), p.pairedSpan)
	if err != nil {
		return false, err
	}
	return nulls.Count+nulls.Unlabelled < all.Count+all.Unlabelled, nil
}
