package node

import (
	"context"
	"errors"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ComputeFields evaluates a select list for some contacts, and sees every write that was acknowledged before. list binds it with the
// current clock, and is called again if the clock or the schema moves on meanwhile.
func (n *Node) ComputeFields(ctx context.Context, base schema.BaseID, contacts []string, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error) {
	return n.computeList(ctx, base, list, func(ctx context.Context, _ *schema.Schema, q *plan.Query, run fields.Select) ([]fields.Values, error) {
		return fields.Of(ctx, q, contacts, nil, run)
	})
}

// ComputeTransitionFields is ComputeFields for the contacts of some transitions. A deleted contact has nulls, whoever has its id by now.
func (n *Node) ComputeTransitionFields(ctx context.Context, base schema.BaseID, transitions []Transition, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error) {
	contacts := make([]string, len(transitions))
	moments := make([]feed.Moment, len(transitions))
	for i := range transitions {
		contacts[i] = transitions[i].Contact
		moments[i] = transitions[i].Moment()
	}
	all, err := n.ComputeFields(ctx, base, contacts, list)
	if err != nil {
		return nil, err
	}
	// This comes second, or a contact could be replaced in between.
	deleted, err := n.delivery.DeletedSince(ctx, base, contacts, moments)
	for i := range deleted {
		if deleted[i] {
			all[i] = fields.Values{Values: make([]schema.Value, len(all[i].Values))}
		}
	}
	return all, err
}

// ComputeEventFields is ComputeFields for some events of the type that the select list is over.
func (n *Node) ComputeEventFields(ctx context.Context, base schema.BaseID, events []eventref.Owned, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error) {
	return n.computeList(ctx, base, list, func(ctx context.Context, sch *schema.Schema, q *plan.Query, run fields.Select) ([]fields.Values, error) {
		ev, _ := sch.EventByID(q.From) // the list was bound under this schema
		return fields.OfEvents(ctx, q, ev, events, run)
	})
}

// LatestEvent returns the latest event of a contact, among those of the type that a select list is over, or the empty Ref.
func (n *Node) LatestEvent(ctx context.Context, base schema.BaseID, contact string, list func(*schema.Schema) (*plan.Query, error)) (ref eventref.Ref, err error) {
	_, err = n.computeList(ctx, base, list, func(ctx context.Context, sch *schema.Schema, q *plan.Query, run fields.Select) (_ []fields.Values, err error) {
		ev, _ := sch.EventByID(q.From)
		ref, err = fields.LatestEvent(ctx, q, ev, contact, run)
		return nil, err
	})
	return ref, err
}

// computeList binds a select list and has compute evaluate it, again and again until the clock and the schema have stayed.
func (n *Node) computeList(
	ctx context.Context, base schema.BaseID, list func(*schema.Schema) (*plan.Query, error),
	compute func(context.Context, *schema.Schema, *plan.Query, fields.Select) ([]fields.Values, error),
) ([]fields.Values, error) {
	ctx, _ = consistency.With(ctx, consistency.Demand{}) // whatever the request allows: no value may be older than its transition
	var check ClockCheck
	defer check.Close()
	for {
		sch := n.cat.BaseByID(base)
		if sch == nil {
			return nil, diag.New(diag.Name, diag.Span{}, "the base was dropped")
		}
		// The check notes the clock before list reads it, so it never accepts a stamp that the plan would miss.
		checked := n.CheckClock(ctx, &check, sch.Name)
		q, err := list(sch)
		if err != nil {
			return nil, err
		}
		values, err := compute(checked, sch, q, func(ctx context.Context, q *plan.Query, emit func(arrow.Record) error) error {
			return n.Select(ctx, q, sch, emit)
		})
		if !errors.Is(err, ErrClockBehind) && !IsOutdated(ctx, n, sch, err) {
			return values, err
		}
	}
}

// IsOutdated says whether a plan failed because its schema is no longer the newest.
func IsOutdated(ctx context.Context, n *Node, sch *schema.Schema, err error) bool {
	if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict {
		return false
	}
	n.TrySyncCatalog(ctx) // a shard may know of the change before this node's catalog does
	now := n.cat.BaseByID(sch.Base)
	return now == nil || now.Version != sch.Version
}
