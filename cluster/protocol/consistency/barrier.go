package consistency

import (
	"context"
	"sync"
	"time"
)

// Barrier keeps the read indexes of one statement that writes nothing. A replica that has applied a read index which was requested
// after the statement began is fresh enough for all of that statement's reads, so one round of messages serves them all.
//
// Invariants:
//
//   - An index was requested after the catalog's state under which it is handed out. A static segment is filled before the catalog
//     names it, so a group that is older than the catalog would show a state that the base never had.
//   - An index is no lower than what the statement has read or written of its group, so its reads never go back in time.
//
// Its methods are safe for concurrent use. The zero value serves a single read.
type Barrier struct {
	// Base is the only base that is read under the barrier.
	Base string
	// Whole and Contacts say which groups to confirm at the start, together with the catalog: all of the base, or those of some
	// contacts. This is a guess. Any other group is confirmed when it is first read.
	Whole    bool
	Contacts []string

	request *Request

	mu         sync.Mutex
	hasCatalog bool
	catalog    uint64 // the index of the catalog's state, from before the indexes were requested
	indexes    ReadIndexes
	seen       Token
}

// ReadIndexes is what a Barrier has at one moment.
type ReadIndexes struct {
	Of    Token         // 0 for a group that is not confirmed
	Since time.Duration // none was requested earlier
	round int           // counts how often the barrier has forgotten its indexes
}

type barrierKey struct{}

// WithBarrier returns the context of a statement that begins now, and reads under a new barrier.
func WithBarrier(ctx context.Context, b *Barrier) context.Context {
	b.request = Of(ctx)
	return context.WithValue(ctx, barrierKey{}, b)
}

// BarrierOf returns the barrier of a context, or nil.
func BarrierOf(ctx context.Context) *Barrier {
	b, _ := ctx.Value(barrierKey{}).(*Barrier)
	return b
}

// Serves says whether a read of a base is the statement's own. One with a demand of its own (see With) is not.
func (b *Barrier) Serves(ctx context.Context, base string) bool {
	return b.Base == base && b.request == Of(ctx)
}

// NoteCatalog records that the node's catalog has all that was acknowledged before the statement began.
func (b *Barrier) NoteCatalog() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hasCatalog = true
}

// HasCatalog says whether NoteCatalog was called. b may be nil.
func (b *Barrier) HasCatalog() bool {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.hasCatalog
}

// Indexes returns the read indexes that hold while the catalog is at a log index. Those of another state of the catalog are forgotten.
func (b *Barrier) Indexes(catalog uint64, now time.Duration) ReadIndexes {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.catalog != catalog {
		b.catalog = catalog
		b.forget()
	}
	if b.indexes.Of == (Token{}) && b.indexes.Since == 0 {
		b.indexes.Since = now
	}
	r := b.indexes
	for group, index := range r.Of {
		if index != 0 {
			r.Of[group] = max(index, b.seen[group])
		}
	}
	return r
}

// Add takes what Indexes has returned, with the indexes that were requested since. They are dropped if the barrier has forgotten
// its own meanwhile.
func (b *Barrier) Add(r ReadIndexes) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r.round != b.indexes.round {
		return
	}
	for group, index := range r.Of {
		b.indexes.Of[group] = max(b.indexes.Of[group], index)
	}
}

// Note records that the statement has read or written a group up to a log index. b may be nil.
func (b *Barrier) Note(group int, index uint64) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.seen[group] = max(b.seen[group], index)
}

// Forget has the next read of each group request a new index. It is for a statement that must see something later than its own
// beginning. b may be nil.
func (b *Barrier) Forget() {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.forget()
}

func (b *Barrier) forget() { b.indexes = ReadIndexes{round: b.indexes.round + 1} }
