package gen

import (
	"cmp"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// EventNames returns the names of the base's event types.
func (c Config) EventNames() (names []string) {
	if c.Wide {
		for _, t := range wideTypes {
			names = append(names, t.name)
		}
		return names
	}
	for _, t := range EventTypes {
		names = append(names, t.Name)
	}
	return names
}

// EventSchema returns the columns of event type t, an index into EventNames.
func (c Config) EventSchema(t int) *arrow.Schema {
	if c.Wide {
		return wideSchema(t)
	}
	fields := []arrow.Field{
		{Name: "contact", Type: arrow.BinaryTypes.String},
		{Name: "time", Type: typeTimestamp},
		{Name: "category", Type: arrow.BinaryTypes.String},
	}
	if EventTypes[t].Amount {
		fields = append(fields, arrow.Field{Name: "amount", Type: typeMoney})
	}
	return arrow.NewSchema(fields, nil)
}

// Event is one event before it is written.
type Event struct {
	Contact  int32 // within the chunk
	Category int32
	Ago      int64 // seconds before the clock
	Amount   int64 // cents
}

// EventRecords returns the events of a chunk's contacts, a record for each of EventNames, in the order
// of their times.
func (c Config) EventRecords(chunk int) []arrow.Record {
	if c.Wide {
		return c.wideRecords(chunk)
	}
	out := make([]arrow.Record, len(EventTypes))
	for t, events := range c.Events(chunk) {
		out[t] = c.eventRecord(chunk, t, events)
	}
	return out
}

// Events returns what EventRecords does of a base that is not wide, before it is written.
func (c Config) Events(chunk int) [][]Event {
	byType := c.drawEvents(chunk)
	for t := range byType {
		byType[t] = inOrder(byType[t])
	}
	return byType
}

// inOrder returns the events oldest first; those of the same second keep their order.
func inOrder(events []Event) []Event {
	keys := make([]uint64, len(events))
	for i := range events {
		keys[i] = uint64(EventDays*86_400-events[i].Ago)<<32 | uint64(i)
	}
	slices.Sort(keys)
	out := make([]Event, len(events))
	for i, k := range keys {
		out[i] = events[uint32(k)]
	}
	return out
}

// drawEvents draws the events of a chunk by type: 30 % of contacts have none, the others exponentially
// many with mean 14.8, which makes 10 a contact over all. Rounding down takes half an event from that mean.
func (c Config) drawEvents(chunk int) [][]Event {
	r := c.rng(chunk, streamEvents)
	byType := make([][]Event, len(EventTypes))
	if c.NoEvents {
		return byType
	}
	mean := 14.8 + float64(cmp.Or(c.EventsPerContact, 10)-10)/0.7
	for k := range c.ChunkLen(chunk) {
		if r.IntN(100) < 30 {
			continue
		}
		for range int(r.ExpFloat64() * mean) {
			t := drawType(r)
			e := Event{Contact: int32(k), Category: int32(zipfCategory.Draw(r)), Ago: r.Int64N(EventDays * 86_400)}
			if EventTypes[t].Amount {
				e.Amount = int64(math.Round(100 * math.Exp(4+0.9*r.NormFloat64())))
			}
			byType[t] = append(byType[t], e)
		}
	}
	return byType
}

func drawType(r *rand.Rand) int {
	n := r.IntN(100)
	for t, e := range EventTypes {
		if n -= e.Percent; n < 0 {
			return t
		}
	}
	return 0
}

// EventBatches is EventRecords for a caller who can take each type in several records. Large ones are built only as they are taken.
func (c Config) EventBatches(chunk int) (batches []iter.Seq[arrow.Record]) {
	if c.Wide {
		return c.wideBatches(chunk)
	}
	const batchRows = 1 << 19
	for t, events := range c.Events(chunk) {
		batches = append(batches, inBatches(events, batchRows, func(some []Event) arrow.Record { return c.eventRecord(chunk, t, some) }))
	}
	return batches
}

func inBatches[E any](events []E, rows int, record func([]E) arrow.Record) iter.Seq[arrow.Record] {
	return func(yield func(arrow.Record) bool) {
		for some := range slices.Chunk(events, rows) {
			if !yield(record(some)) {
				return
			}
		}
	}
}

func (c Config) eventRecord(chunk, t int, events []Event) arrow.Record {
	b := array.NewRecordBuilder(memory.DefaultAllocator, c.EventSchema(t))
	defer b.Release()
	b.Reserve(len(events))
	clock := c.Clock.Truncate(time.Second).UnixMilli()
	contacts, times, names := b.Field(0).(*array.StringBuilder), b.Field(1).(*array.TimestampBuilder), b.Field(2).(*array.StringBuilder)
	for i := range events {
		e := &events[i]
		appendID(contacts, c.contactID(chunk*ChunkContacts+int(e.Contact)))
		times.Append(arrow.Timestamp(clock - e.Ago*1000))
		names.Append(categories[e.Category])
	}
	if EventTypes[t].Amount {
		amounts := b.Field(3).(*array.Decimal128Builder)
		for i := range events {
			amounts.Append(decimal128.FromI64(events[i].Amount))
		}
	}
	return b.NewRecord()
}
