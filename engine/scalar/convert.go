package scalar

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Convert returns what a stored value that is not null becomes when its attribute or property gets another type: what
// COPY would store of it, null of a text that is empty. It is false for a value that does not fit, also for a number that
// FLOAT would not hold exactly and an instant within a day. With lossy every value becomes what TRY_CAST makes of it.
func Convert(v schema.Value, t schema.Type, zone *calendar.Zone, lossy bool) (schema.Value, bool) {
	from := Of(v)
	if emptyText(from, t.Kind) {
		return schema.Value{}, true
	}
	to, err := Cast(from, t, zone)
	if lossy && err != nil {
		to, err = Rounded(from, t), nil
	}
	if err != nil || !lossy && !unchanged(from, to, zone) {
		return schema.Value{}, false
	}
	out, err := Output(to, plan.Type{Type: t})
	return out, err == nil || lossy
}

// unchanged says whether an INT or DECIMAL that became a FLOAT, and an instant that became a DATE, read back as they were.
func unchanged(from, to Value, zone *calendar.Zone) bool {
	if from.Kind == schema.KindTimestamp && to.Kind == schema.KindDate {
		return zone.Midnight(to.I) == from.I
	}
	if to.Kind != schema.KindFloat || from.Kind != schema.KindInt && from.Kind != schema.KindDecimal {
		return true
	}
	back, err := fixed(to.Num, schema.Type{Kind: schema.KindDecimal, Scale: uint8(from.Num.Scale())})
	return err == nil && Compare(from, back) == 0
}
