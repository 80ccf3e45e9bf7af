package api

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// ZoneSink is a Sink that needs to know the time zone of the base.
type ZoneSink interface {
	// SetZone is called before Begin, if the answer has timestamps and a base.
	SetZone(base *calendar.Zone)
}

func hasTimestamps(answer *arrow.Schema) bool {
	for i := range answer.NumFields() {
		if answer.Field(i).Type.ID() == arrow.TIMESTAMP {
			return true
		}
	}
	return false
}

func tellZone(to ZoneSink, sch *schema.Schema) {
	if zone, err := bind.Zone(sch); err == nil {
		to.SetZone(zone)
	}
}
