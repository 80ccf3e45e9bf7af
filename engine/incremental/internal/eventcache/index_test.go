package eventcache_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

const contacts, days = 100, 20

var intType = schema.Type{Kind: schema.KindInt}

type event struct {
	of    schema.EventID
	time  int64
	cells map[schema.PropID]int64
}

// model is a shard with an index, beside a list of each contact's events. Times are whole days, so that many lie on the ends of layouts.
type model struct {
	*testing.T
	rng     *rand.Rand
	schema  *schema.Schema
	shard   *engine.Shard
	index   *eventcache.Index
	effects *storage.Effects
	layout  eventcache.Layout
	clock   int64
	events  [contacts][]event // in order of arrival
}

func (m *model) Before(e *storage.Effects) { m.effects = e }
func (m *model) After()                    { m.index.Follow(m.effects) }

func newModel(t *testing.T, seed uint64) *model {
	alloc, sch := slab.New(), schema.New(1, "past", schema.BaseOptions{TimeZone: "UTC", Mode: schema.Strict, Spread: 1})
	for i := range 3 {
		et := schema.EventType{ID: sch.NextEvent, Name: "e" + strconv.Itoa(i)}
		script.AddProperty(sch, &et, "a", intType)
		script.AddProperty(sch, &et, "b", intType)
		sch.Events, sch.NextEvent = append(sch.Events, et), sch.NextEvent+1
	}
	m := &model{T: t, rng: rand.New(rand.NewPCG(seed, 0)), schema: sch, shard: engine.NewShard(alloc), clock: 20_000 * calendar.Day}
	t.Cleanup(func() { m.shard.Close() })
	m.apply(&change.Schema{To: sch})
	m.index = eventcache.New(alloc, m.shard.OwnView())
	t.Cleanup(m.index.Free)
	m.shard.Observe(m)
	for _, et := range sch.Events { // the events of one more contact make a block of each day
		part := &change.Track{Event: et.ID}
		for i := range int64(days * 1000) {
			part.IDs.AppendString("busy")
			part.Times = append(part.Times, m.clock-i%days*calendar.Day)
		}
		m.apply(part)
	}
	for range 10 * contacts {
		m.track()
	}
	return m
}

func (m *model) apply(part change.Part) {
	if _, err := m.shard.Apply(&change.Change{Parts: []change.Part{part}}, m.clock); err != nil {
		m.Fatal(err)
	}
}

func idOf(contact int) (id change.Strings) {
	id.AppendString(strconv.Itoa(contact))
	return id
}

func (m *model) someType() *schema.EventType {
	return &m.schema.Events[m.rng.IntN(len(m.schema.Events))]
}

func (m *model) track() {
	contact, et := m.rng.IntN(contacts), m.someType()
	e := event{et.ID, m.clock - m.rng.Int64N(days)*calendar.Day, map[schema.PropID]int64{}}
	part := &change.Track{Event: et.ID, IDs: idOf(contact), Times: []int64{e.time}}
	for _, p := range et.Props[m.rng.IntN(2):] {
		e.cells[p.ID] = m.rng.Int64N(1000) - 100
		part.Props = append(part.Props, change.Column{ID: uint32(p.ID), Type: intType, Ints: []int64{e.cells[p.ID]}})
	}
	m.apply(part)
	m.events[contact] = append(m.events[contact], e)
}

// use changes what is read of one type: nothing if the reach is 0.
func (m *model) use(et *schema.EventType, reachDays int64, props []schema.Property) {
	m.layout = slices.DeleteFunc(slices.Clone(m.layout), func(t eventcache.Type) bool { return t.Event == et.ID })
	if slot, _ := m.layout.Slot(et.ID); reachDays > 0 {
		t := eventcache.Type{Event: et.ID, From: math.MaxInt64, Reach: reachDays * calendar.Day}
		for _, p := range props {
			t.Props = append(t.Props, p.ID)
		}
		m.layout = slices.Insert(m.layout, slot, t)
	}
	m.index.Use(m.layout, m.clock)
}

// compare loads the records of some contacts together, and holds them to their lists.
func (m *model) compare(n int) {
	byRow := map[uint32][]event{}
	for _, contact := range m.rng.Perm(contacts)[:n] {
		if row, ok := m.shard.OwnView().Lookup([]byte(strconv.Itoa(contact))); ok {
			byRow[row] = m.events[contact]
		}
	}
	m.index.Load(slices.Sorted(maps.Keys(byRow)))
	for row, events := range byRow {
		for slot, t := range m.layout {
			if got, want := m.cached(row, slot), m.listed(events, t); !slices.Equal(got, want) {
				m.Fatalf("row %d under %+v has\n%v, want\n%v", row, t, got, want)
			}
		}
	}
}

// cached returns the time and the cells of each event. None is beyond reach.
func (m *model) cached(row uint32, slot int) (out []eventcache.Cell) {
	var h eventcache.History
	m.index.Read(row, &h)
	for _, e := range h.Of(slot) {
		out = append(out, eventcache.Cell{Bits: e.Time})
		for i := range m.layout[slot].Props {
			if out = append(out, eventcache.Cell{}); h.Cell(e, i).Valid {
				out[len(out)-1] = h.Cell(e, i)
			}
		}
	}
	return out
}

func (m *model) listed(events []event, t eventcache.Type) (out []eventcache.Cell) {
	for _, e := range slices.SortedStableFunc(slices.Values(events), func(a, b event) int { return cmp.Compare(a.time, b.time) }) {
		if e.of != t.Event || e.time < m.clock-t.Reach {
			continue
		}
		out = append(out, eventcache.Cell{Bits: e.time})
		for _, p := range t.Props {
			cell, ok := e.cells[p]
			out = append(out, eventcache.Cell{Bits: cell, Valid: ok})
		}
	}
	return out
}

func (m *model) step() {
	switch p := m.rng.IntN(100); {
	case p < 10:
		et := m.someType()
		m.use(et, m.rng.Int64N(days+4)-4, et.Props[m.rng.IntN(2):1+m.rng.IntN(2)])
	case p < 11:
		m.clock += calendar.Day
		m.index.Use(m.layout, m.clock)
	case p < 13:
		contact := m.rng.IntN(contacts)
		m.apply(&change.Delete{IDs: idOf(contact)})
		m.events[contact] = nil
	case p < 17:
		m.index.Warm(func() bool { return m.rng.IntN(10) > 0 })
	case p < 35:
		m.compare(1 + m.rng.IntN(1+m.rng.IntN(contacts/2)))
	default:
		m.track()
	}
}

func TestRecordsUnderChangingLayouts(t *testing.T) {
	for _, seed := range testseed.Several(t, 5) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			m := newModel(t, seed)
			for range 3000 {
				m.step()
			}
		})
	}
}

func TestRecordsOutliveAllNumbersOfLayouts(t *testing.T) {
	m := newModel(t, 0)
	for layouts := int64(250); layouts < 260; layouts++ {
		m.use(&m.schema.Events[0], 0, nil)
		m.use(&m.schema.Events[0], 1, nil)
		m.compare(contacts)
		for i := range layouts {
			m.use(&m.schema.Events[0], 2+i, nil)
		}
		m.compare(contacts)
	}
}

func TestRecordsThatLackAPropertyNameTheirBlocks(t *testing.T) {
	m := newModel(t, 0)
	et := &m.schema.Events[0]
	m.use(et, days, nil)
	m.compare(contacts)
	m.use(et, days, et.Props)
	rows := make([]uint32, contacts) // all but the last
	for i := range rows {
		rows[i] = uint32(i)
	}
	m.index.Load(rows)
	read := 0
	for m.index.Warm(func() bool { read++; return true }) {
	}
	if all := len(m.shard.OwnView().Tile(et.ID, 0).Blocks()); read == 0 || read > all/2 {
		t.Errorf("%d of %d blocks were read for the few events of one contact", read, all)
	}
}

func TestWarmingDropsWhatNoWindowReachesAnyMore(t *testing.T) {
	m := newModel(t, 0)
	m.use(&m.schema.Events[0], days, nil)
	var bytes [2]int64
	for i := range bytes {
		m.index.Use(m.layout, m.clock+int64(i)*2*days*calendar.Day)
		for m.index.Warm(func() bool { return true }) {
		}
		bytes[i] = m.index.Bytes()
	}
	if bytes[0] == 0 || bytes[1] != 0 {
		t.Errorf("the cache takes %d bytes, and %d when its events are too old", bytes[0], bytes[1])
	}
}

// Nothing passes an edge in these cases.
func TestTrimmingFollowsTheCalendarAndTheRetention(t *testing.T) {
	for name, change := range map[string]func(m *model, t *eventcache.Type){
		"a later beginning": func(m *model, t *eventcache.Type) { t.From = m.clock - 2*calendar.Day + 1 },
		"the retention":     func(m *model, _ *eventcache.Type) { m.clock += (2*days - 2) * calendar.Day },
	} {
		m := newModel(t, 0)
		of := eventcache.Type{Event: m.schema.Events[0].ID, Keep: 2 * days * calendar.Day}
		var bytes [2]int64
		for i := range bytes {
			m.index.Use(eventcache.Layout{of}, m.clock)
			for m.index.Warm(func() bool { return true }) {
			}
			if bytes[i] = m.index.Bytes(); i == 0 {
				change(m, &of)
			}
		}
		var busy eventcache.History
		if m.index.Read(0, &busy); len(busy.Of(0)) != 2000 || bytes[1] > bytes[0]/5 {
			t.Errorf("%s leaves %d events of two days, want 2000, and %d of %d bytes", name, len(busy.Of(0)), bytes[1], bytes[0])
		}
	}
}

func TestCacheIsFreedWhileContactsCome(t *testing.T) {
	m, more := newModel(t, 0), &change.Upsert{}
	m.use(&m.schema.Events[0], days, nil)
	m.compare(contacts)
	for i := range schema.ChunkRows {
		more.IDs.AppendString(strconv.Itoa(contacts + i))
	}
	m.apply(more)
	m.use(&m.schema.Events[0], 0, nil)
	for i := range 3 {
		m.apply(&change.Upsert{IDs: idOf(-1 - i)}) // into the second chunk
		m.index.Warm(func() bool { return true })
	}
	if m.index.Bytes() != 0 {
		t.Errorf("%d bytes stay though no event is read", m.index.Bytes())
	}
}

// All that Fetch takes is decoded at once.
func TestFetchEndsWithALongRecord(t *testing.T) {
	m := newModel(t, 0)
	m.use(&m.schema.Events[0], days, nil)
	rows := []uint32{0, 1, 2} // the first is the busy contact
	m.index.Load(rows)
	if withBusy, without := m.index.Fetch(rows, 10_000), m.index.Fetch(rows[1:], 10_000); withBusy != 1 || without != 2 {
		t.Errorf("it takes %d rows from the busy contact on, and %d of the two behind it", withBusy, without)
	}
}

func TestHistoryLetsGoOfALongRecord(t *testing.T) {
	m := newModel(t, 0)
	m.use(&m.schema.Events[0], days, nil)
	var h eventcache.History
	m.index.Read(0, &h)
	long := len(h.Of(0))
	h.Shrink()
	if m.index.Read(1, &h); cap(h.Of(0)) > long/10 {
		t.Errorf("after %d events it keeps room for %d", long, cap(h.Of(0)))
	}
}

func TestRecordsAreNotReadWithoutALayout(t *testing.T) {
	m := newModel(t, 0)
	m.use(&m.schema.Events[0], days, nil)
	var h eventcache.History
	m.index.Read(1, &h)
	m.use(&m.schema.Events[0], 0, nil)
	if m.index.Read(1, &h); len(h.Of(0)) != 0 {
		t.Errorf("%d events are left", len(h.Of(0)))
	}
}

// The number of a layout comes round again. The row of a deleted contact must not keep it while nothing follows who takes its place.
func TestRowOfADeletedContactOutlivesAllNumbersOfLayouts(t *testing.T) {
	for layouts := int64(252); layouts < 255; layouts++ {
		m := newModel(t, 0)
		et := &m.schema.Events[0]
		m.use(et, 1, nil)
		m.deleteAll()
		for i := range layouts {
			m.use(et, 2+i, nil)
			for m.index.Warm(func() bool { return true }) {
			}
		}
		m.use(et, 0, nil)
		for range 3 * contacts {
			m.track()
		}
		m.use(et, days, nil)
		m.compare(contacts)
	}
}

// deleteAll removes all contacts, and has their rows given out again.
func (m *model) deleteAll() {
	all := &change.Delete{}
	all.IDs.AppendString("busy")
	for contact := range contacts {
		all.IDs.AppendString(strconv.Itoa(contact))
		m.events[contact] = nil
	}
	m.apply(all)
	for range 20 {
		m.apply(&change.Maintain{Stamp: m.clock})
	}
}
