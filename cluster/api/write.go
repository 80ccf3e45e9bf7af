package api

import (
	"cmp"
	"context"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/lenient"
	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// bindOptions returns what the binder needs beside the text and the schema: the parameters, the look-ups and the clock. It sets the
// statement's clock.
func (x *execution) bindOptions(sch *schema.Schema) bind.Options {
	x.clock = x.node.Clock(sch)
	opt := bind.Options{Clock: x.clock, Params: x.req.Params, Tables: x.node.Tables(sch), Budget: budgetOf(x.planning)}
	opt.ReadCell = tabular.ReadCell
	opt.OmitsNamedValues = x.req.OmitsNamedValues
	opt.ArrayTexts = x.req.Dialect == ast.PostgreSQL
	if x.tree != nil {
		opt.Dialect = x.tree.dialect
		opt.IsSQL = takesDialect(x.tree.stmt)
		opt.ReadsPast = readsPast(x.tree.stmt)
		opt.Unnamed = lenient.Unnamed(x.tree.stmt, sch)
	}
	if x.req.Zone != nil && x.tree != nil && (takesDialect(x.tree.stmt) || ast.TraitsOf(x.tree.stmt).Kind == ast.StmtWrite) {
		opt.Zone = x.req.Zone
	}
	if x.req.DialectIsDefault && x.tree != nil && choosesByCondition(x.tree.stmt) {
		opt.OnIntegerDivision = x.refuseDivisionInCondition
	}
	opt.Warn = x.addWarning
	if x.req.WarnOfDifferences {
		opt.Differs = x.warnOfDifference
	}
	return opt
}

// upsert runs UPSERT CONTACT.
func (x *execution) upsert(ctx context.Context, stmt *ast.Upsert) error {
	widening := widening{target: bind.ContactsTable, set: stmt.Set}
	// The schema may have to change first, by a wider type or a new attribute. After each change the statement is bound again.
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		p, part, err := x.boundUpsert(sch, stmt, x.bindOptions(sch))
		switch {
		case err != nil:
			widened, failed := widening.widen(ctx, x, sch, func(a ast.Assign) error {
				one := &ast.Upsert{ID: stmt.ID, Set: []ast.Assign{a}}
				_, _, err := x.boundUpsert(sch, one, x.optionsFor(sch, one))
				return err
			})
			if !widened {
				return cmp.Or(failed, err)
			}
		case len(p.NewAttrs) > 0:
			if err := x.addAttributes(ctx, sch.Name, p.NewAttrs); err != nil {
				return err
			}
		default:
			return x.writeAndAnswer(ctx, sch, part)
		}
	}
}

// optionsFor is bindOptions for a part of the statement. It leaves out the parameters that the part does not use, which the binder would
// refuse.
func (x *execution) optionsFor(sch *schema.Schema, stmt ast.Stmt) bind.Options {
	opt := x.bindOptions(sch)
	opt.Params = bind.UsedParameters(stmt, opt.Params)
	return opt
}

// boundUpsert binds UPSERT CONTACT. The change is nil if attributes must be added first.
func (x *execution) boundUpsert(sch *schema.Schema, stmt *ast.Upsert, opt bind.Options) (*write.UpsertPlan, *change.Upsert, error) {
	p, err := write.Upsert(stmt, sch, opt)
	if err != nil || len(p.NewAttrs) > 0 {
		return p, nil, err
	}
	part, err := x.upsertPart(sch, p)
	return p, part, err
}

// upsertPart evaluates the assignments of a bound UPSERT, and returns them as a change of one row.
func (x *execution) upsertPart(sch *schema.Schema, p *write.UpsertPlan) (*change.Upsert, error) {
	var rows change.Rows
	rows.Begin()
	for _, set := range p.Sets {
		var v schema.Value
		if set.Op != write.OpNull {
			var err error
			v, err = x.constant(sch, set.Value)
			if err != nil {
				return nil, objects.ColumnError(set.Attr.Name, err)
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

// constant evaluates an expression that does not depend on a row.
func (x *execution) constant(sch *schema.Schema, e plan.Expr) (schema.Value, error) {
	return objects.Constant(sch, x.clock, e)
}

// track runs TRACK.
func (x *execution) track(ctx context.Context, stmt *ast.Track) error {
	widening := widening{target: stmt.Event.Name, set: stmt.Props}
	// The schema may have to change first, by a wider type, a new event type or a new property. After each change the statement is bound
	// again.
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		p, part, err := x.boundTrack(sch, stmt, x.bindOptions(sch))
		switch {
		case err != nil:
			widened, failed := widening.widen(ctx, x, sch, func(a ast.Assign) error {
				one := &ast.Track{Event: stmt.Event, Contact: stmt.Contact, Props: []ast.Assign{a}}
				_, _, err := x.boundTrack(sch, one, x.optionsFor(sch, one))
				return err
			})
			if !widened {
				return cmp.Or(failed, err)
			}
		case part == nil:
			if err := x.addEvent(ctx, sch.Name, p.Event.Name, p.NewProps); err != nil {
				return err
			}
			warnOfPaddedKeys(x, sch)
		case p.Time < x.clock:
			return x.writeOldEvent(ctx, sch, part)
		default:
			return x.writeAndAnswer(ctx, sch, part)
		}
	}
}

// boundTrack binds TRACK. The change is nil if the event type or a property must be added first.
func (x *execution) boundTrack(sch *schema.Schema, stmt *ast.Track, opt bind.Options) (*write.TrackPlan, *change.Track, error) {
	p, err := write.Track(stmt, sch, opt)
	if err != nil || p.NewEvent || len(p.NewProps) > 0 {
		return p, nil, err
	}
	part, err := x.trackPart(sch, p)
	return p, part, err
}

// trackPart evaluates the properties of a bound TRACK, and returns the event as a change of one row.
func (x *execution) trackPart(sch *schema.Schema, p *write.TrackPlan) (*change.Track, error) {
	part := &change.Track{Event: p.Event.ID, Times: []int64{p.Time}}
	part.IDs.AppendString(p.Contact)
	if p.EventID != nil {
		id, err := x.constant(sch, p.EventID)
		if err != nil {
			return nil, objects.ColumnError("ID", err)
		}
		part.EventIDs = []uint64{uint64(id.I)}
		part.IDCheck = p.IDCheck
	}
	var rows change.Rows
	rows.Begin()
	for _, prop := range p.Props {
		v, err := x.constant(sch, prop.Value)
		if err != nil {
			return nil, objects.ColumnError(prop.Prop.Name, err)
		}
		rows.Put(uint32(prop.Prop.ID), prop.Prop.Type, change.OpSet, v)
	}
	part.Props = rows.Columns()
	return part, nil
}

// writeAndAnswer writes one part of a change, and answers with what it did.
func (x *execution) writeAndAnswer(ctx context.Context, sch *schema.Schema, part change.Part) error {
	res, err := x.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, x.idempotentBatch(sch))
	if err != nil {
		return err
	}
	return x.answerTracked(sch, res)
}

// answerTracked is answerWrite for a row that may be an event.
func (x *execution) answerTracked(sch *schema.Schema, res node.Written) error {
	if conflict := idConflictAmong(sch, res.Rejected); conflict != nil {
		x.countWrite(res, len(res.Rejected))
		return conflict
	}
	return x.answerWrite(res)
}

// idConflictAmong returns the error for the first row that was rejected for its event id, or nil.
func idConflictAmong(sch *schema.Schema, rejected []change.Rejection) *diag.Error {
	for _, r := range rejected {
		if ev, exists := sch.EventByID(r.Event); exists && r.IsIDConflict() {
			return write.IDConflict(ev)
		}
	}
	return nil
}

// countWrite adds a write to the statement's result and to the metrics. It must be called even if the statement fails afterwards.
func (x *execution) countWrite(res node.Written, rejected int) {
	x.written.Add(&res.Result)
	x.metrics.wrote(res.Result, rejected)
}

// answerWrite counts the write of a single row, and answers with what it did or why the shard has rejected it.
func (x *execution) answerWrite(res node.Written) error {
	x.countWrite(res, len(res.Rejected))
	if len(res.Rejected) > 0 && res.Rejected[0].Suppressed {
		return diag.New(diag.Invalid, diag.Span{}, "%s", res.Rejected[0].Reason).WithHint("nothing was changed")
	}
	if len(res.Rejected) > 0 {
		// The reason may quote a stored value, as when n = n + 1 overflows, so only a caller with read gets it.
		if x.boundSchema == nil || !x.policy(x.boundSchema).Roles.Has(auth.Read) {
			res.Rejected[0].Reason = "the result does not fit its type or a limit"
		}
		return rejectionError(res.Rejected[0])
	}
	// The shard has recognised the idempotency key, and has not applied the write again.
	if res.Repeated > 0 {
		return x.to.Message(ReplayedMessage)
	}
	return x.to.Message(strings.Join(append([]string{summary(res.Result)}, x.widened...), "; "))
}
