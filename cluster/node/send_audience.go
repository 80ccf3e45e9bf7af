package node

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A send pins all shards before it reads the first. Read one after the other, they would not show a contact who is merged from a later
// group into an earlier one.

// Audience says who gets the events of a send.
type Audience struct {
	Rows *plan.Query
	// Events returns the events of a batch of rows, or nil. With Numbered, before is how many rows of the audience precede the batch, in an
	// order that is the same in every run. Several goroutines call it at once.
	Events   func(rec arrow.Record, before int64) (*change.Track, error)
	Numbered bool
	// Current returns for each id the contact into which it was merged, or the id itself.
	Current func(ctx context.Context, ids []string) ([]string, error)
}

// TrackAudience is Rewrite for changes that give the contacts events. The send must have begun. The event of a contact who is merged
// meanwhile goes to the target.
func (n *Node) TrackAudience(ctx context.Context, sch *schema.Schema, a Audience) (Written, error) {
	s := &sendRun{Audience: a, n: n, schema: sch}
	ctx = WithHorizon(ctx, sch, RecentHorizon(ctx, n, sch), nil)
	total, err := s.writeAudience(ctx)
	// These come last, so that a target who is in the audience too gets its own values.
	for i := 0; i < len(s.redirected) && err == nil; i++ {
		var w Written
		w, err = s.write(ctx, s.redirected[i])
		total = sum([]Written{total, w})
	}
	return total, err
}

// sendRun is one run of a send.
type sendRun struct {
	Audience
	n      *Node
	schema *schema.Schema

	mu         sync.Mutex
	redirected []*change.Track // events of merged contacts, under the ids of their targets
}

func (s *sendRun) readOp() readOp {
	if s.Numbered {
		return opNumberedSend
	}
	return opSend
}

func (s *sendRun) writeAudience(ctx context.Context) (Written, error) {
	r, err := s.n.begin(ctx, newTask(ctx, s.readOp(), s.Rows, s.schema))
	if err != nil {
		return Written{}, err
	}
	defer r.close()
	counters, err := r.rowCounters(ctx)
	if err != nil {
		return Written{}, err
	}
	return r.writeBatches(ctx, func(ctx context.Context, id groupID, rec arrow.Record) (Written, error) {
		before := counters[id].Add(rec.NumRows()) - rec.NumRows()
		events, err := s.Events(rec, before)
		if err != nil || events == nil {
			return Written{}, err
		}
		w, err := s.n.writeGroup(ctx, id, s.schema, &change.Change{Parts: []change.Part{events}}, s.batch())
		if err == nil {
			err = s.redirect(ctx, events, &w)
		}
		return w, err
	})
}

// batch has the writes stamped no earlier than the send's clock, so that nothing that they cause is dated before it.
func (s *sendRun) batch() Batch { return Batch{notBefore: s.Rows.Clock} }

// write stores events in any groups.
func (s *sendRun) write(ctx context.Context, events *change.Track) (Written, error) {
	w, err := s.n.Write(ctx, s.schema, &change.Change{Parts: []change.Part{events}}, s.batch())
	w.countRejected()
	if err == nil {
		err = s.redirect(ctx, events, &w)
	}
	return w, err
}

// redirect keeps for their targets the events that a write did not store because their contacts were merged. Those no longer count as
// Missing. A contact who was merged just after the write is among them, and its target drops the repeat.
func (s *sendRun) redirect(ctx context.Context, events *change.Track, w *Written) error {
	if w.Missing == 0 {
		return nil
	}
	rows, ids, err := s.missingAmong(ctx, events)
	if err != nil {
		return err
	}
	current, err := s.Current(ctx, ids)
	if err != nil {
		return err
	}
	var merged []uint32
	var targets change.Strings
	for i, id := range ids {
		if current[i] != id {
			merged = append(merged, rows[i])
			targets.AppendString(current[i])
		}
	}
	if len(merged) == 0 {
		return nil
	}
	w.Missing -= min(w.Missing, uint64(len(merged)))
	moved := change.Pick(events, merged).(*change.Track)
	moved.IDs = targets
	moved.Codes = nil
	s.mu.Lock()
	defer s.mu.Unlock()
	s.redirected = append(s.redirected, moved)
	return nil
}

// missingAmong returns the rows of the events whose contacts do not exist, and their ids.
func (s *sendRun) missingAmong(ctx context.Context, events *change.Track) (rows []uint32, missing []string, err error) {
	ids := make([]string, events.IDs.Len())
	for i := range ids {
		ids[i] = string(events.IDs.At(i))
	}
	known, err := s.n.Known(ctx, s.schema, ids)
	if err != nil {
		return nil, nil, err
	}
	for i, id := range ids {
		if !known[i] {
			rows = append(rows, uint32(i))
			missing = append(missing, id)
		}
	}
	return rows, missing, nil
}

// rowCounters returns for each group the counter that numbers its rows. In opNumberedSend each begins after the rows of the groups before
// it. In other operations the groups share one.
func (r *openRead) rowCounters(ctx context.Context) (counters [schema.Groups]*atomic.Int64, err error) {
	if r.op != opNumberedSend {
		shared := new(atomic.Int64)
		for id := range counters {
			counters[id] = shared
		}
		return counters, nil
	}
	counted := make([]partial, len(r.opened))
	err = eachFragment(ctx, r.fragments, func(ctx context.Context, i int) (err error) {
		counted[i], err = r.opened[i].evaluate(ctx, nil)
		return err
	})
	before := int64(0)
	for id := range counters {
		counters[id] = new(atomic.Int64)
		counters[id].Store(before)
		for _, fragment := range counted {
			before += int64(fragment.groupRows[groupID(id)])
		}
	}
	return counters, err
}
