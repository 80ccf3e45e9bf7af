package node

import (
	"context"
	"errors"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ComputeFields evaluates a select list for some contacts, and sees every write that was acknowledged before. list binds it with the
// current clock, and is called again if the clock or the schema moves on meanwhile.
func (n *Node) ComputeFields(ctx context.Context, base schema.BaseID, contacts []string, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error) {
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
		values, err := fields.Of(checked, q, contacts, func(ctx context.Context, q *plan.Query, emit func(arrow.Record) error) error {
			return n.Select(ctx, q, sch, emit)
		})
		if !errors.Is(err, ErrClockBehind) && !n.outdated(ctx, sch, err) {
			return values, err
		}
	}
}

// outdated says whether a plan failed because its schema is no longer the newest.
func (n *Node) outdated(ctx context.Context, sch *schema.Schema, err error) bool {
	if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict {
		return false
	}
	n.TrySyncCatalog(ctx) // a shard may know of the change before this node's catalog does
	now := n.cat.BaseByID(sch.Base)
	return now == nil || now.Version != sch.Version
}
