package entity

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/schema"
)

// Report is a message about an entity, with its rows as events.
type Report struct {
	*preset.Message
	// Owner is the contact that it names, or empty if the entity stays where it is. Apply sets it to the entity's owner.
	Owner   string
	Events  []Event
	Partial bool    // some of its rows did not fit
	Outcome Outcome // set by Apply
}

// Event is a row of a report. Its properties are those that the row names, also with null.
type Event struct {
	eval.ContactEvent
	Row *preset.Row
}

// Outcome is what has become of a report.
type Outcome uint8

// The outcomes.
const (
	Ownerless Outcome = iota // neither it nor an earlier report names a contact
	Applied
	Outdated  // a newer report came first
	Ambiguous // it repeats an event at another time, and the aspect that would explain that has not been reported
)

// Batch is the reports of one request. The calls are Lock, Apply, Prepare, the write of its parts, Confirm, and always Unlock.
type Batch struct {
	Node   *node.Node
	Locks  *Locks
	Schema *schema.Schema
	Preset *preset.Preset
	Names  []string // of the preset's targets in the base
	// Query runs a SELECT with parameters.
	Query func(ctx context.Context, sch *schema.Schema, text string, values ...schema.Value) ([][]schema.Value, error)
	// Merging says whether a contact is being merged into another.
	Merging func(sch *schema.Schema, from string) bool

	// Duplicates counts the events that were stored as they are reported.
	Duplicates uint64

	states    []*state // sorted by key
	token     uint64   // of the locks
	confirmed bool
}

func (b *Batch) registry() identity.Registry { return identity.Of(b.Node, b.Schema) }

func (b *Batch) typeOf(target int) *schema.EventType {
	typ, _ := b.Schema.Event(b.Names[target]) // the catalog keeps the targets of a source
	return typ
}

// Key returns the key of an entity. It has the id of the event type, so all sources that write there share it.
func (b *Batch) Key(e preset.Entity) identity.Key {
	if e.ID == "" {
		return ""
	}
	return identity.Record(fmt.Sprint(b.typeOf(e.Target).ID), e.ID)
}

// note is the Note of an entity's entry. It is stored as JSON, and is empty for most.
type note struct {
	Guest   string           `json:"guest,omitempty"`   // a hash of how the newest report has named an owner who is no customer
	Aspects map[string]int64 `json:"aspects,omitempty"` // their versions
	Lock    lock             `json:"lock,omitzero"`
	// The following belong to the version in the entry's Time. Step is the update that arrived last.
	Subversion   int64         `json:"sub,omitempty"`
	Step         preset.Step   `json:"step,omitzero"`
	EarlierSteps []preset.Step `json:"steps,omitempty"`
}

func noteOf(entry identity.Entry) (n note) {
	_ = json.Unmarshal([]byte(entry.Note), &n) // it may be empty
	return n
}

func (n note) String() string {
	text, _ := json.Marshal(n) // it has only texts and numbers
	if string(text) == "{}" {
		return ""
	}
	return string(text)
}

func guestOf(m *preset.Message) string {
	if m.Customer != "" {
		return ""
	}
	return strconv.FormatUint(xxh3.HashString(m.Contact+"\x00"+m.Email), 36)
}

// KeepsOwner says whether a message without a customer says nothing new about the owner in an entity's entry. The address of a guest's
// order stays as it was, while its contact may have another by now.
func KeepsOwner(m *preset.Message, entry identity.Entry) bool {
	if m.Customer != "" || entry.Owner == "" {
		return false
	}
	n := noteOf(entry)
	return compareVersion(m, entry.Time, n.Subversion) < 0 || guestOf(m) == n.Guest
}

// compareVersion is negative if a message is older than a version.
func compareVersion(m *preset.Message, version, subversion int64) int {
	return cmp.Or(cmp.Compare(m.Version, version), cmp.Compare(m.Subversion, subversion))
}

// Apply reads the stored events of the locked entities, and applies the reports to them in memory.
func (b *Batch) Apply(ctx context.Context) error {
	if err := b.readEvents(ctx); err != nil {
		return err
	}
	for _, s := range b.states {
		if err := s.orderSteps(); err != nil {
			return err
		}
		s.applyReports(b.Preset.Targets)
		s.noteSteps()
		b.Duplicates += s.duplicates
	}
	return b.checkMerges(ctx)
}

// Confirm says that the parts are written, so that Unlock notes the new versions.
func (b *Batch) Confirm(ctx context.Context) error {
	err := b.checkMerges(ctx)
	b.confirmed = err == nil
	return err
}

// checkMerges fails if a merge has taken, or is taking, the events that were read. Its copies would be mistaken for a former owner's.
func (b *Batch) checkMerges(ctx context.Context) error {
	var contacts []string
	for _, s := range b.states {
		contacts = append(contacts, s.entry.Owner)
		for _, e := range s.events {
			if e.holder != "" && e.holder != s.entry.Owner {
				contacts = append(contacts, e.holder)
			}
		}
	}
	if slices.ContainsFunc(contacts, func(id string) bool { return b.Merging(b.Schema, id) }) {
		return errChanged
	}
	current, err := b.registry().Current(ctx, contacts)
	if err == nil && !slices.Equal(current, contacts) {
		return errChanged
	}
	return err
}
