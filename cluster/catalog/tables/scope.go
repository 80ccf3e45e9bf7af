package tables

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// A channel's consent_scope decides how its choices are read, and lifts none. So a change of the scope takes effect at once, and can be
// taken back.

// isOfOtherContact says whether a choice only passes the false consent of one contact on to others: through their address, or through a
// merge. A withdrawal that was seen to follow a true consent has a Topic, and stays with its person.
func (c Choice) isOfOtherContact(inRowOfPerson bool) bool {
	if inRowOfPerson {
		return c.IsDeclined() || c.Kind == Withdrawal && c.Topic == ""
	}
	return c.Kind == Withdrawal || c.Kind == Unsubscribe && (c.Reason == ReasonKeptByRestore || c.isOfRejectedRow())
}

func (cs Choices) inContactScope() Choices {
	isIgnored := func(c Choice) bool { return c.isOfOtherContact(cs.OfPerson) }
	if slices.ContainsFunc(cs.All, isIgnored) {
		cs.All = slices.DeleteFunc(slices.Clone(cs.All), isIgnored)
	}
	return cs
}

// InScopeOf returns the choices that count on a channel, which may be nil.
func (cs Choices) InScopeOf(channel *schema.Segment) Choices {
	if channel != nil && channel.ConsentOfContact {
		return cs.inContactScope()
	}
	return cs
}

// InScopeOf returns the choices that count on a channel, which may be nil.
func (s Standing) InScopeOf(channel *schema.Segment) Standing {
	s.Person = s.Person.InScopeOf(channel)
	s.Address = s.Address.InScopeOf(channel)
	return s
}

// standingBy returns the choices that count for a computed column.
func (t *Table) standingBy(column int, r scalar.Recipient) Standing {
	s := t.Standing(r)
	if column == schema.ContactRefusedColumn {
		s.Person = s.Person.inContactScope()
		s.Address = s.Address.inContactScope()
	}
	return s
}

// RefusesBy is Refuses in the scope of a computed column.
func (t *Table) RefusesBy(column int, r scalar.Recipient) bool {
	return len(t.standingBy(column, r).Refusals()) > 0
}

// isOfRejectedRow tells such a choice by its topic too, since a statement may give any reason.
func (c Choice) isOfRejectedRow() bool { return c.Reason == ReasonRejectedRow && c.Topic != "" }

// InContactScope returns those of the refusals of an address or a person that count under consent_scope = 'contact'. It overwrites them.
func InContactScope(key int64, refusals []Fact) []Fact {
	return slices.DeleteFunc(refusals, func(f Fact) bool { return f.Choice(key).isOfOtherContact(key < 0) })
}
