package bind

// This file asks which older rules apply. All nodes must bind a condition in the same way, so a corrected rule takes effect at a cluster
// version, and old log entries are replayed by the rules of their time. Tables say so by optional methods; without them, today's rules hold.

// OlderRules is implemented by Tables that may be of a moment before data format 13.
type OlderRules interface {
	// ExactBesideFloat says that a DECIMAL is compared with a FLOAT without rounding. The binder asks only where the two are compared.
	ExactBesideFloat() bool
}

func (b *binder) exactBesideFloat() bool {
	rules, ok := b.tables.(OlderRules)
	return ok && !b.postgres() && rules.ExactBesideFloat()
}

// onlyTextKeys says that every key of a look-up is a TEXT, as before data format 14. The migration that stores the types of keys asks so.
func onlyTextKeys(tables Tables) bool {
	rules, ok := tables.(interface{ OnlyTextKeys() bool })
	return ok && rules.OnlyTextKeys()
}

// anyEventHasMails says that ANY EVENT leaves out no type, as before data format 16. The binder asks only where it would leave one out.
func anyEventHasMails(b *binder) bool {
	rules, ok := b.tables.(interface{ AnyEventHasMails() bool })
	return ok && rules.AnyEventHasMails()
}

// roundsAddends says that aggregates take quotients as they are printed, and that a fraction beyond 128 bits overflows, as before data
// format 17. The binder asks only where a quotient is aggregated or calculated with.
func roundsAddends(b *binder) bool {
	rules, ok := b.tables.(interface{ RoundsAddends() bool })
	return ok && rules.RoundsAddends()
}

// HasOlderDefaults says that tables are of a moment before data format 19. ANY EVENT then counts most passive events, a birthday without
// a year has an age, and a deletion spares future events. The binder asks only where that matters.
func HasOlderDefaults(tables Tables) bool {
	rules, ok := tables.(interface{ HasOlderDefaults() bool })
	return ok && rules.HasOlderDefaults()
}
