package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// options returns what a statement means besides its text: parameters, and the clock, which is read here
// and nowhere else.
func (x *execution) options(sch *schema.Schema) bind.Options {
	x.clock = x.node.Clock(sch)
	return bind.Options{Clock: x.clock, Params: x.req.Params, Tables: x.node.Tables(sch)}
}

// upsert carries out UPSERT CONTACT. Attributes that open schema infers are made first, or get wider types.
func (x *execution) upsert(ctx context.Context, stmt *ast.Upsert) error {
	widening := widening{target: bind.ContactsTable, set: stmt.Set}
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		p, part, err := x.boundUpsert(sch, stmt, x.options(sch))
		switch {
		case err != nil:
			made, failed := widening.done(ctx, x, sch, func(a ast.Assign) error {
				one := &ast.Upsert{ID: stmt.ID, Set: []ast.Assign{a}}
				_, _, err := x.boundUpsert(sch, one, x.part(sch, one))
				return err
			})
			if !made {
				return cmp.Or(failed, err)
			}
		case len(p.NewAttrs) > 0:
			if err := x.addAttributes(ctx, sch.Name, p.NewAttrs); err != nil {
				return err
			}
		default:
			return x.apply(ctx, sch, part)
		}
	}
}

// part returns the options of a statement that is a part of the one at hand.
func (x *execution) part(sch *schema.Schema, stmt ast.Stmt) bind.Options {
	opt := x.options(sch)
	opt.Params = bind.UsedParameters(stmt, opt.Params)
	return opt
}

// boundUpsert binds UPSERT CONTACT, and makes the change if no attributes have to be made first.
func (x *execution) boundUpsert(sch *schema.Schema, stmt *ast.Upsert, opt bind.Options) (*write.UpsertPlan, *change.Upsert, error) {
	p, err := write.Upsert(stmt, sch, opt)
	if err != nil || len(p.NewAttrs) > 0 {
		return p, nil, err
	}
	part, err := x.upsertPart(sch, p)
	return p, part, err
}

func (x *execution) upsertPart(sch *schema.Schema, p *write.UpsertPlan) (*change.Upsert, error) {
	var rows change.Rows
	rows.Begin()
	for _, set := range p.Sets {
		var v schema.Value
		if set.Op != write.OpNull {
			var err error
			v, err = x.constant(sch, set.Value)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", set.Attr.Name, err)
			}
		}
		rows.Put(uint32(set.Attr.ID), set.Attr.Type, operations[set.Op], v)
	}
	part := &change.Upsert{Cols: rows.Columns()}
	part.IDs.AppendString(p.ID)
	return part, nil
}

// operations maps the binder's operations to those of changes.
var operations = map[write.SetOp]change.Op{
	write.OpSet: change.OpSet, write.OpNull: change.OpNull, write.OpAdd: change.OpAdd, write.OpRemove: change.OpRemove,
}

// constant computes a value that does not depend on a row.
func (x *execution) constant(sch *schema.Schema, e plan.Expr) (schema.Value, error) {
	return objects.Constant(sch, x.clock, e)
}

// track carries out TRACK. The type and properties that open schema infers are made first, or get wider types.
func (x *execution) track(ctx context.Context, stmt *ast.Track) error {
	widening := widening{target: stmt.Event.Name, set: stmt.Props}
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		p, part, err := x.boundTrack(sch, stmt, x.options(sch))
		switch {
		case err != nil:
			made, failed := widening.done(ctx, x, sch, func(a ast.Assign) error {
				one := &ast.Track{Event: stmt.Event, Contact: stmt.Contact, Props: []ast.Assign{a}}
				_, _, err := x.boundTrack(sch, one, x.part(sch, one))
				return err
			})
			if !made {
				return cmp.Or(failed, err)
			}
		case part == nil:
			if err := x.addEvent(ctx, sch.Name, p.Event.Name, p.NewProps); err != nil {
				return err
			}
		default:
			if stmt.EventID != nil && !p.Event.HasID {
				x.warnOf(fmt.Sprintf("this ID drops no repeats: an event that is sent again is stored twice, until ALTER EVENT %s ID event_id", phrase.Name(p.Event.Name)))
			}
			return x.apply(ctx, sch, part)
		}
	}
}

// boundTrack binds TRACK, and makes the change if no event type or property has to be made first.
func (x *execution) boundTrack(sch *schema.Schema, stmt *ast.Track, opt bind.Options) (*write.TrackPlan, *change.Track, error) {
	p, err := write.Track(stmt, sch, opt)
	if err != nil || p.NewEvent || len(p.NewProps) > 0 {
		return p, nil, err
	}
	part, err := x.trackPart(sch, p)
	return p, part, err
}

func (x *execution) trackPart(sch *schema.Schema, p *write.TrackPlan) (*change.Track, error) {
	part := &change.Track{Event: p.Event.ID, Times: []int64{p.Time}}
	part.IDs.AppendString(p.Contact)
	if p.EventID != nil {
		id, err := x.constant(sch, p.EventID)
		if err != nil {
			return nil, err
		}
		part.EventIDs = []uint64{uint64(id.I)}
	}
	var rows change.Rows
	rows.Begin()
	for _, prop := range p.Props {
		v, err := x.constant(sch, prop.Value)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", prop.Prop.Name, err)
		}
		rows.Put(uint32(prop.Prop.ID), prop.Prop.Type, change.OpSet, v)
	}
	part.Props = rows.Columns()
	return part, nil
}

// apply writes a part and answers what it did.
func (x *execution) apply(ctx context.Context, sch *schema.Schema, part change.Part) error {
	res, err := x.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, x.batch(sch))
	if err != nil {
		return err
	}
	return x.wrote(res)
}

// add adds a write to what the statement did, whatever becomes of the rest of it.
func (x *execution) add(res node.Written, rejected int) {
	x.written.Add(&res.Result)
	x.metrics.wrote(res.Result, rejected)
}

// wrote answers what the write of a statement did.
func (x *execution) wrote(res node.Written) error {
	x.add(res, len(res.Rejected))
	if len(res.Rejected) > 0 && res.Rejected[0].Suppressed {
		return diag.New(diag.Invalid, diag.Span{}, "%s", res.Rejected[0].Reason).WithHint("nothing was changed")
	}
	if len(res.Rejected) > 0 {
		if x.under == nil || !x.policy(x.under).Roles.Has(auth.Read) { // the reason may have a stored value
			res.Rejected[0].Reason = "the result does not fit its type or a limit"
		}
		return rejected(res.Rejected[0])
	}
	if res.Repeated > 0 {
		return x.to.Message(ReplayedMessage)
	}
	return x.to.Message(strings.Join(append([]string{summary(res.Result)}, x.widened...), "; "))
}
