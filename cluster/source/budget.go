package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// keepingKinds returns a schema as sources see it: no value makes a TEXT of a number or a time, for one "n/a" would end every sum.
func withKeepKinds(sch *schema.Schema) *schema.Schema {
	kept := *sch
	kept.Options.KeepKinds = true
	return &kept
}

// editor is the node as a source changes schemas through it.
type schemaEditor struct {
	*node.Node
	withIDs bool // the event types that it makes drop repeated ids
}

// ChangeSchema shows an edit the schema by keepingKinds.
func (e schemaEditor) ChangeSchema(ctx context.Context, name string, edit func(*schema.Schema) (*schema.Schema, error)) (*schema.Schema, error) {
	return e.Node.ChangeSchema(ctx, name, func(now *schema.Schema) (*schema.Schema, error) {
		shown := withKeepKinds(now)
		next, err := edit(shown)
		if err != nil || next == shown {
			return now, err
		}
		next.Options = now.Options
		for i := len(now.Events); i < len(next.Events); i++ {
			next.Events[i].HasID = e.withIDs
		}
		return next, nil
	})
}

// fit makes a place for fields whose names are there or were claimed.
func (w *Writer) fit(ctx context.Context, sch *schema.Schema, target string, fields []write.Field, withIDs bool) (*schema.Schema, error) {
	next, err := w.cfg.Intake.Through(schemaEditor{w.node, withIDs}).Fit(ctx, sch.Name, target, fields)
	if now := w.node.Catalog().BaseByID(sch.Base); now == nil || now.Name != sch.Name {
		return nil, diag.New(diag.Conflict, diag.Span{}, "the base was dropped or renamed meanwhile")
	}
	return next, err
}

// claim takes names from the budget of a source, as far as it has room, and returns all that the source has claimed. A budget
// that is used up costs no entry of the catalog's log.
func (w *Writer) claim(ctx context.Context, src *catalog.Source, sch *schema.Schema, wanted []catalog.SchemaName) ([]catalog.SchemaName, error) {
	cat, budget := w.node.Catalog(), budgetOf(src)
	if src = cat.SourceByID(src.Base, src.ID); src != nil {
		if granted := budget.Grant(src.Claimed, wanted); len(granted) > 0 {
			err := w.node.ChangeSource(ctx, sch, catalog.OpClaimNames, &catalog.SourceChange{Name: src.Name, ID: src.ID, Names: granted, Budget: &budget})
			if src = cat.SourceByID(src.Base, src.ID); err != nil && src != nil {
				return nil, err
			}
		}
	}
	if src == nil {
		return nil, diag.New(diag.Unavailable, diag.Span{}, "the source was dropped")
	}
	return src.Claimed, nil
}

// withinBudget returns the names that a source would have claimed after it has asked for some.
func (w *Writer) withinBudget(src *catalog.Source, wanted []catalog.SchemaName) map[catalog.SchemaName]bool {
	var claimed []catalog.SchemaName
	if now := w.node.Catalog().SourceByID(src.Base, src.ID); now != nil {
		claimed = now.Claimed
	}
	within := make(map[catalog.SchemaName]bool, len(claimed))
	for _, n := range slices.Concat(claimed, budgetOf(src).Grant(claimed, wanted)) {
		within[n] = true
	}
	return within
}

// claimAll is claim for the new names among fields, of which one that is refused is an error. It then claims none: only a name that
// was made can be dropped, and so given back.
func (w *Writer) claimAll(ctx context.Context, src *catalog.Source, sch *schema.Schema, target string, fields []write.Field) error {
	var wanted []catalog.SchemaName
	for _, f := range fields {
		if n := catalog.NameIn(target, f.Name); f.Type.Storable() && !n.In(sch) {
			wanted = append(wanted, n)
		}
	}
	within := w.withinBudget(src, wanted)
	if i := slices.IndexFunc(wanted, func(n catalog.SchemaName) bool { return !within[n] }); i >= 0 {
		w.Meter(src).warn(overBudget(wanted[i]))
		return overBudget(wanted[i])
	}
	claimed, err := w.claim(ctx, src, sch, wanted)
	if i := slices.IndexFunc(wanted, func(n catalog.SchemaName) bool { return !slices.Contains(claimed, n) }); err == nil && i >= 0 {
		return overBudget(wanted[i])
	}
	return err
}

func overBudget(n catalog.SchemaName) error {
	what, name, option := "property", n.Field, optionProperties
	switch {
	case n.Event == "":
		what, option = "attribute", optionAttributes
	case n.Field == "":
		what, name, option = "event type", n.Event, optionEvents
	}
	return diag.New(diag.Limit, diag.Span{}, "there is no %s %s, and the source has made as many as it may", what, phrase.Name(name)).
		WithHint("create it, drop some that the source has made, or raise its option %s", option)
}

// countWidened counts the fields whose types differ between two schemas.
func (m *Meter) countWidened(before, after *schema.Schema, target string, fields []write.Field) {
	var widened uint64
	for _, f := range fields {
		was, existed := before.TypeOf(target, f.Name)
		is, exists := after.TypeOf(target, f.Name)
		if existed && exists && is != was {
			widened++
		}
	}
	m.add(Counts{Widened: widened})
}
