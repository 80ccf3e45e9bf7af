package catalog

// olderRules has the binder give a stored condition the meaning that it had under an earlier version of the cluster. The binder finds
// these methods on Tables, and query/bind/upgrade.go describes them. A live segment keeps its old rules until it is corrected, so
// they outlast the floor: every replay of its log needs them.
type olderRules struct {
	exactBesideFloat  bool
	onlyTextKeys      bool
	anyEventHasMails  bool
	onlyPlainIntegers bool
	roundsAddends     bool
	hasOlderDefaults  bool
}

// rulesOf returns the rules of a catalog's own tables. Below the floor, only the migration of keys reads those.
func rulesOf(version uint64) olderRules {
	return olderRules{onlyTextKeys: version < versionOfIdentity, hasOlderDefaults: version < VersionOfSafeDefaults}
}

// ExactBesideFloat is the rule before version 9 (bind.OlderRules).
func (r olderRules) ExactBesideFloat() bool { return r.exactBesideFloat }

// OnlyTextKeys is the rule before version 10, from which on the key of a look-up can be an INT.
func (r olderRules) OnlyTextKeys() bool { return r.onlyTextKeys }

// AnyEventHasMails is the rule before version 12, from which on ANY EVENT leaves out what campaigns record.
func (r olderRules) AnyEventHasMails() bool { return r.anyEventHasMails }

// OnlyPlainIntegers is the rule before version 13, from which on 11 and 11.0 find each other as keys.
func (r olderRules) OnlyPlainIntegers() bool { return r.onlyPlainIntegers }

// RoundsAddends is the rule before version 13, from which on aggregates take quotients without rounding them.
func (r olderRules) RoundsAddends() bool { return r.roundsAddends }

// HasOlderDefaults is the rule before VersionOfSafeDefaults (bind.HasOlderDefaults).
func (r olderRules) HasOlderDefaults() bool { return r.hasOlderDefaults }

// BeforeRounding returns the same tables with ExactBesideFloat.
func (t Tables) BeforeRounding() Tables {
	t.exactBesideFloat = true
	return t
}

// BeforeMailProperties returns the same tables with AnyEventHasMails.
func (t Tables) BeforeMailProperties() Tables {
	t.anyEventHasMails = true
	return t
}

// BeforeSpellings returns the same tables with OnlyPlainIntegers.
func (t Tables) BeforeSpellings() Tables {
	t.onlyPlainIntegers = true
	return t
}

// BeforeQuotients returns the same tables with RoundsAddends.
func (t Tables) BeforeQuotients() Tables {
	t.roundsAddends = true
	return t
}

// BeforeSafeDefaults returns the same tables with HasOlderDefaults.
func (t Tables) BeforeSafeDefaults() Tables {
	t.hasOlderDefaults = true
	return t
}
