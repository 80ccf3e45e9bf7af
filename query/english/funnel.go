package english

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
)

func funnel(s *ast.Funnel) string {
	out := fmt.Sprintf("Counts%s for each step how many of %s came so far, and how long it took them", asOf(s.AsOf), contacts(s.Among))
	if len(s.Group) > 0 {
		out += ", for each " + list(values(s.Group), "and")
	}
	out += ": " + clause(s.Sequence)
	if !s.First {
		return out + ". Each contact counts with the attempt that came furthest."
	}
	return out + ". Each step takes the earliest event that fits."
}

func affinity(s *ast.Affinity) string {
	w, item := &writer{}, ast.Dotted(s.Item.Parts)
	partners, units, events := "3", "contacts", w.selector(s.Sel)
	if s.Limit != nil {
		partners = s.Limit.Text
	}
	if s.Per != nil {
		units = "values of " + ast.Dotted(s.Per.Parts) + " of a contact"
	}
	if s.Window != nil {
		events += " " + w.window(s.Window)
	}
	return fmt.Sprintf("Lists%s for each %s the %s that most %s have with it, in the events %s of %s.", asOf(s.AsOf), item, partners, units, events, contacts(s.Among))
}

func lookupOfAffinity(s *ast.CreateLookup) string {
	return fmt.Sprintf("%s Keeps them as the look-up %s, which is found by %s.", affinity(s.Affinity), s.Name.Name, s.Key.Name)
}
