package merge

import (
	"context"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The target keeps its own values and objects. But what an earlier pass has given it is not its own, and must follow if the source has
// changed since: otherwise an opt-out during a merge would be lost. So the journal has a fingerprint of each such copy.

// slot is a place in a contact that a merge fills if it is empty: an attribute, one element of a SET, a membership or an object.
type slot struct {
	attr   schema.AttrID
	object schema.EventID
	name   string // the element, or the id of the object
}

func slotOfObject(o eval.ContactEvent) slot { return slot{object: o.Event, name: o.Props[0].Value.S} }

// fingerprints returns one for the content of each slot of a contact.
func (m *merger) fingerprints(c *eval.Contact) map[slot]uint64 {
	all := map[slot]uint64{}
	add := func(s slot, content uint64) {
		all[s] = xxh3.HashSeed(fmt.Appendf(nil, "%d %d %d %s", content, s.attr, s.object, s.name), m.journal.ID)
	}
	for _, a := range c.Attrs {
		for _, element := range a.Value.Set {
			add(slot{attr: a.ID, name: element}, 0)
		}
		if a.Value.Kind != schema.KindSet && a.ID != schema.AttrIDOf && a.ID != schema.AttrCreatedAt {
			add(slot{attr: a.ID}, hashValues(0, eval.ContactProp{Value: a.Value}))
		}
	}
	for _, a := range c.Lists {
		add(slot{attr: a.ID}, 0)
	}
	for _, o := range c.Objects {
		add(slotOfObject(o), hashValues(0, o.Props...))
	}
	return all
}

// noteCopies enters in the journal what this pass will give the target, and returns the target's slots that have outdated copies.
func (m *merger) noteCopies(ctx context.Context, source, target *eval.Contact) (outdated map[slot]bool, _ error) {
	isCopy := setOf(m.journal.Copies)
	ofSource := m.fingerprints(source)
	ofTarget := m.fingerprints(target)
	outdated = map[slot]bool{}
	for s, f := range ofTarget {
		if isCopy[f] && ofSource[s] != f {
			outdated[s] = true
			delete(ofTarget, s)
		}
	}
	var copies []uint64
	for s, f := range ofSource {
		_, isFilled := ofTarget[s]
		_, timed := source.Written[s.attr]
		followsByTime := m.newestWins && timed
		if !isFilled && !isCopy[f] && !followsByTime {
			copies = append(copies, f)
		}
	}
	slices.Sort(copies)
	return outdated, m.note(ctx, copies)
}

func setOf(lists ...[]uint64) map[uint64]bool {
	set := map[uint64]bool{}
	for _, f := range slices.Concat(lists...) {
		set[f] = true
	}
	return set
}

// replaceOutdated has some assignments overwrite or clear the target's outdated values.
func replaceOutdated(all []assignment, target *eval.Contact, outdated map[slot]bool) []assignment {
	for _, old := range slices.Concat(target.Attrs, target.Lists) {
		kept := slices.DeleteFunc(slices.Clone(old.Value.Set), func(element string) bool { return outdated[slot{attr: old.ID, name: element}] })
		if !outdated[slot{attr: old.ID}] && len(kept) == len(old.Value.Set) {
			continue
		}
		i := slices.IndexFunc(all, func(a assignment) bool { return a.attr == old.ID })
		switch {
		case i < 0 && len(kept) == 0:
			all = append(all, assignment{attr: old.ID, typ: old.Value.Type(), op: change.OpNull})
		case i < 0:
			old.Value.Set = kept
			all = append(all, assignment{old.ID, old.Value.Type(), change.OpSet, old.Value})
		case all[i].op == change.OpFill, all[i].op == change.OpAdd:
			all[i].op = change.OpSet
			all[i].value.Set = slices.Compact(slices.Sorted(slices.Values(append(kept, all[i].value.Set...))))
		}
	}
	return all
}
