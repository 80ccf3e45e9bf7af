package describe

import (
	"context"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/explaincontact"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
)

// explainContact runs EXPLAIN CONTACT. It has a row for each part of the condition, indented below its parent, with its value, its truth,
// and when and why time alone will change that.
func (x *Statement) explainContact(ctx context.Context, s *ast.ExplainContact) error {
	where, asOf := underClock(s)
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	opt := x.options(sch)
	// The binder refuses unused parameters, so the id and the condition each get only their own.
	all := opt.Params
	opt.Params = bind.UsedParameters(&ast.DeleteContact{ID: s.ID}, all)
	id, err := write.ContactID(s.ID, opt)
	if err != nil {
		return err
	}
	flat, err := bind.Flatten(&ast.Count{Where: where}, sch, opt.Dialect)
	if err != nil {
		return err
	}
	where = flat.(*ast.Count).Where
	// The search for the next change reads durations from the syntax tree, so parameters that are durations become literals first.
	where, err = bind.Durations(where, all)
	if err != nil {
		return err
	}
	opt.Params = bind.UsedParameters(&ast.Count{Where: where, AsOf: asOf}, all)
	lines, ok, err := explaincontact.Explain(ctx, x.Node, x.Bind, sch, id, where, asOf, opt)
	if err != nil {
		return err
	}
	if !ok {
		return noContact(s.ID, id)
	}
	rows := make([][]any, len(lines))
	for i, l := range lines {
		rows[i] = []any{strings.Repeat("  ", l.Depth) + l.Text, orNil(l.Value), truths[l.Truth], nil, nil, orNil(l.Cutoff)}
		if l.Flip != nil {
			rows[i][3] = arrow.Timestamp(l.Flip.At)
			rows[i][4] = truths[l.Flip.To]
			rows[i][5] = l.Flip.Why
		}
	}
	return x.table(reasonColumns, rows...)
}

// underClock returns the condition and its clock. AS OF after IN SEGMENT belongs to the reference, but where the
// reference is the whole condition it comes to the same, and the segment's own parts are then seen under it too.
func underClock(s *ast.ExplainContact) (where, asOf ast.Expr) {
	if ref, ok := s.Where.(*ast.InSegment); ok && ref.AsOf != nil && s.AsOf == nil {
		moved := *ref
		moved.AsOf = nil
		return &moved, ref.AsOf
	}
	return s.Where, s.AsOf
}

var truths = map[scalar.Tri]string{scalar.False: "false", scalar.True: "true", scalar.Unknown: "unknown"}
