package catalog

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The type of a look-up's key is decided where the log is applied, so that every way to write a schema or a row keeps these invariants:
//
//   - A look-up has a type as soon as a property has the name of its key. Later properties do not change it.
//   - Every key of an INT look-up is an integer. Any other key widens the type to TEXT, which is final.
//
// Storing a type leaves the version of the schema alone. Shards and stored conditions do not depend on the type, and a write of rows
// must not make a concurrent change of the schema stale.

// withKeyKinds returns a schema whose look-ups have the types that kindOf gives. It returns s itself if they have them already.
func withKeyKinds(s *schema.Schema, kindOf func(*schema.Table) schema.Kind) *schema.Schema {
	next := s
	for i := range s.Tables {
		t := &s.Tables[i]
		if t.List() || t.Refusals {
			continue
		}
		kind := kindOf(t)
		if kind == t.KeyKind {
			continue
		}
		if next == s {
			next = new(*s)
			next.Tables = slices.Clone(s.Tables)
		}
		next.Tables[i].KeyKind = kind
	}
	return next
}

// withResolvedKeys restores the invariants after a change of a base's schema or rows.
func (c *Catalog) withResolvedKeys(s *schema.Schema) *schema.Schema {
	if c.st.Cluster < versionOfKeyTypes {
		return s
	}
	return withKeyKinds(s, func(t *schema.Table) schema.Kind {
		kind := t.KeyKind
		if kind == schema.KindNull {
			kind = s.KeyKindFor(t.Key)
		}
		if kind == schema.KindInt && !c.tablesOf(s).Table(t.ID).AllKeysAreIntegers() {
			return schema.KindText
		}
		return kind
	})
}

// inheritKeyKind gives a look-up the type of the one that it replaces, so that a nightly rebuild changes no answer's type.
func inheritKeyKind(next, old *schema.Table) {
	if next.Key == old.Key {
		next.KeyKind = cmp.Or(old.KeyKind, next.KeyKind)
		next.ExactKeys = next.KeyKind == schema.KindText && (old.ExactKeys || next.ExactKeys)
	}
}

// PaddedKeyWarnings names the look-ups with rows that an INT property cannot find, because their keys have leading zeros. isNew chooses
// the properties of the event type. The warnings show no key, so any writer may get them.
func (t Tables) PaddedKeyWarnings(event string, isNew func(property string) bool) (warnings []string) {
	typ, exists := t.sch.Event(event)
	if !exists {
		return nil
	}
	for i := range t.sch.Tables {
		lookup := &t.sch.Tables[i]
		prop, _ := typ.Prop(lookup.Key)
		if lookup.List() || lookup.Refusals || prop.Type.Kind != schema.KindInt || !isNew(prop.Name) || !t.Table(lookup.ID).HasPaddedKeys() {
			continue
		}
		const warning = "the look-up %s has keys with leading zeros, which the INT property %s does not find; to join them, drop it and load it with %[2]s = CAST(%[2]s AS INT)"
		warnings = append(warnings, fmt.Sprintf(warning, phrase.Name(lookup.Name), phrase.Name(prop.Name)))
	}
	return warnings
}
