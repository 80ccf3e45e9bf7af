package describe

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/lenient"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// describeValue shows the expression and the statistics of a named value.
func (x *Statement) describeValue(ctx context.Context, sch *schema.Schema, v *schema.Segment, at diag.Span) error {
	if err := x.Policy(sch).Mask.CheckSegment(v.ID, at); err != nil {
		return err
	}
	column, err := x.valueColumn(sch, v, false)
	if err != nil {
		return err
	}
	return x.describeColumn(ctx, sch, described{value: v, column: column})
}

// valueColumns returns the named values as columns of the contacts.
func (x *Statement) valueColumns(sch *schema.Schema) ([]*profiled, error) {
	columns := make([]*profiled, len(sch.Values))
	for i := range sch.Values {
		var err error
		if columns[i], err = x.valueColumn(sch, &sch.Values[i], true); err != nil {
			return nil, err
		}
	}
	return columns, nil
}

// valueColumn binds a named value. One that the caller's mask hides has only its type.
func (x *Statement) valueColumn(sch *schema.Schema, v *schema.Segment, unnamed bool) (*profiled, error) {
	name := &ast.Name{Parts: []ast.Ident{{Name: v.Name, Quoted: true}}}
	sel := &ast.Select{Items: []ast.Item{{X: name}}, From: ast.Ident{Name: bind.ContactsTable}}
	q, err := x.Bind(sel, sch, bind.Options{Clock: x.Clock, Tables: x.Node.Tables(sch), Unnamed: func(string) bool { return unnamed }})
	if err != nil {
		return nil, err
	}
	e := q.Items[0].X
	return &profiled{name: v.Name, typ: e.Type().Type, x: e, value: v.ID, unnamed: unnamed, relatives: q.Relatives}, nil
}

// profileLeniently is profile, in which a named value that the statement does not name is null where it cannot be computed.
func (p *profiler) profileLeniently(ctx context.Context, col *profiled, rows int64) error {
	if !col.unnamed {
		return p.profile(ctx, col, rows)
	}
	blank := *col
	reader := lenient.Reader{Warn: p.Warn}
	return reader.Value(col.name, col.x, func(x plan.Expr) error {
		*col = blank
		col.x = x
		if _, constant := plan.AsConst(x); constant {
			col.relatives = nil
		}
		return p.profile(ctx, col, rows)
	})
}

func valueNames(sch *schema.Schema, which func(*schema.Segment) bool) []string {
	var out []string
	for i := range sch.Values {
		if which(&sch.Values[i]) {
			out = append(out, sch.Values[i].Name)
		}
	}
	return out
}
