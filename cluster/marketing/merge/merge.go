// Package merge merges one contact, the source, into another, the target. The two may lie in different Raft groups, which share no
// transaction. So a merge keeps a journal in the catalog, and every step is idempotent: any node can finish a merge, and several can
// work on it at once. The catalog's leader finishes those that nobody else does (abandoned.go). cluster/api checks the caller's access.
//
// One pass takes these steps:
//
//  1. Open the source's journal, or find the one that an earlier call has left.
//  2. Read the source, with a hash of its content.
//  3. Copy attributes, static segments and objects. They only fill gaps of the target, except at a login, where the newer value of an
//     attribute wins (attributes.go). Copies of an earlier pass follow the source (outdated.go).
//  4. Copy the mails that the guards of triggers count, and hand the target what waits for triggers on events.
//  5. Copy the events in rounds. Each round is entered in the journal, and then written as a batch that takes effect once (copy.go).
//     Copies of an earlier pass follow the source here too (reconcile.go).
//  6. Keep a no of the source on each channel (refusals.go), and enter the merge in the record of identities (record.go).
//     The target is now whole, and gets what waits for triggers on segments.
//  7. Delete the source if its hash is unchanged. If it was written to meanwhile, begin another pass. The deletion marks the id, so that
//     its shard refuses the rows that are still on their way.
//  8. Mark the target, end the operation, remove the journal, and give the target the source's aliases.
//
// Invariants:
//
//   - Nothing is lost. The source stays whole until it is deleted, and is deleted only if it is still as it was copied.
//   - No event is copied twice, however often a merge is repeated.
//   - All writes to the target are one operation, so live segments do not see it half merged. A call that fails leaves the operation
//     open for the call that finishes the merge.
//   - The catalog has only hashes of the two ids, since it must not keep the id of a contact who is erased.
package merge

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

const (
	maxEvents = 100_000 // of a source: they are in memory together, and each takes 8 bytes of the journal
	maxPasses = 32

	noContactsHash = 2 // theirs are odd
)

// Store is what a merge needs of a node. Contact must see every write that was answered before it.
type Store interface {
	Schema(base string) (*schema.Schema, error)
	Catalog() *catalog.Catalog
	CarryMailsAndEvents(ctx context.Context, sch *schema.Schema, source, target string, stored map[schema.EventID]bool) error
	CarryTransitions(ctx context.Context, sch *schema.Schema, source, target string) error
	Contact(ctx context.Context, sch *schema.Schema, id string, clock int64, limit int) (eval.Contact, bool, error)
	EventsByID(ctx context.Context, sch *schema.Schema, contact string, event schema.EventID, ids []uint64) (eval.IdentifiedEvents, error)
	Write(ctx context.Context, sch *schema.Schema, ch *change.Change, batch node.Batch) (node.Written, error)
	ChangeMerge(ctx context.Context, base schema.BaseID, op catalog.Op, ch *catalog.MergeChange) (catalog.Merge, error)
	EndOperation(ctx context.Context, sch *schema.Schema, id uint64, contacts ...string) (live.Moved, error)
}

// Result is what one call did. It does not count what an earlier call for the same merge had done.
type Result struct {
	Merged     bool   `json:"merged"` // false if the source did not exist, or no longer
	Events     uint64 `json:"events"`
	Duplicates uint64 `json:"duplicates"` // events whose id the target had
	Objects    uint64 `json:"objects"`
	Refusals   uint64 `json:"refusals,omitempty"` // channels on which the target has taken over a no of the source
}

// merger is the state of one call.
type merger struct {
	store          Store
	identities     identity.Registry
	sch            *schema.Schema
	source, target string
	newestWins     bool
	journal        catalog.Merge
	resumes        uint64 // the ID of the only journal that the call may work on, or 0
	result         Result
}

// errStale ends a pass whose view of the source, the schema or the journal is out of date. The next pass reads them again.
var errStale = errors.New("overtaken")

// staleIfConflict turns a conflict into errStale.
func staleIfConflict(err error) error {
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Code == diag.Conflict {
		return errStale
	}
	return err
}

// Contacts moves all that the source has to the target, which it creates if need be, and deletes the source. After an
// error both may have some of the events, and the same call finishes the merge.
func Contacts(ctx context.Context, store Store, identities identity.Registry, sch *schema.Schema, source, target string) (Result, error) {
	return (&merger{store: store, identities: identities, sch: sch, source: source, target: target}).run(ctx)
}

// Visitor is Contacts for a visitor who has logged in, and for a changed primary key. Of two values of an attribute the one
// that was written later stays, as it would have had all messages come after the login.
func Visitor(ctx context.Context, store Store, identities identity.Registry, sch *schema.Schema, visitor, user string) (Result, error) {
	return (&merger{store: store, identities: identities, sch: sch, source: visitor, target: user, newestWins: true}).run(ctx)
}

// explainMissingBase returns an error that clients retry if a restored base has taken the place of the merge's.
func (m *merger) explainMissingBase(sch *schema.Schema) error {
	if m.store.Catalog().WasReplaced(sch) {
		return diag.New(diag.Unavailable, diag.Span{}, "the base was replaced from a backup during the merge").WithHint("send the merge again")
	}
	return diag.New(diag.Name, diag.Span{}, "the base was dropped or renamed during the merge")
}

// run repeats passes until one ends with a result that is not stale.
func (m *merger) run(ctx context.Context) (Result, error) {
	sch := m.sch
	if m.source == m.target {
		return Result{}, diag.New(diag.Invalid, diag.Span{}, "a contact cannot be merged into itself")
	}
	// All reads are linearizable. A stale source would lack events that the journal has.
	consistency.Of(ctx).Raise()
	ctx = node.WrittenBy(ctx, change.ByMerge)
	// A missing source is done with, unless it has a journal: then an earlier call has deleted it, and failed before its last step.
	_, exists, err := m.read(ctx, m.source, 0)
	if err == nil && !exists && m.resumes == 0 && !m.store.Catalog().Merging(m.key(m.source)) {
		exists, err = m.recordMissing(ctx)
		if err != nil || !exists {
			return Result{}, err
		}
	}
	for range maxPasses {
		err = m.pass(ctx)
		if err == nil {
			return m.result, cmp.Or(m.choices().EndMerge(ctx, m.source, m.target), m.moveAliases(ctx))
		}
		if !errors.Is(err, errStale) {
			return m.result, err
		}
		m.sch, err = m.store.Schema(sch.Name)
		if err != nil || m.sch.Base != sch.Base {
			return m.result, m.explainMissingBase(sch)
		}
	}
	return m.result, diag.New(diag.Unavailable, diag.Span{}, "the merge is not finished, because the contact is written to all the time").
		WithHint("send the merge again").Because(diag.Busy)
}

// Unfinished says whether a contact has the journal of a merge.
func Unfinished(c *catalog.Catalog, sch *schema.Schema, source string) bool {
	return c.Merging((&merger{sch: sch}).key(source))
}

// pass takes the steps of the package comment, from where the journal stands.
func (m *merger) pass(ctx context.Context) (err error) {
	m.journal, err = m.openJournal(ctx)
	if err != nil {
		return err
	}
	// The source is read after the journal, so it has all events that the journal names.
	source, exists, err := m.read(ctx, m.source, maxEvents)
	if err != nil {
		return err
	}
	if !exists {
		return m.end(ctx)
	}
	// Nothing is written before the journal is known to be about this source and this target.
	if err := m.checkJournal(ctx); err != nil {
		return err
	}
	if err := m.copyProfile(ctx, &source); err != nil {
		// No event was copied yet, so the merge can be given up. The source is then free to be merged elsewhere.
		if len(m.journal.Rounds) == 0 && !errors.Is(err, errStale) {
			_ = m.removeJournal(ctx) // if this fails, the next call finds the journal
		}
		return err
	}
	// The mails need the target's row, which copyProfile has created, and the source's, which the deletion will free.
	if err := m.store.CarryMailsAndEvents(ctx, m.sch, m.source, m.target, typesOf(source.Events)); err != nil {
		return err
	}
	if err := m.copyEvents(ctx, source.Events); err != nil {
		return err
	}
	if err := m.carryChoices(ctx, &source); err != nil {
		return err
	}
	if err := m.recordIdentity(ctx, &source); err != nil {
		return err
	}
	if err := m.store.CarryTransitions(ctx, m.sch, m.source, m.target); err != nil {
		return err
	}
	// The deletion is conditional. If the source was written to since it was read, it fails, and the next pass copies the rest.
	done, err := m.deleteSource(ctx, source.Hash)
	if err != nil {
		return err
	}
	// Another call has deleted the source first. The next pass finds it gone, and ends the merge.
	if done.Repeated > 0 {
		return errStale
	}
	m.result.Merged = true
	return m.end(ctx)
}

// openJournal returns the source's journal, which is new unless an earlier call has left one.
func (m *merger) openJournal(ctx context.Context) (catalog.Merge, error) {
	if m.resumes != 0 {
		return m.abandonedJournal(ctx)
	}
	begin := &catalog.MergeChange{Source: m.key(m.source), Target: m.key(m.target), ID: rand.Uint64()}
	begin.Resumable = !m.newestWins
	return m.store.ChangeMerge(ctx, m.sch.Base, catalog.OpBeginMerge, begin)
}

func typesOf(events []eval.ContactEvent) map[schema.EventID]bool {
	types := map[schema.EventID]bool{}
	for i := range events {
		types[events[i].Event] = true
	}
	return types
}

// checkJournal makes sure that the journal is about the contact that was just read, and not about an earlier one with the same id.
func (m *merger) checkJournal(ctx context.Context) error {
	// Only the source's group knows that. So send the journal's deletion with a hash that no contact has. If the real deletion has taken
	// effect, the group drops this one as a repetition, and reports success. Otherwise it reports a conflict.
	switch _, err := m.deleteSource(ctx, noContactsHash); {
	case err == nil:
		// The journal is left over from a finished merge. End that one, and begin again with a new journal.
		if err := m.end(ctx); err != nil {
			return err
		}
		return errStale
	case !errors.Is(err, errStale):
		return err
	case m.journal.Target != m.key(m.target):
		return diag.New(diag.Conflict, diag.Span{}, "a merge of the contact into another one is not finished").
			WithHint("send that merge again to finish it")
	}
	return nil
}

// read returns a contact with up to so many events, including those in the future.
func (m *merger) read(ctx context.Context, id string, events int) (eval.Contact, bool, error) {
	c, exists, err := m.store.Contact(ctx, m.sch, id, math.MaxInt64, events)
	// Under a newer schema the values may have other types than the changes would declare.
	if c.SchemaVersion > m.sch.Version {
		return c, exists, errStale
	}
	// The past of the source's attributes is not that of the target's, whose own history records what the merge gives it.
	c.Events = slices.DeleteFunc(c.Events, func(e eval.ContactEvent) bool {
		typ, isKnown := m.sch.EventByID(e.Event)
		return isKnown && typ.IsHistory()
	})
	return c, exists, staleIfConflict(err)
}

func (m *merger) deleteSource(ctx context.Context, ifHash uint64) (node.Written, error) {
	batch := m.batch("delete", 0)
	if !m.isVisitorsLogin() {
		batch.Leaves = change.MergedAway
	}
	return m.writeUnder(ctx, 0, batch, &change.Delete{IDs: oneID(m.source), IfHash: ifHash})
}

// write changes the target.
func (m *merger) write(ctx context.Context, batch node.Batch, parts ...change.Part) (node.Written, error) {
	return m.writeUnder(ctx, m.operation(), batch, parts...)
}

// operation returns the id of the merge's operation. It is derived from the two contacts and not from the journal's id, since a merge that
// fails early gets a new journal.
func (m *merger) operation() uint64 {
	// A restore changes the keys, but not the ids of open operations. So the id is made of the hashes behind the keys.
	var target [16]byte
	_, _ = hex.Decode(target[:], []byte(m.journal.Target)) // key has made it
	return xxh3.HashString(fmt.Sprintf("merge/%x/%x", identity.JournalHash(m.sch, m.source), m.sch.Scoped(target))) | 1
}

func (m *merger) writeUnder(ctx context.Context, operation uint64, batch node.Batch, parts ...change.Part) (node.Written, error) {
	ctx = node.WithOperation(ctx, live.Operation{ID: operation, Cause: transition.Merge})
	done, err := m.store.Write(ctx, m.sch, &change.Change{Parts: parts}, batch)
	m.result.Events += done.Events - min(done.Removed, done.Events)
	m.result.Duplicates += done.Duplicates
	m.result.Objects += done.Objects
	if err == nil && len(done.Rejected) > 0 && done.Rejected[0].Suppressed {
		return done, diag.New(diag.Invalid, diag.Span{}, "the contacts cannot be merged: %s", done.Rejected[0].Reason)
	}
	if err == nil && len(done.Rejected) > 0 {
		return done, diag.New(diag.Overflow, diag.Span{}, "the two contacts do not fit into one: %s", done.Rejected[0].Reason).
			WithHint("remove what is too much, and send the merge again")
	}
	return done, staleIfConflict(err)
}

// record changes the journal. It is a compare-and-swap: if another call has changed the journal, the error is errStale.
func (m *merger) record(ctx context.Context, op catalog.Op, events []uint64) error {
	_, err := m.store.ChangeMerge(ctx, m.sch.Base, op, &catalog.MergeChange{
		Source: m.key(m.source), ID: m.journal.ID, Rounds: len(m.journal.Rounds), Events: events,
	})
	return staleIfConflict(err)
}

// end releases the transitions of the journal's target, and removes the journal.
func (m *merger) end(ctx context.Context) error {
	// The journal of an earlier merge has only the hash of its target. Then the operation is ended in all groups.
	var target []string
	if m.journal.Target == m.key(m.target) {
		target = []string{m.target}
	}
	if target != nil && !m.isVisitorsLogin() {
		if err := m.identities.Mark(ctx, m.target, change.MergedInto); err != nil {
			return err
		}
	}
	if _, err := m.store.EndOperation(ctx, m.sch, m.operation(), target...); err != nil {
		return err
	}
	// The journal goes last, since it is what tells a later call that the operation is still open.
	return m.removeJournal(ctx)
}

// removeJournal removes the journal, unless another call has changed it and so taken it over.
func (m *merger) removeJournal(ctx context.Context) error {
	if err := m.record(ctx, catalog.OpEndMerge, nil); !errors.Is(err, errStale) {
		return err
	}
	return nil
}

func (m *merger) key(id string) string { return identity.JournalKey(m.sch, id) }

// batch returns the id under which a shard deduplicates one write of the merge.
func (m *merger) batch(step string, round int) node.Batch {
	name := fmt.Sprintf("merge/%x/%d/%s", identity.JournalHash(m.sch, m.source), m.journal.ID, step)
	return node.Batch{Producer: m.sch.Scoped(xxh3.HashString128(name).Bytes()), Seq: uint64(round), Purpose: command.ForMerge}
}

func oneID(id string) (ids change.Strings) {
	ids.AppendString(id)
	return ids
}
