package node

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/backups"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// What a node needs of the record of choices. That lies above it, since it must know who was merged into whom.

// WriteObserver is told of the writes and erasures that go through a node. Its error fails them.
type WriteObserver interface {
	// BeforeWrite may return a function that runs once the write has succeeded, before it is acknowledged.
	BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (after func() error, _ error)
	// MayBeOverruled says whether that function may take a contact out of a live segment that the write puts it into.
	MayBeOverruled(ctx context.Context, sch *schema.Schema, parts []change.Part) (bool, error)
	// AfterInputChange runs before a change of a list, a look-up or a static segment is acknowledged. A channel may read that.
	AfterInputChange(ctx context.Context, sch *schema.Schema) error
	// BeforeReplacement runs before a static segment that a channel reads gets other members. The attributes are those of the two segments.
	BeforeReplacement(ctx context.Context, sch *schema.Schema, present, next schema.AttrID) error
	BeforeErasure(ctx context.Context, sch *schema.Schema, ids [][]byte) error

	// Serve answers CallRecord on the catalog's leader.
	Serve(ctx context.Context, base schema.BaseID, request any) (answer any, _ error)
	// Settle has the record follow the shards' logs of consents. It returns how far it has, by the place of the group in the base.
	Settle(ctx context.Context, sch *schema.Schema) (passed []uint64, _ error)
	// Refusals evaluates the rules for some recipients on a channel, without the cache.
	Refusals(ctx context.Context, sch *schema.Schema, channel string, recipients []scalar.Recipient) ([][]tables.Fact, error)

	// CompareConsents finds the noes that a restore would undo.
	CompareConsents(ctx context.Context, present, restored *schema.Schema) (ConsentChanges, error)
	// FollowRestore fits the record to the restored contacts. It returns those whose later yes is undone, by channel.
	FollowRestore(ctx context.Context, restored *schema.Schema, how Restoration) (undone map[string][]string, _ error)
}

// ConsentChanges is the result of WriteObserver.CompareConsents.
type ConsentChanges = backups.ConsentChanges

// Restoration is what WriteObserver.FollowRestore is told.
type Restoration = backups.Restoration

func (h host) CompareConsents(ctx context.Context, present, restored *schema.Schema) (ConsentChanges, error) {
	o, err := h.n.recordObserver()
	if err != nil {
		return ConsentChanges{}, err
	}
	return o.CompareConsents(ctx, present, restored)
}

func (h host) FollowRestore(ctx context.Context, restored *schema.Schema, how Restoration) (map[string][]string, error) {
	if o, err := h.n.recordObserver(); err == nil {
		return o.FollowRestore(ctx, restored, how)
	}
	// A program that embeds the node may set an observer later. Without the progress of a predecessor, that rebuilds the caches.
	facts := h.n.cat.Tables(restored).Facts()
	if facts.Progress() == "" {
		return nil, nil
	}
	forget := &catalog.RecordChange{Version: facts.Version(), Removals: tables.EncodeRecordRows([]tables.RecordRow{tables.ProgressRow("{}")})}
	_, err := h.n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpChangeRecord, Base: restored.Base, Record: forget})
	return nil, err
}

func (h host) Refusals(ctx context.Context, sch *schema.Schema, channel string, recipients []scalar.Recipient) ([][]tables.Fact, error) {
	o, err := h.n.recordObserver()
	if err != nil {
		return nil, err
	}
	return o.Refusals(ctx, sch, channel, recipients)
}

// recordObserver also serves a node that is still starting.
func (n *Node) recordObserver() (WriteObserver, error) {
	if o := n.observer.Load(); o != nil {
		return *o, nil
	}
	if n.cfg.RestoreObserver == nil {
		return nil, errors.New("this node records no choices")
	}
	return n.cfg.RestoreObserver(n), nil
}

// ObserveWrites sets the observer of a node.
func ObserveWrites(n *Node, o WriteObserver) { n.observer.Store(&o) }

// observed runs a write between the two calls of the node's observer.
func observed[T any](ctx context.Context, n *Node, sch *schema.Schema, parts []change.Part, isLoad bool, write func(context.Context) (T, error)) (done T, err error) {
	o := n.observer.Load()
	if o == nil || sch.Options.Frozen {
		return write(ctx)
	}
	after, err := (*o).BeforeWrite(ctx, sch, parts, isLoad)
	if err != nil {
		return done, n.explainReplaced(ctx, sch, err)
	}
	if after == nil {
		return write(ctx)
	}
	step, err := n.holdIfOverruled(ctx, *o, sch, parts)
	if err != nil {
		return done, n.explainReplaced(ctx, sch, err)
	}
	if done, err = write(step.Context(ctx)); err == nil {
		err = unrecordedConsent(ctx, after())
	}
	_, unended := step.End(ctx)
	return done, cmp.Or(err, unended)
}

// holdIfOverruled returns a step that holds the transitions of a write until the record has followed it, or nil if they need not wait.
func (n *Node) holdIfOverruled(ctx context.Context, o WriteObserver, sch *schema.Schema, parts []change.Part) (step *Step, _ error) {
	op := n.live.operationOf(ctx, sch)
	if op.ID != 0 || !n.HoldsTransitions(sch) {
		return nil, nil
	}
	mayBe, err := o.MayBeOverruled(ctx, sch, parts)
	if mayBe && err == nil {
		step = n.NewStep(live.Operation{Cause: cmp.Or(op.Cause, transition.Write), Silent: op.Silent, History: op.History})
		step.Hold(sch)
	}
	return step, err
}

// beforeReplacement tells the node's observer if a segment that is being built will replace one that a channel reads. The observer may
// change the schema, so the caller must not hold its lock.
func (n *Node) beforeReplacement(ctx context.Context, base schema.BaseID, id schema.SegmentID, check func(*schema.Schema) error) error {
	sch, next, err := n.buildingSegment(base, id)
	if err != nil {
		return err
	}
	o := n.observer.Load()
	present, exists := sch.Segment(next.Name)
	if o == nil || !exists || !slices.ContainsFunc(sch.ReadBy(sch.Channels), func(d *schema.Segment) bool { return d.ID == present.ID }) {
		return nil
	}
	if err := check(sch); err != nil {
		return err
	}
	return (*o).BeforeReplacement(ctx, sch, present.Attr, next.Attr)
}

// afterInputChange tells the node's observer, if a channel depends on a definition that the change may concern. sch may be nil.
func (n *Node) afterInputChange(ctx context.Context, sch *schema.Schema, mayConcern func(*schema.Segment) bool) error {
	o := n.observer.Load()
	if o == nil || sch == nil || !slices.ContainsFunc(sch.ReadBy(sch.Channels), mayConcern) {
		return nil
	}
	return unrecordedConsent(ctx, (*o).AfterInputChange(ctx, sch))
}

type writerKey struct{}

// WrittenBy returns the context for the writes of a provider or a merge.
func WrittenBy(ctx context.Context, w change.Writer) context.Context {
	return context.WithValue(ctx, writerKey{}, w)
}

// WriterOf returns the writer of a context, or 0.
func WriterOf(ctx context.Context) change.Writer {
	w, _ := ctx.Value(writerKey{}).(change.Writer)
	return w
}

// writerForShards returns the writer that the header of a change names.
func (n *Node) writerForShards(ctx context.Context) change.Writer {
	if w := WriterOf(ctx); w != 0 && n.cat.ClusterVersion() >= catalog.VersionOfSafeDefaults {
		return w
	}
	return 0
}

// unrecordedConsent explains a failure of an observer after a write. err may be nil.
func unrecordedConsent(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the rows are written, but what they say about consent could not be recorded (%s)", refusal(err).Msg).
		WithHint("send the write again, under the same idempotency key if it has one").Because(diag.OutcomeUnknown)
}

// OutsideOperation returns a context whose changes take effect at once. They keep the cause of the operation, and stay silent if that is.
func OutsideOperation(ctx context.Context) context.Context {
	op, _ := ctx.Value(operationKey{}).(live.Operation)
	return WithOperation(ctx, live.Operation{Cause: op.Cause, Silent: op.Silent})
}

// OriginOf returns that of the transitions which the changes of a context cause.
func OriginOf(ctx context.Context) transition.Origin {
	op, _ := ctx.Value(operationKey{}).(live.Operation)
	return transition.OriginOf(op.Cause, op.Silent)
}

// LockUpgrade lets one goroutine of a node at a time upgrade the data of a base.
func LockUpgrade(n *Node, base schema.BaseID) (unlock func()) {
	n.upgrading.Lock(base)
	return func() { n.upgrading.Unlock(base) }
}
