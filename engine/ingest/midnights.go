package ingest

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Many programs export dates as midnights in UTC, which west of Greenwich are cast to the day before. But a typed timestamp has no
// written day, and may as well be 20:00 in New York. So the cast stays that of a query, and the report has a warning.

// midnightEvidence describes the values of a column of typed timestamps.
type midnightEvidence struct {
	hasOtherTimes bool // than midnight in UTC
	hasDayBefore  bool // some midnight is on the day before in the base's zone
}

// watchMidnights adds the typed timestamps of a mapped batch to the evidence.
func (im *Import) watchMidnights(b *tabular.Batch) {
	for i := range b.Columns {
		column := &b.Columns[i]
		if column.Untyped || column.Type.Kind != schema.KindTimestamp || !slices.Contains(im.decision.castToDate, i) {
			continue
		}
		zone, err := bind.Zone(im.sch)
		if err != nil { // the mapping has failed too
			return
		}
		if im.report.midnights == nil {
			im.report.midnights = map[string]midnightEvidence{}
		}
		seen := im.report.midnights[column.Name]
		for row := 0; row < b.Rows && !seen.hasOtherTimes; row++ {
			if at := column.Value(row, zone); !at.Null() {
				seen.hasOtherTimes = at.I%calendar.Day != 0
				seen.hasDayBefore = seen.hasDayBefore || zone.Offset(at.I) < 0
			}
		}
		im.report.midnights[column.Name] = seen
	}
}

func columnsCastToDate(targets []target) (columns []int) {
	for _, t := range targets {
		plan.VisitExpr(t.x, func(x plan.Expr) {
			if cast, isCast := x.(*plan.Cast); isCast && cast.T.Kind == schema.KindDate {
				if i, direct := directColumn(cast.X); direct {
					columns = append(columns, i)
				}
			}
		})
	}
	return columns
}

func (t *reportState) notesOnMidnights() (notes []string) {
	for name, seen := range t.midnights {
		if seen.hasDayBefore && !seen.hasOtherTimes {
			notes = append(notes, fmt.Sprintf("column %s has only midnights in UTC, and the cast to DATE gave the day before, as in the base's time zone; "+
				"if they stand for dates, write CAST(%s + 12h AS DATE)", name, phrase.Name(name)))
		}
	}
	slices.Sort(notes)
	return notes
}
