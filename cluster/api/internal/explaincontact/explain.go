package explaincontact

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Contacts is what the package needs of a node.
type Contacts interface {
	// Select runs a plan.
	Select(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error
	// Contact reads one contact with its newest events, at most limit of them.
	Contact(ctx context.Context, sch *schema.Schema, id string, clock int64, limit int) (c eval.Contact, ok bool, err error)
	// ContactHistory reads the newest transitions of one contact, at most limit of them.
	ContactHistory(ctx context.Context, sch *schema.Schema, id string, limit int) (history.Contact, error)
}

// Line is one part of a condition.
type Line struct {
	Depth int    // 0 is the condition itself
	Text  string // the part's canonical text, or "all of", "any of", "not"
	Value string // what the part compares or counts, as text; "" where there is nothing to show
	Truth scalar.Tri
	Flip  *Flip // nil: time alone does not change it, as far as was looked
	// Cutoff says of IN TOP and IN BOTTOM, which have no Flip, what value the last contact in them has.
	Cutoff string
}

// Flip is the next time at which a part's truth will be another if nothing is written.
type Flip struct {
	At  int64 // ms
	To  scalar.Tri
	Why string // 30d after purchase of 2026-03-01T10:00:00.000Z
}

// Binder binds a COUNT or a SELECT under the caller's policy, and returns its plan.
type Binder func(ast.Stmt, *schema.Schema, bind.Options) (*plan.Query, error)

// Explain explains a condition for a contact under a clock. The clock is that of opt, or asOf if it is not nil.
// The lines are in the order of the condition's text, a part before what it consists of. ok is false if there is no
// such contact. Errors are those of binding the condition and of the engine.
func Explain(ctx context.Context, from Contacts, binder Binder, sch *schema.Schema, id string, cond, asOf ast.Expr, opt bind.Options) (lines []Line, ok bool, err error) {
	a := &prober{from: from, bind: binder, sch: sch, id: id, opt: opt}
	// Binding the whole condition first gives its errors their real positions, and refuses what the caller may not use.
	a.clock, err = a.begin(cond, asOf)
	if err != nil {
		return nil, false, err
	}
	// Events in the future are read too, since they will enter windows later.
	c, ok, err := from.Contact(ctx, sch, id, maxTime, maxEvents)
	if err != nil || !ok {
		return nil, ok, err
	}
	root := (&treeBuilder{sch: sch, opt: opt, clock: a.clock}).build(cond, 0)
	leaves := root.leaves()
	// The present comes first: the search for flips compares with it.
	if err := a.truths(ctx, leaves, a.clock); err != nil {
		return nil, true, err
	}
	for _, l := range leaves {
		l.now = l.then
		a.value(ctx, l)
		l.cutoff, err = a.cutoff(ctx, l)
		if err != nil {
			return nil, true, err
		}
	}
	root.each(func(n *node) { n.now = n.truth(func(l *node) scalar.Tri { return l.now }) })
	// The history is read before the search, which takes anchors from it.
	if err := a.transitions(ctx, root); err != nil {
		return nil, true, err
	}
	if err := a.flips(ctx, root, leaves, &c); err != nil {
		return nil, true, err
	}
	root.each(func(n *node) {
		lines = append(lines, Line{Depth: n.depth, Text: n.text, Value: n.value, Truth: n.now, Flip: n.flip, Cutoff: n.cutoff})
	})
	return lines, true, nil
}
