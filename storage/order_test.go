package storage

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// orderModel is the plain account of what messages, statements and deletions leave of some contacts.
type orderModel struct {
	values   map[string]map[schema.AttrID]schema.Value
	written  map[string]map[schema.AttrID]int64
	messages map[string][]uint64
	deleted  map[string]int64
}

type orderMessage struct {
	contact string
	id      uint64
	time    int64
	values  map[schema.AttrID]schema.Value
}

func (m *orderModel) write(msg orderMessage, statement bool) {
	if at, deleted := m.deleted[msg.contact]; !statement && (deleted && msg.time <= at || slices.Contains(m.messages[msg.contact], msg.id)) {
		return
	}
	if m.values[msg.contact] == nil {
		m.values[msg.contact], m.written[msg.contact] = map[schema.AttrID]schema.Value{}, map[schema.AttrID]int64{}
	}
	if !statement {
		ids := append(m.messages[msg.contact], msg.id)
		m.messages[msg.contact] = ids[max(0, len(ids)-RememberedMessages):]
	}
	for attr, v := range msg.values {
		last, noted := m.written[msg.contact][attr]
		if noted && msg.time < last || statement && v.Null() && !noted {
			continue
		}
		m.values[msg.contact][attr], m.written[msg.contact][attr] = v, msg.time
	}
}

var orderedKinds = []schema.Kind{schema.KindBool, schema.KindInt, schema.KindFloat, schema.KindText, schema.KindSet}

func randomMessage(r *rand.Rand, time int64) orderMessage {
	msg := orderMessage{fmt.Sprint("c", r.IntN(r.IntN(30)+1)), r.Uint64()&messageIDMask | 1, time, map[schema.AttrID]schema.Value{}}
	for _, kind := range orderedKinds {
		n := r.IntN(1000)
		v := map[schema.Kind]schema.Value{
			schema.KindBool: {I: int64(n % 2)}, schema.KindInt: {I: int64(n)}, schema.KindFloat: {F: float64(n) / 4},
			schema.KindText: {S: fmt.Sprint("t", n)}, schema.KindSet: {Set: []string{fmt.Sprint("s", n%7)}},
		}[kind]
		v.Kind = kind
		switch r.IntN(5) {
		case 0:
			msg.values[attrOf(kind).ID] = schema.Value{}
		case 1, 2:
			msg.values[attrOf(kind).ID] = v
		}
	}
	return msg
}

func upsertOf(messages []orderMessage, stamp int64, statement bool) *change.Upsert {
	var rows change.Rows
	part := &change.Upsert{Stamp: stamp}
	for _, msg := range messages {
		rows.Begin()
		part.IDs.AppendString(msg.contact)
		for _, kind := range orderedKinds {
			if v, ok := msg.values[attrOf(kind).ID]; ok {
				rows.Put(uint32(attrOf(kind).ID), attrOf(kind).Type, change.OpSet, v)
			}
		}
		if !statement {
			part.Messages.Times = append(part.Messages.Times, msg.time)
			part.Messages.Earliest = append(part.Messages.Earliest, msg.time)
			part.Messages.IDs = append(part.Messages.IDs, msg.id)
		}
	}
	part.Cols = rows.Columns()
	return part
}

func imageBytes(t *testing.T, v *View) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := WriteImage(v, &b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestOrderAgainstAModel sends messages late and twice, between statements and deletions, through their bytes in the log. A second
// shard is read from its image now and then, and must stay the same.
func TestOrderAgainstAModel(t *testing.T) {
	testseed.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	m := orderModel{map[string]map[schema.AttrID]schema.Value{}, map[string]map[schema.AttrID]int64{}, map[string][]uint64{}, map[string]int64{}}
	s, twin := New(slab.New(), testSchema()), New(slab.New(), testSchema())
	defer func() { s.Free(); twin.Free() }()
	apply := func(parts ...change.Part) {
		for _, shard := range []*Shard{s, twin} {
			ch, err := change.Decode(change.Encode(nil, &change.Change{Parts: parts}))
			if err != nil {
				t.Fatal(err)
			}
			mustApply(t, shard, ch.Parts...)
		}
	}
	apply(&change.KeepOrder{Stamp: 1})
	var sent []orderMessage
	for stamp := int64(1000); stamp < 1600; stamp++ {
		var pin *Pin
		var pinned []byte
		if stamp%37 == 0 {
			pin = s.Pin()
			pinned = imageBytes(t, pin.View())
		}
		switch r.IntN(12) {
		case 0:
			id := randomMessage(r, stamp).contact
			apply(&change.Delete{IDs: idsOf(id), Tombstone: change.ExpiringTombstone, Stamp: stamp}, &change.Maintain{Stamp: stamp})
			delete(m.values, id)
			delete(m.messages, id)
			m.deleted[id] = stamp
		case 1, 2:
			msg := randomMessage(r, stamp)
			apply(upsertOf([]orderMessage{msg}, stamp, true))
			m.write(msg, true)
		default:
			var parts []change.Part
			for range 1 + r.IntN(2) {
				batch := make([]orderMessage, 1+r.IntN(8))
				for i := range batch {
					batch[i] = randomMessage(r, stamp-r.Int64N(20))
					if len(sent) > 0 && r.IntN(3) == 0 {
						batch[i] = sent[len(sent)-1-r.IntN(min(len(sent), 100))]
					}
					sent = append(sent, batch[i])
					m.write(batch[i], false)
				}
				parts = append(parts, upsertOf(batch, stamp, false))
			}
			apply(parts...)
		}
		if pin != nil {
			if !bytes.Equal(pinned, imageBytes(t, pin.View())) {
				t.Fatalf("at %d a pin has changed", stamp)
			}
			pin.Release()
			twin = restored(t, twin)
		}
		m.compare(t, s, stamp)
	}
	if !bytes.Equal(imageBytes(t, &s.View), imageBytes(t, &twin.View)) {
		t.Error("the shard that was read from images has another one")
	}
}

func (m *orderModel) compare(t *testing.T, s *Shard, stamp int64) {
	t.Helper()
	if s.LiveCount() != len(m.values) {
		t.Fatalf("at %d: %d contacts, want %d", stamp, s.LiveCount(), len(m.values))
	}
	for id, values := range m.values {
		row, _ := s.Lookup([]byte(id))
		for _, kind := range orderedKinds {
			var got schema.Value
			if c, place := s.Cell(attrOf(kind).ID, row); c != nil {
				got = c.Value(place)
			}
			if want := values[attrOf(kind).ID]; fmt.Sprint(got) != fmt.Sprint(want) {
				t.Fatalf("at %d: %s has the %s %v, want %v", stamp, id, kind, got, want)
			}
		}
		if got := s.MessageIDs(row); !slices.Equal(got, m.messages[id]) {
			t.Fatalf("at %d: %s remembers %v, want %v", stamp, id, got, m.messages[id])
		}
	}
}

func TestOnlyTheTombstonesOfErasuresLast(t *testing.T) {
	s := New(slab.New(), testSchema())
	mustApply(t, s, &change.Delete{IDs: idsOf("deleted"), Tombstone: change.ExpiringTombstone, Stamp: 10},
		&change.Delete{IDs: idsOf("erased"), Tombstone: change.LastingTombstone, Stamp: 10}, &change.Delete{IDs: idsOf("merged")})
	later := 10 + WatermarkLife.Milliseconds() + 2*expirySlack
	if s.NeedsMaintain(10+WatermarkLife.Milliseconds()) || !s.NeedsMaintain(later) {
		t.Error("housekeeping is not due just when a tombstone has expired")
	}
	mustApply(t, s, &change.Maintain{Stamp: later})
	s = restored(t, s)
	defer s.Free()
	for id, want := range map[string]bool{"deleted": false, "erased": true, "merged": false} {
		if _, has := s.DeletedAt([]byte(id)); has != want {
			t.Errorf("%s has a tombstone: %v, want %v", id, has, want)
		}
	}
}

func TestMessageFromTheFutureBlocksNoLaterOne(t *testing.T) {
	s := New(slab.New(), testSchema())
	defer s.Free()
	attr := attrOf(schema.KindInt).ID
	for i, c := range []struct{ arrived, sent, value, want int64 }{
		{arrived: 100, sent: 9000, value: 1, want: 1},
		{arrived: 200, sent: 99, value: 2, want: 1},
		{arrived: 300, sent: 101, value: 3, want: 3},
	} {
		msg := orderMessage{"ann", uint64(i + 1), c.sent, map[schema.AttrID]schema.Value{attr: {Kind: schema.KindInt, I: c.value}}}
		mustApply(t, s, upsertOf([]orderMessage{msg}, c.arrived, false))
		row, _ := s.Lookup([]byte("ann"))
		if got, _ := intAt(s.AttrChunks(attr), row); got != c.want {
			t.Errorf("after %+v the value is %d", c, got)
		}
	}
}
