package send

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Track gives the contacts that match their events. It is not atomic: each batch is durable by itself.
// edit, unless it is nil, returns what is stored of a batch, or nil. Several goroutines call it at once.
func (r Runner) Track(ctx context.Context, sch *schema.Schema, p *write.SendPlan, edit func(*change.Track) *change.Track) (node.Written, error) {
	common, err := r.Caller.CommonEvent(sch, &p.TrackPlan)
	if err != nil {
		return node.Written{}, err
	}
	current := identity.Of(r.Node, sch).Current
	if r.SkipsMerged {
		current = func(_ context.Context, ids []string) ([]string, error) { return ids, nil }
	}
	var misfits writeback.Misfits
	done, err := r.Node.TrackAudience(ctx, sch, node.Audience{
		Rows:     p.Rows,
		Numbered: len(p.Numbered) > 0,
		Events: func(rec arrow.Record, before int64) (*change.Track, error) {
			r.Caller.CountRead(rec.NumRows())
			part, err := Events(p, common, rec, before, &misfits)
			if part != nil && edit != nil {
				part = edit(part)
			}
			return part, err
		},
		Current: current,
	})
	if len(done.Rejected) > 0 && misfits.Reason == "" {
		misfits.Reason = done.Rejected[0].Reason
	}
	misfits.Count += done.Refused
	// The batches before a failure stay, so they are counted before the error is looked at.
	r.Caller.CountWritten(done, int(misfits.Count))
	if err == nil && misfits.Count > 0 {
		err = diag.New(diag.Overflow, diag.Span{}, "%s got no event: %s", phrase.Counted(misfits.Count, "contact"), misfits.Reason).
			WithHint("give the property a wider type, and repeat the statement")
	}
	return done, err
}

// Events returns the events of a batch of contacts, whose first column is the id. common is one event with all that they share, and
// before is how many rows of the audience precede them. The change may alias the batch, and is valid as long as that is.
func Events(p *write.SendPlan, common *change.Track, rec arrow.Record, before int64, misfits *writeback.Misfits) (*change.Track, error) {
	n := int(rec.NumRows())
	part := change.Pick(common, make([]uint32, n)).(*change.Track)
	// Existing keeps the write from creating again a contact who was erased since the read.
	part.Existing = true
	part.Codes = nil
	if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
		return nil, err
	}
	for _, prop := range p.Numbered {
		numbers := make([]int64, n)
		for i := range numbers {
			numbers[i] = before + int64(i) + 1
		}
		part.Props = append(part.Props, change.Column{ID: uint32(prop.ID), Type: prop.Type, Ints: numbers})
	}
	refused := writeback.Refused{Misfits: misfits}
	for _, prop := range p.RowProps {
		part.Props = append(part.Props, writeback.Column(uint32(prop.Prop.ID), prop.Prop.Type, rec.Column(prop.Item), refused.Add))
	}
	part, _ = refused.TakeFrom(part, n).(*change.Track)
	return part, nil
}
