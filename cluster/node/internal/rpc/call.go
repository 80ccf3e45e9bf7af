package rpc

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
)

// None is the request or answer of a call that needs none.
type None = struct{}

// NodeCall is answered by a node that the caller names. It is not repeated.
type NodeCall[Q, A any] string

// Handle registers the handler of the call.
func (c NodeCall[Q, A]) Handle(r *Router, f func(context.Context, Q) (A, error)) {
	r.handlers[string(c)] = f
	if r.cfg.Network == nil {
		return
	}
	peer.HandleCall(r.cfg.Network, string(c), func(ctx context.Context, q Q) (a A, err error) {
		if !r.host.IsOpen() {
			return a, replica.ErrClosed
		}
		a, err = f(ctx, q)
		if err != nil && !Misrouted(err) && (r.cfg.Running.Err() != nil || r.host.Removed()) {
			// The caller's user must not hear of this node's end: another node takes over.
			err = fmt.Errorf("%w: %s", replica.ErrOutcomeUnknown, err.Error())
		}
		return a, err
	})
}

// Call sends a request to a node. The empty id stands for a leader that is not known.
func (c NodeCall[Q, A]) Call(ctx context.Context, r *Router, node string, q Q) (a A, err error) {
	switch node {
	case r.cfg.Node:
		return r.handlers[string(c)].(func(context.Context, Q) (A, error))(ctx, q)
	case "":
		return a, replica.ErrNotLeader
	}
	return peer.Call[Q, A](ctx, r.cfg.Network, node, string(c), q)
}

// GroupCall is answered by the leader of a data group.
type GroupCall[Q, A any] string

// ForGroup is the request of a GroupCall as it is sent.
type ForGroup[Q any] struct {
	Group   GroupID
	Request Q
}

// HandleGroup registers the handler of a GroupCall. local returns this node's replica of a group, or the zero value. f is called
// only with a replica that leads.
func HandleGroup[G interface {
	comparable
	Replica
}, Q, A any](r *Router, c GroupCall[Q, A], local func(GroupID) G, f func(context.Context, G, Q) (A, error)) {
	NodeCall[ForGroup[Q], A](c).Handle(r, func(ctx context.Context, q ForGroup[Q]) (a A, err error) {
		var absent G
		g := local(q.Group)
		if g == absent || !r.Leads(g) {
			return a, replica.ErrNotLeader
		}
		return f(ctx, g, q.Request)
	})
}

// Call sends a request to the leader of a group, again while it is misrouted.
func (c GroupCall[Q, A]) Call(ctx context.Context, r *Router, id GroupID, q Q) (a A, err error) {
	err = r.Retry(ctx, id, func() (err error) {
		a, err = c.CallOnce(ctx, r, id, q)
		return err
	})
	return a, err
}

// CallOnce is one attempt of Call.
func (c GroupCall[Q, A]) CallOnce(ctx context.Context, r *Router, id GroupID, q Q) (A, error) {
	return NodeCall[ForGroup[Q], A](c).CallLeader(ctx, r, r.LeaderOf(id), AllGroups[id:id+1], ForGroup[Q]{id, q})
}

// CatalogCall is answered by the leader of the catalog's group.
type CatalogCall[Q, A any] string

// Handle registers the handler of the call. f is called only while this node leads the catalog.
func (c CatalogCall[Q, A]) Handle(r *Router, f func(context.Context, Q) (A, error)) {
	NodeCall[Q, A](c).Handle(r, func(ctx context.Context, q Q) (a A, err error) {
		meta := r.host.Replica(MetaGroup)
		if !r.Leads(meta) {
			return a, replica.ErrNotLeader
		}
		a, err = f(ctx, q)
		if err != nil && !Misrouted(err) && !r.Leads(meta) {
			// The loss of the lead may have caused the error. The caller tries the next leader, which finishes the work.
			err = fmt.Errorf("%w: %s", replica.ErrOutcomeUnknown, err.Error())
		}
		return a, err
	})
}

// Call sends a request to the leader of the catalog, again while it is misrouted.
func (c CatalogCall[Q, A]) Call(ctx context.Context, r *Router, q Q) (a A, err error) {
	err = r.Retry(ctx, MetaGroup, func() (err error) {
		a, err = c.CallOnce(ctx, r, q)
		return err
	})
	return a, err
}

// CallOnce is one attempt of Call.
func (c CatalogCall[Q, A]) CallOnce(ctx context.Context, r *Router, q Q) (A, error) {
	return NodeCall[Q, A](c).CallLeader(ctx, r, r.LeaderOf(MetaGroup), AllGroups[MetaGroup:], q)
}
