package lint

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Column is an attribute, a property or a column of a look-up that holds texts.
type Column struct {
	Event    schema.EventID // 0 for an attribute
	Attr     schema.AttrID
	Prop     schema.PropID
	Name     string // as it is written
	Of       string // "contact", the event's name, or "row of" a look-up
	Personal bool

	Lookup       *schema.Table // nil unless it is a column of one
	LookupColumn int
}

// Equal is a place in a statement that asks for texts by their whole value: country = 'de', tags HAS ANY ('a', 'b').
type Equal struct {
	Column
	At     diag.Span
	Values []string
	Params []string // the names of parameters that hold further ones
}

// Ordered is a place that puts the texts of a column into their order, which is that of their bytes.
type Ordered struct {
	Column
	At      diag.Span
	Written string
}

// maxEqual bounds the values of a statement that are looked for; who sends more sends a list.
const maxEqual = 100

// texts takes down where a statement asks for the values of columns of text.
func (u *unit) texts(x ast.Expr) {
	switch x := x.(type) {
	case *ast.Binary:
		u.equalTexts(x)
	case *ast.In:
		u.equal(x.X, x.Span(), x.Values, schema.KindText)
	case *ast.Has:
		u.equal(x.X, x.Span(), x.Values, schema.KindSet)
	case *ast.Between:
		if l, ok := literal(x.Lo); ok && l.Kind == ast.LitText {
			u.order(x.X)
		}
	case *ast.InTop:
		u.order(x.By)
	case *ast.Ntile:
		u.order(x.X)
	case *ast.Aggregate:
		u.extreme(x)
	}
}

// extreme takes down max(history) over rows and max(purchase.note) over events.
func (u *unit) extreme(x *ast.Aggregate) {
	if x.Fn.Name != "max" && x.Fn.Name != "min" && x.Fn.Name != "median" {
		return
	}
	switch {
	case x.Arg != nil:
		u.order(x.Arg)
	case x.Sel == nil || len(x.Sel.Events) != 1:
	case len(x.Prop) == 0:
		u.order(&ast.Name{Parts: []ast.Ident{x.Sel.Events[0]}})
	default:
		u.order(x)
	}
}

func (u *unit) equalTexts(x *ast.Binary) {
	value, pattern := x.Y, ""
	if l, ok := literal(x.Y); ok {
		pattern = l.Text
	}
	switch x.Op {
	case ast.OpEq:
		if _, ok := u.textColumn(x.X, schema.KindText); !ok {
			u.equal(x.Y, x.Span(), []ast.Expr{x.X}, schema.KindText)
			return
		}
	case ast.OpLike:
		if _, isParam := ast.Bare(x.Y).(*ast.Param); isParam || strings.ContainsAny(pattern, "%_") {
			return
		}
	case ast.OpLt, ast.OpLe, ast.OpGt, ast.OpGe:
		u.order(x.X)
		return
	default:
		return
	}
	u.equal(x.X, x.Span(), []ast.Expr{value}, schema.KindText)
}

func (u *unit) equal(x ast.Expr, at diag.Span, values []ast.Expr, kind schema.Kind) {
	if len(values) > maxEqual || len(u.equals) > maxEqual {
		return
	}
	c, ok := u.textColumn(x, kind)
	if !ok {
		return
	}
	e := Equal{Column: c, At: at}
	for _, v := range values {
		switch v := ast.Bare(v).(type) {
		case *ast.Literal:
			if v.Kind == ast.LitText {
				e.Values = append(e.Values, v.Text)
			}
		case *ast.Param:
			e.Params = append(e.Params, v.Name)
		}
	}
	if len(e.Values)+len(e.Params) > 0 {
		u.equals = append(u.equals, e)
	}
}

func (u *unit) order(x ast.Expr) {
	if x == nil || len(u.ordered) > maxEqual {
		return
	}
	if c, ok := u.textColumn(x, schema.KindText); ok && c.Lookup == nil {
		u.ordered = append(u.ordered, Ordered{c, x.Span(), short(x)})
	}
}

// textColumn returns the column that an expression is, if it is one of a kind: country, contact.country, a property in
// brackets, last(purchase).category or max(purchase.category).
func (u *unit) textColumn(x ast.Expr, kind schema.Kind) (Column, bool) {
	u, x = u.inTable(x)
	if u.scope.tables != nil {
		return Column{}, false
	}
	switch x := ast.Bare(x).(type) {
	case *ast.Name:
		if parts := x.Parts; u.scope.behaviour && len(parts) == 2 && parts[0].Name == "contact" {
			return u.attrColumn(parts[1].Name, kind)
		}
		if !u.scope.behaviour {
			return u.attrColumn(ast.Dotted(x.Parts), kind)
		}
		return u.eventColumn(u.scope.event, x.Parts, kind)
	case *ast.LookupValue:
		return u.lookupColumn(append([]ast.Ident{x.Lookup}, x.Column...), kind)
	case *ast.Aggregate:
		prop := x.Pick
		if len(prop) == 0 {
			prop = x.Prop
		}
		if x.Sel == nil || len(x.Sel.Events) != 1 || len(prop) == 0 || !picks[x.Fn.Name] {
			return Column{}, false
		}
		ev, _ := u.sch.Event(x.Sel.Events[0].Name)
		return u.eventColumn(ev, prop, kind)
	}
	return Column{}, false
}

// picks are the aggregates that return one of the values.
var picks = map[string]bool{"first": true, "last": true, "min": true, "max": true, "mode": true, "median": true, "largest": true, "smallest": true}

func (u *unit) attrColumn(name string, kind schema.Kind) (Column, bool) {
	a, ok := u.sch.Attr(name)
	mayBePast := a.History != 0 && u.own == setClock // no contact need have the value now
	if !ok || a.Type.Kind != kind || a.ID < schema.FirstAttrID || mayBePast {
		return Column{}, false
	}
	return Column{Attr: a.ID, Name: name, Of: "contact", Personal: a.Personal}, true
}

// eventColumn returns a property of an event, or else a column of a look-up that it points to.
func (u *unit) eventColumn(ev *schema.EventType, name []ast.Ident, kind schema.Kind) (Column, bool) {
	if c, ok := propColumn(ev, ast.Dotted(name), kind); ok {
		return c, true
	}
	return u.lookupColumn(name, kind)
}

func (u *unit) lookupColumn(name []ast.Ident, kind schema.Kind) (Column, bool) {
	t, i, ok := names.LookupColumn(u.sch, name)
	if !ok || t.Columns[i].Type.Kind != kind {
		return Column{}, false
	}
	return Column{Lookup: t, LookupColumn: i, Name: t.Columns[i].Name, Of: "row of " + phrase.Name(t.Name)}, true
}

func propColumn(ev *schema.EventType, name string, kind schema.Kind) (Column, bool) {
	if ev == nil {
		return Column{}, false
	}
	p, ok := ev.Prop(name)
	if !ok || p.Type.Kind != kind || p.ID < schema.FirstPropID {
		return Column{}, false
	}
	return Column{Event: ev.ID, Prop: p.ID, Name: name, Of: ev.Name}, true
}
