package report

import (
	"fmt"
	"math"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// warnOfExpiry names each event type of the report whose KEEP does not reach back to its beginning.
func (r *reporter) warnOfExpiry(mailings []*mailing, rows []*Row) {
	firstMail := int64(math.MaxInt64)
	for _, row := range rows {
		if row.Began != 0 {
			firstMail = min(firstMail, row.Began)
		}
	}
	firstSend := firstMail
	for _, m := range mailings {
		if m.stored != nil && m.stored.SentAt != 0 {
			firstSend = min(firstSend, max(m.stored.SentAt, r.since))
		}
	}
	warned := map[schema.EventID]bool{}
	for _, e := range r.roles {
		neededFrom := firstMail
		switch {
		case e.Role == schema.RoleSent && r.stmt.Campaign == nil: // an expired mail leaves no trace, so only the period can tell
			neededFrom = r.since
		case e.Role == schema.RoleSent, e.IsPlan():
			neededFrom = firstSend
		case e.Role == "":
			continue
		}
		if keep := e.Type.Keep.Milliseconds(); keep > 0 && neededFrom <= r.Options.Clock-keep && !warned[e.Type.ID] {
			warned[e.Type.ID] = true
			r.warn(fmt.Sprintf("the report reaches back further than events of %s are kept (KEEP %s), and counts none that have expired; the option since shortens its period",
				phrase.Name(e.Type.Name), calendar.FormatDuration(keep)))
		}
	}
}
