package node

import (
	"context"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A dry run executes a statement against a Rehearsal in place of the Node. This file records what the statement would do, as a list
// of steps. dry_run_play.go applies the steps to copies of the shards, to count the transitions of live segments.

// Rehearsal is the Store of a dry run, which changes nothing. It applies changes of the catalog to a private fork, and records writes,
// which Moved then applies to copies of the shards. Its reads see the real shards. Its methods are safe for concurrent use.
type Rehearsal struct {
	n      *Node
	real   *schema.Schema // from which it began
	counts bool           // Moved will count transitions, so writes are recorded

	mu          sync.Mutex
	fork        *catalog.Fork
	forkChanged bool // since the last step was recorded
	steps       []dryRunStep
	members     map[uint64]struct{} // hashes of the ids that a static segment has got
	bytes       int64               // of steps, members and rows
	lease       reserve.Lease
	release     func()
}

// dryRunStep is one of three: a new state of the catalog (schema and tables), a write (changes), or a KeepInstants (staying).
type dryRunStep struct {
	schema  *schema.Schema
	tables  catalog.Tables
	changes [][]byte // encoded, by group of the base; nil for one that gets nothing
	staying replacement
}

// Rehearse begins a dry run from the newest schema of a base. Close must end it. Without counts, Moved counts no transitions.
func (n *Node) Rehearse(base schema.BaseID, counts bool) (*Rehearsal, error) {
	r := &Rehearsal{n: n, counts: counts, fork: n.cat.Fork(base), members: map[uint64]struct{}{}}
	r.real = r.fork.BaseByID(base)
	switch {
	case r.real == nil:
		return nil, fsm.ErrBaseDropped
	case r.real.Converting():
		return nil, ErrRehearsalOvertaken
	}
	r.lease.Account, r.release = n.NewAccount()
	return r, nil
}

// ErrRehearsalOvertaken is the error of a dry run whose base is no longer the one that it began from.
var ErrRehearsalOvertaken = diag.New(diag.Conflict, diag.Span{}, "the schema or the live segments of the base were changed during the dry run").
	WithHint("run it once more")

// Close gives the memory back.
func (r *Rehearsal) Close() { r.release() }

// reserveMemory reserves more memory. The caller holds mu.
func (r *Rehearsal) reserveMemory(bytes int) error {
	r.bytes += int64(bytes)
	return r.lease.Cover(r.bytes)
}

// Schema returns the base's schema as it would be by now.
func (r *Rehearsal) Schema(string) (*schema.Schema, error) { return r.now(), nil }

func (r *Rehearsal) now() *schema.Schema { return r.fork.BaseByID(r.real.Base) }

// Clock is that of the node.
func (r *Rehearsal) Clock(sch *schema.Schema) int64 { return r.n.Clock(sch) }

// Tables returns the rows of look-ups and lists as they would be by now.
func (r *Rehearsal) Tables(sch *schema.Schema) catalog.Tables { return r.fork.Tables(sch) }

// do applies a command to the fork. The caller holds mu.
func (r *Rehearsal) do(cmd *catalogCommand) (catalogResult, error) {
	if err := r.n.needVersion(cmd.NeedsVersion()); err != nil {
		return catalogResult{}, err
	}
	r.forkChanged = true
	return r.fork.Do(cmd)
}

// recordFork adds the state of the fork as a step, if it has changed. The caller holds mu.
func (r *Rehearsal) recordFork() {
	if now := r.now(); r.forkChanged {
		r.steps = append(r.steps, dryRunStep{schema: now, tables: r.fork.Tables(now)})
		r.forkChanged = false
	}
}

// ChangeSchema is that of Store. A change of types succeeds whatever the values are.
func (r *Rehearsal) ChangeSchema(_ context.Context, _ string, edit func(*schema.Schema) (*schema.Schema, error)) (*schema.Schema, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.now()
	next, err := edit(now)
	if err != nil || next == now {
		return next, err
	}
	now, err = r.replace(now, next)
	if err != nil || !now.Converting() {
		return now, err
	}
	// A change of types is two schemas, and the shards must see both: one begins the conversion, and one finishes it.
	r.recordFork()
	next = now.Clone()
	next.FinishConversions()
	return r.replace(now, next)
}

func (r *Rehearsal) replace(now, next *schema.Schema) (*schema.Schema, error) {
	next.Version = now.Version + 1
	cmd, err := schemaCommand(now, next)
	if err != nil {
		return nil, err
	}
	res, err := r.do(cmd)
	return res.Schema, err
}

// Write implements Store. Its result has only the rows of contacts that are Missing, the suppressed rows and the conflicts of ids.
func (r *Rehearsal) Write(ctx context.Context, sch *schema.Schema, ch *change.Change, _ Batch) (done Written, err error) {
	if _, err := filledHistories(sch, ch.Parts); err != nil {
		return done, err
	}
	ch, done.Rejected, err = r.n.withoutSuppressed(ctx, sch, ch)
	if err != nil {
		return done, err
	}
	ch, err = fitIDChecks(sch, ch, func(event schema.EventID) (bool, error) { return r.checksIDs(ctx, sch, event) })
	if err != nil {
		return done, err
	}
	for i, part := range ch.Parts {
		if events, ok := part.(*change.Track); ok && events.IDCheck != nil {
			typ, _ := sch.EventByID(events.Event) // fitIDChecks has found it
			rows, err := r.n.ForeseeIDConflicts(ctx, r.real, typ, events)
			if err != nil {
				return done, err
			}
			for _, row := range rows {
				done.Rejected = append(done.Rejected, events.IDConflict(i, row))
			}
		}
		if u, ok := part.(*change.Upsert); ok && u.Existing {
			missing, err := r.findExisting(ctx, u)
			if err != nil {
				return done, err
			}
			done.Missing += missing
		}
	}
	explainIDConflicts(sch, done.Rejected)
	return done, r.recordWrite(ch)
}

// checksIDs is Node.ChecksIDs, but does not store the rule of an older type.
func (r *Rehearsal) checksIDs(ctx context.Context, sch *schema.Schema, event schema.EventID) (bool, error) {
	ev, exists := sch.EventByID(event)
	if !exists || r.n.needVersion(catalog.VersionOfSafeDefaults) != nil {
		return false, nil
	}
	stored, isStored := r.real.EventByID(event)
	if isStored && !ev.HasID && ev.Repeats == schema.RepeatsUnexamined {
		rule, err := r.n.findRepeatRule(ctx, r.real, stored)
		return rule == schema.RepeatsChecked, err
	}
	return ev.HasID || ev.Repeats != schema.RepeatsKept, nil
}

// findExisting counts the rows of contacts that do not exist. It remembers the other contacts if the rows add them to a static segment.
func (r *Rehearsal) findExisting(ctx context.Context, u *change.Upsert) (missing uint64, _ error) {
	texts := change.ContactIDs(u)
	ids := make([]string, texts.Len())
	for i := range ids {
		ids[i] = string(texts.At(i))
	}
	known, err := r.n.Known(ctx, r.real, ids)
	if err != nil {
		return 0, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	joins := len(u.Cols) == 1 && r.now().HidesMembers(schema.AttrID(u.Cols[0].ID))
	before := len(r.members)
	for i, id := range ids {
		if !known[i] {
			missing++
		} else if joins {
			r.members[xxh3.HashString(id)] = struct{}{}
		}
	}
	const memberBytes = 24 // in a map that has just grown
	return missing, r.reserveMemory((len(r.members) - before) * memberBytes)
}

// recordWrite adds a write as a step.
func (r *Rehearsal) recordWrite(ch *change.Change) error {
	if !r.counts {
		return nil
	}
	spread := r.real.Options.Spread
	changes := make([][]byte, spread)
	size := 0
	for i, part := range change.Split(ch, spread, func(id []byte) int { return change.GroupOf(id, spread) }) {
		if part != nil {
			changes[i] = change.Encode(make([]byte, 0, change.Size(part)), part)
			size += cap(changes[i])
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	// The write may need what the fork has gained, so that step comes first.
	r.recordFork()
	r.steps = append(r.steps, dryRunStep{changes: changes})
	const stepBytes = 512 // beside its changes
	return r.reserveMemory(size + stepBytes)
}

// Rewrite is that of Store. The plan must read nothing that the dry run has made.
func (r *Rehearsal) Rewrite(ctx context.Context, q *plan.Query, _ *schema.Schema, part func(arrow.Record) (*change.Upsert, error)) (Written, error) {
	return r.n.Rewrite(ctx, q, r.real, func(rec arrow.Record) (*change.Upsert, error) {
		p, err := part(rec)
		if err == nil && p != nil {
			_, err = r.Write(ctx, r.real, &change.Change{Parts: []change.Part{p}}, Batch{})
		}
		return nil, err
	})
}

// ChangeRows is that of Store.
func (r *Rehearsal) ChangeRows(ctx context.Context, base schema.BaseID, id schema.TableID, ch *tables.Change) (tables.Done, error) {
	return changeInPieces(ctx, r, base, id, ch)
}

// ChangeEncodedRows is that of Store.
func (r *Rehearsal) ChangeEncodedRows(ctx context.Context, base schema.BaseID, id schema.TableID, pieces tables.Pieces) (tables.Done, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return changeEach(ctx, base, id, pieces, func(_ context.Context, cmd *catalogCommand) (catalogResult, error) {
		if err := r.reserveMemory(2 * len(cmd.Table.Rows)); err != nil { // in the table, and in the definitions of live segments
			return catalogResult{}, err
		}
		return r.do(cmd)
	})
}

// PublishTable is that of Store.
func (r *Rehearsal) PublishTable(_ context.Context, _ schema.BaseID, id schema.TableID, _ bool) (*schema.Schema, error) {
	return r.changeBy(tableCommandOf(r.now(), catalog.OpPublishTable, id))
}

// DropBuildingTable is that of Store.
func (r *Rehearsal) DropBuildingTable(_ context.Context, _ schema.BaseID, id schema.TableID) error {
	_, err := r.changeBy(tableCommandOf(r.now(), catalog.OpDropTable, id))
	return err
}

// PublishSegment is that of Store.
func (r *Rehearsal) PublishSegment(_ context.Context, _ schema.BaseID, id schema.SegmentID, _ bool) (*schema.Schema, error) {
	return r.changeBy(segmentCommandOf(r.now(), catalog.OpPublishSegment, id))
}

// DropBuilding is that of Store.
func (r *Rehearsal) DropBuilding(_ context.Context, _ schema.BaseID, id schema.SegmentID) error {
	_, err := r.changeBy(segmentCommandOf(r.now(), catalog.OpDropSegment, id))
	return err
}

func (r *Rehearsal) changeBy(cmd *catalogCommand) (*schema.Schema, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	res, err := r.do(cmd)
	return res.Schema, err
}

// WriteMembers is that of Store.
func (r *Rehearsal) WriteMembers(ctx context.Context, sch *schema.Schema, attr schema.AttrID, ids []string, op change.Op, clock int64) (Written, error) {
	return writeMembers(ctx, r, sch, attr, ids, op, clock)
}

// CountMembers is that of Store, for the one static segment that the dry run fills and for those that really exist.
func (r *Rehearsal) CountMembers(ctx context.Context, attr schema.AttrID, _ *schema.Schema) (uint64, error) {
	if r.real.HidesMembers(attr) {
		return r.n.CountMembers(ctx, attr, r.real)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return uint64(len(r.members)), nil
}

// KeepInstants is that of Store.
func (r *Rehearsal) KeepInstants(_ context.Context, _ *schema.Schema, old, built schema.AttrID) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recordFork()
	r.steps = append(r.steps, dryRunStep{staying: replacement{old, built}})
	return nil
}
