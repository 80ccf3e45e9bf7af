package auth

import (
	"cmp"
	"maps"

	"github.com/musterdb/muster/storage/schema"
)

// NarrowedTo returns the principal of a backup with no more access than it had later, and with its later password. The result is p
// itself if it has lost nothing.
func (p *Principal) NarrowedTo(later *Principal) *Principal {
	next := *p
	next.Password = later.Password
	next.Limits = p.Limits.narrowedTo(later.Limits)
	next.Grants = map[schema.BaseID]Roles{}
	for base, roles := range p.Grants {
		if !later.Holds(base).Has(roles) {
			roles = p.Holds(base) & later.Holds(base) & (roles.WithIncluded() | Monitor)
		}
		if base != EveryBase {
			roles &^= Monitor
		}
		next.Grants[base] = roles
	}
	// A role on every base may have been replaced by that role on some.
	for base := range later.Grants {
		next.Grants[base] |= p.On(base) & later.On(base) &^ next.On(base)
	}
	maps.DeleteFunc(next.Grants, func(_ schema.BaseID, roles Roles) bool { return roles == 0 })
	if next.keeps(p) {
		return p
	}
	return &next
}

func (l Limits) narrowedTo(later Limits) Limits {
	l.Expires = lowerLimit(l.Expires, later.Expires)
	l.Minimum = max(l.Minimum, later.Minimum)
	l.Rate = lowerLimit(l.Rate, later.Rate)
	l.Memory = lowerLimit(l.Memory, later.Memory)
	l.Time = lowerLimit(l.Time, later.Time)
	return l
}

// lowerLimit takes zero for no limit.
func lowerLimit[T ~int64](a, b T) T { return min(cmp.Or(a, b), cmp.Or(b, a)) }
