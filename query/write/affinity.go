package write

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// AffinityLookup checks CREATE LOOKUP … AS AFFINITY, whose affinity is bound, and returns the table: Building, with the next id and a
// column for each rank. The caller fills it and then publishes it.
func AffinityLookup(s *ast.CreateLookup, a *plan.Affinity, sch *schema.Schema, opt bind.Options) (*schema.Table, error) {
	name := phrase.Name(s.Name.Name)
	_, exists := sch.Table(s.Name.Name, false)
	switch {
	case len(s.Fields) > 0:
		return nil, diag.New(diag.Invalid, s.Fields[0].Name.At, "AFFINITY makes the columns itself: partner_1, partner_2 and so on").WithHint("leave the brackets out")
	case exists && !s.Replace:
		return nil, diag.New(diag.Exists, s.Name.At, "there is a look-up %s already", name).WithHint("write CREATE OR REPLACE LOOKUP %s … to put this one in its place", name)
	}
	if err := roomForTable(s.Name, "look-up", sch); err != nil && !exists {
		return nil, err
	}
	if err := checkName(s.Key.At, "a look-up's key", s.Key.Name, reservedProps); err != nil {
		return nil, err
	}
	out := &schema.Table{ID: NextTable(sch), Name: s.Name.Name, Key: s.Key.Name, Building: true, Created: opt.Clock}
	for rank := 1; rank <= a.Partners; rank++ {
		out.Columns = append(out.Columns, schema.Column{Name: "partner_" + strconv.Itoa(rank), Type: a.Item.Type().Type})
	}
	if columnAt(out, out.Key) >= 0 {
		return nil, diag.New(diag.Invalid, s.Key.At, "%s is a column of the look-up", phrase.Name(out.Key)).WithHint("KEY names the property that points to its rows")
	}
	return out, ReplacesLookup(out, s.Name.At, sch, opt)
}

// ReplacesLookup refuses a look-up in the place of the one with its name, if a segment or a trigger would then no longer bind.
func ReplacesLookup(t *schema.Table, at diag.Span, sch *schema.Schema, opt bind.Options) error {
	old, ok := sch.Table(t.Name, false)
	if !ok {
		return nil
	}
	after := sch.Clone()
	after.Tables = slices.Clone(after.Tables)
	replaced, _ := after.Table(t.Name, false)
	replaced.Key, replaced.Columns = t.Key, t.Columns
	broken := func(what, name string) error {
		return diag.New(diag.Conflict, at, "the %s %s uses the look-up %s in a way that the new one does not allow", what, phrase.Name(name), phrase.Name(t.Name)).
			WithHint("keep the KEY, the type of the values and at least the LIMIT of the old one, or change the %s first", what)
	}
	for _, user := range tableUsers(sch, old.ID) {
		if t.Key != old.Key || bind.Valid(user, after, opt) != nil && bind.Valid(user, sch, opt) == nil {
			return broken("segment", user.Name)
		}
	}
	if name := bind.BrokenTrigger(sch, func() *schema.Schema { return after }, opt); name != "" {
		return broken("trigger", name)
	}
	return nil
}
