package explaincontact

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// prober runs queries about one contact.
type prober struct {
	from  Contacts
	bind  Binder
	sch   *schema.Schema
	id    string
	opt   bind.Options
	clock int64 // ms: the instant for which the condition is explained
	zone  *calendar.Zone

	history history.Contact // read only if the condition refers to a live segment
}

// predicatesPerQuery is how many predicates one query evaluates. Each is a column.
const predicatesPerQuery = 64

// begin binds the whole condition once, for its errors and the clock.
func (a *prober) begin(cond, asOf ast.Expr) (clock int64, err error) {
	q, err := a.bind(&ast.Count{Where: cond, AsOf: asOf}, a.sch, a.opt)
	if err != nil {
		return 0, err
	}
	a.zone, err = bind.Zone(a.sch)
	return q.Clock, err
}

// selectItems binds SELECT items FROM contacts WHERE id = … AS OF clock.
func (a *prober) selectItems(items []ast.Expr, clock int64) (*plan.Query, error) {
	s := &ast.Select{
		Where: &ast.Binary{Op: ast.OpEq, X: &ast.Name{Parts: []ast.Ident{{Name: "id"}}}, Y: text(a.id)},
	}
	for i, x := range items {
		s.Items = append(s.Items, ast.Item{X: &ast.Paren{X: x}, Alias: &ast.Ident{Name: fmt.Sprintf("c%d", i)}})
	}
	return a.overContacts(s, clock)
}

// overContacts binds a SELECT over the contacts under a clock.
func (a *prober) overContacts(s *ast.Select, clock int64) (*plan.Query, error) {
	s.From = ast.Ident{Name: bind.ContactsTable}
	s.AsOf = text(instant(clock))
	opt := a.opt
	opt.Params = bind.UsedParameters(s, opt.Params)
	q, err := a.bind(s, a.sch, opt)
	if err != nil {
		return nil, err
	}
	for _, r := range q.Relatives {
		if h, ok := r.(*plan.History); ok {
			h.Direct = false // the predicate may come from the condition of an expanded segment
		}
	}
	return q, nil
}

func text(s string) *ast.Literal { return &ast.Literal{Kind: ast.LitText, Text: s} }

// instant writes an instant as the language reads it, to the millisecond.
func instant(ms int64) string {
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000Z")
}

// truths evaluates the leaves under a clock, and sets their node.then. Leaves that depend on other contacts keep what they had.
func (a *prober) truths(ctx context.Context, leaves []*node, clock int64) error {
	var batch []*node
	for i, l := range leaves {
		if !l.relative {
			batch = append(batch, l)
		}
		if len(batch) == predicatesPerQuery || i == len(leaves)-1 && len(batch) > 0 {
			if err := a.evaluate(ctx, batch, clock); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return nil
}

// evaluate is truths for the leaves of one query.
func (a *prober) evaluate(ctx context.Context, leaves []*node, clock int64) error {
	items := make([]ast.Expr, len(leaves))
	for i, l := range leaves {
		items[i] = l.expr
	}
	q, err := a.selectItems(items, clock)
	if err != nil {
		return err
	}
	// A null, or a contact who is gone by now, leaves the truth unknown.
	for _, l := range leaves {
		l.then = scalar.Unknown
	}
	return a.from.Select(ctx, q, a.sch, func(rec arrow.Record) error {
		if rec.NumRows() == 0 {
			return nil
		}
		for i, l := range leaves {
			if b, ok := rec.Column(i).(*array.Boolean); ok && !b.IsNull(0) {
				l.then = scalar.Truth(b.Value(0))
			}
		}
		return nil
	})
}

// value sets the value that a leaf tests, and whether the leaf depends on other contacts. The value only illustrates the truth, so errors
// leave it empty.
func (a *prober) value(ctx context.Context, l *node) {
	// Every relative of a plan is computed over other contacts, except the contact's own history.
	if q, err := a.selectItems([]ast.Expr{l.expr}, a.clock); err == nil {
		for _, r := range q.Relatives {
			_, own := r.(*plan.History)
			l.relative = l.relative || !own
		}
	}
	x := operand(l.expr)
	if x == nil {
		return
	}
	q, err := a.selectItems([]ast.Expr{x}, a.clock)
	if err != nil {
		return
	}
	err = a.from.Select(ctx, q, a.sch, func(rec arrow.Record) error {
		if rec.NumRows() > 0 {
			l.value = cell(rec.Column(0))
		}
		return nil
	})
	if err != nil {
		l.value = ""
	}
}

// cutoff returns, for IN TOP and IN BOTTOM, a sentence with the value of the last contact in that rank. It is empty for other leaves, and
// if the rank is empty.
func (a *prober) cutoff(ctx context.Context, l *node) (sentence string, err error) {
	top, ok := l.expr.(*ast.InTop)
	if !ok {
		return "", nil
	}
	aggregate := "min"
	format := "the lowest value in the top is %s"
	if top.Bottom {
		aggregate = "max"
		format = "the highest value in the bottom is %s"
	}
	q, err := a.overContacts(&ast.Select{
		Items: []ast.Item{{X: &ast.Aggregate{Fn: ast.Ident{Name: aggregate}, Arg: &ast.Paren{X: top.By}}}},
		Where: top,
	}, a.clock)
	if err != nil {
		return "", nil // a type that is ranked but has no min
	}
	err = a.from.Select(ctx, q, a.sch, func(rec arrow.Record) error {
		if rec.NumRows() > 0 && !rec.Column(0).IsNull(0) {
			sentence = fmt.Sprintf(format, cell(rec.Column(0)))
		}
		return nil
	})
	return sentence, err
}

// cell formats the first cell of a column.
func cell(col arrow.Array) string {
	if col.IsNull(0) {
		return "NULL"
	}
	switch c := col.(type) {
	case *array.Timestamp:
		return time.UnixMilli(int64(c.Value(0))).UTC().Format("2006-01-02T15:04:05.000Z")
	case *array.Duration:
		return calendar.FormatDuration(int64(c.Value(0)))
	case *array.List:
		texts, ok := c.ListValues().(*array.String)
		if !ok {
			return ""
		}
		from, to := c.ValueOffsets(0)
		var out []string
		for i := from; i < to; i++ {
			out = append(out, texts.Value(int(i)))
		}
		return "{" + strings.Join(out, ", ") + "}"
	}
	return col.ValueStr(0)
}

// operand returns the expression whose value decides a leaf: the left side of a comparison, or the count of an event. It is nil if there
// is none.
func operand(x ast.Expr) ast.Expr {
	switch x := ast.Bare(x).(type) {
	case *ast.Name:
		return x
	case *ast.Binary:
		return x.X
	case *ast.Between:
		return x.X
	case *ast.In:
		return x.X
	case *ast.IsNull:
		return x.X
	case *ast.IsDistinct:
		return x.X
	case *ast.Has:
		return x.X
	case *ast.SubsetOf:
		return x.X
	case *ast.InWindow:
		return x.X
	case *ast.KnownFor:
		return &ast.Name{Parts: []ast.Ident{{Name: "created_at"}}}
	case *ast.InTop:
		return x.By
	case *ast.Same:
		return &x.Attr
	}
	return counted(x)
}

// counted returns the count that decides a leaf.
func counted(x ast.Expr) ast.Expr {
	switch x := ast.Bare(x).(type) {
	case *ast.Did:
		fn := "count"
		if x.Freq != nil && x.Freq.Days {
			fn = "days"
		}
		if x.Without != nil || x.Window != nil && x.Window.Kind == ast.WinEachOf {
			return nil
		}
		return &ast.Aggregate{Fn: ast.Ident{Name: fn}, Sel: x.Sel, Window: x.Window}
	case *ast.HasObject:
		return &ast.Aggregate{Fn: ast.Ident{Name: "count"}, Sel: x.Sel}
	case *ast.Nth:
		fn := map[uint64]string{0: "last", 1: "first"}[x.N]
		if fn == "" {
			return nil
		}
		return &ast.Aggregate{Fn: ast.Ident{Name: fn}, Sel: x.Sel, Pick: []ast.Ident{{Name: "time"}}}
	}
	return nil
}
