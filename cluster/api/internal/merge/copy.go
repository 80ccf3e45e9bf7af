package merge

import (
	"cmp"
	"context"
	"encoding/binary"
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
	if _, err := m.write(ctx, node.Batch{}, m.attributes(source, &target)...); err != nil {
		return err
	}
	// The target keeps its own object where both have one with the same id. An object's id is its first property.
	type object struct {
		of schema.EventID
		id string
	}
	has := map[object]bool{}
	for _, o := range target.Objects {
		has[object{o.Event, o.Props[0].Value.S}] = true
	}
	lacking := slices.DeleteFunc(source.Objects, func(o eval.ContactEvent) bool { return has[object{o.Event, o.Props[0].Value.S}] })
	if len(lacking) > 0 {
		_, err = m.write(ctx, node.Batch{}, m.parts(lacking)...)
	}
	return err
}

// copyEvents copies the source's events that are not known to have reached the target.
func (m *merger) copyEvents(ctx context.Context, newestFirst []eval.ContactEvent) error {
	slices.Reverse(newestFirst)
	last, fresh := byJournal(newestFirst, m.journal.Rounds)
	// A round is in the journal before it is written, so the last one may be missing from the target. It is written again under its
	// number, and the shard drops it if it has it. All earlier rounds have arrived.
	if len(last) > 0 {
		if _, err := m.write(ctx, m.batch("events", len(m.journal.Rounds)), m.parts(last)...); err != nil {
			return err
		}
	}
	for len(fresh) > 0 {
		n := min(len(fresh), roundEvents)
		parts := m.parts(fresh[:n])
		for n > 1 && change.Size(&change.Change{Parts: parts}) > roundBytes {
			n /= 2
			parts = m.parts(fresh[:n])
		}
		round := make([]uint64, n)
		for i := range round {
			round[i] = fingerprint(&fresh[i])
		}
		// The journal comes first. After a crash, the next call must put exactly these events into the round with this number.
		if err := m.record(ctx, catalog.OpExtendMerge, round); err != nil {
			return err
		}
		m.journal.Rounds = append(slices.Clip(m.journal.Rounds), round)
		if _, err := m.write(ctx, m.batch("events", len(m.journal.Rounds)), parts...); err != nil {
			return err
		}
		fresh = fresh[n:]
	}
	return nil
}

// fingerprint identifies an event in the journal, by its type and time. It leaves the properties out, because their types may change
// between two calls. Events with the same fingerprint keep their order of arrival, which tells them apart.
func fingerprint(e *eval.ContactEvent) uint64 {
	return xxh3.HashSeed(binary.LittleEndian.AppendUint64(nil, uint64(e.Time)), uint64(e.Event))
}

// byJournal returns the events of the journal's last round, and those that are in no round. All lists are oldest first.
func byJournal(events []eval.ContactEvent, rounds [][]uint64) (last, fresh []eval.ContactEvent) {
	roundsOf := map[uint64][]int{}
	for i, round := range rounds {
		for _, f := range round {
			roundsOf[f] = append(roundsOf[f], i)
		}
	}
	for _, e := range events {
		f := fingerprint(&e)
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
		parts = append(parts, m.part(rest[:n]))
		rest = rest[n:]
	}
	return parts
}

// part returns the change that adds events or objects of one type to the target.
func (m *merger) part(events []eval.ContactEvent) change.Part {
	typ, _ := m.sch.EventByID(events[0].Event) // they were read under this schema
	track := &change.Track{Event: typ.ID, IDs: oneID(m.target), Codes: make([]uint32, len(events))}
	var rows change.Rows
	var objects change.Strings
	for _, e := range events {
		if typ.Object {
			objects.AppendString(e.Props[0].Value.S)
			e.Props = e.Props[1:]
		}
		rows.Begin()
		for _, p := range e.Props {
			prop, _ := typ.Prop(p.Name)
			rows.Put(uint32(prop.ID), prop.Type, change.OpSet, p.Value)
		}
		track.Times = append(track.Times, e.Time)
		track.EventIDs = append(track.EventIDs, e.ID)
	}
	if typ.Object {
		return &change.Objects{Event: typ.ID, IDs: track.IDs, Codes: track.Codes, Objects: objects, Props: rows.Columns()}
	}
	if slices.Max(track.EventIDs) == 0 {
		track.EventIDs = nil
	}
	track.Props = rows.Columns()
	return track
}
