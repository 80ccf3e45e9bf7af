package httpd

import (
	"net/http"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
)

// exportWarningHeader is for a client to show if it writes the answer to a file, which the server cannot know.
const exportWarningHeader = "Muster-Export-Warning"

// warnOfColumns names the columns whose values could be mistaken in a file. If that is so in the answer's own format, it is an ordinary
// warning too.
func (a *answer) warnOfColumns(sch *arrow.Schema) {
	var durations, localTimes []string
	for i := range sch.NumFields() {
		f := sch.Field(i)
		if f.Type.ID() == arrow.DURATION {
			durations = append(durations, f.Name)
		}
		if sqlType, _ := f.Metadata.GetValue(plan.SQLTypeKey); sqlType == string(plan.SQLTimestamp) {
			localTimes = append(localTimes, f.Name)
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
	if len(localTimes) > 0 && a.sheet == nil && !a.isInUTC() {
		add(diag.Warning{
			Msg:  phrase.List(localTimes) + ": a timestamp without time zone is exported as the instant at which the base's zone has that time",
			Hint: "write to_char(…, 'YYYY-MM-DD HH24:MI:SS') for the local time",
		}, a.format.tabular != tabular.Arrow)
	}
	a.Warn(a.ofColumns)
}

// baseIsInUTC is false for a base that the request does not name, as with a prepared statement.
func (s *server) baseIsInUTC(r *http.Request, base string) bool {
	sch, err := s.session(r).Schema(base)
	if err != nil {
		return false
	}
	zone, err := bind.Zone(sch)
	return err == nil && zone.Name() == calendar.UTC.Name()
}
