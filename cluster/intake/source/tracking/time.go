package tracking

import (
	"cmp"
	"time"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// clockSlack is how far a device's clock may seem to lag before its times are corrected. Some SDKs keep the first sentAt through minutes of
// retries, which looks like a slow clock. No retry makes a clock seem fast, so that is always corrected.
const clockSlack = 5 * time.Minute

// messageTime is when a message happened, in ms. It is never after the arrival.
type messageTime struct {
	at int64
	// earliest is the time that tombstones are compared with. It is before at if a clock that seems slow was corrected: the message may
	// just as well be a late retry, which must not bring back an erased contact. It is source.Untimed for a message without a time.
	earliest int64
	// plausible is false if the message's own time is unreadable or impossible, and the arrival is used instead.
	plausible bool
}

// time returns when the current message happened.
func (m *mapper) time() messageTime {
	arrival := m.arrival
	first, received := instant(m.head.receivedAt)
	// A message that was parked or forwarded has the time of its first arrival, to which its sentAt belongs.
	if received && first >= 0 {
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
	// Correct for the device's clock by the difference between sentAt and the arrival. If both timestamps are given, timestamp was set
	// by the caller or is corrected already.
	if stamp == "" || original == "" {
		sent, known := instant(cmp.Or(m.head.sentAt, m.request.sentAt))
		if known && (sent > arrival || arrival-sent > clockSlack.Milliseconds()) {
			corrected += arrival - sent
		}
	}
	if !ok || corrected < 0 || corrected > arrival+schema.MaxAheadOfClock.Milliseconds() {
		return messageTime{arrival, arrival, false}
	}
	corrected = min(corrected, arrival)
	// An earliest time of 0 would mean unknown.
	return messageTime{corrected, max(1, min(corrected, written)), true}
}

// instant parses ISO 8601. Without an offset it is UTC, as the API specifies.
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
