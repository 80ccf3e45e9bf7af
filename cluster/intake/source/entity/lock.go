package entity

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/diag"
)

const (
	// MaxWork is how long a batch may take from Lock on. Its context must end by then.
	MaxWork = 8 * time.Second
	// lease is when the lock of a lost node expires. The margin is for clocks that differ, and for writes that are under way.
	lease         = MaxWork + 2*time.Second
	unlockTimeout = 2 * time.Second
)

var (
	lockBackOff = wait.BackOff{First: 2 * time.Millisecond, Longest: 100 * time.Millisecond}

	errChanged = diag.New(diag.Conflict, diag.Span{}, "another request is changing the same order, payment or contact").WithHint("send it again")
)

// lock is a lease on an entity.
type lock struct {
	Node  string `json:"node"`
	Token uint64 `json:"token"`
	Until int64  `json:"until"` // ms
}

// Locks has the tokens of a node's running batches. The node need not wait for its other locks, such as those from before a crash.
type Locks struct{ running sync.Map }

func (b *Batch) isHeld(l lock) bool {
	if l.Node == b.Node.ID() {
		_, runs := b.Locks.running.Load(l.Token)
		return runs
	}
	left := l.Until - b.Node.Wall()
	return left > 0 && left < time.Hour.Milliseconds() // more is left only by a wrong clock
}

// Lock waits until the batch has the entities of some reports to itself. Those for which no owner is known are left out.
func (b *Batch) Lock(ctx context.Context, reports []*Report) error {
	b.states = b.statesOf(reports)
	if err := b.findOwners(ctx); err != nil {
		return err
	}
	b.token = rand.Uint64() | 1
	b.Locks.running.Store(b.token, true)
	own := lock{b.Node.ID(), b.token, b.Node.Wall() + lease.Milliseconds()}
	for attempt := 0; ; attempt++ {
		entries, err := b.registry().Update(ctx, keysOf(b.states), func(i int, entry identity.Entry) identity.Entry {
			if b.isHeld(noteOf(entry).Lock) {
				return entry
			}
			entry.Owner = cmp.Or(entry.Owner, b.states[i].entry.Owner)
			return withLock(entry, own)
		})
		if err != nil {
			return err
		}
		busy := slices.IndexFunc(entries, func(e identity.Entry) bool { return e.Owner != "" && noteOf(e).Lock != own })
		if busy < 0 {
			b.begin(entries)
			return nil
		}
		// Two batches cannot wait for each other if each keeps only the keys before the one that it waits for.
		if err := b.release(ctx, b.states[busy+1:]); err != nil {
			return err
		}
		if wait.For(ctx, lockBackOff.After(attempt)) != nil {
			return errChanged
		}
	}
}

// statesOf groups reports by their entities, each with an owner that one of them names.
func (b *Batch) statesOf(reports []*Report) []*state {
	byKey := map[identity.Key]*state{}
	for _, r := range reports {
		key := b.Key(r.Entity)
		if byKey[key] == nil {
			byKey[key] = &state{Entity: r.Entity, key: key}
		}
		s := byKey[key]
		s.reports = append(s.reports, r)
		s.entry.Owner = cmp.Or(s.entry.Owner, r.Owner)
	}
	return slices.SortedFunc(maps.Values(byKey), func(a, b *state) int { return cmp.Compare(a.key, b.key) })
}

func (b *Batch) begin(locked []identity.Entry) {
	for i, s := range b.states {
		s.entry = locked[i]
		s.note = noteOf(locked[i])
		s.formerOwner = locked[i].Owner
	}
	b.states = slices.DeleteFunc(b.states, func(s *state) bool { return s.entry.Owner == "" })
}

// Unlock releases the locks, even if ctx has ended.
func (b *Batch) Unlock(ctx context.Context) error {
	if b.token == 0 {
		return nil
	}
	defer b.Locks.running.Delete(b.token)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTimeout)
	defer cancel()
	return b.release(ctx, b.states)
}

func (b *Batch) release(ctx context.Context, states []*state) error {
	_, err := b.registry().Update(ctx, keysOf(states), func(i int, entry identity.Entry) identity.Entry {
		if noteOf(entry).Lock.Token != b.token {
			return entry
		}
		if b.confirmed {
			entry = states[i].entry
			entry.Note = states[i].note.String()
		}
		return withLock(entry, lock{})
	})
	return err
}

func withLock(entry identity.Entry, l lock) identity.Entry {
	n := noteOf(entry)
	n.Lock = l
	entry.Note = n.String()
	return entry
}

func keysOf(states []*state) []identity.Key {
	keys := make([]identity.Key, len(states))
	for i, s := range states {
		keys[i] = s.key
	}
	return keys
}
