package storage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// dealt exports shards into so many new ones.
func dealt(t *testing.T, count int, sources ...*Shard) (targets []*Shard) {
	var senders []func([]byte) error
	for range count {
		s := New(slab.New(), sources[0].schema)
		t.Cleanup(s.Free)
		targets = append(targets, s)
		senders = append(senders, func(piece []byte) error {
			p, err := s.PrepareImport(piece)
			if err == nil {
				p.Commit()
			}
			return err
		})
	}
	for _, s := range sources {
		targetOf := make([]uint8, s.Rows())
		for row := range targetOf {
			targetOf[row] = uint8(change.GroupOf(s.ID(uint32(row)), count))
		}
		if err := Export(&s.View, targetOf, senders); err != nil {
			t.Fatal(err)
		}
	}
	return targets
}

func splitAndJoined(t *testing.T, s *Shard) *Shard {
	joined := dealt(t, 1, dealt(t, 4, s)...)[0]
	if StateHash(&joined.View) != StateHash(&s.View) {
		t.Error("the copy has another hash")
	}
	return joined
}

func TestExportEqualsTheModel(t *testing.T) {
	testseed.SkipIfQuick(t)
	seed := testseed.Draw(t)
	w, z := newWorld(t, seed, 500), newZoo(t, seed)
	w.apply(w.track(5 * pieceRows))
	for range 40 {
		w.step()
		z.step(50, 30, 10)
	}
	w.check(&splitAndJoined(t, w.s).View, w.model)
	z.check(&splitAndJoined(t, z.s).View)
}

func TestExportKeepsWhatStatementsCannotSee(t *testing.T) {
	const attr, event = schema.FirstAttrID, schema.EventID(1)
	sch := &schema.Schema{
		Version: 1, NextAttr: attr + 1, NextEvent: event + 1, NextProp: schema.FirstPropID,
		Attrs:  []schema.Attribute{{ID: attr, Name: "n", Type: positionType}},
		Events: []schema.EventType{{ID: event, Name: "e", HasID: true}},
	}
	s := New(slab.New(), sch)
	defer s.Free()
	s.DrawSerials(func(schema.EventID) (uint64, bool) { return 1, true })
	position := change.Position(3, 4)
	write(t, s, &change.Upsert{
		Stamp: 900, IDs: stringsOf("a"), Cols: []change.Column{{ID: uint32(attr), Type: positionType, Ints: []int64{1}}},
		Messages: change.Messages{Times: []int64{800}, IDs: []uint64{77}, Positions: []int64{position}},
	})
	write(t, s, &change.Track{Event: event, IDs: stringsOf("a", "a"), Times: []int64{1, 1e12}, EventIDs: []uint64{5, 5}, NearIDs: true})
	write(t, s, &change.Delete{Stamp: 950, IDs: stringsOf("gone"), Tombstone: change.LastingTombstone})
	hidden := func(s *Shard) string {
		row, _ := s.Lookup([]byte("a"))
		written, _ := s.WriteTime(attr, row)
		text := fmt.Sprint(written, s.WritePosition(attr, row) == position, s.MessageIDs(row), s.orderedSince, s.WasErased([]byte("gone")))
		for _, e := range s.Events.Timeline(nil, row) {
			text += fmt.Sprint(" serial ", e.Block.Serial(e.Index))
		}
		return text
	}
	for range 2 { // the second time the tombstone has a key
		copied := splitAndJoined(t, s)
		write(t, copied, &change.Track{Event: event, IDs: stringsOf("a"), Times: []int64{7}, EventIDs: []uint64{5}})
		if got := hidden(copied); got != hidden(s) || !strings.HasPrefix(got, "800 true [77] 900 true") || strings.Count(got, "serial") != 2 {
			t.Errorf("the copy has %s, the original %s", got, hidden(s))
		}
		write(t, s, &change.SetHashKey{Key: change.HashKey{1, 2}})
	}
}
