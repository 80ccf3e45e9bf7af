package storage

import (
	"fmt"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/internal/splitmix"
	"github.com/musterdb/muster/storage/schema"
)

// Logs hold these hashes, so they must stay as they are, however many events are hashed at once.
func TestContentHashesKeepTheirValues(t *testing.T) {
	const events = 1000
	s := newDiary(t, 0, 1).s
	track := &change.Track{Stamp: 1_000_000, Event: 1}
	var rows change.Rows
	want := make([]uint64, events) // by time
	for i := range int64(events) {
		track.IDs.AppendString("c")
		track.Times = append(track.Times, i)
		rows.Begin()
		if i%5 != 0 {
			rows.Put(16, schema.Type{Kind: schema.KindInt}, change.OpSet, schema.Value{Kind: schema.KindInt, I: i})
			want[i] += splitmix.Mix(splitmix.Mix(16) ^ splitmix.Mix(uint64(i)))
		}
		if text := fmt.Sprintf("%0*d", int(i%400), i%700); i%7 != 0 {
			rows.Put(17, schema.Type{Kind: schema.KindText}, change.OpSet, schema.Value{Kind: schema.KindText, S: text})
			want[i] += splitmix.Mix(splitmix.Mix(17) ^ xxh3.HashString(text))
		}
	}
	track.Props = rows.Columns()
	prepared, err := s.Prepare(&change.Change{Parts: []change.Part{track}})
	if err != nil {
		t.Fatal(err)
	}
	prepared.Commit()
	seen := 0
	for _, b := range s.Tile(1, 0).Blocks() {
		for e, together := range contentHashes(s.Events, b) {
			alone := s.Events.ContentHashesOf(nil, b, []uint32{uint32(e)})[0]
			if hash := want[b.Time(e)]; together != hash || alone != hash {
				t.Fatalf("the event at %d has the hash %x among all and %x alone, want %x", b.Time(e), together, alone, hash)
			}
			seen++
		}
	}
	if seen != events {
		t.Errorf("%d events are stored", seen)
	}
}
