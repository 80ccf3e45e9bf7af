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

// A source may add only a limited number of attributes, event types and properties to the schema: its budget. Before it creates a name,
// it claims it in the catalog, whose log orders the claims of all nodes. A claim is given back when the name is dropped.

// withKeepKinds returns a copy of a schema in which inference never turns a numeric or time column into TEXT. Otherwise one "n/a" from
// a sender would break every sum over the column.
func withKeepKinds(sch *schema.Schema) *schema.Schema {
	kept := *sch
	kept.Options.KeepKinds = true
	return &kept
}

// schemaEditor wraps the node's ChangeSchema with the rules for sources.
type schemaEditor struct {
	*node.Node
	withIDs bool // new event types deduplicate by event id
	// isRewritten says that the fields come from a mapping that has followed a rename since.
	isRewritten func() bool
}

// ChangeSchema runs an edit under withKeepKinds.
func (e schemaEditor) ChangeSchema(ctx context.Context, name string, edit func(*schema.Schema) (*schema.Schema, error)) (*schema.Schema, error) {
	return e.Node.ChangeSchema(ctx, name, func(now *schema.Schema) (*schema.Schema, error) {
		if e.isRewritten() {
			return nil, errRewritten
		}
		shown := withKeepKinds(now)
		next, err := edit(shown)
		if err != nil || next == shown {
			return now, err
		}
		// The option applies to this edit only, and must not be stored.
		next.Options = now.Options
		for i := len(now.Events); i < len(next.Events); i++ {
			next.Events[i].HasID = e.withIDs
		}
		return next, nil
	})
}

// fit adds or widens the columns for fields, and returns the new schema. New names must have been claimed. mapper is the source
// whose mapping has named them, or nil.
func (w *Writer) fit(ctx context.Context, mapper *catalog.Source, sch *schema.Schema, target string, fields []write.Field, withIDs bool) (*schema.Schema, error) {
	isRewritten := func() bool { return mapper != nil && w.rewritten(mapper) != nil }
	next, err := w.cfg.Intake.Through(schemaEditor{w.node, withIDs, isRewritten}).Fit(ctx, sch.Name, target, fields)
	// The edit finds the base by its name. If that is another base's by now, the rows must not be written under the result.
	if now := w.node.Catalog().BaseByID(sch.Base); now == nil || now.Name != sch.Name {
		return nil, diag.New(diag.Conflict, diag.Span{}, "the base was dropped or renamed meanwhile")
	}
	return next, err
}

// claim reserves as many of the wanted names as the source's budget allows, and returns all names that the source has claimed so far.
func (w *Writer) claim(ctx context.Context, src *catalog.Source, sch *schema.Schema, wanted []catalog.SchemaName) ([]catalog.SchemaName, error) {
	cat := w.node.Catalog()
	budget := budgetOf(src)
	src = cat.SourceByID(src.Base, src.ID)
	if src != nil {
		// Check locally first, so that an exhausted budget costs no entry in the catalog's log.
		if granted := budget.Grant(src.Claimed, wanted); len(granted) > 0 {
			err := w.node.ChangeSource(ctx, sch, catalog.OpClaimNames, &catalog.SourceChange{Name: src.Name, ID: src.ID, Names: granted, Budget: &budget})
			// Read the result from the catalog: another node may have used up the budget first.
			src = cat.SourceByID(src.Base, src.ID)
			if err != nil && src != nil {
				return nil, err
			}
		}
	}
	if src == nil {
		return nil, diag.New(diag.Unavailable, diag.Span{}, "the source was dropped")
	}
	return src.Claimed, nil
}

// withinBudget is a dry run of claim: it returns the names that the source would hold afterwards.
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

// claimAll claims all new names among fields, or fails.
func (w *Writer) claimAll(ctx context.Context, src *catalog.Source, sch *schema.Schema, target string, fields []write.Field) error {
	var wanted []catalog.SchemaName
	for _, f := range fields {
		if n := catalog.NameIn(target, f.Name); f.Type.Storable() && !n.In(sch) {
			wanted = append(wanted, n)
		}
	}
	// Do a dry run first, and claim nothing if it fails. A name that is claimed but never created cannot be dropped, and would use the
	// budget for ever.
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
	what, option := "property", optionProperties
	name := n.Field
	switch {
	case n.Event == "":
		what, option = "attribute", optionAttributes
	case n.Field == "":
		what, option = "event type", optionEvents
		name = n.Event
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
