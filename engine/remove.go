package engine

import (
	"context"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// MaxRemoval is how many events MatchEvents hands out at once, about 400 KB. Only its last change has fewer.
const MaxRemoval = 8192

// MatchEvents hands the events that satisfy a plan over an event type to emit, as changes that remove them:
// of at most 8,192 events each, in the order in which they are stored, so that one change touches few blocks.
// The shard is pinned meanwhile, so emit may be slow and may apply what it gets. A part is emit's to keep.
func (s *Shard) MatchEvents(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(*change.DeleteEvents) error) error {
	pin, err := s.Pin()
	if err != nil {
		return err
	}
	defer pin.Release()
	r := removal{view: pin.View(), event: q.From, emit: emit}
	r.begin()
	a := asked[*eval.Program]{q, sch, eval.CompileWithCache}
	err = a.compiled(r.view, pin.known, pin.leaves, func(p *eval.Program) error { return p.Matches(ctx, r.add) })
	if err != nil {
		return err
	}
	return r.flush()
}

// removal gathers events to remove.
type removal struct {
	view   *storage.View
	event  schema.EventID
	emit   func(*change.DeleteEvents) error
	part   *change.DeleteEvents
	chunk  int      // of the block at hand
	codes  []uint32 // by row of that chunk: the contact's place in the part + 1, or 0
	coded  []uint16 // the rows that have a code
	events []uint32 // that match in the block at hand
	hashes []uint64 // of these
	id     []byte
}

func (r *removal) begin() {
	r.part = &change.DeleteEvents{Event: r.event}
	r.forgetCodes()
}

func (r *removal) forgetCodes() {
	for _, row := range r.coded {
		r.codes[row] = 0
	}
	r.coded = r.coded[:0]
}

func (r *removal) add(m eval.Matches) error {
	if m.Chunk != r.chunk {
		r.chunk = m.Chunk
		r.forgetCodes()
	}
	r.events = kernel.AppendRowsFrom(r.events[:0], m.Bits, 0)
	r.hashes = r.view.Events.ContentHashesOf(r.hashes[:0], m.Block, r.events)
	rows := m.Block.Rows()
	for i, e := range r.events {
		r.one(rows[e], m.Block.Time(int(e)), r.hashes[i])
		if r.part.Rows() == MaxRemoval {
			if err := r.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// one adds one event of the contact in a row of the chunk.
func (r *removal) one(row uint16, ms int64, hash uint64) {
	if missing := int(row) + 1 - len(r.codes); missing > 0 {
		r.codes = append(r.codes, make([]uint32, missing)...)
	}
	if r.codes[row] == 0 {
		r.id = r.view.AppendID(r.id[:0], uint32(r.chunk)<<16|uint32(row))
		r.part.IDs.Append(r.id)
		r.codes[row] = uint32(r.part.IDs.Len())
		r.coded = append(r.coded, row)
	}
	r.part.Codes = append(r.part.Codes, r.codes[row]-1)
	r.part.Times = append(r.part.Times, ms)
	r.part.Hashes = append(r.part.Hashes, hash)
}

func (r *removal) flush() error {
	if r.part.Rows() == 0 {
		return nil
	}
	part := r.part
	r.begin()
	return r.emit(part)
}
