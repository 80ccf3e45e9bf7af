package api

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/follow"
	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A static segment is built in three steps, so that readers see either all of it or none:
//
//  1. Begin: add it to the schema, marked as Building, which hides it from queries.
//  2. Fill: write its members, in as many batches as it takes.
//  3. Publish: clear the mark, and replace the old segment of its name, in one change of the schema.
//
// After a failure it is dropped. What a crash leaves is dropped by the next CREATE of its name, or by the next start.

type segmentKey struct {
	base schema.BaseID
	id   schema.SegmentID
}

// createSegment runs CREATE SEGMENT.
func (x *execution) createSegment(ctx context.Context, stmt *ast.CreateSegment) error {
	if stmt.File != nil {
		return diag.New(diag.Invalid, stmt.File.At, "the server reads no files").
			WithHint("post the file to /v1/bases/NAME/segments/SEGMENT, or let muster query read it: muster query -c \"CREATE STATIC SEGMENT …\"")
	}
	if stmt.Kind == ast.SegmentStatic {
		return x.createStatic(ctx, stmt)
	}
	var before *schema.Schema
	isLive := false // also without LIVE, if a live segment is replaced
	how, triggers, err := x.putSegment(ctx, stmt.Name.Name, stmt.Options, func(now *schema.Schema) (*schema.Segment, error) {
		before = now
		seg, err := x.definedSegment(stmt, now, x.bindOptions(now))
		isLive = err == nil && seg.Live()
		return seg, err
	})
	if err == nil && stmt.Replace {
		err = consent.Of(x.node, before).AfterDefinitions(ctx)
	}
	what := "segment "
	if err == nil && isLive {
		what = "live segment "
		x.warnOfBusyContacts(ctx, stmt.Where)
	}
	return x.confirm(err, "%s%s %s%s", what, stmt.Name.Name, how, triggers)
}

// createWaterfall runs CREATE WATERFALL.
func (x *execution) createWaterfall(ctx context.Context, stmt *ast.CreateWaterfall) error {
	how, triggers, err := x.putSegment(ctx, stmt.Name.Name, stmt.Options, func(now *schema.Schema) (*schema.Segment, error) {
		return x.definedWaterfall(stmt, now, x.bindOptions(now))
	})
	return x.confirm(err, "waterfall %s %s with %s%s", stmt.Name.Name, how, phrase.Counted(uint64(len(stmt.Parts)), "part"), triggers)
}

// putSegment stores the definition that bound returns. It returns two parts of the answer: whether the segment is new, and what triggers
// get.
func (x *execution) putSegment(ctx context.Context, name string, options []ast.Option, bound func(*schema.Schema) (*schema.Segment, error)) (how, triggers string, _ error) {
	op, err := x.beginDefinition(options)
	if err != nil {
		return "", "", err
	}
	replaced := false
	note := ""
	// The definition is bound inside the change, so that it is checked against exactly the schema that it goes into.
	_, err = op.store.ChangeSchema(op.definitionContext(ctx, name), op.sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		_, replaced = now.Segment(name)
		seg, err := bound(now)
		if err != nil {
			return nil, err
		}
		seg.Author = x.name()
		follow.PinDefinition(ctx, seg, now, x.bindOptions(now))
		x.warnOfOlderTimes(seg, now)
		next := withSegment(now, seg)
		note = x.personalDefinitionNote(now, next)
		return next, nil
	})
	got, err := op.end(ctx, err)
	x.told.Triggers = got
	return protocol.Defined(replaced, op.effects.DryRun), got.Text(op.effects.DryRun) + note, err
}

// warnOfOlderTimes warns if a replacement gives the times in a segment another meaning, which it does even with the same text.
func (x *execution) warnOfOlderTimes(next *schema.Segment, sch *schema.Schema) {
	if old, ok := sch.Segment(next.Name); ok && next.LocalTimes && bind.HasOlderTimes(old, sch) {
		x.warnOf("this changes the meaning of " + phrase.Name(old.Name) + ": " + bind.OlderTimes + "; its replacement does the opposite")
	}
}

// definitionContext returns the context under which a segment is stored or published. Only one that replaces another can move contacts.
func (o *operation) definitionContext(ctx context.Context, name string) context.Context {
	if _, exists := o.sch.Segment(name); exists {
		return o.countingContext(ctx)
	}
	return o.step.Context(ctx)
}

// withSegment returns the schema with a segment or a named value, in place of the one with its id if there is one.
func withSegment(now *schema.Schema, seg *schema.Segment) *schema.Schema {
	next := now.Clone()
	next.PutDefinition(seg)
	return next
}

// createStatic runs CREATE STATIC SEGMENT with a condition or with ids.
func (x *execution) createStatic(ctx context.Context, stmt *ast.CreateSegment) error {
	sch, err := x.schema()
	if err == nil && stmt.Where != nil { // a wrong condition should not cost two changes of the schema
		_, err = x.definedSegment(stmt, sch, x.bindOptions(sch))
	}
	if err != nil {
		return err
	}
	op, err := x.beginDefinition(stmt.Options)
	if err != nil {
		return err
	}
	op.refreshes = x.req.refreshes
	b, err := op.beginStatic(ctx, stmt, x.req.Params)
	if err != nil {
		return err
	}
	if stmt.Where != nil {
		b.fill = func() (node.Written, error) { return x.fillByCondition(ctx, b, stmt.Where) }
	} else {
		b.fill = func() (node.Written, error) { return x.fillByIDs(ctx, b, stmt.IDs) }
	}
	res, err := b.finish(ctx)
	x.status.rowsChanged.Store(max(x.status.rowsChanged.Load(), rowsWritten(res)))
	x.told.Triggers = res.Triggers
	return x.confirm(err, "%s", res.String())
}

// segmentBuilder is a static segment that is being built.
type segmentBuilder struct {
	*Session
	stmt   *ast.CreateSegment
	op     *operation
	builds *objects.Builds[segmentKey] // the service's, or in a dry run one of its own
	sch    *schema.Schema              // under which the base is read; it has the segment, unless this is a dry run
	seg    schema.Segment
	clock  int64
	fill   func() (node.Written, error)
}

// beginStatic adds the empty, hidden segment to the schema. If it fails, it has ended the operation.
func (o *operation) beginStatic(ctx context.Context, stmt *ast.CreateSegment, params map[string]schema.Value) (*segmentBuilder, error) {
	b := &segmentBuilder{Session: o.session, stmt: stmt, op: o, builds: &o.session.builds}
	if o.effects.DryRun {
		b.builds = &objects.Builds[segmentKey]{}
	}
	if err := b.begin(ctx, stmt, params); err != nil {
		_, err = o.end(ctx, err)
		return nil, err
	}
	// A dry run reads the real shards, whose schema does not have the new segment.
	if o.effects.DryRun {
		b.sch = o.sch
	}
	return b, nil
}

// begin adds the segment to the schema, marked as Building, and registers the build.
func (b *segmentBuilder) begin(ctx context.Context, stmt *ast.CreateSegment, params map[string]schema.Value) (err error) {
	if err := b.dropLeftover(ctx, stmt.Name); err != nil {
		return err
	}
	// The segment's clock is read only once and cannot be corrected by a retry, so it is synchronised first.
	if err := b.node.SyncClock(ctx, b.op.sch); err != nil {
		return err
	}
	var key segmentKey
	// The change ignores cancellation. Otherwise it could still take effect after this request has returned, with nobody to clean up.
	b.sch, err = b.op.store.ChangeSchema(context.WithoutCancel(ctx), b.op.sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		b.clock = b.node.Clock(now)
		opt := bind.Options{Clock: b.clock, Params: params, ReadCell: tabular.ReadCell, Tables: b.node.Tables(now)}
		seg, err := write.CreateSegment(stmt, now, opt)
		if err != nil {
			return nil, err
		}
		seg.Author = b.name()
		if seg.Refreshes() {
			b.prepareRefresh(ctx, seg, now, opt)
		}
		// The build is registered before the schema shows it, or another statement would drop it as a leftover. This function runs again
		// after a conflict, so the former attempt's key is removed first.
		b.builds.End(key)
		b.seg = *seg
		key = segmentKey{now.Base, seg.ID}
		b.builds.Begin(key)
		return withSegment(now, seg), nil
	})
	if err != nil {
		b.builds.End(key)
	}
	return err
}

// dropLeftover drops the unfinished segment that a failed statement has left under a name. If a running statement is filling it, that is a
// conflict.
func (b *segmentBuilder) dropLeftover(ctx context.Context, name ast.Ident) error {
	sch, err := b.op.store.Schema(b.op.sch.Name)
	if err != nil {
		return err
	}
	for i := range sch.Segments {
		seg := &sch.Segments[i]
		if !seg.Building || seg.Name != name.Name {
			continue
		}
		if b.builds.Has(segmentKey{sch.Base, seg.ID}) {
			return diag.New(diag.Conflict, name.At, "the segment %s is being filled by another statement", phrase.Name(name.Name)).
				WithHint("let it finish, or end it: SHOW QUERIES, KILL")
		}
		if err := b.op.store.DropBuilding(ctx, sch.Base, seg.ID); err != nil {
			return err
		}
	}
	return nil
}

// finish fills the segment, publishes it and ends the operation. After a failure nothing is left of the segment.
func (b *segmentBuilder) finish(ctx context.Context) (SegmentResult, error) {
	res, err := b.publish(ctx)
	res.DryRun = b.op.effects.DryRun
	res.Triggers, err = b.op.end(ctx, err)
	return res, err
}

// publish fills the segment and makes it visible. After a failure it drops the segment.
func (b *segmentBuilder) publish(ctx context.Context) (SegmentResult, error) {
	key := segmentKey{b.sch.Base, b.seg.ID}
	defer b.builds.End(key)
	old, replaced := b.sch.Segment(b.seg.Name)
	done, err := b.fill()
	// Contacts who were in the old segment too keep the time at which they were added.
	if err == nil && replaced && old.Static() {
		err = b.op.store.KeepInstants(ctx, b.sch, old.Attr, b.seg.Attr)
	}
	// Publishing ignores cancellation, as begin does, so this is the last chance to notice KILL.
	if err == nil {
		err = ctx.Err()
	}
	members := uint64(0)
	// The members are counted before the segment is visible, since another statement could then drop it at once.
	if err == nil {
		members, err = b.op.store.CountMembers(ctx, b.seg.Attr, b.sch)
	}
	if err != nil {
		return SegmentResult{}, b.abandon(ctx, key, b.staleOr(err))
	}
	if err := b.makeVisible(b.op.definitionContext(context.WithoutCancel(ctx), b.seg.Name), key); err != nil {
		return SegmentResult{}, b.abandon(ctx, key, err)
	}
	res := SegmentResult{Segment: b.seg.Name, Replaced: replaced, Members: members, Unknown: done.Missing, stored: members}
	// Under a minimum a small number of members is withheld. The audit log still gets it.
	if !b.policy(b.sch).MayKnow(int64(members)) {
		res.Members = 0
		res.Withheld = true
	}
	return res, nil
}

// makeVisible puts the filled segment in the place of the one that has its name.
func (b *segmentBuilder) makeVisible(ctx context.Context, key segmentKey) (err error) {
	if b.op.effects.DryRun {
		_, err = b.op.store.PublishSegment(ctx, key.base, key.id, b.stmt.Replace)
		return err
	}
	// begin has checked if_version, but another statement may have replaced or dropped the old segment while this one was filled.
	_, err = b.node.PublishSegmentIf(ctx, key.base, key.id, b.stmt.Replace, b.checkVersion)
	return err
}

func (b *segmentBuilder) checkVersion(now *schema.Schema) error {
	if r := b.op.refreshes; r != nil {
		return r.check(b.node.Catalog(), now)
	}
	return write.CheckVersion(b.stmt.Name, b.stmt.Replace, b.stmt.Options, now)
}

// staleOr returns the error of a failed filling, unless if_version is stale by now. Filling reads the old segment's members, so the
// statement that has replaced them may be the cause.
func (b *segmentBuilder) staleOr(failure error) error {
	now, err := b.op.store.Schema(b.sch.Name)
	if err != nil {
		return failure
	}
	return cmp.Or(b.checkVersion(now), failure)
}

// cleanUpTimeout bounds the time for dropping an unfinished segment.
const cleanUpTimeout = 10 * time.Second

// abandon drops the unfinished segment, and returns err. If that fails, the next CREATE of its name or the next start drops it.
func (b *segmentBuilder) abandon(ctx context.Context, key segmentKey, err error) error {
	// The request's context may be the very reason for the failure, so the clean-up has its own.
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), cleanUpTimeout)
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
	// FirstUnknown are the first few values that matched no contact.
	FirstUnknown []string `json:"first_unknown,omitempty"`
	// Withheld says that the caller may not know the number of members, so that Members is 0.
	Withheld bool `json:"members_withheld,omitempty"`

	DryRun   bool               `json:"dry_run,omitempty"` // nothing was changed
	Triggers *protocol.Triggers `json:"triggers,omitempty"`

	stored uint64 // Members for the audit log, also if it is withheld
}

// String returns the result as a message.
func (r SegmentResult) String() string {
	text := fmt.Sprintf("segment %s %s", r.Segment, protocol.Defined(r.Replaced, r.DryRun))
	if !r.Withheld {
		text += " with " + phrase.Counted(r.Members, "member")
	}
	return text + unknownIDsText(r.Unknown) + r.Triggers.Text(r.DryRun)
}

// unknownIDsText returns the end of a message that says how many ids no contact has.
func unknownIDsText(n uint64) string {
	switch n {
	case 0:
		return ""
	case 1:
		return "; 1 id is unknown"
	}
	return fmt.Sprintf("; %d ids are unknown", n)
}

// fillByCondition adds the contacts that satisfy a condition, under the clock of the segment.
func (x *execution) fillByCondition(ctx context.Context, b *segmentBuilder, where ast.Expr) (node.Written, error) {
	x.clock = b.clock
	opt := bind.Options{Clock: b.clock, Params: x.req.Params, ReadCell: tabular.ReadCell, Tables: x.node.Tables(b.sch), Budget: budgetOf(x.planning)}
	opt.ReadsPast = true
	if b.seg.Refreshes() { // a base without contacts has no past, and must take the definitions of a dump
		stats, err := x.node.Stats(ctx, b.sch)
		if err != nil {
			return node.Written{}, err
		}
		opt.ReadsPast = stats.Contacts > 0
	}
	if x.req.WarnOfDifferences {
		opt.Differs = x.warnOfDifference
	}
	members, err := x.planMembers(where, b.sch, opt)
	if err != nil {
		return node.Written{}, err
	}
	if members != nil {
		return x.fillByQuery(ctx, b, members)
	}
	q, err := bind.Rows(bind.ContactsTable, where, b.sch, opt)
	if err != nil {
		return node.Written{}, err
	}
	return x.rewriteRows(ctx, b.op.store, q, b.sch, func(rec arrow.Record) (*change.Upsert, error) {
		x.status.rowsChanged.Add(rec.NumRows())
		// Existing keeps the write from creating again a contact who was deleted since the read.
		part := &change.Upsert{Existing: true}
		if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
			return nil, err
		}
		part.Cols = []change.Column{node.MemberColumn(b.seg.Attr, part.IDs.Len(), change.OpFill, b.clock)}
		return part, nil
	})
}

// planMembers checks the condition of a static segment. It returns a query for the ids, or nil if a scan of the shards finds them.
func (x *execution) planMembers(where ast.Expr, sch *schema.Schema, opt bind.Options) (*writeQuery, error) {
	where, opt, err := bind.InItsDialect(where, opt)
	if err != nil {
		return nil, err
	}
	count := &ast.Count{Where: where}
	opt.Params = bind.UsedParameters(count, opt.Params)
	_, choice, err := relational.Choose(count, func() (*plan.Query, error) { return x.plan(count, sch, opt) })
	if !choice.NeedsOperators() {
		return nil, err
	}
	at := where.Span()
	id := ast.Item{X: &ast.Name{Parts: []ast.Ident{{Name: "id", At: at}}}, At: at}
	members, err := x.planStoredQuery(&ast.Select{Items: []ast.Item{id}, From: ast.Ident{Name: bind.ContactsTable, At: at}, Where: where}, sch, opt)
	return members, choice.Reword(err)
}

// fillByQuery adds the contacts whose ids a query selects, while it runs. No query can read the segment yet.
func (x *execution) fillByQuery(ctx context.Context, b *segmentBuilder, members *writeQuery) (total node.Written, _ error) {
	var ids []string
	flush := func() error {
		x.status.rowsChanged.Add(int64(len(ids)))
		done, err := b.op.store.WriteMembers(ctx, b.sch, b.seg.Attr, ids, change.OpFill, b.clock)
		total.Add(&done.Result)
		ids = ids[:0]
		return err
	}
	err := x.scanRows(ctx, members, func(row []schema.Value) error {
		ids = append(ids, row[0].S)
		if len(ids) < maxKeyedRows {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	return total, err
}

// fillByIDs adds the contacts with the ids that are listed.
func (x *execution) fillByIDs(ctx context.Context, b *segmentBuilder, xs []ast.Expr) (node.Written, error) {
	ids, err := write.SegmentIDs(xs, bind.Options{Clock: b.clock, Params: x.req.Params})
	if err != nil {
		return node.Written{}, err
	}
	return b.op.store.WriteMembers(ctx, b.sch, b.seg.Attr, ids, change.OpFill, b.clock)
}

// alterSegment runs ALTER SEGMENT … ADD | REMOVE.
func (x *execution) alterSegment(ctx context.Context, stmt *ast.AlterSegment) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	p, err := write.AlterSegment(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	// A member is stored as the time at which it was added. OpFill keeps that time for one who is a member already.
	op := change.OpFill
	if !p.Add {
		op = change.OpNull
	}
	if len(stmt.Options) > 0 {
		return x.alterSegmentWith(ctx, stmt.Options, sch, p, op)
	}
	done, err := x.node.WriteMembers(ctx, sch, p.Segment.Attr, p.IDs, op, x.clock)
	x.written.Add(&done.Result)
	if err != nil {
		return err
	}
	members, err := x.node.CountMembers(ctx, p.Segment.Attr, sch)
	if !x.policy(sch).MayKnow(int64(members)) {
		return x.confirm(err, "segment %s changed%s", p.Segment.Name, unknownIDsText(done.Missing))
	}
	return x.confirm(err, "segment %s has %s now%s", p.Segment.Name, phrase.Counted(members, "member"), unknownIDsText(done.Missing))
}

// alterSegmentWith runs an ALTER SEGMENT that has dry_run or triggers, and says what triggers get of it.
func (x *execution) alterSegmentWith(ctx context.Context, options []ast.Option, sch *schema.Schema, p *write.SegmentMembers, how change.Op) error {
	effects, err := write.EffectsOf(options)
	if err != nil {
		return err
	}
	if err := x.checkSilence(sch, effects.Silent, p.Segment.Name); err != nil {
		return err
	}
	op, err := x.beginOperation(sch, 0, transition.Write, effects)
	if err != nil {
		return err
	}
	done, err := op.store.WriteMembers(op.countingContext(ctx), sch, p.Segment.Attr, p.IDs, how, x.clock)
	outcome := "would be changed"
	if !effects.DryRun {
		x.written.Add(&done.Result)
		outcome = "changed" + unknownIDsText(done.Missing)
	}
	got, err := op.end(ctx, err)
	x.told.Triggers = got
	return x.confirm(err, "segment %s %s%s", p.Segment.Name, outcome, got.Text(effects.DryRun))
}

// dropSegment runs DROP SEGMENT.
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
		next.DropDefinition(id)
		return next, nil
	})
	return x.confirm(err, "%s", droppedMessage(stmt))
}
