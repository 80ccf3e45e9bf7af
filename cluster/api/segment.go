package api

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// filling are the static segments that this service fills. One that is being built and is not among them is
// what a request left that could not clean up.
type filling struct {
	mu  sync.Mutex
	all map[segmentKey]bool
}

type segmentKey struct {
	base schema.BaseID
	id   schema.SegmentID
}

func (f *filling) set(k segmentKey, on bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.all == nil {
		f.all = map[segmentKey]bool{}
	}
	f.all[k] = on
	if !on {
		delete(f.all, k)
	}
}

func (f *filling) has(k segmentKey) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.all[k]
}

// createSegment carries out CREATE SEGMENT.
func (x *execution) createSegment(ctx context.Context, stmt *ast.CreateSegment) error {
	if stmt.File != nil {
		return diag.New(diag.Invalid, stmt.File.At, "the server reads no files").
			WithHint("run the statement through the client, which reads the file and sends its ids: muster query -c \"CREATE STATIC SEGMENT …\"")
	}
	if stmt.Kind == ast.SegmentStatic {
		return x.createStatic(ctx, stmt)
	}
	what := "segment "
	if stmt.Kind == ast.SegmentLive {
		what = "live segment "
	}
	how, triggers, err := x.putSegment(ctx, stmt.Name.Name, stmt.Options, func(now *schema.Schema) (*schema.Segment, error) {
		return x.definedSegment(stmt, now, x.options(now))
	})
	return x.done(err, "%s%s %s%s", what, stmt.Name.Name, how, triggers)
}

// createWaterfall carries out CREATE WATERFALL.
func (x *execution) createWaterfall(ctx context.Context, stmt *ast.CreateWaterfall) error {
	how, triggers, err := x.putSegment(ctx, stmt.Name.Name, stmt.Options, func(now *schema.Schema) (*schema.Segment, error) {
		return x.definedWaterfall(stmt, now, x.options(now))
	})
	return x.done(err, "waterfall %s %s with %s%s", stmt.Name.Name, how, phrase.Counted(uint64(len(stmt.Parts)), "part"), triggers)
}

// putSegment stores the conditions that bound returns. It says in words whether they are new, and what triggers get.
func (x *execution) putSegment(ctx context.Context, name string, options []ast.Option, bound func(*schema.Schema) (*schema.Segment, error)) (how, triggers string, _ error) {
	op, err := x.beginDefinition(options)
	if err != nil {
		return "", "", err
	}
	replaced := false
	_, err = op.store.ChangeSchema(op.replacing(ctx, name), op.sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		_, replaced = now.Segment(name)
		seg, err := bound(now)
		if err != nil {
			return nil, err
		}
		return withSegment(now, seg), nil
	})
	got, err := op.end(ctx, err)
	return protocol.Defined(replaced, op.effects.DryRun), got.Text(op.effects.DryRun), err
}

// replacing returns the context in which a segment gets its name. A new one moves nobody.
func (o *operation) replacing(ctx context.Context, name string) context.Context {
	if _, exists := o.sch.Segment(name); exists {
		return o.counted(ctx)
	}
	return o.step.Context(ctx)
}

// withSegment returns the schema with a segment, in place of the one with its id if there is one.
func withSegment(now *schema.Schema, seg *schema.Segment) *schema.Schema {
	next := now.Clone()
	i := slices.IndexFunc(next.Segments, func(g schema.Segment) bool { return g.ID == seg.ID })
	if i < 0 {
		next.Segments = append(next.Segments, *seg)
		next.NextSegment = catalog.NextSegment(now) + 1
		return next
	}
	next.Segments[i] = *seg
	return next
}

// createStatic carries out CREATE STATIC SEGMENT with a condition or with ids.
func (x *execution) createStatic(ctx context.Context, stmt *ast.CreateSegment) error {
	op, err := x.beginDefinition(stmt.Options)
	if err != nil {
		return err
	}
	b, err := op.beginStatic(ctx, stmt, x.req.Params)
	if err != nil {
		return err
	}
	if stmt.Where != nil {
		b.fill = func() (node.Written, error) { return x.fillByCondition(ctx, b, stmt.Where) }
	} else {
		b.fill = func() (node.Written, error) { return x.fillByIDs(ctx, b, stmt.IDs) }
	}
	res, err := b.finish(ctx, stmt.Replace)
	x.query.done.Store(max(x.query.done.Load(), rowsWritten(res)))
	return x.done(err, "%s", res.String())
}

// building is a static segment that is being filled.
type building struct {
	*Session
	op      *operation
	filling *filling       // the service's, or in a dry run one of its own
	sch     *schema.Schema // under which the base is read; it has the segment, unless this is a dry run
	seg     schema.Segment
	clock   int64
	fill    func() (node.Written, error)
}

// beginStatic makes the segment that is to be filled. If it fails, the operation has ended.
func (o *operation) beginStatic(ctx context.Context, stmt *ast.CreateSegment, params map[string]schema.Value) (*building, error) {
	b := &building{Session: o.session, op: o, filling: &o.session.filling}
	if o.effects.DryRun {
		b.filling = &filling{}
	}
	if err := b.begin(ctx, stmt, params); err != nil {
		_, err = o.end(ctx, err)
		return nil, err
	}
	if o.effects.DryRun {
		b.sch = o.sch
	}
	return b, nil
}

func (b *building) begin(ctx context.Context, stmt *ast.CreateSegment, params map[string]schema.Value) (err error) {
	if err := b.dropLeftover(ctx, stmt.Name); err != nil {
		return err
	}
	if err := b.node.SyncClock(ctx, b.op.sch); err != nil { // the segment's clock is read once
		return err
	}
	var key segmentKey
	// The outcome of what makes and what publishes a segment is waited for: cancelled on its way it could take
	// effect after all, when nobody cleans up any more.
	b.sch, err = b.op.store.ChangeSchema(context.WithoutCancel(ctx), b.op.sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		b.clock = b.node.Clock(now)
		seg, err := write.CreateSegment(stmt, now, bind.Options{Clock: b.clock, Params: params, Tables: b.node.Tables(now)})
		if err != nil {
			return nil, err
		}
		b.filling.set(key, false) // of an attempt under an older schema
		b.seg = *seg
		key = segmentKey{now.Base, seg.ID}
		b.filling.set(key, true)
		return withSegment(now, seg), nil
	})
	if err != nil {
		b.filling.set(key, false)
	}
	return err
}

// dropLeftover drops what an earlier statement left of a segment of that name. One that is being filled by a
// statement that runs is a conflict.
func (b *building) dropLeftover(ctx context.Context, name ast.Ident) error {
	sch, err := b.op.store.Schema(b.op.sch.Name)
	if err != nil {
		return err
	}
	for i := range sch.Segments {
		seg := &sch.Segments[i]
		if !seg.Building || seg.Name != name.Name {
			continue
		}
		if b.filling.has(segmentKey{sch.Base, seg.ID}) {
			return diag.New(diag.Conflict, name.At, "the segment %s is being filled by another statement", phrase.Name(name.Name)).
				WithHint("let it finish, or end it: SHOW QUERIES, KILL")
		}
		if err := b.op.store.DropBuilding(ctx, sch.Base, seg.ID); err != nil {
			return err
		}
	}
	return nil
}

// finish fills the segment, publishes it and ends the operation. If it cannot be published nothing is left of it.
func (b *building) finish(ctx context.Context, replace bool) (SegmentResult, error) {
	res, err := b.publish(ctx, replace)
	res.DryRun = b.op.effects.DryRun
	res.Triggers, err = b.op.end(ctx, err)
	return res, err
}

func (b *building) publish(ctx context.Context, replace bool) (SegmentResult, error) {
	key := segmentKey{b.sch.Base, b.seg.ID}
	defer b.filling.set(key, false)
	old, replaced := b.sch.Segment(b.seg.Name)
	done, err := b.fill()
	if err == nil && replaced && old.Static() {
		err = b.op.store.KeepInstants(ctx, b.sch, old.Attr, b.seg.Attr)
	}
	if err == nil {
		err = ctx.Err()
	}
	members := uint64(0)
	if err == nil { // before it can be seen: what is published may be dropped again at once
		members, err = b.op.store.CountMembers(ctx, b.seg.Attr, b.sch)
	}
	if err == nil {
		_, err = b.op.store.PublishSegment(b.op.replacing(context.WithoutCancel(ctx), b.seg.Name), key.base, key.id, replace)
	}
	if err != nil {
		return SegmentResult{}, b.abandon(ctx, key, err)
	}
	res := SegmentResult{Segment: b.seg.Name, Replaced: replaced, Members: members, Unknown: done.Missing, stored: members}
	if !b.policy(b.sch).Tells(int64(members)) {
		res.Members = 0
		res.Withheld = true
	}
	return res, nil
}

// cleanUpWithin is how long what is left of a segment that could not be filled may take to drop.
const cleanUpWithin = 10 * time.Second

// abandon drops the segment. What cannot be dropped now is dropped by the next CREATE of its name, or the next
// start.
func (b *building) abandon(ctx context.Context, key segmentKey, err error) error {
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), cleanUpWithin)
	defer stop()
	if left := b.op.store.DropBuilding(ctx, key.base, key.id); left != nil {
		b.cfg.Logger.Warn("what is left of a segment that could not be filled is dropped later", "segment", b.seg.Name, "err", left)
	}
	return err
}

// SegmentResult is what became of a static segment.
type SegmentResult struct {
	Segment  string `json:"segment"`
	Replaced bool   `json:"replaced,omitempty"`
	Members  uint64 `json:"members"`
	Unknown  uint64 `json:"unknown"`            // ids of no contact, which are not members
	Rejected int64  `json:"rejected,omitempty"` // rows without an id
	// FirstUnknown are a few of what named nobody.
	FirstUnknown []string `json:"first_unknown,omitempty"`
	// Withheld says that the caller may not know the number of members, so that Members is 0.
	Withheld bool `json:"members_withheld,omitempty"`

	DryRun   bool               `json:"dry_run,omitempty"` // nothing was changed
	Triggers *protocol.Triggers `json:"triggers,omitempty"`

	stored uint64 // Members for the audit log
}

// String says it in words.
func (r SegmentResult) String() string {
	text := fmt.Sprintf("segment %s %s", r.Segment, protocol.Defined(r.Replaced, r.DryRun))
	if !r.Withheld {
		text += " with " + phrase.Counted(r.Members, "member")
	}
	return text + unknown(r.Unknown) + r.Triggers.Text(r.DryRun)
}

// unknown says how many ids no contact has.
func unknown(n uint64) string {
	switch n {
	case 0:
		return ""
	case 1:
		return "; 1 id is unknown"
	}
	return fmt.Sprintf("; %d ids are unknown", n)
}

// fillByCondition adds the contacts that satisfy a condition, under the clock of the segment.
func (x *execution) fillByCondition(ctx context.Context, b *building, where ast.Expr) (node.Written, error) {
	x.clock = b.clock
	q, err := bind.Rows(bind.ContactsTable, where, b.sch, bind.Options{Clock: b.clock, Params: x.req.Params, Tables: x.node.Tables(b.sch)})
	if err != nil {
		return node.Written{}, err
	}
	return x.rewriteRows(ctx, b.op.store, q, b.sch, func(rec arrow.Record) (*change.Upsert, error) {
		x.query.done.Add(rec.NumRows())
		part := &change.Upsert{Existing: true}
		if err := appendIDs(&part.IDs, rec); err != nil {
			return nil, err
		}
		part.Cols = []change.Column{node.MemberColumn(b.seg.Attr, part.IDs.Len(), change.OpFill, b.clock)}
		return part, nil
	})
}

// appendIDs adds the ids that are the first column of a record.
func appendIDs(to *change.Strings, rec arrow.Record) error {
	ids, ok := rec.Column(0).(*array.String)
	if !ok {
		return fmt.Errorf("the ids of contacts came as %s", rec.Column(0).DataType())
	}
	appendTexts(to, ids)
	return nil
}

// fillByIDs adds the contacts with the ids that are listed.
func (x *execution) fillByIDs(ctx context.Context, b *building, xs []ast.Expr) (node.Written, error) {
	ids, err := write.SegmentIDs(xs, bind.Options{Clock: b.clock, Params: x.req.Params})
	if err != nil {
		return node.Written{}, err
	}
	return b.op.store.WriteMembers(ctx, b.sch, b.seg.Attr, ids, change.OpFill, b.clock)
}

// alterSegment carries out ALTER SEGMENT … ADD | REMOVE.
func (x *execution) alterSegment(ctx context.Context, stmt *ast.AlterSegment) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	p, err := write.AlterSegment(stmt, sch, x.options(sch))
	if err != nil {
		return err
	}
	op := change.OpFill
	if !p.Add {
		op = change.OpNull
	}
	done, err := x.node.WriteMembers(ctx, sch, p.Segment.Attr, p.IDs, op, x.clock)
	x.written.Add(&done.Result)
	if err != nil {
		return err
	}
	members, err := x.node.CountMembers(ctx, p.Segment.Attr, sch)
	if !x.policy(sch).Tells(int64(members)) {
		return x.done(err, "segment %s changed%s", p.Segment.Name, unknown(done.Missing))
	}
	return x.done(err, "segment %s has %s now%s", p.Segment.Name, phrase.Counted(members, "member"), unknown(done.Missing))
}

// dropSegment carries out DROP SEGMENT.
func (x *execution) dropSegment(ctx context.Context, stmt *ast.Drop) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	_, err = x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		id, err := write.DropSegment(stmt, now)
		if err != nil {
			return nil, err
		}
		next := now.Clone()
		next.Segments = slices.DeleteFunc(next.Segments, func(g schema.Segment) bool { return g.ID == id })
		return next, nil
	})
	return x.done(err, "%s", droppedMessage(stmt))
}

// renameSegment carries out RENAME SEGMENT.
func (x *execution) renameSegment(ctx context.Context, stmt *ast.Rename) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	_, err = x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		seg, err := write.RenameSegment(stmt, now)
		if err != nil {
			return nil, err
		}
		return withSegment(now, seg), nil
	})
	return x.done(err, "%s", renamedMessage(stmt))
}
