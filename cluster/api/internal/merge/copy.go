package merge

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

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

// copyEvents copies the source's events that are not known to have reached the target.
func (m *merger) copyEvents(ctx context.Context, newestFirst []eval.ContactEvent) error {
	slices.Reverse(newestFirst)
	last, fresh := m.byJournal(newestFirst, m.journal.Rounds)
	resumed := len(m.journal.Rounds) > 0
	if resumed {
		m.inSource = map[uint64]bool{}
		for i := range newestFirst {
			m.inSource[m.fingerprint(&newestFirst[i])] = true
		}
	}
	// A round is in the journal before it is written, so the last one may be missing from the target. It is written again under its
	// number, and the shard drops it if it has it. All earlier rounds have arrived.
	if len(last) > 0 {
		if err := m.writeRound(ctx, last, resumed); err != nil {
			return err
		}
	}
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
	_, err := m.write(ctx, m.batch("events", len(m.journal.Rounds)), append(parts, m.parts(events)...)...)
	return err
}

// eventIdentity is what stays of an event through its corrections: its serial, its id, or the declared key of its type. It is zero if
// the event has none of these.
type eventIdentity struct {
	event           schema.EventID
	serial, id, key uint64
}

func (m *merger) identityOf(e *eval.ContactEvent) eventIdentity {
	if e.Serial != 0 {
		return eventIdentity{event: e.Event, serial: e.Serial}
	}
	typ, _ := m.sch.EventByID(e.Event)
	if e.ID != 0 && typ.HasID && m.identities.Complete() {
		return eventIdentity{event: e.Event, id: e.ID}
	}
	if len(typ.Copy.Key) == 0 || !m.identities.KnowsMarks() {
		return eventIdentity{}
	}
	var key uint64
	if slices.Contains(typ.Copy.Key, "time") {
		key = plainFingerprint(e)
	}
	values := slices.DeleteFunc(slices.Clone(e.Props), func(p eval.ContactProp) bool { return !slices.Contains(typ.Copy.Key, p.Name) })
	if key == 0 && len(values) == 0 {
		return eventIdentity{}
	}
	return eventIdentity{event: e.Event, key: hashValues(key, values...)}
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
	// A change of types alters the fingerprints. No shard drops the second copy of an event with a key, so that replaces the first.
	isCopiedAgain := setOf(m.journal.Rounds[len(m.journal.Rounds)-1])
	removals := map[eventIdentity]change.Part{}
	for event := range ids {
		copies, err := m.store.EventsByID(ctx, m.sch, m.target, event, ids[event])
		if err != nil {
			return nil, nil, err
		}
		for i, c := range copies.Events {
			// An event with the same id may also be the target's own, which stays.
			identity := m.identityOf(&c)
			f := m.fingerprint(&c)
			isOutdated := wasCopied[f] && !m.inSource[f] || isCopiedAgain[f] && !wasCopied[f]
			if identity.serial != 0 || identity.id != 0 && wasCopied[f] || identity.key != 0 && isOutdated {
				removals[identity] = &change.DeleteEvents{Event: event, IDs: oneID(m.target), Times: []int64{c.Time}, Hashes: copies.Hashes[i : i+1]}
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

// fingerprint stands for an event in the journal. That of an event with an identity changes with each correction, so that it is copied again.
func (m *merger) fingerprint(e *eval.ContactEvent) uint64 {
	identity := m.identityOf(e)
	if identity == (eventIdentity{}) {
		return plainFingerprint(e)
	}
	return hashValues(plainFingerprint(e)^identity.serial^identity.id, e.Props...)
}

func hashValues(hash uint64, values ...eval.ContactProp) uint64 {
	for _, p := range values {
		v := p.Value
		hash = xxh3.HashSeed(fmt.Appendf(nil, "%q %d %g %q %q", p.Name, v.I, v.F, v.S, slices.Sorted(slices.Values(v.Set))), hash)
	}
	return hash
}

// plainFingerprint is made of an event's type and time. It leaves the properties out, because their types may change between two calls.
// Events with the same fingerprint keep their order of arrival, which tells them apart.
func plainFingerprint(e *eval.ContactEvent) uint64 {
	return xxh3.HashSeed(binary.LittleEndian.AppendUint64(nil, uint64(e.Time)), uint64(e.Event))
}

// byJournal returns the events of the journal's last round, and those that are in no round. All lists are oldest first.
func (m *merger) byJournal(events []eval.ContactEvent, rounds [][]uint64) (last, fresh []eval.ContactEvent) {
	roundsOf := map[uint64][]int{}
	for i, round := range rounds {
		for _, f := range round {
			roundsOf[f] = append(roundsOf[f], i)
		}
	}
	spare := map[uint64]int{} // entries, less the events that have their fingerprint
	for f, rounds := range roundsOf {
		spare[f] = len(rounds)
	}
	for i := range events {
		spare[m.fingerprint(&events[i])]--
	}
	for _, e := range events {
		f := m.fingerprint(&e)
		// An upgrade may have given the event its identity after it was copied.
		if plain := plainFingerprint(&e); len(roundsOf[f]) == 0 && spare[plain] > 0 {
			spare[plain]--
			f = plain
		}
		if len(roundsOf[f]) == 0 {
			fresh = append(fresh, e)
			continue
		}
		if roundsOf[f][0] == len(rounds)-1 {
			last = append(last, e)
		}
		// Each entry of the journal accounts for one event, in case that several have the same fingerprint.
		roundsOf[f] = roundsOf[f][1:]
	}
	return last, fresh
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
		parts = append(parts, node.CopyOfEvents(typ, m.target, rest[:n]))
		rest = rest[n:]
	}
	return parts
}
