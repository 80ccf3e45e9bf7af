package merge

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The target keeps its own address and its own consent, which would undo a no of the source. So that becomes a refusal of the target's
// address. A false consent is a no only if it reads a value that the merge drops: DID subscribe is false for everybody who was never
// asked, and events are all kept, so the consent itself decides between them.

// standing is what a channel's definition says of a contact.
type standing struct {
	address string
	consent schema.Value
}

// carryRefusals keeps the source's no on each declared channel. The target has all its copies by now, and the source is still there.
func (m *merger) carryRefusals(ctx context.Context, source *eval.Contact) error {
	// The journal's command has brought this node's catalog up to date, so that has every channel and word from before the merge.
	sch := cmp.Or(m.store.Catalog().BaseByID(m.sch.Base), m.sch)
	if len(sch.Channels) == 0 {
		return nil
	}
	target, _, err := m.read(ctx, m.target, 0)
	if err != nil {
		return err
	}
	dropped := m.droppedSlots(source, &target)
	if len(dropped) == 0 && m.isLogin() {
		return nil
	}
	for i := range sch.Channels {
		if err := m.carryRefusal(ctx, sch, &sch.Channels[i], dropped); err != nil {
			return err
		}
	}
	return nil
}

// droppedSlots returns those of the source whose content the target has not taken, unless a later message has replaced it.
func (m *merger) droppedSlots(source, target *eval.Contact) (dropped []slot) {
	ofTarget := m.fingerprints(target)
	for s, f := range m.fingerprints(source) {
		_, timed := source.Written[s.attr]
		followsByTime := m.newestWins && timed
		if ofTarget[s] != f && !followsByTime {
			dropped = append(dropped, s)
		}
	}
	return dropped
}

func (m *merger) carryRefusal(ctx context.Context, sch *schema.Schema, ch *schema.Segment, dropped []slot) error {
	source, target, err := m.standings(ctx, ch)
	if err != nil {
		return err
	}
	table := sch.Refusals(ch.Name)
	words := m.store.Catalog().Tables(sch).Table(table)
	key, hasAddress := scalar.AddressKey(target.address)
	ofTarget, known := words.WordOfKey(key)
	if !hasAddress || ofTarget.Refused {
		return nil
	}
	word, _ := words.LatestWord(source.address)
	isOverruled := !source.consent.Null() && source.consent.I == 0 && target.consent.I != 0
	switch {
	case word.Refused && !word.IsOfDeadAddress() && (!known || word.Supersedes(ofTarget)):
	case isOverruled && readsAny(sch, withoutAddress(sch, ch), dropped, map[schema.SegmentID]bool{}):
		word = tables.Word{Refused: true, Reason: tables.ReasonMerged, Time: max(m.store.Clock(sch), ofTarget.Time)}
	default:
		return nil
	}
	if _, err := m.store.ChangeRows(ctx, sch.Base, table, &tables.Change{Rows: []tables.Row{word.Row(key)}}); err != nil {
		return err
	}
	m.result.Refusals++
	return nil
}

func (m *merger) standings(ctx context.Context, ch *schema.Segment) (source, target standing, _ error) {
	items, err := bind.AddressAndConsent(ch)
	if err != nil {
		return source, target, err
	}
	both, err := m.store.ComputeFields(ctx, m.sch.Base, []string{m.source, m.target}, func(sch *schema.Schema) (*plan.Query, error) {
		return bind.Fields(items, sch, bind.Options{Clock: m.store.Clock(sch), Tables: m.store.Catalog().Tables(sch)})
	})
	if err != nil {
		return source, target, err
	}
	return standing{both[0].Values[0].S, both[0].Values[1]}, standing{both[1].Values[0].S, both[1].Values[1]}, nil
}

// withoutAddress returns a channel that needs only what its consent does. Another address is not a no.
func withoutAddress(sch *schema.Schema, ch *schema.Segment) *schema.Segment {
	consent := *ch
	if attr, stored := sch.Attr(ch.Address); stored {
		consent.Attrs = slices.DeleteFunc(slices.Clone(ch.Attrs), func(id schema.AttrID) bool { return id == attr.ID })
	}
	if value, named := sch.Value(ch.Address); named {
		consent.Uses = slices.DeleteFunc(slices.Clone(ch.Uses), func(id schema.SegmentID) bool { return id == value.ID })
	}
	return &consent
}

// readsAny says whether a definition reads one of some slots, also through other definitions.
func readsAny(sch *schema.Schema, d *schema.Segment, slots []slot, visited map[schema.SegmentID]bool) bool {
	visited[d.ID] = true
	readsItself := slices.ContainsFunc(slots, func(s slot) bool {
		if s.attr == 0 {
			return slices.Contains(d.Events, s.object)
		}
		return slices.Contains(d.Attrs, s.attr)
	})
	return readsItself || slices.ContainsFunc(d.Uses, func(id schema.SegmentID) bool {
		used, exists := sch.Definition(id)
		return exists && !visited[id] && readsAny(sch, used, slots, visited)
	})
}
