package merge

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Events are copied in rounds. A round is small enough to be one command, so it is applied atomically.
const (
	roundEvents = 512
	roundBytes  = 512 << 10
)

// copyProfile gives the target the attributes, static segments and objects that it lacks.
func (m *merger) copyProfile(ctx context.Context, source *eval.Contact) error {
	if source.More > 0 {
		return diag.New(diag.Limit, diag.Span{}, "the contact has more than the %d events that a merge moves", maxEvents).
			WithHint("merge the smaller contact into the larger one")
	}
	target, _, err := m.read(ctx, m.target, 0)
	if err != nil {
		return err
	}
	outdated, err := m.noteCopies(ctx, source, &target)
	if err != nil {
		return err
	}
	parts := m.attributes(source, &target, outdated)
	// The target keeps its own object where both have one with the same id.
	has := map[slot]bool{}
	for _, o := range target.Objects {
		s := slotOfObject(o)
		has[s] = !outdated[s]
		if outdated[s] {
			parts = append(parts, &change.Objects{Event: o.Event, Delete: true, IDs: oneID(m.target), Objects: oneID(s.name)})
		}
	}
	if _, err := m.write(ctx, node.Batch{}, parts...); err != nil {
		return err
	}
	lacking := slices.DeleteFunc(slices.Clone(source.Objects), func(o eval.ContactEvent) bool { return has[slotOfObject(o)] })
	if len(lacking) > 0 {
		_, err = m.write(ctx, node.Batch{}, m.parts(lacking)...)
	}
	return err
}

// copyEvents copies the source's events that are not known to have reached the target, and withdraws the copies of those that it has lost.
func (m *merger) copyEvents(ctx context.Context, newestFirst []eval.ContactEvent) error {
	slices.Reverse(newestFirst)
	todo, err := m.reconcile(ctx, newestFirst)
	if err != nil {
		return err
	}
	resumed := len(m.journal.Rounds) > 0
	// A round is in the journal before it is written, so the last one may be missing from the target. It is written again under its
	// number, and the shard drops it if it has it. All earlier rounds have arrived.
	if resumed {
		if err := m.writeRound(ctx, todo.lastRound, resumed); err != nil {
			return err
		}
	}
	if err := m.withdraw(ctx, todo.outdated); err != nil {
		return err
	}
	fresh := todo.fresh
	for len(fresh) > 0 {
		n := min(len(fresh), roundEvents)
		for n > 1 && change.Size(&change.Change{Parts: m.parts(fresh[:n])}) > roundBytes {
			n /= 2
		}
		round := make([]uint64, n)
		for i := range round {
			round[i] = m.fingerprint(&fresh[i])
		}
		// The journal comes first. After a crash, the next call must put exactly these events into the round with this number.
		if err := m.record(ctx, catalog.OpExtendMerge, round); err != nil {
			return err
		}
		m.journal.Rounds = append(slices.Clip(m.journal.Rounds), round)
		if err := m.writeRound(ctx, fresh[:n], resumed); err != nil {
			return err
		}
		fresh = fresh[n:]
	}
	return nil
}

// writeRound writes the last round of the journal. If the merge was resumed, some events may be corrections of earlier copies.
func (m *merger) writeRound(ctx context.Context, events []eval.ContactEvent, resumed bool) error {
	var parts []change.Part
	if resumed {
		var err error
		parts, events, err = m.corrections(ctx, events)
		if err != nil {
			return staleIfConflict(err)
		}
	}
	parts = append(parts, m.withIDChecks(m.parts(events))...)
	if len(parts) == 0 { // the round still takes its number, so that an earlier attempt cannot arrive late
		parts = append(parts, &change.Upsert{IDs: oneID(m.target), Existing: true})
	}
	_, err := m.write(ctx, m.lastRound(), parts...)
	return err
}

// withIDChecks has the target's shard leave out the events that it holds under the same id, with the same time and values. A stored time
// does not tell whether it is that of an arrival, so it always counts. A declared ID needs no check.
func (m *merger) withIDChecks(parts []change.Part) []change.Part {
	for _, part := range parts {
		events := part.(*change.Track)
		if typ, _ := m.sch.EventByID(events.Event); !typ.HasID && events.EventIDs != nil {
			events.IDCheck = &schema.IDCheck{ComparesTimes: true, KeepsConflicts: true}
		}
	}
	return parts
}

func (m *merger) lastRound() node.Batch { return m.batch("events", len(m.journal.Rounds)) }

// eventIdentity is what stays of an event through its corrections: its serial or its id. It is zero if the event has neither.
type eventIdentity struct {
	event      schema.EventID
	serial, id uint64
}

func (m *merger) identityOf(e *eval.ContactEvent) eventIdentity {
	if e.Serial != 0 {
		return eventIdentity{event: e.Event, serial: e.Serial}
	}
	typ, _ := m.sch.EventByID(e.Event)
	if e.ID != 0 && typ.HasID {
		return eventIdentity{event: e.Event, id: e.ID}
	}
	return eventIdentity{}
}

// corrections returns the parts by which events replace their earlier copies in the target, and the other events.
func (m *merger) corrections(ctx context.Context, events []eval.ContactEvent) (parts []change.Part, others []eval.ContactEvent, _ error) {
	ids := map[schema.EventID][]uint64{}
	for _, e := range events {
		if m.identityOf(&e) != (eventIdentity{}) {
			ids[e.Event] = append(ids[e.Event], e.ID)
		}
	}
	wasCopied := setOf(m.journal.Rounds[:len(m.journal.Rounds)-1]...)
	removals := map[eventIdentity]change.Part{}
	for event := range ids {
		copies, err := m.store.EventsByID(ctx, m.sch, m.target, event, ids[event])
		if err != nil {
			return nil, nil, err
		}
		for i, c := range copies.Events {
			// An event with the same id may also be the target's own, which stays.
			identity := m.identityOf(&c)
			if identity.serial != 0 || identity.id != 0 && wasCopied[m.fingerprint(&c)] {
				removals[identity] = m.removalOf(&c, copies.Hashes[i])
			}
		}
	}
	for i, e := range events {
		if removal := removals[m.identityOf(&e)]; removal != nil {
			parts = append(parts, removal, m.parts(events[i : i+1])[0])
		} else {
			others = append(others, e)
		}
	}
	return parts, others, nil
}

func (m *merger) removalOf(e *eval.ContactEvent, contentHash uint64) change.Part {
	return &change.DeleteEvents{Event: e.Event, IDs: oneID(m.target), Times: []int64{e.Time}, Hashes: []uint64{contentHash}}
}

// parts returns the changes that add events or objects to the target, one for each type.
func (m *merger) parts(events []eval.ContactEvent) (parts []change.Part) {
	rest := slices.SortedStableFunc(slices.Values(events), func(a, b eval.ContactEvent) int { return cmp.Compare(a.Event, b.Event) })
	for len(rest) > 0 {
		n := 1
		for n < len(rest) && rest[n].Event == rest[0].Event {
			n++
		}
		typ, _ := m.sch.EventByID(rest[0].Event) // they were read under this schema
		m.notePlannedFor(typ, rest[:n])
		parts = append(parts, node.CopyOfEvents(typ, m.target, rest[:n]))
		rest = rest[n:]
	}
	return parts
}

// notePlannedFor has the copies of a campaign's plan name the source, unless an earlier merge has brought them.
func (m *merger) notePlannedFor(typ *schema.EventType, copies []eval.ContactEvent) {
	if prop, _ := typ.Prop(catalog.PlannedFor); typ.Name != catalog.PlanEvent || prop.Type.Kind != schema.KindText {
		return
	}
	source := eval.ContactProp{Name: catalog.PlannedFor, Value: schema.Value{Kind: schema.KindText, S: m.source}}
	for i, e := range copies {
		if !slices.ContainsFunc(e.Props, func(p eval.ContactProp) bool { return p.Name == source.Name }) {
			copies[i].Props = append(slices.Clip(e.Props), source)
		}
	}
}
