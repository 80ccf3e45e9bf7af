package names

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Tables returns the names of a schema's lists, or of its look-ups.
func Tables(sch *schema.Schema, list bool) []string {
	var out []string
	for i := range sch.Tables {
		if t := &sch.Tables[i]; t.List() == list && t.Nameable() {
			out = append(out, t.Name)
		}
	}
	return out
}

// UnknownTable is the error of a list or a look-up that does not exist, with what may have been meant.
func UnknownTable(sch *schema.Schema, n ast.Ident, list bool) *diag.Error {
	what, create := "look-up", "CREATE LOOKUP %s (…) KEY …"
	if list {
		what, create = "list", "CREATE LIST %s ('a', …)"
	}
	all := Tables(sch, list)
	e := phrase.Unknown(n.At, what, n.Name, all)
	_, other := sch.Table(n.Name, !list)
	switch {
	case e.Hint != "":
	case other && list:
		e = e.WithHint("%s is a look-up, whose columns stand in conditions on events: %[1]s.column", phrase.Name(n.Name))
	case other:
		e = e.WithHint("%s is a list: write x IN LIST %[1]s", phrase.Name(n.Name))
	case len(all) == 0:
		e = e.WithHint("this base has no %ss yet; create one with "+create, what, phrase.Name(n.Name))
	default:
		e = e.WithHint("the %ss are %s", what, phrase.List(all))
	}
	return e
}

// List returns the list that a name means.
func (s Scope) List(n ast.Ident) (*schema.Table, error) {
	t, ok := s.Schema.Table(n.Name, true)
	if !ok {
		return nil, UnknownTable(s.Schema, n, true)
	}
	s.Needs.table(t)
	return t, nil
}

// table notes a list or a look-up; nobody asks if n is nil.
func (n *Needs) table(t *schema.Table) {
	if n != nil {
		n.Tables = append(n.Tables, t.ID)
	}
}
