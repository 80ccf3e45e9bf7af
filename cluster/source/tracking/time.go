package tracking

import (
	"cmp"
	"time"

	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// clockSlack is how far a device's clock may seem to be behind before its times are corrected. Some SDKs keep the first sentAt
// through minutes of retries, which would move their events. No retry makes a clock seem ahead.
const clockSlack = 5 * time.Minute

// moment is when a message happened, in ms. It is never after the arrival.
type messageTime struct {
	at int64
	// earliest is before at where a clock that seems behind was corrected: the message may as well be a late retry. It is
	// source.Untimed for a message without a time.
	earliest int64
	// plausible is false if the message has a time that cannot be, in whose place the arrival stands.
	plausible bool
}

// time returns when the message at hand happened.
func (m *mapper) time() messageTime {
	arrival := m.arrival
	first, received := instant(m.head.receivedAt)
	if received && first >= 0 { // it was parked, or is passed on
		arrival = min(arrival, first)
	}
	stamp, original := m.head.timestamp, m.head.originalTimestamp
	if stamp == "" && original == "" && !received {
		return messageTime{arrival, source.Untimed, true}
	}
	if stamp == "" && original == "" {
		return messageTime{arrival, arrival, true}
	}
	written, ok := instant(cmp.Or(stamp, original))
	corrected := written
	if stamp == "" || original == "" { // a timestamp beside the original one is the caller's own, or corrected already
		sent, known := instant(cmp.Or(m.head.sentAt, m.request.sentAt))
		if known && (sent > arrival || arrival-sent > clockSlack.Milliseconds()) {
			corrected += arrival - sent
		}
	}
	if !ok || corrected < 0 || corrected > arrival+schema.MaxAheadOfClock.Milliseconds() {
		return messageTime{arrival, arrival, false}
	}
	corrected = min(corrected, arrival)
	return messageTime{corrected, max(1, min(corrected, written)), true}
}

// instant reads ISO 8601. Without an offset it is UTC, as the API has it.
func instant(text string) (int64, bool) {
	if len(text) < len("2006-01-02") || text[4] != '-' {
		return 0, false
	}
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return t.UnixMilli(), true
	}
	ms, err := scalar.ParseInstant(text, calendar.UTC)
	return ms, err == nil
}
