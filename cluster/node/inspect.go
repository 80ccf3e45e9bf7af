package node

import (
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// inspection is a kind of read that has no plan, such as the statistics of a base. It is routed and kept fresh like a query, but is
// one call to each node, with one short answer. name is its name on the wire, and answer runs on each node for the groups chosen there.
type inspection[Q, A any] struct {
	name   string
	answer func(context.Context, inspected, Q) (A, error)
}

// inspected is the replicas of this node that an inspection reads.
type inspected struct {
	n      *Node
	schema *schema.Schema
	groups []*dataGroup
}

type inspectRequest[Q any] struct {
	Groups   []groupID
	Demand   consistency.Demand
	Schema   sentSchema
	Question Q

	confirmed []*dataGroup // see fragment
}

type inspectAnswer[A any] struct {
	Answer   A
	Progress progress
}

func (c inspection[Q, A]) call() nodeCall[inspectRequest[Q], inspectAnswer[A]] {
	return nodeCall[inspectRequest[Q], inspectAnswer[A]]("inspect " + c.name)
}

func (c inspection[Q, A]) serve(n *Node) {
	c.call().Handle(n.router, func(ctx context.Context, req inspectRequest[Q]) (a inspectAnswer[A], err error) {
		in := inspected{n: n}
		in.schema, err = n.receiveSchema(req.Schema)
		if err != nil {
			return a, err
		}
		in.groups = req.confirmed
		if in.groups == nil {
			in.groups, err = n.freshReplicas(ctx, req.Groups, in.schema, &req.Demand)
		}
		if err != nil {
			return a, err
		}
		a.Answer, err = c.answer(ctx, in, req.Question)
		// The progress is taken after the answer, so that it covers all that the answer has seen.
		a.Progress = n.progressOf(in.groups...)
		return a, err
	})
}

// read runs the inspection on some groups, and returns one answer for each node that took part. After an error it returns none.
func (c inspection[Q, A]) read(ctx context.Context, n *Node, ids []groupID, sch *schema.Schema, args Q) (answers []A, err error) {
	demand := consistency.Of(ctx).Demand()
	if err := n.admitInspection(ctx, sch.Base, demand.Level); err != nil {
		return nil, err
	}
	var reached []progress
	route := readRoute{
		schema: sch, groups: ids, demand: demand,
		// Outside a read-only statement an inspection may be a step of a write, which goes by what the leaders have.
		leadersOnly:  consistency.BarrierOf(ctx) == nil,
		suitsOneNode: func(own []*dataGroup) bool { return !c.mayScan(ids, sch) || isSmallBase(own[0], sch) },
	}
	err = n.followerReads.route(ctx, n, route, func(fragments []fragment, demand consistency.Demand) error {
		answers = make([]A, len(fragments))
		reached = make([]progress, len(fragments))
		return eachFragment(ctx, fragments, func(ctx context.Context, i int) error {
			req := inspectRequest[Q]{fragments[i].of, demand, sentSchema{local: sch}, args, fragments[i].confirmed}
			a, err := c.readFromNode(ctx, n, fragments[i].node, req)
			answers[i], reached[i] = a.Answer, a.Progress
			return err
		})
	})
	if err == nil {
		err = n.noteProgress(ctx, reached)
	}
	if err != nil {
		return nil, n.explainReplaced(ctx, sch, err)
	}
	return answers, nil
}

// mayScan says whether the inspection may take long enough on a large base for the leaders to answer it sooner, side by side.
func (c inspection[Q, A]) mayScan(ids []groupID, sch *schema.Schema) bool {
	return len(ids) > 1 && len(ids) == sch.Options.Spread && c.name != stampsCall && c.name != contactSetsCall
}

// readContact runs the inspection on the group of one contact.
func (c inspection[Q, A]) readContact(ctx context.Context, n *Node, id string, sch *schema.Schema, args Q) (a A, _ error) {
	answers, err := c.read(ctx, n, []groupID{groupOfContact([]byte(id), sch)}, sch, args)
	if err != nil {
		return a, err
	}
	return answers[0], nil
}

func (c inspection[Q, A]) readFromNode(ctx context.Context, n *Node, node string, req inspectRequest[Q]) (a inspectAnswer[A], err error) {
	if node == n.id {
		return c.call().Call(ctx, n.router, node, req)
	}
	// The schema is named by its version first, and sent in full only to a node that has another.
	sch := req.Schema.local
	for _, whole := range []bool{false, true} {
		req.Schema, err = n.sendSchema(sch, whole)
		if err == nil {
			a, err = c.call().CallLeader(ctx, n.router, node, req.Groups, req)
		}
		if !errors.Is(err, errOtherSchema) {
			break
		}
	}
	return a, err
}

// eachShard calls f with each shard. A shard that was closed meanwhile has looked empty to f, which is an error unless its base was
// dropped.
func (in inspected) eachShard(f func(*engine.Shard)) error {
	for _, g := range in.groups {
		s := g.sm.Shard(in.schema.Base)
		if s == nil {
			continue
		}
		f(s)
		if err := s.Read(func(*storage.View) error { return nil }); err != nil && !g.sm.HasDropped(in.schema.Base) {
			return err
		}
	}
	return nil
}

// ownFragment returns the replicas that this node has of a base, as they are.
func (n *Node) ownFragment(sch *schema.Schema) inspected {
	ids := groupsOfBase(sch)
	return inspected{n, sch, slices.DeleteFunc(n.locals(), func(g *dataGroup) bool { return !slices.Contains(ids, g.id) })}
}
