package live

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A live segment can depend on the history of another, by ENTERED, LEFT or FOR. The tracker then keeps that history as replicated
// state. What happened before must be seeded from a feed, and feeds may have expired differently on each replica. So:
//
//  1. The leader proposes AwaitHistory. From then on every replica keeps the segment's new transitions.
//  2. The leader reads the earlier ones from its own feed, and proposes them (Shard.Seed).
//  3. Only then does it propose the definitions that need them.

// Lacks says whether the shard needs AwaitHistory and Seed before it gets definitions that reach so far back into a segment's history.
func (s *Shard) Lacks(r incremental.Reach) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tracker != nil && s.tracker.Lacks(r)
}

// upToNow is how long before the clock a window may end to count as reaching it, ms: a statement has read the clock just before.
const upToNow = 1000

// Recorded answers ENTERED, LEFT or FOR from the history that the shard keeps for live segments, with a bit for each row. ok is
// false if that does not reach far enough.
func (s *Shard) Recorded(x plan.History, liveSince int64) (rows []uint64, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tracker == nil || !s.Definitions().rules.Has(x.Segment) {
		return nil, false
	}
	from := max(x.From, liveSince)
	reach := incremental.Reach{Segment: x.Segment, From: from, WholeFrom: from}
	// A window that ends now needs only each contact's last entry and exit, not every transition.
	if x.To >= s.tracker.Clock()-upToNow {
		x.To = max(x.To, s.tracker.Clock())
		reach.WholeFrom = math.MaxInt64
	}
	if s.tracker.Lacks(reach) {
		return nil, false
	}
	if x.Fn == plan.Stayed && x.From <= liveSince {
		return nil, true
	}
	return s.tracker.Recorded(&x), true
}

// AwaitHistory returns the command from which on a shard keeps the history of a segment.
func AwaitHistory(id schema.SegmentID) []byte {
	e := section.Encoder{B: []byte{opAwaitHistory}}
	e.Uint(uint64(id))
	return e.B
}

// Seed returns the commands that bring the history of a segment from this replica's feed to all. AwaitHistory must have been applied.
//
// A command has the segment, a count of contacts, and for each its row, a count, and each transition as its stamp × 2, + 1 for an
// entry. A byte 1 follows in the last command, and then the two instants of the reach. All numbers are varints.
func (s *Shard) Seed(ctx context.Context, r incremental.Reach) (commands [][]byte, err error) {
	past, err := readPast(ctx, s.Feed(), r)
	if err != nil {
		return nil, err
	}
	since := s.Feed().CompleteSince(r.Segment)
	// There is always a last command, even without contacts, since it carries the reach.
	rows := slices.Sorted(maps.Keys(past))
	for len(commands) == 0 || len(rows) > 0 {
		var contacts section.Encoder
		n := 0
		for ; n < len(rows) && n < seedContacts && len(contacts.B) < pieceBytes/2; n++ {
			all := past[rows[n]]
			all = all[max(0, len(all)-seedTransitions):]
			contacts.Uint(uint64(rows[n]))
			contacts.Uint(uint64(len(all)))
			for _, t := range all {
				t.Stamp *= 2
				if t.Entered {
					t.Stamp++
				}
				contacts.Int(t.Stamp)
			}
		}
		e := section.Encoder{B: []byte{opSeed}}
		e.Uint(uint64(r.Segment))
		e.Uint(uint64(n))
		e.B = append(e.B, contacts.B...)
		rows = rows[n:]
		e.Bool(len(rows) == 0)
		if len(rows) == 0 {
			e.Int(max(r.From, since))
			e.Int(max(r.From, r.WholeFrom, since))
		}
		commands = append(commands, e.B)
	}
	return commands, nil
}

const (
	seedContacts    = 8192   // of one command, for which the group's writes wait some ms
	seedTransitions = 65_536 // the newest of one contact, which take half a command
)

// readPast returns the transitions that a feed has within a reach, by the rows of the contacts that still exist.
func readPast(ctx context.Context, f *feed.Feed, r incremental.Reach) (map[uint32][]incremental.PastTransition, error) {
	end := f.Next()
	reader, err := f.ReadSince(r.From, r.Segment)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	past := map[uint32][]incremental.PastTransition{}
	for ctx.Err() == nil {
		record, err := reader.Next()
		if record == nil || record.Number > end {
			return past, err
		}
		if record.Deleted {
			delete(past, record.Row)
			continue
		}
		for _, m := range record.Moves {
			if m.Segment() != r.Segment {
				continue
			}
			all := past[record.Row]
			// Before WholeFrom only the last entry and the last exit are needed. The two alternate, so the new one supersedes the last but one.
			if n := len(all); n >= 2 && all[n-2].Stamp < r.WholeFrom {
				all = slices.Delete(all, n-2, n-1)
			}
			past[record.Row] = append(all, incremental.PastTransition{Stamp: record.Stamp, Entered: m.Entered()})
		}
	}
	return nil, ctx.Err()
}

func (s *Shard) awaitHistory(d *section.Decoder) error {
	id := schema.SegmentID(d.Uint32())
	if d.End() == nil && s.tracker != nil {
		s.tracker.AwaitHistory(id)
	}
	return d.Err()
}

func (s *Shard) seed(d *section.Decoder) error {
	id := schema.SegmentID(d.Uint32())
	contacts := make([]incremental.Past, d.Count(seedContacts))
	for i := range contacts {
		contacts[i].Row = d.Uint32()
		for range d.Count(d.Left()) {
			v := d.Int()
			contacts[i].Transitions = append(contacts[i].Transitions, incremental.PastTransition{Stamp: v >> 1, Entered: v&1 != 0})
		}
	}
	var whole *incremental.Reach
	if d.Bool() {
		whole = &incremental.Reach{Segment: id, From: d.Int(), WholeFrom: d.Int()}
	}
	if d.End() == nil && s.tracker != nil {
		s.tracker.Seed(id, contacts, whole)
	}
	return d.Err()
}
