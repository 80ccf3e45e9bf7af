package httpd

import (
	"net/http"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
)

// zoneOf reads the parameter timezone, which means what it means to COPY … TO. It returns nil without it.
func zoneOf(r *http.Request) (*calendar.Zone, error) {
	query := r.URL.Query()
	if !query.Has("timezone") {
		return nil, nil
	}
	zone, err := calendar.Load(query.Get("timezone"))
	if err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "timezone: %v", err).WithHint("name a zone such as Europe/Berlin, or an offset such as -05:00; a URL writes + as %%2B")
	}
	return zone, nil
}

// SetZone takes the zone of the base.
func (a *answer) SetZone(base *calendar.Zone) { a.baseZone = base }
