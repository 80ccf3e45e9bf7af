package httpd

import (
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// exportWarningHeader is for a client to show if it writes the answer to a file, which the server cannot know.
const exportWarningHeader = "Muster-Export-Warning"

// warnOfColumns names the columns whose values could be mistaken in a file. If that is so in the answer's own format, it is an ordinary
// warning too.
func (a *answer) warnOfColumns(sch *arrow.Schema) {
	var durations, instants []string
	for i := range sch.NumFields() {
		f := sch.Field(i)
		if f.Type.ID() == arrow.DURATION {
			durations = append(durations, f.Name)
		}
		if f.Type.ID() == arrow.TIMESTAMP && !rowtext.IsWallClock(f) {
			instants = append(instants, f.Name)
		}
	}
	add := func(w diag.Warning, concernsFormat bool) {
		a.w.Header().Add(exportWarningHeader, warningText(w))
		if concernsFormat {
			a.ofColumns = append(a.ofColumns, w)
		}
	}
	if len(durations) > 0 {
		add(diag.Warning{
			Msg:  phrase.List(durations) + ": a duration is exported as milliseconds in Parquet and Arrow, and elsewhere as a text such as 30d",
			Hint: "write (…) / 1d for a number of days",
		}, a.format.tabular == tabular.Parquet || a.sheet != nil)
	}
	// Programs read JSON and Arrow for every query, and must not log a warning each time.
	if len(instants) > 0 && a.sheet == nil && a.zone == nil && a.baseZone != nil && a.baseZone.Name() != calendar.UTC.Name() {
		base := a.baseZone.Name()
		add(diag.Warning{
			Msg:  fmt.Sprintf("%s: %s, but the base is in %s", phrase.List(instants), protocol.ExportedInUTC, base),
			Hint: fmt.Sprintf(`for local time add WITH (timezone = '%s') to COPY or \export, --timezone to muster query, or timezone= to the URL`, base),
		}, a.format.tabular == tabular.Parquet || a.format.tabular == tabular.CSV)
	}
	a.Warn(a.ofColumns)
}
