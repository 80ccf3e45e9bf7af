package ingest

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Many programs export dates as midnights in UTC, which west of Greenwich fall on the day before. A column of typed timestamps that has
// only such midnights gives its days in UTC if it is loaded into a DATE, or cast under timezone = 'UTC'. But it may as well mean 20:00
// in New York. So a cast without that option stays that of a query, and the report has a warning.

// midnightEvidence describes the values of a column of typed timestamps.
type midnightEvidence struct {
	hasValues     bool
	hasOtherTimes bool // than midnight, as they are written
	hasDayBefore  bool // some midnight is on the day before in the base's zone
	outsideOption bool // some midnight is none in the zone of the option timezone
	gaveDays      bool // some of the values were mapped as days
}

// watchMidnights adds the typed timestamps of a batch to the evidence, and drops an outline that it contradicts.
func (im *Import) watchMidnights(b *tabular.Batch) error {
	for i := range b.Columns {
		column := &b.Columns[i]
		if column.Untyped || column.Type.Kind != schema.KindTimestamp || column.Unsupported != "" {
			continue
		}
		zone, err := bind.Zone(im.sch)
		if err != nil {
			return err
		}
		if im.midnights == nil {
			im.midnights = map[int]*midnightEvidence{}
		}
		seen := cmp.Or(im.midnights[i], &midnightEvidence{})
		im.midnights[i] = seen
		before := *seen
		seen.add(column, b.Rows, zone, im.cfg.Dialect.Zone)
		if seen.hasOtherTimes && seen.gaveDays {
			return diag.New(diag.Invalid, diag.Span{}, "column %s began with midnights, which were read as days, and goes on with other times", column.Name).
				WithHint("load it from a file, which is read whole before its columns are decided")
		}
		im.columns[i].MayBeDays = !seen.hasOtherTimes
		if *seen != before {
			im.outline = nil
			im.decision = nil
		}
	}
	return nil
}

// add takes the first rows of a column. option may be nil.
func (m *midnightEvidence) add(column *tabular.Column, rows int, base, option *calendar.Zone) {
	for row := 0; row < rows && !m.hasOtherTimes; row++ {
		if column.Null(row) {
			continue
		}
		written := column.Ints[row]
		m.hasValues = true
		m.hasOtherTimes = written%calendar.Day != 0
		m.hasDayBefore = m.hasDayBefore || base.DayOf(column.Value(row, base).I) < written/calendar.Day
		m.outsideOption = m.outsideOption || option != nil && !column.Local && option.Offset(written) != 0
	}
}

// mayGiveDays says whether a target casts a column to DATE that has had only midnights so far.
func (im *Import) mayGiveDays(t target) bool {
	for _, column := range castsToDate(t) {
		if im.columns[column].MayBeDays {
			return true
		}
	}
	return false
}

// castGivesDays says whether a CAST of a column to DATE gives the days that are written.
func (im *Import) castGivesDays(column int) bool {
	return im.columns[column].MayBeDays && im.cfg.Dialect.Zone != nil && !im.midnights[column].outsideOption
}

// takesDays says whether a target gets the days that are written in a column which it reads as a DATE.
func (im *Import) takesDays(t *target, column int) bool {
	if !im.columns[column].MayBeDays {
		return false
	}
	hasExpression := slices.ContainsFunc(im.cfg.Stmt.Map, func(a ast.Assign) bool {
		_, isColumn := a.X.(*ast.Name)
		return !isColumn && ast.Dotted(a.Name.Parts) == t.name
	})
	if hasExpression || t.typ.Kind != schema.KindDate {
		return im.castGivesDays(column)
	}
	// A request may have a single row, which is too little to keep an inferred type from widening.
	return !t.inferred || im.cfg.Stmt.File != nil
}

// decideDays returns the casts to DATE that give the written days, and records the columns of the others.
func (im *Import) decideDays(d *decision) (ofDays []*plan.Cast) {
	if im.midnights == nil {
		return nil
	}
	for _, t := range im.allTargets(d.plan) {
		for cast, column := range castsToDate(t) {
			if !im.takesDays(&t, column) {
				d.castToDate = append(d.castToDate, column)
				continue
			}
			ofDays = append(ofDays, cast)
			im.midnights[column].gaveDays = im.midnights[column].hasValues
		}
	}
	return ofDays
}

// castsToDate returns a target's casts of a column to DATE, each with that column.
func castsToDate(t target) map[*plan.Cast]int {
	casts := map[*plan.Cast]int{}
	plan.VisitExpr(t.x, func(x plan.Expr) {
		if cast, isCast := x.(*plan.Cast); isCast && cast.T.Kind == schema.KindDate {
			if i, direct := directColumn(cast.X); direct {
				casts[cast] = i
			}
		}
	})
	return casts
}

// writtenDay is file.Reader for a cast that decideDays has returned.
func writtenDay(cast *plan.Cast) func(scalar.Row, scalar.Value) (scalar.Value, error) {
	column, _ := directColumn(cast.X)
	return func(r scalar.Row, _ scalar.Value) (scalar.Value, error) {
		at := r.(*row)
		return scalar.Of(schema.Value{Kind: schema.KindDate, I: at.b.Columns[column].Ints[at.i] / calendar.Day}), nil
	}
}

func (im *Import) notesOnMidnights() (notes []string) {
	for i, seen := range im.midnights {
		if name := im.columns[i].Name; seen.hasDayBefore && !seen.hasOtherTimes && slices.Contains(im.decision.castToDate, i) {
			notes = append(notes, fmt.Sprintf("column %s has only midnights in UTC, and the cast to DATE gave the day before, as in the base's time zone; "+
				"if they stand for dates, write CAST(%s + 12h AS DATE), or add timezone = 'UTC'", name, phrase.Name(name)))
		}
	}
	slices.Sort(notes)
	return notes
}
