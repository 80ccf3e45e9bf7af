package node

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// liveBase is what this node has made of the live segments that the catalog has for a base.
type liveBase struct {
	mu          sync.Mutex // held while groups are told
	definitions *live.Definitions
	schema      *schema.Schema // that they are of; nil if they were taken from a group
	// prepared are those of an edit that is on its way to the catalog.
	prepared    *live.Definitions
	preparedFor uint64 // the version that it makes
}

// lockLive returns a base's state, locked. After a start it goes on from what a group has, with its boundaries.
func (n *Node) lockLive(sch *schema.Schema) *liveBase {
	entry, _ := n.liveBases.LoadOrStore(sch.Base, &liveBase{})
	b := entry.(*liveBase)
	b.mu.Lock()
	if b.schema == nil {
		b.definitions = n.groupsOf(sch)[0].definitions(sch.Base)
	}
	return b
}

// definitionsOf returns the newest definitions that were made for a base.
func (n *Node) definitionsOf(sch *schema.Schema) *live.Definitions {
	b := n.lockLive(sch)
	defer b.mu.Unlock()
	return b.definitions
}

func (g *dataGroup) definitions(base schema.BaseID) *live.Definitions {
	if s := g.sm.live(base); s != nil {
		return s.Definitions()
	}
	return nil
}

func (n *Node) liveSource(ctx context.Context, sch *schema.Schema) *live.Source {
	return &live.Source{
		Schema: sch, Tables: n.Tables(sch), Clock: n.Clock(sch),
		Find:   func(q *plan.Query) ([]byte, error) { return n.findBoundaries(ctx, q, sch) },
		Failed: func(err error) error { return err },
	}
}

// prepareLive refuses an edited schema under which a live segment could not be evaluated. It finds boundaries and compiles before the
// catalog has the edit, because writers wait for a schema from then on. done is called when the edit has ended, one way or the other.
func (n *Node) prepareLive(ctx context.Context, next *schema.Schema) (done func(), err error) {
	if !live.Any(next) {
		return func() {}, nil
	}
	src := n.liveSource(ctx, next)
	prepared, err := n.liveCache.Draft(src, n.definitionsOf(next))
	if err != nil {
		return nil, err
	}
	prepared.Prepare(src.Clock)
	set := func(d *live.Definitions) {
		b := n.lockLive(next)
		defer b.mu.Unlock()
		b.prepared, b.preparedFor = d, next.Version
	}
	set(prepared)
	return func() { set(nil) }, nil
}

// tellSchema brings a schema to those of the groups that have a shard of its base. With live segments it goes to all of them.
func (n *Node) tellSchema(ctx context.Context, groups []*dataGroup, sch *schema.Schema) (change.Result, error) {
	if live.Any(sch) {
		return n.tellLive(ctx, groups, sch, nil)
	}
	n.liveBases.Delete(sch.Base)
	return n.inEveryGroup(ctx, groups, sch.Base, &change.Change{Parts: []change.Part{&change.Schema{To: sch}}})
}

// tellLive brings groups to a schema with live segments, to the rows that its tables have now, and to new boundaries.
func (n *Node) tellLive(ctx context.Context, groups []*dataGroup, sch *schema.Schema, renewals []live.Renewal) (change.Result, error) {
	ctx = context.WithoutCancel(ctx) // the next update is made from the outcome of this one
	b := n.lockLive(sch)
	defer b.mu.Unlock()
	if b.schema != nil && b.schema.Version > sch.Version {
		sch = b.schema
	}
	if err := n.draft(ctx, b, sch, renewals); err != nil {
		return change.Result{}, err
	}
	turns := make(chan struct{}, max(1, n.cfg.Workers-1)) // a core is left to writers
	return n.inParallel(groups, sch.Base, func(g *dataGroup) (res change.Result, err error) {
		if g.has(sch, b.definitions) {
			return res, nil
		}
		turns <- struct{}{}
		defer func() { <-turns }()
		for _, piece := range live.Update(g.definitions(sch.Base), b.definitions, sch) {
			if res, err = settle(g.Propose(ctx, liveProposal(sch.Base, piece))); err != nil {
				break
			}
		}
		return res, err
	})
}

func (g *dataGroup) has(sch *schema.Schema, d *live.Definitions) bool {
	return g.knows(sch) && g.definitions(sch.Base) == d
}

func liveProposal(base schema.BaseID, cmd []byte) replica.Proposal {
	return replica.Proposal{Kind: KindLive, Payload: append(binary.LittleEndian.AppendUint32(nil, uint32(base)), cmd...), Critical: true}
}

// draft brings a base's definitions up to date.
func (n *Node) draft(ctx context.Context, b *liveBase, sch *schema.Schema, renewals []live.Renewal) (err error) {
	src, d := n.liveSource(ctx, sch), b.definitions
	src.Failed = func(err error) error { // the catalog has the schema, and writes need it
		n.cfg.Logger.Error("a live segment is not up to date", "base", sch.Name, "err", err)
		return nil
	}
	known := b.isOf(sch)
	if !known && b.prepared != nil && b.preparedFor == sch.Version {
		d, known = b.prepared, true
	}
	if !known || !d.Follows(src.Tables) {
		d, err = n.liveCache.Draft(src, d)
	}
	if err == nil && len(renewals) > 0 {
		d, err = n.liveCache.With(d, renewals, src.Clock)
	}
	if err != nil {
		return err
	}
	d.Prepare(src.Clock)
	b.definitions, b.schema = d, sch
	return nil
}

func (b *liveBase) isOf(sch *schema.Schema) bool {
	return b.schema != nil && b.schema.Version == sch.Version
}

// liveInStep says whether all groups of a base have what the catalog has of its live segments.
func (n *Node) liveInStep(sch *schema.Schema) bool {
	b := n.lockLive(sch)
	defer b.mu.Unlock()
	return b.isOf(sch) && b.definitions.Follows(n.Tables(sch)) &&
		!slices.ContainsFunc(n.groupsOf(sch), func(g *dataGroup) bool { return !g.has(sch, b.definitions) })
}

// syncLive is tellLive outside of a change of the schema, which must be the one to bring its own steps to the groups.
func (n *Node) syncLive(ctx context.Context, sch *schema.Schema, renewals []live.Renewal) error {
	if sch = n.newest(sch); !live.Any(sch) || len(renewals) == 0 && n.liveInStep(sch) {
		return nil
	}
	n.ddl.Lock()
	defer n.ddl.Unlock()
	if sch = n.newest(sch); !live.Any(sch) {
		return nil
	}
	_, err := n.tellLive(ctx, n.groupsOf(sch), sch, renewals)
	return err
}

// renewBoundaries finds the boundaries of the segments for which due is true, and brings them to the groups. A segment for which that
// fails keeps those that it has.
func (n *Node) renewBoundaries(ctx context.Context, sch *schema.Schema, due func(*schema.Segment) bool) error {
	n.renewing.Lock()
	defer n.renewing.Unlock()
	if err := n.syncLive(ctx, sch, nil); err != nil {
		return err
	}
	sch = n.newest(sch)
	d := n.definitionsOf(sch)
	var renewals []live.Renewal
	var errs []error
	for _, seg := range d.Relative() {
		if !due(seg) {
			continue
		}
		r, err := d.Renew(seg, n.liveSource(ctx, sch))
		if errs = append(errs, err); err == nil {
			renewals = append(renewals, r)
		}
	}
	return firstError(append(errs, n.syncLive(ctx, sch, renewals)))
}

// RefreshLive is CatchUpLive that also renews all boundaries, whatever REFRESH says.
func (n *Node) RefreshLive(ctx context.Context, sch *schema.Schema) error {
	if err := n.CatchUpLive(ctx, sch); err != nil {
		return err
	}
	return n.renewBoundaries(ctx, sch, func(*schema.Segment) bool { return true })
}

// hadBoundaries says whether the groups of a base may hold boundaries, which name contacts. It waits for a CREATE that is finding some.
func (n *Node) hadBoundaries(sch *schema.Schema) bool {
	n.ddl.Lock()
	defer n.ddl.Unlock()
	return slices.ContainsFunc(n.groupsOf(sch), func(g *dataGroup) bool {
		s := g.sm.live(sch.Base)
		return s != nil && s.HadBoundaries()
	})
}
