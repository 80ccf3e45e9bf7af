package api

import (
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// sendComputed evaluates a watch's select list for a batch of transitions, and sends them.
func (x *execution) sendComputed(ctx context.Context, watched *bind.Watched, batch []node.Transition, to WatchSink) error {
	values, err := x.node.ComputeTransitionFields(ctx, x.boundSchema.Base, batch, func(sch *schema.Schema) (*plan.Query, error) { return x.bindWatchFields(watched.Items, sch) })
	// A batch whose values are too large is sent in halves, in order.
	if errors.Is(err, fields.ErrTooLarge) {
		if err := x.sendComputed(ctx, watched, batch[:len(batch)/2], to); err != nil {
			return err
		}
		return x.sendComputed(ctx, watched, batch[len(batch)/2:], to)
	}
	if err != nil {
		return err
	}
	for i, v := range values {
		batch[i].Fields = v.Values
		batch[i].FieldErrors = v.Errors
	}
	return to.Transitions(batch)
}

// bindWatchFields binds a watch's select list for the next batch, under the caller's current policy. A column that a SELECT would mask is
// refused, as in a plain list of attributes.
func (x *execution) bindWatchFields(items []ast.Item, sch *schema.Schema) (*plan.Query, error) {
	p := x.policy(sch)
	if err := p.Mask.CheckStatement(&ast.Watch{Items: items}); err != nil {
		return nil, err
	}
	q, err := bind.Fields(items, sch, x.bindOptions(sch))
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Code != diag.Unavailable {
		return nil, diag.New(known.Code, known.Span, "the fields no longer fit the base: %s", known.Msg).WithHint("change them, and go on from the last position")
	}
	if err != nil {
		return nil, err
	}
	return q, p.Permit(q)
}
