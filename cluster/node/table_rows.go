package node

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Changes of the rows of look-ups and lists. The rows are in the catalog. If a live segment reads them, every group also needs a copy
// in its log (live_define.go).

// liveRowsCall changes rows that live segments read.
const liveRowsCall catalogCall[liveRows, asJSON[catalogResult]] = "change-live-rows"

type liveRows struct {
	Base      schema.BaseID
	Operation live.Operation
	Command   replica.Proposal
}

// ChangeRows stores or removes rows of a look-up or a list. It returns when that is durable, and live segments evaluate every later
// write with the new rows. Within an operation with an ID they do so only once CloseOperation returns, because each propagation of a
// look-up has them evaluate all contacts.
//
// It changes a few thousand rows at a time. After an error the earlier ones are done, as the result says.
func (n *Node) ChangeRows(ctx context.Context, base schema.BaseID, id schema.TableID, ch *tables.Change) (tables.Done, error) {
	return changeInPieces(ctx, n, base, id, ch)
}

func changeInPieces(ctx context.Context, store Store, base schema.BaseID, id schema.TableID, ch *tables.Change) (tables.Done, error) {
	pieces, err := tables.Split(ch.Encode())
	if err != nil {
		return tables.Done{}, diag.New(diag.Internal, diag.Span{}, "%v", err)
	}
	return store.ChangeEncodedRows(ctx, base, id, pieces)
}

// ChangeEncodedRows is ChangeRows for a caller who has the bytes of the change.
func (n *Node) ChangeEncodedRows(ctx context.Context, base schema.BaseID, id schema.TableID, pieces tables.Pieces) (tables.Done, error) {
	done, err := n.changeRows(ctx, base, id, pieces)
	if err != nil {
		return done, err
	}
	return done, n.afterInputChange(ctx, n.cat.BaseByID(base), func(d *schema.Segment) bool { return slices.Contains(d.Tables, id) })
}

func (n *Node) changeRows(ctx context.Context, base schema.BaseID, id schema.TableID, pieces tables.Pieces) (tables.Done, error) {
	sch := n.cat.BaseByID(base)
	if err := n.checkQuotaOfRows(ctx, sch, id, pieces); err != nil {
		return tables.Done{}, err
	}
	if sch == nil || !live.Reads(sch, id) || !n.HoldsTransitions(sch) {
		return n.changeAndPropagate(ctx, base, id, pieces, n.proposeCatalog)
	}
	switch op := n.live.operationOf(ctx, sch); {
	// The caller's operation propagates the rows when it ends.
	case op.ID != 0:
		return changeEach(ctx, base, id, pieces, n.proposeLiveRows)
		// Several commands become one operation, so that no trigger fires for a table that is half changed.
	case len(pieces) > 1:
		step := n.NewStep(live.Operation{Cause: cmp.Or(op.Cause, transition.Write), Silent: op.Silent})
		step.Hold(sch)
		done, err := changeEach(step.Context(ctx), base, id, pieces, n.proposeLiveRows)
		_, unended := step.End(ctx)
		return done, cmp.Or(err, unended)
	}
	return n.changeAndPropagate(ctx, base, id, pieces, n.proposeLiveRows)
}

type proposeFunc func(context.Context, *catalogCommand) (catalogResult, error)

func changeEach(ctx context.Context, base schema.BaseID, id schema.TableID, pieces tables.Pieces, propose proposeFunc) (total tables.Done, _ error) {
	for _, piece := range pieces {
		res, err := propose(ctx, &catalogCommand{Op: catalog.OpChangeRows, Base: base, Table: &catalog.TableChange{ID: id, Rows: piece}})
		if err != nil {
			return total, err
		}
		total.Created += res.Rows.Created
		total.Updated += res.Rows.Updated
		total.Deleted += res.Rows.Deleted
		total.Skipped += res.Rows.Skipped
		total.Missing += res.Rows.Missing
		total.Stale += res.Rows.Stale
	}
	return total, nil
}

// changeAndPropagate returns when all groups have the changed rows, if a live segment reads them.
func (n *Node) changeAndPropagate(ctx context.Context, base schema.BaseID, id schema.TableID, pieces tables.Pieces, propose proposeFunc) (tables.Done, error) {
	done, err := changeEach(ctx, base, id, pieces, propose)
	if err != nil {
		return done, err
	}
	if !n.leads(n.meta) { // a segment that was made just before the rows were changed may read them
		err = n.SyncCatalog(ctx)
	}
	if sch := n.cat.BaseByID(base); err == nil && sch != nil && live.Reads(sch, id) {
		_, err = syncLiveCall.Call(ctx, n.router, refOf(sch))
	}
	if err == nil || ctx.Err() != nil {
		return done, err
	}
	return done, errNotPropagated(err)
}

func errNotPropagated(cause error) error {
	return diag.New(diag.Unavailable, diag.Span{}, "the change is made, but not all groups could be told, so their live segments may still go by what was before (%s)", refusal(cause).Msg).
		WithHint("send the change again, which does no harm unless it adds to a value; the groups also get it by themselves when they are back").Because(diag.OutcomeUnknown)
}

// proposeLiveRows is proposeCatalog for rows that live segments read, under the operation of the context.
func (n *Node) proposeLiveRows(ctx context.Context, cmd *catalogCommand) (_ catalogResult, err error) {
	req := liveRows{Base: cmd.Base}
	if sch := n.cat.BaseByID(cmd.Base); sch != nil {
		req.Operation = n.live.noteOperation(ctx, sch, cmd)
	}
	req.Command, err = n.catalogProposal(cmd)
	if err != nil {
		return catalogResult{}, err
	}
	var res asJSON[catalogResult]
	err = n.onceInCatalog(ctx, cmd.Base, func(producer command.Producer) (err error) {
		req.Command.Producer = producer
		res, err = liveRowsCall.CallOnce(ctx, n.router, req)
		return err
	})
	return res.value, err
}

func (n *Node) liveRowsHere(ctx context.Context, req liveRows) (asJSON[catalogResult], error) {
	// The lock keeps another operation's change from coming between the propagation and the commit.
	n.schemas.ddl.Lock(req.Base)
	defer n.schemas.ddl.Unlock(req.Base)
	n.live.propagateEarlier(ctx, req.Base, req.Operation)
	if err := n.live.admitRows(req); err != nil {
		return asJSON[catalogResult]{}, err
	}
	return n.writeCatalogHere(ctx, req.Command)
}

// admitRows refuses rows if the groups' logs have no room for them and for the earlier ones of their load. Deletes and opt-outs pass.
func (ls *liveSegments) admitRows(req liveRows) error {
	sch := ls.node.cat.BaseByID(req.Base)
	if sch == nil || req.Command.Critical {
		return nil
	}
	entry, _ := ls.bases.LoadOrStore(req.Base, &liveBase{})
	pending := &entry.(*liveBase).pendingRows
	bytes := int64(len(req.Command.Payload))
	if err := ls.node.member.CheckFanOut(groupsOfBase(sch), pending.Load()+bytes); err != nil {
		return err
	}
	pending.Add(bytes)
	return nil
}
