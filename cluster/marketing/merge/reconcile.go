package merge

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/change"
)

// The source's events may be corrected or removed between two passes, and their copies must follow. So each pass compares the source
// with the journal. An entry that matches no event of the source is one of these:
//
//   - unwritten: its round has not arrived. The target may have an equal event of its own, which must stay.
//   - outdated: the target has the copy, which is withdrawn. A correction is then copied as a new event.
//   - converted: a change of types has altered the values at both contacts. It still accounts for one event of its type and time.
//
// The first two findings are noted in the journal before they are acted on, since no later pass could make them again. The copy of an
// event with an id is never withdrawn: the shard may have dropped it in favour of the target's own.

// finding is what the journal has noted of an entry.
type finding string

const (
	unwrittenCopy finding = "unwritten"
	outdatedCopy  finding = "outdated"
)

// entry is one event in a round of the journal.
type entry struct {
	round, index int
	fingerprint  uint64
}

func (e entry) name(f finding) string { return fmt.Sprintf("%s/%d/%d", f, e.round, e.index) }

// note returns what stands for a finding among catalog.Merge.Copies.
func (e entry) note(f finding) uint64 { return xxh3.HashString(e.name(f)) }

// withdrawal removes the copy of an entry.
type withdrawal struct {
	entry
	removal change.Part
}

// remainder is what a pass has to do about events. Its lists are oldest first.
type remainder struct {
	lastRound []eval.ContactEvent
	fresh     []eval.ContactEvent // they are in no round
	outdated  []withdrawal
}

// reconcile compares the source's events with the journal.
func (m *merger) reconcile(ctx context.Context, events []eval.ContactEvent) (todo remainder, err error) {
	noted := setOf(m.journal.Copies)
	var valid, withdrawn []entry
	for round, fingerprints := range m.journal.Rounds {
		for index, f := range fingerprints {
			switch e := (entry{round + 1, index, f}); {
			case noted[e.note(outdatedCopy)]:
				withdrawn = append(withdrawn, e)
			case !noted[e.note(unwrittenCopy)]:
				valid = append(valid, e)
			}
		}
	}
	rounds := make([]int, len(events))
	unmatched := match(valid, rounds, 0, func(i int) uint64 { return m.fingerprint(&events[i]) })
	if len(unmatched)+len(withdrawn) > 0 {
		unmatched, todo.outdated, err = m.classify(ctx, unmatched, withdrawn, events)
		if err != nil {
			return todo, err
		}
	}
	match(unmatched, rounds, valueBits, func(i int) uint64 { return plainFingerprint(&events[i]) })
	for i, round := range rounds {
		switch round {
		case 0:
			todo.fresh = append(todo.fresh, events[i])
		case len(m.journal.Rounds):
			todo.lastRound = append(todo.lastRound, events[i])
		}
	}
	return todo, nil
}

// match gives each event whose round is 0 that of the first free entry with its fingerprint, but for some ignored bits. It returns the
// entries that are left.
func match(entries []entry, rounds []int, ignored uint64, fingerprintOf func(event int) uint64) []entry {
	free := map[uint64][]entry{}
	for _, e := range entries {
		free[e.fingerprint|ignored] = append(free[e.fingerprint|ignored], e)
	}
	taken := map[entry]bool{}
	for i := 0; i < len(rounds) && len(taken) < len(entries); i++ {
		f := fingerprintOf(i) | ignored
		if rounds[i] == 0 && len(free[f]) > 0 {
			rounds[i] = free[f][0].round
			taken[free[f][0]] = true
			free[f] = free[f][1:]
		}
	}
	return slices.DeleteFunc(entries, func(e entry) bool { return taken[e] })
}

// classify notes which of the unmatched entries are unwritten or outdated. It returns the others, and the withdrawals that may be due.
func (m *merger) classify(ctx context.Context, unmatched, withdrawn []entry, source []eval.ContactEvent) (converted []entry, due []withdrawal, _ error) {
	arrived, err := m.hasLastRoundArrived(ctx)
	if err != nil {
		return nil, nil, err
	}
	removals, err := m.possibleRemovals(ctx, source)
	if err != nil {
		return nil, nil, err
	}
	var notes []uint64
	for _, e := range unmatched {
		switch {
		case e.round == len(m.journal.Rounds) && !arrived:
			notes = append(notes, e.note(unwrittenCopy))
		case removals[e.fingerprint] != nil:
			notes = append(notes, e.note(outdatedCopy))
			withdrawn = append(withdrawn, e)
		default:
			converted = append(converted, e)
		}
	}
	for _, e := range withdrawn {
		if removal := removals[e.fingerprint]; removal != nil {
			due = append(due, withdrawal{e, removal})
		}
	}
	return converted, due, m.note(ctx, notes)
}

// hasLastRoundArrived asks the target's group, as checkJournal asks the source's.
func (m *merger) hasLastRoundArrived(ctx context.Context) (bool, error) {
	_, err := m.write(ctx, m.lastRound(), &change.Delete{IDs: oneID(m.target), IfHash: noContactsHash})
	if errors.Is(err, errStale) {
		return false, nil
	}
	return true, err
}

// possibleRemovals returns one for each of the target's events without an id, by its fingerprint. It leaves out those whose serials the
// source still has: they are corrected in place, so that their mails go on waiting.
func (m *merger) possibleRemovals(ctx context.Context, source []eval.ContactEvent) (map[uint64]change.Part, error) {
	serials := map[uint64]bool{}
	for i := range source {
		serials[source[i].Serial] = true
	}
	removals := map[uint64]change.Part{}
	for _, typ := range m.sch.Events {
		if typ.Object {
			continue
		}
		stored, err := m.store.EventsByID(ctx, m.sch, m.target, typ.ID, []uint64{0})
		if err != nil {
			return nil, staleIfConflict(err)
		}
		for i, e := range stored.Events {
			if e.Serial == 0 || !serials[e.Serial] {
				removals[m.fingerprint(&e)] = m.removalOf(&e, stored.Hashes[i])
			}
		}
	}
	return removals, nil
}

// withdraw removes each copy by a batch of its own, so that a repetition cannot remove an equal event.
func (m *merger) withdraw(ctx context.Context, all []withdrawal) error {
	for _, w := range all {
		if _, err := m.write(ctx, m.batch(w.name(outdatedCopy), 0), w.removal); err != nil {
			return err
		}
	}
	return nil
}

// note adds to catalog.Merge.Copies.
func (m *merger) note(ctx context.Context, notes []uint64) error {
	const notesPerCommand = 4096
	for some := range slices.Chunk(notes, notesPerCommand) {
		if err := m.record(ctx, catalog.OpNoteMergeCopies, some); err != nil {
			return err
		}
	}
	return nil
}

// valueBits are those of a fingerprint that the values of an event without an identity decide.
const valueBits = 1<<32 - 1

// fingerprint stands for an event in the journal. It changes with each correction.
func (m *merger) fingerprint(e *eval.ContactEvent) uint64 {
	plain := plainFingerprint(e)
	if identity := m.identityOf(e); identity != (eventIdentity{}) {
		return hashValues(plain^identity.serial^identity.id, e.Props...)
	}
	return plain&^valueBits | hashValues(plain, e.Props...)&valueBits
}

// plainFingerprint is made of an event's type and time. Events with the same one keep their order of arrival, which tells them apart.
func plainFingerprint(e *eval.ContactEvent) uint64 {
	return xxh3.HashSeed(binary.LittleEndian.AppendUint64(nil, uint64(e.Time)), uint64(e.Event))
}
