// Package consentlog is a shard's log of the changes to its contacts' addresses and consents. The shard derives it while it applies its
// Raft log, so a change is in it exactly if its write has taken effect, whatever crashes. cluster/marketing/consent turns the changes
// into facts, and then has them trimmed.
//
// It holds only hashes. Every replica gives a change the same position. docs/contributing/format-command.md has the bytes.
package consentlog

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Reading is what a channel sees of a contact.
type Reading struct {
	Address int64 // the Key of a scalar.Address; 0 if it is blank, or is not computed from attributes alone
	Medium  scalar.Medium
	// OfAttributes and OfRows are the answers of channelplan.Consent and channelplan.Rows. A consent without such terms never asks.
	OfAttributes channelplan.Answer
	OfRows       channelplan.RowAnswers
}

// SaysNo says whether any answer is no.
func (r Reading) SaysNo() bool { return r.OfAttributes == channelplan.No || r.OfRows.SaysNo() }

// Flags say how a change came about. The values are stored.
type Flags uint8

// The flags.
const (
	Created Flags = 1 << iota
	Deleted
	Assigned     // an attribute of the consent was written, other than those of the address
	HasNewRows   // events or objects of the consent were written
	IsMessage    // Time is when a message was made
	IsVersion    // Time is that of a row in a file
	HadConsented // the contact is created with a no, and said yes when its id was deleted
)

// Change is what one commit has done to a contact on one channel.
type Change struct {
	Person  int64 // 0 once the person is erased
	Time    int64 // ms
	Was, Is Reading
	Channel schema.TableID // of its refusals
	Flags   Flags
	Writer  change.Writer
	Origin  transition.Origin // of the write's transitions
}

// Has says whether the change has one of some flags.
func (c *Change) Has(flags Flags) bool { return c.Flags&flags != 0 }

// Tombstone is what remains of a deleted contact on a channel.
type Tombstone struct {
	Person  int64
	Channel schema.TableID
	Reading
	Time int64 // ms
}

// TombstonesKept is how long a refusal can still reach a deleted contact by its address, in ms.
const TombstonesKept = 90 * calendar.Day

type tombstoneKey struct {
	person  int64
	channel schema.TableID
}

// Log is that of one shard. One goroutine applies commands, and any may read.
type Log struct {
	watcher watcher // of the goroutine that applies

	mu          sync.Mutex
	definitions []byte
	first       uint64   // the position of changes[0]
	changes     []Change // appended to, and never changed in place
	tombstones  map[tombstoneKey]Tombstone
	sweptAt     int64 // ms
}

// Page is some changes.
type Page struct {
	First   uint64 // the position of the first
	Changes []Change
	End     uint64 // the position after the last change of the log
	// Definitions is the Identity of those that the log follows.
	Definitions string
}

// maxPage bounds the bytes of an answer.
const maxPage = 1 << 15

// Read returns the changes from a position on. It begins at the first for a position that the log has never had, as after the loss of
// its shard. l may be nil.
func (l *Log) Read(from uint64) Page {
	if l == nil {
		return Page{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	end := l.first + uint64(len(l.changes))
	if from < l.first || from > end {
		from = l.first
	}
	some := l.changes[from-l.first:]
	return Page{First: from, Changes: slices.Clip(some[:min(len(some), maxPage)]), End: end, Definitions: identityOf(l.definitions)}
}

// IsEmpty says whether all changes are trimmed.
func (l *Log) IsEmpty() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.changes) == 0
}

// Tombstones returns those of some persons, and those at some addresses. The keys are sorted. l may be nil.
func (l *Log) Tombstones(keys []int64) (found []Tombstone) {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.tombstones {
		_, isOfPerson := slices.BinarySearch(keys, t.Person)
		if _, isAtAddress := slices.BinarySearch(keys, t.Address); isOfPerson || isAtAddress {
			found = append(found, t)
		}
	}
	return found
}

// The first byte of a command says what it is.
const (
	opDefine = 1 // the bytes of Definitions
	opTrim   = 2 // the position before which the changes go
	opErase  = 3 // a count, and so many persons
)

// ErrNewer is the error of a command that a later release has written.
var ErrNewer = errors.New("an operation of the log of consents is not known")

// Trim returns the command that drops the changes before a position.
func Trim(position uint64) []byte {
	e := section.Encoder{B: []byte{opTrim}}
	e.Uint(position)
	return e.B
}

// Erase returns the command that takes some deleted contacts out of the log.
func Erase(ids [][]byte) []byte {
	e := section.Encoder{B: []byte{opErase}}
	e.Uint(uint64(len(ids)))
	for _, id := range ids {
		e.Fixed64(uint64(scalar.PersonKey(id)))
	}
	return e.B
}

// Command applies one.
func (l *Log) Command(payload []byte, stamp int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := section.NewDecoder(payload)
	switch op := d.Byte(); op {
	case opDefine:
		l.definitions = slices.Clone(d.Rest())
		l.watcher = watcher{}
		return nil
	case opTrim:
		l.trim(d.Uint(), stamp)
	case opErase:
		persons := map[int64]bool{}
		for range d.Count(d.Left() / 8) {
			persons[int64(d.Fixed64())] = true
		}
		l.erase(persons)
	default:
		return fmt.Errorf("%w: %d", ErrNewer, op)
	}
	return d.End()
}

func (l *Log) trim(position uint64, stamp int64) {
	if position > l.first && position <= l.first+uint64(len(l.changes)) {
		l.changes = slices.Clone(l.changes[position-l.first:])
		l.first = position
	}
	if stamp > l.sweptAt+calendar.Day {
		l.sweptAt = stamp
		maps.DeleteFunc(l.tombstones, func(_ tombstoneKey, t Tombstone) bool { return t.Time < stamp-TombstonesKept })
	}
}

func (l *Log) erase(persons map[int64]bool) {
	maps.DeleteFunc(l.tombstones, func(key tombstoneKey, _ Tombstone) bool { return persons[key.person] })
	l.changes = slices.Clone(l.changes)
	for i := range l.changes {
		if persons[l.changes[i].Person] {
			l.changes[i].Person = 0
		}
	}
}

// add takes the changes of one command.
func (l *Log) add(changes []Change, leavesTombstones bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range changes {
		c := &changes[i]
		switch key := (tombstoneKey{c.Person, c.Channel}); {
		case c.Has(Deleted) && leavesTombstones:
			if l.tombstones == nil {
				l.tombstones = map[tombstoneKey]Tombstone{}
			}
			l.tombstones[key] = Tombstone{c.Person, c.Channel, c.Was, c.Time}
		case len(l.tombstones) > 0:
			if l.tombstones[key].OfAttributes == channelplan.Yes && c.Is.OfAttributes == channelplan.No {
				c.Flags |= HadConsented
			}
			delete(l.tombstones, key)
		}
	}
	l.changes = append(l.changes, changes...)
}
