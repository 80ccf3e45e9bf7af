// Package merge owns the merge of one contact into another. The two may lie in different groups, which share no
// transaction, so every step can be repeated, by any node and by several at once:
//
//   - Attributes, static segments and objects only fill gaps of the target. At a login the newer value of an attribute wins.
//   - Events are copied in rounds. A round is entered in a journal in the catalog before it is written, and is written
//     as a batch that takes effect once.
//   - The source stays whole until it is deleted, and is deleted only if it is still as it was read.
//   - All writes to the target are one operation, so live segments do not see it half merged. One that fails leaves the
//     operation open for the call that finishes it.
//
// It does not know who asks: doors reach it through a session of cluster/api.
package merge

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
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
)

// Store is what a merge needs of a node. Contact must see every write that was answered before it.
type Store interface {
	Schema(base string) (*schema.Schema, error)
	Catalog() *catalog.Catalog
	CarryMails(ctx context.Context, sch *schema.Schema, source, target string) error
	Contact(ctx context.Context, sch *schema.Schema, id string, clock int64, limit int) (eval.Contact, bool, error)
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
}

// merger is one call under way.
type merger struct {
	store          Store
	sch            *schema.Schema
	source, target string
	newestWins     bool
	journal        catalog.Merge
	result         Result
}

// errOvertaken ends a pass whose view of the source, the schema or the journal is out of date.
var errOvertaken = errors.New("overtaken")

func overtaken(err error) error {
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Code == diag.Conflict {
		return errOvertaken
	}
	return err
}

// Contacts moves all that the source has to the target, which it creates if need be, and deletes the source. After an
// error both may have some of the events, and the same call finishes the merge.
func Contacts(ctx context.Context, store Store, sch *schema.Schema, source, target string) (Result, error) {
	return (&merger{store: store, sch: sch, source: source, target: target}).run(ctx)
}

// Visitor is Contacts for a visitor who has logged in. Both contacts are one person, so of two values of an attribute the one
// that was written later stays, as it would have had all messages come after the login.
func Visitor(ctx context.Context, store Store, sch *schema.Schema, visitor, user string) (Result, error) {
	return (&merger{store: store, sch: sch, source: visitor, target: user, newestWins: true}).run(ctx)
}

func (m *merger) run(ctx context.Context) (Result, error) {
	store := m.store
	sch := m.sch
	source := m.source
	if source == m.target {
		return Result{}, diag.New(diag.Invalid, diag.Span{}, "a contact cannot be merged into itself")
	}
	consistency.Of(ctx).Raise() // a stale source would lack events of the journal
	if _, exists, err := m.read(ctx, source, 0); err == nil && !exists && !store.Catalog().Merging(m.key(source)) {
		return Result{}, nil
	}
	for range maxPasses {
		if err := m.pass(ctx); !errors.Is(err, errOvertaken) {
			return m.result, err
		}
		var err error
		m.sch, err = store.Schema(sch.Name)
		if err != nil || m.sch.Base != sch.Base {
			return m.result, diag.New(diag.Name, diag.Span{}, "the base was dropped or renamed during the merge")
		}
	}
	return m.result, diag.New(diag.Unavailable, diag.Span{}, "the merge is not finished, because the contact is written to all the time").
		WithHint("send the merge again").Because(diag.Busy)
}

// Unfinished says whether a contact has the journal of a merge.
func Unfinished(c *catalog.Catalog, sch *schema.Schema, source string) bool {
	return c.Merging((&merger{sch: sch}).key(source))
}

// pass goes on from where the journal stands. The source is read after the journal, so it has all events of the journal.
func (m *merger) pass(ctx context.Context) (err error) {
	begin := &catalog.MergeChange{Source: m.key(m.source), Target: m.key(m.target), ID: rand.Uint64()}
	m.journal, err = m.store.ChangeMerge(ctx, m.sch.Base, catalog.OpBeginMerge, begin)
	if err != nil {
		return err
	}
	source, exists, err := m.read(ctx, m.source, maxEvents)
	if err != nil {
		return err
	}
	if !exists {
		return m.end(ctx)
	}
	if err := m.checkJournal(ctx); err != nil {
		return err
	}
	if err := m.copyProfile(ctx, &source); err != nil {
		if len(m.journal.Rounds) == 0 { // the source stays free to be merged elsewhere
			_ = m.removeJournal(ctx) // else the next call finds the journal
		}
		return err
	}
	if err := m.store.CarryMails(ctx, m.sch, m.source, m.target); err != nil {
		return err
	}
	if err := m.copyEvents(ctx, source.Events); err != nil {
		return err
	}
	done, err := m.deleteSource(ctx, source.Hash)
	if err != nil {
		return err
	}
	if done.Repeated > 0 {
		return errOvertaken
	}
	m.result.Merged = true
	return m.end(ctx)
}

// checkJournal makes sure that the journal is about the contact that was just read, and not about an earlier one of the
// same id. Only the source's group knows that: it takes a deletion that cannot succeed for a repetition, if the journal's
// deletion has taken effect.
func (m *merger) checkJournal(ctx context.Context) error {
	const noContactsHash = 2 // theirs are odd
	switch _, err := m.deleteSource(ctx, noContactsHash); {
	case err == nil:
		if err := m.end(ctx); err != nil {
			return err
		}
		return errOvertaken
	case !errors.Is(err, errOvertaken):
		return err
	case m.journal.Target != m.key(m.target):
		return diag.New(diag.Conflict, diag.Span{}, "a merge of the contact into another one is not finished").
			WithHint("send that merge again to finish it")
	}
	return nil
}

// read includes events that lie in the future.
func (m *merger) read(ctx context.Context, id string, events int) (eval.Contact, bool, error) {
	c, exists, err := m.store.Contact(ctx, m.sch, id, math.MaxInt64, events)
	if c.SchemaVersion > m.sch.Version {
		return c, exists, errOvertaken
	}
	return c, exists, overtaken(err)
}

func (m *merger) deleteSource(ctx context.Context, ifHash uint64) (node.Written, error) {
	return m.writeUnder(ctx, 0, m.batch("delete", 0), &change.Delete{IDs: oneID(m.source), IfHash: ifHash})
}

// write changes the target.
func (m *merger) write(ctx context.Context, batch node.Batch, parts ...change.Part) (node.Written, error) {
	return m.writeUnder(ctx, m.operation(), batch, parts...)
}

// operation returns the id of the operation. It is that of the journal's two contacts, for a merge that fails early gets a new journal.
func (m *merger) operation() uint64 {
	return xxh3.HashString("merge/"+m.key(m.source)+"/"+m.journal.Target) | 1
}

func (m *merger) writeUnder(ctx context.Context, operation uint64, batch node.Batch, parts ...change.Part) (node.Written, error) {
	ctx = node.WithOperation(ctx, live.Operation{ID: operation, Cause: transition.Merge})
	done, err := m.store.Write(ctx, m.sch, &change.Change{Parts: parts}, batch)
	m.result.Events += done.Events
	m.result.Duplicates += done.Duplicates
	m.result.Objects += done.Objects
	if err == nil && len(done.Rejected) > 0 && done.Rejected[0].Suppressed {
		return done, diag.New(diag.Invalid, diag.Span{}, "the contacts cannot be merged: %s", done.Rejected[0].Reason)
	}
	if err == nil && len(done.Rejected) > 0 {
		return done, diag.New(diag.Overflow, diag.Span{}, "the two contacts do not fit into one: %s", done.Rejected[0].Reason).
			WithHint("remove what is too much, and send the merge again")
	}
	return done, overtaken(err)
}

// record changes the journal, unless somebody else has.
func (m *merger) record(ctx context.Context, op catalog.Op, events []uint64) error {
	_, err := m.store.ChangeMerge(ctx, m.sch.Base, op, &catalog.MergeChange{
		Source: m.key(m.source), ID: m.journal.ID, Rounds: len(m.journal.Rounds), Events: events,
	})
	return overtaken(err)
}

// end records the transitions of the journal's target, and then removes the journal, by which a later call knows to do so.
func (m *merger) end(ctx context.Context) error {
	var target []string // of an earlier merge only its hash is known, so all groups are asked
	if m.journal.Target == m.key(m.target) {
		target = []string{m.target}
	}
	if _, err := m.store.EndOperation(ctx, m.sch, m.operation(), target...); err != nil {
		return err
	}
	return m.removeJournal(ctx)
}

// removeJournal leaves one that somebody else has changed to them.
func (m *merger) removeJournal(ctx context.Context) error {
	if err := m.record(ctx, catalog.OpEndMerge, nil); !errors.Is(err, errOvertaken) {
		return err
	}
	return nil
}

// key names a contact in the catalog, which must not keep the id of one who is erased.
func (m *merger) key(id string) string {
	hash := xxh3.HashString128(fmt.Sprintf("%d/%s", m.sch.Base, id)).Bytes()
	return hex.EncodeToString(hash[:])
}

func (m *merger) batch(step string, round int) node.Batch {
	name := fmt.Sprintf("merge/%s/%d/%s", m.key(m.source), m.journal.ID, step)
	return node.Batch{Producer: xxh3.HashString128(name).Bytes(), Seq: uint64(round), Purpose: command.ForMerge}
}

func oneID(id string) (ids change.Strings) {
	ids.AppendString(id)
	return ids
}
