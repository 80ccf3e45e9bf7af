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

// sendComputed gives transitions the fields of a select list and sends them, in parts if the values are large.
func (x *execution) sendComputed(ctx context.Context, watched *bind.Watched, batch []node.Transition, to WatchSink) error {
	contacts := make([]string, len(batch))
	for i := range batch {
		contacts[i] = batch[i].Contact
	}
	values, err := x.node.ComputeFields(ctx, x.under.Base, contacts, func(sch *schema.Schema) (*plan.Query, error) { return x.fieldsNow(watched.Items, sch) })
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

// fieldsNow binds a watch's select list for the next batch, under the caller's policy of now. What a SELECT would mask is refused,
// as a hidden attribute in a list of attributes is.
func (x *execution) fieldsNow(items []ast.Item, sch *schema.Schema) (*plan.Query, error) {
	p := x.policy(sch)
	if err := p.Mask.CheckStatement(&ast.Watch{Items: items}); err != nil {
		return nil, err
	}
	q, err := bind.Fields(items, sch, x.options(sch))
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Code != diag.Unavailable {
		return nil, diag.New(known.Code, known.Span, "the fields no longer fit the base: %s", known.Msg).WithHint("change them, and go on from the last position")
	}
	if err != nil {
		return nil, err
	}
	return q, p.Permit(q)
}
