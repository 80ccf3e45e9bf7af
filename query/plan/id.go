package plan

import "github.com/musterdb/muster/storage/schema"

// IDEquals recognises the predicate id = '…' and returns its constant.
func IDEquals(x Expr) (id string, ok bool) {
	c, ok := x.(*Cmp)
	if !ok || c.Op != Eq || c.Version {
		return "", false
	}
	if id, ok = idAndText(c.X, c.Y); !ok {
		id, ok = idAndText(c.Y, c.X)
	}
	return id, ok
}

// Terms returns the conjuncts of a condition. A nil condition has none.
func Terms(x Expr) []Expr {
	switch x := x.(type) {
	case nil:
		return nil
	case *And:
		return x.Terms
	}
	return []Expr{x}
}

// Conjunction is the inverse of Terms: the condition that all terms hold, and nil if there are none.
func Conjunction(terms []Expr) Expr {
	switch len(terms) {
	case 0:
		return nil
	case 1:
		return terms[0]
	}
	return &And{Terms: terms}
}

// ContactIn recognises the event predicates contact = '…' and contact IN ('…', …), and returns their constants.
func ContactIn(x Expr) (ids []string, ok bool) {
	switch x := x.(type) {
	case *Cmp:
		if x.Op != Eq || x.Version {
			return nil, false
		}
		id, ok := contactAndText(x.X, x.Y)
		if !ok {
			id, ok = contactAndText(x.Y, x.X)
		}
		return []string{id}, ok
	case *In:
		if !isContact(x.X) {
			return nil, false
		}
		for _, v := range x.Values {
			if v.Kind != schema.KindText {
				return nil, false
			}
			ids = append(ids, v.S)
		}
		return ids, true
	}
	return nil, false
}

func contactAndText(x, y Expr) (string, bool) {
	t, ok := y.(*Const)
	if !ok || !isContact(x) || t.Value.Kind != schema.KindText {
		return "", false
	}
	return t.Value.S, true
}

// isContact says whether x is the pseudo-property contact.
func isContact(x Expr) bool {
	p, ok := x.(*Prop)
	if !ok || len(p.ByEvent) == 0 {
		return false
	}
	for _, id := range p.ByEvent {
		if id != schema.PropContact {
			return false
		}
	}
	return true
}

// IsContact says whether an expression is the id of the contact, or of the event's contact.
func IsContact(x Expr) bool {
	a, ok := x.(*Attr)
	return ok && a.ID == schema.AttrIDOf || isContact(x)
}

// Asks returns the contact ids to which a conjunct of WHERE restricts the query. It uses IDEquals for a query over contacts, and
// ContactIn for one over an event type.
func (q *Query) Asks() (ids []string, ok bool) {
	for _, t := range Terms(q.Where) {
		if q.From != 0 {
			if ids, ok := ContactIn(t); ok {
				return ids, true
			}
		} else if id, ok := IDEquals(t); ok {
			return []string{id}, true
		}
	}
	return nil, false
}

func idAndText(x, y Expr) (string, bool) {
	a, isAttr := x.(*Attr)
	t, isConst := y.(*Const)
	if !isAttr || !isConst || a.ID != schema.AttrIDOf || t.Value.Kind != schema.KindText {
		return "", false
	}
	return t.Value.S, true
}
