package node

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The coordinator's side of an operation: a statement of several commands that live segments must see as one change. The groups' side
// is in live_operation.go.

// KeepOperationEvery is how often an operation that has nothing to write must say that it goes on.
const KeepOperationEvery = operationIdle / 4

const keepOperationCall groupCall[keptOperation, none] = "keep-operation"

type keptOperation struct {
	Base      schema.BaseID
	Operation live.Operation
}

// Step makes the writes of one request a single change for live segments, so that no trigger fires for a state in between. It costs
// nothing until Hold is called. It is used by one goroutine at a time.
type Step struct {
	n    *Node
	op   live.Operation // its ID is used from Hold on
	sch  *schema.Schema // nil unless it holds
	stop context.CancelFunc
}

// NewStep returns a step, which End must end. An operation without an ID gets one of its own, and ends with this process.
func (n *Node) NewStep(op live.Operation) *Step { return &Step{n: n, op: op} }

// Hold has the groups of a base hold back the transitions of what is written under Context from now on. s may be nil.
func (s *Step) Hold(sch *schema.Schema) {
	if s == nil || s.sch != nil || !s.n.HoldsTransitions(sch) {
		return
	}
	if s.op.ID == 0 {
		s.op.ID = s.n.live.operations.next()
	}
	ctx, stop := context.WithCancel(s.n.running)
	s.sch, s.stop = sch, stop
	// A group ends an operation that stays silent, so this sends keep-alives until End.
	go func(op live.Operation) {
		for s.n.sleep(ctx, KeepOperationEvery) == nil {
			_ = s.n.KeepOperation(ctx, sch, op) // there are three more tries before a group gives it up
		}
	}(s.op)
}

// Context returns the context under which the step's writes and changes of the schema are made. s may be nil.
func (s *Step) Context(ctx context.Context) context.Context {
	switch {
	case s == nil:
		return ctx
	case s.sch != nil:
		return WithOperation(ctx, s.op)
	case s.op.Silent, s.op.History:
		return WithOperation(ctx, live.Operation{Cause: s.op.Cause, Silent: s.op.Silent, History: s.op.History})
	}
	return ctx
}

// MarkHistory says that the step is a bulk load, whose events are no news for triggers. It comes before the first write. s may be nil.
func (s *Step) MarkHistory() {
	if s != nil {
		s.op.History = true
	}
}

// End is CloseOperation, if the step holds. s may be nil.
func (s *Step) End(ctx context.Context) (live.Moved, error) {
	if s == nil || s.sch == nil {
		return nil, nil
	}
	sch := s.sch
	s.sch = nil
	defer s.stop()
	return s.n.CloseOperation(ctx, sch, s.op.ID)
}

// CloseOperation ends an operation in all groups, once they have the rows of look-ups and lists that it has changed. It does so
// also if ctx has ended, because what was written stays.
func (n *Node) CloseOperation(ctx context.Context, sch *schema.Schema, id uint64) (live.Moved, error) {
	ctx = context.WithoutCancel(ctx)
	if !n.HoldsTransitions(n.newest(sch)) {
		return nil, nil
	}
	// Changed look-ups must reach the groups before the end, or their transitions would not be part of the operation.
	_, notPropagated := syncLiveCall.Call(ctx, n.router, refOf(n.newest(sch)))
	moved, err := n.EndOperation(ctx, sch, id)
	err = cmp.Or(notPropagated, err)
	switch {
	case err == nil:
		return moved, nil
	case notPropagated != nil && n.cat.LastOperation(sch.Base).ID == id:
		return moved, errNotPropagated(notPropagated)
	}
	return moved, diag.New(diag.Unavailable, diag.Span{}, "the change is made, but a group could not be told that it is complete (%s)", refusal(err).Msg).
		WithHint("do not repeat it: the group records its transitions a minute after it is back").Because(diag.OutcomeUnknown)
}

// KeepOperation tells the groups in which an operation is open that it goes on.
func (n *Node) KeepOperation(ctx context.Context, sch *schema.Schema, op live.Operation) error {
	if !n.HoldsTransitions(n.newest(sch)) {
		return nil
	}
	return forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
		if _, err := keepOperationCall.Call(ctx, n.router, id, keptOperation{sch.Base, op}); err != nil {
			return refusal(err)
		}
		return nil
	})
}

func keepOperationHere(ctx context.Context, g *dataGroup, req keptOperation) (_ none, err error) {
	if s := g.sm.Live(req.Base); s != nil {
		if _, open := s.Pending().Operations[req.Operation.ID]; open {
			_, err = settle(g.Propose(ctx, fsm.LiveProposal(req.Base, live.Under(req.Operation, live.Tick()))))
		}
	}
	return none{}, err
}

// noteOperation puts the operation of a context into a command that changes a base's schema or rows, and returns it.
func (ls *liveSegments) noteOperation(ctx context.Context, sch *schema.Schema, cmd *catalogCommand) live.Operation {
	op := ls.operationOf(ctx, sch)
	op.Ends = false
	op.History = false
	if ls.node.HoldsTransitions(sch) {
		cmd.Operation = catalog.OperationOf(op)
	}
	return op
}

// propagateEarlier is called before the catalog takes a change under the operation next. It propagates what another operation has
// changed, which would otherwise reach the groups as a part of this one. A failure does not hold up the change. The caller holds ddl.
func (ls *liveSegments) propagateEarlier(ctx context.Context, base schema.BaseID, next live.Operation) {
	sch := ls.node.cat.BaseByID(base)
	if sch == nil || sch.Converting() || ls.node.cat.LastOperation(base) == next {
		return
	}
	if ls.maintainsLive(sch) && !ls.isPropagated(ctx, sch) {
		_, _ = ls.propagateLive(ctx, groupsOfBase(sch), sch, writeRequest{Base: base}, nil)
	}
}

// operationContext returns the context for bringing a group from its state to a schema and its rows. It carries the operation that has
// changed those, whichever request happens to propagate them.
func (ls *liveSegments) operationContext(ctx context.Context, st *liveState, sch *schema.Schema) context.Context {
	if st.Version >= sch.Version && st.definitions.Follows(ls.node.Tables(sch)) {
		return WithOperation(ctx, live.Operation{})
	}
	return WithOperation(ctx, ls.node.cat.LastOperation(sch.Base))
}
