package plan

import (
	"github.com/musterdb/muster/storage/schema"
)

// IsContactID says whether x is the id of the contact.
func IsContactID(x Expr) bool {
	a, ok := x.(*Attr)
	return ok && a.ID == schema.AttrIDOf
}

// IsPseudo says whether x is the pseudo-property with that id.
func IsPseudo(x Expr, id schema.PropID) bool {
	p, ok := x.(*Prop)
	if !ok || len(p.ByEvent) == 0 {
		return false
	}
	for _, got := range p.ByEvent {
		if got != id {
			return false
		}
	}
	return true
}

// SameColumn says whether x and y are the same attribute, property or static segment.
func SameColumn(x, y Expr) bool {
	switch x := x.(type) {
	case *Attr:
		y, ok := y.(*Attr)
		return ok && x.ID == y.ID
	case *Member:
		y, ok := y.(*Member)
		return ok && *x == *y
	case *Prop:
		y, ok := y.(*Prop)
		if !ok || len(x.ByEvent) != len(y.ByEvent) {
			return false
		}
		for e, p := range x.ByEvent {
			if y.ByEvent[e] != p {
				return false
			}
		}
		return true
	}
	return false
}
