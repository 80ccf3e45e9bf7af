package storage

import (
	"bytes"
	"strconv"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

const notedClock = int64(1_700_000_000_000)

// noted is a writer of which the shard must note what it changes, of a contact in each of two chunks.
type noted struct {
	name   string
	before []change.Part // written first
	write  func(s *Shard) change.Part
	attrs  []schema.AttrID
	events []schema.EventID
}

// The contacts that are written, and those that are touched afterwards.
var notedIDs, otherIDs = stringsOf("5", "66000"), stringsOf("6", "66001")

func notedSchema() *schema.Schema {
	s := petSchema()
	s.Events[0].Keep = 240 * time.Hour
	for i, name := range []string{"n", "other"} {
		s.Attrs = append(s.Attrs, schema.Attribute{ID: schema.FirstAttrID + schema.AttrID(i), Name: name, Type: schema.Type{Kind: schema.KindInt}})
	}
	s.NextAttr = schema.FirstAttrID + 2
	return s
}

func stringsOf(list ...string) (out change.Strings) {
	for _, s := range list {
		out.AppendString(s)
	}
	return out
}

func opened(ago time.Duration) *change.Track {
	at := notedClock - ago.Milliseconds()
	return &change.Track{Stamp: notedClock, Event: 1, IDs: notedIDs, Times: []int64{at, at}}
}

func numbered(ids change.Strings, attr schema.AttrID) *change.Upsert {
	return &change.Upsert{IDs: ids, Cols: []change.Column{{ID: uint32(attr), Type: schema.Type{Kind: schema.KindInt}, Ints: []int64{4, 4}}}}
}

func writers() []noted {
	pets := change.Objects{Stamp: notedClock, Event: petType, IDs: notedIDs, Objects: stringsOf("rex", "rex")}
	open, pet := []schema.EventID{1}, []schema.EventID{petType}
	always := func(p change.Part) func(*Shard) change.Part { return func(*Shard) change.Part { return p } }
	gone := pets
	gone.Delete = true
	return []noted{
		{name: "attributes", before: []change.Part{numbered(notedIDs, schema.FirstAttrID)}, write: always(numbered(notedIDs, schema.FirstAttrID)), attrs: []schema.AttrID{schema.FirstAttrID}},
		{name: "events", write: always(opened(time.Hour)), events: open},
		{name: "removed events", write: eventsOfChunks, events: open},
		{name: "objects", write: always(&pets), events: pet},
		{name: "removed objects", write: always(&gone), events: pet},
		{name: "retention", before: []change.Part{opened(300 * time.Hour)}, write: always(&change.Maintain{Stamp: notedClock}), events: open},
		{name: "deleted contacts", write: always(&change.Delete{IDs: notedIDs})},
		{name: "rows used again", before: []change.Part{&change.Maintain{}, &change.Maintain{}}, write: always(&change.Upsert{IDs: stringsOf("new", "newer")})},
	}
}

// eventsOfChunks removes the events of type 1 of both contacts.
func eventsOfChunks(s *Shard) change.Part {
	d := &change.DeleteEvents{Event: 1, IDs: notedIDs}
	for c := range s.Chunks() {
		b := s.Tile(1, c).Blocks()[0]
		d.Times = append(d.Times, b.Time(0))
		d.Hashes = append(d.Hashes, contentHashes(s.Events, b)[0])
	}
	return d
}

// TestEveryWriterIsNoted has each writer change a contact in both of two chunks, followed by a change of others: the chunks
// must tell that the contact may be another one. A shard that was just read from its image knows no more than that.
func TestEveryWriterIsNoted(t *testing.T) {
	for _, restored := range []bool{false, true} {
		s := New(slab.New(), notedSchema())
		all := &change.Upsert{}
		for i := range schema.ChunkRows + 4000 {
			all.IDs.AppendString(strconv.Itoa(i))
		}
		write(t, s, all)
		for _, w := range writers() {
			for _, part := range w.before {
				write(t, s, part)
			}
			if restored {
				s = throughImage(t, s)
			}
			pin := s.Pin()
			write(t, s, w.write(s))
			write(t, s, numbered(otherIDs, schema.FirstAttrID+1))
			w.check(t, s, pin.View())
			pin.Release()
		}
		s.Free()
	}
}

func (w *noted) check(t *testing.T, s *Shard, was *View) {
	t.Helper()
	since := was.Commit()
	for c, row := range []int{5, 66000 - schema.ChunkRows} {
		if got := s.Changed(c, w.attrs, w.events); got != since+1 {
			t.Errorf("%s: chunk %d changed last by commit %d, want %d", w.name, c, got, since+1)
		}
		if got := was.Changed(c, w.attrs, w.events); got > since {
			t.Errorf("%s: a pin of commit %d knows of a change by commit %d", w.name, since, got)
		}
		rows := make([]uint64, kernel.RowWords)
		if s.Touched(c, since, rows) && rows[row>>6]>>(row&63)&1 == 0 {
			t.Errorf("%s: row %d of chunk %d is not among those that were touched", w.name, row, c)
		}
		if since > 0 && was.Touched(c, since-1, rows) {
			t.Errorf("%s: a pin says which rows were touched", w.name)
		}
	}
}

func write(t *testing.T, s *Shard, part change.Part) {
	t.Helper()
	p, err := s.Prepare(&change.Change{Parts: []change.Part{part}})
	if err != nil {
		t.Fatal(err)
	}
	p.Commit()
}

func throughImage(t *testing.T, s *Shard) *Shard {
	t.Helper()
	var b bytes.Buffer
	if err := WriteImage(&s.View, &b); err != nil {
		t.Fatal(err)
	}
	again, err := ReadImage(s.arena.Allocator(), &b)
	if err != nil {
		t.Fatal(err)
	}
	s.Free()
	return again
}
