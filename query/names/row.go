package names

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Row is the row of a statement over an event type, as names see it.
type Row struct {
	Name  string // after AS, else the type's own
	As    bool
	Event *schema.EventType
}

// ofRow binds a property of the statement's row, or a column of a look-up that it points to, behind the row's name.
func (s Scope) ofRow(x *ast.Name) (meaning, error) {
	if s.Row == nil || x.Parts[0].Name != s.Row.Name {
		return meaning{}, nil
	}
	row, rest := s, &ast.Name{Parts: x.Parts[1:]}
	row.Events, row.Steps, row.Row, row.Table = []*schema.EventType{s.Row.Event}, nil, nil, true
	e, err := row.inEvent(rest)
	if err != nil {
		return meaning{}, err
	}
	if !s.Table {
		e = plan.Replace(e, func(x plan.Expr) plan.Expr {
			if p, ok := x.(*plan.Prop); ok {
				return &plan.StepProp{Step: plan.RowStep, Prop: p}
			}
			return nil
		})
	}
	return meaning{e: e}, nil
}

// aliased is the error of naming the row by its type where it has an alias; nil for every other name.
func (s Scope) aliased(x *ast.Name) error {
	if s.Row == nil || !s.Row.As || x.Parts[0].Name != s.Row.Event.Name {
		return nil
	}
	return diag.New(diag.Name, x.Span(), "the row is called %s here, and %s means all such events of its contact", phrase.Name(s.Row.Name), phrase.Name(s.Row.Event.Name)).
		WithHint("write %s.%s for the row's", phrase.Name(s.Row.Name), phrase.Expr(&ast.Name{Parts: x.Parts[1:]}))
}

// PerHas refuses a property that the one event which PER makes does not have. per may be nil.
func PerHas(per *ast.Per, prop *plan.Prop, at diag.Span) error {
	if per == nil || prop.Name == per.Key.Name || plan.IsPseudo(prop, schema.PropTime) || plan.IsContact(prop) {
		return nil
	}
	key, name := phrase.Name(per.Key.Name), phrase.Name(prop.Name)
	e := diag.New(diag.Invalid, at, "PER %s makes one event of several, which has time and %[1]s but no single %s", key, name)
	if prop.T.Numeric() {
		return e.WithHint("test a total behind it, PER %s [sum(%s) > 100]; the mean of these sums is sum(x.%[2]s) / count(x PER %[1]s)", key, name)
	}
	return e.WithHint("leave PER out, or test a total behind it: PER %s [count(DISTINCT %s) > 1]", key, name)
}
