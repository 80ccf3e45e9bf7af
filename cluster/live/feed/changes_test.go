package feed

import (
	"bytes"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

func changeOf(table schema.SegmentID, stamp int64, row uint32, id, ref string) *transition.Contact {
	return &transition.Contact{Stamp: stamp, Row: row, ID: []byte(id), Moves: []transition.Move{transition.MoveOf(table, true)}, Event: []byte(ref)}
}

func TestChangesAreKeptByTime(t *testing.T) {
	const records, kept = 40_000, 20_000 // one a second; either is many times Keep
	table := schema.ContactsTable.ChangesID()
	f := thinning(Config{Dir: t.TempDir(), Keep: 32 << 10}, nil)
	defer f.Close()
	f.KeepChanges(kept * time.Second)
	for i := range records {
		f.Add(changeOf(table, 1_790_000_000_000+1000*int64(i), uint32(i%100), "", "reference"))
		if i%1000 == 999 {
			f.Flush()
		}
	}
	f.Tidy()
	if first := f.First(table); first > records-kept || first < (records-kept)/2 {
		t.Errorf("the changes are kept from the number %d on, want a little before %d", first, records-kept)
	}
}

func TestErasureLeavesOnlyTheKeyOfChanges(t *testing.T) {
	visits := schema.EventID(1).ChangesID()
	f := thinning(Config{}, nil)
	defer f.Close()
	for _, id := range []string{"ann", "bob"} { // one after the other in the same row
		f.Add(changeOf(visits, 1, 7, "", "time of "+id))
		f.Add(changeOf(schema.DeletionsFeed, 1, 7, id, "key "+id[:1]))
		f.Add(&transition.Contact{Stamp: 1, Row: 7, ID: []byte(id), Deleted: true})
	}
	f.Flush()
	if err := f.Erase([]uint64{HashID([]byte("bob"))}); err != nil {
		t.Fatal(err)
	}
	state := f.Checkpoint().State()
	for text, stays := range map[string]bool{"bob": false, "key b": true, "time of ann": true, "key a": true} {
		if bytes.Contains(state, []byte(text)) != stays {
			t.Errorf("%q stays: %v, want %v", text, !stays, stays)
		}
	}
}
