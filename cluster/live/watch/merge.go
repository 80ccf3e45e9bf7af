package watch

import (
	"context"
	"math"

	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// What one Poll does at most.
const (
	maxPollRecords = 1 << 16 // read from the feeds, wanted or not
	maxPollBytes   = 1 << 20 // of ids and fields; the transition that reaches it is the last
)

// groupFeed reads the feed of one group at its leader: a localFeed or a remoteFeed.
type groupFeed interface {
	// Next, Skip, Number, Hash and Branch are those of a feed.Reader that may leave out the records of other segments.
	Next() (*feed.Record, error)
	Skip([]schema.SegmentID) bool
	Number() uint64
	Hash() uint64
	Branch() uint32
	// needsFetch says that Next has nothing only because the records are still on another node.
	needsFetch() bool
	// end returns the number after the feed's last transition.
	end() uint64
	// fields returns values of the contact of the last record; on this node, of the contact that had any id at a moment.
	fields(id []byte, at feed.Moment, attrs []schema.AttrID) ([]schema.Value, error)
	page(context.Context, *pageRequest) (*memberPage, error)
}

// feedSource is the feed of one group as a subscription reads it.
type feedSource struct {
	index       int // of the group within the base
	reader      groupFeed
	record      feed.Record // the moves of the reader's last record that the position has not passed
	fingerprint fingerprint // of its number in the position
	limit       uint64      // no record is read from this number on
}

// transitionBatch is the answer of one Poll.
type transitionBatch struct {
	transitions    []Transition
	limit          int
	records, bytes int
}

func (b *transitionBatch) full() bool {
	return len(b.transitions) >= b.limit || b.records >= maxPollRecords || b.bytes >= maxPollBytes
}

// merge is a k-way merge: it adds the transitions of some sources to a batch, the oldest first. done says that it has drained them all.
func (s *Subscription) merge(sources []*feedSource, b *transitionBatch) (done bool, err error) {
	// First bring each source to its next wanted move. One with no news of the watched segments jumps to its end without decoding.
	for _, src := range sources {
		if len(src.record.Moves) == 0 && src.limit == math.MaxUint64 && src.reader.Skip(s.segments) {
			s.advance(src, src.reader.Number())
		} else if err := s.seek(src, b); err != nil {
			return false, err
		}
	}
	var last *feedSource // of the batch's last transition, while that transition's record has more moves
	for !b.full() {
		var oldest *feedSource
		for _, src := range sources {
			// The oldest transition may be one that is still on another node, so the merge stops until the next fetch.
			if len(s.links) > 0 && len(src.record.Moves) == 0 && src.reader.needsFetch() {
				return false, nil
			}
			if len(src.record.Moves) > 0 && (oldest == nil || src.record.Stamp < oldest.record.Stamp) {
				oldest = src
			}
		}
		if oldest == nil {
			return true, nil
		}
		r := &oldest.record
		t := Transition{Segment: r.Moves[0].Segment(), Entered: r.Moves[0].Entered(), At: r.Stamp, Group: oldest.index, Number: r.Number, Row: r.Row}
		t.Due = r.DueOf(0)
		t.Cause = r.Cause
		t.Silent = r.Silent
		t.Epoch = r.Epoch
		t.KeyOffset = r.KeyOffset
		t.Event = eventref.Ref(r.Event)
		b.bytes += len(r.Event)
		if err := s.readContact(&t, r.ID, oldest == last, b); err != nil {
			return false, err
		}
		// The position moves only after the fields were read, so that an error there loses no transition.
		s.skipMoves(oldest, 1)
		t.Position = s.at
		b.transitions = append(b.transitions, t)
		records := b.records
		if err := s.seek(oldest, b); err != nil {
			return false, err
		}
		last = oldest
		if b.records != records { // seek has gone on to another record, which may be another contact's
			last = nil
		}
	}
	return false, nil
}

// seek skips moves until the first of src.record is wanted, or the source has none for now.
func (s *Subscription) seek(src *feedSource, b *transitionBatch) error {
	for {
		for i, m := range src.record.Moves {
			if s.watches(m.Segment()) && !s.hasYetToList(src.record.Row, m.Segment()) {
				s.skipMoves(src, i)
				return nil
			}
		}
		s.skipMoves(src, len(src.record.Moves))
		if b.full() || src.reader.Number() >= src.limit {
			return nil
		}
		record, err := src.reader.Next()
		if record == nil {
			return err
		}
		src.record = *record
		if len(record.Moves) == 0 {
			s.advance(src, record.Number)
		}
		b.records++
	}
}

// skipMoves moves the position past the first n moves of src.record.
func (s *Subscription) skipMoves(src *feedSource, n int) {
	if n > 0 {
		src.record.Moves = src.record.Moves[n:]
		src.record.Number += uint64(n)
		s.advance(src, src.record.Number)
	}
}

// advance sets a source's number in the position. The number must lie within its reader's last record, or at the end of that.
func (s *Subscription) advance(src *feedSource, number uint64) {
	s.updateFingerprint(src)
	s.at.numbers[src.index] = number
	s.at.history = s.fingerprint.history()
	s.at.branch = s.fingerprint.branch
}

// readContact sets the contact of the batch's next transition, and reads its fields unless it has them. The transitions of one record
// or listed row share both. Nothing else shows that two are of one contact: the next holder of an id may get the same row in the same
// millisecond.
func (s *Subscription) readContact(t *Transition, id []byte, sharesLast bool, b *transitionBatch) (err error) {
	if n := len(b.transitions); sharesLast {
		t.Contact = b.transitions[n-1].Contact
		t.Fields = b.transitions[n-1].Fields
	} else {
		t.Contact = string(id)
		if len(s.fields) > len(t.Fields) {
			t.Fields, err = s.sources[t.Group].reader.fields(id, t.Moment(), s.fields)
		}
	}
	b.bytes += len(id) + memoryOfValues(t.Fields)
	return err
}

// Moment returns when the transition's id meant its contact.
func (t *Transition) Moment() feed.Moment {
	if t.Initial {
		return feed.Moment{At: t.At}
	}
	return feed.Moment{At: t.At, After: t.Number + 1}
}

// memoryOfValues estimates how many bytes some values take.
func memoryOfValues(values []schema.Value) (bytes int) {
	const valueBytes = 64
	for i := range values {
		bytes += valueBytes + len(values[i].S)
		for _, text := range values[i].Set {
			bytes += valueBytes + len(text)
		}
	}
	return bytes
}

// AttributesOf returns values of a contact, all null if the shard does not hold it.
func AttributesOf(shard *engine.Shard, id []byte, attrs []schema.AttrID) ([]schema.Value, error) {
	values := make([]schema.Value, len(attrs))
	if shard == nil || len(id) == 0 || len(attrs) == 0 {
		return values, nil
	}
	return values, shard.Read(func(v *storage.View) error {
		row, ok := v.Lookup(id)
		if !ok {
			return nil
		}
		for i, attr := range attrs {
			if attr == schema.AttrIDOf {
				values[i] = schema.Value{Kind: schema.KindText, S: string(id)}
			} else if column, place := v.Cell(convertedAttr(v.Schema(), attr), row); column != nil {
				values[i] = column.Value(place).Clone()
			}
		}
		return nil
	})
}

// convertedAttr returns the id that an attribute has after the changes of type that a schema has finished.
func convertedAttr(sch *schema.Schema, id schema.AttrID) schema.AttrID {
	for _, c := range sch.Conversions { // the oldest first
		if c.Event == 0 && !c.Pending && c.From == uint32(id) {
			id = schema.AttrID(c.To)
		}
	}
	return id
}
