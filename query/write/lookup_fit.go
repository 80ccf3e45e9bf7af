package write

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The open schema of a look-up. Its rows are in the catalog, which converts them in the command that changes the columns.

func lookupOf(sch *schema.Schema, target string) (*schema.Table, bool) {
	t, isLookup := sch.Table(target, false)
	_, isEvent := sch.Event(target)
	return t, isLookup && !isEvent && target != bind.ContactsTable
}

// fitLookup is Fit for the copy of a look-up.
func fitLookup(sch *schema.Schema, t *schema.Table, fields []Field) (*schema.Schema, error) {
	had := len(t.Columns)
	for _, f := range fields {
		if sch.Options.Mode == schema.Strict || !f.Type.Storable() || columnAt(t, f.Name) >= 0 {
			continue
		}
		if err := addInferredColumn(sch, t, ast.Ident{Name: f.Name}, f.Type); err != nil {
			return nil, err
		}
	}
	if len(t.Columns) == had {
		return sch, nil
	}
	return DraftLookup(sch, *t), nil
}

func rememberInLookup(sch *schema.Schema, t schema.Table, fields []Field) *schema.Schema {
	columns := slices.Clone(t.Columns)
	for _, f := range fields {
		if i := columnAt(&t, f.Name); i >= 0 {
			columns[i].Form = columns[i].Form.With(f.Form)
		}
	}
	if slices.Equal(columns, t.Columns) {
		return sch
	}
	t.Columns = columns
	return DraftLookup(sch, t)
}

func widenLookup(sch *schema.Schema, t schema.Table, fields []Field, opt bind.Options) *schema.Schema {
	wider := t
	for _, f := range fields {
		wider, _ = widerLookup(sch, wider, f, opt)
	}
	if slices.Equal(wider.Columns, t.Columns) {
		return sch
	}
	return DraftLookup(sch, wider)
}

// widerLookup returns a look-up whose column holds a field, or else the same look-up and why it stays.
func widerLookup(sch *schema.Schema, t schema.Table, f Field, opt bind.Options) (_ schema.Table, stays string) {
	i := columnAt(&t, f.Name)
	if i < 0 || !t.IsInferred(i) {
		return t, ""
	}
	have := t.Columns[i].Type
	want := schema.Widen(have, f.Type)
	if want == have || !want.Storable() {
		return t, ""
	}
	wider := t
	wider.Columns = slices.Clone(t.Columns)
	wider.Columns[i] = t.Columns[i].Widened(want)
	after := func() *schema.Schema { return DraftLookup(sch, wider) }
	why := whyTypeStays(sch, want, columnUsers(sch, t.ID, f.Name), after, opt)
	if why == "" && !f.Declared {
		why = whyKindStays(sch, have, want, f.Codes)
	}
	if why != "" {
		return t, fmt.Sprintf("%s stays %s, because %s", phrase.Name(f.Name), have, why)
	}
	return wider, ""
}

// columnUsers is usersOf for a column of a look-up. A definition records only its tables, so any mention of the name counts.
func columnUsers(sch *schema.Schema, table schema.TableID, column string) []*schema.Segment {
	var direct []*schema.Segment
	for g := range sch.Definitions() {
		text := wholeText(g)
		if slices.Contains(g.Tables, table) && (strings.Contains(text, column) || strings.Contains(text, lex.Quote(column, '"'))) {
			direct = append(direct, g)
		}
	}
	return withUsersOfValues(sch, direct)
}
